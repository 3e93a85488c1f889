package io.holdfast.node.access;

import io.holdfast.agent.orders.DownloadPermit;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.EscrowedClientSecrets;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.service.resources.DestructiveChanges;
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
    private static final String AGENT_PREFIX = PeerIdentity.AGENT_ROLE + "/";

    private final ClientScope clientScope;
    private final ClientScope adminScope;
    private final ClusterState state;
    private final Map<String, Resource> addedClients = new HashMap<>();

    /** Addresses used outside the caller's scope. A client given one of them would control its mapping at DR. */
    private final Set<Endpoint> foreignAddresses = new HashSet<>();

    private ResourceWriteRules(ClientScope scope) {
        this.clientScope = scope.withPermission(Permission.CLIENTS);
        this.adminScope = scope.withPermission(Permission.ADMINISTER);
        this.state = scope.state();
        StateQueries queries = StateQueries.of(state);
        queries.devices().forEach(d -> foreignAddresses.add(d.storage()));
        foreignAddresses.addAll(queries.catalogAddresses());
        queries.clients().stream()
                .filter(c -> !clientScope.contains(c.id()))
                .forEach(c -> foreignAddresses.add(c.view().address()));
    }

    /** Returns the underlying API if the caller may make all of the changes. */
    static NodeApi authorize(ClientScope scope, Requests.Changes changes) {
        if (Stream.of(Permission.CLIENTS, Permission.PLAN, Permission.MOVE).noneMatch(scope.rights()::maySomewhere)) {
            throw scope.withPermission(Permission.CLIENTS).refusal("change the configuration");
        }
        ResourceWriteRules writes = new ResourceWriteRules(scope);
        changes.put().forEach(view -> writes.checkPut(view.toResource()));
        changes.delete().forEach(writes::checkDelete);
        RecordGrowthLimit.check(scope.state(), changes);
        ClientScope expires = scope.withPermission(Permission.EXPIRE);
        for (StateQueries.Client client :
                DestructiveChanges.of(scope.state(), changes).clientsWithShorterRetention()) {
            if (!expires.contains(client.id())) {
                throw expires.refusal("let backups of client " + client.view().name() + " expire sooner");
            }
        }
        return scope.api();
    }

    private void checkPut(Resource next) {
        Optional<Resource> old = ResourceEditDeriver.findResource(state, next.id());
        old.ifPresent(this::requireInScope);
        if (next.type() == Resource.Type.INVITATION) {
            requireForNewClient(Invitation.of(next));
            return;
        }
        requireInScope(next);
        if (next.type() == Resource.Type.CLIENT) {
            checkClient(old, next);
        }
    }

    private void checkDelete(UUID id) {
        requireInScope(ResourceEditDeriver.findResource(state, id)
                .orElseThrow(() -> ApiException.notFound("There is no resource " + id, "Check the id")));
    }

    private void requireInScope(Resource resource) {
        ClientScope scope = clientScope.withPermission(
                switch (resource.type()) {
                    case CLIENT, INVITATION -> Permission.CLIENTS;
                    case GROUP, SCHEDULE, POLICY -> Permission.PLAN;
                    case REPLICATION, CONTACT -> Permission.MOVE;
                    default -> Permission.ADMINISTER;
                });
        if (resource.type() == Resource.Type.INVITATION) {
            refuseIf(!isOwnInvitation(scope, resource), "withdraw " + ResourceEditDeriver.name(resource));
        } else if (!scope.isClusterWide() && !scope.contains(resource)) {
            throw scope.refusal("change " + ResourceEditDeriver.name(resource) + " in this way");
        }
    }

    /** Whether the invitation is for the agent of a client that is in scope or was deleted. */
    static boolean isOwnInvitation(ClientScope clientScope, Resource invitation) {
        String subject = Invitation.of(invitation).subject();
        return clientScope.rights().maySomewhere(Permission.CLIENTS)
                && subject.startsWith(AGENT_PREFIX)
                && Uuids.parse(subject.substring(AGENT_PREFIX.length()))
                        .filter(id -> clientScope.contains(id)
                                || clientScope.state().resource(id).isEmpty())
                        .isPresent();
    }

    /** An invitation grants the client's identity. It must end when the inviter is revoked, so it names the inviter and no future date. */
    private void requireForNewClient(Invitation invitation) {
        Resource client = addedClients.get(invitation.subject());
        refuseIf(
                client == null
                        || !invitation
                                .name()
                                .equals("client/" + client.name() + "/" + invitation.field(Invitation.SITE_KEY))
                        || !invitation.invitedBy().equals(clientScope.callerId()),
                "invite anybody but the agents of a client that is added with it");
        requireNotInFuture(invitation.since());
    }

    /** A credential with a future start date would survive a revocation. */
    private void requireNotInFuture(Instant since) {
        refuseIf(
                since.isAfter(clientScope.now().plus(CertificateAuthority.BACKDATE)), "enrol an agent for a later day");
    }

    private void checkClient(Optional<Resource> old, Resource next) {
        String name = ResourceEditDeriver.name(next);
        ClientResource now = ClientResource.of(next);
        Optional<ClientResource> was = old.map(ClientResource::of);
        BackupRules rules = was.map(ClientResource::rules).orElse(BackupRules.NONE);
        refuseIf(
                !rules.runBefore().equals(now.rules().runBefore())
                        || !rules.runAfter().equals(now.rules().runAfter()),
                "choose the programs that run on " + name);
        ClientScope restores = clientScope.withPermission(Permission.RESTORE);
        if (now.warm()
                && !restores.contains(next)
                && was.filter(w -> w.warm()
                                && w.sources().equals(now.sources())
                                && w.drAddress().equals(now.drAddress()))
                        .isEmpty()) {
            throw restores.refusal("choose what is written to the stand-in of " + name);
        }
        refuseIf(Uuids.parse(next.name()).isPresent(), "name a client like an id");
        refuseIf(
                foreignAddresses.contains(now.address())
                        && was.filter(w -> w.address().equals(now.address())
                                        && w.drAddress().equals(now.drAddress())
                                        && w.name().equals(now.name()))
                                .isEmpty(),
                "give " + name + " an address that is somebody else's");
        if (old.isEmpty()) {
            agentKeys(next).forEach(key -> key.map(AgentPublicKey::since).ifPresent(this::requireNotInFuture));
            addedClients.put(AGENT_PREFIX + next.id(), next);
            return;
        }
        refuseIf(!keys(old.get()).equals(keys(next)), "change the keys of " + name);
        refuseIf(
                !DownloadPermit.consentOf(old.get()).equals(DownloadPermit.consentOf(next)),
                "turn downloads from " + name + " on or off");
        refuseIf(
                !was.orElseThrow().owner().equals(now.owner())
                        && (ClientOwnership.ownerOf(state, next).isPresent()
                                || ClientOwnership.ownerOf(state, old.get()).isPresent()),
                "choose who restores and certifies " + name + " in the portal");
        for (Permission permission : Permission.values()) {
            ClientScope scope = clientScope.withPermission(permission);
            refuseIf(
                    scope.contains(next) && !scope.contains(old.get()),
                    "move " + name + " into a scope where this user may " + permission.deed());
        }
    }

    private static List<Optional<AgentPublicKey>> agentKeys(Resource client) {
        return Arrays.stream(Site.values())
                .map(site -> AgentPublicKey.of(client, site))
                .toList();
    }

    private static List<Object> keys(Resource client) {
        return List.of(
                agentKeys(client),
                EscrowedClientSecrets.secretFields(client),
                client.optional().getOrDefault(DedupDomainMoveFields.MOVE_KEY, ""),
                DedupDomainMoveFields.formerDomains(client),
                DedupDomainMoveFields.isPending(client),
                ClientResource.of(client).domainKey());
    }

    private void refuseIf(boolean condition, String action) {
        if (condition) {
            throw adminScope.refusal(action);
        }
    }
}
