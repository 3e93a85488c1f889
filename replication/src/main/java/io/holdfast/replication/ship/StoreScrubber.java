package io.holdfast.replication.ship;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.CollectableStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies a store continuously, and repairs damaged or missing frames from the other site before they are needed.
 *
 * <p>Its rounds run on a timer of its own, or in a pool as jobs of the grid. They do four things:
 *
 * <ol>
 *   <li>When the store is opened, and at the end of each round, it repairs every piece that the cluster state places here: this
 *       finds packs that are gone. Not before a new store has been in sync once: that is the shipper's work.
 *   <li>Once in {@link Options#retryInterval} it checks whether packs were removed under the store.
 *   <li>Frames found damaged are repaired within five times {@link Options#tickInterval}.
 *   <li>It reads the log from its start to its end once in {@link Options#period}, at no more than the rate that this takes, or
 *       {@link Options#minBytesPerSecond}. A small store is read more often: one of 1 GB in each quarter of an hour, one of 30 MB
 *       in each half minute. Its position survives restarts.
 * </ol>
 * Frames that neither site has intact, or that do not fit, are listed in {@link #report} and retried. Thread-safe.
 */
public final class StoreScrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreScrubber.class);
    private static final int BATCH_SIZE = 256;

    /** Limits reading to a seventh of the time: 1.1 MB/s on average at a rate of 8 MB/s. */
    private static final int IDLE_FACTOR = 6;

    private static final Duration MIN_SCAN_TIME = Duration.ofSeconds(1);

    /** How many ticks to wait before a retry when the cluster state, the other site or its shipper is not ready. */
    private static final int SHORT_RETRY_TICKS = 5;

    /** The maximum number of lost frames in a report. */
    public static final int MAX_REPORTED = 1_000;

    /**
     * The pace of scrubbing.
     *
     * @param period the longest time between the starts of two full scans
     * @param minBytesPerSecond the minimum read rate, so that a small store is verified quickly
     * @param tickInterval how often a scan continues; between scans, the scrubber wakes a fifth as often
     * @param retryInterval the delay after a failure or unrepaired damage, and between checks for missing packs
     * @param rescanEarly whether a small store is scanned more often than the period requires
     */
    public record Options(
            Duration period,
            long minBytesPerSecond,
            Duration tickInterval,
            Duration retryInterval,
            boolean rescanEarly) {
        /** Once a month; 8 MB/s at least. */
        public static final Options DEFAULT =
                new Options(Duration.ofDays(30), 8_000_000, Duration.ofSeconds(1), Duration.ofMinutes(1), true);

        /** Returns options that scan only once per period, for a store whose reads cost money. */
        public Options withFixedPeriod(Duration other) {
            return new Options(other, minBytesPerSecond, tickInterval, retryInterval, false);
        }
    }

    /**
     * The health of the store.
     *
     * @param lastCompleted when the last full scan ended; {@link Instant#EPOCH} if never
     * @param repaired the frames repaired since the process started
     * @param damaged the frames known to be damaged and not yet repaired
     * @param missingPieces the pieces that should be here and are not yet restored
     * @param lost up to 1,000 frames and pieces that neither site has intact, each with a description
     * @param noSpace a message, to follow the store's name, about the first piece that did not fit; other repairs continue
     */
    public record Report(
            Instant lastCompleted,
            long repaired,
            long damaged,
            long missingPieces,
            Map<ChunkId, String> lost,
            Optional<String> noSpace) {
        /** Whether any data is known to be damaged or missing. */
        public boolean hasDamage() {
            return damaged > 0 || missingPieces > 0 || !lost.isEmpty() || noSpace.isPresent();
        }
    }

    /** The progress of a scan, in bytes. Estimated if the scan began before this process started. */
    public record Progress(long done, long total) {}

    private final CollectableStore store;
    private final FrameRepairer repairer;
    private final Supplier<Optional<Set<ChunkId>>> confirmedPieces;
    private final Supplier<Set<ChunkId>> optionalPieces;
    private final BooleanSupplier externallyScheduled;
    private final ScrubCheckpointFile checkpointFile;
    private final Options options;
    private final InstantSource clock;
    private final Thread thread;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition wakeup = lock.newCondition();
    private boolean closed;

    /** Held during a round. */
    private final ReentrantLock roundLock = new ReentrantLock();

    // Written only during a round.
    private volatile ScrubCheckpointFile.Mark checkpoint;
    private volatile long missingPieces;
    private volatile Optional<Progress> progress = Optional.empty();
    private volatile Map<ChunkId, String> lost = Map.of();
    private volatile Optional<String> noSpace = Optional.empty();
    private volatile Optional<String> optionalNoSpace = Optional.empty();

    // Accessed only during a round.
    private final Map<ChunkId, String> deferredPieces = new LinkedHashMap<>();
    private long knownDamage;
    private long packsCheckedAtNanos = System.nanoTime();
    private boolean piecesVerified;
    private boolean scanEndSaved;
    private Instant nextRepairAt = Instant.EPOCH;

    /**
     * Creates a scrubber without starting it.
     *
     * @param confirmedPieces supplies the PIECE frames that this store has according to the cluster state; empty while that is
     *     unknown
     * @param optionalPieces supplies the PIECE frames that are repaired too, but for which lack of space does not count as
     *     damage
     * @param externallyScheduled whether the timer must stay idle, because another component calls {@link #scrub}
     * @param folder where the scan position is saved
     */
    public StoreScrubber(
            CollectableStore store,
            FrameRepairer repairer,
            Supplier<Optional<Set<ChunkId>>> confirmedPieces,
            Supplier<Set<ChunkId>> optionalPieces,
            BooleanSupplier externallyScheduled,
            Path folder,
            Options options,
            InstantSource clock) {
        this.store = store;
        this.repairer = repairer;
        this.confirmedPieces = confirmedPieces;
        this.optionalPieces = optionalPieces;
        this.externallyScheduled = externallyScheduled;
        this.checkpointFile = ScrubCheckpointFile.of(folder, store.incarnation());
        this.options = options;
        this.clock = clock;
        this.checkpoint = checkpointFile.load();
        this.thread = Thread.ofPlatform().daemon().name("scrub").unstarted(this::run);
    }

    /** Like {@link Report#noSpace}, for the optional pieces. */
    public Optional<String> optionalNoSpace() {
        return optionalNoSpace;
    }

    /** Returns the progress of the running scan, if any. */
    public Optional<Progress> progress() {
        return progress;
    }

    public StoreScrubber start() {
        thread.start();
        return this;
    }

    public Report report() {
        return new Report(
                checkpoint.lastCompleted(),
                repairer.repairedCount(),
                store.damagedFrames(),
                missingPieces,
                lost,
                noSpace);
    }

    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
            wakeup.signalAll();
        } finally {
            lock.unlock();
        }
        try {
            if (roundLock.tryLock(10, TimeUnit.SECONDS)) {
                roundLock.unlock();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        Duration pause = options.tickInterval();
        while (sleepUnlessClosed(pause)) {
            pause = externallyScheduled.getAsBoolean()
                    ? options.tickInterval().multipliedBy(SHORT_RETRY_TICKS)
                    : scrub();
        }
    }

    /**
     * Runs one round, or as many as it takes to finish a due scan.
     *
     * @return the delay before the next call
     */
    public Duration scrub() {
        roundLock.lock();
        try {
            Duration pause = Duration.ZERO;
            while (sleepUnlessClosed(pause)) {
                if (!runRound()) {
                    return options.retryInterval();
                }
                if (checkpoint.position().equals(LogPosition.START)) {
                    break;
                }
                pause = options.tickInterval();
            }
            return options.tickInterval().multipliedBy(SHORT_RETRY_TICKS);
        } finally {
            roundLock.unlock();
        }
    }

    /** @return false if the scan failed */
    private boolean runRound() {
        checkPacksWhenDue();
        Instant now = clock.instant();
        long damaged = store.damagedFrames();
        boolean setBack = nextRepairAt.isAfter(
                now.plus(options.retryInterval()).plus(options.tickInterval().multipliedBy(SHORT_RETRY_TICKS)));
        if (damaged > knownDamage || !now.isBefore(nextRepairAt) || setBack) {
            nextRepairAt = now.plus(options.retryInterval());
            knownDamage = damaged;
            try {
                repairAll();
                knownDamage = store.damagedFrames();
            } catch (IOException | RuntimeException e) {
                LOG.warn("Repair of the store is postponed: {}", e.toString());
                retryRepairSoon();
            }
        }
        try {
            if (shouldScan(now)) {
                continueScan();
            }
            return true;
        } catch (IOException | RuntimeException e) {
            LOG.warn("Verification of the store is postponed: {}", e.toString());
            return false;
        }
    }

    private void checkPacksWhenDue() {
        if (System.nanoTime() - packsCheckedAtNanos < options.retryInterval().toNanos()) {
            return;
        }
        packsCheckedAtNanos = System.nanoTime();
        try {
            store.checkPacks();
        } catch (IOException | RuntimeException e) {
            LOG.warn("The check for missing packs is postponed: {}", e.toString());
        }
    }

    /** Whether a scan is in progress or due. A scan that ended in the future was timed by a wrong clock, and is repeated. */
    private boolean shouldScan(Instant now) {
        return !checkpoint.position().equals(LogPosition.START)
                || !now.isBefore(checkpoint.began())
                || now.isBefore(checkpoint.lastCompleted());
    }

    /** @return false if closed or interrupted */
    private boolean sleepUnlessClosed(Duration time) {
        long nanos = time.toNanos();
        lock.lock();
        try {
            while (!closed && nanos > 0) {
                nanos = wakeup.awaitNanos(nanos);
            }
            return !closed;
        } catch (InterruptedException e) {
            return false;
        } finally {
            lock.unlock();
        }
    }

    private void retryRepairSoon() {
        nextRepairAt = clock.instant().plus(options.tickInterval().multipliedBy(SHORT_RETRY_TICKS));
    }

    private void repairAll() throws IOException {
        if (store.failure().isPresent()) {
            return; // a failed store would reject the fetched frames
        }
        Map<ChunkId, String> unrepaired = new LinkedHashMap<>();
        piecesVerified &= deferredPieces.isEmpty();
        deferredPieces.clear();
        if (store.damagedFrames() > 0) {
            repairKnownDamage(unrepaired);
        }
        Optional<Set<ChunkId>> pieces = confirmedPieces.get();
        Set<ChunkId> optional = optionalPieces.get();
        if (pieces.isPresent()) {
            repairPieces(pieces.get(), optional, unrepaired);
        } else {
            retryRepairSoon();
        }
        lost = Map.copyOf(unrepaired);
        optionalNoSpace = Maps.filterKeys(deferredPieces, optional::contains).values().stream()
                .findFirst();
        noSpace = Maps.filterKeys(deferredPieces, piece -> !optional.contains(piece)).values().stream()
                .findFirst();
    }

    private void repairKnownDamage(Map<ChunkId, String> unrepaired) throws IOException {
        LogPosition at = LogPosition.START;
        List<ChunkStore.TailEntry> batch = store.tail(at, 16 * BATCH_SIZE);
        while (!batch.isEmpty()) {
            repair(batch.stream().filter(f -> f.damage().isPresent()).toList(), unrepaired);
            at = batch.getLast().after();
            batch = store.tail(at, 16 * BATCH_SIZE);
        }
    }

    /** Repairs the given frames, unless the store already has an intact copy. */
    private void repair(List<ChunkStore.TailEntry> damaged, Map<ChunkId, String> unrepaired) throws IOException {
        List<ChunkId> frames = new ArrayList<>();
        for (ChunkStore.TailEntry frame : damaged) {
            if (store.holds(frame.id())) {
                continue;
            }
            if (frame.kind() == FrameKind.PIECE && !store.poolMembership().isPooled()) {
                repairPiece(frame.id(), unrepaired);
            } else {
                frames.add(frame.id());
            }
        }
        if (frames.isEmpty()) {
            return;
        }
        List<ChunkId> lacking = repairer.repair(frames);
        lacking.forEach(id -> recordLost(id, "damaged at both sites", unrepaired));
        LOG.warn(
                "{} damaged frames of the store were repaired from the other site, which lacks {}",
                frames.size() - lacking.size(),
                lacking.size());
    }

    /** Restores missing pieces, and once per scan checks that all frames below every piece are present. */
    private void repairPieces(Set<ChunkId> pieces, Set<ChunkId> optional, Map<ChunkId, String> unrepaired)
            throws IOException {
        Set<ChunkId> lacking = new HashSet<>();
        for (ChunkId piece : pieces) {
            if (!store.holds(piece)) {
                lacking.add(piece);
            }
        }
        missingPieces = Sets.difference(lacking, optional).size();
        if (!checkpoint.wasInSync()) {
            if (missingPieces > 0) {
                retryRepairSoon();
                return;
            }
            checkpoint = checkpoint.asInSync();
            checkpointFile.save(checkpoint);
        }
        if (lacking.isEmpty() && piecesVerified) {
            return;
        }
        long before = repairer.repairedCount();
        for (ChunkId piece : pieces) {
            if (!piecesVerified || !store.holds(piece)) {
                repairPiece(piece, unrepaired);
            }
        }
        // Other pieces that could not be restored count as lost.
        missingPieces = Sets.difference(deferredPieces.keySet(), optional).size();
        piecesVerified = unrepaired.isEmpty();
        if (repairer.repairedCount() > before) {
            LOG.warn(
                    "{} frames that the store should have were missing, and were restored from the other site",
                    repairer.repairedCount() - before);
        }
    }

    private void repairPiece(ChunkId piece, Map<ChunkId, String> unrepaired) throws IOException {
        try {
            for (ChunkId id : repairer.repairPiece(piece)) {
                if (!unrepaired.containsKey(id)) {
                    recordLost(id, "of backup " + piece, unrepaired);
                }
            }
        } catch (StoreException.Full e) {
            deferredPieces.put(piece, String.valueOf(e.getMessage()));
        }
    }

    private static void recordLost(ChunkId id, String reason, Map<ChunkId, String> unrepaired) {
        if (unrepaired.size() < MAX_REPORTED) {
            unrepaired.put(id, reason);
        }
    }

    /** Continues the scan until the end of the store, or until one tick's byte budget is used. */
    private void continueScan() throws IOException {
        if (checkpoint.position().equals(LogPosition.START)) {
            checkpoint = checkpoint.withStart(clock.instant());
        }
        long total = store.usage().frameBytes();
        long before = progress.map(Progress::done)
                .orElseGet(() -> total
                        / (store.durableEnd().pack() + 1)
                        * checkpoint.position().pack());
        progress = Optional.of(new Progress(Math.min(before, total), total));
        long rate = Math.max(
                options.minBytesPerSecond(),
                total / Math.max(1, options.period().toSeconds()));
        long budget = rate * options.tickInterval().toMillis() / 1000;
        long allowed = budget;
        while (allowed > 0) {
            List<ChunkStore.TailEntry> batch = store.tail(checkpoint.position(), BATCH_SIZE);
            if (batch.isEmpty()) {
                finishScan();
                return;
            }
            for (ChunkStore.TailEntry frame : batch) {
                if (allowed <= 0) {
                    break;
                }
                if (frame.damage().isEmpty()) {
                    verify(frame.id());
                }
                allowed -= frame.frameBytes();
                checkpoint = checkpoint.withPosition(frame.after());
            }
        }
        progress = Optional.of(new Progress(Math.min(before + budget - allowed, total), total));
        checkpointFile.save(checkpoint);
    }

    /** The store remembers any damage that the read finds, and a later round repairs it. */
    private void verify(ChunkId id) throws IOException {
        try {
            store.read(id);
        } catch (StoreException.Corrupt e) {
            LOG.warn("Found by the scrub: {}", e.getMessage());
        } catch (StoreException.Missing e) {
            LOG.debug("Swept since the log was read: {}", id);
        }
    }

    /** Schedules the next scan one period after this one began or, if sooner, after {@link #IDLE_FACTOR} times its duration. */
    private void finishScan() throws IOException {
        progress = Optional.empty();
        Instant now = clock.instant();
        Instant latest = checkpoint.began().plus(options.period());
        Duration took = Duration.between(checkpoint.began(), now);
        Duration rest = took.compareTo(MIN_SCAN_TIME) > 0 ? took : MIN_SCAN_TIME;
        Instant soon = now.plus(rest.multipliedBy(IDLE_FACTOR));
        checkpoint = new ScrubCheckpointFile.Mark(
                LogPosition.START,
                options.rescanEarly() && soon.isBefore(latest) ? soon : latest,
                now,
                checkpoint.wasInSync());
        piecesVerified = false;
        // A very short scan is not worth an fsync each time; it is simply repeated after a restart.
        if (took.compareTo(MIN_SCAN_TIME) > 0 || !options.rescanEarly() || !scanEndSaved) {
            checkpointFile.save(checkpoint);
            scanEndSaved = true;
        }
    }
}
