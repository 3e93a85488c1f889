package io.holdfast.node.plans;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.LateBackup;
import io.holdfast.node.jobs.LateBackupHolds;
import io.holdfast.node.jobs.UndoPlanner;
import io.holdfast.node.plans.RestoreRules.Standing;
import io.holdfast.node.plans.SourceRestores.Purpose;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out one attempt of a task on its own thread. Its job and its order to the agent have an id that follows from the
 * run, so it can be repeated at any point. It ends without a result when the thread that started it is gone.
 */
final class TaskWorker {
    private static final Logger LOG = LoggerFactory.getLogger(TaskWorker.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private final PlanContext context;
    private final PlanRun run;
    private final int index;
    private final Task task;
    private final Site machine;
    private final TaskLookup lookup;
    private final UUID id;
    private final Outage outage = new Outage();
    private final Thread owner = Thread.currentThread();
    private final Context.CancellableContext isolation = Context.ROOT.withCancellation();
    private volatile PlanRun.Progress progress;
    private volatile boolean cancelled;

    private TaskWorker(PlanContext context, PlanRun run, int index) {
        this.context = context;
        this.run = run;
        this.index = index;
        this.task = run.tasks().get(index);
        this.machine = Site.ofWord(task.machine());
        this.lookup = new TaskLookup(context, run, task);
        this.progress = task.progress();
        // One backup serves all sources of a client whose late writes are sought.
        UUID hash = StateQueries.idOf(
                run.id() + "/" + (task.seeksLateWrites() ? task.client() : index) + "/" + task.attempt());
        this.id =
                Uuid7.of(run.started().micros() / 1000, hash.getMostSignificantBits(), hash.getLeastSignificantBits());
    }

    /** @param onEnd called on the worker's thread, once its result can be read */
    static TaskWorker start(PlanContext context, PlanRun run, int index, Runnable onEnd) {
        TaskWorker worker = new TaskWorker(context, run, index);
        Thread.ofVirtual().name("plan-task-" + worker.id).start(() -> {
            worker.work();
            onEnd.run();
            worker.holdIsolation();
        });
        return worker;
    }

    int attempt() {
        return task.attempt();
    }

    PlanRun.Progress progress() {
        return progress;
    }

    /** Ends the worker and its job. A hook that has begun runs on, and so does the copying for a guest that runs. */
    void cancel() {
        cancelled = true;
    }

    private void work() {
        try {
            TaskResult result = performWithRetries();
            report(result.state(), result.message());
        } catch (InterruptedException e) {
            if (cancelled && progress.state() == TaskState.RUNNING) {
                job().filter(job -> job.state() == JobState.OPEN).ifPresent(context::cancel);
            }
        } catch (RuntimeException e) {
            LOG.error("Task {} of run {} has failed", index, run.id(), e);
            report(TaskState.FAILED, "This is a bug in holdfast; the node's log says more: " + e);
        }
    }

    /** The agent keeps a machine's copy as long as the call that has ordered it, so none outlives its test or its leader. */
    private void holdIsolation() {
        try {
            while (task.kind() == Kind.ISOLATE && progress.state() == TaskState.DONE) {
                sleep(POLL_INTERVAL);
            }
        } catch (InterruptedException e) {
            // The test or the leadership has ended.
        } finally {
            isolation.close();
        }
    }

    /** A guest's restore counts as ended from when the guest runs. */
    private void report(TaskState state, String message) {
        Moment ended = progress.ended() != null || state == TaskState.RUNNING ? progress.ended() : context.now();
        progress = new PlanRun.Progress(
                state,
                progress.started(),
                ended,
                job().map(JobRecord::id).orElse(null),
                TaskResult.shorten(message, job().map(JobRecord::id)));
    }

    private TaskResult performWithRetries() throws InterruptedException {

        while (true) {
            try {
                return perform();
            } catch (ApiException e) {

                boolean mayPass = e.kind() == ApiException.Kind.UNAVAILABLE || e.kind() == ApiException.Kind.UNKNOWN;
                if (!mayPass || outage.isTooLongAt(context.nowMicros())) {
                    return TaskResult.failed(e.getMessage() + ". " + e.next());
                }
                report(progress.state(), "Waiting: " + e.getMessage());
                sleep(RETRY_DELAY);
            }
        }
    }

    private void sleep(Duration time) throws InterruptedException {
        Thread.sleep(time);
        if ((cancelled && progress.state() != TaskState.COPYING) || !owner.isAlive()) {
            throw new InterruptedException();
        }
    }

    private StateQueries queries() {
        return context.stateStore().queries();
    }

    private Optional<JobRecord> job() {
        return context.stateStore().state().job(id);
    }

    private TaskResult perform() throws InterruptedException {
        if (task.kind() == Kind.SWITCHOVER) {
            return run.changesClients() ? switchOver() : TaskResult.done("Would move the backup service");
        }
        StateQueries queries = queries();
        if (task.client() == null) {
            return probeSites();
        }
        Optional<TaskResult> untried =
                run.mode() == RunMode.TEST && !run.request().dryRun()
                        ? IsolationRules.withoutTrying(run, task)
                        : Optional.empty();
        if (untried.isPresent()) {
            return untried.get();
        }
        Client client = queries.client(String.valueOf(task.client()));
        if (machine == Site.DR && client.view().drAddress().isEmpty()) {
            return TaskResult.failed("It has no stand-in. Give it one: holdfast client enrol %s --dr-address HOST"
                    .formatted(client.name()));
        }
        Optional<String> suspended = queries.suspensionReason(client, queries.activeSite());
        if (suspended.isPresent() && run.changesClients()) {
            return TaskResult.failed(suspended.get());
        }
        if (task.seeksLateWrites()) {
            return seekLateWrites(client);
        }
        if (task.leavesUnconfirmedData()) {
            return RestoreRules.refusalOfUnconfirmedWork(client.name(), machine, queries.activeSite());
        }
        AgentOrders orders = new AgentOrders(context, run, task, client, id);
        if (task.kind() == Kind.PROBE || task.kind() == Kind.PREPARE) {
            orders.pushHooks();
        }
        return switch (task.kind()) {
            case STOP, SHUTDOWN, PREPARE, START, CHECK -> orders.act();
            case PROBE -> orders.probe();
            case ISOLATE -> {
                awaitWarmUpdates(client);
                yield orders.isolate(isolation);
            }
            case PREVIEW, RESTORE -> restore(client);
            case WARM ->
                run.changesClients() ? warm(client) : TaskResult.done("Would overwrite it with the newest backup");
            case SAVE -> TaskResult.done("Left to the restore, which saves what it replaces");
            case LAST_BACKUP, LAST_WAL, BACKUP ->
                run.changesClients() ? backUp(client) : TaskResult.done("Would back it up");
            case SWITCHOVER, TURN_BACK -> throw new IllegalStateException(task.kind() + " has no client");
        };
    }

    /** A site that catches up is waited for. */
    private TaskResult probeSites() {
        try {
            PlanResource plan = Plans.require(queries(), run.request().plan());
            new Preflight(queries(), plan, run.mode(), machine, run.request().trusted(), context.nowMicros()).require();
            return TaskResult.done("");
        } catch (ApiException e) {
            throw ApiException.unavailable(e.getMessage(), e.next());
        }
    }

    /** No further update begins during a test. */
    private void awaitWarmUpdates(Client client) throws InterruptedException {
        while (new WarmCopies(queries(), client, context.nowMicros()).isUpdating()) {
            report(progress.state(), "Waiting for the update of its warm copy");
            sleep(RETRY_DELAY);
        }
    }

    // Restores

    private Standing standing(Client client) {
        ClusterState state = context.stateStore().state();
        if (MachinesInService.of(state, client.id()).isReplicated(task.subject())) {
            return Standing.REPLICATED;
        }
        return RunPlanner.isInService(state, client, task.subject(), machine) ? Standing.IN_SERVICE : Standing.OUTDATED;
    }

    private TaskResult warm(Client client) throws InterruptedException {
        if (job().isEmpty()) {
            Optional<RecoveryPoint> point = lookup.resolve(client).point();
            if (standing(client) != Standing.OUTDATED || point.isEmpty()) {
                return TaskResult.done("There is nothing to apply in advance");
            }
            // An original has outdated data of its own, while that on a stand-in is unexpected.
            open(client, point.get(), machine == Site.LOCAL ? Purpose.WARM_OVERWRITE : Purpose.WARM);
        }
        JobRecord job = awaitJob();
        return task.early() && !job.state().isComplete()
                ? TaskResult.done("Left to the restore: " + job.message())
                : TaskResult.of(job, "");
    }

    private TaskResult restore(Client client) throws InterruptedException {
        if (job().isPresent()) {
            return awaitRestore(client);
        }
        String source = task.subject();
        boolean isPreview = task.kind() == Kind.PREVIEW;
        if (isPreview && run.mode() == RunMode.TEST) {
            listWal(client);
        }
        // The preview of a rewind must not end the job that ships WAL.
        Optional<RecoveryPoint> known = isPreview ? lookup.resolve(client).point() : Optional.empty();
        if (isPreview && run.mode() == RunMode.MOVE && known.isEmpty()) {
            return TaskResult.done("Not previewed: it has no backup yet");
        }
        return switch (RestoreRules.decide(
                run.mode(),
                source,
                standing(client),
                () -> BackupFacts.of(lookup.require(client).backup()).isOf(machine),
                () -> lookup.replacesLiveMachine(client))) {
            case RESTORE -> {
                open(client, known.orElseGet(() -> lookup.require(client)), Purpose.of(run, task));
                yield awaitRestore(client);
            }
            case KEEP -> {
                confirm(client);
                yield TaskResult.done("Not restored: this machine has the current data");
            }
            case UNTESTABLE -> TaskResult.failed("Not tested: this machine is in service");
            case KEEP_OWN_FILES -> TaskResult.done("Not restored: this machine keeps its own");
            case FOREIGN_FILES -> {
                TaskResult refusal = RestoreRules.refusalOfMachineFiles(client.name(), source);
                // The restore itself repeats a warning.
                yield isPreview && refusal.state() == TaskState.WARNING ? TaskResult.done("") : refusal;
            }
            case OTHER_MACHINE_RUNS ->
                TaskResult.failed(
                        "Its machine at %s is in service and still answers, so it may have newer data. Skip this to leave it there, or shut that machine off and retry. To move it without loss: holdfast plan run %s --to %s"
                                .formatted(machine.peer().word(), run.request().plan(), machine.word()));
        };
    }

    /** Makes a protected backup of the checkpoint that a recovery would find. Without it, the test only has older data. */
    private void listWal(Client client) throws InterruptedException {
        long deadline = context.nowMicros() + Micros.of(TaskLookup.MAX_WAIT_FOR_WAL);
        for (JobRecord shipper : context.stateStore().state().jobsOf(client.id())) {
            if (shipper.state() == JobState.OPEN
                    && ClusterHistory.follows(shipper, task.subject())
                    && context.rollOver().test(shipper)) {
                while (context.nowMicros() < deadline
                        && context.stateStore()
                                .state()
                                .job(shipper.id())
                                .filter(job -> job.state() == JobState.OPEN || job.isUnprotectedPiece())
                                .isPresent()) {
                    sleep(POLL_INTERVAL);
                }
            }
        }
    }

    private TaskResult awaitRestore(Client client) throws InterruptedException {
        JobRecord job = awaitJob();
        if (job.state().isComplete()) {
            confirm(client);
        }
        Outcome outcome = context.progressTracker().viewFromMemory(id).outcome();
        if (outcome != null && !outcome.getScreen().isEmpty()) {
            context.stateStore()
                    .submit(RunStore.putScreen(run, index, outcome.getScreen().toByteArray()));
        }
        TaskResult result = new RestoreReport(context.stateStore().state(), run, task, client, job)
                .result(() -> lookup.backups(client));
        return job.state().isComplete()
                ? new TaskResult(result.state(), holdNewerData(client, job) + result.message())
                : result;
    }

    /** Holds what a recovery has left out for the sake of its moment, and returns a sentence that names it; empty if there is nothing. */
    private String holdNewerData(Client client, JobRecord restore) {
        if (run.moment() == null || run.mode() != RunMode.RECOVER || !run.changesClients()) {
            return "";
        }
        long moment = run.moment().micros();
        Optional<Instant> cut = RestoreSpec.of(restore.job()).until();
        CatalogRecord newest = lookup.resolveAlone(client)
                .point()
                .map(RecoveryPoint::backup)
                .filter(row -> Continuous.isOf(row) && BackupFacts.of(row).isOf(machine.peer()))
                .filter(row -> RecoveryPoint.hasChangesBeyond(row, cut, moment))
                .orElse(null);
        if (newest == null) {
            return "";
        }
        long until = RecoveryPoint.microsOf(newest);
        synchronized (context) {
            LateBackupHolds.add(
                            context.stateStore().state(),
                            new LateBackup(
                                    newest.piece(),
                                    client.id(),
                                    machine.peer(),
                                    List.of(newest.dataPiece()),
                                    cut.map(Micros::of).orElse(moment),
                                    until,
                                    true))
                    .forEach(context.stateStore()::submit);
        }
        return "Its newer data, up to %s, is held in backup %s. ".formatted(Micros.toInstant(until), newest.piece());
    }

    private void open(Client client, RecoveryPoint point, Purpose purpose) {
        // By the plan as it is now, so that a retry has what was added for it.
        List<PlanResource> plan = Plans.all(queries()).stream()
                .filter(one -> one.name().equals(run.request().plan()))
                .toList();
        RestoreSpec spec = Plans.withOptions(plan, client, SourceRestores.spec(point.source(), purpose));
        if (run.request().noUndo()) {
            spec = spec.with(Flag.NO_UNDO);
        }
        if (run.request().trusted()) {
            spec = SourceRestores.trusted(spec);
        }
        // A move checks its copies when it warms them, and a test in its pre-flight.
        if (run.mode() != RunMode.MOVE && purpose != Purpose.ISOLATED && standing(client) == Standing.OUTDATED) {
            spec = SourceRestores.guarded(spec);
        }
        List<Identifier.Param> params = new ArrayList<>();
        if (purpose == Purpose.ISOLATED) {
            params.add(Identifier.keyValue(RestoreSpec.ISOLATED_PARAM, run.id().toString()));
        } else if (purpose == Purpose.PREVIEW && run.mode() == RunMode.MOVE) {
            params.add(
                    Identifier.keyValue(RestoreSpec.IN_ADVANCE_PARAM, run.id().toString()));
        }
        context.open(UndoPlanner.undoneBy(
                run.id(), SourceRestores.open(queries(), client, machine, point, spec, id, params)));
        if (run.changesClients() && purpose != Purpose.PREVIEW) {
            context.audit()
                    .note(new Deed(
                            run.by(),
                            "start restore",
                            client.name(),
                            Deed.Result.DONE,
                            "%s from backup %s as job %s, in run %s of plan %s"
                                    .formatted(
                                            point.source(),
                                            point.backup().piece(),
                                            id,
                                            run.id(),
                                            run.request().plan())));
        }
    }

    private void confirm(Client client) {
        if (!run.changesClients() || task.kind() == Kind.PREVIEW) {
            return;
        }
        // One client's tasks write the same resource.
        synchronized (context) {
            ClusterState state = context.stateStore().state();
            if (!RunPlanner.isInService(state, client, task.subject(), machine)) {
                long now = context.nowMicros();
                long known = job().map(job -> LateBackup.knownMicrosAfter(state, job, task.subject()))
                        .orElseGet(() -> LateBackup.newestAvailableMicros(
                                state, client.id(), machine.peer(), task.subject(), now));
                try {
                    context.stateStore()
                            .submit(MachinesInService.of(state, client.id())
                                    .withMachineInService(List.of(task.subject()), machine, now, _ -> known)
                                    .toCommand());
                } catch (ApiException e) {
                    throw ApiException.unavailable("The machine is not confirmed yet: " + e.getMessage(), "Retry");
                }
            }
        }
    }

    private JobRecord awaitJob() throws InterruptedException {
        report(progress.state(), "");
        while (true) {
            JobRecord job =
                    job().orElseThrow(() -> ApiException.unavailable("Job " + id + " is not known yet", "Retry"));
            if (job.state() != JobState.OPEN) {
                outage.onJobEnded();
                return job;
            }
            if (progress.state() == TaskState.RUNNING
                    && task.kind() == Kind.RESTORE
                    && run.changesClients()
                    && context.progressTracker()
                            .viewFromMemory(id)
                            .progress()
                            .getPhase()
                            .equals(RestoreSpec.GUEST_RUNNING_PHASE)) {
                report(TaskState.COPYING, "The guest runs, and its disks are being copied");
            }
            sleep(POLL_INTERVAL);
        }
    }

    // Backups

    private TaskResult backUp(Client client) throws InterruptedException {
        if (job().isEmpty()) {
            if (task.kind() == Kind.LAST_WAL && storeWal(client)) {
                return TaskResult.done("All of its WAL is stored");
            }
            try {
                openBackup(client);
            } catch (ApiException e) {
                if (task.kind() != Kind.BACKUP) {
                    throw e;
                }
                return new TaskResult(TaskState.WARNING, "No backup was started: " + e.getMessage());
            }
        }
        if (task.kind() == Kind.BACKUP) {
            return TaskResult.done("Started; the run does not wait for it");
        }
        JobRecord job = awaitJob();

        if (!job.state().isComplete()) {
            return TaskResult.failed("Its newest data is only on its machine at %s.%s %s"
                    .formatted(
                            machine.word(),
                            task.kind() == Kind.LAST_WAL ? " The server must run for this." : "",
                            job.message()));
        }
        // A restore would pass over such a backup, and take an earlier one.
        if (job.row().filter(this::lacksDataOfRun).isPresent()) {
            return TaskResult.failed("The last backup is incomplete: " + job.message());
        }
        if (!SourceRestores.isClean(context.stateStore().state(), client)) {
            return TaskResult.failed(
                    "The last backup is suspect or bad, so its restore would be refused. After a false alarm: holdfast mark %s good"
                            .formatted(JobPlanner.pieceIdFor(id)));
        }
        return job.state() == JobState.COMPLETE
                ? TaskResult.done("")
                : TaskResult.of(job, "The last backup has warnings: ");
    }

    /** The clients run at their new site already, so nothing here stops the run. */
    private TaskResult seekLateWrites(Client client) throws InterruptedException {
        String source = task.subject();
        Optional<UUID> restored = tasksOfClient()
                .filter(other -> other.kind() == Kind.RESTORE && other.subject().equals(source))
                .flatMap(other -> Stream.ofNullable(other.progress().job()))
                .flatMap(job -> context.stateStore().state().job(job).stream())
                .filter(job -> job.state().isComplete())
                .flatMap(job -> job.piece().stream())
                .findFirst();
        if (restored.isEmpty()) {
            return TaskResult.done("Not compared, since it was not restored");
        }
        if (!LateWrites.isComparable(source)) {
            return LateWrites.unknown("the plan has no stop hook, and a server cannot be compared");
        }
        try {
            if (job().isEmpty()) {
                openBackup(client);
                context.jobRunner().failFast(id);
            }
            JobRecord job = awaitJob();
            if (!job.state().isComplete()
                    || BackupFacts.of(job.row().orElseThrow()).lacks().contains(source)) {
                return LateWrites.unknown(job.message());
            }
        } catch (ApiException e) {
            return LateWrites.unknown(e.getMessage());
        }
        TaskResult result = compareWith(restored.get());
        if (result.state() == TaskState.WARNING) {
            holdLateBackup(client, restored.get());
        }
        return result;
    }

    private TaskResult compareWith(UUID restored) {
        UUID late = JobPlanner.pieceIdFor(id);
        var comparison = new BrowseApi.Comparison(late, restored, Source.path(task.subject()), 0);
        try {
            return LateWrites.of(
                    task.subject(), restored, late, context.compare().apply(comparison));
        } catch (ApiException e) {
            return LateWrites.unknown(e.getMessage());
        }
    }

    private void holdLateBackup(Client client, UUID restored) {
        // One client's tasks write the same note.
        synchronized (context) {
            ClusterState state = context.stateStore().state();
            LateBackup late = new LateBackup(
                    JobPlanner.pieceIdFor(id),
                    client.id(),
                    machine,
                    List.of(task.subject()),
                    JobPlanner.findBackupJob(state, restored)
                            .map(JobRecord::openedMicros)
                            .orElse(run.started().micros()),
                    context.nowMicros(),
                    true);
            LateBackupHolds.add(state, late).forEach(context.stateStore()::submit);
        }
    }

    private Stream<Task> tasksOfClient() {
        return run.tasks().stream().filter(other -> other.clientName().equals(task.clientName()));
    }

    private boolean lacksDataOfRun(CatalogRecord backup) {
        List<String> lacks = BackupFacts.of(backup).lacks();
        return backup.optional().containsKey(JobRecord.LEFT_OUT_KEY)
                || run.tasks().stream()
                        .filter(other ->
                                other.kind() == Kind.RESTORE && backup.client().equals(other.client()))
                        .anyMatch(restore ->
                                lacks.stream().anyMatch(source -> ClientResource.overlap(source, restore.subject())));
    }

    private void openBackup(Client client) {
        StateQueries queries = queries();
        UUID piece = JobPlanner.pieceIdFor(id);
        List<String> parts = new ArrayList<>(client.view().backupParts());
        if (task.kind() == Kind.LAST_BACKUP) {
            parts.removeAll(client.view().shippingServers());
        }
        if (task.seeksLateWrites()) {
            // Under the client's usual root, so that the agent's cache spares it the unchanged
            // files.
            parts.retainAll(tasksOfClient()
                    .filter(Task::seeksLateWrites)
                    .map(Task::subject)
                    .filter(LateWrites::isComparable)
                    .toList());
        }
        Job job = task.subject().isEmpty() || task.seeksLateWrites()
                ? JobPlanner.backup(queries, client, client.view().backupRoot(), parts, id, piece)
                : JobPlanner.backup(queries, client, task.subject(), id, piece);
        context.openBackup()
                .accept(
                        client,
                        lookup.isOtherMachine(client) ? JobMachine.onOtherMachine(job, context.nowMicros()) : job);
    }

    /** Waits until the running job has stored the WAL up to now, and ends it. Returns false if only a base backup can do that. */
    private boolean storeWal(Client client) throws InterruptedException {
        long since = context.nowMicros();
        Optional<UUID> shipper = Optional.empty();
        while (context.nowMicros() - since < Micros.of(Outage.MAX)) {
            List<JobRecord> jobs = context.stateStore().state().jobsOf(client.id()).stream()
                    .filter(job -> ClusterHistory.follows(job, task.subject())
                            && JobMachine.siteOf(job, client.view()) == machine)
                    .toList();
            if (jobs.isEmpty()) {
                return false;
            }
            JobRecord job = jobs.getFirst();
            if (job.row()
                    .filter(row -> Micros.of(Continuous.coveredUntil(row.optional())) > since)
                    .isPresent()) {
                return true;
            }
            if (job.state() == JobState.OPEN
                    && !shipper.equals(Optional.of(job.id()))
                    && context.progressTracker()
                                    .viewFromMemory(job.id())
                                    .progress()
                                    .getCoveredSecond()
                            > since / 1_000_000) {
                context.cancel(job); // it stores the rest, and completes
                shipper = Optional.of(job.id());
            }
            sleep(POLL_INTERVAL);
        }
        return false;
    }

    // Switchover

    /** The leader of the other site repeats this task, and finds it done. */
    private TaskResult switchOver() {
        long began = context.nowMicros();
        try {
            if (queries().activeSite() != machine) {
                context.switchover()
                        .accept(new Requests.Switchover(
                                machine.word(),
                                run.by(),
                                "plan " + run.request().plan(),
                                context.newId(),
                                0,
                                null));
            }
        } catch (ApiException e) {
            // The run began in SYNC, so a prompt refusal means that a node restarts or catches up.
            throw e.kind() == ApiException.Kind.REFUSED && context.nowMicros() - began < Micros.of(Outage.MAX)
                    ? ApiException.unavailable(e.getMessage(), e.next())
                    : e;
        }
        return TaskResult.done("Site " + machine.word() + " is active");
    }
}
