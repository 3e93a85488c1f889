package io.holdfast.agent.piece;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.holdfast.chunk.FolderOutline;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Fetches, with each frame that a walk lacks, those that it will need next. A tree then costs a round trip for each level and for
 * every few hundred frames, not for each folder or file.
 *
 * <p>The frames that the known nodes refer to are queued in depth-first order. A comparison queues both pieces' nodes of a folder
 * as one step, and leaves out the folders that are equal. A walk may take another order or skip folders: each frame that it uses
 * earns a few speculative ones, which bounds the waste. Not thread-safe.
 */
final class ReadAhead {
    private static final int MAX_FRAMES_PER_READ = 1024;
    private static final int WINDOW_BYTES = 2 << 20;
    private static final int WINDOW_STEPS = 4096;
    private static final int MAX_CACHED_BYTES = 4 * WINDOW_BYTES;

    /** A step takes about 300 bytes. */
    private static final int MAX_STEPS = 1 << 15;

    /** A larger file is worth round trips of its own. */
    static final int MAX_FILE_BYTES = WINDOW_BYTES;

    private static final int CREDIT_PER_FRAME = 4;
    private static final int MAX_CREDIT = 2 * MAX_FRAMES_PER_READ;

    /** The heap use of a cached frame, beside its bytes. */
    private static final int FRAME_OVERHEAD_BYTES = 200;

    private final FrameDecoder decoder;
    private final int maxFileBytes;
    private final boolean comparing;

    /** A ring that begins at the walk's position. The steps that it has skipped come last, since it may return to them. */
    private final Deque<Step> steps = new ArrayDeque<>();

    private final Multiset<Wanted> queued = HashMultiset.create();

    /** Sealed frames, least recently used first. */
    private final SequencedMap<Wanted, byte[]> cache = new LinkedHashMap<>(16, 0.75f, true);

    private long cachedBytes;
    private int averageNodeBytes = 4096;
    private int nodeCredit = 128;
    private int dataCredit;

    /** Whether content was used since the last read. A mount that is only listed fetches none. */
    private boolean usesData;

    /**
     * A frame, and where it is read. A storage gives a session only the children of nodes that the same session has read, so
     * one source's frame never answers for another's.
     */
    record Wanted(FrameSource source, Reference reference) {
        boolean isFrom(FrameSource other) {
            return Objects.equals(source, other);
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Wanted that && reference.equals(that.reference) && isFrom(that.source);
        }

        /** Leaves out the source, whose hash may be costly. */
        @Override
        public int hashCode() {
            return reference.hashCode();
        }
    }

    /** One chunk or node; in a comparison, the node of a folder in each piece that has it. */
    private static final class Step {
        final List<Wanted> frames;

        /** The estimated size of a chunk; 0 for nodes. */
        final int dataBytes;

        boolean expanded;
        boolean used;
        boolean unreadable;

        Step(List<Wanted> frames, int dataBytes) {
            this.frames = frames;
            this.dataBytes = dataBytes;
            this.expanded = dataBytes > 0;
        }
    }

    /** Ends a read whose nodes are much larger than estimated. */
    private static final class WindowFull extends IOException {}

    /**
     * @param top the node where the walk begins; two for a comparison, and none if it is not known
     * @param withContent whether the walk may read files too
     */
    ReadAhead(FrameDecoder decoder, List<Wanted> top, boolean withContent) {
        this.decoder = decoder;
        this.maxFileBytes = withContent ? MAX_FILE_BYTES : 0;
        this.comparing = top.size() > 1;
        if (!top.isEmpty()) {
            push(new Step(top, 0));
        }
    }

    boolean has(Wanted frame) {
        return cache.containsKey(frame);
    }

    /** Whether a frame is cached or queued. */
    boolean expects(Wanted frame) {
        return queued.contains(frame) || has(frame);
    }

    /** Returns a node that is expected, or continues the walk from one that is not. */
    byte[] node(Wanted node) throws IOException {
        if (!expects(node)) {
            push(new Step(List.of(node), 0));
            // Without its counterpart, every subfolder would seem to differ.
            steps.element().expanded = comparing;
        }
        return frame(node);
    }

    /** Returns a frame that is {@linkplain #expects expected}, without verifying it. Fails only if that one cannot be read. */
    byte[] frame(Wanted wanted) throws IOException {
        if (!queued.contains(wanted)) {
            return Objects.requireNonNull(cache.get(wanted));
        }
        advanceTo(wanted);
        byte[] frame = cache.get(wanted);
        if (frame == null) {
            frame = fetch(wanted);
        }
        Step current = steps.pop();
        expand(current);
        steps.push(current);
        return frame;
    }

    private void advanceTo(Wanted wanted) {
        while (!steps.element().frames.contains(wanted)) {
            Step passed = steps.pop();
            if (passed.used) {
                passed.frames.forEach(queued::remove);
            } else {
                steps.add(passed);
            }
        }
        Step step = steps.element();
        int earned = step.used ? 0 : CREDIT_PER_FRAME * step.frames.size();
        step.used = true;
        nodeCredit = Math.min(MAX_CREDIT, nodeCredit + earned);
        if (step.dataBytes > 0) {
            dataCredit = Math.min(MAX_CREDIT, dataCredit + earned);
            usesData = true;
        }
    }

    private byte[] fetch(Wanted needed) throws IOException {
        SequencedMap<Wanted, Step> batch = plan(needed);
        usesData = false;
        Map<Wanted, byte[]> received = new LinkedHashMap<>();
        try {
            read(batch, needed.source(), received);
            for (Wanted other : batch.keySet()) {
                if (!other.isFrom(needed.source())) {
                    read(batch, other.source(), received);
                    break;
                }
            }
        } catch (IOException e) {
            if (!received.containsKey(needed)) {
                throw e;
            }
            // The failure is reported when the walk needs that frame.
        }
        received.forEach(this::store);
        return Objects.requireNonNull(received.get(needed));
    }

    /** Chooses what to fetch: the needed frame first, then what the cache lacks of the window that follows it. */
    private SequencedMap<Wanted, Step> plan(Wanted needed) {
        SequencedMap<Wanted, Step> batch = new LinkedHashMap<>(Map.of(needed, steps.element()));
        Deque<Step> window = new ArrayDeque<>();
        long bytes = 0;
        while (!steps.isEmpty()
                && window.size() < WINDOW_STEPS
                && bytes < WINDOW_BYTES
                && batch.size() + steps.element().frames.size() <= MAX_FRAMES_PER_READ) {
            Step step = steps.pop();
            window.push(step);
            expand(step);
            for (Wanted frame : step.frames) {
                byte[] cached = cache.get(frame);
                if (cached != null) {
                    bytes += cached.length;
                } else if (!batch.containsKey(frame) && !step.unreadable && takeCredit(step)) {
                    batch.put(frame, step);
                    bytes += step.dataBytes > 0 ? step.dataBytes : averageNodeBytes;
                }
            }
        }
        window.forEach(steps::push);
        return batch;
    }

    private boolean takeCredit(Step step) {
        if (step.dataBytes > 0 ? !usesData || dataCredit == 0 : nodeCredit == 0) {
            return false;
        }
        if (step.dataBytes > 0) {
            dataCredit--;
        } else {
            nodeCredit--;
        }
        return true;
    }

    /** Reads the frames of a batch that one source has. */
    private void read(Map<Wanted, Step> batch, FrameSource source, Map<Wanted, byte[]> received) throws IOException {
        List<Wanted> wanted =
                batch.keySet().stream().filter(w -> w.isFrom(source)).toList();
        Iterator<Wanted> each = wanted.iterator();
        long[] bytes = {
            received.values().stream().mapToLong(frame -> frame.length).sum()
        };
        try {
            source.read(wanted.stream().map(w -> w.reference().id()).toList(), (_, frame) -> {
                Wanted next = each.next();
                received.put(next, frame);
                if (Objects.requireNonNull(batch.get(next)).dataBytes == 0) {
                    averageNodeBytes += (frame.length - averageNodeBytes) / 8;
                }
                bytes[0] += frame.length;
                if (bytes[0] > 2 * WINDOW_BYTES && each.hasNext()) {
                    throw new WindowFull();
                }
            });
            if (each.hasNext()) {
                throw new StoreException.Missing(
                        "the storage answered no chunk " + each.next().reference());
            }
        } catch (IOException e) {
            if (PieceReader.damage(e) != null && each.hasNext()) {
                Objects.requireNonNull(batch.get(each.next())).unreadable = true;
            }
            throw e;
        }
    }

    private void store(Wanted wanted, byte[] frame) {
        if (cache.put(wanted, frame) == null) {
            cachedBytes += frame.length + FRAME_OVERHEAD_BYTES;
        }
        while (cachedBytes > MAX_CACHED_BYTES) {
            cachedBytes -= cache.pollFirstEntry().getValue().length + FRAME_OVERHEAD_BYTES;
        }
    }

    /** Queues the children of a step that was just removed from the head, if its nodes are cached. */
    private void expand(Step step) {
        if (step.expanded || !step.frames.stream().allMatch(cache::containsKey)) {
            return;
        }
        step.expanded = true;
        try {
            Wanted first = step.frames.getFirst();
            Wanted last = step.frames.getLast();
            List<FolderOutline.Child> others = step.frames.size() > 1 ? children(last) : List.of();
            differing(first.source(), children(first), last.source(), others)
                    .reversed()
                    .forEach(this::push);
        } catch (IOException e) {
            // The walk reports a damaged node when it reaches it.
        }
    }

    private List<FolderOutline.Child> children(Wanted node) throws IOException {
        byte[] frame = Objects.requireNonNull(cache.get(node));
        return FolderOutline.of(decoder.open(node.reference(), frame), maxFileBytes);
    }

    /** Pairs two folders' children by name, and leaves out the equal ones. */
    private static List<Step> differing(
            FrameSource olderSource,
            List<FolderOutline.Child> older,
            FrameSource newerSource,
            List<FolderOutline.Child> newer) {
        List<Step> found = new ArrayList<>();
        for (int i = 0, k = 0; i < older.size() || k < newer.size(); ) {
            int order = k == newer.size()
                    ? -1
                    : i == older.size()
                            ? 1
                            : Arrays.compareUnsigned(
                                    older.get(i).name(), newer.get(k).name());
            if (order != 0) {
                FolderOutline.Child only = order < 0 ? older.get(i++) : newer.get(k++);
                Wanted frame = new Wanted(order < 0 ? olderSource : newerSource, only.reference());
                found.add(new Step(List.of(frame), only.dataBytes()));
                continue;
            }
            Reference before = older.get(i++).reference();
            Reference after = newer.get(k++).reference();
            if (!before.equals(after)) {
                found.add(new Step(List.of(new Wanted(olderSource, before), new Wanted(newerSource, after)), 0));
            }
        }
        return found;
    }

    private void push(Step step) {
        steps.push(step);
        queued.addAll(step.frames);
        if (steps.size() > MAX_STEPS) {
            steps.removeLast().frames.forEach(queued::remove);
        }
    }
}
