package io.holdfast.node.retention;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Adds, lists and releases legal holds. Runs on the active leader.
 *
 * @param undeleteDelay how long a release can be undone before it takes effect
 */
public record LegalHoldService(
        RaftClusterStateStore stateStore, RetentionService retention, Duration undeleteDelay, InstantSource clock) {
    public List<HoldView> holds() {
        StateQueries queries = stateStore.queries();
        return queries.state().holds().stream().map(h -> view(queries, h)).toList();
    }

    public HoldView addHold(Requests.Hold request, UUID id) {
        if ((request.piece() == null) == (request.client() == null)) {
            throw ApiException.usage("A hold needs either a backup or a client", "See: holdfast hold add --help");
        }
        StateQueries queries = stateStore.queries();
        Optional<UUID> piece = Optional.ofNullable(request.piece());
        piece.ifPresent(p -> retention.findRow(queries, p));
        Optional<UUID> client =
                Optional.ofNullable(request.client()).map(queries::client).map(StateQueries.Client::id);
        stateStore.submit(new StateCommand.HoldAdd(
                id,
                piece,
                client,
                RetentionService.operatorOrDefault(request.operator()),
                Optional.ofNullable(request.reason()).orElse("")));
        return findHold(stateStore.queries(), id).orElseThrow(() -> holdNotFound(id));
    }

    public HoldView releaseHold(Requests.Release request) {
        String operator = RetentionService.operatorOrDefault(request.operator());
        String reason = Optional.ofNullable(request.reason()).orElse("");
        StateQueries before = stateStore.queries();
        stateStore.submit(
                undeleteDelay.isZero()
                        ? new StateCommand.HoldRelease(request.hold(), operator, reason)
                        : new StateCommand.EndLater(
                                List.of(),
                                Optional.of(request.hold()),
                                Micros.now(clock) + Micros.of(undeleteDelay),
                                operator,
                                reason));
        return findHold(stateStore.queries(), request.hold())
                .or(() -> findHold(before, request.hold()))
                .orElseThrow(() -> holdNotFound(request.hold()));
    }

    private static Optional<HoldView> findHold(StateQueries queries, UUID hold) {
        return queries.state().holds().stream()
                .filter(h -> h.id().equals(hold))
                .findFirst()
                .map(h -> view(queries, h));
    }

    private static ApiException holdNotFound(UUID id) {
        return ApiException.notFound("There is no hold " + id, "See the holds with: holdfast hold list");
    }

    private static HoldView view(StateQueries queries, LegalHold hold) {
        return new HoldView(
                hold.id(),
                hold.piece().orElse(null),
                hold.client().orElse(null),
                hold.client().flatMap(queries::client).map(c -> c.name()).orElse(null),
                Moment.of(hold.timeMicros()),
                queries.state()
                        .pendingExpiry(hold.id())
                        .map(e -> Moment.of(e.dueMicros()))
                        .orElse(null),
                hold.who(),
                hold.reason());
    }
}
