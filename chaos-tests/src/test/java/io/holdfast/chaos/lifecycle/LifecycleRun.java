package io.holdfast.chaos.lifecycle;

import com.google.common.base.Ascii;
import com.google.common.base.Stopwatch;
import com.google.common.base.Throwables;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Plays one sequence on a new cluster. It goes on after a violation, and reports each rule once for
 * each client. A client whose command fails no longer matches the model, and is left out from then on.
 */
final class LifecycleRun implements AutoCloseable {
    private static final int MAX_MESSAGE_LENGTH = 700;

    final LiveCluster cluster;
    final Commands commands;
    final Checks checks = new Checks(this);
    private final Model model = new Model();
    private final Map<Client, LiveClient> clients = new EnumMap<>(Client.class);
    private final Set<Client> leftOut = ConcurrentHashMap.newKeySet();
    private final List<Violation> violations = new CopyOnWriteArrayList<>();
    private final Consumer<String> progress;
    private int step;

    /** The violations, and the failure of the harness if one has ended the run. */
    record Outcome(List<Violation> violations, Optional<String> harnessFailure) {}

    interface ClientTask {
        void perform(LiveClient live) throws Exception;
    }

    private LifecycleRun(Path results, Consumer<String> progress) throws IOException {
        this.progress = progress;
        cluster = new LiveCluster(results);
        commands = cluster.commands;
        for (Client client : Client.values()) {
            clients.put(client, new LiveClient(model.client(client), cluster));
        }
    }

    static Outcome play(List<Step> steps, Path results, Consumer<String> progress) throws IOException {
        LifecycleRun run = new LifecycleRun(results, progress);
        try (run) {
            run.cluster.start();
            run.playAll(steps);
            return new Outcome(run.violations, Optional.empty());
        } catch (Exception | AssertionError e) {
            progress.accept(Throwables.getStackTraceAsString(e));
            return new Outcome(run.violations, Optional.of(e.toString()));
        }
    }

    private void playAll(List<Step> steps) throws Exception {
        for (Step next : steps) {
            step++;
            Stopwatch time = Stopwatch.createStarted();
            try {
                perform(next);
                checkAfter(next, step == steps.size());
            } catch (AssertionError e) {
                report(next.operation().name(), null, e);
                return;
            }
            progress.accept("%3d %-16s %s".formatted(step, next, time));
        }
    }

    private void perform(Step next) throws Exception {
        Operation.Action action = next.applyTo(model);
        if (next.client() == null) {
            action.perform(this);
        } else {
            forEach(List.of(model.client(next.client())), next.operation().name(), _ -> action.perform(this));
        }
    }

    private void checkAfter(Step done, boolean last) throws Exception {
        checks.lists(remaining(model.clients()));
        boolean everything = last || done.operation().scope() == Operation.Scope.DISASTER;
        forEach(model.clients().stream().filter(ClientModel::isUp).toList(), "restorable", live -> {
            Client client = live.client.id;
            boolean isAffected = done.client() == null || done.client() == client;
            live.noteNewestState();
            if (everything || isAffected) {
                checks.writes(live, last);
                checks.lateBackups(live);
            }
            // A restore ends a continuous job. A write must stay in an open one, for a disaster to find it there.
            boolean mayEndJob =
                    done.client() == client && !client.shipsWal() && done.operation() != Operations.named("write");
            if (everything || (client.isContinuous() ? mayEndJob : isAffected)) {
                checks.choices(live, everything);
            }
            if (last) {
                checks.keptBackups(live);
            }
        });
        if (everything) {
            checks.vault(remaining(model.clients()), last);
        }
    }

    int step() {
        return step;
    }

    LiveClient live(ClientModel client) {
        return clients.get(client.id);
    }

    private List<LiveClient> remaining(Collection<ClientModel> chosen) {
        return chosen.stream()
                .filter(client -> !isLeftOut(client))
                .map(this::live)
                .toList();
    }

    boolean isLeftOut(ClientModel client) {
        return leftOut.contains(client.id);
    }

    /** Waits until each site that runs has all backups and continuous states. */
    void awaitStored() throws Exception {
        forEach(model.clients(), "shipped", LiveClient::awaitShipped);
        if (cluster.bothRun()) {
            cluster.awaitProtected();
        }
    }

    /** Includes clients that are left out, since a switchover needs their agents. */
    void forEachWithStandIn(ClientTask task) throws Exception {
        for (ClientModel client : model.clients()) {
            if (client.id.hasStandIn()) {
                task.perform(live(client));
            }
        }
    }

    /** Runs a task for these clients at once, and leaves out those for which it fails. */
    void forEach(Collection<ClientModel> chosen, String rule, ClientTask task) throws Exception {
        List<Future<Boolean>> tasks = new ArrayList<>();
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            for (LiveClient live : remaining(chosen)) {
                tasks.add(threads.submit(() -> check(live, rule, task) || leftOut.add(live.client.id)));
            }
        }
        for (Future<Boolean> ended : tasks) {
            ended.get();
        }
    }

    /** Returns whether the task has passed, and reports a violation if not. */
    boolean check(LiveClient live, String rule, ClientTask task) throws Exception {
        try {
            task.perform(live);
            return true;
        } catch (AssertionError e) {
            if (!hasViolated(live, rule)) {
                report(rule, live.client.id, e);
            }
            return false;
        }
    }

    boolean hasViolated(LiveClient live, String rule) {
        return violations.stream()
                .anyMatch(found ->
                        found.client() == live.client.id && found.rule().equals(rule));
    }

    private void report(String rule, @Nullable Client client, AssertionError error) {
        String message = String.valueOf(error.getMessage())
                .replace(cluster.folder.toString(), "")
                .replaceAll("\\s+", " ");
        Violation violation = new Violation(step, rule, client, Ascii.truncate(message, MAX_MESSAGE_LENGTH, "..."));
        violations.add(violation);
        progress.accept("  ! " + violation);
    }

    @Override
    public void close() throws IOException {
        try (cluster) {
            for (LiveClient live : clients.values()) {
                live.stopDatabases();
            }
        }
    }
}
