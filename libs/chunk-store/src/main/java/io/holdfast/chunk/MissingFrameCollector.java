package io.holdfast.chunk;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;

/** Looks up the frames that one walk of a manifest needs, and collects those that are missing. Not thread-safe. */
final class MissingFrameCollector {
    private final ClientVisibleFrames.Frames frames;
    private final IntPredicate visible;
    private final Set<ChunkId> missing = new LinkedHashSet<>();

    /** @param visible whether the walk may see a frame; invisible frames count as missing */
    MissingFrameCollector(ClientVisibleFrames.Frames frames, IntPredicate visible) {
        this.frames = frames;
        this.visible = visible;
    }

    /** Returns the number of a frame and pins it; or notes the frame as missing and returns -1. */
    int require(ChunkId id) {
        int number = find(id);
        if (number < 0 || frames.number(id) < 0) {
            missing.add(id);
            return -1;
        }
        return number;
    }

    /** Like {@link #require} for a stored NODE. Otherwise returns -1 without recording or pinning anything. */
    int requireIfNode(ChunkId id) {
        int number = find(id);
        return number >= 0 && frames.kind(number) == FrameKind.NODE ? require(id) : -1;
    }

    private int find(ChunkId id) {
        int number = frames.find(id);
        return number >= 0 && visible.test(number) ? number : -1;
    }

    /** Notes a frame that is in the index but cannot be read. */
    void add(ChunkId id) {
        missing.add(id);
    }

    /** Whether the maximum number of ids per response is reached. */
    boolean isFull() {
        return missing.size() >= PieceCompletenessVerifier.MAX_REPORTED_MISSING;
    }

    List<ChunkId> missingIds() {
        return missing.stream()
                .limit(PieceCompletenessVerifier.MAX_REPORTED_MISSING)
                .toList();
    }
}
