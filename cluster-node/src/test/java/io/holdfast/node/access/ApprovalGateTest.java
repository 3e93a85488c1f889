package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.DomainMove;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.ApprovalApi.State;
import io.holdfast.node.api.GroupRestoreApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.approvals.ApprovalQueuePage;
import io.holdfast.node.grouprestore.DeviceFleet;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("gate")
class ApprovalGateTest {
    private static final Requests.Expire EXPIRE = new Requests.Expire(List.of(FakeNodeApi.PIECE), "ada", "old", null);
    private static final ApprovalApi.Join JOIN = new ApprovalApi.Join(null);
    private final AccessFixture fixture = new AccessFixture();
    private final NodeApi ada = fixture.person("ada", "administrator");
    private final NodeApi sam = fixture.person("sam", "security-officer");

    @BeforeEach
    void switchOn() {
        UUID on =
                ada.switchFourEyes(new ApprovalApi.Switch(true, null)).result().id();
        fixture.assertForbidden(() -> approve(fixture.person("token.ci", "administrator"), on), "token");
        fixture.assertForbidden(() -> approve(fixture.person("ada", "administrator"), on), "another person");
        approve(sam, on);
    }

    private static State approve(NodeApi who, UUID id) {
        return who.approve(new ApprovalApi.Verdict(id, null)).result().state();
    }

    private UUID waits(ThrowingCallable call) {
        fixture.now = fixture.now.plusSeconds(1);
        assertThatThrownBy(call).matches(e -> e instanceof ApiException api && api.isWaiting());
        assertThat(fixture.reached).isEmpty();
        return sam.approvals().waiting().getFirst().id();
    }

    private List<StatusView.Need> needs() {
        return HealthChecks.evaluate(
                ApprovalGate.healthFacts(fixture.cluster.reread().state(), fixture.revocations, fixture.now)
                        .toList(),
                0);
    }

    @Test
    void aGroupRestoreWaitsAndShowsWhichBackupGoesToWhichTagButItsDryRunDoesNot() throws Exception {
        DeviceFleet fleet = new DeviceFleet(fixture.cluster);
        fleet.house("any");
        UUID job = fleet.prepare(fleet.plan(false));

        UUID id = waits(() -> ada.startGroupRestore(new GroupRestoreApi.GroupStart(job, "new street")));

        assertThat(sam.approvals().waiting().getFirst().toString())
                .contains("group Model house to group New houses", "User info: South': as south was at", "new street");
        assertThat(approve(sam, id)).isEqualTo(State.DONE);
        ada.startGroupRestore(new GroupRestoreApi.GroupStart(fleet.prepare(fleet.plan(true)), null));
        assertThat(fixture.reached).containsExactly("startGroupRestore by ada", "startGroupRestore by ada");
    }

    @Test
    void theSecondPersonHasItCarriedOutOnceInTheNameOfTheFirst() {
        UUID id = waits(() -> ada.expire(EXPIRE));
        assertThat(waits(() -> ada.expire(EXPIRE))).isEqualTo(id);
        assertThat(needs()).singleElement().asString().contains("ada asks to expire 1 backup");
        assertThat(new ApprovalQueuePage(sam.approvals(), "sam", Rights.ADMINISTRATOR).title())
                .isEqualTo("1 request waits for you");
        assertThat(new ApprovalQueuePage(ada.approvals(), "ada", Rights.ADMINISTRATOR).title())
                .isEqualTo("1 request waits for a second person");
        fixture.assertForbidden(() -> approve(ada, id), "another person");

        assertThat(approve(sam, id)).isEqualTo(State.DONE);

        assertThatThrownBy(() -> approve(sam, id)).hasMessageContaining("has ended");
        assertThat(fixture.reached).containsExactly("expire by ada");
        assertThat(fixture.deeds.getLast().detail()).contains("signed by ada, sam");
        assertThat(needs()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"eve", "sam", "token.ci"})
    void anAccountOfOnesOwnMakingIsNeitherOfTheTwo(String name) {
        NodeApi puppet = fixture.person(name, "administrator");
        UUID own = waits(() -> ada.expire(EXPIRE));
        fixture.assertForbidden(() -> approve(puppet, own), "Refused your approval");

        UUID its = waits(() -> puppet.expire(EXPIRE));
        assertThat(approve(ada, its)).isEqualTo(State.WAITING);
        assertThat(fixture.reached).isEmpty();
        assertThat(approve(sam, its)).isEqualTo(State.DONE);
    }

    @Test
    void theListChangesByTwoWhoAreOnIt() {
        NodeApi eve = fixture.person("eve", "administrator");
        UUID join = eve.joinFourEyes(JOIN).result().id();
        approve(ada, join);
        assertThat(ada.approvals().people()).containsExactly("ada", "sam");
        approve(sam, join);

        UUID off =
                ada.switchFourEyes(new ApprovalApi.Switch(false, null)).result().id();
        ResourceView list = fixture.view("four-eyes", "people");
        fixture.assertForbidden(() -> ada.deleteResource(list.id()), "edited directly");
        fixture.assertForbidden(() -> ada.change(new Requests.Changes(List.of(list), List.of())), "edited directly");
        fixture.assertForbidden(() -> ada.putResource(fixture.view("approval", off.toString())), "edited directly");
        assertThat(ada.approvals().on()).isTrue();
        approve(eve, off);

        ada.expire(EXPIRE);
        assertThat(fixture.reached).containsExactly("expire by ada");
    }

    @Test
    void lostKeysLockNobodyOutForEver() {
        NodeApi again = fixture.person("ada", "administrator");
        UUID join = again.joinFourEyes(JOIN).result().id();
        UUID expiry = waits(() -> again.expire(EXPIRE));
        fixture.assertForbidden(() -> approve(again, join), "another person");

        fixture.now = fixture.now.plus(ApprovalQuorum.SELF_APPROVAL_DELAY);

        assertThat(approve(again, join)).isEqualTo(State.DONE);
        fixture.assertForbidden(() -> approve(again, expiry), "another person");
        fixture.assertForbidden(() -> approve(ada, expiry), "Refused your approval");
    }

    @Test
    void aNoARevocationOrAMonthEndsARequest() {
        UUID first = waits(() -> ada.expire(EXPIRE));
        ApprovalApi.Verdict no = new ApprovalApi.Verdict(first, "needed");
        assertThatThrownBy(() -> fixture.person("vic", "backup-operator").reject(no))
                .hasMessageContaining("no request");
        sam.reject(no);
        assertThatThrownBy(() -> approve(sam, first)).hasMessageContaining("Rejected by sam: needed");

        UUID second = waits(() -> ada.release(new Requests.Release(AccessFixture.HOLD, "ada", null)));
        fixture.now = fixture.now.plus(ApprovalQuorum.REQUEST_TTL).plusSeconds(1);
        assertThatThrownBy(() -> approve(sam, second)).hasMessageContaining("30 days");

        UUID third = waits(() -> ada.changeSite(new SiteApi.SiteChange("dr", List.of(), null, null)));
        fixture.revoked.put("operator/ada", fixture.now);
        assertThatThrownBy(() -> approve(sam, third)).hasMessageContaining("ada was revoked");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "policy|month|retention|last 1",
                "policy|month|maxShrink|100",
                "policy|month|quota|1MB",
                "policy|month|lock|P30D",
                "schedule|nightly|cron|* * 1 1 *",
                "client|www|retired|true",
                "client|www|exclude|?*",
                "client|www|sourcePath|/tmp",
                "alert|ops|severity|critical"
            })
    void aChangeThatMayHarmWaits(String type, String name, String field, String value) {
        UUID id = waits(() -> ada.putResource(fixture.view(type, name).with(field, value)));
        assertThat(sam.approvals().waiting().getFirst().details())
                .singleElement()
                .asString()
                .contains(field, value);
        approve(sam, id);
        assertThat(fixture.view(type, name).info()).containsEntry(field, value);
    }

    @Test
    void aMoveToAnotherDedupDomainWaits() {
        fixture.cluster.put(DomainKeyResource.of("payroll", new UUID(7, 7), 1, Map.of("secret", new byte[1]))
                .toResource(new UUID(9, 7)));
        ResourceView www = fixture.view("client", "www");
        UUID before = DomainKeyResource.of(fixture.view("domain-key", "main").toResource())
                .domain();
        Resource moved = DedupDomainMoveFields.withMoveFrom(
                www.with("domainKey", "payroll").toResource(),
                before,
                DomainMove.newBuilder()
                        .setSignature(ByteString.copyFromUtf8("x"))
                        .build());

        UUID id = waits(() -> ada.putResource(ResourceView.of(moved, www.version())));

        assertThat(sam.approvals().waiting().getFirst().toString())
                .contains("Moved to another dedup domain: www")
                .doesNotContain("lose keys");
        approve(sam, id);
        assertThat(fixture.view("client", "www").info()).containsEntry("domainKey", "payroll");
    }

    @Test
    void harmThatALaterWriteOfTheRequestUndoesCounts() {
        ResourceView month = fixture.view("policy", "month");
        Requests.Changes twice = new Requests.Changes(List.of(month.with("retention", "P1D"), month), List.of());
        assertThatThrownBy(() -> ada.change(twice)).hasMessageContaining("written twice");

        fixture.cluster.put(new Resource(
                new UUID(9, 6),
                "",
                "",
                "day",
                Resource.Type.POLICY,
                month.with("retention", "P1D").info(),
                Optional.empty(),
                Map.of()));
        Requests.Changes undone = new Requests.Changes(
                List.of(
                        fixture.view("group", "web").with("policy", "day"),
                        fixture.view("policy", "day").with("retention", "P60D")),
                List.of());
        fixture.assertForbidden(() -> fixture.person("bob", "backup-operator").change(undone), "expire sooner");
        waits(() -> ada.change(undone));
        ada.change(new Requests.Changes(undone.put().reversed(), List.of()));
        assertThat(fixture.reached).containsExactly("change by ada");
    }

    @Test
    void whatHelpsNeverWaits() {
        ada.failover(new Requests.Failover(true, "ada", "", null));
        ada.putResource(fixture.view("policy", "month").with("retention", "P60D"));
        ada.putResource(fixture.view("schedule", "nightly").with("cron", "0 4 * * *"));
        ada.putResource(fixture.view("client", "www").with("drAddress", "127.50.4.24:3456"));
        assertThat(fixture.reached).hasSize(4);
    }

    @Test
    void whatWouldDoMoreThanItSaysIsNotCarriedOut() {
        UUID id = waits(() -> ada.putResource(fixture.view("policy", "month").with("retention", "P7D")));
        fixture.cluster.put(TestCluster.client("vault", "127.10.11.25:3456", "").toResource(new UUID(9, 5)));
        assertThatThrownBy(() -> approve(sam, id)).hasMessageContaining("no longer do what it says");
        assertThat(fixture.reached).isEmpty();
    }

    @Test
    void whatFailsWaitsOnAndOutlivesAFailover() {
        UUID id = waits(() -> ada.abandonSite(new Requests.Abandon("local", "ada", "")));
        fixture.fake.problem = new ApiException(ApiException.Kind.REFUSED, "it answers", "");
        assertThatThrownBy(() -> approve(sam, id)).hasMessage("it answers");
        fixture.fake.problem = null;
        fixture.cluster.failover(new Epoch(2, Site.DR));
        assertThat(approve(sam, id)).isEqualTo(State.DONE);
    }

    @Test
    void theQueueIsBounded() {
        for (int i = 0; i < 70; i++) {
            Requests.Abandon request = new Requests.Abandon("dr", "ada", "try " + i);
            UUID id = waits(() -> ada.abandonSite(request));
            if (i < 60) {
                sam.reject(new ApprovalApi.Verdict(id, null));
            }
        }
        assertThatThrownBy(() -> ada.expire(EXPIRE)).hasMessageContaining("10 of them yours");
        assertThat(sam.approvals().requests()).hasSize(60);
    }
}
