package io.holdfast.agent.stream;

import java.io.IOException;

/** A disk that is being restored. */
public interface BlockSink {
    /** Writes the first {@code length} bytes of {@code from} at the disk offset. */
    void write(long offset, byte[] from, int length) throws IOException;

    /** Makes a range read as zeros. A new image needs to do nothing. */
    default void zero(long offset, long length) throws IOException {}
}
