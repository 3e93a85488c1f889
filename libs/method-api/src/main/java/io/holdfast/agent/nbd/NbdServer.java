package io.holdfast.agent.nbd;

import com.google.common.util.concurrent.Uninterruptibles;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredImage;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Serves the disks of a backup, read-only, to QEMU at a Unix socket. */
public final class NbdServer implements AutoCloseable {
    private static final int MAX_CACHED_BLOCKS = 48;
    private static final int READ_AHEAD_BLOCKS = 8;

    private final Path socket;
    private final Map<String, StoredImage> exports;
    private final JobMonitor progress;
    private final ServerSocketChannel listener;
    private final Thread acceptor;
    private final List<Thread> connections = new ArrayList<>();
    private final LinkedHashMap<Place, byte[]> cache = new LinkedHashMap<>(64, 0.75f, true);
    private volatile @Nullable IOException failure;
    private volatile boolean wasReached;

    private record Place(StoredImage disk, int block) {}

    /**
     * @param socket replaced if it exists
     * @param user the only one beside root who may connect; empty for the agent's
     * @param progress counts the fetched bytes
     */
    public NbdServer(Path socket, OptionalInt user, Map<String, StoredImage> exports, JobMonitor progress)
            throws IOException {
        this.socket = socket;
        this.exports = Map.copyOf(exports);
        this.progress = progress;
        Files.deleteIfExists(socket);
        this.listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            listener.bind(UnixDomainSocketAddress.of(socket));
            Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
            if (user.isPresent()) {
                Files.setAttribute(socket, "unix:uid", user.getAsInt(), LinkOption.NOFOLLOW_LINKS);
            }
        } catch (IOException e) {
            listener.close();
            throw new IOException("The agent cannot serve disks at " + socket + ": " + e.getMessage(), e);
        }
        this.acceptor = Thread.ofPlatform().daemon().name("nbd-accept").start(this::accept);
    }

    private void accept() {
        try {
            while (true) {
                SocketChannel channel = listener.accept();
                wasReached = true;
                connections.removeIf(thread -> !thread.isAlive());
                connections.add(Thread.ofPlatform()
                        .daemon()
                        .name("nbd-serve")
                        .start(new NbdConnection(channel, exports, this::block)));
            }
        } catch (IOException e) {
            failure = e;
        }
    }

    /** A guest reads much less than a block at a time, and a copy reads them in order. */
    private synchronized byte[] block(StoredImage disk, int block) throws IOException {
        byte[] cached = cache.get(new Place(disk, block));
        if (cached != null) {
            return cached;
        }
        int count = cache.containsKey(new Place(disk, block - 1)) ? READ_AHEAD_BLOCKS : 1;
        List<byte[]> fetched;
        try {
            int end = Math.min(block + count, disk.endOfRun(block));
            fetched = disk.read(IntStream.range(block, end).boxed().toList());
        } catch (IOException | RuntimeException e) {
            IOException cause = e instanceof IOException io ? io : new IOException(e);
            failure = Objects.requireNonNullElse(failure, cause);
            throw cause;
        }
        for (int i = 0; i < fetched.size(); i++) {
            cache.put(new Place(disk, block + i), fetched.get(i));
            progress.countRead(fetched.get(i).length);
        }
        while (cache.size() > MAX_CACHED_BLOCKS) {
            cache.pollFirstEntry();
        }
        return fetched.getFirst();
    }

    /** Whether anybody has connected. SELinux keeps QEMU from that by default. */
    public boolean wasReached() {
        return wasReached;
    }

    /** Throws the first failure to read the backup. QEMU has got an I/O error for it. */
    public void checkHealthy() throws IOException {
        IOException failed = failure;
        if (failed != null) {
            throw failed;
        }
    }

    /** Returns when no thread reads the backup any more. */
    @Override
    public void close() throws IOException {
        listener.close();
        Uninterruptibles.joinUninterruptibly(acceptor);
        connections.forEach(Thread::interrupt); // closes their channels
        connections.forEach(Uninterruptibles::joinUninterruptibly);
        Files.deleteIfExists(socket);
    }
}
