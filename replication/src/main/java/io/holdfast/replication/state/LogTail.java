package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.LogTailRank;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One member's copy of a lineage: its state, and every log entry after it, committed or not. Immutable. A promotion reads one from
 * each member that promised, and continues from the {@linkplain #newest newest} (T6). The state is held as bytes if it came from
 * the network or a file, otherwise as a value; either is converted lazily, at most once.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
public final class LogTail {
    private final UUID lineage;
    private final long appliedTerm;
    private final long appliedIndex;
    private final List<LogEntry> entries;
    private final long lastTerm;
    private final long lastIndex;
    private final Epoch joinedEpoch;
    private final Base base;

    /** Lazily caches the base state as bytes and as a value, and the state with all entries applied. */
    private static final class Base {
        private volatile @Nullable ByteString bytes;
        private volatile @Nullable ClusterState state;
        private volatile @Nullable ClusterState materialized;

        Base(@Nullable ByteString bytes, @Nullable ClusterState state) {
            this.bytes = bytes;
            this.state = state;
        }

        ByteString bytes() {
            ByteString known = bytes;
            if (known == null) {
                known = state().toBytes();
                bytes = known;
            }
            return known;
        }

        ClusterState state() {
            ClusterState known = state;
            if (known == null) {
                known = ClusterState.parse(bytes());
                state = known;
            }
            return known;
        }

        ClusterState applyAll(List<LogEntry> entries) {
            ClusterState known = materialized;
            if (known == null) {
                known = state();
                for (LogEntry entry : entries) {
                    if (!entry.data().isEmpty()) {
                        known = known.apply(CommandEntry.parse(entry.data()), entry.index())
                                .state();
                    }
                }
                materialized = known;
            }
            return known;
        }
    }

    private LogTail(
            UUID lineage,
            long appliedTerm,
            long appliedIndex,
            Base base,
            List<LogEntry> entries,
            long lastTerm,
            long lastIndex,
            Epoch joinedEpoch) {
        this.lineage = lineage;
        this.appliedTerm = appliedTerm;
        this.appliedIndex = appliedIndex;
        this.base = base;
        this.entries = List.copyOf(entries);
        this.lastTerm = lastTerm;
        this.lastIndex = lastIndex;
        this.joinedEpoch = joinedEpoch;
        long expected = appliedIndex;
        long term = appliedTerm;
        for (LogEntry entry : entries) {
            expected++;
            if (entry.index() != expected) {
                throw new FormatException("log tail of " + lineage, "entry " + entry.index(), "entry " + expected);
            }
            term = entry.term();
        }
        if (lastIndex != expected || lastTerm != term) {
            throw new FormatException(
                    "log tail of " + lineage, "last entry " + lastTerm + ":" + lastIndex, term + ":" + expected);
        }
    }

    /**
     * Creates a tail from a serialized state, without a joined epoch.
     *
     * @param appliedIndex the index of the last entry in {@code state}; -1 if nothing was applied
     * @param entries the entries after the state, without gaps, ending at {@code lastTerm} and {@code lastIndex}
     * @throws FormatException if there is a gap
     */
    public LogTail(
            UUID lineage,
            long appliedTerm,
            long appliedIndex,
            ByteString state,
            List<LogEntry> entries,
            long lastTerm,
            long lastIndex) {
        this(
                lineage,
                appliedTerm,
                appliedIndex,
                new Base(state, null),
                entries,
                lastTerm,
                lastIndex,
                ClusterState.NO_EPOCH);
    }

    /** Creates a tail from a parsed state, without a joined epoch. */
    public static LogTail of(
            UUID lineage, long appliedTerm, long appliedIndex, ClusterState state, List<LogEntry> entries) {
        return new LogTail(
                lineage,
                appliedTerm,
                appliedIndex,
                new Base(null, state),
                entries,
                entries.isEmpty() ? appliedTerm : entries.getLast().term(),
                entries.isEmpty() ? appliedIndex : entries.getLast().index(),
                ClusterState.NO_EPOCH);
    }

    public LogTail withJoinedEpoch(Epoch epoch) {
        return new LogTail(lineage, appliedTerm, appliedIndex, base, entries, lastTerm, lastIndex, epoch);
    }

    public UUID lineage() {
        return lineage;
    }

    /** Term of the last entry in {@link #state}. */
    public long appliedTerm() {
        return appliedTerm;
    }

    /** Index of the last entry in {@link #state}; -1 when nothing was applied. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** Bytes of the {@link ClusterState} before the entries. */
    public ByteString state() {
        return base.bytes();
    }

    /** The entries after the state, without gaps. */
    public List<LogEntry> entries() {
        return entries;
    }

    /** Term of the last entry. */
    public long lastTerm() {
        return lastTerm;
    }

    /** Index of the last entry. */
    public long lastIndex() {
        return lastIndex;
    }

    /**
     * Returns the newest epoch in which this member belongs to the lineage. If it has left or was not asked, this is {@link
     * ClusterState#NO_EPOCH}, and the applied epoch counts instead.
     */
    public Epoch joinedEpoch() {
        return joinedEpoch;
    }

    /**
     * One entry of the log.
     *
     * @param data a {@link CommandEntry}; empty for entries of Raft itself
     */
    public record LogEntry(long term, long index, ByteString data) {}

    /**
     * Returns this tail's rank; empty if it lacks the entry that opened its lineage. A member that has just started may have
     * applied nothing yet.
     */
    public Optional<LogTailRank> rank() {
        List<Epoch> all = lineageEpochs(materialize());
        if (all.isEmpty()) {
            return Optional.empty();
        }
        List<Epoch> applied = lineageEpochs(base.state());
        Epoch known = applied.isEmpty() ? all.getFirst() : applied.getLast();
        return Optional.of(new LogTailRank(
                all.getFirst(), joinedEpoch.compareTo(known) > 0 ? joinedEpoch : known, lastTerm, lastIndex));
    }

    private List<Epoch> lineageEpochs(ClusterState state) {
        return state.epochs().stream()
                .map(EpochRecord::change)
                .filter(c -> c.lineage().equals(lineage))
                .map(StateCommand.EpochChange::epoch)
                .toList();
    }

    /** Returns the tail from which a promotion continues (see {@link LogTailRank}); empty if none is complete. */
    public static Optional<LogTail> newest(List<LogTail> tails) {
        record Keyed(LogTailRank rank, LogTail tail) {}
        List<Keyed> whole = tails.stream()
                .flatMap(t -> t.rank().map(k -> new Keyed(k, t)).stream())
                .toList();
        return LogTailRank.newest(whole, Keyed::rank).map(Keyed::tail);
    }

    /**
     * The state with every entry applied, committed or not.
     *
     * @throws UnknownVersionException when a newer program wrote an entry
     */
    public ClusterState materialize() {
        return base.applyAll(entries);
    }

    /** Returns the seed of a new lineage: this tail's final state, and the epoch change that forks it. */
    public SeedSnapshot seed(
            Epoch epoch,
            UUID newLineage,
            EpochChangeKind kind,
            String reason,
            String operator,
            long lastContactMicros) {
        ClusterState state = stateFor(epoch);
        ByteString bytes = state.toBytes();
        return new SeedSnapshot(
                state,
                bytes,
                new StateCommand.EpochChange(
                        epoch,
                        newLineage,
                        Optional.of(lineage),
                        lastTerm,
                        lastIndex,
                        state.hash(),
                        kind,
                        "",
                        reason,
                        operator,
                        lastContactMicros));
    }

    /**
     * Unless this lineage was drained, it may go on counting versions. Each epoch therefore gets a range of its own, so that a version
     * read in one lineage matches none of another. That is done in the seed, so that nodes of every release apply the log alike.
     */
    private ClusterState stateFor(Epoch epoch) {
        ClusterState state = materialize();
        if (state.epoch().equals(epoch)) {
            return state;
        }
        StateSections forked = new StateSections(state.sections());
        forked.resources.raiseVersions(epoch.encoded() * VersionedResource.FORK_STEP);
        return new ClusterState(forked);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof LogTail tail
                && lineage.equals(tail.lineage)
                && appliedTerm == tail.appliedTerm
                && appliedIndex == tail.appliedIndex
                && lastTerm == tail.lastTerm
                && lastIndex == tail.lastIndex
                && joinedEpoch.equals(tail.joinedEpoch)
                && entries.equals(tail.entries)
                && state().equals(tail.state());
    }

    @Override
    public int hashCode() {
        return Objects.hash(lineage, appliedTerm, appliedIndex, lastTerm, lastIndex, joinedEpoch);
    }

    @Override
    public String toString() {
        return "Tail{%s, state at %s:%s, %s entries to %s:%s}"
                .formatted(lineage, appliedTerm, appliedIndex, entries.size(), lastTerm, lastIndex);
    }
}
