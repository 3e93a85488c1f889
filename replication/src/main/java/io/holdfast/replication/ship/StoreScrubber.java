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
 * What neither site has intact, or what there is no space for, is listed in {@link #report}, and tried again. Thread-safe.
 */
public final class StoreScrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreScrubber.class);
    private static final int BATCH = 256;

    /** It reads for a seventh of the time at most: 1.1 MB/s on average, if it may read 8 MB/s. */
    private static final int RESTS = 6;

    private static final Duration LEAST = Duration.ofSeconds(1);

    /** How many looks later it is tried again when the cluster state, the other site or its shipper is awaited. */
    private static final int SOON_LOOKS = 5;

    /** The maximum number of lost frames in a report. */
    public static final int MAX_TOLD = 1_000;

    /**
     * How hard it works.
     *
     * @param period from the start of one reading of the whole store to that of the next, at most
     * @param leastBytesPerSecond read at least so fast, so that a small store is soon known to be sound
     * @param look how often a reading goes on; between two readings it wakes a fifth as often
     * @param retry how long after a failure, or after damage that could not be repaired, it is tried again; and how often the packs
     *     are looked for
     * @param sooner whether a small store is read more often than the period asks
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

        /** For a store of which each reading is paid for: once in that period, however small it is. */
        public Options onceIn(Duration other) {
            return new Options(other, leastBytesPerSecond, look, retry, false);
        }
    }

    /**
     * How the store is.
     *
     * @param through when the store was last read to its end; {@link Instant#EPOCH} when never
     * @param mended frames put back since the process began
     * @param damaged frames known to be damaged, and not yet put back
     * @param gone pieces that should be here, and are not yet put back
     * @param lost frames and pieces that neither site has whole, at most 1,000, with what is known of each
     * @param noRoom of the first piece that there is no space for, a sentence that goes on from the store's name; the others go on
     */
    public record Report(
            Instant through,
            long mended,
            long damaged,
            long gone,
            Map<ChunkId, String> lost,
            Optional<String> noRoom) {
        /** Whether something that should be here is not, as far as is known. */
        public boolean isHurt() {
            return damaged > 0 || gone > 0 || !lost.isEmpty() || noRoom.isPresent();
        }
    }

    /** How far a reading of the store is, in bytes. An estimate for one that began before the process did. */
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

    // Written in rounds alone.
    private volatile ScrubCheckpointFile.Mark mark;
    private volatile long gone;
    private volatile Optional<Progress> progress = Optional.empty();
    private volatile Map<ChunkId, String> lost = Map.of();
    private volatile Optional<String> noRoom = Optional.empty();
    private volatile Optional<String> excusedNoRoom = Optional.empty();

    // Of the rounds alone.
    private final Map<ChunkId, String> putOff = new LinkedHashMap<>();
    private long knownDamage;
    private long packsChecked = System.nanoTime();
    private boolean piecesLookedAt;
    private boolean endSaved;
    private Instant mendAt = Instant.EPOCH;

    /**
     * Not started.
     *
     * @param proven PIECE frames that the cluster state says this store has durably, now; empty while the cluster state is not
     *     known
     * @param excused PIECE frames that are fetched like all, and for which it is no damage to have no space
     * @param yields whether the timer is to do nothing, because somebody else calls {@link #readThrough}
     * @param folder where it is noted how far the reading is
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

    /** As {@link Report#noRoom}, of the excused pieces. */
    public Optional<String> excusedNoRoom() {
        return excusedNoRoom;
    }

    /** Of the reading that is in progress. */
    public Optional<Progress> progress() {
        return progress;
    }

    /** Starts its timer; returns this. */
    public StoreScrubber start() {
        thread.start();
        return this;
    }

    /** What is known now. */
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

    /** Makes a round, and more until a reading that is due has ended. @return the pause after it */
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

    /** @return false when the reading has failed */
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
            LOG.warn("The packs of the store are looked for later: {}", e.toString());
        }
    }

    /** Whether a reading is in progress or due. One that ended in the future was timed by a wrong clock. */
    private boolean isToRead(Instant now) {
        return !mark.at().equals(LogPosition.START)
                || !now.isBefore(mark.began())
                || now.isBefore(mark.through());
    }

    /** Waits; false when it is to end. */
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
            return; // it would take nothing of what is fetched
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

    /** Puts these frames back, where no undamaged one has their id already. */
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

    /** Looks whether the pieces are here and, now and then, whether all below them is. */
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
        // What else could not be put back is lost.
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

    /** Reads on from where the last round ended, until the store's end or {@link Options#look} is over. */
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

    /** Damage that this finds is known from then on, and repaired soon. */
    private void verify(ChunkId id) throws IOException {
        try {
            store.read(id);
        } catch (StoreException.Corrupt e) {
            LOG.warn("Found by the scrub: {}", e.getMessage());
        } catch (StoreException.Missing e) {
            LOG.debug("Swept since the log was read: {}", id);
        }
    }

    /**
     * The next round begins a period after this one did; sooner in a store that is soon read: then it rests for
     * {@link #RESTS} times as long as it has read.
     */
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
        // What is read in a moment is read again after a restart, and is not worth an fsync each
        // time.
        if (took.compareTo(LEAST) > 0 || !options.sooner() || !endSaved) {
            file.save(mark);
            endSaved = true;
        }
    }
}
