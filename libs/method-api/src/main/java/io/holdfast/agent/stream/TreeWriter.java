package io.holdfast.agent.stream;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.common.io.ByteStreams;
import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.PieceWriter.Contents;
import io.holdfast.agent.stream.TreeListing.Item;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Stores a remote tree as individual files. Files with the same size and time as in the previous backup are not fetched. Used
 * once.
 */
final class TreeWriter {
    private static final int BATCH_ITEMS = 10_000;
    private static final int BATCH_FILES = 1_000;
    private static final long BATCH_BYTES = 256L << 20;

    /** Servers round times, so a file from just before a backup may have changed since without a new time. */
    private static final long MTIME_ROUNDING_MICROS = 2_000_000;

    /** @param unchanged the item's entry in the previous backup, if it is unchanged */
    private record Planned(Item item, Optional<ManifestEntry> unchanged) {
        boolean needsFetch() {
            return !item.isFolder() && unchanged.isEmpty();
        }
    }

    private record OpenFolder(Item item, List<Contents> children) {}

    private final PieceWriter.Lane lane;
    private final JobMonitor monitor;
    private final TreeSource source;
    private final Optional<StoredDump> previousDump;

    /** The remaining entries in the previous backup of each ancestor folder of the last planned item. */
    private final Deque<PeekingIterator<ManifestEntry>> previousEntries = new ArrayDeque<>();

    private final Deque<Planned> batch = new ArrayDeque<>();
    private final Deque<OpenFolder> openFolders = new ArrayDeque<>();
    private final List<Contents> topEntries = new ArrayList<>();

    /** The smallest file known to be readable: this backup or the previous one has it. */
    private @Nullable Item smallestReadable;

    private long failedFiles;

    TreeWriter(PieceWriter.Lane lane, JobMonitor monitor, TreeSource source, Optional<StoredDump> previousDump) {
        this.lane = lane;
        this.monitor = monitor;
        this.source = source;
        this.previousDump = previousDump;
    }

    /** Stores the tree, and returns the entries of its top folder. */
    List<Contents> write(TreeListing listing) throws IOException {
        try {
            enterPreviousFolder(previousDump.map(StoredDump::rootEntry));
            int files = 0;
            long bytes = 0;
            for (Item item : listing.items()) {
                Planned planned = new Planned(item, previousEntry(item).filter(old -> isUnchanged(item, old)));
                batch.add(planned);
                if (!item.isFolder() && !planned.needsFetch()) {
                    recordReadable(item);
                }
                files += planned.needsFetch() ? 1 : 0;
                bytes += planned.needsFetch() ? item.size() : 0;
                if (batch.size() == BATCH_ITEMS || files == BATCH_FILES || bytes >= BATCH_BYTES) {
                    writeBatch();
                    files = 0;
                    bytes = 0;
                }
            }
            writeBatch();
            if (failedFiles > 0 && smallestReadable == null) {
                throw unreadableSourceError();
            }
            closeFolders(0);
            return topEntries;
        } catch (UncheckedIOException e) {
            throw PieceWriter.ofSource(e);
        }
    }

    private void enterPreviousFolder(Optional<ManifestEntry> folder) throws IOException {
        previousEntries.push(Iterators.peekingIterator(
                folder.filter(entry -> entry.type() == ManifestEntry.Type.DIRECTORY)
                                .isPresent()
                        ? previousDump.orElseThrow().entries(folder.get())
                        : Collections.<ManifestEntry>emptyIterator()));
    }

    private Optional<ManifestEntry> previousEntry(Item item) throws IOException {
        while (previousEntries.size() > item.depth() + 1) {
            previousEntries.pop();
        }
        PeekingIterator<ManifestEntry> entries = previousEntries.element();
        byte[] name = item.name();
        while (entries.hasNext() && Arrays.compareUnsigned(entries.peek().name(), name) < 0) {
            entries.next();
        }
        Optional<ManifestEntry> found =
                entries.hasNext() && Arrays.equals(entries.peek().name(), name)
                        ? Optional.of(entries.next())
                        : Optional.empty();
        if (item.isFolder()) {
            enterPreviousFolder(found);
        }
        return found;
    }

    private boolean isUnchanged(Item item, ManifestEntry old) {
        return old.type() == ManifestEntry.Type.FILE
                && (item.size() == old.size() || item.size() == TreeListing.UNKNOWN_SIZE)
                && item.modified().equals(old.attributes().modified())
                && item.modified().micros() < previousDump.orElseThrow().backupTimeMicros() - MTIME_ROUNDING_MICROS;
    }

    private void writeBatch() throws IOException {
        monitor.checkCancelled();
        List<String> paths = batch.stream()
                .filter(Planned::needsFetch)
                .map(one -> one.item().path())
                .toList();
        if (!paths.isEmpty()) {
            long failedBefore = failedFiles;
            source.fetch(paths, this::storeFetched);
            if (failedFiles - failedBefore == paths.size()) {
                requireAccess();
            }
        }
        writeUnfetched();
    }

    /** After a whole batch has failed, fetches a known readable file to tell per-file errors from a loss of all access. */
    private void requireAccess() throws IOException {
        if (smallestReadable != null) {
            source.fetch(
                    List.of(smallestReadable.path()),
                    content -> ByteStreams.exhaust(content.orElseThrow(TreeWriter::unreadableSourceError)));
        }
    }

    private static JobFailed unreadableSourceError() {
        return new JobFailed(
                "The source lists its files, but none can be fetched; the job's log says why. Check its credentials and quota");
    }

    private void recordReadable(Item file) {
        // Unsigned, so that an unknown size is the largest.
        if (smallestReadable == null || Long.compareUnsigned(file.size(), smallestReadable.size()) < 0) {
            smallestReadable = file;
        }
    }

    /** Writes the folders and unchanged files up to the next fetched one. */
    private void writeUnfetched() throws IOException {
        while (!batch.isEmpty() && !batch.element().needsFetch()) {
            Planned next = batch.remove();
            closeFolders(next.item().depth());
            if (next.unchanged().isPresent()) {
                monitor.countFile();
                monitor.countUnchanged();
                addFile(next.unchanged().get());
            } else {
                openFolders.push(new OpenFolder(next.item(), new ArrayList<>()));
            }
        }
    }

    private void storeFetched(Optional<InputStream> content) throws IOException {
        writeUnfetched();
        Item item = batch.remove().item();
        closeFolders(item.depth());
        if (content.isEmpty()) {
            failedFiles++;
            monitor.leaveOut(item.path().getBytes(StandardCharsets.UTF_8), "skipped: it could not be fetched");
            return;
        }
        ChunkList chunks = lane.newList();
        long size = lane.stream(content.get(), PieceWriter.Earlier.NONE, chunks);
        if (item.size() != TreeListing.UNKNOWN_SIZE && item.size() != size) {
            monitor.lacks(
                    item.path().getBytes(StandardCharsets.UTF_8),
                    "was listed with %d bytes and fetched with %d, so it has changed or is incomplete; kept as it was fetched"
                            .formatted(item.size(), size));
        }
        recordReadable(item);
        monitor.countFile();
        FileAttributes attributes = DumpWriter.attributes(0600, item.modified());
        addFile(ManifestEntry.file(item.name(), attributes, size, 0, ChunkList.references(chunks)));
    }

    private void addFile(ManifestEntry file) throws JobFailed {
        add(new Contents(file, file.size(), 1));
    }

    private void add(Contents child) throws JobFailed {
        List<Contents> siblings =
                openFolders.isEmpty() ? topEntries : openFolders.element().children();
        if (siblings.size() == StoredDump.MAX_NAMES) {
            throw new JobFailed("The folder '%s' has more than %d names, which is the limit. Move some into subfolders"
                    .formatted(
                            openFolders.isEmpty()
                                    ? "/"
                                    : openFolders.element().item().path(),
                            siblings.size()));
        }
        siblings.add(child);
    }

    private void closeFolders(int depth) throws IOException {
        while (openFolders.size() > depth) {
            OpenFolder folder = openFolders.pop();
            add(DumpWriter.writeFolder(
                    lane,
                    new String(folder.item().name(), StandardCharsets.UTF_8),
                    folder.item().modified().micros(),
                    folder.children()));
        }
    }
}
