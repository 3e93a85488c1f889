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

    private static final Comparator<Hit> WORST_FIRST =
            Comparator.comparing(Hit::fit)
                    .reversed()
                    .thenComparingLong(Hit::mtimeMicros)
                    .thenComparing(Hit::path, (a, b) -> FileNameIndexFormat.compare(b, a));

    private final FileNameIndexFormat.Reader index;
    private final int limit;
    private final BitSet slots = new BitSet();
    private final BitSet searched = new BitSet();

    /** Maps each slot to the position of its piece in the request. */
    private final int[] places = new int[JobTickets.MAX_PIECES];

    private final PriorityQueue<Hit> best = new PriorityQueue<>(WORST_FIRST);
    private long heldBytes;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Hit(
            byte[] path, FileNameSearchPattern.Fit fit, long mtimeMicros, byte[] versions) {
        int bytes() {
            return path.length + versions.length;
        }
    }

    private IndexSearch(FileNameIndexFormat.Reader index, FindOrder order) {
        this.index = index;
        this.limit = Math.clamp(order.getLimit(), 1, FileNameSearchPattern.MAX_PATHS);
        List<ChunkId> pieces = WireCodec.chunkIds(order.getPieces(), JobTickets.MAX_PIECES);
        for (int place = 0; place < pieces.size(); place++) {
            Integer slot = index.slots().get(pieces.get(place));
            if (slot != null) {
                slots.set(slot);
                searched.set(place);
                places[slot] = place;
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
                FindSummary.newBuilder()
                        .setSearched(ByteString.copyFrom(search.searched.toByteArray()));
        if (!order.getPattern().isEmpty()) {
            search.scan(FileNameSearchPattern.judge(order.getPattern(), order.getExact()), summary);
        }
        List<FoundPath> paths = new ArrayList<>();
        while (!search.best.isEmpty()) {
            paths.add(search.told(search.best.remove()));
        }
        return new Result(summary.build(), paths.reversed());
    }

    private void scan(
            Function<byte[], FileNameSearchPattern.Fit> judge, FindSummary.Builder summary)
            throws IOException {
        while (index.next()) {
            byte[] path = index.path();
            FileNameSearchPattern.Fit fit = judge.apply(path);
            if (fit != FileNameSearchPattern.Fit.NOT && offer(path, fit)) {
                summary.setPaths(summary.getPaths() + 1);
            }
            if (path.length > FileNameIndexFormat.MAX_FOLDER_BYTES
                    && wanted(index.versions()).stream().anyMatch(v -> v.node() != null)) {
                summary.setTooDeep(true);
            }
        }
    }

    /** Keeps the path if it ranks among the best hits. Returns false if no searched piece contains it. */
    private boolean offer(byte[] path, FileNameSearchPattern.Fit fit) throws IOException {
        List<FileVersion> versions = wanted(index.versions());
        if (versions.isEmpty()) {
            return false;
        }
        long newest = Long.MIN_VALUE;
        for (FileVersion version : versions) {
            newest = Math.max(newest, version.mtimeMicros());
        }
        Hit hit = new Hit(path, fit, newest, index.versions());
        if (best.size() < limit || WORST_FIRST.compare(hit, best.element()) > 0) {
            best.add(hit);
            heldBytes += hit.bytes();
            while (best.size() > limit || heldBytes > MAX_HELD_BYTES) {
                heldBytes -= best.remove().bytes();
            }
        }
        return true;
    }

    private List<FileVersion> wanted(byte[] bytes) throws IOException {
        List<FileVersion> versions = FileVersion.parse(bytes);
        versions.removeIf(version -> !version.slots().intersects(slots));
        return versions;
    }

    private FoundPath told(Hit hit) throws IOException {
        List<FileVersion> versions = wanted(hit.versions);
        return FoundPath.newBuilder()
                .setPath(ByteString.copyFrom(hit.path))
                .setAllVersions(versions.size())
                .addAllVersions(
                        versions.stream()
                                .map(this::told)
                                .sorted(Comparator.comparingInt(FoundVersion::getNewest))
                                .limit(FileNameSearchPattern.MAX_VERSIONS)
                                .toList())
                .build();
    }

    private FoundVersion told(FileVersion version) {
        IntSummaryStatistics in =
                version.slots().stream()
                        .filter(slots::get)
                        .map(slot -> places[slot])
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
