package io.holdfast.agent.stream;

import java.io.IOException;

/** A disk that is being backed up. Ranges are asked for in ascending order. */
public interface BlockSource {
    /** Returns the disk's size in bytes. */
    long size();

    /** False only if the range is known to read as zeros. */
    boolean mayHaveData(long offset, int length) throws IOException;

    /** Returns false only if the range is known to be unchanged since the base backup. */
    boolean mayHaveChanged(long offset, int length) throws IOException;

    /** Reads exactly this range to the start of {@code into}. */
    void read(long offset, byte[] into, int length) throws IOException;
}
