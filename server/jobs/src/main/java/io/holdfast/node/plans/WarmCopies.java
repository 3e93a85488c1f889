package io.holdfast.node.plans;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.node.api.WarmCopyView.State;
import io.holdfast.node.api.resolve.BackupHistory;
import io.holdfast.node.api.resolve.RestorePointResolver;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Micros;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Derives from the jobs in the cluster state what each warm stand-in holds, and what it needs next. Pure. */
public final class WarmCopies {
    private static final Duration FIRST_RETRY_DELAY = Duration.ofSeconds(10);
    private static final int MAX_RETRY_DOUBLINGS = 9;

    /** Longer than the pause between two jobs that ship WAL. */
    private static final Duration MAX_WAL_PAUSE = Duration.ofMinutes(2);

    /** How often a stand-in follows a continuous job. */
    private static final Duration FOLLOW_INTERVAL = Duration.ofSeconds(30);

    private final StateQueries queries;
    private final Client client;
    private final long nowMicros;
    private final List<JobRecord> jobs;
    private final MachinesInService machines;
    private final Function<JobRecord, Optional<PieceHeader>> replicatedCheckpoint;

    /** Knows no checkpoint of a running job. */
    WarmCopies(StateQueries queries, Client client, long nowMicros) {
        this(queries, client, nowMicros, _ -> Optional.empty());
    }

    /** @param replicatedCheckpoint as in {@link PlanContext} */
    WarmCopies(
            StateQueries queries,
            Client client,
            long nowMicros,
            Function<JobRecord, Optional<PieceHeader>> replicatedCheckpoint) {
        this.replicatedCheckpoint = replicatedCheckpoint;
        this.queries = queries;
        this.client = client;
        this.nowMicros = nowMicros;
        this.jobs = queries.state().jobsOf(client.id());
        this.machines = MachinesInService.of(queries.state(), client.id());
    }

    static Stream<WarmCopies> all(
            StateQueries queries, long nowMicros, Function<JobRecord, Optional<PieceHeader>> replicatedCheckpoint) {
        return queries.clients().stream()
                .filter(client -> client.view().warm() && !client.view().retired())
                .map(client -> new WarmCopies(queries, client, nowMicros, replicatedCheckpoint));
    }

    /** The copies of all clients that the queries list, as far as the cluster state knows them. */
    public static List<WarmCopyView> views(StateQueries queries, long nowMicros) {
        return views(queries, nowMicros, _ -> Optional.empty());
    }

    /** The same, compared with the checkpoints of running jobs. */
    public static List<WarmCopyView> views(
            StateQueries queries, long nowMicros, Function<JobRecord, Optional<PieceHeader>> replicatedCheckpoint) {
        return all(queries, nowMicros, replicatedCheckpoint)
                .flatMap(copies -> copies.sources().stream().map(copies::view))
                .toList();
    }

    Client client() {
        return client;
    }

    /** Data that an application replicates itself is never overwritten. */
    List<String> sources() {
        return SourceRestores.sourcesOf(queries, client).stream()
                .filter(source -> SourceRestores.isWarmable(source) && !machines.isReplicated(source))
                .toList();
    }

    /** Whether the stand-in is in service for any part of a source. */
    boolean isInService(String source) {
        return !machines.sourcesAtOtherSite(List.of(source), Site.LOCAL, Long.MAX_VALUE)
                .isEmpty();
    }

    /** The newest backup that may be applied: clean, protected, confirmed, and with the whole source. */
    Optional<RecoveryPoint> wanted(String source) {
        return checkpoint(source).or(() -> wantedBackup(source));
    }

    /** The newest checkpoint that may be applied, of a continuous client's running job. */
    private Optional<RecoveryPoint> checkpoint(String source) {
        return jobs.stream()
                .filter(job -> client.view().continuous()
                        && job.state() == JobState.OPEN
                        && ClusterHistory.follows(job, source))
                .filter(job -> JobMachine.siteOf(job, client.view()) == Site.LOCAL
                        && SourceRestores.isClean(queries.state(), client))
                .flatMap(job -> replicatedCheckpoint.apply(job).stream())
                .filter(piece -> machines.unconfirmedSources(piece.record()).isEmpty())
                .findFirst()
                .map(piece -> new RecoveryPoint(source, piece.record(), Optional.empty(), Optional.of(piece.id())));
    }

    private Optional<RecoveryPoint> wantedBackup(String source) {
        // A base backup that shipped WAL passes through is awaited as part of that. Applied alone, it would rebuild the
        // copy.
        boolean followsWal =
                WalSource.isBase(source) && isShipping(source) && SourceRestores.isClean(queries.state(), client);
        Predicate<JobRecord> follows = followsWal ? precedesShipping(source).or(JobRecord::isContinuous) : _ -> false;
        return choose(source, follows.and(JobRecord::isProtected), Unclean.SKIP)
                .or(() -> choose(source, JobRecord::isProtected, Unclean.SKIP))
                .filter(point -> !point.isIncomplete());
    }

    /** Matches the backups with which shipping has begun anew since the last protected WAL, as after a move or a restore. */
    private Predicate<JobRecord> precedesShipping(String source) {
        long resumed = Long.MAX_VALUE;
        long stopped = 0;
        for (JobRecord job : jobs) {
            if (ClusterHistory.follows(job, source)
                    && (job.state() == JobState.OPEN || job.state().isComplete())) {
                if (job.isProtected()) {
                    stopped = job.endedMicros();
                    break;
                }
                resumed = job.openedMicros();
            }
        }
        long from = stopped;
        long until = resumed;
        return job -> job.openedMicros() > from && job.endedMicros() <= until;
    }

    private boolean isShipping(String source) {
        return jobs.stream()
                .filter(job -> ClusterHistory.follows(job, source))
                .limit(1)
                .anyMatch(job -> job.state() == JobState.OPEN
                        || (job.state().isComplete() && nowMicros - job.endedMicros() < Micros.of(MAX_WAL_PAUSE)));
    }

    private Optional<RecoveryPoint> choose(String source, Predicate<JobRecord> filter, Unclean unclean) {
        List<CatalogRecord> rows = jobs.stream()
                .filter(job -> job.state().isComplete() && !job.isImport() && !job.isExpired() && filter.test(job))
                .flatMap(job -> job.row().stream())
                .toList();
        // This runs each second, so it asks no agent, and waits for no running job.
        BackupHistory history = new ClusterHistory(
                queries.state(), client.id(), RecoveryPoint.describe(queries.state(), rows), _ -> List.of(), List.of());
        Wish wish = new Wish(client.name(), source, Aim.NEWEST, null, unclean, null);
        return RecoveryPoint.of(source, RestorePointResolver.resolve(history, wish, nowMicros), rows);
    }

    /** The stand-in's updates since it was last in service, newest first. */
    private List<JobRecord> updates(String source) {
        long since = machines.lastChange(source, Long.MAX_VALUE)
                .map(MachinesInService.Change::fromMicros)
                .orElse(0L);
        return jobs.stream()
                .filter(job -> job.openedMicros() >= since && SourceRestores.isWarmUpdateOf(job, source))
                .filter(job -> JobMachine.siteOf(job, client.view()) == Site.DR)
                .toList();
    }

    /** Whether the last update was complete, even if the client is no longer followed. */
    boolean holdsBackup(String source) {
        return !isInService(source)
                && updates(source).stream().limit(1).anyMatch(job -> job.state().isComplete());
    }

    /**
     * Whether the stand-in still has the data of its time in service, although a move has brought that home. The update that replaces
     * it saves it first. After any other way home, nobody knows whether the stand-in's application has stopped.
     */
    boolean awaitsHandBack(String source) {
        long since = machines.lastChange(source, Long.MAX_VALUE)
                .map(MachinesInService.Change::fromMicros)
                .orElse(Long.MAX_VALUE);
        return updates(source).stream().noneMatch(job -> job.state().isComplete())
                && RunStore.all(queries.state()).stream()
                        .map(RunStore.Stored::run)
                        .filter(run -> run.mode() == RunMode.MOVE && run.changesClients())
                        .flatMap(run -> run.tasksOf(PlanRun.Kind.RESTORE).stream())
                        .filter(task -> client.id().equals(task.client())
                                && task.subject().equals(source))
                        .filter(task -> task.machine().equals(Site.LOCAL.word())
                                && (task.state() == PlanRun.TaskState.DONE
                                        || task.state() == PlanRun.TaskState.WARNING))
                        .map(PlanRun.Task::progress)
                        .anyMatch(restore -> restore.started() != null
                                && restore.ended() != null
                                && restore.started().micros() <= since
                                && since <= restore.ended().micros());
    }

    /** When the last update of a source began; 0 if there was none. */
    long lastUpdateMicros(String source) {
        return updates(source).stream()
                .mapToLong(JobRecord::openedMicros)
                .findFirst()
                .orElse(0);
    }

    /** When the last update of any source began; 0 if there was none. */
    long lastUpdateMicros() {
        return jobs.stream()
                .filter(job -> job.level().equals(Flag.WARM.word()))
                .mapToLong(JobRecord::openedMicros)
                .findFirst()
                .orElse(0);
    }

    boolean isUpdating() {
        return jobs.stream()
                .anyMatch(job -> job.state() == JobState.OPEN && job.level().equals(Flag.WARM.word()));
    }

    /** The backup to apply now, if any. */
    Optional<RecoveryPoint> due(String source) {
        if (isInService(source)) {
            return Optional.empty();
        }
        List<JobRecord> updates = updates(source);
        return wanted(source).filter(point -> updates.isEmpty() || isDue(point, updates));
    }

    private boolean isDue(RecoveryPoint point, List<JobRecord> updates) {
        JobRecord last = updates.getFirst();
        if (last.state() == JobState.OPEN) {
            return false;
        }
        boolean isCheckpoint = point.checkpoint().isPresent();
        if (last.state().isComplete()) {
            return !holds(last, point)
                    && (!isCheckpoint || nowMicros - last.openedMicros() >= Micros.of(FOLLOW_INTERVAL));
        }
        // Each checkpoint is new, and would repeat a failed update every few seconds.
        if (!isCheckpoint && !applies(last, point)) {
            return true;
        }
        long failures =
                updates.stream().takeWhile(job -> !job.state().isComplete()).count();
        long delay = Micros.of(FIRST_RETRY_DELAY) << Math.clamp(failures - 1, 0, MAX_RETRY_DOUBLINGS);
        return last.reason() != EndReason.TARGET_IN_USE && nowMicros >= last.endedMicros() + delay;
    }

    private static boolean applies(JobRecord update, RecoveryPoint point) {
        return update.piece().equals(Optional.of(point.backup().piece()))
                && RestoreSpec.of(update.job()).until().equals(point.until());
    }

    /** The time of the data that an update has taken from a continuous backup. */
    private static Optional<Long> asOf(JobRecord update) {
        return update.input().param(RestoreSpec.AS_OF_PARAM).map(second -> Long.parseLong(second) * 1_000_000);
    }

    /** Whether an update has brought that data, or later data from a checkpoint that is clean still. */
    private boolean holds(JobRecord update, RecoveryPoint point) {
        long changed = Continuous.isOf(point.backup()) && point.until().isEmpty()
                ? Micros.of(Continuous.lastChange(point.backup().optional()))
                : point.micros();
        return applies(update, point)
                || asOf(update)
                        .filter(held -> client.view().continuous()
                                && held >= changed
                                && BackupMarks.of(queries.state(), client.id()).isCleanAt(held))
                        .isPresent();
    }

    WarmCopyView view(String source) {
        Optional<JobRecord> last = updates(source).stream().findFirst();
        Optional<RecoveryPoint> followed = checkpoint(source);
        Optional<RecoveryPoint> newest = followed.or(() -> choose(source, _ -> true, Unclean.TAKE));
        Optional<JobRecord> applied = last.filter(job -> job.state().isComplete() && !isInService(source));
        boolean isCurrent = applied.isPresent()
                && newest.isPresent()
                && (followed.isPresent() ? holds(applied.get(), newest.get()) : applies(applied.get(), newest.get()));
        Optional<Long> holds = followed.filter(_ -> isCurrent)
                .map(RecoveryPoint::micros)
                .or(() -> applied.flatMap(WarmCopies::asOf))
                .or(() -> applied.flatMap(job -> job.piece())
                        .flatMap(piece -> jobs.stream()
                                .flatMap(job -> job.row().stream())
                                .filter(row -> row.piece().equals(piece))
                                .findFirst())
                        .map(RecoveryPoint::microsOf));
        State state;
        if (isInService(source)) {
            state = State.IN_SERVICE;
        } else if (last.isEmpty() || applied.isPresent()) {
            state = isCurrent ? State.CURRENT : State.BEHIND;
        } else if (last.get().state() == JobState.OPEN) {
            state = State.UPDATING;
        } else {
            state = last.get().reason() == EndReason.TARGET_IN_USE ? State.STOPPED : State.FAILED;
        }
        return new WarmCopyView(
                client.id(),
                client.name(),
                source,
                state,
                holds.map(Moment::of).orElse(null),
                // A continuous job is listed only each hour, but goes on to the present.
                holds.flatMap(held -> newest.map(point -> isShipping(source) ? nowMicros : point.micros())
                                .map(micros -> Math.max(0, micros - held) / 1_000_000))
                        .orElse(null),
                last.map(JobRecord::id).orElse(null),
                switch (state) {
                    case FAILED, STOPPED -> last.orElseThrow().message();
                    case BEHIND -> reasonToWait(source, newest);
                    case CURRENT, UPDATING, IN_SERVICE -> "";
                });
    }

    private String reasonToWait(String source, Optional<RecoveryPoint> newest) {
        if (newest.isEmpty()) {
            return "there is no backup to apply";
        }
        if (queries.activeSite() != Site.LOCAL) {
            return "it follows only while local is active";
        }
        BackupFacts facts = BackupFactsReader.of(queries.state(), newest.get().backup());
        if (wanted(source).equals(newest)) {
            return "";
        }
        return facts.isClean() && !newest.get().isIncomplete()
                ? isShipping(source) && !client.view().continuous()
                        ? "it follows the shipped WAL each hour"
                        : "the newest backup is not protected yet"
                : "the newest backup is " + facts.labelWords();
    }
}
