package io.holdfast.agent.stream;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * A method that stores its data as a few streams. Only such methods can be combined with other sources in one backup.
 *
 * <p>{@link #dump} and {@link #load} run while the node waits. They only validate the identifier, throwing {@code
 * RpcErrors.refused} if it is invalid.
 */
public interface StreamMethod extends Method {
    /** Validates a backup's input, and returns the dumper for that source. */
    Dumper dump(Identifier input);

    /** Like {@link #dump}, for a client that is backed up from snapshots. May return a {@link SnapshotDumper}. */
    default Dumper dumpSnapshot(Identifier input) {
        return dump(input);
    }

    /** Validates a restore's output, and returns the loader for that target. */
    Loader load(Identifier output);

    /** Returns the names that this machine has now, for the source {@code METHOD://*}, each with a lasting id. */
    default Map<String, String> discover() throws IOException {
        throw new IOException("Method " + name() + " cannot list its sources");
    }

    /** Dumps one source. */
    interface Dumper {
        /** Adds all streams. After an exception, none of them is kept. */
        void dumpTo(DumpWriter dump) throws IOException;

        /** Called before the job's snapshots are taken, if it has any. A failure is for {@link #dumpTo} to report. */
        default void prepare(JobMonitor monitor) {}
    }

    /** Dumps a snapshot that is taken together with those of the job's other sources; see {@link FromSnapshot}. */
    interface SnapshotDumper extends Dumper {
        void take(JobMonitor monitor) throws IOException;

        void remove() throws IOException;
    }

    /** Loads a dump into one target. */
    interface Loader {
        /**
         * Restores the dump or, in a {@link StoredDump#dryRun}, only checks that it can. An exception fails the job.
         *
         * @return a summary of what was or would be done, for display
         */
        String loadFrom(StoredDump stored) throws IOException;
    }

    /** Returns a method's own restore parameters plus the generic ones that a node may add. */
    static Parameters restoreParameters(List<String> words, List<String> keys) {
        return new Parameters(words, keys)
                .and(
                        List.of("overwrite", "dry-run", "trusted", Source.THOUGH_REVOKED),
                        List.of("overwrite", "from", "without"));
    }

    /** The backup of a job's only source. */
    static Transfer transfer(Backup backup, Dumper dumper) {
        return StreamBackup.ofOne(backup, dumper);
    }

    /** The restore of a dump. */
    static Transfer transfer(Restore restore, Loader loader) {
        return StoredDump.transfer(restore, loader);
    }

    @Override
    default boolean savesFirst() {
        return true; // by StoredDump.requireSaved
    }

    @Override
    default Transfer source(Backup backup) {
        return transfer(backup, backup.order().getSnapshot() ? dumpSnapshot(backup.input()) : dump(backup.input()));
    }

    @Override
    default Transfer target(Restore restore) {
        return transfer(restore, load(restore.output()));
    }
}
