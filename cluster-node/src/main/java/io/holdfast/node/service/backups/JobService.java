package io.holdfast.node.service.backups;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.ExpiryLockPlanner;
import io.holdfast.node.jobs.InPlaceRestores;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.OwnerRestoreParams;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, lists and ends backup and restore jobs on the leader of the active site. Thread-safe.
 *
 * @param queries supplies the cluster state, and throws until this node has it
 */
public record JobService(
        Supplier<StateQueries> queries,
        RaftClusterStateStore stateStore,
        JobRunner jobRunner,
        JobProgressTracker progressTracker,
        DrProtectionRecorder protectionRecorder,
        WriteAckWaiter ackWaiter,
        PieceService pieces,
        InstantSource clock,
        RandomGenerator random) {
    private static final Logger LOG = LoggerFactory.getLogger(JobService.class);

    /** Scripts add a client, start its agent in the background and back it up, so a job waits for an agent this new. */
    private static final Duration AGENT_SETUP_GRACE = Duration.ofMinutes(2);

    public UUID newId() {
        return Uuid7.of(clock.millis(), random);
    }

    /** Returns the operation id that the caller chose, or a new one. */
    public UUID operationId(@Nullable UUID operation) {
        if (operation != null && operation.version() != 7) {
            throw ApiException.usage(
                    "Not a UUID of version 7: operation " + operation, "Omit it, or make one of version 7");
        }
        return operation == null ? Caller.operation().orElseGet(this::newId) : operation;
    }

    /**
     * Starts a backup job.
     *
     * @param scheduled whether to record a FAILED job if the ack policy refuses the backup
     */
    JobView startBackup(Requests.Backup request, boolean scheduled) {
        StateQueries queries = this.queries.get();
        Client client = queries.client(request.client());
        if (client.view().retired()) {
            throw ApiException.refused(
                    "Refused: client " + client.name() + " is retired",
                    "To back it up again: holdfast client retire %s --undo".formatted(client.name()));
        }
        requireNotSuspended(queries, client);
        String level = request.level();
        if (!level.equals("full") && !level.equals("incremental")) {
            throw ApiException.usage("Not a level: '" + level + "'", "Use full or incremental");
        }
        UUID id = operationId(request.operation());
        UUID piece = JobPlanner.pieceIdFor(id);
        if (request.source() != null && Source.isNamed(request.source())) {
            ClientResource.requireNamed(request.source(), true);
        }
        Job job = request.source() == null
                ? JobPlanner.backup(queries, client, id, piece)
                : JobPlanner.backup(queries, client, request.source(), id, piece);
        if (request.snapshot()) {
            job = JobPlanner.fromSnapshot(job);
        }
        JobPlanner.requireRunnable(queries, client, job);
        if (request.output() != null) {
            OutputIdentifierCheck.check(queries, client, job, Identifier.parse(request.output()));
        }
        if (request.acceptMissing()) {
            job = JobPlanner.acceptingMissing(job);
        }
        job = ExpiryLockPlanner.withLock(
                queries, client, job, clock.instant(), filter -> pieces.availableRows(queries, filter));
        StateCommand.JobOpened opened = new StateCommand.JobOpened(job, "backup", client.id(), level);
        try {
            requireProtectionPossible(queries, client);
        } catch (ApiException refused) {
            if (scheduled) {
                stateStore.submit(opened, id);
                stateStore.submit(jobFailedCommand(id, refused));
            }
            throw refused;
        }
        open(opened);
        boolean justAdded = BackupStartTimes.addedMicros(client.id())
                > Micros.of(clock.instant().minus(AGENT_SETUP_GRACE));
        if (!scheduled
                && !justAdded
                && queries.state().lastGoodBackupMicros(client.id()).isEmpty()) {
            jobRunner.failFast(id);
        }
        return job(id);
    }

    /** Under ack policy {@code protection}, refuses a backup that cannot currently reach the level that its policy requires. */
    public void requireProtectionPossible(StateQueries queries, Client client) {
        PolicyResource.GreenAt green = ApiViewFactory.requiredLevel(queries, client.id());
        if (green != PolicyResource.GreenAt.LOCAL) {
            ackWaiter.checkAckPolicy(
                    "the backup of %s, whose policy is green at %s".formatted(client.name(), green.word()));
        }
    }

    private static StateCommand.JobEnded jobFailedCommand(UUID job, ApiException refused) {
        return new StateCommand.JobEnded(
                job,
                JobState.FAILED,
                Optional.empty(),
                Optional.empty(),
                JobTotals.NONE,
                refused.getMessage() + " " + refused.next(),
                EndReason.REFUSED,
                Optional.empty());
    }

    /** Opens a backup that a recovery plan has built. */
    public void openBackup(Client client, Job job) {
        StateQueries current = queries.get();
        JobPlanner.requireRunnable(current, client, job);
        open(new StateCommand.JobOpened(
                ExpiryLockPlanner.withLock(
                        current, client, job, clock.instant(), filter -> pieces.availableRows(current, filter)),
                "backup",
                client.id(),
                "incremental"));
    }

    static void requireNotSuspended(StateQueries queries, Client client) {
        queries.suspensionReason(client, queries.activeSite()).ifPresent(why -> {
            throw ApiErrors.refusedIn(
                    queries.state().epoch(),
                    "DR",
                    "Refused: " + why,
                    "Wait for failback, or give it a stand-in: holdfast client enrol %s --dr-address HOST"
                            .formatted(client.name()));
        });
    }

    void open(StateCommand.JobOpened opened) {
        stateStore.submit(opened, opened.job().id());
        jobRunner.follow(opened.job().id());
        if (queries.get()
                .client(opened.client())
                .filter(c -> c.view().roaming())
                .isPresent()) {
            jobRunner.failFast(opened.job().id());
        }
    }

    JobView startRestore(Requests.Restore request) {
        StateQueries queries = this.queries.get();
        Client target = queries.client(request.targetClient());
        requireNotSuspended(queries, target);
        CatalogRow row = pieces.catalogRow(queries, request.piece());
        if (!request.targetPath().startsWith("/") && !Source.isNamed(request.targetPath())) {
            throw ApiException.usage(
                    "Not an absolute path: '" + request.targetPath() + "'",
                    "Name a folder on the target client, for example /restore, or a database, as postgres://copy");
        }
        if (request.include().stream().anyMatch(String::isBlank)) {
            throw ApiException.usage(
                    "A path to include is empty; nothing was restored",
                    "Name one, or none for everything. Is a variable in your script unset?");
        }
        UUID id = operationId(request.operation());
        boolean ofOwner =
                Caller.current().filter(caller -> caller.rights().isOwner()).isPresent();
        String grant = ofOwner && !row.record().client().equals(target.id())
                ? pieces.requestGrant(queries, row, target)
                : request.grant();
        RestoreSpec spec = toSpec(request).withGrant(Optional.ofNullable(grant));
        Job job = JobPlanner.restore(row.record(), target, spec, id);
        if (request.delete()) {
            requireDeletable(spec, ofOwner);
        }
        job.pairs().forEach(pair -> {
            queries.toPhysicalForRead(pair.input(), row.piece());
            queries.toPhysical(pair.output());
        });
        JobPlanner.requireReadable(row.record(), target, grant);
        job = InPlaceRestores.withConfirmedSources(
                queries.state(), target, job, row.record(), () -> pieces.history(queries, target.id()));
        open(new StateCommand.JobOpened(
                ofOwner ? OwnerRestoreParams.withCopyParams(queries.state(), job, target.id()) : job,
                "restore",
                target.id(),
                ""));
        return job(id);
    }

    /** An option counts whether it is a field of the request or a word in its target. */
    private static RestoreSpec toSpec(Requests.Restore request) {
        RestoreSpec written = RestoreSpec.to(request.targetPath());
        Overwrite overwrite = parseOverwrite(request.overwrite());
        return written.withOverwrite(overwrite == Overwrite.REFUSE ? written.overwrite() : overwrite)
                .withPaths(
                        Objects.requireNonNullElse(request.from(), written.from()),
                        request.include().isEmpty() ? written.include() : request.include())
                .withUntil(Optional.ofNullable(request.stateMicros())
                        .map(Micros::toInstant)
                        .or(written::until))
                .with(Flag.DRY_RUN, request.dryRun())
                .with(Flag.NUMERIC_OWNERS, request.numericOwners())
                .with(Flag.DELETE, request.delete())
                .with(Flag.NO_UNDO, request.noUndo());
    }

    private static void requireDeletable(RestoreSpec spec, boolean ofOwner) {
        if (ofOwner) {
            throw ApiException.forbidden("Refused: a data owner's restore removes no files", "Ask an operator");
        }
        if (!spec.writesFiles()) {
            throw ApiException.usage(
                    "--delete is for folders, and " + spec.target() + " is restored as a whole", "Omit it");
        }
        if (!Set.of(Overwrite.CHANGED, Overwrite.ALWAYS).contains(spec.overwrite())) {
            throw ApiException.usage(
                    "--delete makes the target equal to the backup, so it must replace files too",
                    "Add --overwrite changed");
        }
    }

    private static Overwrite parseOverwrite(@Nullable String word) {
        return switch (word) {
            case null -> Overwrite.REFUSE;
            case "false" -> Overwrite.REFUSE;
            case "true" -> Overwrite.ALWAYS;
            default -> ApiErrors.parse(() -> Overwrite.ofWord(word), "Choose one; see: holdfast restore --help");
        };
    }

    /** Returns the matching jobs, newest first. */
    List<JobView> jobs(Requests.JobFilter filter) {
        StateQueries queries = this.queries.get();
        ClusterState state = queries.state();
        List<JobRecord> jobs = filter.client() != null
                ? state.jobsOf(queries.client(filter.client()).id())
                : filter.state() == JobView.State.OPEN ? state.openJobs() : state.jobs();
        return jobs.stream()
                .filter(j -> filter.state() == null || JobRunner.toViewState(j.state()) == filter.state())
                .sorted(Comparator.comparingLong(JobRecord::openedMicros)
                        .thenComparing(JobRecord::id)
                        .reversed())
                .limit(Math.max(1, filter.limit()))
                .map(j -> view(queries, j, false))
                .toList();
    }

    private JobView view(StateQueries queries, JobRecord job, boolean withLog) {
        boolean shown = protectionRecorder.isShownProtected(job);
        boolean recorded = shown || stateStore.ackProgress().isJobReplicated(job, stateStore::appliedIndex);
        return ApiViewFactory.job(
                queries,
                job,
                withLog ? progressTracker.view(job.id()) : progressTracker.viewFromMemory(job.id()),
                shown,
                ApiViewFactory.safety(
                        queries,
                        job,
                        shown,
                        recorded,
                        ackWaiter.isOtherSiteAway(),
                        recorded ? null : ackWaiter.atRisk()),
                withLog,
                Micros.now(clock));
    }

    boolean isOpen(UUID id) {
        return queries.get()
                .state()
                .job(id)
                .filter(job -> job.state() == JobState.OPEN)
                .isPresent();
    }

    JobView job(UUID id) {
        StateQueries current = queries.get();
        return view(current, requireJob(current, id), true);
    }

    public static JobRecord requireJob(StateQueries queries, UUID id) {
        return queries.state()
                .job(id)
                .orElseThrow(() -> ApiException.notFound("There is no job " + id, "See the jobs with: holdfast jobs"));
    }

    /** Cancels a job, even if its agent does not respond. */
    JobView cancel(UUID id) {
        JobRecord job = requireJob(queries.get(), id);
        if (job.state() == JobState.OPEN) {
            try {
                jobRunner.cancel(job);
            } catch (RemoteException e) {
                LOG.warn("Job {} was cancelled, but its agent does not answer: {}", id, e.getMessage());
            }
        }
        return job(id);
    }
}
