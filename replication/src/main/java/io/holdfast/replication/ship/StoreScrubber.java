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
 *   <li>Once in {@link Options#retry} it checks whether packs were removed under the store.
 *   <li>Frames found damaged are repaired within five times {@link Options#look}.
 *   <li>It reads the log from its start to its end once in {@link Options#period}, at no more than the rate that this takes, or
 *       {@link Options#leastBytesPerSecond}. A small store is read more often: one of 1 GB in each quarter of an hour, one of 30 MB
 *       in each half minute. Its position survives restarts.
 * </ol>
 * Frames that neither site has intact, or that do not fit, are listed in {@link #report} and retried. Thread-safe.
 */
public final class StoreScrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreScrubber.class);
    private static final int BATCH = 256;

    /** Limits reading to a seventh of the time: 1.1 MB/s on average at a rate of 8 MB/s. */
    private static final int RESTS = 6;

    private static final Duration LEAST = Duration.ofSeconds(1);

    /** How many ticks to wait before a retry when the cluster state, the other site or its shipper is not ready. */
    private static final int SOON_LOOKS = 5;

    /** The maximum number of lost frames in a report. */
    public static final int MAX_TOLD = 1_000;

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
            long leastBytesPerSecond,
            Duration look,
            Duration retry,
            boolean sooner) {
        /** Once a month; 8 MB/s at least. */
        public static final Options DEFAULT =
                new Options(
                        Duration.ofDays(30),
                        8_000_000,
                        Duration.ofSeconds(1),
                        Duration.ofMinutes(1),
                        true);

        /** Returns options that scan only once per period, for a store whose reads cost money. */
        public Options onceIn(Duration other) {
            return new Options(other, leastBytesPerSecond, look, retry, false);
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
            Instant through,
            long mended,
            long damaged,
            long gone,
            Map<ChunkId, String> lost,
            Optional<String> noRoom) {
        /** Whether any data is known to be damaged or missing. */
        public boolean isHurt() {
            return damaged > 0 || gone > 0 || !lost.isEmpty() || noRoom.isPresent();
        }
    }

    /** The progress of a scan, in bytes. Estimated if the scan began before this process started. */
    public record Progress(long done, long total) {}

    private final CollectableStore store;
    private final FrameRepairer repairer;
    private final Supplier<Optional<Set<ChunkId>>> proven;
    private final Supplier<Set<ChunkId>> excused;
    private final BooleanSupplier yields;
    private final ScrubCheckpointFile file;
    private final Options options;
    private final InstantSource clock;
    private final Thread thread;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition wake = lock.newCondition();
    private boolean closed;

    /** Held during a round. */
    private final ReentrantLock working = new ReentrantLock();

    // Written only during a round.
    private volatile ScrubCheckpointFile.Mark mark;
    private volatile long gone;
    private volatile Optional<Progress> progress = Optional.empty();
    private volatile Map<ChunkId, String> lost = Map.of();
    private volatile Optional<String> noRoom = Optional.empty();
    private volatile Optional<String> excusedNoRoom = Optional.empty();

    // Accessed only during a round.
    private final Map<ChunkId, String> putOff = new LinkedHashMap<>();
    private long knownDamage;
    private long packsChecked = System.nanoTime();
    private boolean piecesLookedAt;
    private boolean endSaved;
    private Instant mendAt = Instant.EPOCH;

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
            Supplier<Optional<Set<ChunkId>>> proven,
            Supplier<Set<ChunkId>> excused,
            BooleanSupplier yields,
            Path folder,
            Options options,
            InstantSource clock) {
        this.store = store;
        this.repairer = repairer;
        this.proven = proven;
        this.excused = excused;
        this.yields = yields;
        this.file = ScrubCheckpointFile.of(folder, store.incarnation());
        this.options = options;
        this.clock = clock;
        this.mark = file.load();
        this.thread = Thread.ofPlatform().daemon().name("scrub").unstarted(this::run);
    }

    /** Like {@link Report#noSpace}, for the optional pieces. */
    public Optional<String> excusedNoRoom() {
        return excusedNoRoom;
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
                mark.through(), repairer.mended(), store.damagedFrames(), gone, lost, noRoom);
    }

    @Override
    public void close() {
        lock.lock();
        try {
            closed = true;
            wake.signalAll();
        } finally {
            lock.unlock();
        }
        try {
            if (working.tryLock(10, TimeUnit.SECONDS)) {
                working.unlock();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        Duration pause = options.look();
        while (rest(pause)) {
            pause = yields.getAsBoolean() ? options.look().multipliedBy(SOON_LOOKS) : readThrough();
        }
    }

    /**
     * Runs one round, or as many as it takes to finish a due scan.
     *
     * @return the delay before the next call
     */
    public Duration readThrough() {
        working.lock();
        try {
            Duration pause = Duration.ZERO;
            while (rest(pause)) {
                if (!round()) {
                    return options.retry();
                }
                if (mark.at().equals(LogPosition.START)) {
                    break;
                }
                pause = options.look();
            }
            return options.look().multipliedBy(SOON_LOOKS);
        } finally {
            working.unlock();
        }
    }

    /** @return false if the scan failed */
    private boolean round() {
        checkPacksWhenDue();
        Instant now = clock.instant();
        long damaged = store.damagedFrames();
        boolean setBack =
                mendAt.isAfter(
                        now.plus(options.retry()).plus(options.look().multipliedBy(SOON_LOOKS)));
        if (damaged > knownDamage || !now.isBefore(mendAt) || setBack) {
            mendAt = now.plus(options.retry());
            knownDamage = damaged;
            try {
                mendAll();
                knownDamage = store.damagedFrames();
            } catch (IOException | RuntimeException e) {
                LOG.warn("Repair of the store is postponed: {}", e.toString());
                soon();
            }
        }
        try {
            if (isToRead(now)) {
                read();
            }
            return true;
        } catch (IOException | RuntimeException e) {
            LOG.warn("Verification of the store is postponed: {}", e.toString());
            return false;
        }
    }

    private void checkPacksWhenDue() {
        if (System.nanoTime() - packsChecked < options.retry().toNanos()) {
            return;
        }
        packsChecked = System.nanoTime();
        try {
            store.checkPacks();
        } catch (IOException | RuntimeException e) {
            LOG.warn("The check for missing packs is postponed: {}", e.toString());
        }
    }

    /** Whether a scan is in progress or due. A scan that ended in the future was timed by a wrong clock, and is repeated. */
    private boolean isToRead(Instant now) {
        return !mark.at().equals(LogPosition.START)
                || !now.isBefore(mark.began())
                || now.isBefore(mark.through());
    }

    /** @return false if closed or interrupted */
    private boolean rest(Duration time) {
        long nanos = time.toNanos();
        lock.lock();
        try {
            while (!closed && nanos > 0) {
                nanos = wake.awaitNanos(nanos);
            }
            return !closed;
        } catch (InterruptedException e) {
            return false;
        } finally {
            lock.unlock();
        }
    }

    private void soon() {
        mendAt = clock.instant().plus(options.look().multipliedBy(SOON_LOOKS));
    }

    private void mendAll() throws IOException {
        if (store.failure().isPresent()) {
            return; // a failed store would reject the fetched frames
        }
        Map<ChunkId, String> left = new LinkedHashMap<>();
        piecesLookedAt &= putOff.isEmpty();
        putOff.clear();
        if (store.damagedFrames() > 0) {
            mendKnownDamage(left);
        }
        Optional<Set<ChunkId>> pieces = proven.get();
        Set<ChunkId> mayWait = excused.get();
        if (pieces.isPresent()) {
            complete(pieces.get(), mayWait, left);
        } else {
            soon();
        }
        lost = Map.copyOf(left);
        excusedNoRoom = Maps.filterKeys(putOff, mayWait::contains).values().stream().findFirst();
        noRoom =
                Maps.filterKeys(putOff, piece -> !mayWait.contains(piece)).values().stream()
                        .findFirst();
    }

    private void mendKnownDamage(Map<ChunkId, String> left) throws IOException {
        LogPosition at = LogPosition.START;
        List<ChunkStore.TailEntry> batch = store.tail(at, 16 * BATCH);
        while (!batch.isEmpty()) {
            mend(batch.stream().filter(f -> f.damage().isPresent()).toList(), left);
            at = batch.getLast().after();
            batch = store.tail(at, 16 * BATCH);
        }
    }

    /** Repairs the given frames, unless the store already has an intact copy. */
    private void mend(List<ChunkStore.TailEntry> damaged, Map<ChunkId, String> left)
            throws IOException {
        List<ChunkId> frames = new ArrayList<>();
        for (ChunkStore.TailEntry frame : damaged) {
            if (store.holds(frame.id())) {
                continue;
            }
            if (frame.kind() == FrameKind.PIECE && !store.pooling().isPooled()) {
                complete(frame.id(), left);
            } else {
                frames.add(frame.id());
            }
        }
        if (frames.isEmpty()) {
            return;
        }
        List<ChunkId> lacking = repairer.mend(frames);
        lacking.forEach(id -> note(id, "damaged at both sites", left));
        LOG.warn(
                "{} damaged frames of the store were repaired from the other site, which lacks {}",
                frames.size() - lacking.size(),
                lacking.size());
    }

    /** Restores missing pieces, and once per scan checks that all frames below every piece are present. */
    private void complete(Set<ChunkId> pieces, Set<ChunkId> mayWait, Map<ChunkId, String> left)
            throws IOException {
        Set<ChunkId> lacking = new HashSet<>();
        for (ChunkId piece : pieces) {
            if (!store.holds(piece)) {
                lacking.add(piece);
            }
        }
        gone = Sets.difference(lacking, mayWait).size();
        if (!mark.wasLevel()) {
            if (gone > 0) {
                soon();
                return;
            }
            mark = mark.level();
            file.save(mark);
        }
        if (lacking.isEmpty() && piecesLookedAt) {
            return;
        }
        long before = repairer.mended();
        for (ChunkId piece : pieces) {
            if (!piecesLookedAt || !store.holds(piece)) {
                complete(piece, left);
            }
        }
        // Other pieces that could not be restored count as lost.
        gone = Sets.difference(putOff.keySet(), mayWait).size();
        piecesLookedAt = left.isEmpty();
        if (repairer.mended() > before) {
            LOG.warn(
                    "{} frames that the store should have were missing, and were restored from the other site",
                    repairer.mended() - before);
        }
    }

    private void complete(ChunkId piece, Map<ChunkId, String> left) throws IOException {
        try {
            for (ChunkId id : repairer.complete(piece)) {
                if (!left.containsKey(id)) {
                    note(id, "of backup " + piece, left);
                }
            }
        } catch (StoreException.Full e) {
            putOff.put(piece, String.valueOf(e.getMessage()));
        }
    }

    private static void note(ChunkId id, String reason, Map<ChunkId, String> left) {
        if (left.size() < MAX_TOLD) {
            left.put(id, reason);
        }
    }

    /** Continues the scan until the end of the store, or until one tick's byte budget is used. */
    private void read() throws IOException {
        if (mark.at().equals(LogPosition.START)) {
            mark = mark.begun(clock.instant());
        }
        long total = store.usage().frameBytes();
        long before =
                progress.map(Progress::done)
                        .orElseGet(
                                () -> total / (store.durableEnd().pack() + 1) * mark.at().pack());
        progress = Optional.of(new Progress(Math.min(before, total), total));
        long rate =
                Math.max(
                        options.leastBytesPerSecond(),
                        total / Math.max(1, options.period().toSeconds()));
        long budget = rate * options.look().toMillis() / 1000;
        long allowed = budget;
        while (allowed > 0) {
            List<ChunkStore.TailEntry> batch = store.tail(mark.at(), BATCH);
            if (batch.isEmpty()) {
                ended();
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
                mark = mark.at(frame.after());
            }
        }
        progress = Optional.of(new Progress(Math.min(before + budget - allowed, total), total));
        file.save(mark);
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
    private void ended() throws IOException {
        progress = Optional.empty();
        Instant now = clock.instant();
        Instant latest = mark.began().plus(options.period());
        Duration took = Duration.between(mark.began(), now);
        Duration rest = took.compareTo(LEAST) > 0 ? took : LEAST;
        Instant soon = now.plus(rest.multipliedBy(RESTS));
        mark =
                new ScrubCheckpointFile.Mark(
                        LogPosition.START,
                        options.sooner() && soon.isBefore(latest) ? soon : latest,
                        now,
                        mark.wasLevel());
        piecesLookedAt = false;
        // A very short scan is not worth an fsync each time; it is simply repeated after a restart.
        if (took.compareTo(LEAST) > 0 || !options.sooner() || !endSaved) {
            file.save(mark);
            endSaved = true;
        }
    }
}
