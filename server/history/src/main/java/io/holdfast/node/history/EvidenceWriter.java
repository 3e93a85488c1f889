package io.holdfast.node.history;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.proto.v1.HistoryEvent;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Measure;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RpoDay;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.state.Objectives;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Micros;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of {@link HistoryWriter} that records tests, failovers, runs and the RPO of each day. It also deletes old runs from the
 * cluster state, so that none goes before the history has it. Not thread-safe; one instance per leadership.
 */
public final class EvidenceWriter {
    private static final Logger LOG = LoggerFactory.getLogger(EvidenceWriter.class);
    private static final long RPO_INTERVAL_MICROS = Micros.of(Duration.ofMinutes(15));
    private static final long MAX_WAIT_FOR_WAL_MICROS = Micros.of(Duration.ofMinutes(2));

    private final Function<Client, List<ClientView.Wal>> continuousStatus;
    private final Consumer<StateCommand> submit;
    private final Set<UUID> recorded = new HashSet<>();

    /** By day and client, the longest lag of shipped WAL that was seen. */
    private final Map<Long, Map<UUID, RpoDay.Target>> walLags = new HashMap<>();

    private long rpoWrittenMicros;

    /** @param submit writes to the cluster state */
    public EvidenceWriter(Function<Client, List<ClientView.Wal>> continuousStatus, Consumer<StateCommand> submit) {
        this.continuousStatus = continuousStatus;
        this.submit = submit;
    }

    /** Makes the next round write everything again. */
    void forget() {
        recorded.clear();
        rpoWrittenMicros = 0;
    }

    void sampleWal(StateQueries queries, long nowMicros) {
        Map<UUID, RpoDay.Target> lags =
                walLags.computeIfAbsent(BackupHistoryStore.epochDay(nowMicros), _ -> new HashMap<>());
        walLags.keySet().removeIf(day -> day < BackupHistoryStore.epochDay(nowMicros) - 1);
        for (Client client : queries.clients()) {
            if (!client.view().continuousSources().isEmpty()) {
                Objectives objectives = Objectives.of(queries, client.id());
                continuousStatus.apply(client).stream()
                        .flatMap(wal -> Stream.ofNullable(
                                objectives.atBothSites() ? wal.protectedSeconds() : wal.storedSeconds()))
                        .forEach(lag -> lags.merge(
                                client.id(), AchievedRpo.of(client, objectives, true, lag), RpoDay.Target::worse));
            }
        }
    }

    /**
     * @param databases those that are in sync and keep events; at least one
     * @param write writes a row to all of them, and returns whether any has it
     */
    void write(
            StateQueries queries, long nowMicros, List<BackupHistoryStore> databases, Predicate<HistoryEvent> write) {
        try {
            for (RecoveryEvent event : new RecoveryEvents(queries, nowMicros, EvidenceReader.backupsIn(databases))
                    .find(id -> !recorded.contains(id))
                    .toList()) {
                if (write.test(EventRows.of(event)) && !awaitsWal(event, nowMicros)) {
                    recorded.add(event.id());
                }
            }
            long today = BackupHistoryStore.epochDay(nowMicros);
            boolean isNewDay = BackupHistoryStore.epochDay(rpoWrittenMicros) != today;
            if (isNewDay || Math.abs(nowMicros - rpoWrittenMicros) >= RPO_INTERVAL_MICROS) {
                for (long day = isNewDay ? today - 1 : today; day <= today; day++) {
                    writeRpo(queries, day, nowMicros, databases.getFirst(), write);
                }
                rpoWrittenMicros = nowMicros;
            }
            // A switchover waits for writes to stop.
            if (queries.state().pendingSwitchover().isEmpty()) {
                RunStore.prune(queries.state(), run -> run.request().dryRun() || recorded.contains(run.id()))
                        .forEach(submit);
            }
        } catch (RemoteException | ApiException e) {
            LOG.info("The history of tests and recoveries continues in the next round: {}", e.getMessage());
        }
    }

    /** The WAL that had arrived before a failover is listed soon after it, and makes its loss exact. */
    private static boolean awaitsWal(RecoveryEvent event, long nowMicros) {
        return event.kind() == RecoveryEvent.Kind.FAILOVER
                && nowMicros - event.started().micros() < MAX_WAIT_FOR_WAL_MICROS
                && event.losses().stream().anyMatch(Measure::atMost);
    }

    /** Builds on the stored row, because the cluster state may have dropped the morning's jobs. */
    private void writeRpo(
            StateQueries queries, long day, long nowMicros, BackupHistoryStore database, Predicate<HistoryEvent> write)
            throws RemoteException {
        long until = Math.min(nowMicros, (day + 1) * BackupHistoryStore.DAY_MICROS);
        RpoDay rpo = AchievedRpo.of(queries, day, until)
                .worse(RpoDay.ofClients(
                        AchievedRpo.dateOf(day), walLags.getOrDefault(day, Map.of()).values().stream()));
        for (HistoryEvent row : database.events(day, day)) {
            if (row.getKind().equals(EventRows.RPO)) {
                if (row.getRevision() >= until) {
                    return; // a day that is over keeps its targets
                }
                rpo = EventRows.read(row, RpoDay.class).map(rpo::worse).orElse(rpo);
            }
        }
        if (!rpo.targets().isEmpty()) {
            var _ = write.test(EventRows.of(day, rpo, until));
        }
    }
}
