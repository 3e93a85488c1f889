package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.Exclusions;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Omission;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.RootNotes;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/** Has a {@link BackupTreeReader} read only a {@link DirtyTree}, and takes all else from the state before. Used once; thread-safe. */
final class TreePatch implements BackupJob.Selection {

    /** A root node has room for the notes of a few patches more than a walk writes. */
    private static final int MAX_NOTE_CHARS = 400_000;

    /** A folder of which only some names are read. */
    private record Partial(Reference before, Map<String, DirtyTree.Node> names) {}

    private final DirtyTree dirty;
    private final PieceReader earlier;
    private final Instant moment;
    private final Map<String, Partial> partialByPath = new HashMap<>();
    private final Queue<String> keptPaths = new ConcurrentLinkedQueue<>();
    private volatile Optional<String> reasonToWalk = Optional.empty();

    /** @param top of the state before, which {@code earlier} can read */
    TreePatch(DirtyTree dirty, PieceReader earlier, ManifestEntry top, Instant moment) throws IOException {
        this.dirty = dirty;
        this.earlier = earlier;
        this.moment = moment;
        record Step(String path, DirtyTree.Node node, ManifestEntry before) {}
        Deque<Step> steps = new ArrayDeque<>(List.of(new Step("", dirty.top(), top)));
        while (!steps.isEmpty()) {
            Step step = steps.pop();
            partialByPath.put(step.path(), new Partial(step.before().subtree().orElseThrow(), step.node().children));
            for (Map.Entry<String, DirtyTree.Node> child : step.node().children.entrySet()) {
                if (!child.getValue().isWhole) {
                    earlier.find(step.before(), child.getKey().getBytes(ISO_8859_1))
                            .filter(entry -> entry.subtree().isPresent())
                            .ifPresent(entry -> steps.push(
                                    new Step(DirtyTree.join(step.path(), child.getKey()), child.getValue(), entry)));
                }
            }
        }
    }

    @Override
    public boolean includes(byte[] folder, byte[] name) {
        Partial partial = partialByPath.get(new String(folder, ISO_8859_1));
        return partial == null || partial.names().containsKey(new String(name, ISO_8859_1));
    }

    @Override
    public void stored(FolderInProgress folder, ManifestEntry entry) {
        if (entry.hardlink() != 0) {
            reasonToWalk = Optional.of("a file with several names has changed");
        }
    }

    @Override
    public boolean isComplete() {
        return true;
    }

    /**
     * A name goes only if it was removed before the moment. An application may have deleted a row and then its file since, and a
     * database that is restored to the moment still has that row.
     */
    @Override
    public Optional<Reference> merge(FolderInProgress folder, List<ManifestEntry> entries, PieceWriter.Lane lane)
            throws IOException {
        String path = new String(folder.path(), ISO_8859_1);
        Partial partial = partialByPath.get(path);
        if (partial == null) {
            return Optional.empty();
        }
        NavigableMap<byte[], Optional<ManifestEntry>> changes = new TreeMap<>(Arrays::compareUnsigned);
        entries.forEach(entry -> changes.put(entry.name(), Optional.of(entry)));
        partial.names().forEach((name, node) -> {
            if (node.removed.isBefore(moment)) {
                changes.putIfAbsent(name.getBytes(ISO_8859_1), Optional.empty());
            } else if (!changes.containsKey(name.getBytes(ISO_8859_1))) {
                keptPaths.add(DirtyTree.join(path, name));
            }
        });
        Optional<Reference> node =
                changes.isEmpty() ? Optional.of(partial.before()) : lane.patched(earlier, partial.before(), changes);
        if (node.isEmpty()) {
            reasonToWalk = Optional.of("a folder with millions of names has changed");
        }
        return Optional.of(node.orElse(partial.before()));
    }

    /** The paths that were not found, and stay as they were until the next state. */
    Set<String> keptPaths() {
        return Set.copyOf(keptPaths);
    }

    /** Why the result must not be used; known once {@link #notes} was called. */
    Optional<String> reasonToWalk() {
        return reasonToWalk;
    }

    /** Joins the notes of what was read with those of the rest. */
    RootNotes notes(RootNotes before, RootNotes read) {
        Exclusions rules = read.exclusions().orElseThrow();
        List<Omission> omissions = join(before.omissions(), read.omissions());
        List<Omission> skipped = join(before.exclusions().orElseThrow().skipped(), rules.skipped());
        if (Stream.concat(omissions.stream(), skipped.stream())
                        .mapToLong(
                                one -> 10 + one.path().length() + one.reason().length())
                        .sum()
                > MAX_NOTE_CHARS) {
            reasonToWalk = Optional.of("very many files are left out");
        }
        return new RootNotes(
                omissions,
                List.of(),
                Optional.of(new Exclusions(rules.patterns(), rules.caches(), rules.largerThan(), skipped)));
    }

    private List<Omission> join(List<Omission> before, List<Omission> read) {
        return Stream.concat(before.stream().filter(one -> !dirty.coversWhole(one.path())), read.stream())
                .distinct()
                .sorted(Comparator.comparing(Omission::path).thenComparing(Omission::reason))
                .toList();
    }
}
