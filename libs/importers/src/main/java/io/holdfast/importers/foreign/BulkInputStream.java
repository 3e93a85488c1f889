package io.holdfast.importers.foreign;

import java.io.IOException;
import java.io.InputStream;

/** A stream whose reads and skips all go through one method. */
abstract class BulkInputStream extends InputStream {
    /** As {@link #read(byte[], int, int)}, with a positive length. */
    abstract int readSome(byte[] buffer, int offset, int length) throws IOException;

    @Override
    public final int read(byte[] buffer, int offset, int length) throws IOException {
        return length == 0 ? 0 : readSome(buffer, offset, length);
    }

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return readSome(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
}
