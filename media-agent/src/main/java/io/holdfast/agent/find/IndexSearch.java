package io.holdfast.agent.find;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.FileNameSearchPattern;
import io.holdfast.agent.proto.v1.FindOrder;
import io.holdfast.agent.proto.v1.FindSummary;
import io.holdfast.agent.proto.v1.FoundPath;
import io.holdfast.agent.proto.v1.FoundVersion;
import io.holdfast.chunk.ChunkId;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Function;

/** One search: scans the index and keeps the best matches, up to the requested limit. */
public final class IndexSearch {

    private static final long MAX_HELD_BYTES = 8 << 20;

    private static final Comparator<Hit> WORST_FIRST = Comparator.comparing(Hit::fit)
            .reversed()
            .thenComparingLong(Hit::mtimeMicros)
            .thenComparing(Hit::path, (a, b) -> FileNameIndexFormat.compare(b, a));

    private final FileNameIndexFormat.Reader index;
    private final int limit;
    private final BitSet searchedSlots = new BitSet();
    private final BitSet searchedPositions = new BitSet();

    /** Maps each slot to the position of its piece in the request. */
    private final int[] positionsBySlot = new int[JobTickets.MAX_PIECES];

    private final PriorityQueue<Hit> bestHits = new PriorityQueue<>(WORST_FIRST);
    private long heldBytes;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Hit(byte[] path, FileNameSearchPattern.Fit fit, long mtimeMicros, byte[] versions) {
        int bytes() {
            return path.length + versions.length;
        }
    }

    private IndexSearch(FileNameIndexFormat.Reader index, FindOrder order) {
        this.index = index;
        this.limit = Math.clamp(order.getLimit(), 1, FileNameSearchPattern.MAX_PATHS);
        List<ChunkId> pieces = WireCodec.chunkIds(order.getPieces(), JobTickets.MAX_PIECES);
        for (int position = 0; position < pieces.size(); position++) {
            Integer slot = index.slots().get(pieces.get(position));
            if (slot != null) {
                searchedSlots.set(slot);
                searchedPositions.set(position);
                positionsBySlot[slot] = position;
            }
        }
    }

    /** The search results, best match first. */
    public record Result(FindSummary summary, List<FoundPath> paths) {}

    /**
     * Searches those requested pieces that are indexed.
     *
     * @param plain the decrypted index
     * @throws IOException if the index is malformed
     */
    public static Result run(InputStream plain, FindOrder order) throws IOException {
        IndexSearch search = new IndexSearch(new FileNameIndexFormat.Reader(plain), order);
        FindSummary.Builder summary =
                FindSummary.newBuilder().setSearched(ByteString.copyFrom(search.searchedPositions.toByteArray()));
        if (!order.getPattern().isEmpty()) {
            search.scan(FileNameSearchPattern.matcher(order.getPattern(), order.getExact()), summary);
        }
        List<FoundPath> paths = new ArrayList<>();
        while (!search.bestHits.isEmpty()) {
            paths.add(search.toFoundPath(search.bestHits.remove()));
        }
        return new Result(summary.build(), paths.reversed());
    }

    private void scan(Function<byte[], FileNameSearchPattern.Fit> matcher, FindSummary.Builder summary)
            throws IOException {
        while (index.next()) {
            byte[] path = index.path();
            FileNameSearchPattern.Fit fit = matcher.apply(path);
            if (fit != FileNameSearchPattern.Fit.NOT && offer(path, fit)) {
                summary.setPaths(summary.getPaths() + 1);
            }
            if (path.length > FileNameIndexFormat.MAX_FOLDER_PATH_BYTES
                    && parseSearchedVersions(index.versions()).stream().anyMatch(v -> v.node() != null)) {
                summary.setTooDeep(true);
            }
        }
    }

    /** Keeps the path if it ranks among the best hits. Returns false if no searched piece contains it. */
    private boolean offer(byte[] path, FileNameSearchPattern.Fit fit) throws IOException {
        List<FileVersion> versions = parseSearchedVersions(index.versions());
        if (versions.isEmpty()) {
            return false;
        }
        long newest = Long.MIN_VALUE;
        for (FileVersion version : versions) {
            newest = Math.max(newest, version.mtimeMicros());
        }
        Hit hit = new Hit(path, fit, newest, index.versions());
        if (bestHits.size() < limit || WORST_FIRST.compare(hit, bestHits.element()) > 0) {
            bestHits.add(hit);
            heldBytes += hit.bytes();
            while (bestHits.size() > limit || heldBytes > MAX_HELD_BYTES) {
                heldBytes -= bestHits.remove().bytes();
            }
        }
        return true;
    }

    private List<FileVersion> parseSearchedVersions(byte[] bytes) throws IOException {
        List<FileVersion> versions = FileVersion.parse(bytes);
        versions.removeIf(version -> !version.slots().intersects(searchedSlots));
        return versions;
    }

    private FoundPath toFoundPath(Hit hit) throws IOException {
        List<FileVersion> versions = parseSearchedVersions(hit.versions);
        return FoundPath.newBuilder()
                .setPath(ByteString.copyFrom(hit.path))
                .setAllVersions(versions.size())
                .addAllVersions(versions.stream()
                        .map(this::toFoundVersion)
                        .sorted(Comparator.comparingInt(FoundVersion::getNewest))
                        .limit(FileNameSearchPattern.MAX_VERSIONS)
                        .toList())
                .build();
    }

    private FoundVersion toFoundVersion(FileVersion version) {
        IntSummaryStatistics in = version.slots().stream()
                .filter(searchedSlots::get)
                .map(slot -> positionsBySlot[slot])
                .summaryStatistics();
        return FoundVersion.newBuilder()
                .setFolder(version.node() != null)
                .setSize(version.size())
                .setMtimeMicros(version.mtimeMicros())
                .setNewest(in.getMin())
                .setOldest(in.getMax())
                .setPieces((int) in.getCount())
                .build();
    }
}
