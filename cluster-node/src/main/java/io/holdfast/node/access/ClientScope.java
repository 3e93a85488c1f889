package io.holdfast.node.access;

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

    ClientScope(
            Caller caller, Permission permission, ClusterState state, NodeApi api, Instant now) {
        this.now = now;
        this.caller = caller;
        this.permission = permission;
        this.state = state;
        this.api = api;
    }

    /** The node behind the gate. */
    NodeApi api() {
        return api;
    }

    ClusterState state() {
        return state;
    }

    String who() {
        return caller.id();
    }

    Instant now() {
        return now;
    }

    Rights rights() {
        return caller.rights();
    }

    /** The same caller's reach with another permission. */
    ClientScope to(Permission other) {
        return new ClientScope(caller, other, state, api, now);
    }

    boolean isAll() {
        return rights().may(permission);
    }

    /** Whether a client is within it. One that is gone belongs to no scope. */
    boolean has(@Nullable UUID client) {
        return isAll() || (client != null && has(state.resource(client)));
    }

    /** The same by name or id, read as {@link StateQueries#client(String)} does. */
    boolean has(@Nullable String client) {
        return isAll()
                || (client != null
                        && has(
                                state.resource(Resource.Type.CLIENT, client)
                                        .or(() ->
                                                StateQueries.uuid(client)
                                                        .flatMap(state::resource))));
    }

    private boolean has(Optional<VersionedResource> client) {
        return client.map(VersionedResource::resource).filter(this::has).isPresent();
    }

    boolean has(Resource client) {
        return client.type() == Resource.Type.CLIENT && rights().may(permission, client);
    }

    /** The clients within it. */
    List<Resource> clients() {
        return state.resources(Resource.Type.CLIENT).stream()
                .map(VersionedResource::resource)
                .filter(this::has)
                .toList();
    }

    /** Those things whose client is within it. */
    <T> List<T> only(List<T> things, Function<T, @Nullable UUID> client) {
        return things.stream().filter(t -> has(client.apply(t))).toList();
    }

    /** The node behind the gate, when a client is within it. The refusal does not tell whether there is such a client. */
    NodeApi forClient(@Nullable String client) {
        return when(has(client), client == null ? "all clients" : "client " + client);
    }

    /** The same for the client of a data piece. Asks the catalogs. */
    NodeApi forPiece(UUID piece) {
        return when(isAll() || has(api.piece(piece).client()), "backup " + piece);
    }

    /** The same for a data piece and for the client that is to read it, where one is named. */
    NodeApi forPiece(UUID piece, @Nullable String reader) {
        NodeApi node = forPiece(piece);
        return reader == null ? node : forClient(reader);
    }

    /** The same where it is all. */
    NodeApi forAll() {
        return when(isAll(), "the whole cluster");
    }

    /** The same where something is allowed. */
    NodeApi when(boolean allowed, String what) {
        if (!allowed) {
            throw refusal(
                    permission.deed() + (rights().maySomewhere(permission) ? " for " + what : ""));
        }
        return api;
    }

    /** @param deed the action, phrased to follow "may not" */
    ApiException refusal(String deed) {
        String roles =
                Arrays.stream(Rights.Role.values())
                        .filter(role -> role.permissions().contains(permission))
                        .map(Rights.Role::title)
                        .collect(Collectors.joining(" or "));
        return ApiException.forbidden(
                "Refused: " + caller.id() + " (" + rights().title() + ") may not " + deed,
                permission == Permission.VIEW
                        ? "Ask an administrator for a role with that scope"
                        : "Ask somebody with the role " + roles + " to do it");
    }
}
