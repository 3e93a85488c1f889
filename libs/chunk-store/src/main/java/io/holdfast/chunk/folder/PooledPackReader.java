package io.holdfast.chunk.folder;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Positioned reads from packs, with a bounded number of open files. Thread-safe. An interrupt of a
 * reading thread closes a channel under all its readers: they open it again, and the interrupted one
 * finishes its read and stays interrupted.
 */
final class PooledPackReader implements Closeable {
    private static final int MAX_OPEN_FILES = 128;

    /** The JDK reads through a native buffer of this size, which each thread keeps, and which should fit the processor's cache. */
    private static final int READ_BYTES = 256 << 10;

    private final Path packsFolder;
    private final Map<Integer, FileChannel> channelsByPack = new LinkedHashMap<>(16, 0.75f, true);
    private boolean closed;

    PooledPackReader(Path packsFolder) {
        this.packsFolder = packsFolder;
    }

    Path path(int pack) {
        return packsFolder.resolve(PackFormat.packName(pack));
    }

    /** Fills {@code target} from {@code offset} on. @throws EOFException when the pack is shorter */
    void read(int pack, long offset, byte[] target) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                FileChannel channel = channel(pack);
                try {
                    DiskReadLimiter.runWithPermit(() -> readFully(channel, offset, ByteBuffer.wrap(target)));
                    return;
                } catch (ClosedChannelException e) {
                    interrupted |= Thread.interrupted();
                    evict(pack, channel);
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void readFully(FileChannel channel, long offset, ByteBuffer target) throws IOException {
        while (target.position() < target.capacity()) {
            target.limit(Math.min(target.capacity(), target.position() + READ_BYTES));
            if (channel.read(target, offset + target.position()) < 0) {
                throw new EOFException("ends before byte " + (offset + target.capacity()));
            }
        }
    }

    private synchronized FileChannel channel(int pack) throws IOException {
        if (closed) {
            throw new IOException("The store in " + packsFolder.getParent() + " is closed");
        }
        FileChannel channel = channelsByPack.get(pack);
        if (channel == null) {
            channel = FileChannel.open(path(pack), StandardOpenOption.READ);
            channelsByPack.put(pack, channel);
            if (channelsByPack.size() > MAX_OPEN_FILES) {
                Map.Entry<Integer, FileChannel> eldest =
                        channelsByPack.entrySet().iterator().next();
                channelsByPack.remove(eldest.getKey());
                eldest.getValue().close();
            }
        }
        return channel;
    }

    /** Closes a pack's channel, so that the next read opens the replaced file. */
    synchronized void reopen(int pack) throws IOException {
        FileChannel channel = channelsByPack.remove(pack);
        if (channel != null) {
            channel.close();
        }
    }

    private synchronized void evict(int pack, FileChannel channel) throws IOException {
        if (channelsByPack.remove(pack, channel)) {
            channel.close();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        reopenAll();
    }

    /** Closes all channels; each is reopened by its next read. */
    synchronized void reopenAll() throws IOException {
        for (FileChannel channel : channelsByPack.values()) {
            channel.close();
        }
        channelsByPack.clear();
    }
}
