package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.UnconfirmedWork;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns a plan and a request into the stages and tasks of a run. Pure; used once. */
public final class RunPlanner {
    /** A run is one entry of the Raft log. */
    private static final int MAX_TASKS = 2_000;

    private final StateQueries queries;
    private final PlanResource plan;
    private final PlanApi.PlanStart request;
    private final RunMode mode;
    private final Moment now;
    private final Site site;
    private final Map<PlanStep, List<Plans.Target>> targets = new LinkedHashMap<>();
    private final List<PlanRun.Stage> stages = new ArrayList<>();
    private final List<Task> tasks = new ArrayList<>();

    private RunPlanner(StateQueries queries, PlanApi.PlanStart request, Moment now) {
        this.queries = queries;
        this.now = now;
        this.plan = Plans.require(queries, request.plan());
        this.request = request;
        this.mode = request.mode();
        this.site = switch (mode) {
            case RECOVER, REWIND -> queries.activeSite();
            case MOVE -> Site.ofWord(Objects.requireNonNull(request.to()));
            case TEST -> queries.activeSite().peer();
        };
        plan.steps().forEach(step -> targets.put(step, Plans.targets(queries, step)));
    }

    /** @throws ApiException if the request cannot be carried out */
    public static PlanRun plan(StateQueries queries, PlanApi.PlanStart request, String by, Moment now) {
        if (request.to() != null
                && (request.test()
                        || request.atMicros() != null
                        || request.lastClean()
                        || Site.ofWord(request.to()) == Site.WITNESS)) {
            throw ApiException.usage(
                    "A move goes to local or dr, with the newest data",
                    "Do not combine --to with a test, --at or --last-clean");
        }
        return new RunPlanner(queries, request, now).build(by);
    }

    /** Whether a machine has the current data of a whole source. */
    static boolean isInService(ClusterState state, Client client, String source, Site machine) {
        return MachinesInService.of(state, client.id())
                .unconfirmedSources(List.of(source), machine, Long.MAX_VALUE)
                .isEmpty();
    }

    private PlanRun build(String by) {
        switch (mode) {
            case RECOVER -> requireSomethingToRecover();
            case REWIND -> {
                if (allTargets().anyMatch(this::isInService)) {
                    addPreflight(_ -> true);
                }
                addHooksInReverse(Kind.STOP, this::machineOf, this::isInService);
                addHooksInReverse(Kind.SHUTDOWN, this::machineOf, this::isInService);
            }
            case MOVE -> addMove();
            case TEST -> addTestPreflight();
        }
        targets.forEach(this::addStep);
        if (mode != RunMode.TEST && !request.dryRun()) {
            if (mode == RunMode.MOVE) {
                addSearchForLateWrites();
            }
            clients().stream()
                    .filter(client -> !leavesServerStopped(client))
                    .forEach(client -> add(Kind.BACKUP, client, machineOf(client), "", Duration.ZERO));
            endStage("first backups", null);
        }
        long work = tasks.stream().filter(task -> !task.kind().isPreflight()).count();
        if (work > MAX_TASKS) {
            throw ApiException.refused(
                    "Plan %s needs %d restores, backups and hooks, and a run has at most %d"
                            .formatted(plan.name(), work, MAX_TASKS),
                    "Divide its clients among several plans, which can run at once");
        }
        PlanApi.PlanStart stored = new PlanApi.PlanStart(
                request.id(),
                plan.name(),
                request.test(),
                request.to(),
                request.dryRun(),
                request.atMicros(),
                request.lastClean(),
                request.trusted() || plan.trusted(),
                null,
                request.noUndo(),
                request.newest());
        return new PlanRun(
                stored,
                by,
                site.word(),
                queries.state().epoch().toString(),
                PlanRun.State.RUNNING,
                now,
                null,
                stages,
                tasks,
                plan.definition(),
                null);
    }

    private void requireSomethingToRecover() {
        if (site == Site.LOCAL && allTargets().allMatch(this::isInService) && !mayBeStopped()) {
            throw ApiException.refused(
                    "Plan %s has nothing to recover: local is active, and its machines are in service"
                            .formatted(plan.name()),
                    "To try it: holdfast plan test %s. To go back in time, add --at or --last-clean"
                            .formatted(plan.name()));
        }
    }

    /** Whether the plan's last run has not completed, so that its applications may need their start. */
    private boolean mayBeStopped() {
        return RunStore.all(queries.state()).stream()
                .map(RunStore.Stored::run)
                .filter(run -> run.changesClients() && run.request().plan().equals(plan.name()))
                .limit(1)
                .anyMatch(run -> run.state() == PlanRun.State.CANCELLED
                        || run.state() == PlanRun.State.STOPPED
                        || !run.failedRestarts().isEmpty());
    }

    /** A PostgreSQL server that no hook starts cannot be backed up. */
    private boolean leavesServerStopped(Client client) {
        return targets.entrySet().stream()
                .filter(step -> step.getKey().start().isEmpty())
                .flatMap(step -> step.getValue().stream())
                .filter(target -> target.client().equals(client))
                .flatMap(target -> target.sources().stream())
                .anyMatch(WalSource::isBase);
    }

    private Stream<Plans.Target> allTargets() {
        return targets.values().stream().flatMap(List::stream);
    }

    private List<Client> clients() {
        return allTargets().map(Plans.Target::client).distinct().toList();
    }

    /** A client without a stand-in has only its own machine. A test names the missing stand-in, and fails there. */
    private Site machineOf(Client client) {
        return mode == RunMode.TEST ? site : MachinesInService.addressedMachine(client.view(), site);
    }

    private boolean isInService(Plans.Target target) {
        // A machine keeps its own /etc, and so does not enter service for that.
        return target.sources().stream()
                .filter(source -> !MachineFiles.areIn(source) || MachineFiles.isWholeMachine(source))
                .allMatch(source -> isInService(queries.state(), target.client(), source, machineOf(target.client())));
    }

    private boolean moves(Plans.Target target) {
        return target.client().view().drAddress().isPresent() && !isInService(target);
    }

    /** Prepares the idle machines while the others work, then stops those, and backs them up. */
    private void addMove() {
        new Preflight(queries, plan, mode, site, request.trusted(), now.micros()).require();
        List<Plans.Target> moving = allTargets().filter(this::moves).toList();
        for (Plans.Target target : allTargets().toList()) {
            target.sources().stream()
                    .filter(source -> UnconfirmedWork.isLeftByMove(
                            queries.state(), target.client().id(), site.peer(), source))
                    .forEach(source -> add(Kind.LAST_BACKUP, target.client(), site.peer(), source, Duration.ZERO));
        }
        endStage("unconfirmed machines at " + site.peer().word(), null);
        if (!request.dryRun()) {
            addProbes(this::machineOf, _ -> true);
            addProbes(_ -> site.peer(), this::moves);
            endStage("pre-flight: machines and hooks", null);
        }
        addHooksInReverse(Kind.STOP, _ -> site, this::moves);
        addHooksInReverse(Kind.SHUTDOWN, _ -> site, this::moves);
        if (!request.dryRun()) {
            // Only now are the idle machines as the restores will find them.
            targets.forEach((step, members) -> members.stream()
                    .filter(this::moves)
                    .forEach(target -> {
                        step.prepare()
                                .ifPresent(hook -> add(Kind.PREPARE, target.client(), site, hook, step.timeout()));
                        target.sources()
                                .forEach(source -> add(Kind.PREVIEW, target.client(), site, source, Duration.ZERO));
                    }));
            endStage("pre-flight: restores", null);
        }
        for (Plans.Target target : moving) {
            for (String source : target.sources()) {
                if (SourceRestores.isWarmable(source)) {
                    add(Kind.WARM, target.client(), site, source, Duration.ZERO);
                }
            }
        }
        endStage("warm the machines at " + site.word(), null);
        if (!request.dryRun() && !moving.isEmpty()) {
            addForSites(Kind.PROBE, "the sites"); // warming may have taken hours
            endStage("pre-flight: sites", null);
        }
        addHooksInReverse(Kind.STOP, _ -> site.peer(), this::moves);
        for (Client client :
                moving.stream().map(Plans.Target::client).distinct().toList()) {
            List<String> shipped = client.view().shippingServers();
            if (!shipped.containsAll(client.view().sources())) {
                add(Kind.LAST_BACKUP, client, site.peer(), "", Duration.ZERO);
            }
            shipped.forEach(source -> add(Kind.LAST_WAL, client, site.peer(), source, Duration.ZERO));
        }
        endStage("last backups", null);
        addHooksInReverse(Kind.SHUTDOWN, _ -> site.peer(), this::moves);
        if (queries.activeSite() != site) {
            addForSites(Kind.SWITCHOVER, "to " + site.word());
            endStage("switchover", null);
        }
    }

    private void addForSites(Kind kind, String subject) {
        tasks.add(new Task(stages.size(), kind, null, "", site.word(), subject, 0, false, 0, PlanRun.Progress.NONE));
    }

    /** One task for each machine, with the names of all of its hooks. */
    private void addProbes(Function<Client, Site> machine, Predicate<Plans.Target> filter) {
        Map<Client, Set<String>> hooks = new LinkedHashMap<>();
        targets.forEach((step, members) -> members.stream()
                .filter(filter)
                .forEach(target -> hooks.computeIfAbsent(target.client(), _ -> new TreeSet<>())
                        .addAll(step.hooks())));
        hooks.forEach((client, names) ->
                add(Kind.PROBE, client, machine.apply(client), String.join(" ", names), Duration.ZERO));
    }

    /** A dry run needs none, since each of its tasks is a preview. */
    private void addPreflight(Predicate<String> isPreviewed) {
        if (!request.dryRun()) {
            addProbes(this::machineOf, _ -> true);
            allTargets()
                    .forEach(target -> target.sources().stream()
                            .filter(isPreviewed)
                            .forEach(source -> add(
                                    Kind.PREVIEW, target.client(), machineOf(target.client()), source, Duration.ZERO)));
            endStage("pre-flight", null);
        }
    }

    /** Machines are isolated only if there is something to start or to check. A restore that is only a preview needs no other. */
    private void addTestPreflight() {
        boolean isolates = !request.dryRun()
                && plan.steps().stream()
                        .anyMatch(step ->
                                step.prepare().or(step::start).or(step::check).isPresent());
        addPreflight(source -> SourceRestores.isTestable(source) || (isolates && SourceRestores.fitsIsolation(source)));
        allTargets()
                .filter(target -> isolates && target.sources().stream().anyMatch(SourceRestores::fitsIsolation))
                .map(Plans.Target::client)
                .distinct()
                .forEach(client -> add(Kind.ISOLATE, client, site, "", Duration.ZERO));
        endStage("isolation", null);
    }

    private void addSearchForLateWrites() {
        boolean hasStopHooks =
                plan.steps().stream().anyMatch(step -> step.stop().isPresent());
        for (Plans.Target target : allTargets().filter(this::moves).toList()) {
            target.sources().stream()
                    .filter(source -> LateWrites.areSought(source, hasStopHooks))
                    .filter(source -> !isInService(queries.state(), target.client(), source, site))
                    .forEach(source -> add(Kind.BACKUP, target.client(), site.peer(), source, Duration.ZERO));
        }
        endStage("late writes at " + site.peer().word(), null);
    }

    private void addHooksInReverse(Kind kind, Function<Client, Site> machine, Predicate<Plans.Target> filter) {
        for (PlanStep step : plan.steps().reversed()) {
            String where = "";
            for (Plans.Target target : Objects.requireNonNull(targets.get(step)).stream()
                    .filter(filter)
                    .toList()) {
                Site at = machine.apply(target.client());
                where = at.word();
                Stream.concat(
                                (kind == Kind.STOP ? step.stop() : step.shutdown()).stream(),
                                target.sources().stream()
                                        .filter(source -> kind == Kind.STOP && SourceRestores.isGuest(source)))
                        .forEach(subject -> add(kind, target.client(), at, subject, step.timeout()));
            }
            endStage("%s %s at %s".formatted(kind == Kind.STOP ? "stop" : "shut down", step.name(), where), null);
        }
    }

    private void addStep(PlanStep step, List<Plans.Target> members) {
        for (Plans.Target target : members) {
            Client client = target.client();
            Site machine = machineOf(client);
            step.prepare().ifPresent(hook -> add(Kind.PREPARE, client, machine, hook, step.timeout()));
            target.sources()
                    .forEach(source ->
                            addRestore(client, machine, source, step.prepare().isEmpty()));
            Stream.concat(
                            target.sources().stream()
                                    .filter(source -> SourceRestores.isGuest(source) && mode != RunMode.TEST),
                            step.start().stream())
                    .forEach(subject -> add(Kind.START, client, machine, subject, step.timeout()));
            step.check().ifPresent(check -> add(Kind.CHECK, client, machine, check, step.timeout()));
        }
        endStage(
                step.name(),
                members.stream()
                        .filter(_ -> mode != RunMode.MOVE && !request.dryRun())
                        .flatMap(target -> queries.policy(target.client()).rto().stream())
                        .map(Duration::toSeconds)
                        .min(Long::compare)
                        .orElse(null));
    }

    /** A warm copy needs nothing of the earlier steps. A guest's restore also starts it, so only its disks are updated early. */
    private void addRestore(Client client, Site machine, String source, boolean mayBeEarly) {
        boolean isEarly = mayBeEarly
                && !stages.isEmpty()
                && machine == Site.DR
                && mode == RunMode.RECOVER
                && !request.dryRun()
                && new WarmCopies(queries, client, now.micros()).holdsBackup(source);
        boolean isGuest = SourceRestores.isGuest(source);
        if (isEarly && isGuest) {
            add(Kind.WARM, client, machine, source, Duration.ZERO, true);
        }
        add(Kind.RESTORE, client, machine, source, Duration.ZERO, isEarly && !isGuest);
    }

    private void add(Kind kind, Client client, Site machine, String subject, Duration timeout) {
        add(kind, client, machine, subject, timeout, false);
    }

    private void add(Kind kind, Client client, Site machine, String subject, Duration timeout, boolean isEarly) {
        tasks.add(new Task(
                stages.size(),
                kind,
                client.id(),
                client.name(),
                machine.word(),
                subject,
                timeout.toSeconds(),
                isEarly,
                0,
                PlanRun.Progress.NONE));
    }

    /** A stage without tasks is left out. */
    private void endStage(String name, @Nullable Long rtoSeconds) {
        if (!tasks.isEmpty() && tasks.getLast().stage() == stages.size()) {
            stages.add(new PlanRun.Stage(name, rtoSeconds));
        }
    }
}
