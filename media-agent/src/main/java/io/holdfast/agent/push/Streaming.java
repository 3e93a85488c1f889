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
     * Writes the backup stream. Identical data must produce identical bytes.
     *
     * @param parameters the source's parameters that the manifest declares, as {@code word} or {@code key:value}
     */
    void backup(String location, List<String> parameters, OutputStream stream) throws Exception;

    /**
     * Restores from the stream, which must be read to its end.
     *
     * @param overwrite whether existing data may be replaced
     */
    void restore(String location, List<String> parameters, boolean overwrite, InputStream stream) throws Exception;
}
