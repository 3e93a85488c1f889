package io.holdfast.importers.foreign;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.List;

/** The content of one file, from a stream that holds many. Fails when that stream ends early. */
final class EntryContent extends BulkInputStream {
    private final InputStream in;
    private final long size;
    private final List<Long> extents;
    private int extentIndex;
    private long position;

    EntryContent(InputStream in, long size) {
        this(in, size, List.of(0L, size));
    }

    /** @param extents offset and length of each range that the stream holds, in order; the rest reads as zeros */
    EntryContent(InputStream in, long size, List<Long> extents) {
        this.in = in;
        this.size = size;
        this.extents = extents;
    }

    @Override
    int readSome(byte[] buffer, int offset, int length) throws IOException {
        if (position == size) {
            return -1;
        }
        while (extentIndex < extents.size() && position >= extentEnd()) {
            extentIndex += 2;
        }
        long hole = (extentIndex < extents.size() ? extents.get(extentIndex) : size) - position;
        int count;
        if (hole > 0) {
            count = (int) Math.min(length, hole);
            Arrays.fill(buffer, offset, offset + count, (byte) 0);
        } else {
            count = in.read(buffer, offset, (int) Math.min(length, extentEnd() - position));
            if (count < 0) {
                throw new EOFException("the archive is truncated");
            }
        }
        position += count;
        return count;
    }

    private long extentEnd() {
        return extents.get(extentIndex) + extents.get(extentIndex + 1);
    }
}
