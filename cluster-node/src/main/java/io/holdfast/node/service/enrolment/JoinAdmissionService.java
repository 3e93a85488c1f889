package io.holdfast.node.service.enrolment;

import io.holdfast.common.Retry;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.rest.JoinHandler;
import io.holdfast.node.service.routing.InvitationStore;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.Micros;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.join.JoinRequest;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Admits agents, nodes and operators that join with an invitation (ADR 12). Only the active site's leader decides; nothing is
 * forwarded, since the client tries every node. An invalid token costs one lookup and one hash, and writes nothing.
 * Thread-safe.
 */
public final class JoinAdmissionService implements JoinHandler {
    private static final int CONNECT_TIMEOUT_MILLIS = 4_000;
    private static final String NEW_TOKEN_HINT = "Ask an operator for a new join command";

    /** The usual cause is a join command that was run twice. */
    private static final String USED_TOKEN_HINT =
            "If this command has worked here before, this machine has joined and needs no other. Else ask an operator for a new one: holdfast client enrol NAME, node enrol ID, or operator add NAME";

    /** This node, and its identity folder. */
    record Self(String node, Site site, Path identity) {}

    private final Self self;
    private final TlsMaterial tls;
    private final InvitationStore store;
    private final Function<CertificateApi.AgentToCertify, String> certifier;
    private final SecurityAlarmSink alarms;
    private final InstantSource clock;
    private final Predicate<UUID> isConnected;
    private final Set<UUID> invitationsInUse = ConcurrentHashMap.newKeySet();

    JoinAdmissionService(
            Self self,
            TlsMaterial tls,
            InvitationStore store,
            Function<CertificateApi.AgentToCertify, String> certifier,
            Predicate<UUID> isConnected,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        this.self = self;
        this.tls = tls;
        this.store = store;
        this.certifier = certifier;
        this.isConnected = isConnected;
        this.alarms = alarms;
        this.clock = clock;
    }

    /** Creates the service for a running node. */
    public static JoinAdmissionService of(
            NodeConfig config,
            TlsMaterial tls,
            LeaderRouter router,
            CertificateApi node,
            Predicate<UUID> isConnected,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        return new JoinAdmissionService(
                new Self(config.node(), config.site(), config.identity()),
                tls,
                router.invitationStore(),
                node::certifyAgent,
                isConnected,
                alarms,
                clock);
    }

    private Optional<VersionedResource> findInvitation(UUID id) {
        return store.state().resource(id).filter(r -> r.resource().type() == Resource.Type.INVITATION);
    }

    @Override
    public Optional<String> installScript(UUID invitation) {
        return findInvitation(invitation)
                .map(r -> Invitation.of(r.resource()))
                .filter(i -> i.invalidReason(clock.instant(), tls.revocations()).isEmpty())
                .map(i -> i.field(Invitation.SCRIPT_KEY))
                .filter(script -> !script.isEmpty());
    }

    /** Verifies the token and runs {@code work}, for one request per invitation at a time. */
    private Json withVerifiedToken(JoinRequest request, BiFunction<Invitation, Long, Json> work) {
        if (!store.isActiveLeader() || !tls.revocations().isCurrent()) {
            throw unavailable("This node does not lead an active site");
        }
        VersionedResource stored = findInvitation(request.invitation())
                .filter(r -> Invitation.of(r.resource()).matchesProof(request.proof()))
                .orElseThrow(() -> refusal("it was used, withdrawn or replaced, or is invalid", USED_TOKEN_HINT));
        if (!invitationsInUse.add(request.invitation())) {
            throw unavailable("This token is being used right now");
        }
        try {
            return work.apply(Invitation.of(stored.resource()), stored.version());
        } finally {
            invitationsInUse.remove(request.invitation());
        }
    }

    @Override
    public Json claim(JoinRequest request, String from) {
        return withVerifiedToken(request, (invitation, version) -> claim(request, from, invitation, version));
    }

    private Json claim(JoinRequest request, String from, Invitation invitation, long version) {
        Optional<String> ended = invitation.invalidReason(clock.instant(), tls.revocations());
        if (ended.isPresent()) {
            throw refusal("it " + ended.get());
        }
        List<StateCommand> writes = new ArrayList<>();
        if (!invitation.isClaimed()) {
            writes.add(new StateCommand.PutResource(
                    invitation
                            .withField(Invitation.CLAIM_KEY, request.claimantId())
                            .toResource(request.invitation()),
                    version));
            writes.add(new StateCommand.AuditNote(
                    invitation.invitedBy(), "invitation was taken from " + from, invitation.name()));
        } else if (!invitation.field(Invitation.CLAIM_KEY).equals(request.claimantId())) {
            alarms.raise(
                    "invitation " + invitation.name(),
                    SecurityAlarmSink.REQUEST,
                    "A second machine came with its token, from " + from);
            throw refusal("another machine has used it. If that was not yours, have it revoked");
        }
        Json.Builder answer = Json.object().put("parcel", invitation.field(Invitation.PAYLOAD_KEY));
        if (isAgent(invitation)) {
            VersionedResource client = client(invitation);
            Optional<StateCommand> recordKey = recordKeyCommand(invitation, client, request.key());
            Site site = Site.ofWord(invitation.field(Invitation.SITE_KEY));
            // Before the key, so that no backup of the new machine can pass for the old one's.
            if (recordKey.isPresent() && replacesMachine(client.resource(), site, request)) {
                writes.add(MachinesInService.of(store.state(), client.resource().id())
                        .withReplaced(site, Micros.now(clock))
                        .toCommand());
            }
            recordKey.ifPresent(writes::add);
            write(writes);
            return answer.put(
                            "chain",
                            certifier.apply(new CertificateApi.AgentToCertify(
                                    client.resource().id(), invitation.field(Invitation.SITE_KEY))))
                    .build();
        }
        if (!invitation.isSignedBy(tls.chain().getLast().getPublicKey())) {
            throw refusal("its invitation was made without the passphrase");
        }
        if (invitation.subject().startsWith(PeerIdentity.NODE_ROLE + "/")) {
            addNodeSecrets(subjectId(invitation), answer);
        }
        write(writes);
        return answer.build();
    }

    /** Reports a refused write as retryable: a concurrent change does not make the token invalid. */
    private void write(List<StateCommand> commands) {
        try {
            if (!commands.isEmpty()) {
                store.write(commands);
            }
        } catch (ApiException e) {
            throw new ApiException(ApiException.Kind.UNKNOWN, e.getMessage(), "Try again", null, null, e);
        }
    }

    private static boolean isAgent(Invitation invitation) {
        return invitation.subject().startsWith(PeerIdentity.AGENT_ROLE + "/");
    }

    private static String subjectId(Invitation invitation) {
        return invitation.subject().substring(invitation.subject().indexOf('/') + 1);
    }

    private VersionedResource client(Invitation invitation) {
        return store.state()
                .resource(Json.of(subjectId(invitation)).view().uuid())
                .filter(r -> r.resource().type() == Resource.Type.CLIENT)
                .orElseThrow(() -> refusal("its client was removed"));
    }

    private static boolean replacesMachine(Resource client, Site site, JoinRequest request) {
        return AgentPublicKey.of(client, site)
                .filter(former -> !request.formerKeys().contains(JoinRequest.shortId(former.key())))
                .isPresent();
    }

    /** Returns the command that records the agent's key, or empty if it is already recorded. */
    private static Optional<StateCommand> recordKeyCommand(
            Invitation invitation, VersionedResource client, PublicKey key) {
        Site site = Site.ofWord(invitation.field(Invitation.SITE_KEY));
        AgentPublicKey wanted = new AgentPublicKey(invitation.since(), key);
        Optional<AgentPublicKey> before = AgentPublicKey.of(client.resource(), site);
        if (before.filter(k -> k.since().isAfter(wanted.since())).isPresent()) {
            throw refusal("its client was re-enrolled since");
        }
        return before.equals(Optional.of(wanted))
                ? Optional.empty()
                : Optional.of(new StateCommand.PutResource(
                        client.resource().withOptional(AgentPublicKey.fieldName(site), wanted.toFieldValue()),
                        client.version()));
    }

    /** Adds the current MBR and its key, which only nodes receive. */
    private void addNodeSecrets(String node, Json.Builder answer) {
        Mbr mbr = store.state()
                .mbr()
                .filter(m -> m.node(node).isPresent())
                .orElseThrow(() -> refusal("the cluster has no node " + node + " any more"));
        try {
            answer.put("mbr", MbrFormat.toJson(mbr))
                    .put(
                            "clusterKey",
                            EcKeys.toBase64(Pem.readKey(self.identity().resolve("cluster-key.pem"))))
                    .put(
                            "clusterPublicKey",
                            EcKeys.toBase64(ClusterFolderLayout.readPublicKey(
                                    self.identity().resolve("cluster-pub.pem"))));
        } catch (IOException e) {
            throw unavailable("Node " + self.node() + " cannot read the MBR's key: " + e.getMessage());
        }
    }

    @Override
    public Json completeJoin(JoinRequest request) {
        return withVerifiedToken(request, (invitation, version) -> {
            if (!invitation.field(Invitation.CLAIM_KEY).equals(request.claimantId())) {
                throw refusal("this machine has not taken it");
            }
            write(List.of(new StateCommand.DeleteResource(request.invitation(), version)));
            return Json.object().put("problem", connectivityProblem(invitation)).build();
        });
    }

    /** Connects to a new agent of this site, to report a firewall problem while the installer is still present. */
    private Optional<String> connectivityProblem(Invitation invitation) {
        if (!isAgent(invitation)
                || !invitation.field(Invitation.SITE_KEY).equals(self.site().word())) {
            return Optional.empty();
        }
        ClientResource client = ClientResource.of(client(invitation).resource());
        boolean standIn = self.site() == Site.DR;
        if (client.roaming() && !standIn) {
            return dialInProblem(client(invitation).resource().id());
        }
        Endpoint address = standIn ? client.drAddress().orElse(client.address()) : client.address();
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address.host(), address.requirePort()), CONNECT_TIMEOUT_MILLIS);
            return Optional.empty();
        } catch (IOException e) {
            String cause = e instanceof UnknownHostException ? "it cannot resolve that name" : e.getMessage();
            String addressOption = standIn ? " --dr-address HOST:PORT" : " --address HOST:PORT";
            return Optional.of(
                    "Node %s does not reach it at %s (%s), so there will be no backup. Open that port, or correct the address: holdfast client set %s"
                            .formatted(self.node(), address, cause, client.name() + addressOption));
        }
    }

    private Optional<String> dialInProblem(UUID roaming) {
        Retry retry = Retry.upTo(Duration.ofMillis(2L * CONNECT_TIMEOUT_MILLIS), Duration.ofMillis(100));
        if (retry.until(() -> isConnected.test(roaming))) {
            return Optional.empty();
        }
        Endpoint rest = store.state()
                .mbr()
                .flatMap(mbr -> mbr.node(self.node()))
                .orElseThrow()
                .rest();
        return Optional.of(
                "It has not connected to %s yet, so there will be no backup. Open that port; the agent's log says more"
                        .formatted(NodeAddress.dialIn(rest)));
    }

    private static ApiException refusal(String why) {
        return refusal(why, NEW_TOKEN_HINT);
    }

    private static ApiException refusal(String why, String hint) {
        return ApiException.refused("Refused the token: " + why, hint);
    }

    private static ApiException unavailable(String why) {
        return ApiException.unavailable(why, "");
    }
}
