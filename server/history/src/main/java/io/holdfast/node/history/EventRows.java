package io.holdfast.node.history;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.proto.v1.HistoryEvent;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RpoDay;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.state.StateQueries;
import java.util.Optional;
import java.util.UUID;

/** The rows of {@code history_event}. Of two with one id, the higher revision stays. Pure. */
final class EventRows {
    static final String RECOVERY = "recovery";
    static final String RPO = "rpo";

    private EventRows() {}

    /**
     * After a failover, DR cancels a run that the lost site may have ended; that end wins when the site returns. Otherwise the row
     * wins that knows more, so that a later leader, which has fewer jobs, changes nothing.
     */
    static HistoryEvent of(RecoveryEvent event) {
        long known = (event.seconds() == null ? 0 : 1)
                + event.sources().size()
                + event.sources().stream().filter(one -> one.asOf() != null).count()
                + event.losses().stream().filter(loss -> !loss.atMost()).count();
        return row(
                event.id(),
                BackupHistoryStore.epochDay(event.started().micros()),
                RECOVERY,
                known + (event.result() == RecoveryEvent.Result.CANCELLED ? 0 : Integer.MAX_VALUE),
                event);
    }

    /** @param untilMicros how far the day is covered; of two sites' views of a whole day, the one with more misses wins */
    static HistoryEvent of(long day, RpoDay rpo, long untilMicros) {
        return row(
                StateQueries.idOf("rpo " + day),
                day,
                RPO,
                untilMicros
                        + rpo.targets().stream()
                                .mapToLong(RpoDay.Target::missed)
                                .sum(),
                rpo);
    }

    private static HistoryEvent row(UUID id, long day, String kind, long revision, Object body) {
        return HistoryEvent.newBuilder()
                .setId(id.toString())
                .setDay(day)
                .setKind(kind)
                .setRevision(revision)
                .setBody(ApiJson.print(body))
                .build();
    }

    /** Empty if this release cannot read it. */
    static <T> Optional<T> read(HistoryEvent row, Class<T> type) {
        try {
            return Optional.ofNullable(type.cast(ApiJson.read(row.getBody(), type)));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }
}
