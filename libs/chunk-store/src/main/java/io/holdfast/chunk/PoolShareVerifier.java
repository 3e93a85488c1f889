package io.holdfast.chunk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * One member's part of the proof that a pool holds a complete piece. Every member has all nodes of a manifest, and of its chunks
 * those that it owns; so each walks the manifest alone, and looks for its own.
 *
 * <p>A node does not record its children's kinds, so a member that lacks another owner's child cannot tell whether its own chunks
 * lie below it. Each member therefore also returns a digest of the nodes it walked. The piece is complete when no member lacks
 * anything and all digests match. Reads each node once; caches nothing.
 */
public final class PoolShareVerifier {
    /** Nodes are digested in buckets by the first byte of their id, so that locating a difference lists only a few nodes. */
    public static final int BUCKETS = 256;

    public static final int MAX_LISTED_NODES = 100_000;

    private PoolShareVerifier() {}

    /**
     * A verification request to one member.
     *
     * @param owns whether the member is responsible for a frame
     * @param salt for the digests; unknown to clients, so they cannot craft collisions
     * @param bucketsToList buckets whose node ids are to be returned
     */
    public record Request(Predicate<ChunkId> owns, UUID salt, BitSet bucketsToList) {}

    /**
     * A member's verification result.
     *
     * @param missing its missing frames and unreadable nodes; at most {@link PieceCompletenessVerifier#MAX_REPORTED_MISSING}
     * @param digests one per bucket
     * @param nodes the number of nodes walked
     * @param listedNodes the walked nodes in the requested buckets
     */
    public record Answer(List<ChunkId> missing, List<Long> digests, long nodes, List<ChunkId> listedNodes) {}

    /**
     * Walks a manifest, pinning its nodes and this member's chunks. Only for callers that may see the whole store.
     *
     * @throws StoreException.Corrupt if the root is not a NODE or a PIECE is below it; thrown on the member that owns that
     *     frame
     */
    public static Answer walk(ChunkId root, ClientVisibleFrames.Frames frames, Request request) throws IOException {
        return walk(root, frames, new MissingFrameCollector(frames, _ -> true), request);
    }

    static Answer walk(ChunkId root, ClientVisibleFrames.Frames frames, MissingFrameCollector missing, Request request)
            throws IOException {
        Walk walk = new Walk(frames, missing, request);
        int top = walk.visit(root, request.owns().test(root));
        if (top >= 0 && frames.kind(top) != FrameKind.NODE) {
            throw new StoreException.Corrupt("Root " + root + " of a piece is a " + frames.kind(top) + ", not a NODE");
        }
        return walk.run();
    }

    private static final class Walk {
        private final ClientVisibleFrames.Frames frames;
        private final MissingFrameCollector missing;
        private final Request request;
        private final MessageDigest sha256 = Frame.sha256();
        private final byte[] salt;
        private final List<ChunkId> listedNodes = new ArrayList<>();
        private final long[] digests = new long[BUCKETS];
        private final FrameSet seen = new FrameSet();
        private final MarkQueue queue = new MarkQueue();
        private long nodes;

        Walk(ClientVisibleFrames.Frames frames, MissingFrameCollector missing, Request request) {
            this.frames = frames;
            this.missing = missing;
            this.request = request;
            this.salt = request.salt().toString().getBytes(StandardCharsets.US_ASCII);
        }

        /** @return the frame's number, or -1 */
        int visit(ChunkId id, boolean owned) throws StoreException.Corrupt {
            int number = owned ? missing.require(id) : missing.requireIfNode(id);
            if (number < 0) {
                return -1;
            }
            FrameKind kind = frames.kind(number);
            if (kind == FrameKind.PIECE) {
                throw new StoreException.Corrupt("A manifest refers to PIECE " + id);
            }
            if (kind == FrameKind.NODE && seen.add(number)) {
                queue.add(number);
            }
            return number;
        }

        Answer run() throws IOException {
            while (!queue.isEmpty() && !missing.isFull()) {
                ChunkId node = frames.id(queue.next());
                List<ChunkId> children;
                try {
                    children = frames.children(node);
                } catch (StoreException.Corrupt | StoreException.Missing e) {
                    missing.add(node);
                    continue;
                }
                addToDigest(node);
                for (ChunkId child : children) {
                    var _ = visit(child, request.owns().test(child));
                }
            }
            return new Answer(
                    missing.missingIds(), Arrays.stream(digests).boxed().toList(), nodes, listedNodes);
        }

        private void addToDigest(ChunkId node) {
            int bucket = (int) (node.prefix() >>> Long.SIZE - Byte.SIZE);
            sha256.update(salt);
            digests[bucket] += ByteBuffer.wrap(sha256.digest(node.bytes())).getLong();
            nodes++;
            if (request.bucketsToList().get(bucket) && listedNodes.size() < MAX_LISTED_NODES) {
                listedNodes.add(node);
            }
        }
    }

    /** Returns the frames that any member reported missing. */
    public static List<ChunkId> missing(Collection<Answer> answers) {
        return answers.stream()
                .flatMap(answer -> answer.missing().stream())
                .distinct()
                .limit(PieceCompletenessVerifier.MAX_REPORTED_MISSING)
                .toList();
    }

    /** Buckets in which the members have walked different nodes, as many as fit into an answer; empty when there is none. */
    public static BitSet differingBuckets(Collection<Answer> answers) {
        long each = 1 + answers.stream().mapToLong(Answer::nodes).max().orElse(0) / BUCKETS;
        BitSet buckets = new BitSet();
        IntStream.range(0, BUCKETS)
                .filter(bucket -> answers.stream()
                                .map(answer -> answer.digests().get(bucket))
                                .distinct()
                                .count()
                        > 1)
                .limit(Math.max(1, MAX_LISTED_NODES / 2 / each))
                .forEach(buckets::set);
        return buckets;
    }

    /** Returns the nodes that some members listed, but not all. */
    public static List<ChunkId> unsharedNodes(Collection<Answer> answers) {
        Map<ChunkId, Integer> named = new LinkedHashMap<>();
        answers.forEach(answer -> answer.listedNodes().forEach(id -> named.merge(id, 1, Integer::sum)));
        named.values().removeIf(count -> count >= answers.size());
        return named.keySet().stream()
                .limit(PieceCompletenessVerifier.MAX_REPORTED_MISSING)
                .toList();
    }
}
