package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Puts back into a walk's tree what the state before had, and what may have been removed only after the walk's moment: a database that
 * is restored to that moment may still name it. Without a feed, only the change time of its folder tells. Paths are as in {@link
 * DirtyTree}. Used once.
 */
final class RemovedDuringWalk implements TreeDiff.Sink, PieceWriter.Source {

    /** The kernel stamps files by a coarse clock. */
    private static final Duration CLOCK_TICK = Duration.ofMillis(20);

    private final PieceReader piece;
    private final ManifestEntry older;
    private final PieceWriter.Contents walked;
    private final byte[] source;
    private final Timestamp since;
    private final Set<String> knownRemoved;
    private final Set<String> keptPaths = new HashSet<>();
    private final NavigableMap<String, NavigableMap<byte[], Optional<ManifestEntry>>> changesByFolder = new TreeMap<>();
    private long keptBytes;
    private long keptFiles;

    /** The last name that the walk has not, with a slash, and whether it is kept. The changes below it follow it. */
    private String lastGone = "/";

    private boolean isLastGoneKept;

    /**
     * @param older the top of the state before, which {@code piece} can read
     * @param knownRemoved what that state has only kept
     */
    RemovedDuringWalk(
            PieceReader piece,
            ManifestEntry older,
            PieceWriter.Contents walked,
            Path source,
            Instant moment,
            Set<String> knownRemoved)
            throws IOException {
        this.piece = piece;
        this.older = older;
        this.walked = walked;
        this.source = PathBytes.of(source);
        Instant earliest = moment.minus(CLOCK_TICK);
        this.since = new Timestamp(earliest.getEpochSecond(), earliest.getNano());
        this.knownRemoved = knownRemoved;
        TreeDiff.compareManifests(piece, older, piece, walked.top(), this);
    }

    /** What stays until the next state, each with all that is below it. */
    Set<String> keptPaths() {
        return keptPaths;
    }

    @Override
    public void accept(TreeDiff.Change change) {
        ManifestEntry before = change.before();
        String path = new String(change.path(), ISO_8859_1);
        boolean isBelowGone = path.startsWith(lastGone);
        if (before == null || (isBelowGone && !isLastGoneKept)) {
            return;
        }
        if (!isBelowGone) {
            if (change.after() != null && change.entry().subtree().isPresent()) {
                return;
            }
            lastGone = path.isEmpty() ? "" : path + "/";
            isLastGoneKept = change.after() == null
                    && !knownRemoved.contains(path)
                    && hasChanged(parentOf(path))
                    && hasChanged(path);
            if (!isLastGoneKept) {
                return;
            }
            keptPaths.add(path);
        }
        keptBytes += before.size();
        keptFiles += before.subtree().isEmpty() ? 1 : 0;
        // Each walk numbers its hard links anew.
        if (!isBelowGone || before.hardlink() != 0) {
            put(path, before.withoutHardlink());
        }
    }

    /** What is still there unchanged was left out on purpose. */
    private boolean hasChanged(String path) {
        try {
            return Posix.stat(Posix.AT_FDCWD, PathBytes.join(source, path.getBytes(ISO_8859_1)))
                            .changed()
                            .compareTo(since)
                    >= 0;
        } catch (Posix.Failure e) {
            return e.errno() == Posix.ENOENT;
        }
    }

    @Override
    public void onDamaged(byte[] path, String reason) {
        // A folder that the state before has lost has nothing to keep.
    }

    private static String parentOf(String path) {
        return path.substring(0, Math.max(0, path.lastIndexOf('/')));
    }

    private void put(String path, ManifestEntry entry) {
        changesByFolder
                .computeIfAbsent(parentOf(path), _ -> new TreeMap<>(Arrays::compareUnsigned))
                .put(entry.name(), Optional.of(entry));
    }

    /** Writes the changed folders, each before its parent. */
    @Override
    public PieceWriter.Contents readInto(PieceWriter writer) throws IOException {
        PieceWriter.Lane lane = writer.newLane();
        ManifestEntry written = walked.top();
        while (!changesByFolder.isEmpty()) {
            Map.Entry<String, NavigableMap<byte[], Optional<ManifestEntry>>> changes = changesByFolder.pollLastEntry();
            ManifestEntry folder = folderAt(changes.getKey());
            written = lane.patched(piece, folder.subtree().orElseThrow(), changes.getValue())
                    .map(node -> ManifestEntry.directory(folder.name(), folder.attributes(), node))
                    .orElse(folder);
            if (!changes.getKey().isEmpty()) {
                put(changes.getKey(), written);
            }
        }
        return new PieceWriter.Contents(written, walked.bytes() + keptBytes, walked.files() + keptFiles);
    }

    private ManifestEntry folderAt(String path) throws IOException {
        Optional<List<ManifestEntry>> steps = piece.steps(walked.top(), path.getBytes(ISO_8859_1));
        List<ManifestEntry> found = steps.isPresent()
                ? steps.get()
                : piece.steps(older, path.getBytes(ISO_8859_1)).orElseThrow();
        return found.isEmpty() ? walked.top() : found.getLast();
    }
}
