package io.holdfast.node.merge;

import static io.holdfast.node.state.TestCluster.CRIT;
import static io.holdfast.node.state.TestCluster.NONCRIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Keyring;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DomainKeyMergeTest {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final UUID MAIN = new UUID(0x6b, 9);
    private static final String NAME = ClusterFolderCreator.DEFAULT_DOMAIN_KEY;
    private static final Keyring.Author ADA = new Keyring.Author("ada", Instant.EPOCH, TestCluster.FIRST);
    private static final Keyring.Unlocked FIRST =
            Keyring.create(TestCluster.CLUSTER, "first".toCharArray(), _ -> new byte[1], ADA, RANDOM);

    private final TestCluster local = TestCluster.create();
    private final Resource original = holder(FIRST);
    private final SplitSites sites;

    DomainKeyMergeTest() {
        UUID sample = local.state()
                .resources(Resource.Type.DOMAIN_KEY)
                .getFirst()
                .resource()
                .id();
        local.put(original)
                .set(CRIT, Map.of("domainKey", NAME))
                .set(NONCRIT, Map.of("domainKey", NAME))
                .delete(sample);
        sites = SplitSites.after(local);
    }

    @Test
    void aClientFollowsItsKeyWhoseNameIsTakenHere() {
        Resource key = addKey(local, "payroll");
        addKey(sites.active(), "payroll");
        move(local, CRIT, "payroll");
        sites.merge();

        assertThat(domainOf(CRIT)).isEqualTo(DomainKeyMerge.domain(key));
        assertThat(sites.ours(CRIT).optional()).isEqualTo(sites.theirs(CRIT).optional());
        assertAllMerged(key.id(), CRIT);
    }

    @Test
    void aClientMovedAtBothSitesStaysAndKeepsBothSecrets() {
        Resource theirs = addKey(local, "there");
        Resource ours = addKey(sites.active(), "here");
        move(local, CRIT, "there");
        move(sites.active(), CRIT, "here");
        sites.merge();

        assertThat(domainOf(CRIT)).isEqualTo(DomainKeyMerge.domain(ours));
        assertThat(DedupDomainMoveFields.hasLeft(sites.ours(CRIT), DomainKeyMerge.domain(theirs)))
                .isTrue();
        assertThat(EscrowedClientSecrets.secretFields(sites.ours(CRIT))).hasSize(2);
        assertAllMerged(theirs.id(), CRIT);
    }

    @Test
    void aRotationIsTakenOverAndAClientEnrolledHereKeepsItsDomain() {
        rotate(local);
        sites.active().put(sites.ours(NONCRIT).withOptional("clientSecret.2", "AAAA"));
        sites.merge();

        assertThat(sites.ours(MAIN)).isEqualTo(sites.theirs(MAIN));
        assertThat(sites.ours(CRIT)).isEqualTo(sites.theirs(CRIT));
        assertThat(domainOf(NONCRIT)).isEqualTo(DomainKeyMerge.domain(original));
        assertThat(sites.notes()).contains("Its passphrases apply now", "noncrit has missed a rotation");
        assertAllMerged(MAIN, CRIT, NONCRIT);
    }

    @Test
    void afterARotationAtBothSitesTheKeyWaitsForItsPassphrase() {
        rotate(local);
        rotate(sites.active());
        List<VersionedResource> before = sites.active().state().resources();

        assertThat(sites.merge().resources()).isEqualTo(before);
        assertThat(sites.notes()).isEmpty();
        assertThat(ReconcileReport.setting(sites.change(MAIN)).detail()).contains("holdfast reconcile keys");
        assertThatThrownBy(() -> sites.apply(MAIN)).hasMessageContaining("do not open its key");
    }

    private void assertAllMerged(UUID... items) {
        assertThat(items).extracting(id -> sites.change(id).kind()).containsOnly(DivergenceDetector.Kind.IDENTICAL);
    }

    private UUID domainOf(UUID client) {
        StateQueries lookup = sites.active().lookup();
        return lookup.domainKey(lookup.client(client).orElseThrow()).domain();
    }

    private void rotate(TestCluster site) {
        DomainKeyResource old = DomainKeyResource.of(original);
        site.put(RetiredDomainKeys.markRetired(
                KeyringSlots.copyAs(old, RetiredDomainKeys.retiredName(old)).toResource(UUID.randomUUID()), MAIN));
        site.put(holder(FIRST.rotated("next".toCharArray(), _ -> new byte[1], ADA, RANDOM)));
        move(site, CRIT, NAME);
        move(site, NONCRIT, NAME);
    }

    private void move(TestCluster site, UUID id, String key) {
        String unique = Base64.getEncoder().encodeToString(ClientKeys.newSecret(RANDOM));
        site.put(ClientKeyMerge.withKey(site.state().resource(id).orElseThrow().resource(), key)
                .withOptional("domainMove", unique)
                .withOptional("clientSecret.2", unique)
                .withOptional("formerDomains", DomainKeyMerge.domain(original).toString()));
    }

    private static Resource addKey(TestCluster site, String name) {
        Resource key = UnlockedDomainKeys.create(name, UUID.randomUUID(), FIRST, RANDOM)
                .toResource(UUID.randomUUID());
        site.put(key);
        return key;
    }

    private static Resource holder(Keyring.Unlocked keyring) {
        return KeyringSlots.withKeyring(
                        UnlockedDomainKeys.create(NAME, UUID.randomUUID(), keyring, RANDOM), keyring.keyring())
                .withSlot(DomainKeyResource.SIGNATURE, new byte[1])
                .toResource(MAIN);
    }
}
