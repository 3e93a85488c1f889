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
 * the newest index, reconnects after failures, and resends every {@link #RESEND_INTERVAL} as a heartbeat.
 *
 * <p>It keeps the promise: once {@link #closeGateBelow} has returned, nothing of a lower epoch is acknowledged.
 */
public final class SiteAckSender implements RaftHostEventListener, AutoCloseable {
    /** How often the last index is resent. */
    public static final Duration RESEND_INTERVAL = Duration.ofSeconds(1);

    /** The resend interval once the log has been idle for half a minute. A new index is still sent immediately. */
    public static final Duration IDLE_RESEND_INTERVAL = Duration.ofSeconds(4);

    private static final Logger LOG = LoggerFactory.getLogger(SiteAckSender.class);
    private static final long RETRY_MILLIS = 200;
    private static final Duration IDLE_THRESHOLD = Duration.ofSeconds(30);

    private final String nodeId;
    private final UUID incarnation;
    private final Function<UUID, Optional<Channel>> leaderChannel;
    private final Consumer<SiteRpcHandler.AckAnswer> replyListener;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition ackPending = lock.newCondition();
    private final Map<UUID, Progress> progressByLineage = new HashMap<>();
    private final Thread thread;
    private Epoch promise;
    private boolean closed;
    private long lastAppliedNanos = System.nanoTime();

    private static final class Progress {
        Epoch epoch = ClusterState.NO_EPOCH;
        long index = -1;
        boolean needsSend;
        SiteRpcClient.@Nullable AckStream stream;

        @Nullable
        Channel channel;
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
            Consumer<SiteRpcHandler.AckAnswer> replyListener) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.promise = promise;
        this.leaderChannel = leaderChannel;
        this.replyListener = replyListener;
        this.thread = Thread.ofVirtual().name("site-ack-" + nodeId).start(this::run);
    }

    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        lock.lock();
        try {
            Progress progress = progressByLineage.computeIfAbsent(lineage, l -> new Progress());
            progress.epoch = state.epoch();
            progress.index = index;
            lastAppliedNanos = System.nanoTime();
            progress.needsSend = true;
            ackPending.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Resends at once to the new leader. */
    @Override
    public void leaderChanged(UUID lineage, Optional<String> node, long term) {
        lock.lock();
        try {
            progressByLineage.values().forEach(p -> p.needsSend = true);
            ackPending.signal();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Closes the gate: when this returns, nothing of an epoch below {@code epoch} is sent any more.
     * Call it after the promise is durable, and before it is answered.
     */
    public void closeGateBelow(Epoch epoch) {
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
            Progress progress = progressByLineage.remove(lineage);
            if (progress != null) {
                closeStream(progress);
            }
        } finally {
            lock.unlock();
        }
    }

    private void run() {
        lock.lock();
        try {
            long pause = RESEND_INTERVAL.toMillis();
            while (!closed) {
                if (progressByLineage.values().stream().noneMatch(p -> p.needsSend) || pause == RETRY_MILLIS) {
                    boolean woken = ackPending.await(pause, TimeUnit.MILLISECONDS);
                    if (!woken) {
                        progressByLineage.values().forEach(p -> p.needsSend = true);
                    }
                }
                boolean idle = System.nanoTime() - lastAppliedNanos > IDLE_THRESHOLD.toNanos();
                pause = (idle ? IDLE_RESEND_INTERVAL : RESEND_INTERVAL).toMillis();
                for (Map.Entry<UUID, Progress> lineage : progressByLineage.entrySet()) {
                    if (!closed && lineage.getValue().needsSend && !send(lineage)) {
                        pause = RETRY_MILLIS;
                    }
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("{}: the sender of site acknowledgements ends", nodeId);
        } finally {
            progressByLineage.values().forEach(SiteAckSender::closeStream);
            lock.unlock();
        }
    }

    /** Sends under the lock, so that the gate is exact. @return false to try again soon */
    private boolean send(Map.Entry<UUID, Progress> lineage) {
        Progress progress = lineage.getValue();
        progress.needsSend = false;
        if (progress.epoch.n() == 0 || progress.epoch.compareTo(promise) < 0) {
            closeStream(progress);
            return true;
        }
        Optional<Channel> to = leaderChannel.apply(lineage.getKey());
        if (to.isEmpty()) {
            closeStream(progress);
            return true;
        }
        try {
            SiteRpcClient.AckStream stream = progress.stream;
            if (stream == null || !Objects.equals(progress.channel, to.get())) {
                closeStream(progress);
                stream = openStream(to.get(), progress);
            }
            stream.send(new SiteAck(lineage.getKey(), progress.epoch, progress.index, nodeId, incarnation, promise));
            return true;
        } catch (RuntimeException e) {
            LOG.debug("{}: an acknowledgement was not sent", nodeId, e);
            closeStream(progress);
            progress.needsSend = true;
            return false;
        }
    }

    /** The state that a stream shares with its callbacks. Guarded by {@code lock}. */
    private static final class StreamState {
        SiteRpcClient.@Nullable AckStream opened;
        boolean ended;
    }

    private SiteRpcClient.AckStream openStream(Channel channel, Progress progress) {
        // The stream's end is reported on another thread, possibly after a newer stream was opened,
        // or before this one is recorded: a refused connection ends it at once.
        StreamState streamState = new StreamState();
        SiteRpcClient.AckStream stream = new SiteRpcClient(channel, RESEND_INTERVAL)
                .openAckStream(replyListener, e -> onStreamEnded(progress, streamState, e));
        streamState.opened = stream;
        if (!streamState.ended) {
            progress.channel = channel;
            progress.stream = stream;
        }
        return stream;
    }

    private void onStreamEnded(Progress progress, StreamState streamState, Throwable cause) {
        LOG.debug("{}: a stream of acknowledgements ended", nodeId, cause);
        lock.lock();
        try {
            streamState.ended = true;
            if (streamState.opened != null && Objects.equals(progress.stream, streamState.opened)) {
                progress.stream = null;
                progress.channel = null;
            }
        } finally {
            lock.unlock();
        }
    }

    private static void closeStream(Progress progress) {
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
            ackPending.signal();
        } finally {
            lock.unlock();
        }
        thread.interrupt();
    }
}
