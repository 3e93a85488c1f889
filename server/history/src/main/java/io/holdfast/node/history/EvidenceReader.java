package io.holdfast.node.history;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.proto.v1.HistoryEvent;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryHistory;
import io.holdfast.node.api.RpoDay;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.transport.wire.RemoteException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/** Reads the evidence of a period from a catalog database, and adds what the leader has yet to write there. Blocks. */
record EvidenceReader(StateQueries queries, int days, long nowMicros) {

    RecoveryHistory read(BackupHistoryStore database) throws RemoteException {
        long today = BackupHistoryStore.epochDay(nowMicros);
        long firstDay = today - days + 1;
        Map<UUID, RecoveryEvent> events = new HashMap<>();
        Map<String, RpoDay> rpo = new TreeMap<>();
        int unreadable = 0;
        for (HistoryEvent row : database.events(firstDay, today)) {
            if (row.getKind().equals(EventRows.RPO)) {
                Optional<RpoDay> day = EventRows.read(row, RpoDay.class);
                day.ifPresent(one -> rpo.put(one.date(), one));
                unreadable += day.isEmpty() ? 1 : 0;
            } else {
                Optional<RecoveryEvent> event = EventRows.read(row, RecoveryEvent.class);
                event.ifPresent(one -> events.put(one.id(), one));
                unreadable += event.isEmpty() ? 1 : 0;
            }
        }
        new RecoveryEvents(queries, nowMicros, backupsIn(List.of(database)))
                .find(id -> !events.containsKey(id))
                .filter(event -> BackupHistoryStore.epochDay(event.started().micros()) >= firstDay)
                .toList()
                .forEach(event -> events.put(event.id(), event));
        RpoDay soFar = AchievedRpo.of(queries, today, nowMicros);
        if (!soFar.targets().isEmpty()) {
            rpo.merge(soFar.date(), soFar, RpoDay::worse);
        }
        return new RecoveryHistory(
                unreadable == 0 ? null : Counts.of(unreadable, "entry", "entries") + " of the history cannot be read",
                events.values().stream()
                        .sorted(Comparator.comparingLong(
                                event -> -event.started().micros()))
                        .toList(),
                List.copyOf(rpo.values()));
    }

    /** Finds a backup, even an expired one. Throws UNAVAILABLE rather than let a silent database pass for one that lacks it. */
    static Function<UUID, Optional<CatalogRecord>> backupsIn(List<BackupHistoryStore> databases) {
        return piece -> {
            try {
                for (BackupHistoryStore database : databases) {
                    Optional<CatalogPiece> found = database.get(piece);
                    if (found.isPresent()) {
                        return Optional.of(found.get().row().record());
                    }
                }
                return Optional.empty();
            } catch (RemoteException e) {
                throw ApiException.unavailable("A catalog does not answer: " + e.getMessage(), "Try again");
            }
        };
    }
}
