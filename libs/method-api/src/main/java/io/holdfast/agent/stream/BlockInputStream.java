package io.holdfast.agent.stream;

import java.io.IOException;
import java.io.InputStream;

/** An input stream whose content is produced block by block. Not thread-safe. */
public abstract class BlockInputStream extends InputStream {
    /** Returned by {@link #nextBlock} at the end of the stream. */
    protected static final byte[] END = {};

    private byte[] block = END;
    private int position;
    private boolean ended;

    protected BlockInputStream() {}

    /** Returns the next block, or an empty array at the end, after which it is not called again. */
    protected abstract byte[] nextBlock() throws IOException;

    private boolean hasMore() throws IOException {
        if (position == block.length && !ended) {
            block = nextBlock();
            position = 0;
            ended = block.length == 0;
        }
        return !ended;
    }

    @Override
    public int read() throws IOException {
        return hasMore() ? block[position++] & 0xff : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!hasMore()) {
            return -1;
        }
        int count = Math.min(length, block.length - position);
        System.arraycopy(block, position, into, offset, count);
        position += count;
        return count;
    }
}
