package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.standard.EndReason;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.UUID;

/** The undo log of one database restore. Closing an unfinished restore runs the undo actions in reverse order. */
final class RestoreUndoLog implements AutoCloseable {
    /** The reason given for refusing an untrusted dump. */
    static final String UNTRUSTED_DUMP_MESSAGE =
            "A malicious dump can take over the server that loads it, with all its databases";

    /** The target flag that skips objects that cannot be created. */
    static final String SKIP_FAILED = "skip-failed";

    private final StoredDump dump;
    private final JobMonitor uncancellable;
    private final Deque<Undo> undos = new ArrayDeque<>();

    /** A step that runs even if the job was cancelled. */
    interface Step {
        void run(JobMonitor uncancellable) throws IOException;
    }

    private record Undo(String leftover, Step step, boolean always) {}

    RestoreUndoLog(StoredDump dump) {
        this.dump = dump;
        this.uncancellable = uncancellableMonitor(dump.monitor());
    }

    /**
     * Refuses an existing target unless the job may overwrite it, and it is saved.
     *
     * @param subject for example {@code Database orders}
     */
    static void checkOverwrite(StoredDump dump, boolean exists, String subject) throws JobFailed {
        if (exists && !dump.overwrite()) {
            throw JobFailed.refusal(subject
                    + " exists; nothing was restored. Name another one with --target, or replace it with --overwrite");
        }
        if (exists) {
            dump.requireSaved();
        }
    }

    /** Refuses now if the undo copy of an existing target could not be made. */
    static void checkDumpProgram(StoredDump dump, boolean exists, ExternalProgram program) throws JobFailed {
        if (exists && dump.overwrite() && dump.isUndoable()) {
            try {
                var _ = program.executable();
            } catch (JobFailed e) {
                throw JobFailed.refusal(
                        e.getMessage()
                                + ", so the target cannot be saved; nothing was restored. Install it, or give the target up with --no-undo");
            }
        }
    }

    static JobFailed serverDown(DatabaseConnectionConfig server, String error) {
        return new JobFailed(
                EndReason.SERVER_DOWN,
                "The database server does not answer; nothing was restored. Start it, or correct %s. %s"
                        .formatted(server.file(), error));
    }

    static String outcomeMessage(StoredDump dump, boolean exists, String subject) {
        return subject + (dump.dryRun() ? " would be " : " is ") + (exists ? "replaced" : "restored");
    }

    /** Returns a note of the dump, checked to be safe for use in a command. */
    static String requireSafeNote(StoredDump dump, String key) throws JobFailed {
        return dump.note(key)
                .filter(value -> value.matches("[\\w.@=;-]{1,100}"))
                .orElseThrow(() -> new JobFailed(
                        "This backup does not say its %s: it is not a dump of this method".formatted(key)));
    }

    static String randomPassword() {
        byte[] random = new byte[24];
        new SecureRandom().nextBytes(random);
        return "Aa1-" + HexFormat.of().formatHex(random); // the prefix satisfies password policies
    }

    /** Returns a name unique to this job, within MySQL's limit of 32 characters for user names. */
    String temporaryName(String role) {
        return temporaryName(role, dump.job());
    }

    static String temporaryName(String role, UUID job) {
        return "holdfast_" + role + "_" + job.toString().substring(24);
    }

    /** Returns a monitor with the same log and idle timeout that is never cancelled. */
    static JobMonitor uncancellableMonitor(JobMonitor monitor) {
        JobMonitor uncancellable = new JobMonitor((_, who, what) -> monitor.say(who, what));
        uncancellable.allowSilence(monitor.silence());
        return uncancellable;
    }

    /** Returns the monitor for steps that must not stop halfway. */
    JobMonitor uncancellableMonitor() {
        return uncancellable;
    }

    /**
     * Registers a step to run unless the restore commits.
     *
     * @param leftover describes what remains if the step fails
     */
    void onFailure(String leftover, Step step) {
        undos.push(new Undo(leftover, step, false));
    }

    /** Like {@link #onFailure}, but the step always runs. */
    void onClose(String leftover, Step step) {
        undos.push(new Undo(leftover, step, true));
    }

    /** Marks the restore as successful, which discards the {@link #onFailure} steps. */
    void commit() {
        undos.removeIf(undo -> !undo.always());
    }

    @Override
    public void close() {
        for (Undo undo : undos) {
            try {
                undo.step().run(uncancellable);
            } catch (IOException e) {
                dump.monitor().warn(undo.leftover() + " is left behind: " + e.getMessage());
            }
        }
    }
}
