package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.WalSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Plans {@link Continuous} jobs: what they follow, what they build on, and what their orders say. Pure. */
public final class ContinuousPlanner {

    /**
     * Each source leaves a job an hour. Its checkpoints are collected only while the cluster state still has that job, which must
     * therefore outlast the two marks that lie a day apart.
     */
    private static final int MAX_SOURCES = ClusterState.MAX_JOBS / 40;

    private static final String LIMIT_TEXT =
            "a cluster protects at most %d sources continuously".formatted(MAX_SOURCES);

    /** Each round asks for each guest, and the answer takes all clients. */
    private static final DerivedValueCache.Key<Set<Guest>> EXCESS_GUESTS_KEY = new DerivedValueCache.Key<>();

    private record Guest(UUID client, String source) {
        boolean wasFollowed(ClusterState state) {
            return state.jobsOf(client).stream().anyMatch(job -> ClusterHistory.follows(job, source));
        }
    }

    private ContinuousPlanner() {}

    /** @throws ApiException REFUSED if a client's new settings would give the cluster too many continuous sources */
    public static void requireWithinLimit(ClusterState state, Resource written) {
        if (written.type() != Resource.Type.CLIENT) {
            return;
        }
        StateQueries queries = StateQueries.of(state);
        int before = queries.client(written.id()).map(old -> count(state, old)).orElse(0);
        int added = count(state, new StateQueries.Client(written.id(), ClientResource.of(written))) - before;
        // A cluster that is beyond the limit may still change or reduce what it has.
        if (added > 0 && added + count(queries) > MAX_SOURCES) {
            throw ApiException.refused(
                    "Refused client '%s': %s".formatted(written.name(), LIMIT_TEXT),
                    "Turn --continuous and --ship-wal off for it, or for another client");
        }
    }

    /** Why a guest that a pattern has found is not followed; empty if the limits leave room for it, as for any listed source. */
    public static Optional<String> exceededLimit(ClusterState state, StateQueries.Client client, String source) {
        if (client.view().continuousSources().contains(source)) {
            return Optional.empty();
        }
        if (sourcesOf(state, client).indexOf(source) >= ClientResource.MAX_CONTINUOUS_SOURCES) {
            return Optional.of("the client has more than %d continuous sources. Name its guests one by one"
                    .formatted(ClientResource.MAX_CONTINUOUS_SOURCES));
        }
        return Optional.of(LIMIT_TEXT + ". Turn that off for another client")
                .filter(_ -> state.derived()
                        .get(EXCESS_GUESTS_KEY, () -> excessGuests(state))
                        .contains(new Guest(client.id(), source)));
    }

    /** Guests that are followed already keep their place. */
    private static Set<Guest> excessGuests(ClusterState state) {
        StateQueries queries = StateQueries.of(state);
        int excess = count(queries) - MAX_SOURCES;
        if (excess <= 0) {
            return Set.of();
        }
        return queries.clients().stream()
                .flatMap(client -> foundGuests(state, client))
                .sorted(Comparator.comparing(guest -> guest.wasFollowed(state)))
                .limit(excess)
                .collect(Collectors.toSet());
    }

    private static Stream<Guest> foundGuests(ClusterState state, StateQueries.Client client) {
        List<String> listed = client.view().continuousSources();
        return sourcesOf(state, client).stream()
                .limit(ClientResource.MAX_CONTINUOUS_SOURCES)
                .filter(source -> !listed.contains(source))
                .map(source -> new Guest(client.id(), source));
    }

    private static int count(StateQueries queries) {
        return queries.clients().stream()
                .mapToInt(client -> count(queries.state(), client))
                .sum();
    }

    private static int count(ClusterState state, StateQueries.Client client) {
        int all = sourcesOf(state, client).size();
        return client.view().continuous() ? Math.min(all, ClientResource.MAX_CONTINUOUS_SOURCES) : all;
    }

    /** A client's continuous sources, with the guests that are present in place of a pattern. */
    public static List<String> sourcesOf(ClusterState state, StateQueries.Client client) {
        List<String> listed = client.view().continuousSources();
        return listed.isEmpty() ? listed : FoundGuests.expand(state, client, listed);
    }

    /** A job that follows a client's source. States are read from the live files, also if its backups need a snapshot. */
    public static Job job(StateQueries queries, StateQueries.Client client, String source, UUID id) {
        Job job = JobPlanner.backup(queries, client, WalSource.of(source), id, JobPlanner.pieceIdFor(id));
        List<Identifier.Param> live = new ArrayList<>(job.input().params());
        live.remove(Identifier.positional(Source.SNAP));
        return Job.of(id, job.input().withParams(live), job.output());
    }

    /** Whether a scheduled backup has all of a source, so that its continuous job can build on it. */
    public static boolean isBaseOf(CatalogRecord row, String followed) {
        String source = WalSource.baseOf(followed);
        if (Continuous.isOf(row) || Source.isNamed(source)) {
            return !Continuous.isOf(row) && NamedSourcePlanner.hasDump(row, source);
        }
        return !UndoCopy.is(row)
                && !row.optional().containsKey(CatalogRecord.IMPORTED)
                && BackupFacts.of(row).sources().stream()
                        .anyMatch(part ->
                                ClientResource.isIn(source, part) && !MissingSourceDetector.hasFailed(row, part));
    }

    /** Earlier backups are of data that a restore has replaced since. WAL shows that by itself. */
    public static long historyStartMicros(ClusterState state, UUID client, String source) {
        return MachinesInService.of(state, client)
                .lastChange(source, Long.MAX_VALUE)
                .filter(_ -> !WalSource.isBase(WalSource.baseOf(source)))
                .map(MachinesInService.Change::fromMicros)
                .orElse(0L);
    }

    /** Whether a restore is replacing a source on a machine. Its half-written data must not become the newest state. */
    public static boolean isBeingRestored(ClusterState state, StateQueries.Client client, Site machine, String source) {
        return !WalSource.isBase(source)
                && state.openJobs().stream()
                        .filter(job -> job.isRestore()
                                && job.client().equals(client.id())
                                && JobMachine.siteOf(job, client.view()) == machine)
                        .anyMatch(job -> !RestoreSpec.of(job.job()).has(RestoreSpec.Flag.TEST)
                                && InPlaceRestores.replacesPartOf(job, source));
    }

    static void addTo(BackupOrder.Builder order, StateQueries queries, JobRecord job, CatalogRecord planned) {
        String source = Source.place(job.input());
        ClusterState state = queries.state();
        List<JobRecord> before = NamedSourcePlanner.previousBackups(state, job, planned);
        order.setLevel(WalSource.isWal(source) ? Continuous.LEVEL : Continuous.ORDER_LEVEL)
                .setMinFiles(Source.isNamed(source) ? 0 : MissingSourceDetector.minFiles(state, job, source))
                .setJudgedMicros(Math.max(
                        before.stream()
                                .filter(JobRecord::isLiveBackup)
                                .mapToLong(JobRecord::openedMicros)
                                .max()
                                .orElse(0),
                        BackupMarks.of(state, job.client()).entries().stream()
                                .mapToLong(BackupMarks.MarkedBackup::timeMicros)
                                .max()
                                .orElse(0)));
    }
}
