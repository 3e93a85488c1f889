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
import java.util.UUID;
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
    private static final Duration CALM = Duration.ofSeconds(30);
    private static final Duration SAVE_EVERY = Duration.ofSeconds(1);
    private static final int RETRY_GROWTH = 60;

    /** How long to wait for a small batch to grow, unless it already has {@link #MIN_BATCH_BYTES}. */
    private static final Duration GATHER = Duration.ofMillis(20);

    private static final long GATHER_BYTES = 2 << 20;

    /** A backlog counts as long above this multiple of the in-flight limit: by default, a gigabyte. */
    private static final int LONG_BACKLOG = 32;

    /** The rate of a shipper that is not limited. */
    public static final long NO_LIMIT = Long.MAX_VALUE;

    /** How often a throttled shipper checks for a changed rate limit. */
    private static final Duration RATE_POLL = Duration.ofMillis(250);

    /** The priority of a piece when the peer lacks space for all. */
    public enum Claim {
        FIRST,

        /** Sent only when no {@link #FIRST} piece can be. */
        LAST,

        /** No priority: shipped in log order. */
        NONE
    }

    private final ChunkStore local;
    private final String peerName;
    private final Supplier<Epoch> epoch;
    private final Path cursorFolder;
    private final ShipOptions options;
    private final ShipPriorities priorities;
    private final InstantSource clock;
    private final StorageTarget client;
    private final ShipProgressTracker book = new ShipProgressTracker();
    private final CatchUpMeter meter = new CatchUpMeter();

    private volatile long bytesPerSecond = NO_LIMIT;
    private final LongSupplier nanoClock;
    private final SendPacer pacer;
    private final ShipFlowMeter flow;

    /** The log position at the start of the flow meter's window. Guarded by {@link #flowMeter}. */
    private LogPosition measuredFrom = LogPosition.START;

    private final PriorityShipper priority;
    private final PeerSpaceBudgets room;
    private final BackgroundCommitter slow;
    private final Context.CancellableContext calls = Context.ROOT.withCancellation();
    private final Thread thread;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition wake = lock.newCondition();
    private boolean closed;
    private boolean paused;
    private volatile boolean calm;
    private long signals;
    private boolean connected;
    private String lastError = "";
    private @Nullable Epoch staleBelow;
    private long staleSince;
    private @Nullable UUID peerIncarnation;
    private @Nullable Instant lastContact;

    // Confined to the shipping thread.
    private @Nullable ShipCursor cursor;
    private LogPosition saved = LogPosition.START;
    private long savedAt = System.nanoTime();
    private long backoffMillis;
    private long retryMillis;
    private long retryAt;
    private int problemsBefore;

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
            ChunkStore local,
            String peerName,
            StorageTarget peer,
            Supplier<Epoch> epoch,
            Path cursorFolder,
            ShipOptions options,
            ShipPriorities priorities,
            InstantSource clock,
            LongSupplier nanoClock) {
        this.local = local;
        this.peerName = peerName;
        this.epoch = epoch;
        this.cursorFolder = cursorFolder;
        this.options = options;
        this.priorities = priorities;
        this.clock = clock;
        this.nanoClock = nanoClock;
        this.pacer = new SendPacer(nanoClock.getAsLong());
        this.flow = new ShipFlowMeter(nanoClock.getAsLong());
        this.priority =
                new PriorityShipper(
                        local,
                        priorities.expected(),
                        priorities.claims(),
                        options.retryDamage(),
                        nanoClock);
        this.room = new PeerSpaceBudgets(options.retryDamage(), System::nanoTime);

        this.slow =
                peer instanceof PoolClient
                        ? BackgroundCommitter.atPool(options.retryDamage(), System::nanoTime)
                        : BackgroundCommitter.atOneStore();
        this.client = peer;
        this.thread =
                Thread.ofPlatform()
                        .daemon()
                        .name("ship-to-" + peerName)
                        .unstarted(() -> calls.run(this::run));
    }

    public FrameShipper start() {
        thread.start();
        return this;
    }

    /** Stops sending after the frames in progress. */
    public void pause() {
        change(() -> paused = true);
    }

    /** Sets idle mode, in which the log and the peer are polled rarely. Wakes the shipper. */
    public void calm(boolean isCalm) {
        change(() -> calm = isCalm);
    }

    public void resume() {
        change(() -> paused = false);
    }

    /** Sets the limit in bytes of chunks and manifests per second; {@link #NO_LIMIT} removes it. */
    public void limit(long rate) {
        bytesPerSecond = rate;
    }

    /** The replication state and lag. */
    public ShipStatus status() {
        LogPosition position = book.position();
        LogPosition end = local.durableEnd();
        ChunkStore.LogRange lag = lag(position, end);
        lock.lock();
        try {
            return new ShipStatus(
                    state(lag.frames()),
                    peerName,
                    local.incarnation(),
                    Optional.ofNullable(peerIncarnation),
                    position,
                    end,
                    lag.frames(),
                    lag.bytes(),
                    book.framesMoved(),
                    book.bytesMoved(),
                    book.piecesCommitted(),
                    meter.now(),
                    Optional.ofNullable(lastContact),
                    lastError.isEmpty() ? room.complaint() : lastError,
                    book.damageList(),
                    book.unshippedList());
        } finally {
            lock.unlock();
        }
    }

    /** The report for other nodes. Its cost is independent of the backlog. */
    public ShipReport report() {
        return ShipReport.of(meter.now(), book.damageList());
    }

    /** The backlog and the speed, which is measured between calls. */
    public ShipFlow flow() {
        synchronized (flow) {
            LogPosition position = book.position();
            ShipFlowMeter.Sample sample =
                    new ShipFlowMeter.Sample(
                            nanoClock.getAsLong(),
                            isShipping(),
                            lag(position, local.durableEnd()).bytes(),
                            lag(measuredFrom, position).bytes(),
                            book.bytesMoved());
            if (flow.add(sample)) {
                measuredFrom = position;
            }
            return flow.flow(sample);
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
            return local.stretch(from, end);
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
        if (staleBelow != null) {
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
        change(() -> closed = true);
        calls.cancel(null);
        if (thread.isAlive() && !thread.equals(Thread.currentThread())) {
            try {
                thread.join(Duration.ofSeconds(10));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void change(Runnable what) {
        lock.lock();
        try {
            what.run();
            signals++;
            wake.signalAll();
        } finally {
            lock.unlock();
        }
    }

    // Shipping thread

    private void run() {
        while (!isClosed()) {
            try {
                if (mayShip()) {
                    ship();
                }
            } catch (RemoteException.Refused e) {
                failed(e);
                if (e.stale()) {
                    Epoch own = epoch.get();
                    // Do not wait for an implausible epoch.
                    Epoch max = e.maxEpoch().filter(m -> m.mayFollow(own)).orElse(own);
                    change(() -> {
                        staleBelow = max;
                        staleSince = System.nanoTime();
                    });
                }
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                // Off-heap memory may be exhausted briefly, which does not end the process.
                failed(e);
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
                rest(options.poll());
                return false;
            }
            if (staleBelow != null) {
                if (now.compareTo(staleBelow) < 0
                        && System.nanoTime() - staleSince < options.retryDamage().toNanos()) {
                    rest(options.poll());
                    return false;
                }
                staleBelow = null;
            }
            return true;
        } finally {
            lock.unlock();
        }
    }

    private void failed(Throwable e) {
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
            backoffMillis =
                    Math.min(
                            Math.max(options.backoffFirst().toMillis(), backoffMillis * 2),
                            options.backoffMost().toMillis());
            long until = System.nanoTime() + Duration.ofMillis(backoffMillis).toNanos();
            for (long left = until - System.nanoTime();
                    left > 0 && !closed;
                    left = until - System.nanoTime()) {
                rest(Duration.ofNanos(left));
            }
        } finally {
            lock.unlock();
        }
    }

    /** Waits for a signal; the caller holds {@code lock}. The thread is never interrupted, since that would close file channels. */
    private void rest(Duration atMost) {
        try {
            long seen = signals;
            for (long nanos = atMost.toNanos(); signals == seen && nanos > 0; ) {
                nanos = wake.awaitNanos(nanos);
            }
        } catch (InterruptedException e) {
            closed = true;
            Thread.currentThread().interrupt();
        }
    }

    /** Ships over one session until it fails or gets too old, or the shipper is paused or closed. */
    private void ship() throws IOException {
        StorageSession session = client.replicate(UUID.randomUUID());
        contacted(session.storeIncarnation());
        book.reconnect();
        LogPosition end = local.durableEnd();
        ChunkStore.LogRange lag = lag(book.resume(), end);
        meter.begin(book.resume(), end, lag.frames(), lag.bytes());
        // Pool members use one stream each; otherwise they would together take too many of the
        // peer's streams.
        try (StorageClient.PutStream put =
                local.pooling().isPooled() ? client.put(session) : client.putUnordered(session)) {
            Run run = new Run(session, put);
            run.loop();
            put.finish();
            book.durable(put.durableSequence());
        } finally {
            saveCursor(true);
            slow.after(session, () -> Thread.startVirtualThread(() -> release(session)));
        }
    }

    /**
     * Closes a session, because a peer limits their number and a pool member with one cannot leave. Runs on its own thread,
     * which {@link #close} neither cancels nor awaits, since the peer may be unreachable.
     */
    private void release(StorageSession session) {
        try {
            client.closeSession(session);
        } catch (IOException e) {
            log.debug("Session {} stays open at {}: {}", session, peerName, e.getMessage());
        }
    }

    /** Records an answer from the peer. If its store has a new incarnation, switches to the cursor for that one. */
    private void contacted(UUID incarnation) {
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
            cursor = ShipCursor.of(cursorFolder, local.incarnation(), incarnation);
            LogPosition from = cursor.load();
            if (from.compareTo(local.durableEnd()) > 0) {
                log.warn(
                        "The cursor to {} is at {}, beyond the end {} of the local log; beginning"
                                + " from the start",
                        peerName,
                        from,
                        local.durableEnd());
                from = LogPosition.START;
            }
            saved = from;
            book.begin(from);
            meter.forget();
            priority.forget();
            problemsBefore = 0;
            log.info("Shipping to {}, store {}, from {}", peerName, incarnation, from);
        }
    }

    /** Called when frames became durable at the peer or nothing is left to send. A mere reconnect does not clear an error. */
    private void advanced() {
        lock.lock();
        try {
            lastError = "";
            backoffMillis = 0;
        } finally {
            lock.unlock();
        }
    }

    private void saveCursor(boolean now) {
        ShipCursor to = cursor;
        LogPosition floor = book.floor();
        if (to == null
                || floor.equals(saved)
                || !now && System.nanoTime() - savedAt < SAVE_EVERY.toNanos()) {
            return;
        }
        try {
            to.save(floor);
            saved = floor;
        } catch (IOException e) {
            log.warn("The cursor to {} could not be saved: {}", peerName, e.getMessage());
        }
        savedAt = System.nanoTime();
    }

    /** One connection, which decides when its {@link FrameSender} sends, waits and retries. */
    private final class Run implements FrameSender.Connection {
        private final StorageSession session;
        private final StorageClient.PutStream put;
        private final FrameSender sender;
        private long heardAt = System.nanoTime();
        private final long openedAt = heardAt;
        private long expectedAt = heardAt;
        private long durable;
        private long notedAt = nanoClock.getAsLong();
        private boolean throttled;

        Run(StorageSession session, StorageClient.PutStream put) {
            this.session = session;
            this.put = put;
            this.sender =
                    new FrameSender(local, peerName, client, book, meter, priority, room, this);
        }

        @Override
        public StorageSession session() {
            return session;
        }

        @Override
        public Optional<List<ChunkId>> commit(byte[] frame) throws IOException {
            return slow.commit(
                    PieceHeader.parse(frame),
                    session,
                    () ->
                            (client instanceof PoolClient pool
                                            ? pool.commitBeside(session, frame)
                                            : client.commitPiece(session, frame))
                                    .missing());
        }

        @Override
        public boolean skips(ChunkId piece) {
            return priorities.skipped().test(piece);
        }

        @Override
        public boolean mayBeAFlood(long bytes) {
            return bytes > LONG_BACKLOG * options.inFlightBytes()
                    && priorities.revokedLately().getAsBoolean();
        }

        @Override
        public StorageClient.PutStream put() {
            return put;
        }

        void loop() throws IOException {
            boolean waited = false;
            sender.retry();
            while (goOn() && !isOld()) {
                List<ChunkStore.TailEntry> batch = local.tail(sender.next(), options.batchFrames());
                if (batch.isEmpty()) {
                    idle();
                } else if (waited || isWorthACall(batch)) {
                    waited = false;
                    if (!sender.ship(batch)) {
                        overtakeOnly();
                    }
                } else {
                    waited = true;
                    restUnlessStopped(GATHER);
                }
                noteProgress();
            }
        }

        private boolean isOld() {
            return System.nanoTime() - openedAt >= options.sessionAge().toNanos();
        }

        private void noteProgress() {
            long now = put.durableSequence();
            if (now > durable) {
                advanced();
                durable = now;
            }
            book.durable(now);
            meter.reached(book.position());
            saveCursor(false);
        }

        @Override
        public void awaitTurn(int bytes) throws IOException {
            while (true) {
                long now = nanoClock.getAsLong();
                if (now - notedAt >= options.poll().toNanos()) {
                    notedAt = now;
                    noteProgress(); // on a slow link, one batch takes hours
                }
                Duration delay = pacer.delay(bytesPerSecond, now);
                if (delay.isZero() || !goOn()) {
                    pacer.sent(bytes);
                    return;
                }
                throttled = true;
                flow.waited(now);
                put.flush();
                restUnlessStopped(delay.compareTo(RATE_POLL) < 0 ? delay : RATE_POLL);
            }
        }

        @Override
        public boolean endsBatch() {
            return throttled && isOld();
        }

        /** Whether to send a batch without waiting for more frames: it is full, large, or ends a job. Each batch costs an RPC. */
        private boolean isWorthACall(List<ChunkStore.TailEntry> batch) {
            return batch.size() == options.batchFrames()
                    || batch.getLast().kind() == FrameKind.PIECE
                    || batch.stream().mapToLong(ChunkStore.TailEntry::frameBytes).sum()
                            >= GATHER_BYTES;
        }

        /** Runs only the priority shipper while log order waits for free space, until the peer is due to be queried again. */
        private void overtakeOnly() throws IOException {
            long began = System.nanoTime();
            while (goOn() && System.nanoTime() - began < options.retryDamage().toNanos()) {
                if (!priority.takeTurn(sender)) {
                    restUnlessStopped(options.poll());
                }
            }
        }

        private void restUnlessStopped(Duration atMost) {
            lock.lock();
            try {
                if (!closed && !paused) {
                    rest(atMost);
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public boolean goOn() {
            lock.lock();
            try {
                return !closed && !paused;
            } finally {
                lock.unlock();
            }
        }

        private void keepInTouch() throws IOException {
            long now = System.nanoTime();
            if (now - heardAt >= (calm ? CALM : options.heartbeat()).toNanos()) {
                StoreStatus peer = client.status();
                room.heard(peer);
                UUID incarnation = peer.incarnation();
                heardAt = now;
                if (!incarnation.equals(session.storeIncarnation())) {
                    throw new RemoteException.Unavailable(
                            "The peer's store has a new incarnation, " + incarnation, null);
                }
                contacted(incarnation);
            }
        }

        /** Called when all is sent: awaits acknowledgements, runs periodic checks and retries, and waits for the log to grow. */
        private void idle() throws IOException {
            put.awaitDurable(sender.sent());
            book.durable(sender.sent());
            priority.forget();
            room.caughtUp();
            advanced();
            meter.reached(book.position());
            keepInTouch();
            long now = System.nanoTime();
            if (now - expectedAt >= options.retryDamage().toNanos()) {
                expectedAt = now;
                sender.giveExpected(priorities.expected().get(), options.batchFrames());
            }
            int problems = book.problems();
            if (problems == 0) {
                retryMillis = 0;
            } else if (problems != problemsBefore || retryMillis == 0) {
                retryMillis = options.retryDamage().toMillis();
                retryAt = now + Duration.ofMillis(retryMillis).toNanos();
            } else if (now - retryAt >= 0) {
                retryMillis =
                        Math.min(retryMillis * 2, options.retryDamage().toMillis() * RETRY_GROWTH);
                retryAt = now + Duration.ofMillis(retryMillis).toNanos();
                sender.retry();
                return;
            }
            problemsBefore = problems;
            saveCursor(true);
            lock.lock();
            try {
                if (local.durableEnd().compareTo(sender.next()) <= 0) {
                    restUnlessStopped(calm ? options.heartbeat() : options.poll());
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void heard() {
            heardAt = System.nanoTime();
            contacted(session.storeIncarnation());
        }
    }

    @Override
    public String toString() {
        return "Shipper[to " + peerName + " at " + book.position() + "]";
    }
}
