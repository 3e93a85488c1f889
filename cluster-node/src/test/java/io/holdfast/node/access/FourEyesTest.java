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
import io.holdfast.node.console.approvals.QueuePage;
import io.holdfast.node.init.ClientDomain;
import io.holdfast.node.jobs.Estate;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.view.Needs;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FourEyesTest {
    private static final Requests.Expire EXPIRE =
            new Requests.Expire(List.of(FakeNodeApi.PIECE), "ada", "old");
    private static final ApprovalApi.Join JOIN = new ApprovalApi.Join(null);
    private final Scene scene = new Scene();
    private final NodeApi ada = scene.person("ada", "administrator");
    private final NodeApi sam = scene.person("sam", "security-officer");

    @BeforeEach
    void switchOn() {
        UUID on = ada.switchFourEyes(new ApprovalApi.Switch(true, null)).result().id();
        scene.assertForbidden(
                () -> approve(scene.person("token.ci", "administrator"), on), "token");
        scene.assertForbidden(
                () -> approve(scene.person("ada", "administrator"), on), "another person");
        approve(sam, on);
    }

    private static State approve(NodeApi who, UUID id) {
        return who.approve(new ApprovalApi.Verdict(id, null)).result().state();
    }

    private UUID waits(ThrowingCallable call) {
        scene.now = scene.now.plusSeconds(1);
        assertThatThrownBy(call).matches(e -> e instanceof ApiException api && api.isWaiting());
        assertThat(scene.reached).isEmpty();
        return sam.approvals().waiting().getFirst().id();
    }

    private List<StatusView.Need> needs() {
        return Needs.of(
                FourEyes.facts(scene.cluster.reread().state(), scene.revocations, scene.now)
                        .toList(),
                0);
    }

    @Test
    void aGroupRestoreWaitsAndShowsWhichBackupGoesToWhichTagButItsDryRunDoesNot() throws Exception {
        Estate estate = new Estate(scene.cluster);
        estate.house("any");
        UUID job = estate.prepare(estate.plan(false));

        UUID id =
                waits(() ->
                        ada.startGroupRestore(new GroupRestoreApi.GroupStart(job, "new street")));

        assertThat(sam.approvals().waiting().getFirst().toString())
                .contains(
                        "group Model house to group New houses",
                        "User info: South': as south was at",
                        "new street");
        assertThat(approve(sam, id)).isEqualTo(State.DONE);
        ada.startGroupRestore(
                new GroupRestoreApi.GroupStart(estate.prepare(estate.plan(true)), null));
        assertThat(scene.reached)
                .containsExactly("startGroupRestore by ada", "startGroupRestore by ada");
    }

    @Test
    void theSecondPersonHasItCarriedOutOnceInTheNameOfTheFirst() {
        UUID id = waits(() -> ada.expire(EXPIRE));
        assertThat(waits(() -> ada.expire(EXPIRE))).isEqualTo(id);
        assertThat(needs()).singleElement().asString().contains("ada asks to expire 1 backup");
        assertThat(new QueuePage(sam.approvals(), "sam", Rights.ADMINISTRATOR).title())
                .isEqualTo("1 request waits for you");
        assertThat(new QueuePage(ada.approvals(), "ada", Rights.ADMINISTRATOR).title())
                .isEqualTo("1 request waits for a second person");
        scene.assertForbidden(() -> approve(ada, id), "another person");

        assertThat(approve(sam, id)).isEqualTo(State.DONE);

        assertThatThrownBy(() -> approve(sam, id)).hasMessageContaining("has ended");
        assertThat(scene.reached).containsExactly("expire by ada");
        assertThat(scene.deeds.getLast().detail()).contains("signed by ada, sam");
        assertThat(needs()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"eve", "sam", "token.ci"})
    void anAccountOfOnesOwnMakingIsNeitherOfTheTwo(String name) {
        NodeApi puppet = scene.person(name, "administrator");
        UUID own = waits(() -> ada.expire(EXPIRE));
        scene.assertForbidden(() -> approve(puppet, own), "Refused your approval");

        UUID its = waits(() -> puppet.expire(EXPIRE));
        assertThat(approve(ada, its)).isEqualTo(State.WAITING);
        assertThat(scene.reached).isEmpty();
        assertThat(approve(sam, its)).isEqualTo(State.DONE);
    }

    @Test
    void theListChangesByTwoWhoAreOnIt() {
        NodeApi eve = scene.person("eve", "administrator");
        UUID join = eve.joinFourEyes(JOIN).result().id();
        approve(ada, join);
        assertThat(ada.approvals().people()).containsExactly("ada", "sam");
        approve(sam, join);

        UUID off = ada.switchFourEyes(new ApprovalApi.Switch(false, null)).result().id();
        ResourceView list = scene.view("four-eyes", "people");
        scene.assertForbidden(() -> ada.deleteResource(list.id()), "by hand");
        scene.assertForbidden(
                () -> ada.change(new Requests.Changes(List.of(list), List.of())), "by hand");
        scene.assertForbidden(
                () -> ada.putResource(scene.view("approval", off.toString())), "by hand");
        assertThat(ada.approvals().on()).isTrue();
        approve(eve, off);

        ada.expire(EXPIRE);
        assertThat(scene.reached).containsExactly("expire by ada");
    }

    @Test
    void lostKeysLockNobodyOutForEver() {
        NodeApi again = scene.person("ada", "administrator");
        UUID join = again.joinFourEyes(JOIN).result().id();
        UUID expiry = waits(() -> again.expire(EXPIRE));
        scene.assertForbidden(() -> approve(again, join), "another person");

        scene.now = scene.now.plus(Tally.UNOPPOSED);

        assertThat(approve(again, join)).isEqualTo(State.DONE);
        scene.assertForbidden(() -> approve(again, expiry), "another person");
        scene.assertForbidden(() -> approve(ada, expiry), "Refused your approval");
    }

    @Test
    void aNoARevocationOrAMonthEndsARequest() {
        UUID first = waits(() -> ada.expire(EXPIRE));
        ApprovalApi.Verdict no = new ApprovalApi.Verdict(first, "needed");
        assertThatThrownBy(() -> scene.person("vic", "backup-operator").reject(no))
                .hasMessageContaining("no request");
        sam.reject(no);
        assertThatThrownBy(() -> approve(sam, first))
                .hasMessageContaining("Rejected by sam: needed");

        UUID second = waits(() -> ada.release(new Requests.Release(Scene.HOLD, "ada", null)));
        scene.now = scene.now.plus(Tally.LIFE).plusSeconds(1);
        assertThatThrownBy(() -> approve(sam, second)).hasMessageContaining("30 days");

        UUID third = waits(() -> ada.changeSite(new SiteApi.SiteChange("dr", List.of())));
        scene.revoked.put("operator/ada", scene.now);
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
        UUID id = waits(() -> ada.putResource(scene.view(type, name).with(field, value)));
        assertThat(sam.approvals().waiting().getFirst().details())
                .singleElement()
                .asString()
                .contains(field, value);
        approve(sam, id);
        assertThat(scene.view(type, name).info()).containsEntry(field, value);
    }

    @Test
    void aMoveToAnotherDedupDomainWaits() {
        scene.cluster.put(
                DomainKeyResource.of("payroll", new UUID(7, 7), 1, Map.of("secret", new byte[1]))
                        .toResource(new UUID(9, 7)));
        ResourceView www = scene.view("client", "www");
        UUID before = DomainKeyResource.of(scene.view("domain-key", "main").toResource()).domain();
        Resource moved =
                ClientDomain.moved(
                        www.with("domainKey", "payroll").toResource(),
                        before,
                        DomainMove.newBuilder().setSignature(ByteString.copyFromUtf8("x")).build());

        UUID id = waits(() -> ada.putResource(ResourceView.of(moved, www.version())));

        assertThat(sam.approvals().waiting().getFirst().toString())
                .contains("Moved to another dedup domain: www")
                .doesNotContain("lose keys");
        approve(sam, id);
        assertThat(scene.view("client", "www").info()).containsEntry("domainKey", "payroll");
    }

    @Test
    void harmThatALaterWriteOfTheRequestUndoesCounts() {
        ResourceView month = scene.view("policy", "month");
        Requests.Changes twice =
                new Requests.Changes(List.of(month.with("retention", "P1D"), month), List.of());
        assertThatThrownBy(() -> ada.change(twice)).hasMessageContaining("written twice");

        scene.cluster.put(
                new Resource(
                        new UUID(9, 6),
                        "",
                        "",
                        "day",
                        Resource.Type.POLICY,
                        month.with("retention", "P1D").info(),
                        Optional.empty(),
                        Map.of()));
        Requests.Changes undone =
                new Requests.Changes(
                        List.of(
                                scene.view("group", "web").with("policy", "day"),
                                scene.view("policy", "day").with("retention", "P60D")),
                        List.of());
        scene.assertForbidden(
                () -> scene.person("bob", "backup-operator").change(undone), "end sooner");
        waits(() -> ada.change(undone));
        ada.change(new Requests.Changes(undone.put().reversed(), List.of()));
        assertThat(scene.reached).containsExactly("change by ada");
    }

    @Test
    void whatHelpsNeverWaits() {
        ada.failover(new Requests.Failover(true, "ada", "", null));
        ada.putResource(scene.view("policy", "month").with("retention", "P60D"));
        ada.putResource(scene.view("schedule", "nightly").with("cron", "0 4 * * *"));
        ada.putResource(scene.view("client", "www").with("drAddress", "127.50.4.24:3456"));
        assertThat(scene.reached).hasSize(4);
    }

    @Test
    void whatWouldDoMoreThanItSaysIsNotCarriedOut() {
        UUID id =
                waits(() ->
                        ada.putResource(scene.view("policy", "month").with("retention", "P7D")));
        scene.cluster.put(
                TestCluster.client("vault", "127.10.11.25:3456", "").toResource(new UUID(9, 5)));
        assertThatThrownBy(() -> approve(sam, id))
                .hasMessageContaining("other things than it says");
        assertThat(scene.reached).isEmpty();
    }

    @Test
    void whatFailsWaitsOnAndOutlivesAFailover() {
        UUID id = waits(() -> ada.abandonSite(new Requests.Abandon("local", "ada", "")));
        scene.fake.problem = new ApiException(ApiException.Kind.REFUSED, "it answers", "");
        assertThatThrownBy(() -> approve(sam, id)).hasMessage("it answers");
        scene.fake.problem = null;
        scene.cluster.failover(new Epoch(2, Site.DR));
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
