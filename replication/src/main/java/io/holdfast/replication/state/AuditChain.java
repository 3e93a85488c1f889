package io.holdfast.replication.state;

import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.NotedDeed;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.StreamSupport;

/**
 * The replicated part of the audit log: the entries of its two newest parts, and the final hash of each full part, which
 * authenticates the nodes' archive files. Immutable; grows by one hash for {@link AuditEntry#PART} entries.
 */
public final class AuditChain {
    public static final AuditChain EMPTY =
            new AuditChain(0, PersistentMap.empty(), PersistentMap.empty(), PersistentMap.empty());

    /** The number of node runs tracked for deduplication. An event of an evicted run could be appended twice. */
    private static final int MAX_SOURCES = 1_000;

    /** Carried-over events are tracked separately, so that no node can preempt another node's future events. */
    private static final String CARRIED_PREFIX = "carried ";

    private final long size;
    private final PersistentMap<Long, String> lines;
    private final PersistentMap<Long, String> partHashes;
    private final PersistentMap<String, AuditSerialRanges> serialsBySource;

    private AuditChain(
            long size,
            PersistentMap<Long, String> lines,
            PersistentMap<Long, String> partHashes,
            PersistentMap<String, AuditSerialRanges> serialsBySource) {
        this.size = size;
        this.lines = lines;
        this.partHashes = partHashes;
        this.serialsBySource = serialsBySource;
    }

    /** Returns the total number of entries ever appended, which is also the newest entry's number. */
    public long size() {
        return size;
    }

    /** The hash of the newest entry. */
    public String headHash() {
        return lines.get(size).map(AuditEntry::hashOf).orElse(AuditEntry.START);
    }

    /** The part of the newest entry; -1 before the first. */
    public long newestPart() {
        return AuditEntry.partOf(size);
    }

    /** Returns the hash of a part's last entry so far. */
    public String partHash(long part) {
        return part < 0 ? AuditEntry.START : partHashes.get(part).orElseGet(this::headHash);
    }

    /** Returns the lines of a part; empty unless it is one of the two newest. */
    public List<String> lines(long part) {
        return LongStream.rangeClosed(1, AuditEntry.PART)
                .boxed()
                .flatMap(i -> lines.get(part * AuditEntry.PART + i).stream())
                .toList();
    }

    /** Checks that the lines are exactly the given part. Returns a description of the first mismatch, if any. */
    public Optional<String> findMismatch(long part, List<String> found) {
        long number = part * AuditEntry.PART;
        long last = Math.min(size, number + AuditEntry.PART);
        String previous = partHash(part - 1);
        for (String line : found) {
            Optional<String> flaw = AuditEntry.flaw(line, ++number, previous);
            if (flaw.isPresent()) {
                return flaw;
            }
            previous = AuditEntry.hashOf(line);
        }
        if (number < last) {
            return Optional.of("entries " + (number + 1) + " to " + last + " are missing");
        }
        return previous.equals(partHash(part))
                ? Optional.empty()
                : Optional.of("entries %s to %s are not those that the record proves"
                        .formatted(part * AuditEntry.PART + 1, number));
    }

    /** Whether an event was appended by its own node or, if {@code carried}, by any node. */
    public boolean contains(NotedDeed event, boolean carried) {
        return serials(event.source()).contains(event.serial())
                || (carried && serials(CARRIED_PREFIX + event.source()).contains(event.serial()));
    }

    /** Returns, by node, how many of its events are missing although later ones were appended. */
    public SortedMap<String, Long> missingEventsByNode() {
        SortedMap<String, Long> lacking = new TreeMap<>();
        for (var source : serialsBySource) {
            long count = source.getKey().startsWith(CARRIED_PREFIX)
                    ? 0
                    : source.getValue().countMissing(serials(CARRIED_PREFIX + source.getKey()));
            if (count > 0) {
                lacking.merge(source.getKey().split("/", 2)[0], count, Long::sum);
            }
        }
        return lacking;
    }

    private AuditSerialRanges serials(String source) {
        return serialsBySource.get(source).orElse(AuditSerialRanges.NONE);
    }

    /** Returns the chain with an event appended that the cluster state itself generated. */
    AuditChain append(Deed deed, long timeMicros, long nowMicros, Epoch epoch) {
        return append(
                new NotedDeed(
                        "",
                        epoch.toString(),
                        serials("/" + epoch).last() + 1,
                        Micros.toInstant(timeMicros),
                        "",
                        "",
                        1,
                        deed),
                "",
                nowMicros,
                epoch);
    }

    /** Returns the chain with this event appended, unless it is a duplicate. */
    AuditChain append(NotedDeed event, String carriedBy, long nowMicros, Epoch epoch) {
        if (contains(event, !carriedBy.isEmpty())) {
            return this;
        }
        long number = size + 1;
        String line = new AuditEntry(
                        number, headHash(), Micros.toInstant(nowMicros), epoch.toString(), carriedBy, event)
                .line();
        PersistentMap<Long, String> kept = lines.with(number, line);
        for (long old = (AuditEntry.partOf(number) - 1) * AuditEntry.PART; kept.containsKey(old); old--) {
            kept = kept.without(old);
        }
        String source = (carriedBy.isEmpty() ? "" : CARRIED_PREFIX) + event.source();
        return new AuditChain(
                number,
                kept,
                number % AuditEntry.PART == 0
                        ? partHashes.with(AuditEntry.partOf(number), AuditEntry.hashOf(line))
                        : partHashes,
                evictOldestIfFull(serialsBySource.with(source, serials(source).with(event.serial(), number))));
    }

    private static PersistentMap<String, AuditSerialRanges> evictOldestIfFull(
            PersistentMap<String, AuditSerialRanges> all) {
        return all.size() <= MAX_SOURCES
                ? all
                : all.without(StreamSupport.stream(all.spliterator(), false)
                        .min(Comparator.comparingLong(e -> e.getValue().newest()))
                        .orElseThrow()
                        .getKey());
    }

    void write(State.Builder state) {
        if (size == 0) {
            return; // keeps the bytes equal to those of releases without an audit chain
        }
        var b = state.getAuditChainBuilder().setSize(size);
        lines.values().forEach(b::addLines);
        partHashes.values().forEach(b::addSeals);
        for (var e : serialsBySource) {
            var source = b.addSourcesBuilder()
                    .setName(e.getKey())
                    .setNewest(e.getValue().newest());
            e.getValue()
                    .ranges()
                    .forEach((first, last) ->
                            source.addRangesBuilder().setFirst(first).setLast(last));
        }
    }

    static AuditChain read(State state) {
        var p = state.getAuditChain();
        long dropped = Math.max(0, AuditEntry.partOf(p.getSize()) - 1) * AuditEntry.PART;
        if (p.getSealsCount() != p.getSize() / AuditEntry.PART || dropped + p.getLinesCount() != p.getSize()) {
            throw new FormatException(
                    "audit chain", p.getSize() + " entries", "a hash for each full part, and the two newest parts");
        }
        SortedMap<String, AuditSerialRanges> serialsBySource = new TreeMap<>();
        for (var source : p.getSourcesList()) {
            TreeMap<Long, Long> ranges = new TreeMap<>();
            source.getRangesList().forEach(r -> ranges.put(r.getFirst(), r.getLast()));
            serialsBySource.put(source.getName(), new AuditSerialRanges(ranges, source.getNewest()));
        }
        return new AuditChain(
                p.getSize(),
                indexByNumber(p.getLinesList(), dropped + 1),
                indexByNumber(p.getSealsList(), 0),
                PersistentMap.copyOf(serialsBySource));
    }

    private static PersistentMap<Long, String> indexByNumber(List<String> texts, long first) {
        SortedMap<Long, String> map = new TreeMap<>();
        texts.forEach(text -> map.put(first + map.size(), text));
        return PersistentMap.copyOf(map);
    }
}
