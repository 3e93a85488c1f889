package io.holdfast.node.access;

import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The clients for which a caller currently has one permission. */
final class ClientScope {
    private final Caller caller;
    private final Permission permission;
    private final ClusterState state;
    private final NodeApi api;
    private final Instant now;

    ClientScope(Caller caller, Permission permission, ClusterState state, NodeApi api, Instant now) {
        this.now = now;
        this.caller = caller;
        this.permission = permission;
        this.state = state;
        this.api = api;
    }

    /** Returns the underlying API, which checks no permissions. */
    NodeApi api() {
        return api;
    }

    ClusterState state() {
        return state;
    }

    String callerId() {
        return caller.id();
    }

    Instant now() {
        return now;
    }

    Rights rights() {
        return caller.rights();
    }

    /** Returns the same caller's scope for another permission. */
    ClientScope withPermission(Permission other) {
        return new ClientScope(caller, other, state, api, now);
    }

    boolean isClusterWide() {
        return rights().may(permission);
    }

    /** Whether the client is in scope. A deleted client is in no limited scope. */
    boolean contains(@Nullable UUID client) {
        return isClusterWide() || (client != null && contains(state.resource(client)));
    }

    /** Whether the client is in scope, given its name or id as for {@link StateQueries#client(String)}. */
    boolean contains(@Nullable String client) {
        return isClusterWide()
                || (client != null
                        && contains(state.resource(Resource.Type.CLIENT, client)
                                .or(() -> Uuids.parse(client).flatMap(state::resource))));
    }

    private boolean contains(Optional<VersionedResource> client) {
        return client.map(VersionedResource::resource).filter(this::contains).isPresent();
    }

    boolean contains(Resource client) {
        return client.type() == Resource.Type.CLIENT && rights().may(permission, client);
    }

    List<Resource> clients() {
        return state.resources(Resource.Type.CLIENT).stream()
                .map(VersionedResource::resource)
                .filter(this::contains)
                .toList();
    }

    /** Returns the items whose client is in scope. */
    <T> List<T> filter(List<T> items, Function<T, @Nullable UUID> client) {
        return items.stream().filter(t -> contains(client.apply(t))).toList();
    }

    /** Returns the API if the client is in scope. The refusal does not reveal whether the client exists. */
    NodeApi forClient(@Nullable String client) {
        return require(contains(client), client == null ? "all clients" : "client " + client);
    }

    /** Returns the API if the backup's client is in scope. Queries the catalogs. */
    NodeApi forPiece(UUID piece) {
        return require(isClusterWide() || contains(api.piece(piece).client()), "backup " + piece);
    }

    /** Returns the API if both the backup's client and the reading client, if given, are in scope. */
    NodeApi forPiece(UUID piece, @Nullable String reader) {
        NodeApi node = forPiece(piece);
        return reader == null ? node : forClient(reader);
    }

    /** Returns the API if the scope is the whole cluster. */
    NodeApi forCluster() {
        return require(isClusterWide(), "the whole cluster");
    }

    /** Returns the API if {@code allowed}, and otherwise throws a refusal that names {@code target}. */
    NodeApi require(boolean allowed, String target) {
        if (!allowed) {
            throw refusal(permission.deed() + (rights().maySomewhere(permission) ? " for " + target : ""));
        }
        return api;
    }

    /** @param action phrased to follow "may not" */
    ApiException refusal(String action) {
        String roles = Arrays.stream(Rights.Role.values())
                .filter(role -> role.permissions().contains(permission))
                .map(Rights.Role::title)
                .collect(Collectors.joining(" or "));
        return ApiException.forbidden(
                "Refused: " + caller.id() + " (" + rights().title() + ") may not " + action,
                permission == Permission.VIEW
                        ? "Ask an administrator for a role with that scope"
                        : "Ask somebody with the role " + roles + " to do it");
    }
}
