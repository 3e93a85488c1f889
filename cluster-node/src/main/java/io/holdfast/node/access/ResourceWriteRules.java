package io.holdfast.node.access;

import io.holdfast.agent.orders.DownloadPermit;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.service.DestructiveChanges;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Decides which resources a non-administrator may write, by type and by a client's old and new values. No write may escalate the
 * privileges of the user or the user's machines. Pure.
 */
final class ResourceWriteRules {
    private static final String AGENT = PeerIdentity.AGENT + "/";

    private final ClientScope clients;
    private final ClientScope administrator;
    private final ClusterState state;
    private final Map<String, Resource> added = new HashMap<>();

    /** Addresses used outside the caller's scope. A client given one of them would control its mapping at DR. */
    private final Set<Endpoint> foreign = new HashSet<>();

    private ResourceWriteRules(ClientScope scope) {
        this.clients = scope.to(Permission.CLIENTS);
        this.administrator = scope.to(Permission.ADMINISTER);
        this.state = scope.state();
        StateQueries record = StateQueries.in(state);
        record.devices().forEach(d -> foreign.add(d.storage()));
        foreign.addAll(record.catalogAddresses());
        record.clients().stream()
                .filter(c -> !clients.has(c.id()))
                .forEach(c -> foreign.add(c.view().address()));
    }

    /** Returns the underlying API if the caller may make all of the changes. */
    static NodeApi allowed(ClientScope scope, Requests.Changes changes) {
        if (Stream.of(Permission.CLIENTS, Permission.PLAN, Permission.MOVE)
                .noneMatch(scope.rights()::maySomewhere)) {
            throw scope.to(Permission.CLIENTS).refusal("change the configuration");
        }
        ResourceWriteRules writes = new ResourceWriteRules(scope);
        changes.put().forEach(view -> writes.put(view.toResource()));
        changes.delete().forEach(writes::delete);
        RecordGrowthLimit.require(scope.state(), changes);
        ClientScope expires = scope.to(Permission.EXPIRE);
        for (StateQueries.Client client :
                DestructiveChanges.of(scope.state(), changes).keptShorter()) {
            if (!expires.has(client.id())) {
                throw expires.refusal(
                        "let backups of client " + client.view().name() + " expire sooner");
            }
        }
        return scope.api();
    }

    private void put(Resource next) {
        Optional<Resource> old = ResourceEditDeriver.stored(state, next.id());
        old.ifPresent(this::requireOwn);
        if (next.type() == Resource.Type.INVITATION) {
            requireForNewClient(Invitation.of(next));
            return;
        }
        requireOwn(next);
        if (next.type() == Resource.Type.CLIENT) {
            client(old, next);
        }
    }

    private void delete(UUID id) {
        requireOwn(
                ResourceEditDeriver.stored(state, id)
                        .orElseThrow(() ->
                                new ApiException(
                                        ApiException.Kind.NOT_FOUND,
                                        "There is no resource " + id,
                                        "Check the id")));
    }

    private void requireOwn(Resource resource) {
        ClientScope scope =
                clients.to(
                        switch (resource.type()) {
                            case CLIENT, INVITATION -> Permission.CLIENTS;
                            case GROUP, SCHEDULE, POLICY -> Permission.PLAN;
                            case REPLICATION, CONTACT -> Permission.MOVE;
                            default -> Permission.ADMINISTER;
                        });
        if (resource.type() == Resource.Type.INVITATION) {
            requireNot(
                    !isOwnInvitation(scope, resource),
                    "withdraw " + ResourceEditDeriver.name(resource));
        } else if (!scope.isAll() && !scope.has(resource)) {
            throw scope.refusal("change " + ResourceEditDeriver.name(resource) + " in this way");
        }
    }

    /** Whether the invitation is for the agent of a client that is in scope or was deleted. */
    static boolean isOwnInvitation(ClientScope clients, Resource invitation) {
        String subject = Invitation.of(invitation).subject();
        return clients.rights().maySomewhere(Permission.CLIENTS)
                && subject.startsWith(AGENT)
                && StateQueries.uuid(subject.substring(AGENT.length()))
                        .filter(id -> clients.has(id) || clients.state().resource(id).isEmpty())
                        .isPresent();
    }

    /** An invitation grants the client's identity. It must end when the inviter is revoked, so it names the inviter and no future date. */
    private void requireForNewClient(Invitation invitation) {
        Resource client = added.get(invitation.subject());
        requireNot(
                client == null
                        || !invitation
                                .name()
                                .equals(
                                        "client/"
                                                + client.name()
                                                + "/"
                                                + invitation.field(Invitation.SITE))
                        || !invitation.by().equals(clients.who()),
                "invite anybody but the agents of a client that is added with it");
        requireBegun(invitation.since());
    }

    /** A credential with a future start date would survive a revocation. */
    private void requireBegun(Instant since) {
        requireNot(
                since.isAfter(clients.now().plus(CertificateAuthority.EARLY)),
                "enrol an agent for a later day");
    }

    private void client(Optional<Resource> old, Resource next) {
        String name = ResourceEditDeriver.name(next);
        ClientResource now = ClientResource.of(next);
        Optional<ClientResource> was = old.map(ClientResource::of);
        BackupRules rules = was.map(ClientResource::rules).orElse(BackupRules.NONE);
        requireNot(
                !rules.runBefore().equals(now.rules().runBefore())
                        || !rules.runAfter().equals(now.rules().runAfter()),
                "choose the programs that run on " + name);
        requireNot(StateQueries.uuid(next.name()).isPresent(), "name a client like an id");
        requireNot(
                foreign.contains(now.address())
                        && was.filter(w ->
                                        w.address().equals(now.address())
                                                && w.drAddress().equals(now.drAddress())
                                                && w.name().equals(now.name()))
                                .isEmpty(),
                "give " + name + " an address that is somebody else's");
        if (old.isEmpty()) {
            agentKeys(next)
                    .forEach(key -> key.map(AgentPublicKey::since).ifPresent(this::requireBegun));
            added.put(AGENT + next.id(), next);
            return;
        }
        requireNot(!keys(old.get()).equals(keys(next)), "change the keys of " + name);
        requireNot(
                !DownloadPermit.consentOf(old.get()).equals(DownloadPermit.consentOf(next)),
                "turn downloads from " + name + " on or off");
        requireNot(
                !was.orElseThrow().owner().equals(now.owner())
                        && (ClientOwnership.of(state, next).isPresent()
                                || ClientOwnership.of(state, old.get()).isPresent()),
                "choose who restores and certifies " + name + " in the portal");
        for (Permission permission : Permission.values()) {
            ClientScope scope = clients.to(permission);
            requireNot(
                    scope.has(next) && !scope.has(old.get()),
                    "move " + name + " into a scope where this user may " + permission.deed());
        }
    }

    private static List<Optional<AgentPublicKey>> agentKeys(Resource client) {
        return Arrays.stream(Site.values()).map(site -> AgentPublicKey.of(client, site)).toList();
    }

    private static List<Object> keys(Resource client) {
        return List.of(
                agentKeys(client),
                EscrowedClientSecrets.fields(client),
                client.optional().getOrDefault(DedupDomainMoveFields.MOVE, ""),
                DedupDomainMoveFields.former(client),
                DedupDomainMoveFields.isPending(client),
                ClientResource.of(client).domainKey());
    }

    private void requireNot(boolean tried, String deed) {
        if (tried) {
            throw administrator.refusal(deed);
        }
    }
}
