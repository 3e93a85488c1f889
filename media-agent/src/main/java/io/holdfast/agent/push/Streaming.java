package io.holdfast.agent.push;

import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/**
 * The Java form of the stream contract, implemented by a vendor's package. Each job makes one instance, by the public constructor
 * without arguments, in a JVM of its own in the sandbox. What it prints goes to the job's log. An exception fails the job.
 */
public interface Streaming {
    /**
     * Writes the stream of a backup: the same bytes for the same data.
     *
     * @param parameters those of the manifest that the source has, as {@code word} or {@code key:value}
     */
    void backup(String location, List<String> parameters, OutputStream stream) throws Exception;

    /**
     * Reads the stream again, to its end.
     *
     * @param overwrite whether what exists may be replaced
     */
    void restore(String location, List<String> parameters, boolean overwrite, InputStream stream)
            throws Exception;
}
