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
    static final int MAX_RUNNING = 8;
    static final int MAX_RUNNING_PER_USER = 3;
    static final int MAX_RETAINED_PER_USER = 10;
    private static final int MAX_RETAINED = 200;
    private static final int MAX_RETAINED_CHARS = 8 << 20;
    private static final Duration RUN_TIMEOUT = Duration.ofHours(1);
    private static final Duration OUTPUT_TTL = Duration.ofMinutes(30);

    /** Most commands end within this time, so their page need not be loaded twice. */
    private static final Duration PAGE_WAIT = Duration.ofSeconds(3);

    private static final Duration JSON_TIMEOUT = Duration.ofMinutes(1);

    /** Running and retained runs, oldest first. Guarded by {@code this}. */
    private final List<CommandRun> runs = new ArrayList<>();

    public static String formPath(CommandFormSpec command) {
        return "/do/" + command.commandName().replace(' ', '/');
    }

    /** Whether the named command is offered to the user. The node still authorizes each of its calls. */
    public static boolean canRun(ConsoleRequest request, String commandName) {
        return CommandFormSpec.find(commandName)
                .filter(o -> o.isAvailableTo(request.rights()))
                .isPresent();
    }

    /** Throws a forbidden error unless the user may run the command. */
    public static void requirePermission(ConsoleRequest request, CommandFormSpec command) {
        if (!canRun(request, command.commandName())) {
            throw ApiException.forbidden(
                    "As %s you may not %s."
                            .formatted(
                                    request.rights().title(),
                                    command.permission().deed()),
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
    public HttpResponse<?> runAndRedirect(
            ConsoleRequest request, FilledCommandForm invocation, String confirmation, String returnPath) {
        return request.redirect(run(request, invocation, confirmation, false).url(returnPath));
    }

    /**
     * Runs a short command with {@code --json}, and returns the parsed output.
     *
     * @throws ApiException the error that the command printed
     */
    public <T> T runForJson(ConsoleRequest request, FilledCommandForm invocation, String confirmation, Class<T> type) {
        return run(request, invocation, confirmation, true).parseJson(type);
    }

    /**
     * Starts a command, and waits a few seconds for it to end; with {@code json}, a minute.
     *
     * @throws ApiException if it is not started: the user lacks the right, a value is invalid, or too many commands are running
     */
    public CommandRun run(ConsoleRequest request, FilledCommandForm invocation, String confirmation, boolean json) {
        requirePermission(request, invocation.spec());
        invocation.validate();
        Origin origin = request.origin();
        Path context = request.user().contextFile();
        CommandRun run = start(request.user().caller(), invocation, RUN_TIMEOUT, (out, err) -> {
            try (InServerCommandRunner sandbox = new InServerCommandRunner(invocation, context, confirmation)) {
                int code = origin.during(() -> sandbox.run(out, err, json));
                if (sandbox.isUnconfirmed()) {
                    return CommandRun.State.UNCONFIRMED;
                }
                return sandbox.isAwaitingApproval() ? CommandRun.State.WAITING : CommandRun.State.of(code);
            }
        });
        run.await(json ? JSON_TIMEOUT : PAGE_WAIT);
        return run;
    }

    synchronized CommandRun start(Caller user, FilledCommandForm invocation, Duration timeout, CommandRun.Work work) {
        List<CommandRun> running =
                runs.stream().filter(r -> r.state() == CommandRun.State.RUNNING).toList();
        long own = running.stream().filter(r -> r.isOwnedBy(user)).count();
        if (running.size() >= MAX_RUNNING || own >= MAX_RUNNING_PER_USER) {
            throw ApiException.unavailable(
                    "This node runs %s commands already, %s of them yours; nothing was done."
                            .formatted(running.size(), own),
                    "Wait for one, or stop one under All commands.");
        }
        runs.removeIf(earlier -> earlier.isOwnedBy(user)
                && earlier.state() == CommandRun.State.UNCONFIRMED
                && earlier.spec().equals(invocation.spec())); // superseded by this run
        evictOldRuns(user);
        CommandRun run = new CommandRun(user, invocation);
        runs.add(run);
        run.startInBackground(work);
        Thread.startVirtualThread(() -> enforceTimeouts(run, timeout));
        return run;
    }

    private void evictOldRuns(Caller user) {
        int own = runsOf(user).size();
        long chars = runs.stream().mapToLong(CommandRun::retainedChars).sum();
        for (CommandRun old : List.copyOf(runs)) {
            if (old.state() != CommandRun.State.RUNNING
                    && (chars > MAX_RETAINED_CHARS
                            || runs.size() >= MAX_RETAINED
                            || (old.isOwnedBy(user) && own >= MAX_RETAINED_PER_USER))) {
                runs.remove(old);
                chars -= old.retainedChars();
                own -= old.isOwnedBy(user) ? 1 : 0;
            }
        }
    }

    private void enforceTimeouts(CommandRun run, Duration timeout) {
        for (Duration time = timeout; run.await(time) == CommandRun.State.RUNNING; time = PAGE_WAIT) {
            run.stop();
        }
        String id = run.id(); // the timer must not retain an evicted run
        CompletableFuture.delayedExecutor(OUTPUT_TTL.toSeconds(), TimeUnit.SECONDS)
                .execute(() -> removeRun(id));
    }

    private synchronized void removeRun(String id) {
        runs.removeIf(run -> run.id().equals(id));
    }

    /** Returns a user's runs, newest first. */
    public synchronized List<CommandRun> runsOf(Caller user) {
        return runs.reversed().stream().filter(run -> run.isOwnedBy(user)).toList();
    }

    /** Returns the run named by the request's {@code run} field, if it is the user's own and still retained. */
    public Optional<CommandRun> findRequestedRun(ConsoleRequest request) {
        return runsOf(request.user().caller()).stream()
                .filter(run -> run.id().equals(request.field("run")))
                .findFirst();
    }

    @PreDestroy
    synchronized void stopAll() {
        runs.forEach(CommandRun::stop);
    }
}
