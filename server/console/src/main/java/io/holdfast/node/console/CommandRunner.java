package io.holdfast.node.console;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Origin;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.cli.forms.InServerCommandRunner;
import io.micronaut.http.HttpResponse;
import jakarta.annotation.PreDestroy;
import jakarta.inject.Singleton;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs {@code holdfast} commands in this process as the requesting user ({@link InServerCommandRunner}). Keeps their output in memory for
 * a while, visible only to that user. Thread-safe.
 */
@Singleton
public final class CommandRunner {
    static final int MOST_RUNNING = 8;
    static final int MOST_RUNNING_EACH = 3;
    static final int MOST_KEPT_EACH = 10;
    private static final int MOST_KEPT = 200;
    private static final int MOST_CHARS = 8 << 20;
    private static final Duration LONGEST = Duration.ofHours(1);
    private static final Duration KEPT = Duration.ofMinutes(30);

    /** Most commands end within this time, so their page need not be loaded twice. */
    private static final Duration QUICK = Duration.ofSeconds(3);

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Running and retained runs, oldest first. Guarded by {@code this}. */
    private final List<CommandRun> runs = new ArrayList<>();

    public static String path(CommandFormSpec command) {
        return "/do/" + command.commandName().replace(' ', '/');
    }

    /** Whether the named command is offered to the user. The node still authorizes each of its calls. */
    public static boolean may(ConsoleRequest visit, String words) {
        return CommandFormSpec.find(words).filter(o -> o.isAvailableTo(visit.rights())).isPresent();
    }

    /** Throws a forbidden error unless the user may run the command. */
    public static void require(ConsoleRequest visit, CommandFormSpec command) {
        if (!may(visit, command.commandName())) {
            throw ApiException.forbidden(
                    "As "
                            + visit.rights().title()
                            + " you may not "
                            + command.permission().deed()
                            + ".",
                    "Ask an administrator.");
        }
    }

    /**
     * Runs a command, and redirects the browser to the page with its live output.
     *
     * @param confirmation the cluster's name, if the user has typed it; otherwise that page asks for it when the command needs
     *     it
     * @param returnPath the target of that page's back button
     */
    public HttpResponse<?> show(
            ConsoleRequest visit, FilledCommandForm invocation, String typed, String back) {
        return visit.go(run(visit, invocation, typed, false).address(back));
    }

    /**
     * Runs a short command with {@code --json}, and returns the parsed output.
     *
     * @throws ApiException the error that the command printed
     */
    public <T> T json(
            ConsoleRequest visit, FilledCommandForm invocation, String typed, Class<T> type) {
        return run(visit, invocation, typed, true).json(type);
    }

    /**
     * Starts a command, and waits a few seconds for it to end; with {@code json}, a minute.
     *
     * @throws ApiException if it is not started: the user lacks the right, a value is invalid, or too many commands are running
     */
    public CommandRun run(
            ConsoleRequest visit, FilledCommandForm invocation, String typed, boolean json) {
        require(visit, invocation.spec());
        invocation.validate();
        Origin origin = Origin.of(visit.request().getRemoteAddress());
        Path context = visit.person().context();
        CommandRun run =
                start(
                        visit.person().caller(),
                        invocation,
                        LONGEST,
                        (out, err) -> {
                            try (InServerCommandRunner sandbox =
                                    new InServerCommandRunner(invocation, context, typed)) {
                                int code = origin.during(() -> sandbox.run(out, err, json));
                                if (sandbox.isUnconfirmed()) {
                                    return CommandRun.State.UNCONFIRMED;
                                }
                                return sandbox.isAwaitingApproval()
                                        ? CommandRun.State.WAITING
                                        : CommandRun.State.of(code);
                            }
                        });
        run.await(json ? PATIENCE : QUICK);
        return run;
    }

    synchronized CommandRun start(
            Caller person, FilledCommandForm invocation, Duration longest, CommandRun.Work work) {
        List<CommandRun> running =
                runs.stream().filter(r -> r.state() == CommandRun.State.RUNNING).toList();
        long own = running.stream().filter(r -> r.isOf(person)).count();
        if (running.size() >= MOST_RUNNING || own >= MOST_RUNNING_EACH) {
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "This node runs "
                            + running.size()
                            + " commands already, "
                            + own
                            + " of them yours; nothing was done.",
                    "Wait for one, or stop one under All commands.");
        }
        runs.removeIf(asked ->
                asked.isOf(person)
                        && asked.state() == CommandRun.State.UNCONFIRMED
                        && asked.offer().equals(invocation.spec())); // superseded by this run
        makeRoom(person);
        CommandRun run = new CommandRun(person, invocation);
        runs.add(run);
        run.start(work);
        Thread.startVirtualThread(() -> watch(run, longest));
        return run;
    }

    private void makeRoom(Caller person) {
        int own = of(person).size();
        long chars = runs.stream().mapToLong(CommandRun::chars).sum();
        for (CommandRun old : List.copyOf(runs)) {
            if (old.state() != CommandRun.State.RUNNING
                    && (chars > MOST_CHARS
                            || runs.size() >= MOST_KEPT
                            || (old.isOf(person) && own >= MOST_KEPT_EACH))) {
                runs.remove(old);
                chars -= old.chars();
                own -= old.isOf(person) ? 1 : 0;
            }
        }
    }

    private void watch(CommandRun run, Duration longest) {
        for (Duration time = longest; run.await(time) == CommandRun.State.RUNNING; time = QUICK) {
            run.stop();
        }
        String id = run.id(); // the timer must not retain an evicted run
        CompletableFuture.delayedExecutor(KEPT.toSeconds(), TimeUnit.SECONDS)
                .execute(() -> forget(id));
    }

    private synchronized void forget(String id) {
        runs.removeIf(run -> run.id().equals(id));
    }

    /** Returns a user's runs, newest first. */
    public synchronized List<CommandRun> of(Caller person) {
        return runs.reversed().stream().filter(run -> run.isOf(person)).toList();
    }

    /** Returns the run named by the request's {@code run} field, if it is the user's own and still retained. */
    public Optional<CommandRun> named(ConsoleRequest visit) {
        return of(visit.person().caller()).stream()
                .filter(run -> run.id().equals(visit.field("run")))
                .findFirst();
    }

    @PreDestroy
    synchronized void stopAll() {
        runs.forEach(CommandRun::stop);
    }
}
