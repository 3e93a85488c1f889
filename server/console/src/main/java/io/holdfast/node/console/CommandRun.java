package io.holdfast.node.console;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.ErrorView;
import io.holdfast.node.cli.CommandFormSpec;
import io.holdfast.node.cli.ExitCode;
import io.holdfast.node.cli.FilledCommandForm;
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

    /** The state of a run. */
    public enum State {
        /** It has not ended. */
        RUNNING("live", "running"),
        /** All of it. */
        DONE("good", "done"),
        /** Its output names what was left out, or what needs attention. */
        REMARKS("warn", "done, with warnings"),
        /** It has said what it would do, and stopped. */
        UNCONFIRMED("warn", "needs your confirmation"),
        /** Awaiting two-person approval. */
        WAITING("warn", "waits for a second person"),
        /** Certainly not done. */
        REFUSED("bad", "refused"),
        /** May have been done. */
        UNKNOWN("warn", "the outcome is not known"),
        /** Its output says how. */
        FAILED("bad", "failed");

        private final String tone;
        private final String words;

        State(String tone, String words) {
            this.tone = tone;
            this.words = words;
        }

        /** Its colour. */
        public String tone() {
            return tone;
        }

        /** For display. */
        public String words() {
            return words;
        }

        /** Whether its form is shown again. */
        public boolean asksAgain() {
            return this == UNCONFIRMED || this == REFUSED || this == FAILED;
        }

        static State of(int exitCode) {
            return switch (exitCode) {
                case ExitCode.DONE -> DONE;
                case ExitCode.NEEDS, ExitCode.INCOMPLETE -> REMARKS;
                case ExitCode.USAGE, ExitCode.REFUSED -> REFUSED;
                case ExitCode.UNKNOWN -> UNKNOWN;
                default -> FAILED;
            };
        }
    }

    /** What is run. It ends when its thread is interrupted. */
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
        this.command = invocation.offer();
        this.line = invocation.line();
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
            LOG.error("Command {} has failed in the console", command.words(), e);
            notes.println("The command could not be completed. The node's log has the details.");
        } finally {
            if (stopped && end != State.DONE) {
                notes.println(
                        "The command was stopped. Work that it started in the cluster continues.");
                end = State.UNKNOWN;
            }
            out.close();
            err.close();
            thread = null; // and with it the secrets
            state = end;
            ended.countDown();
        }
    }

    /** Does what Ctrl-C does. */
    public void stop() {
        stopped = true;
        Optional.ofNullable(thread).ifPresent(Thread::interrupt);
    }

    /** Waits until the run ends or the time is up, and returns its state. */
    public State await(Duration patience) {
        var _ = Uninterruptibles.awaitUninterruptibly(ended, patience);
        return state;
    }

    /** Who has other rights now is not shown what the old ones could see. */
    boolean isOf(Caller person) {
        return owner.id().equals(person.id()) && owner.rights().equals(person.rights());
    }

    int chars() {
        return out.length()
                + err.length()
                + line.length()
                + values.values().stream().mapToInt(String::length).sum();
    }

    /** Random. */
    public String id() {
        return id;
    }

    /** Which command. */
    public CommandFormSpec offer() {
        return command;
    }

    /** As for a shell. */
    public String line() {
        return line;
    }

    /** What was filled in. */
    public Map<String, String> values() {
        return values;
    }

    /** The current state. */
    public State state() {
        return state;
    }

    /** Its standard output. */
    public String result() {
        return out.toString();
    }

    /** Its messages, and its progress. */
    public String notes() {
        return err.toString();
    }

    /** Whether it has written more than is kept. */
    public boolean isCut() {
        return out.isCut() || err.isCut();
    }

    /** Its page, from which a button leads back to that path, unless that is empty. */
    public String address(String back) {
        return PageLinks.to(CommandRunner.path(command), "run", id, "back", back);
    }

    /**
     * What it has printed with {@code --json}.
     *
     * @throws ApiException with what it has said instead; UNKNOWN while it runs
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
            // Not with its message, which quotes the output.
        }
        throw new ApiException(
                ApiException.Kind.UNKNOWN,
                "Command " + command.words() + " has given no result so far.",
                "Look at it under All commands before you repeat it.");
    }
}
