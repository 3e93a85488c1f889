package io.holdfast.node.history;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.BackupHistoryStore.Incarnation;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.HistoryEvent;
import io.holdfast.catalog.proto.v1.HistoryRun;
import io.holdfast.catalog.proto.v1.StoreFill;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes backup outcomes, daily store usage and the evidence of recoveries to every catalog database of both sites. Runs on the active leader and has no
 * durable state: a new leader rewrites everything in the cluster state, idempotently. A new or previously unreachable database
 * exchanges differing days with the others.
 *
 * <p>A round scans the jobs once if the cluster state has changed. Otherwise it only makes one small call to each database and
 * store and checks the schedules, once a minute. Not thread-safe; one instance per leadership.
 */
public final class HistoryWriter {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryWriter.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    /** How far back a new leader searches for missed backups. */
    private static final Duration MISSED_LOOKBACK = Duration.ofDays(35);

    private final Supplier<ClusterState> clusterState;
    private final Function<Endpoint, BackupHistoryStore> catalogs;
    private final Supplier<List<StatusView.Store>> stores;
    private final EvidenceWriter evidence;
    private final InstantSource clock;

    /** The databases that have received every write, with their incarnations. */
    private final Map<Endpoint, Incarnation> inSyncDatabases = new LinkedHashMap<>();

    /** By store, the last day on which its usage was recorded. */
    private final Map<String, Long> lastUsageDay = new HashMap<>();

    private Map<UUID, HistoryRun.Outcome> writtenOutcomes = Map.of();
    private List<JobRecord> writtenJobs = List.of();
    private Instant missedCheckedUntil = Instant.EPOCH;
    private Instant lastCheck = Instant.EPOCH;

    /** @param stores queries the usage of both sites' stores */
    public HistoryWriter(
            Supplier<ClusterState> clusterState,
            Function<Endpoint, BackupHistoryStore> catalogs,
            Supplier<List<StatusView.Store>> stores,
            EvidenceWriter evidence,
            InstantSource clock) {
        this.evidence = evidence;
        this.clusterState = clusterState;
        this.catalogs = catalogs;
        this.stores = stores;
        this.clock = clock;
    }

    /** Every catalog database, those of one site first. */
    static List<Endpoint> databases(StateQueries queries, Site first) {
        return Stream.of(first, first.peer())
                .flatMap(site -> NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), site).stream())
                .distinct()
                .toList();
    }

    /** Writes the history that is new since the last round. Blocks. */
    public void runRound() {
        StateQueries queries = StateQueries.of(clusterState.get());
        Instant now = clock.instant();
        boolean isCheckDue = inSyncDatabases.isEmpty()
                || Duration.between(lastCheck, now).abs().compareTo(CHECK_INTERVAL) >= 0;
        if (isCheckDue) {
            lastCheck = now;
            List<Endpoint> all = databases(queries, queries.activeSite());

            inSyncDatabases.keySet().retainAll(all);
            all.forEach(at -> ensureInSync(at, now));
            evidence.sampleWal(queries, Micros.of(now));
        }
        if (inSyncDatabases.isEmpty()) {
            return;
        }
        writeJobs(queries.state().jobs());
        if (isCheckDue) {
            writeMissed(queries, now);
            writeStoreUsage(now);
        }
        if (!eventKeepers().isEmpty()) {
            evidence.write(
                    queries,
                    Micros.of(now),
                    eventKeepers().stream().map(catalogs).toList(),
                    event -> {
                        writeToAll(AddHistoryRequest.newBuilder().addEvents(event));
                        return !eventKeepers().isEmpty();
                    });
        }
    }

    private List<Endpoint> eventKeepers() {
        return inSyncDatabases.entrySet().stream()
                .filter(database -> database.getValue().keepsEvents())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Brings a new or previously unreachable database in sync with the others. */
    private void ensureInSync(Endpoint at, Instant now) {
        Incarnation known = inSyncDatabases.remove(at);
        try {
            BackupHistoryStore database = catalogs.apply(at);
            Incarnation incarnation = database.incarnation();
            if (!incarnation.equals(known)) {
                if (inSyncDatabases.isEmpty()) {
                    writtenOutcomes = Map.of();
                    writtenJobs = List.of();
                    missedCheckedUntil = now.minus(MISSED_LOOKBACK);
                }
                for (Endpoint other : inSyncDatabases.keySet()) {
                    exchange(database, catalogs.apply(other), now);
                }
                if (eventKeepers().isEmpty()) {
                    evidence.forget();
                }
                for (Endpoint other : incarnation.keepsEvents() ? eventKeepers() : List.<Endpoint>of()) {
                    copyDifferingEvents(database, catalogs.apply(other));
                    copyDifferingEvents(catalogs.apply(other), database);
                }
            }
            inSyncDatabases.put(at, incarnation);
        } catch (RemoteException e) {
            LOG.debug("The history of catalog {} is not in sync: {}", at, e.getMessage());
        }
    }

    private static void exchange(BackupHistoryStore one, BackupHistoryStore other, Instant now) throws RemoteException {
        copyDifferingDays(one, other, now);
        copyDifferingDays(other, one, now);
    }

    private static void copyDifferingDays(BackupHistoryStore from, BackupHistoryStore to, Instant now)
            throws RemoteException {
        Map<Long, Long> there = to.digestsByDay(0);
        for (var day : new TreeMap<>(from.digestsByDay(0)).reversed().entrySet()) {
            if (!day.getValue().equals(there.get(day.getKey()))) {
                List<HistoryRun> runs = from.runs(day.getKey(), HistoryRun.getDefaultInstance());
                while (!runs.isEmpty()) {
                    to.addHistory(AddHistoryRequest.newBuilder().addAllRuns(runs));
                    runs = from.runs(day.getKey(), runs.getLast());
                }
            }
        }
        for (List<StoreFill> fills : batches(from.storeFills(CapacityForecaster.firstDay(now)).stream())
                .toList()) {
            to.addHistory(AddHistoryRequest.newBuilder().addAllFills(fills));
        }
    }

    private static void copyDifferingEvents(BackupHistoryStore from, BackupHistoryStore to) throws RemoteException {
        Map<Long, Long> there = to.eventDigestsByDay();
        for (var day : from.eventDigestsByDay().entrySet()) {
            if (!day.getValue().equals(there.get(day.getKey()))) {
                for (HistoryEvent event : from.events(day.getKey(), day.getKey())) {
                    to.addHistory(AddHistoryRequest.newBuilder().addEvents(event));
                }
            }
        }
    }

    private void writeJobs(List<JobRecord> jobs) {
        if (jobs.equals(writtenJobs)) {
            return;
        }
        Map<UUID, HistoryRun.Outcome> now = HashMap.newHashMap(jobs.size());
        List<HistoryRun> news = new ArrayList<>();
        for (JobRecord job : jobs.reversed()) {
            HistoryRunExtractor.outcome(job).ifPresent(outcome -> {
                now.put(job.id(), outcome);
                if (writtenOutcomes.get(job.id()) != outcome) {
                    news.add(HistoryRunExtractor.of(job, outcome));
                }
            });
        }
        writeRuns(news.stream());
        writtenOutcomes = now;
        writtenJobs = jobs;
    }

    private void writeMissed(StateQueries queries, Instant now) {
        Instant until = now.minus(HealthChecks.BACKUP_START_GRACE);
        Instant after = Collections.max(List.of(missedCheckedUntil, now.minus(MISSED_LOOKBACK)));
        writeRuns(HistoryRunExtractor.missedRuns(queries, after, until));
        missedCheckedUntil = until;
    }

    private void writeStoreUsage(Instant now) {
        long micros = Micros.of(now);
        long today = BackupHistoryStore.epochDay(micros);
        for (StatusView.Store store : stores.get()) {
            if (store.reachable() && !Objects.equals(lastUsageDay.put(store.endpoint(), today), today)) {
                writeToAll(AddHistoryRequest.newBuilder()
                        .addFills(StoreFill.newBuilder()
                                .setStore(store.endpoint())
                                .setMicros(micros)
                                .setUsedBytes(store.packBytes())
                                .build()));
            }
        }
    }

    private void writeRuns(Stream<HistoryRun> runs) {
        batches(runs).forEach(batch -> writeToAll(AddHistoryRequest.newBuilder().addAllRuns(batch)));
    }

    /** A database that fails the write is out of sync. If none is in sync, everything is written again. */
    private void writeToAll(AddHistoryRequest.Builder news) {
        for (Endpoint at : List.copyOf(inSyncDatabases.keySet())) {
            try {
                catalogs.apply(at).addHistory(news);
            } catch (RemoteException e) {
                LOG.info("Cannot write the history to catalog {}; will retry: {}", at, e.getMessage());
                inSyncDatabases.remove(at);
            }
        }
    }

    private static <T> Stream<List<T>> batches(Stream<T> all) {
        return all.gather(Gatherers.windowFixed(CatalogDatabase.MAX_BATCH));
    }
}
