package io.holdfast.node.service.enrolment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.service.routing.InvitationStore;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.join.JoinRequest;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.tls.RevocationLookup;
import io.holdfast.transport.tls.TlsMaterial;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Who is let in, with a record in memory. */
class JoinAdmissionServiceTest {
    private static final TestPki PKI = new TestPki(TestCluster.CLUSTER);
    private static final Instant MADE = Instant.parse("2026-12-01T00:00:00Z");
    private static final String AGENT = "agent/" + TestCluster.CRIT;

    private final SecureRandom random = new SecureRandom();
    private final TestCluster record = TestCluster.create();
    private final TlsMaterial tls = PKI.of("node", "l1");
    private final JoinToken token = token(UUID.randomUUID());
    private final JoinRequest first = knock(token);
    private final List<String> alarms = new ArrayList<>();
    private Instant now = MADE;
    private boolean serves = true;
    private int writesLeft = Integer.MAX_VALUE;
    private final JoinAdmissionService door = new JoinAdmissionService(
            new JoinAdmissionService.Self("d1", Site.DR, Path.of("nowhere")),
            tls,
            new InvitationStore() {
                @Override
                public ClusterState state() {
                    return record.state();
                }

                @Override
                public boolean isActiveLeader() {
                    return serves;
                }

                @Override
                public void write(List<StateCommand> commands) {
                    for (StateCommand command : commands) {
                        if (writesLeft-- == 0) {
                            throw new ApiException(ApiException.Kind.UNAVAILABLE, "no leader", "");
                        }
                        record.apply(command);
                    }
                }
            },
            _ -> "chain",
            _ -> true,
            (who, _, _) -> alarms.add(who),
            () -> now);

    private JoinToken token(UUID id) {
        return JoinToken.create("agent", id, tls.root(), List.of(Endpoint.of("l1", 8445)), random);
    }

    private JoinRequest knock(JoinToken with) {
        return new JoinRequest(
                with.invitation(),
                with.proof(),
                UUID.randomUUID().toString(),
                EcKeys.generate(random).getPublic(),
                List.of());
    }

    private Invitation invite(String subject) {
        return put(new Invitation(
                "x",
                subject,
                JoinToken.digest(token.proof()),
                MADE,
                MADE.plusSeconds(60),
                "ada",
                Map.of(
                        Invitation.SITE_KEY,
                        "local",
                        Invitation.SCRIPT_KEY,
                        "true",
                        Invitation.PAYLOAD_KEY,
                        token.seal(Json.of("keys"), random))));
    }

    private Invitation put(Invitation invitation) {
        record.put(invitation.toResource(token.invitation()));
        return invitation;
    }

    private Resource client() {
        return record.state().resource(TestCluster.CRIT).orElseThrow().resource();
    }

    private void refused(JoinRequest request, String why) {
        ClusterState before = record.state();
        assertThatThrownBy(() -> door.claim(request, "there"))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining(why);
        assertThat(record.state()).isSameAs(before);
    }

    @Test
    void theFirstMayComeAgainUntilHeIsDoneAndNobodyElse() {
        invite(AGENT);
        writesLeft = 1;
        assertThatThrownBy(() -> door.claim(first, "here"))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.kind()).isEqualTo(ApiException.Kind.UNKNOWN));
        refused(knock(token), "another machine");
        assertThat(token.open(door.claim(first, "here").view().string("parcel")).string())
                .isEqualTo("keys");
        assertThat(AgentPublicKey.of(client(), Site.LOCAL)).contains(new AgentPublicKey(MADE, first.key()));
        refused(
                new JoinRequest(first.invitation(), first.proof(), "a key is public", first.key(), List.of()),
                "another machine");
        assertThat(alarms).hasSize(2);
        assertThatThrownBy(() -> door.completeJoin(knock(token))).hasMessageContaining("has not taken");
        door.completeJoin(first);
        refused(first, "it was used");
        assertThatThrownBy(() -> door.claim(first, "here"))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.next()).contains("has joined", "client enrol"));
        assertThat(door.installScript(token.invitation())).isEmpty();
    }

    @Test
    void whatTheRecordHasLetsNobodyInAndOpensNothing() {
        Invitation invitation = invite(AGENT);
        JoinToken guess = token(token.invitation());
        refused(knock(guess), "is invalid");
        refused(knock(token(TestCluster.CRIT)), "is invalid");
        refused(new JoinRequest(token.invitation(), invitation.verifier(), "", first.key(), List.of()), "is invalid");
        assertThatThrownBy(() -> guess.open(invitation.field(Invitation.PAYLOAD_KEY)))
                .isInstanceOf(FormatException.class);
        assertThat(alarms).isEmpty();
        assertThat(Invitation.redactedView(invitation.toResource(token.invitation()), 1)
                        .info())
                .doesNotContainKey(Invitation.PAYLOAD_KEY);
    }

    @Test
    void timeRevocationsAndANewerKeyEndIt() {
        invite(AGENT);
        assertThat(door.installScript(token.invitation())).isPresent();
        record.put(client().withOptional(
                        AgentPublicKey.fieldName(Site.LOCAL),
                        new AgentPublicKey(MADE.plusSeconds(1), knock(token).key()).toFieldValue()));
        refused(first, "re-enrolled");
        for (String who : List.of(AGENT, "operator/ada")) {
            tls.setRevocations(subject -> Optional.of(MADE).filter(_ -> subject.equals(who)));
            refused(first, who + " was revoked");
        }
        tls.setRevocations(RevocationLookup.NONE);
        now = MADE.plusSeconds(61);
        refused(first, "expired");
        assertThat(door.installScript(token.invitation())).isEmpty();
        serves = false;
        refused(first, "does not lead");
    }

    @Test
    void membersAreInvitedWithThePassphraseAlone() {
        Invitation node = invite("node/d1");
        refused(first, "without the passphrase");
        put(node.signedBy(PKI.issuing().createAgentIssuer("l1", Duration.ofDays(1))));
        refused(first, "without the passphrase");
        Invitation bob = invite("operator/bob").signedBy(PKI.issuing());
        put(new Invitation(
                "x", "node/d1", bob.verifier(), bob.since(), bob.until(), bob.invitedBy(), bob.extraFields()));
        refused(first, "without the passphrase");
        put(bob);
        assertThat(door.claim(first, "here").view().entries()).containsOnlyKeys("parcel");
    }

    @Test
    void onlyAMachineWithoutTheFormerKeyReplacesAnother() {
        invite(AGENT);
        door.claim(first, "here");
        invite(AGENT);
        JoinRequest same = knock(token);
        door.claim(
                new JoinRequest(
                        same.invitation(),
                        same.proof(),
                        same.mark(),
                        same.key(),
                        List.of(JoinRequest.shortId(first.key()))),
                "here");
        assertThat(isInService()).isTrue();
        invite(AGENT);
        door.claim(knock(token), "there");
        assertThat(isInService()).isFalse();
    }

    private boolean isInService() {
        return MachinesInService.of(record.state(), TestCluster.CRIT).isInService("/srv", Site.LOCAL, Long.MAX_VALUE);
    }
}
