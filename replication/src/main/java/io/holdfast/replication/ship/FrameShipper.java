package io.holdfast.replication.ship;

import io.grpc.Context;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.Epoch;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.storage.client.StoreStatus;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the frames of a local store to a peer's storage, in log order, while jobs still run.
 *
 * <p>A dedicated thread tails the durable log. It offers ids in batches and sends those that the peer lacks. At each PIECE frame it
 * waits until all earlier frames are durable at the peer, then commits; the peer verifies the manifest and is sent whatever it
 * reports missing. The peer's answer is authoritative; the cursor only saves offers. A new incarnation of the peer's store is
 * shipped from the start. An attacker with the peer's certificate could temporarily claim that nothing is missing or that the epoch
 * is higher, so {@linkplain ShipPriorities#expected expected} pieces and the epoch are rechecked.
 *
 * <p>Every frame is verified when it is read. A damaged one is named in {@link #status}, does not hold
 * up others, and keeps the pieces that need it unshipped; both are tried again later, because a store
 * may be healed. After a failure the shipper reconnects, with bounded pauses; a higher epoch at the
 * peer stops it until {@code epoch} has reached that.
 *
 * <p>All methods are thread-safe.
 *
 * <p>Longer than 700 lines because every wait of a connection, for the log, for free space or for the rate limit, uses the lock and the
 * condition by which pausing and closing end it.
 */
public final class FrameShipper implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(FrameShipper.class);
    private static final Duration IDLE_HEARTBEAT_INTERVAL = Duration.ofSeconds(30);
    private static final Duration CURSOR_SAVE_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_RETRY_FACTOR = 60;

    /** The limit of {@link PoolReturnWait} as a multiple of the retry interval: by default, a minute. */
    private static final int POOL_RETURN_FACTOR = 6;

    /** How long to wait for a small batch to grow, unless it already has {@link #MIN_BATCH_BYTES}. */
    private static final Duration BATCH_LINGER = Duration.ofMillis(20);

    private static final long MIN_BATCH_BYTES = 2 << 20;

    /** A backlog counts as long above this multiple of the in-flight limit: by default, a gigabyte. */
    private static final int LONG_BACKLOG_FACTOR = 32;

    /** The rate of a shipper that is not limited. */
    public static final long NO_LIMIT = Long.MAX_VALUE;

    /** How often a throttled shipper checks for a changed rate limit. */
    private static final Duration RATE_POLL_INTERVAL = Duration.ofMillis(250);

    /** The priority of a piece when the peer lacks space for all. */
    public enum Claim {
        FIRST,

        /** Sent only when no {@link #FIRST} piece can be. */
        LAST,

        /** No priority: shipped in log order. */
        NONE
    }

    private final ChunkStore localStore;
    private final String peerName;
    private final Supplier<Epoch> epoch;
    private final Path cursorFolder;
    private final ShipOptions options;
    private final ShipPriorities priorities;
    private final InstantSource clock;
    private final StorageTarget client;
    private final ShipProgressTracker tracker = new ShipProgressTracker();
    private final CatchUpMeter catchUpMeter = new CatchUpMeter();

    private volatile long bytesPerSecond = NO_LIMIT;
    private final LongSupplier nanoClock;
    private final SendPacer pacer;
    private final ShipFlowMeter flowMeter;

    /** The log position at the start of the flow meter's window. Guarded by {@link #flowMeter}. */
    private LogPosition measuredFrom = LogPosition.START;

    private final PriorityShipper priorityShipper;
    private final PeerSpaceBudgets spaceBudgets;
    private final BackgroundCommitter committer;
    private final Context.CancellableContext rpcContext = Context.ROOT.withCancellation();
    private final Thread thread;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition wakeup = lock.newCondition();
    private boolean closed;
    private boolean paused;
    private volatile boolean idleMode;
    private long signalCount;
    private boolean connected;
    private String lastError = "";
    private @Nullable Epoch requiredEpoch;
    private long staleSinceNanos;
    private @Nullable UUID peerIncarnation;
    private @Nullable Instant lastContact;

    // Confined to the shipping thread.
    private final PoolReturnWait poolReturnWait;
    private @Nullable ShipCursor cursor;
    private LogPosition savedPosition = LogPosition.START;
    private long savedAtNanos = System.nanoTime();
    private long backoffMillis;
    private long retryMillis;
    private long retryAtNanos;
    private int lastProblemCount;

    /**
     * Creates a shipper without starting it.
     *
     * @param peerName the peer's address, for display
     * @param peer a storage or a pool; the caller keeps ownership of its channels
     * @param epoch supplies this site's epoch for every call
     * @param clock gives the time of the last contact
     * @param nanoClock schedules log-order and priority shipping, and measures rates
     */
    public FrameShipper(
            ChunkStore localStore,
            String peerName,
            StorageTarget peer,
            Supplier<Epoch> epoch,
            Path cursorFolder,
            ShipOptions options,
            ShipPriorities priorities,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.localStore = localStore;
        this.peerName = peerName;
        this.epoch = epoch;
        this.cursorFolder = cursorFolder;
        this.options = options;
        this.priorities = priorities;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.pacer = new SendPacer(nanoClock.getAsLong());
        this.flowMeter = new ShipFlowMeter(nanoClock.getAsLong());
        this.priorityShipper = new PriorityShipper(
                localStore, priorities.expected(), priorities.claims(), options.retryInterval(), nanoClock);
        this.spaceBudgets = new PeerSpaceBudgets(options.retryInterval(), System::nanoTime);
        this.poolReturnWait = new PoolReturnWait(options.retryInterval().multipliedBy(POOL_RETURN_FACTOR));

        this.committer = peer instanceof PoolClient
                ? BackgroundCommitter.forPool(options.retryInterval(), System::nanoTime)
                : BackgroundCommitter.forSingleStore();
        this.client = peer;
        this.thread =
                Thread.ofPlatform().daemon().name("ship-to-" + peerName).unstarted(() -> rpcContext.run(this::run));
    }

    public FrameShipper start() {
        thread.start();
        return this;
    }

    /** Stops sending after the frames in progress. */
    public void pause() {
        updateAndSignal(() -> paused = true);
    }

    /** Sets idle mode, in which the log and the peer are polled rarely. Wakes the shipper. */
    public void setIdle(boolean idle) {
        updateAndSignal(() -> idleMode = idle);
    }

    public void resume() {
        updateAndSignal(() -> paused = false);
    }

    /** Sets the limit in bytes of chunks and manifests per second; {@link #NO_LIMIT} removes it. */
    public void setRateLimit(long rate) {
        bytesPerSecond = rate;
    }

    /** The replication state and lag. */
    public ShipStatus status() {
        LogPosition position = tracker.position();
        LogPosition end = localStore.durableEnd();
        ChunkStore.LogRange lag = lag(position, end);
        lock.lock();
        try {
            return new ShipStatus(
                    state(lag.frames()),
                    peerName,
                    localStore.incarnation(),
                    Optional.ofNullable(peerIncarnation),
                    position,
                    end,
                    lag.frames(),
                    lag.bytes(),
                    tracker.framesMoved(),
                    tracker.bytesMoved(),
                    tracker.piecesCommitted(),
                    catchUpMeter.current(),
                    Optional.ofNullable(lastContact),
                    lastError.isEmpty() ? spaceBudgets.waitReason() : lastError,
                    tracker.damageList(),
                    tracker.unshippedList());
        } finally {
            lock.unlock();
        }
    }

    /** The report for other nodes. Its cost is independent of the backlog. */
    public ShipReport report() {
        return ShipReport.of(catchUpMeter.current(), tracker.damageList());
    }

    /** The backlog and the speed, which is measured between calls. */
    public ShipFlow flow() {
        synchronized (flowMeter) {
            LogPosition position = tracker.position();
            ShipFlowMeter.Sample sample = new ShipFlowMeter.Sample(
                    nanoClock.getAsLong(),
                    isShipping(),
                    lag(position, localStore.durableEnd()).bytes(),
                    lag(measuredFrom, position).bytes(),
                    tracker.bytesMoved());
            if (flowMeter.add(sample)) {
                measuredFrom = position;
            }
            return flowMeter.flow(sample);
        }
    }

    private boolean isShipping() {
        lock.lock();
        try {
            return state(1) == ShipStatus.State.SHIPPING;
        } finally {
            lock.unlock();
        }
    }

    private ChunkStore.LogRange lag(LogPosition from, LogPosition end) {
        try {
            return localStore.measureRange(from, end);
        } catch (IOException e) {
            log.warn("The lag to {} is not known: {}", peerName, e.getMessage());
            return new ChunkStore.LogRange(0, 0);
        }
    }

    private ShipStatus.State state(long lagFrames) {
        if (closed) {
            return ShipStatus.State.CLOSED;
        }
        if (paused) {
            return ShipStatus.State.PAUSED;
        }
        if (requiredEpoch != null) {
            return ShipStatus.State.STALE_EPOCH;
        }
        if (!connected) {
            return ShipStatus.State.CONNECTING;
        }
        return lagFrames == 0 ? ShipStatus.State.CAUGHT_UP : ShipStatus.State.SHIPPING;
    }

    /** Stops, and cancels calls in progress. Closes neither the local store nor the channel. */
    @Override
    public void close() {
        updateAndSignal(() -> closed = true);
        rpcContext.cancel(null);
        if (thread.isAlive() && !thread.equals(Thread.currentThread())) {
            try {
                thread.join(Duration.ofSeconds(10));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void updateAndSignal(Runnable update) {
        lock.lock();
        try {
            update.run();
            signalCount++;
            wakeup.signalAll();
        } finally {
            lock.unlock();
        }
    }

    // Shipping thread

    private void run() {
        while (!isClosed()) {
            try {
                if (mayShip()) {
                    runSession();
                }
            } catch (RemoteException.Refused e) {
                backOffAfter(e);
                if (e.isStaleEpoch()) {
                    Epoch own = epoch.get();
                    // Do not wait for an implausible epoch.
                    Epoch max = e.maxEpoch().filter(m -> m.mayFollow(own)).orElse(own);
                    updateAndSignal(() -> {
                        requiredEpoch = max;
                        staleSinceNanos = System.nanoTime();
                    });
                }
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                // Off-heap memory may be exhausted briefly, which does not end the process.
                backOffAfter(e);
            }
        }
        saveCursor(true);
    }

    private boolean isClosed() {
        lock.lock();
        try {
            return closed;
        } finally {
            lock.unlock();
        }
    }

    /** Returns false, after a short wait, while shipping is paused or this site's epoch is stale. */
    private boolean mayShip() {
        Epoch now = epoch.get();
        lock.lock();
        try {
            if (closed || paused) {
                awaitSignal(options.pollInterval());
                return false;
            }
            if (requiredEpoch != null) {
                if (now.compareTo(requiredEpoch) < 0
                        && System.nanoTime() - staleSinceNanos
                                < options.retryInterval().toNanos()) {
                    awaitSignal(options.pollInterval());
                    return false;
                }
                requiredEpoch = null;
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    private void backOffAfter(Throwable e) {
        if (isClosed()) {
            return;
        }
        String message = ErrorText.of(e);
        lock.lock();
        try {
            connected = false;
            boolean news = !message.equals(lastError);
            lastError = message;
            if (news) {
                log.warn("Shipping to {} failed; will retry: {}", peerName, message);
            }
            backoffMillis = Math.min(
                    Math.max(options.initialBackoff().toMillis(), backoffMillis * 2),
                    options.maxBackoff().toMillis());
            long until = System.nanoTime() + Duration.ofMillis(backoffMillis).toNanos();
            for (long left = until - System.nanoTime(); left > 0 && !closed; left = until - System.nanoTime()) {
                awaitSignal(Duration.ofNanos(left));
            }
        } finally {
            lock.unlock();
        }
    }

    /** Waits for a signal; the caller holds {@code lock}. The thread is never interrupted, since that would close file channels. */
    private void awaitSignal(Duration timeout) {
        try {
            long seen = signalCount;
            for (long nanos = timeout.toNanos(); signalCount == seen && nanos > 0; ) {
                nanos = wakeup.awaitNanos(nanos);
            }
        } catch (InterruptedException e) {
            closed = true;
            Thread.currentThread().interrupt();
        }
    }

    /** Ships over one session until it fails or gets too old, or the shipper is paused or closed. */
    private void runSession() throws IOException {
        StorageSession session = openSession();
        onPeerContact(session.storeIncarnation());
        tracker.onReconnect();
        LogPosition end = localStore.durableEnd();
        ChunkStore.LogRange lag = lag(tracker.resumePosition(), end);
        catchUpMeter.begin(tracker.resumePosition(), end, lag.frames(), lag.bytes());
        // Pool members use one stream each; otherwise they would together take too many of the
        // peer's streams.
        try (StorageClient.PutStream putStream =
                localStore.poolMembership().isPooled() ? client.put(session) : client.putUnordered(session)) {
            Run run = new Run(session, putStream);
            run.loop();
            putStream.finish();
            tracker.recordDurable(putStream.durableSequence());
        } finally {
            saveCursor(true);
            committer.runAfterCommits(session, () -> closeSession(session));
        }
    }

    private StorageSession openSession() throws RemoteException {
        StorageSession session;
        try {
            session = client.openReplicationSession(UUID.randomUUID());
        } catch (RemoteException e) {
            poolReturnWait.recordOutage();
            throw e;
        }
        Set<String> absent = new TreeSet<>(client.absentMembers(session));
        if (poolReturnWait.shouldWait(absent.isEmpty(), nanoClock.getAsLong())) {
            closeSession(session);
            throw new RemoteException.Unavailable(
                    "Waits for %s, since the pool has only just returned".formatted(String.join(", ", absent)), null);
        }
        return session;
    }

    /**
     * Closes a session, because a peer limits their number and a pool member with one cannot leave. Runs on its own thread,
     * which {@link #close} neither cancels nor awaits, since the peer may be unreachable.
     */
    private void closeSession(StorageSession session) {
        Thread.startVirtualThread(() -> {
            try {
                client.closeSession(session);
            } catch (IOException e) {
                log.debug("Session {} stays open at {}: {}", session, peerName, e.getMessage());
            }
        });
    }

    /** Records an answer from the peer. If its store has a new incarnation, switches to the cursor for that one. */
    private void onPeerContact(UUID incarnation) {
        boolean other;
        lock.lock();
        try {
            other = !incarnation.equals(peerIncarnation);
            peerIncarnation = incarnation;
            lastContact = clock.instant();
            connected = true;
        } finally {
            lock.unlock();
        }
        if (other) {
            cursor = ShipCursor.of(cursorFolder, localStore.incarnation(), incarnation);
            LogPosition from = cursor.load();
            if (from.compareTo(localStore.durableEnd()) > 0) {
                log.warn(
                        "The cursor to {} is at {}, beyond the end {} of the local log; beginning from the start",
                        peerName,
                        from,
                        localStore.durableEnd());
                from = LogPosition.START;
            }
            savedPosition = from;
            tracker.reset(from);
            catchUpMeter.reset();
            priorityShipper.reset();
            lastProblemCount = 0;
            log.info("Shipping to {}, store {}, from {}", peerName, incarnation, from);
        }
    }

    /** Called when frames became durable at the peer or nothing is left to send. A mere reconnect does not clear an error. */
    private void clearError() {
        lock.lock();
        try {
            lastError = "";
            backoffMillis = 0;
        } finally {
            lock.unlock();
        }
    }

    private void saveCursor(boolean force) {
        ShipCursor to = cursor;
        LogPosition floor = tracker.floor();
        if (to == null
                || floor.equals(savedPosition)
                || !force && System.nanoTime() - savedAtNanos < CURSOR_SAVE_INTERVAL.toNanos()) {
            return;
        }
        try {
            to.save(floor);
            savedPosition = floor;
        } catch (IOException e) {
            log.warn("The cursor to {} could not be saved: {}", peerName, e.getMessage());
        }
        savedAtNanos = System.nanoTime();
    }

    /** One connection, which decides when its {@link FrameSender} sends, waits and retries. */
    private final class Run implements FrameSender.Connection {
        private final StorageSession session;
        private final StorageClient.PutStream putStream;
        private final FrameSender sender;
        private long lastContactNanos = System.nanoTime();
        private final long openedAtNanos = lastContactNanos;
        private long lastExpectedCheckNanos = lastContactNanos;
        private long durableSequence;
        private long lastProgressNanos = nanoClock.getAsLong();
        private boolean throttled;

        Run(StorageSession session, StorageClient.PutStream putStream) {
            this.session = session;
            this.putStream = putStream;
            this.sender = new FrameSender(
                    localStore, peerName, client, tracker, catchUpMeter, priorityShipper, spaceBudgets, this);
        }

        @Override
        public StorageSession session() {
            return session;
        }

        @Override
        public Optional<List<ChunkId>> commit(byte[] frame) throws IOException {
            return committer.commit(PieceHeader.parse(frame), session, commitCall(frame));
        }

        @Override
        public Set<ChunkId> commitTogether(List<PieceHeader> pieces) throws IOException {
            return committer.commitTogether(pieces, session, piece -> commitCall(piece.frame()));
        }

        private Callable<List<ChunkId>> commitCall(byte[] frame) {
            return () -> (client instanceof PoolClient pool
                            ? pool.commitWithoutFailover(session, frame)
                            : client.commitPiece(session, frame))
                    .missing();
        }

        @Override
        public boolean shouldSkip(ChunkId piece) {
            return priorities.skipped().test(piece);
        }

        @Override
        public boolean mayBeFlood(long bytes) {
            return bytes > LONG_BACKLOG_FACTOR * options.inFlightBytes()
                    && priorities.recentlyRevoked().getAsBoolean();
        }

        @Override
        public StorageClient.PutStream putStream() {
            return putStream;
        }

        void loop() throws IOException {
            boolean waited = false;
            sender.retry();
            while (isRunning() && !isSessionExpired()) {
                List<ChunkStore.TailEntry> batch = localStore.tail(sender.nextPosition(), options.batchFrames());
                if (batch.isEmpty()) {
                    idle();
                } else if (waited || isBatchReady(batch)) {
                    waited = false;
                    if (!sender.ship(batch)) {
                        shipPriorityOnly();
                    }
                } else {
                    waited = true;
                    waitUnlessStopped(BATCH_LINGER);
                }
                recordProgress();
            }
        }

        private boolean isSessionExpired() {
            return System.nanoTime() - openedAtNanos >= options.maxSessionAge().toNanos();
        }

        private void recordProgress() {
            long now = putStream.durableSequence();
            if (now > durableSequence) {
                clearError();
                durableSequence = now;
            }
            tracker.recordDurable(now);
            catchUpMeter.recordPosition(tracker.position());
            saveCursor(false);
        }

        @Override
        public void awaitRateLimit(int bytes) throws IOException {
            while (true) {
                long now = nanoClock.getAsLong();
                if (now - lastProgressNanos >= options.pollInterval().toNanos()) {
                    lastProgressNanos = now;
                    recordProgress(); // on a slow link, one batch takes hours
                }
                Duration delay = pacer.delay(bytesPerSecond, now);
                if (delay.isZero() || !isRunning()) {
                    pacer.recordSent(bytes);
                    return;
                }
                throttled = true;
                flowMeter.recordThrottled(now);
                putStream.flush();
                waitUnlessStopped(delay.compareTo(RATE_POLL_INTERVAL) < 0 ? delay : RATE_POLL_INTERVAL);
            }
        }

        @Override
        public boolean shouldEndBatch() {
            return throttled && isSessionExpired();
        }

        /** Whether to send a batch without waiting for more frames: it is full, large, or ends a job. Each batch costs an RPC. */
        private boolean isBatchReady(List<ChunkStore.TailEntry> batch) {
            return batch.size() == options.batchFrames()
                    || batch.getLast().kind() == FrameKind.PIECE
                    || batch.stream()
                                    .mapToLong(ChunkStore.TailEntry::frameBytes)
                                    .sum()
                            >= MIN_BATCH_BYTES;
        }

        /** Runs only the priority shipper while log order waits for free space, until the peer is due to be queried again. */
        private void shipPriorityOnly() throws IOException {
            long began = System.nanoTime();
            while (isRunning()
                    && System.nanoTime() - began < options.retryInterval().toNanos()) {
                if (!priorityShipper.takeTurn(sender)) {
                    waitUnlessStopped(options.pollInterval());
                }
            }
        }

        private void waitUnlessStopped(Duration timeout) {
            lock.lock();
            try {
                if (!closed && !paused) {
                    awaitSignal(timeout);
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public boolean isRunning() {
            lock.lock();
            try {
                return !closed && !paused;
            } finally {
                lock.unlock();
            }
        }

        private void heartbeatIfDue() throws IOException {
            long now = System.nanoTime();
            if (now - lastContactNanos >= (idleMode ? IDLE_HEARTBEAT_INTERVAL : options.heartbeat()).toNanos()) {
                StoreStatus peer = client.status();
                spaceBudgets.update(peer);
                UUID incarnation = peer.incarnation();
                lastContactNanos = now;
                if (!incarnation.equals(session.storeIncarnation())) {
                    throw new RemoteException.Unavailable(
                            "The peer's store has a new incarnation, " + incarnation, null);
                }
                onPeerContact(incarnation);
            }
        }

        /** Called when all is sent: awaits acknowledgements, runs periodic checks and retries, and waits for the log to grow. */
        private void idle() throws IOException {
            putStream.awaitDurable(sender.lastSequence());
            tracker.recordDurable(sender.lastSequence());
            priorityShipper.reset();
            spaceBudgets.markCaughtUp();
            clearError();
            catchUpMeter.recordPosition(tracker.position());
            heartbeatIfDue();
            long now = System.nanoTime();
            if (now - lastExpectedCheckNanos >= options.retryInterval().toNanos()) {
                lastExpectedCheckNanos = now;
                sender.sendExpected(priorities.expected().get(), options.batchFrames());
            }
            int problems = tracker.problemCount();
            if (problems == 0) {
                retryMillis = 0;
            } else if (problems != lastProblemCount || retryMillis == 0) {
                retryMillis = options.retryInterval().toMillis();
                retryAtNanos = now + Duration.ofMillis(retryMillis).toNanos();
            } else if (now - retryAtNanos >= 0) {
                retryMillis = Math.min(retryMillis * 2, options.retryInterval().toMillis() * MAX_RETRY_FACTOR);
                retryAtNanos = now + Duration.ofMillis(retryMillis).toNanos();
                sender.retry();
                return;
            }
            lastProblemCount = problems;
            saveCursor(true);
            lock.lock();
            try {
                if (localStore.durableEnd().compareTo(sender.nextPosition()) <= 0) {
                    waitUnlessStopped(idleMode ? options.heartbeat() : options.pollInterval());
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void recordContact() {
            lastContactNanos = System.nanoTime();
            onPeerContact(session.storeIncarnation());
        }
    }

    @Override
    public String toString() {
        return "Shipper[to " + peerName + " at " + tracker.position() + "]";
    }
}
