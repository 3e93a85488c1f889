package io.holdfast.node.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.ErrorView;
import io.holdfast.node.cli.forms.CommandFormSpec;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.client.ApiJson;
import io.holdfast.web.page.PageLinks;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running or finished command of a console user. Retains no entered secrets. Thread-safe. */
public final class CommandRun {
    private static final int MAX_STDOUT_CHARS = 4 << 20;
    private static final int MAX_STDERR_CHARS = 1 << 20;

    public enum State {
        RUNNING("live", "running"),
        DONE("good", "done"),
        /** Done with warnings: the output names what was left out or needs attention. */
        REMARKS("warn", "done, with warnings"),
        /** The command printed what it would do, and stopped for confirmation. */
        UNCONFIRMED("warn", "needs your confirmation"),
        /** Awaiting two-person approval. */
        WAITING("warn", "waits for a second person"),
        /** The command was refused, and changed nothing. */
        REFUSED("bad", "refused"),
        /** The command may or may not have taken effect. */
        UNKNOWN("warn", "the outcome is not known"),
        FAILED("bad", "failed");

        private final String tone;
        private final String label;

        State(String tone, String label) {
            this.tone = tone;
            this.label = label;
        }

        public String tone() {
            return tone;
        }

        public String label() {
            return label;
        }

        /** Whether the command's form is shown again in this state. */
        public boolean showsFormAgain() {
            return this == UNCONFIRMED || this == REFUSED || this == FAILED;
        }

        static State of(int exitCode) {
            return switch (exitCode) {
                case ExitCode.DONE -> DONE;
                case ExitCode.NEEDS_ATTENTION, ExitCode.INCOMPLETE -> REMARKS;
                case ExitCode.USAGE, ExitCode.REFUSED -> REFUSED;
                case ExitCode.UNKNOWN -> UNKNOWN;
                default -> FAILED;
            };
        }
    }

    /** The body of a run. Must end when its thread is interrupted. */
    interface Work {
        State run(PrintWriter out, PrintWriter err) throws IOException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(CommandRun.class);

    private final String id = UUID.randomUUID().toString();
    private final Caller owner;
    private final CommandFormSpec spec;
    private final String commandLine;
    private final Map<String, String> formValues;
    private final CommandTranscript out = new CommandTranscript(MAX_STDOUT_CHARS);
    private final CommandTranscript err = new CommandTranscript(MAX_STDERR_CHARS);
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile State state = State.RUNNING;
    private volatile boolean stopped;
    private volatile @Nullable Thread thread;

    CommandRun(Caller owner, FilledCommandForm invocation) {
        this.owner = owner;
        this.spec = invocation.spec();
        this.commandLine = invocation.shellCommand();
        this.formValues = invocation.values();
    }

    void startInBackground(Work work) {
        Thread worker = Thread.ofVirtual().name("console-command").unstarted(() -> perform(work));
        thread = worker;
        worker.start();
    }

    private void perform(Work work) {
        State end = State.UNKNOWN;
        PrintWriter stderr = new PrintWriter(err);
        try {
            end = work.run(new PrintWriter(out), stderr);
        } catch (IOException | RuntimeException e) {
            LOG.error("Command {} has failed in the console", spec.commandName(), e);
            stderr.println("The command could not be completed. The node's log has the details.");
        } finally {
            if (stopped && end != State.DONE) {
                stderr.println("The command was stopped. Work that it started in the cluster continues.");
                end = State.UNKNOWN;
            }
            out.close();
            err.close();
            thread = null; // releases the secrets that the thread references
            state = end;
            ended.countDown();
        }
    }

    /** Interrupts the command, as Ctrl-C does. */
    public void stop() {
        stopped = true;
        Optional.ofNullable(thread).ifPresent(Thread::interrupt);
    }

    /** Waits until the run ends or the time is up, and returns its state. */
    public State await(Duration timeout) {
        var _ = Uninterruptibles.awaitUninterruptibly(ended, timeout);
        return state;
    }

    /** Whether the user started this run with the same rights as now: output must not outlive the right to see it. */
    boolean isOwnedBy(Caller user) {
        return owner.id().equals(user.id()) && owner.rights().equals(user.rights());
    }

    int retainedChars() {
        return out.length()
                + err.length()
                + commandLine.length()
                + formValues.values().stream().mapToInt(String::length).sum();
    }

    public String id() {
        return id;
    }

    public CommandFormSpec spec() {
        return spec;
    }

    public String commandLine() {
        return commandLine;
    }

    public Map<String, String> formValues() {
        return formValues;
    }

    public State state() {
        return state;
    }

    public String stdout() {
        return out.toString();
    }

    /** Returns the command's messages and progress. */
    public String stderr() {
        return err.toString();
    }

    public boolean isTruncated() {
        return out.isTruncated() || err.isTruncated();
    }

    /** Returns the URL of this run's page, which has a button to {@code returnPath} unless that is empty. */
    public String url(String returnPath) {
        return PageLinks.to(CommandRunner.formPath(spec), "run", id, "back", returnPath);
    }

    /**
     * Parses the output of a command that ran with {@code --json}.
     *
     * @throws ApiException the error that the command printed; UNKNOWN while it runs
     */
    public <T> T parseJson(Class<T> type) {
        State now = state;
        try {
            if (now != State.RUNNING && !stdout().isBlank()) {
                JsonNode json = (JsonNode) ApiJson.read(stdout(), JsonNode.class);
                if (now != State.DONE && json.has("error")) {
                    throw new ApiException((ErrorView) ApiJson.read(stdout(), ErrorView.class), null);
                }
                return type.cast(ApiJson.read(stdout(), type));
            }
        } catch (JsonProcessingException _) {
            // The parser's message is dropped, because it quotes the output.
        }
        throw ApiException.unknown(
                "Command " + spec.commandName() + " has given no result so far.",
                "Look at it under All commands before you repeat it.");
    }
}
