package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.FrameSet;
import io.holdfast.chunk.MarkQueue;
import io.holdfast.chunk.PieceHeader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;

/**
 * Follows manifests through a vault, and notes which packs they need until when. It reads frames from the cluster where it can, and else from
 * the vault. Copying, repairing and emptying a doomed pack are all this walk. For one thread.
 */
final class VaultWalk {
    private static final int FRAMES_PER_READ = 512;

    /** Few, since a node may have 8,192 children. */
    private static final int NODES_PER_READ = 16;

    private final VaultMedium medium;
    private final VaultIndex index;
    private final FrameRepairer.RemoteStore source;
    private final Optional<VaultUploader> uploader;

    /** By date: the nodes below which everything is there, and asked to be locked until then. */
    private final NavigableMap<Instant, FrameSet> completeNodes = new TreeMap<>();

    private final FrameSet used = new FrameSet();

    /** Of each pack, the bytes that the walked backups use. Only a walk that just looks counts them. */
    final Map<Integer, Long> usedBytes = new HashMap<>();

    /** The latest date for which each pack is needed. The caller removes what it has locked. */
    final Map<Integer, Instant> neededUntil = new HashMap<>();

    /** @param uploader gets the frames that are in no reliable pack; without it, the walk only looks */
    VaultWalk(
            VaultMedium medium, VaultIndex index, FrameRepairer.RemoteStore source, Optional<VaultUploader> uploader) {
        this.medium = medium;
        this.index = index;
        this.source = source;
        this.uploader = uploader;
    }

    /** Returns whether all below the root is in the vault, or on its way. */
    boolean walk(ChunkId root, Instant until) throws IOException {
        Tree tree = new Tree(until);
        tree.visit(root);
        while (!tree.nodes.isEmpty() || !tree.unsent.isEmpty()) {
            if (tree.nodes.isEmpty() || tree.unsent.size() >= FRAMES_PER_READ) {
                tree.send();
            } else {
                tree.expand();
            }
        }
        if (tree.isComplete) {
            completeNodes.computeIfAbsent(until, _ -> new FrameSet()).addAll(tree.seen);
        }
        return tree.isComplete;
    }

    Optional<PieceHeader> header(ChunkId id) throws IOException {
        List<PieceHeader> found = new ArrayList<>(index.header(id).stream().toList());
        if (found.isEmpty()) {
            var _ = fetch(List.of(id), (_, frame) -> found.add(PieceHeader.parse(frame)));
        }
        return found.stream().findFirst();
    }

    /** Returns whether all were found. An unreachable source has none, but an unreachable vault is an error. */
    private boolean fetch(Collection<ChunkId> ids, FrameRepairer.SinkById sink) throws IOException {
        Set<ChunkId> left = new LinkedHashSet<>(ids);
        FrameRepairer.SinkById taker = (id, frame) -> {
            if (left.remove(id)) {
                sink.accept(id, frame);
            }
        };
        try {
            source.read(List.copyOf(left), (FrameRepairer.SinkById) (id, frame) -> {
                try {
                    taker.accept(id, frame);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        } catch (IOException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
        }
        if (!left.isEmpty() && uploader.isPresent() && left.stream().anyMatch(this::isUnsent)) {
            uploader.get().flush();
        }
        index.read(medium, List.copyOf(left), taker);
        return left.isEmpty();
    }

    private boolean isUnsent(ChunkId id) {
        int number = index.frames.findIntact(id);
        return number >= 0 && !index.packs.containsKey(index.frames.pack(number));
    }

    /** The walk of one manifest. */
    private final class Tree {
        final Instant until;
        final FrameSet seen = new FrameSet();
        final MarkQueue nodes = new MarkQueue();
        final Set<ChunkId> unsent = new LinkedHashSet<>();
        boolean isComplete = true;

        Tree(Instant until) {
            this.until = until;
        }

        void visit(ChunkId id) {
            int number = index.frames.findIntact(id);
            if (number >= 0 && (uploader.isEmpty() || index.isReliable(index.frames.pack(number)))) {
                use(number);
            } else if (uploader.isPresent()) {
                unsent.add(id);
            } else {
                isComplete = false;
            }
        }

        private void use(int number) {
            ChunkIndex.Located at = index.frames.get(number);
            neededUntil.merge(at.pack(), until, BinaryOperator.maxBy(Comparator.naturalOrder()));
            if (uploader.isEmpty() && used.add(number)) {
                usedBytes.merge(at.pack(), (long) PackFormat.RECORD_HEADER_BYTES + at.frameBytes(), Long::sum);
            }
            if (at.kind() == FrameKind.NODE
                    && completeNodes.tailMap(until).values().stream().noneMatch(complete -> complete.contains(number))
                    && seen.add(number)) {
                nodes.add(number);
            }
        }

        void send() throws IOException {
            isComplete &= fetch(
                    unsent,
                    (id, frame) -> use(uploader.orElseThrow()
                            .append(id, Frame.parse(frame, 0, frame.length).kind(), frame)));
            unsent.clear();
        }

        void expand() throws IOException {
            List<ChunkId> ids = new ArrayList<>();
            while (!nodes.isEmpty() && ids.size() < NODES_PER_READ) {
                ids.add(index.frames.get(nodes.next()).id());
            }
            boolean found = fetch(
                    ids,
                    (_, frame) -> Frame.parse(frame, 0, frame.length).children().forEach(this::visit));
            isComplete &= found;
        }
    }
}
