package io.holdfast.replication.site;

import io.grpc.Channel;
import io.holdfast.modeswitch.SiteAck;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Epoch;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this member's applied index to each lineage's leader. A {@link RaftHostEventListener} with one virtual thread, which sends only
 * the newest index, reconnects after failures, and resends every {@link #REPEAT} as a heartbeat.
 *
 * <p>It keeps the promise: once {@link #gate} has returned, nothing of a lower epoch is acknowledged.
 */
public final class SiteAckSender implements RaftHostEventListener, AutoCloseable {
    /** How often the last index is resent. */
    public static final Duration REPEAT = Duration.ofSeconds(1);

    /** The resend interval once the log has been idle for half a minute. A new index is still sent immediately. */
    public static final Duration SELDOM = Duration.ofSeconds(4);

    private static final Logger LOG = LoggerFactory.getLogger(SiteAckSender.class);
    private static final long RETRY_MILLIS = 200;
    private static final Duration STILL = Duration.ofSeconds(30);

    private final String nodeId;
    private final UUID incarnation;
    private final Function<UUID, Optional<Channel>> leaderChannel;
    private final Consumer<SiteRpcHandler.AckAnswer> answers;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition news = lock.newCondition();
    private final Map<UUID, Progress> lineages = new HashMap<>();
    private final Thread thread;
    private Epoch promise;
    private boolean closed;
    private long appliedNanos = System.nanoTime();

    private static final class Progress {
        Epoch epoch = ClusterState.NO_EPOCH;
        long index = -1;
        boolean fresh;
        SiteRpcClient.@Nullable AckStream stream;
        @Nullable Channel channel;
    }

    /**
     * Starts sending.
     *
     * @param promise this member's durable promise
     * @param leaderChannel returns the channel to the site port of a lineage's leader; empty if no leader is known, or this
     *     node leads. Called before each send, so it must be fast
     * @param replyListener receives the leaders' replies; must be fast
     */
    public SiteAckSender(
            String nodeId,
            UUID incarnation,
            Epoch promise,
            Function<UUID, Optional<Channel>> leaderChannel,
            Consumer<SiteRpcHandler.AckAnswer> answers) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.promise = promise;
        this.leaderChannel = leaderChannel;
        this.answers = answers;
        this.thread = Thread.ofVirtual().name("site-ack-" + nodeId).start(this::run);
    }

    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        lock.lock();
        try {
            Progress progress = lineages.computeIfAbsent(lineage, l -> new Progress());
            progress.epoch = state.epoch();
            progress.index = index;
            appliedNanos = System.nanoTime();
            progress.fresh = true;
            news.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Resends at once to the new leader. */
    @Override
    public void leaderChanged(UUID lineage, Optional<String> node, long term) {
        lock.lock();
        try {
            lineages.values().forEach(p -> p.fresh = true);
            news.signal();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Closes the gate: when this returns, nothing of an epoch below {@code epoch} is sent any more.
     * Call it after the promise is durable, and before it is answered.
     */
    public void gate(Epoch epoch) {
        lock.lock();
        try {
            if (epoch.compareTo(promise) > 0) {
                promise = epoch;
            }
        } finally {
            lock.unlock();
        }
    }

    /** Forgets a lineage that was closed here. */
    public void forget(UUID lineage) {
        lock.lock();
        try {
            Progress progress = lineages.remove(lineage);
            if (progress != null) {
                drop(progress);
            }
        } finally {
            lock.unlock();
        }
    }

    private void run() {
        lock.lock();
        try {
            long pause = REPEAT.toMillis();
            while (!closed) {
                if (lineages.values().stream().noneMatch(p -> p.fresh) || pause == RETRY_MILLIS) {
                    boolean woken = news.await(pause, TimeUnit.MILLISECONDS);
                    if (!woken) {
                        lineages.values().forEach(p -> p.fresh = true);
                    }
                }
                boolean still = System.nanoTime() - appliedNanos > STILL.toNanos();
                pause = (still ? SELDOM : REPEAT).toMillis();
                for (Map.Entry<UUID, Progress> lineage : lineages.entrySet()) {
                    if (!closed && lineage.getValue().fresh && !send(lineage)) {
                        pause = RETRY_MILLIS;
                    }
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("{}: the sender of site acknowledgements ends", nodeId);
        } finally {
            lineages.values().forEach(SiteAckSender::drop);
            lock.unlock();
        }
    }

    /** Sends under the lock, so that the gate is exact. @return false to try again soon */
    private boolean send(Map.Entry<UUID, Progress> lineage) {
        Progress progress = lineage.getValue();
        progress.fresh = false;
        if (progress.epoch.n() == 0 || progress.epoch.compareTo(promise) < 0) {
            drop(progress);
            return true;
        }
        Optional<Channel> to = leaderChannel.apply(lineage.getKey());
        if (to.isEmpty()) {
            drop(progress);
            return true;
        }
        try {
            SiteRpcClient.AckStream stream = progress.stream;
            if (stream == null || !Objects.equals(progress.channel, to.get())) {
                drop(progress);
                stream = open(to.get(), progress);
            }
            stream.send(
                    new SiteAck(
                            lineage.getKey(),
                            progress.epoch,
                            progress.index,
                            nodeId,
                            incarnation,
                            promise));
            return true;
        } catch (RuntimeException e) {
            LOG.debug("{}: an acknowledgement was not sent", nodeId, e);
            drop(progress);
            progress.fresh = true;
            return false;
        }
    }

    /** The state that a stream shares with its callbacks. Guarded by {@code lock}. */
    private static final class StreamState {
        SiteRpcClient.@Nullable AckStream opened;
        boolean ended;
    }

    private SiteRpcClient.AckStream open(Channel channel, Progress progress) {
        // The stream's end is reported on another thread, possibly after a newer stream was opened,
        // or before this one is recorded: a refused connection ends it at once.
        StreamState life = new StreamState();
        SiteRpcClient.AckStream stream =
                new SiteRpcClient(channel, REPEAT).acks(answers, e -> broken(progress, life, e));
        life.opened = stream;
        if (!life.ended) {
            progress.channel = channel;
            progress.stream = stream;
        }
        return stream;
    }

    private void broken(Progress progress, StreamState life, Throwable cause) {
        LOG.debug("{}: a stream of acknowledgements ended", nodeId, cause);
        lock.lock();
        try {
            life.ended = true;
            if (life.opened != null && Objects.equals(progress.stream, life.opened)) {
                progress.stream = null;
                progress.channel = null;
            }
        } finally {
            lock.unlock();
        }
    }

    private static void drop(Progress progress) {
        SiteRpcClient.AckStream stream = progress.stream;
        progress.stream = null;
        progress.channel = null;
        if (stream != null) {
            try {
                stream.close();
            } catch (RuntimeException e) {
                LOG.debug("closing a stream of acknowledgements failed", e);
            }
        }
    }

    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
            news.signal();
        } finally {
            lock.unlock();
        }
        thread.interrupt();
    }
}
