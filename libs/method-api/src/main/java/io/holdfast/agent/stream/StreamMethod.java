package io.holdfast.agent.stream;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import java.io.IOException;
import java.util.List;

/**
 * A method whose data is a few streams. Only such a method can be one of a client's several sources.
 *
 * <p>{@link #dump} and {@link #load} run while the node waits: they check the identifier, throw {@code RpcErrors.refused} when it is
 * wrong, and touch nothing.
 */
public interface StreamMethod extends Method {
    /** Prepares to read what the input names. */
    Dumper dump(Identifier input);

    /** Prepares to write what the output names. */
    Loader load(Identifier output);

    /** The reading of one source. */
    interface Dumper {
        /** Adds all streams. After an exception, none of them is kept. */
        void into(DumpWriter dump) throws IOException;
    }

    /** The writing of one target. */
    interface Loader {
        /**
         * Writes it; in a {@link StoredDump#dryRun} only checks. An exception fails the job.
         *
         * @return what was done, or would be, for display
         */
        String from(StoredDump stored) throws IOException;
    }

    /** A method's own parameters of an output, with those that a node adds to any. */
    static Parameters restoring(List<String> words, List<String> keys) {
        return new Parameters(words, keys)
                .and(
                        List.of("overwrite", "dry-run", "trusted", Source.THOUGH_REVOKED),
                        List.of("overwrite", "from", "without"));
    }

    /** The backup of a job's only source. */
    static Transfer transfer(Backup backup, Dumper dumper) {
        return StreamBackup.ofOne(backup, dumper);
    }

    @Override
    default Transfer source(Backup backup) {
        return transfer(backup, dump(backup.input()));
    }

    @Override
    default Transfer target(Restore restore) {
        return StoredDump.transfer(restore, load(restore.output()));
    }
}
