package io.holdfast.node.cli.enrolment;

import io.holdfast.agent.join.AgentJoinCommand;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.RevokeSupport;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.init.InvitedMemberFolderCreator;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Json;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.IssuerIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Invites agents, nodes and operators: creates a token, encrypts a payload with it, and stores the invitation (ADR 12). */
public final class InvitationIssuer {
    /** The most clients to save in one request. */
    public static final int BATCH_SIZE = 100;

    private final ClusterClient cluster;
    private final Duration validFor;
    private final RevocationLookup revocations;
    private final Map<String, ResourceView> invitationsByName = new HashMap<>();

    // Both are computed lazily and reused for all invitations.
    private @Nullable String archiveDigest;
    private @Nullable Map<Endpoint, String> knownStorages;

    private final SecureRandom random = new SecureRandom();
    private final Instant now = InstantSource.system().instant().truncatedTo(ChronoUnit.SECONDS);

    public InvitationIssuer(ClusterClient cluster, InviteExpiryOption validity) {
        this.cluster = cluster;
        this.validFor = validity.duration();
        this.revocations = RevokeSupport.fetchRevocations(cluster);
        cluster.resources(Resource.Type.INVITATION).forEach(one -> invitationsByName.put(one.name(), one));
    }

    private Optional<ResourceView> findExisting(String name) {
        return Optional.ofNullable(invitationsByName.get(name));
    }

    /** Returns the invitation with this name, if it has not been used. */
    public Optional<Invitation> findUnused(String name) {
        return findExisting(name).map(r -> Invitation.of(r.toResource())).filter(i -> !i.isClaimed());
    }

    private JoinToken createToken(String role, String name) {
        return JoinToken.create(
                role,
                findExisting(name).map(ResourceView::id).orElseGet(UUID::randomUUID),
                cluster.identity().root(),
                cluster.context().nodes().stream()
                        .filter(n -> n.site() != Site.WITNESS)
                        .map(n -> Invitation.joinEndpoint(n.rest()))
                        .toList(),
                random);
    }

    private Invitation createInvitation(String name, String subject, JoinToken token, Json.Builder payload) {
        return new Invitation(
                name,
                subject,
                JoinToken.digest(token.proof()),
                revocations.earliestNotBefore(subject, now),
                now.plus(validFor),
                cluster.identity().identity().id(),
                Map.of(
                        Invitation.PAYLOAD_KEY,
                        token.seal(
                                payload.put(
                                                "root",
                                                Pem.text(List.of(
                                                        cluster.identity().root())))
                                        .build(),
                                random)));
    }

    private ResourceView toResourceView(Invitation invitation, JoinToken token) {
        return ResourceView.of(
                invitation.toResource(token.invitation()),
                findExisting(invitation.name()).map(ResourceView::version).orElse(0L));
    }

    private static JoinShellSnippet joinCommand(Invitation invitation, JoinToken token, String where) {
        String script = invitation.field(Invitation.SCRIPT_KEY);
        return new JoinShellSnippet(
                invitation.name(),
                where,
                script.isEmpty()
                        ? JoinShellSnippet.plainCommand(token)
                        : JoinShellSnippet.downloadingCommand(token, script),
                token.print(),
                invitation.until().toString());
    }

    /** A saved client and the join commands for its agents. */
    public record Agents(ResourceView client, List<JoinShellSnippet> join) {
        public String text() {
            return instructions(join);
        }
    }

    /** Returns agents' join commands, each with where to paste it. */
    public static String instructions(List<JoinShellSnippet> join) {
        return join.stream().map(JoinShellSnippet::text).collect(Collectors.joining())
                + (Invitation.agentArchive().isPresent()
                        ? ""
                        : "This installation has no agent archive to serve: install the agent there first. From a checkout, end the command with: holdfast join\n");
    }

    /**
     * Saves a client with its current secret, and invites its agents.
     *
     * @param current the client at the version to replace
     * @param sites where to invite agents; a site at which the client has no address is skipped
     */
    public Saved<Agents> inviteAgents(ResourceView current, ClientKeys keys, List<Site> sites) throws IOException {
        Draft draft = draft(current, keys, sites);
        Saved<List<ResourceView>> saved = cluster.putAll(draft.writes());
        return saved.with(new Agents(saved.result().getFirst(), draft.lines()));
    }

    /** Like {@link #inviteAgents}, for up to {@link #BATCH_SIZE} clients in one request. */
    public Saved<List<JoinShellSnippet>> inviteAll(
            List<ResourceView> clients, Map<UUID, ClientKeys> keys, List<Site> sites) throws IOException {
        List<ResourceView> writes = new ArrayList<>();
        List<JoinShellSnippet> lines = new ArrayList<>();
        for (ResourceView client : clients) {
            Draft draft = draft(client, Objects.requireNonNull(keys.get(client.id())), sites);
            writes.addAll(draft.writes());
            lines.addAll(draft.lines());
        }
        return cluster.putAll(writes).with(lines);
    }

    /** The resources to write, in order (a client, then its agents' invitations), and the resulting join commands. */
    private record Draft(List<ResourceView> writes, List<JoinShellSnippet> lines) {}

    /** Prepares the writes of {@link #inviteAgents} without saving them. */
    private Draft draft(ResourceView current, ClientKeys keys, List<Site> sites) throws IOException {
        ClientResource client = ClientResource.of(current.toResource());
        List<ResourceView> writes = new ArrayList<>(List.of(ResourceView.of(
                EscrowedClientSecrets.withCurrentSecret(current.toResource(), keys), current.version())));
        List<JoinShellSnippet> lines = new ArrayList<>();
        Optional<Path> archive = Invitation.agentArchive();
        for (Site site : sites) {
            Optional<Endpoint> address = site == Site.DR ? client.drAddress() : Optional.of(client.address());
            if (address.isEmpty()) {
                continue;
            }
            requireNoStorageAt(address.get());
            String name = "client/" + client.name() + "/" + site.word();
            JoinToken token = createToken(PeerIdentity.AGENT_ROLE, name);
            Invitation invitation = createInvitation(
                            name,
                            PeerIdentity.AGENT_ROLE + "/" + current.id(),
                            token,
                            AgentJoinCommand.buildPayload(
                                    client.name(),
                                    site,
                                    address.get(),
                                    site == Site.LOCAL && client.roaming()
                                            ? AgentEnroller.dialInEndpoints(cluster)
                                            : List.of(),
                                    keys))
                    .withField(Invitation.SITE_KEY, site.word());
            if (archive.isPresent()) {
                invitation = invitation.withField(
                        Invitation.SCRIPT_KEY,
                        JoinShellSnippet.downloadScript(token, archive.get(), digest(archive.get())));
            }
            writes.add(toResourceView(invitation, token));
            lines.add(joinCommand(
                    invitation,
                    token,
                    address.get().host() + (site == Site.DR ? ", its stand-in at DR" : "") + ", as root"));
        }
        return new Draft(writes, lines);
    }

    private String digest(Path archive) throws IOException {
        if (archiveDigest == null) {
            archiveDigest = JoinToken.digest(archive);
        }
        return archiveDigest;
    }

    /** A stand-in often runs on DR's server, whose storage service may use the default agent port. */
    private void requireNoStorageAt(Endpoint address) {
        if (devicesByStorage().containsKey(address)) {
            throw CliException.failed(
                    "A storage listens at " + address + "; nothing was done.",
                    "Give the agent another port, as in %s."
                            .formatted(Endpoint.of(address.host(), address.requirePort() + 1)));
        }
    }

    /** Returns the device address of each storage service at both sites. */
    private Map<Endpoint, String> devicesByStorage() {
        if (knownStorages == null) {
            knownStorages = readStorages();
        }
        return knownStorages;
    }

    private Map<Endpoint, String> readStorages() {
        return cluster.read(api -> {
            Map<Endpoint, Endpoint> atDr = new HashMap<>();
            api.resources(Resource.Type.REPLICATION.word()).stream()
                    .map(r -> ReplicationResource.of(r.toResource()))
                    .forEach(row -> atDr.put(row.local(), row.remote()));
            Map<Endpoint, String> storages = new LinkedHashMap<>();
            for (ResourceView view : api.resources(Resource.Type.DEVICE.word())) {
                DeviceResource device = DeviceResource.of(view.toResource());
                storages.putIfAbsent(cluster.currentAddress(device.storage()), device.ip());
                Endpoint remote = atDr.containsKey(device.storage())
                        ? atDr.get(device.storage())
                        : atDr.get(device.storage().withoutPort());
                if (remote != null) {
                    storages.putIfAbsent(
                            cluster.currentAddress(Endpoint.of(
                                    remote.host(),
                                    remote.port().orElse(device.storage().requirePort()))),
                            atDr.getOrDefault(Endpoint.ofHost(device.ip()), remote)
                                    .host());
                }
            }
            return storages;
        });
    }

    /**
     * Invites a node that the MBR lists. Its storage port and device come from the cluster state; a storage node gets those of
     * its site.
     *
     * @param issuer the encrypted files of {@code memberCa}
     * @param isNew whether the node has never run
     */
    public Saved<JoinShellSnippet> inviteNode(
            String id, Site site, String host, CertificateAuthority memberCa, EscrowedFiles issuer, boolean isNew) {
        String subject = PeerIdentity.NODE_ROLE + "/" + id;
        JoinToken token = createToken(PeerIdentity.NODE_ROLE, subject);
        List<String> hosts = new ArrayList<>(List.of(host));
        cluster.context().nodes(site).forEach(node -> hosts.add(node.rest().host()));
        Endpoint media = devicesByStorage().entrySet().stream()
                .filter(s -> hosts.contains(s.getKey().host()))
                .min(Comparator.comparing(s -> !s.getKey().host().equals(host)))
                .map(s -> Endpoint.of(s.getValue(), s.getKey().requirePort()))
                .orElse(Endpoint.of(host, EditableResourceType.DEFAULT_AGENT_PORT));
        Invitation invitation = createInvitation(
                subject,
                subject,
                token,
                InvitedMemberFolderCreator.nodePayload(
                        id,
                        createDeputyCa(memberCa, IssuerIdentity.Scope.NODE, id),
                        issuer.forSite(site),
                        media,
                        isNew));
        return saveInvitation(
                (isNew ? invitation.withField(Invitation.FIRST_START_KEY, "true") : invitation).signedBy(memberCa),
                token,
                host + ", as root, with the server installed");
    }

    /** Records and invites an operator with this id. */
    public Saved<JoinShellSnippet> inviteOperator(
            String name, UUID id, CertificateAuthority memberCa, EscrowedFiles issuer) throws IOException {
        OperatorContext context = cluster.context();
        String subject = new PeerIdentity(context.cluster(), PeerIdentity.OPERATOR_ROLE, name).subject();
        CertificateAuthority deputy = createDeputyCa(memberCa, IssuerIdentity.Scope.OPERATOR, name);
        JoinToken token = createToken(PeerIdentity.OPERATOR_ROLE, subject);
        Invitation invitation = createInvitation(
                subject,
                subject,
                token,
                InvitedMemberFolderCreator.operatorPayload(
                        name, deputy, issuer.withEnrolmentKeys(context.identity()), context));
        var _ = OperatorRegistration.register(cluster, id, name, deputy.chain().getFirst());
        return saveInvitation(invitation.signedBy(memberCa), token, "the machine of " + name);
    }

    private CertificateAuthority createDeputyCa(CertificateAuthority memberCa, IssuerIdentity.Scope scope, String id) {
        return memberCa.createDeputy(
                scope,
                id,
                revocations.earliestNotBefore(scope.word() + "/" + id, now.minus(CertificateAuthority.BACKDATE)),
                ClusterFolderCreator.MEMBER_VALIDITY);
    }

    private Saved<JoinShellSnippet> saveInvitation(Invitation invitation, JoinToken token, String where) {
        return cluster.put(toResourceView(invitation, token)).with(joinCommand(invitation, token, where));
    }
}
