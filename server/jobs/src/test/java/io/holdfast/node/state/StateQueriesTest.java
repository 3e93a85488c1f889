package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class StateQueriesTest {
    private static final Epoch DR = new Epoch(2, Site.DR);

    private static ApiException refusal(ApiException.Kind kind, ThrowingCallable call) {
        ApiException refusal = catchThrowableOfType(ApiException.class, call);
        assertThat(refusal).isNotNull();
        assertThat(refusal.kind()).isEqualTo(kind);
        assertThat(refusal.next()).isNotBlank();
        return refusal;
    }

    @Test
    void aClientIsFoundByNameAndById() {
        StateQueries lookup = TestCluster.create().lookup();
        assertThat(lookup.client("crit").id()).isEqualTo(TestCluster.CRIT);
        assertThat(lookup.client(TestCluster.CRIT.toString())).isEqualTo(lookup.client("crit"));
        assertThat(lookup.client(TestCluster.CRIT)).contains(lookup.client("crit"));
        assertThat(lookup.clients()).extracting(c -> c.view().name()).containsExactlyInAnyOrder("crit", "noncrit");
    }

    @Test
    void aCertificateIsCalledByItsClientsName() {
        StateQueries lookup = TestCluster.create().lookup();
        String cluster = "holdfast://" + new UUID(1, 1);
        assertThat(lookup.displayName(cluster + "/agent/" + TestCluster.CRIT)).isEqualTo("client crit");
        assertThat(lookup.displayName(cluster + "/agent/gone")).isEqualTo("client gone");
        assertThat(lookup.displayName(cluster + "/node/d1")).isEqualTo("node d1");
        assertThat(lookup.displayName("node d1")).isEqualTo("node d1");
    }

    @Test
    void aMissingClientIsNotFound() {
        StateQueries lookup = TestCluster.create().lookup();
        UUID nobody = new UUID(7, 7);
        for (String asked : new String[] {"nobody", nobody.toString(), "", "x".repeat(36)}) {
            assertThat(refusal(ApiException.Kind.NOT_FOUND, () -> lookup.client(asked)))
                    .hasMessageContaining("'" + asked + "'");
        }
        assertThat(lookup.client(nobody)).isEmpty();
    }

    @Test
    void anotherResourceIsNoClient() {
        StateQueries lookup = TestCluster.create().lookup();
        refusal(ApiException.Kind.NOT_FOUND, () -> lookup.client("daily"));
        refusal(ApiException.Kind.NOT_FOUND, () -> lookup.client(TestCluster.GROUP.toString()));
        assertThat(lookup.client(TestCluster.GROUP)).isEmpty();
    }

    @Test
    void whatAClientNamesIsFound() {
        StateQueries lookup = TestCluster.create().lookup();
        StateQueries.Client crit = lookup.client("crit");
        assertThat(lookup.group(crit).name()).isEqualTo("daily");
        assertThat(lookup.policy(crit).name()).isEqualTo("month");
        assertThat(lookup.device(crit).name()).isEqualTo("disk");
        assertThat(lookup.catalog(crit).name()).isEqualTo("main");
        assertThat(lookup.domainKey(crit).domain()).isEqualTo(TestCluster.DOMAIN);
        assertThat(lookup.devices()).containsExactly(lookup.device(crit));
        assertThat(lookup.catalogs()).containsExactly(lookup.catalog(crit));
    }

    @Test
    void aClientsOwnCatalogGoesBeforeTheDefault() {
        ClientResource own = new ClientResource(
                "own",
                Endpoint.parse("127.10.11.24:3456"),
                Optional.empty(),
                List.of("/data"),
                false,
                "ada",
                "main",
                "daily",
                Optional.of("elsewhere"),
                false,
                BackupRules.NONE,
                Optional.empty(),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                false);
        StateQueries lookup = TestCluster.create()
                .put(new CatalogResource("elsewhere", Endpoint.parse("127.10.11.44:9875"), false)
                        .toResource(new UUID(0xca, 3)))
                .put(own.toResource(new UUID(0xc11, 3)))
                .lookup();
        assertThat(lookup.catalog(lookup.client("own")).name()).isEqualTo("elsewhere");
    }

    @Test
    void beforeTheSeedThereIsNoMbr() {
        StateQueries lookup = StateQueries.of(ClusterState.empty());
        refusal(ApiException.Kind.UNAVAILABLE, lookup::mbr);
        assertThat(lookup.clients()).isEmpty();
    }

    @Test
    void addressesAreServedWhereTheSiteHasThem() {
        StateQueries lookup = TestCluster.create().lookup();
        Endpoint storage = Endpoint.parse(TestCluster.STORAGE);
        assertThat(lookup.addressAt(storage, Site.LOCAL)).contains(storage);
        assertThat(lookup.addressAt(storage, Site.DR)).contains(Endpoint.parse("127.50.4.4:3456"));
        assertThat(lookup.addressAt(Endpoint.parse("127.10.11.44:9873"), Site.DR))
                .contains(Endpoint.parse("127.50.4.4:9873"));
        assertThat(lookup.addressAt(Endpoint.parse("127.10.11.22:3456"), Site.DR))
                .contains(Endpoint.parse("127.50.4.22:3456"));
        Endpoint lost = Endpoint.parse("127.10.11.23:3456");
        assertThat(lookup.addressAt(lost, Site.LOCAL)).contains(lost);
        assertThat(lookup.addressAt(lost, Site.DR)).isEmpty();
    }

    @Test
    void theEpochSaysWhereAnIdentifierIsDialled() {
        String logical = TestCluster.STORAGE + "?WRITE:IP:127.10.11.45,dedupe?/mtree/backup/x";
        TestCluster cluster = TestCluster.create();
        assertThat(cluster.lookup().toPhysical(Identifier.parse(logical))).hasToString(logical);
        StateQueries dr = cluster.failover(DR).lookup();
        assertThat(dr.mbr().epoch()).isEqualTo(DR);
        assertThat(dr.toPhysical(Identifier.parse(logical)))
                .hasToString("127.50.4.4:3456?WRITE:IP:127.50.4.4,dedupe?/mtree/backup/x");
        IdentifierView view = dr.view(logical);
        assertThat(view.logical()).isEqualTo(logical);
        assertThat(view.refusal()).isNull();
        assertThat(view.rewrites())
                .extracting(IdentifierView.Rewrite::from)
                .containsExactly(TestCluster.STORAGE, "127.10.11.45");
    }

    @Test
    void anAddressWithoutAMappingIsRefusedByName() {
        StateQueries dr = TestCluster.create().failover(DR).lookup();
        String logical = "127.10.11.23:3456?READ?/data";
        assertThat(refusal(ApiException.Kind.REFUSED, () -> dr.toPhysical(Identifier.parse(logical))))
                .hasMessageContaining("127.10.11.23:3456");
        IdentifierView view = dr.view(logical);
        assertThat(view.physical()).isNull();
        assertThat(view.refusal()).contains("127.10.11.23:3456");
        assertThatThrownBy(() -> dr.view("nonsense")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void onlyAClientWithoutDrAddressIsSuspendedAndOnlyAtDr() {
        StateQueries lookup = TestCluster.create().lookup();
        StateQueries.Client crit = lookup.client("crit");
        StateQueries.Client noncrit = lookup.client("noncrit");
        assertThat(lookup.suspensionReason(crit, Site.LOCAL)).isEmpty();
        assertThat(lookup.suspensionReason(crit, Site.DR)).isEmpty();
        assertThat(lookup.suspensionReason(noncrit, Site.LOCAL)).isEmpty();
        assertThat(lookup.suspensionReason(noncrit, Site.DR))
                .hasValueSatisfying(why -> assertThat(why)
                        .startsWith("SUSPENDED_IN_DR: ")
                        .contains("noncrit", "127.10.11.23:3456", "restored"));
    }

    /** Only what the lost storage serves moves; clients and catalogs stay where they are. */
    @Test
    void aLostStorageIsServedAtTheOtherSite() {
        TestCluster cluster = TestCluster.create();
        Endpoint storage = Endpoint.parse(TestCluster.STORAGE);
        cluster.apply(new StateCommand.StorageFailover(storage, Site.DR, List.of(), "ada", "burnt"));
        StateQueries lookup = cluster.reread();
        assertThat(lookup.currentAddress(storage)).contains(Endpoint.parse("127.50.4.4:3456"));
        assertThat(lookup.toPhysical(Identifier.parse(TestCluster.STORAGE + "?WRITE:IP:127.10.11.45,dedupe?/x"))
                        .toString())
                .isEqualTo("127.50.4.4:3456?WRITE:IP:127.50.4.4,dedupe?/x");
        assertThat(lookup.currentAddress(Endpoint.parse("127.10.11.44:9873")))
                .contains(Endpoint.parse("127.10.11.44:9873"));
        assertThat(lookup.currentAddress(Endpoint.parse("127.10.11.22:3456")))
                .contains(Endpoint.parse("127.10.11.22:3456"));
        assertThat(lookup.addressAt(storage, Site.LOCAL)).contains(storage);
        cluster.apply(new StateCommand.StorageFailback(storage, List.of(), "ada"));
        assertThat(cluster.reread().currentAddress(storage)).contains(storage);
    }
}
