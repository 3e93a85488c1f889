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
    /** Why no server gets a stranger's dump. */
    static final String RUNS_AS_CODE =
            "A malicious dump can take over the server that loads it, with all its databases";

    /** The word in a target that restores a database without the objects that cannot be created. */
    static final String SKIP_FAILED = "skip-failed";

    private final StoredDump dump;
    private final JobMonitor lasting;
    private final Deque<Undo> undos = new ArrayDeque<>();

    /** Work that is done also after the job was cancelled. */
    interface Step {
        void run(JobMonitor lasting) throws IOException;
    }

    private record Undo(String left, Step step, boolean always) {}

    RestoreUndoLog(StoredDump dump) {
        this.dump = dump;
        this.lasting = lasting(dump.monitor());
    }

    /**
     * Refuses to replace what the order does not say to replace.
     *
     * @param what as {@code Database orders}
     */
    static void requireFree(StoredDump dump, boolean exists, String what) throws JobFailed {
        if (exists && !dump.overwrite()) {
            throw JobFailed.refusal(
                    what
                            + " exists; nothing was restored. Name another one with --target, or replace it with --overwrite");
        }
    }

    /** What a restore says at its end, or its dry run. */
    static String told(StoredDump dump, boolean exists, String what) {
        return what + (dump.dryRun() ? " would be " : " is ") + (exists ? "replaced" : "restored");
    }

    /** A note of the dump that becomes part of a command, and so must be a plain word. */
    static String word(StoredDump dump, String key) throws JobFailed {
        return dump.note(key)
                .filter(value -> value.matches("[\\w.@=;-]{1,100}"))
                .orElseThrow(() ->
                        new JobFailed(
                                "This backup does not say its "
                                        + key
                                        + ": it is not a dump of this method"));
    }

    /** A password for a user that lives as long as one restore. */
    static String password() {
        byte[] random = new byte[24];
        new SecureRandom().nextBytes(random);
        return "Aa1-" + HexFormat.of().formatHex(random); // as rules for passwords want it
    }

    /** A name that only this job uses; MySQL allows a user 32 letters. */
    String name(String role) {
        return "holdfast_" + role + "_" + dump.job().toString().substring(24);
    }

    /** One that logs and waits as {@code monitor} does, and that no cancel reaches. */
    static JobMonitor lasting(JobMonitor monitor) {
        JobMonitor lasting = new JobMonitor((_, who, what) -> monitor.say(who, what));
        lasting.allowSilence(monitor.silence());
        return lasting;
    }

    /** A monitor that no cancel reaches: for what must not stop half-way. */
    JobMonitor lasting() {
        return lasting;
    }

    /** @param left what stays behind when the step fails */
    void unlessDone(String left, Step step) {
        undos.push(new Undo(left, step, false));
    }

    /** As {@link #unlessDone}, however the restore ends. */
    void atEnd(String left, Step step) {
        undos.push(new Undo(left, step, true));
    }

    /** The target is whole, and stays. */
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
