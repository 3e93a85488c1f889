package io.holdfast.chunk.folder;

import io.holdfast.chunk.bucket.Bucket;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.function.Supplier;

/** A vault's pack on the node's disk, as the content of an upload. Its parts are streamed, so they take no heap. Thread-safe. */
final class SpooledPack implements Bucket.Content, Closeable {
    private static final int BUFFER_BYTES = 128 << 10;

    private final RandomAccessFile file;
    private final VaultWriter.Throttle throttle;

    SpooledPack(Path spool, VaultWriter.Throttle throttle) throws IOException {
        this.file = new RandomAccessFile(spool.toFile(), "r");
        this.throttle = throttle;
    }

    @Override
    public void read(long offset, byte[] target) throws IOException {
        throttle.beforeSending(target.length);
        read(offset, target, 0, target.length);
    }

    private synchronized void read(long offset, byte[] target, int from, int length) throws IOException {
        file.seek(offset);
        file.readFully(target, from, length);
    }

    @Override
    public Supplier<InputStream> partStreams(long offset, long sizeBytes) throws IOException {
        int length = Bucket.partLength(offset, sizeBytes);
        throttle.beforeSending(length);
        return () -> new BufferedInputStream(new Range(offset, offset + length), BUFFER_BYTES);
    }

    private final class Range extends InputStream {
        private final long end;
        private long position;

        Range(long start, long end) {
            this.position = start;
            this.end = end;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int from, int length) throws IOException {
            if (position == end) {
                return -1;
            }
            int count = (int) Math.min(length, end - position);
            SpooledPack.this.read(position, target, from, count);
            position += count;
            return count;
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
