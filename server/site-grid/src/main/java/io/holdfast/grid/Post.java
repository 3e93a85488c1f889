package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocket;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.plugin.extensions.communication.Message;
import org.apache.ignite.spi.IgniteSpiAdapter;
import org.apache.ignite.spi.IgniteSpiContext;
import org.apache.ignite.spi.IgniteSpiException;
import org.apache.ignite.spi.IgniteSpiMultipleInstancesSupport;
import org.apache.ignite.spi.communication.CommunicationListener;
import org.apache.ignite.spi.communication.CommunicationSpi;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ignite's communication SPI over the {@link GridListener}'s connections, since the built-in one needs its own port. There is
 * one connection for each direction: it begins with the ids of both nodes, the receiver says one byte, and then come messages, each
 * behind its length. Nothing is sent twice: a node that loses its way to another that stays in the grid has failed. Thread-safe.
 */
@IgniteSpiMultipleInstancesSupport(true)
final class Post extends IgniteSpiAdapter implements CommunicationSpi<Message> {
    private static final Logger LOG = LoggerFactory.getLogger(Post.class);
    private static final int PORT = ComputeGrid.PORT + 1;
    private static final int MOST_BYTES = 2 * ComputeGrid.MAX_BYTES;
    private static final int MOST_QUEUED_BYTES = 4 * MOST_BYTES;
    private static final int WAIT_MILLIS = 5_000;

    /** Longer than the grid needs to see that a node has come, or is gone. */
    private static final Duration NEWS = Duration.ofSeconds(20);

    private final GridListener ports;
    private final Supplier<? extends Map<String, String>> hosts;
    private final Consumer<String> failed;
    private final Map<UUID, Link> ways = new ConcurrentHashMap<>();
    private volatile @Nullable CommunicationListener<Message> listener;
    private volatile boolean ready;
    private volatile boolean stopped;

    Post(
            GridListener ports,
            Supplier<? extends Map<String, String>> hosts,
            Consumer<String> failed) {
        this.ports = ports;
        this.hosts = hosts;
        this.failed = failed;
    }

    @Override
    public void spiStart(@Nullable String name) {
        try {
            var _ = ports.listen(PORT, this::receive);
        } catch (IOException e) {
            throw new IgniteSpiException(e);
        }
    }

    @Override
    protected void onContextInitialized0(IgniteSpiContext context) {
        ready = true;
    }

    @Override
    public void spiStop() {
        stopped = true;
    }

    @Override
    public void setListener(@Nullable CommunicationListener<Message> newListener) {
        listener = newListener;
    }

    private boolean inGrid(UUID node) {
        return ready && !stopped && getSpiContext().node(node) != null;
    }

    /** Whether it comes true within {@link #NEWS}, and before this node stops. */
    private boolean soon(BooleanSupplier wish) {
        for (long end = System.nanoTime() + NEWS.toNanos(); !wish.getAsBoolean(); ) {
            if (stopped || System.nanoTime() - end > 0 || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
        }
        return true;
    }

    @Override
    public void sendMessage(ClusterNode to, Message message) {
        if (!soon(() -> ready) || !inGrid(to.id())) {
            throw new IgniteSpiException("Storage " + to.consistentId() + " is not in the grid");
        }
        byte[] bytes = letters().write(message);
        Link way = ways.computeIfAbsent(to.id(), _ -> new Link(to).start());
        if (bytes.length > MOST_BYTES || !way.room.tryAcquire(bytes.length)) {
            throw new IgniteSpiException("Too much waits for storage " + to.consistentId());
        }
        way.queue.add(bytes);
    }

    private IgniteMessageCodec letters() {
        return new IgniteMessageCodec(getSpiContext().messageFactory());
    }

    private void receive(SSLSocket socket) {
        try (socket) {
            socket.setSoTimeout(WAIT_MILLIS);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            UUID from = new UUID(in.readLong(), in.readLong());
            UUID to = new UUID(in.readLong(), in.readLong());
            // Ignite drops the messages of a node of which it has not heard yet.
            if (!soon(() -> inGrid(from)) || !to.equals(getSpiContext().localNode().id())) {
                return;
            }
            socket.getOutputStream().write(1);
            while (inGrid(from)) {
                int length = ByteBuffer.wrap(take(in, Integer.BYTES, from)).getInt();
                if (length < Message.DIRECT_TYPE_SIZE || length > MOST_BYTES) {
                    throw new IOException("No message has " + length + " bytes");
                }
                Message message = letters().read(take(in, length, from));
                CommunicationListener<Message> ignite = listener;
                if (ignite != null) {
                    ignite.onMessage(from, message, () -> {});
                }
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("A member's connection has ended", e);
        }
    }

    /** Waits for as long as the sender is in the grid. */
    private byte[] take(DataInputStream in, int length, UUID from) throws IOException {
        byte[] bytes = new byte[length];
        for (int have = 0; have < length; ) {
            try {
                int more = in.read(bytes, have, length - have);
                if (more < 0) {
                    throw new IOException("The sender has closed it");
                }
                have += more;
            } catch (SocketTimeoutException e) {
                if (!inGrid(from)) {
                    throw e;
                }
            }
        }
        return bytes;
    }

    /** To one node, for as long as that is in the grid. */
    private final class Link {
        private final UUID to;
        private final String member;
        private final BlockingQueue<byte[]> queue = new LinkedBlockingQueue<>();
        private final Semaphore room = new Semaphore(MOST_QUEUED_BYTES);

        Link(ClusterNode node) {
            to = node.id();
            member = node.consistentId().toString();
        }

        Link start() {
            Thread.startVirtualThread(this::run);
            return this;
        }

        private void run() {
            try (SSLSocket socket = connect()) {
                var out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
                while (inGrid(to)) {
                    byte[] bytes = queue.poll(1, TimeUnit.SECONDS);
                    if (bytes != null) {
                        out.writeInt(bytes.length);
                        out.write(bytes);
                        out.flush();
                        room.release(bytes.length);
                    }
                }
            } catch (IOException | InterruptedException | RuntimeException e) {
                if (!soon(() -> !inGrid(to))) {
                    failed.accept(
                            "storage "
                                    + member
                                    + " is not reached at port "
                                    + PORT
                                    + ": "
                                    + e.getMessage());
                }
            } finally {
                ways.remove(to);
            }
        }

        private SSLSocket connect() throws IOException, InterruptedException {
            for (long end = System.nanoTime() + NEWS.toNanos(); ; Thread.sleep(500)) {
                try {
                    return introduce();
                } catch (IOException e) {
                    if (!inGrid(to) || System.nanoTime() - end > 0) {
                        throw e;
                    }
                }
            }
        }

        private SSLSocket introduce() throws IOException {
            String host = hosts.get().get(member);
            if (host == null) {
                throw new IOException("it is not a member");
            }
            ByteBuffer ids = ByteBuffer.allocate(4 * Long.BYTES);
            for (UUID id : new UUID[] {getSpiContext().localNode().id(), to}) {
                ids.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
            }
            SSLSocket socket = ports.dial(host, PORT, WAIT_MILLIS);
            try {
                socket.getOutputStream().write(ids.array());
                if (socket.getInputStream().read() < 0) {
                    throw new IOException("it does not know this node");
                }
                return socket;
            } catch (IOException e) {
                GridListener.shut(socket);
                throw e;
            }
        }
    }

    // Ignite's metrics go nowhere, so nothing is counted.

    @Override
    public int getSentMessagesCount() {
        return 0;
    }

    @Override
    public long getSentBytesCount() {
        return 0;
    }

    @Override
    public int getReceivedMessagesCount() {
        return 0;
    }

    @Override
    public long getReceivedBytesCount() {
        return 0;
    }

    @Override
    public int getOutboundMessagesQueueSize() {
        return 0;
    }

    @Override
    public void resetMetrics() {}
}
