package io.holdfast.node.api;

import io.holdfast.standard.Letters;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A run or a test of a recovery plan. The cluster state stores it in this form.
 *
 * @param by the operator who started it, or {@code schedule}
 * @param site where the clients are to run
 * @param epoch in which it runs; only its own switchover changes that
 * @param tasks in the order of their stages
 * @param definition a digest of the plan as it was then
 * @param moment to which its continuous sources are restored; absent if it has none, or each gets its newest data
 */
public record PlanRun(
        PlanApi.PlanStart request,
        String by,
        String site,
        String epoch,
        State state,
        Moment started,
        @Nullable Moment ended,
        List<Stage> stages,
        List<Task> tasks,
        @Nullable String definition,
        @Nullable Moment moment) {
    public PlanRun {
        stages = List.copyOf(stages);
        tasks = List.copyOf(tasks);
    }

    /** The states of a run. */
    public enum State {
        RUNNING,
        /** A task has failed, and the run waits for retry, skip or cancel. */
        STOPPED,
        COMPLETE,
        /** It has ended, but a task was skipped or has a warning, or a test missed an RTO. */
        COMPLETE_WITH_WARNINGS,
        /** A task of a test or of a dry run has failed, or a move has turned back. */
        FAILED,
        CANCELLED;

        public boolean hasEnded() {
            return this != RUNNING && this != STOPPED;
        }
    }

    /**
     * A part of a run, which begins when the one before has ended, except for its early tasks: a step of the plan, or a phase of a move.
     *
     * @param rtoSeconds the shortest RTO of its clients, counted from the run's start
     */
    public record Stage(String name, @Nullable Long rtoSeconds) {}

    /** What a task does. Within a stage, a client's tasks run in this order. */
    public enum Kind {
        /** Runs a stop hook, or shuts a guest down. */
        STOP,
        /** Only in runs that release 0.4 has planned. Each restore now saves what it replaces. */
        SAVE,
        /** Backs up the machine that a move leaves; but see {@link Task#leavesUnconfirmedData}. */
        LAST_BACKUP,
        /** Waits until the WAL is stored up to now. */
        LAST_WAL,
        SHUTDOWN,
        WARM,
        SWITCHOVER,
        /** Marks where a move has given up. The tasks after it start the old machines again. */
        TURN_BACK,
        /** Asks whether a machine answers and has the subject's hooks; without a client, whether the sites allow a move. */
        PROBE,
        /** Makes the throwaway copy of a machine in which a test restores, starts and checks. */
        ISOLATE,
        /** Runs a prepare hook. */
        PREPARE,
        /** The dry run of a later restore. */
        PREVIEW,
        RESTORE,
        /** Runs a start hook, or starts a guest. */
        START,
        CHECK,
        /** Starts the first backup of the recovered machine; but see {@link Task#seeksLateWrites}. */
        BACKUP;

        public boolean stops() {
            return this == STOP || this == SHUTDOWN;
        }

        public boolean starts() {
            return this == PREPARE || this == START || this == CHECK;
        }

        /** Whether it only comes before the work of a run. */
        public boolean isPreflight() {
            return this == PROBE || this == ISOLATE || this == PREVIEW;
        }

        public String words() {
            return Letters.lower(name()).replace('_', ' ').replace("wal", "WAL");
        }
    }

    /** The states of a task. */
    public enum TaskState {
        WAITING,
        RUNNING,
        /** The guest runs, while its disks are still being copied. */
        COPYING,
        DONE,
        WARNING,
        FAILED,
        SKIPPED;

        /** Whether what follows the task may begin. */
        public boolean letsPass() {
            return this != WAITING && this != RUNNING && this != FAILED;
        }
    }

    /**
     * One thing that a run does.
     *
     * @param stage an index of {@link #stages}
     * @param client absent for the switchover
     * @param machine the site of the client's machine that it acts on
     * @param subject a source, a hook or a check; may be empty
     * @param early whether it begins with the run, instead of with its stage
     * @param attempt counts the retries
     */
    public record Task(
            int stage,
            Kind kind,
            @Nullable UUID client,
            String clientName,
            String machine,
            String subject,
            long timeoutSeconds,
            boolean early,
            int attempt,
            Progress progress) {
        public Task with(Progress next) {
            return new Task(stage, kind, client, clientName, machine, subject, timeoutSeconds, early, attempt, next);
        }

        public Task retried() {
            return new Task(
                    stage,
                    kind,
                    client,
                    clientName,
                    machine,
                    subject,
                    timeoutSeconds,
                    early,
                    attempt + 1,
                    Progress.NONE);
        }

        public Task movedTo(int nextStage, String nextMachine) {
            return new Task(
                    nextStage,
                    kind,
                    client,
                    clientName,
                    nextMachine,
                    subject,
                    timeoutSeconds,
                    early,
                    attempt,
                    progress);
        }

        public TaskState state() {
            return progress.state();
        }

        /** Whether it backs up a source on the machine that a move has left, and compares that with what was restored. */
        public boolean seeksLateWrites() {
            return kind == Kind.BACKUP && !subject.isEmpty();
        }

        /** Whether it stops a move at a source that people may have worked on, and that the move would not take along. */
        public boolean leavesUnconfirmedData() {
            return kind == Kind.LAST_BACKUP && !subject.isEmpty();
        }

        /** As in {@code restore db1 /srv}. */
        public String title() {
            String verb = seeksLateWrites() ? "compare" : leavesUnconfirmedData() ? "leave" : kind.words();
            return (verb + " " + (clientName + " " + subject).strip()).strip();
        }
    }

    /** How far a task is. */
    public record Progress(
            TaskState state,
            @Nullable Moment started,
            @Nullable Moment ended,
            @Nullable UUID job,
            String message) {
        public static final Progress NONE = new Progress(TaskState.WAITING, null, null, null, "");
    }

    public UUID id() {
        return request.id();
    }

    public RunMode mode() {
        return request.mode();
    }

    /** Whether it is neither a test nor a dry run. */
    public boolean changesClients() {
        return mode() != RunMode.TEST && !request.dryRun();
    }

    /** {@code run}, {@code test} or {@code dry run}. */
    public String noun() {
        return mode() == RunMode.TEST ? "test" : request.dryRun() ? "dry run" : "run";
    }

    public List<UUID> clients() {
        return tasks.stream()
                .map(Task::client)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    public List<Task> tasksOf(int stage) {
        return tasks.stream().filter(task -> task.stage() == stage).toList();
    }

    public List<Task> tasksOf(Kind kind) {
        return tasks.stream().filter(task -> task.kind() == kind).toList();
    }

    public boolean hasTurnedBack() {
        return !tasksOf(Kind.TURN_BACK).isEmpty();
    }

    /** The tasks that were to start the old machines again, and have failed. */
    public List<Task> failedRestarts() {
        return tasks.stream()
                .dropWhile(task -> task.kind() != Kind.TURN_BACK)
                .filter(task -> task.state() == TaskState.FAILED)
                .toList();
    }

    /** When the time of a stage begins to count. A recovery has no pre-flight, so that of its test does not count. */
    private long originOf(int stage) {
        return tasks.stream()
                .filter(task -> mode() == RunMode.TEST
                        && task.stage() < stage
                        && task.kind().isPreflight())
                .flatMap(task -> Stream.ofNullable(task.progress().ended()))
                .mapToLong(Moment::micros)
                .max()
                .orElse(started.micros());
    }

    /** The seconds from the run's start to a stage's end; empty until then. */
    public Optional<Double> secondsUntilEndOf(int stage) {
        long origin = originOf(stage);
        List<Moment> ends =
                tasksOf(stage).stream().map(task -> task.progress().ended()).toList();
        return ends.stream().anyMatch(Objects::isNull)
                ? Optional.empty()
                : ends.stream().map(end -> (end.micros() - origin) / 1e6).max(Double::compare);
    }

    public boolean missesRto(int stage) {
        Long rto = stages.get(stage).rtoSeconds();
        return rto != null
                && secondsUntilEndOf(stage).filter(seconds -> seconds > rto).isPresent();
    }

    public PlanRun with(State next, @Nullable Moment end, List<Task> nextTasks) {
        return new PlanRun(request, by, site, epoch, next, started, end, stages, nextTasks, definition, moment);
    }

    public PlanRun with(List<Stage> nextStages, List<Task> nextTasks) {
        return new PlanRun(request, by, site, epoch, state, started, ended, nextStages, nextTasks, definition, moment);
    }

    public PlanRun at(Moment common) {
        return new PlanRun(request, by, site, epoch, state, started, ended, stages, tasks, definition, common);
    }

    public PlanRun inEpoch(String next) {
        return new PlanRun(request, by, site, next, state, started, ended, stages, tasks, definition, moment);
    }
}
