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
    private static final int RESULT_CHARS = 4 << 20;
    private static final int NOTE_CHARS = 1 << 20;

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
        private final String words;

        State(String tone, String words) {
            this.tone = tone;
            this.words = words;
        }

        public String tone() {
            return tone;
        }

        public String words() {
            return words;
        }

        /** Whether the command's form is shown again in this state. */
        public boolean asksAgain() {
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
    private final CommandFormSpec command;
    private final String line;
    private final Map<String, String> values;
    private final CommandTranscript out = new CommandTranscript(RESULT_CHARS);
    private final CommandTranscript err = new CommandTranscript(NOTE_CHARS);
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile State state = State.RUNNING;
    private volatile boolean stopped;
    private volatile @Nullable Thread thread;

    CommandRun(Caller owner, FilledCommandForm invocation) {
        this.owner = owner;
        this.command = invocation.spec();
        this.line = invocation.shellCommand();
        this.values = invocation.values();
    }

    void start(Work work) {
        Thread worker = Thread.ofVirtual().name("console-command").unstarted(() -> perform(work));
        thread = worker;
        worker.start();
    }

    private void perform(Work work) {
        State end = State.UNKNOWN;
        PrintWriter notes = new PrintWriter(err);
        try {
            end = work.run(new PrintWriter(out), notes);
        } catch (IOException | RuntimeException e) {
            LOG.error("Command {} has failed in the console", command.commandName(), e);
            notes.println("The command could not be completed. The node's log has the details.");
        } finally {
            if (stopped && end != State.DONE) {
                notes.println(
                        "The command was stopped. Work that it started in the cluster continues.");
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
    public State await(Duration patience) {
        var _ = Uninterruptibles.awaitUninterruptibly(ended, patience);
        return state;
    }

    /** Whether the user started this run with the same rights as now: output must not outlive the right to see it. */
    boolean isOf(Caller person) {
        return owner.id().equals(person.id()) && owner.rights().equals(person.rights());
    }

    int chars() {
        return out.length()
                + err.length()
                + line.length()
                + values.values().stream().mapToInt(String::length).sum();
    }

    public String id() {
        return id;
    }

    public CommandFormSpec offer() {
        return command;
    }

    public String line() {
        return line;
    }

    public Map<String, String> values() {
        return values;
    }

    public State state() {
        return state;
    }

    public String result() {
        return out.toString();
    }

    /** Returns the command's messages and progress. */
    public String notes() {
        return err.toString();
    }

    public boolean isCut() {
        return out.isCut() || err.isCut();
    }

    /** Returns the URL of this run's page, which has a button to {@code returnPath} unless that is empty. */
    public String address(String back) {
        return PageLinks.to(CommandRunner.path(command), "run", id, "back", back);
    }

    /**
     * Parses the output of a command that ran with {@code --json}.
     *
     * @throws ApiException the error that the command printed; UNKNOWN while it runs
     */
    public <T> T json(Class<T> type) {
        State now = state;
        try {
            if (now != State.RUNNING && !result().isBlank()) {
                JsonNode json = (JsonNode) ApiJson.read(result(), JsonNode.class);
                if (now != State.DONE && json.has("error")) {
                    throw new ApiException(
                            (ErrorView) ApiJson.read(result(), ErrorView.class), null);
                }
                return type.cast(ApiJson.read(result(), type));
            }
        } catch (JsonProcessingException _) {
            // The parser's message is dropped, because it quotes the output.
        }
        throw new ApiException(
                ApiException.Kind.UNKNOWN,
                "Command " + command.commandName() + " has given no result so far.",
                "Look at it under All commands before you repeat it.");
    }
}
