package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;

/** The undo log of one database restore. Closing an unfinished restore runs the undo actions in reverse order. */
final class RestoreUndoLog implements AutoCloseable {
    /** The reason given for refusing an untrusted dump. */
    static final String RUNS_AS_CODE =
            "A malicious dump can take over the server that loads it, with all its databases";

    /** The target flag that skips objects that cannot be created. */
    static final String SKIP_FAILED = "skip-failed";

    private final StoredDump dump;
    private final JobMonitor lasting;
    private final Deque<Undo> undos = new ArrayDeque<>();

    /** A step that runs even if the job was cancelled. */
    interface Step {
        void run(JobMonitor lasting) throws IOException;
    }

    private record Undo(String left, Step step, boolean always) {}

    RestoreUndoLog(StoredDump dump) {
        this.dump = dump;
        this.lasting = lasting(dump.monitor());
    }

    /**
     * Refuses an existing target unless the job may overwrite it.
     *
     * @param subject for example {@code Database orders}
     */
    static void requireFree(StoredDump dump, boolean exists, String what) throws JobFailed {
        if (exists && !dump.overwrite()) {
            throw JobFailed.refusal(
                    what
                            + " exists; nothing was restored. Name another one with --target, or replace it with --overwrite");
        }
    }

    static String told(StoredDump dump, boolean exists, String what) {
        return what + (dump.dryRun() ? " would be " : " is ") + (exists ? "replaced" : "restored");
    }

    /** Returns a note of the dump, checked to be safe for use in a command. */
    static String word(StoredDump dump, String key) throws JobFailed {
        return dump.note(key)
                .filter(value -> value.matches("[\\w.@=;-]{1,100}"))
                .orElseThrow(() ->
                        new JobFailed(
                                "This backup does not say its "
                                        + key
                                        + ": it is not a dump of this method"));
    }

    static String password() {
        byte[] random = new byte[24];
        new SecureRandom().nextBytes(random);
        return "Aa1-" + HexFormat.of().formatHex(random); // the prefix satisfies password policies
    }

    /** Returns a name unique to this job, within MySQL's limit of 32 characters for user names. */
    String name(String role) {
        return "holdfast_" + role + "_" + dump.job().toString().substring(24);
    }

    /** Returns a monitor with the same log and idle timeout that is never cancelled. */
    static JobMonitor lasting(JobMonitor monitor) {
        JobMonitor lasting = new JobMonitor((_, who, what) -> monitor.say(who, what));
        lasting.allowSilence(monitor.silence());
        return lasting;
    }

    /** Returns the monitor for steps that must not stop halfway. */
    JobMonitor lasting() {
        return lasting;
    }

    /**
     * Registers a step to run unless the restore commits.
     *
     * @param leftover describes what remains if the step fails
     */
    void unlessDone(String left, Step step) {
        undos.push(new Undo(left, step, false));
    }

    /** Like {@link #onFailure}, but the step always runs. */
    void atEnd(String left, Step step) {
        undos.push(new Undo(left, step, true));
    }

    /** Marks the restore as successful, which discards the {@link #onFailure} steps. */
    void done() {
        undos.removeIf(undo -> !undo.always());
    }

    @Override
    public void close() {
        for (Undo undo : undos) {
            try {
                undo.step().run(lasting);
            } catch (IOException e) {
                dump.monitor().warn(undo.left() + " is left behind: " + e.getMessage());
            }
        }
    }
}
