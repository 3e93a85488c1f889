package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.PendingWal;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

/**
 * Finds the moment to which a run restores all of its continuous sources: the newest that each of them has. Rows then name no file
 * that is missing. A server that only ships WAL follows that moment, and does not decide it. Blocks; used once.
 */
final class CommonMoment {

    /** How far the moment is moved back, so that files and guests have exactly that one. Longer than a guest's interval. */
    private static final Duration MAX_ROUNDING = Duration.ofSeconds(90);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private record Member(Client client, TaskLookup lookup) {

        boolean hasStates() {
            return Continuous.hasStates(lookup.task().subject());
        }
    }

    private final PlanContext context;
    private final PlanRun run;
    private final ClusterState state;
    private final long deadlineMicros;

    private CommonMoment(PlanContext context, PlanRun run) {
        this.context = context;
        this.run = run;
        this.state = context.stateStore().state();
        this.deadlineMicros = context.nowMicros() + Micros.of(TaskLookup.MAX_WAIT_FOR_WAL);
    }

    /**
     * Returns the run with its moment, if it has one.
     *
     * @throws ApiException UNAVAILABLE if the last checkpoints do not get listed
     */
    static PlanRun addTo(PlanContext context, PlanRun run) {
        return run.mode() == RunMode.MOVE || run.request().newest()
                ? run
                : new CommonMoment(context, run)
                        .find()
                        .map(micros -> run.at(Moment.of(micros)))
                        .orElse(run);
    }

    private Optional<Long> find() {
        List<Member> members = run.tasksOf(Kind.RESTORE).stream()
                .flatMap(task -> memberOf(task).stream())
                .toList();
        if (members.isEmpty()) {
            return Optional.empty();
        }
        if (run.mode() == RunMode.TEST) {
            // A test ends the jobs, and so has each source beyond its start.
            return Optional.of(Micros.of(Continuous.sharedMoment(run.started().toInstant())))
                    .filter(_ -> !run.request().dryRun());
        }
        Optional<Long> asked = Optional.ofNullable(run.request().atMicros())
                .filter(at -> at < run.started().micros());
        return ofEarlierRun().or(() -> {
            OptionalLong oldest = members.stream()
                    .flatMap(member -> reachOf(member, asked.isPresent()).stream())
                    .mapToLong(Long::longValue)
                    .min();
            return oldest.stream().boxed().findFirst().map(reach -> rounded(members, asked.orElse(reach)));
        });
    }

    private Optional<Member> memberOf(Task task) {
        Client client = context.stateStore().queries().client(String.valueOf(task.client()));
        String source = task.subject();
        boolean isRestored = run.mode() == RunMode.REWIND
                || !(RunPlanner.isInService(state, client, source, Site.ofWord(task.machine()))
                        || MachinesInService.of(state, client.id()).isReplicated(source));
        return Optional.of(new Member(client, new TaskLookup(context, run, task)))
                .filter(_ -> client.view().continuous()
                        && Continuous.isPossible(source)
                        && !MachineFiles.areIn(source)
                        && isRestored);
    }

    /** A recovery that is run again must fit the sources that it has restored already. */
    private Optional<Long> ofEarlierRun() {
        return RunStore.all(state).stream()
                .map(RunStore.Stored::run)
                .filter(other -> run.mode() == RunMode.RECOVER
                        && other.changesClients()
                        && other.epoch().equals(run.epoch()))
                .filter(other -> other.request().plan().equals(run.request().plan()))
                .filter(other -> other.tasksOf(Kind.RESTORE).stream()
                        .anyMatch(task -> task.state() == TaskState.DONE || task.state() == TaskState.WARNING))
                .findFirst()
                .map(PlanRun::moment)
                .map(Moment::micros);
    }

    /** The time of the data that a source would get by itself; empty if that is a scheduled backup, or if a running job has more. */
    private Optional<Long> reachOf(Member member, boolean isAsked) {
        while (true) {
            TaskLookup.Answer answer = member.lookup().resolveAlone(member.client());
            PendingWal pending = Optional.ofNullable(answer.resolution().pendingWal())
                    .filter(some -> some.listing() || some.jobs().stream().anyMatch(job -> isInService(member, job)))
                    .orElse(null);
            // Only the listed states tell which moments there are around the one that is asked for.
            boolean endsJobs = pending != null && isAsked && run.changesClients() && member.hasStates();
            if (pending == null || !(pending.listing() || endsJobs)) {
                return pending == null ? timeOf(answer) : Optional.empty();
            }
            if (context.nowMicros() > deadlineMicros) {
                throw ApiException.unavailable(
                        "The newest data of client %s is not listed yet; nothing was stopped or written"
                                .formatted(member.client().name()),
                        "Run the plan again. If this lasts, see whether the storage answers: holdfast status");
            }
            if (endsJobs) {
                pending.jobs()
                        .forEach(job -> context.stateStore().state().job(job).ifPresent(context::cancel));
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    /** After a failover, a job also begins on the machine that is yet to be restored, and adds nothing. */
    private boolean isInService(Member member, UUID job) {
        ClusterState now = context.stateStore().state();
        return now.job(job)
                .map(open -> JobMachine.siteOf(open, member.client().view()))
                .filter(machine -> RunPlanner.isInService(
                        now, member.client(), member.lookup().task().subject(), machine))
                .isPresent();
    }

    private static Optional<Long> timeOf(TaskLookup.Answer answer) {
        return answer.point().filter(point -> Continuous.isOf(point.backup())).map(RecoveryPoint::micros);
    }

    /** A log has every second, but files and guests have only some. */
    private static long rounded(List<Member> members, long micros) {
        return members.stream()
                .filter(Member::hasStates)
                .flatMap(member -> timeOf(member.lookup().resolve(member.client(), Aim.STATE_AT, micros)).stream())
                .filter(state -> micros - state <= Micros.of(MAX_ROUNDING))
                .reduce(micros / 1_000_000 * 1_000_000, Math::min);
    }
}
