package io.holdfast.importers;

import com.google.common.base.Splitter;
import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.HeapGuard;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds a backup's manifest from entries that come in any order. Content is uploaded as it comes. Entries stay in the heap until
 * the end, because a later one may be a hard link to any of them. Not thread-safe.
 */
final class ImportedTree implements EntrySink {
    private static final byte[] NO_NAME = {};
    private static final int MAX_DEPTH = 1_000;

    private final PieceWriter.Lane lane;
    private final JobMonitor monitor;
    private final FileAttributes defaultFolderAttributes;
    private final Inode rootInode = new Inode();
    private int lastHardLinkId;
    private long fileCount;
    private long totalBytes;

    /** A tree node, which is a folder if {@code entry} is null. Hard links share a node. */
    private static final class Inode {
        /** Keyed by name with one char per byte, so that the order matches a manifest's. */
        final SortedMap<String, Inode> children = new TreeMap<>();

        @Nullable
        FileAttributes folderAttributes;

        @Nullable
        ManifestEntry entry;

        int hardLinkId;
    }

    ImportedTree(PieceWriter writer, Instant time) {
        this.lane = writer.newLane();
        this.monitor = writer.monitor();
        this.defaultFolderAttributes = new FileAttributes(
                0755, 0, 0, "root", "root", new Timestamp(time.getEpochSecond(), 0), 0, Collections.emptySortedMap());
    }

    @Override
    public void folder(byte[] path, FileAttributes attributes) {
        safeComponents(path).ifPresent(names -> makeFolders(names).folderAttributes = attributes);
    }

    @Override
    public void file(byte[] path, FileAttributes attributes, InputStream content) throws IOException {
        ChunkList chunks = lane.newList();
        long size = lane.stream(content, PieceWriter.Earlier.NONE, chunks);
        put(path, ManifestEntry.file(NO_NAME, attributes, size, 0, ChunkList.references(chunks)));
    }

    @Override
    public void special(byte[] path, ManifestEntry.Type type, FileAttributes attributes, byte[] linkTarget, long device)
            throws IOException {
        put(path, ManifestEntry.special(NO_NAME, type, attributes, linkTarget, 0, device));
    }

    @Override
    public void hardLink(byte[] path, byte[] existing) {
        Inode inode = find(split(existing));
        if (inode == null || inode.entry == null) {
            skipped(path, "it is a hard link to a file that the backup lacks");
            return;
        }
        inode.hardLinkId = inode.hardLinkId == 0 ? ++lastHardLinkId : inode.hardLinkId;
        link(path, inode);
    }

    @Override
    public void skipped(byte[] path, String why) {
        monitor.leaveOut(path, why);
    }

    private void put(byte[] path, ManifestEntry entry) throws IOException {
        HeapGuard.HEAP.require(entry.memory());
        Inode inode = new Inode();
        inode.entry = entry;
        link(path, inode);
    }

    private void link(byte[] path, Inode inode) {
        monitor.checkCancelled();
        safeComponents(path).ifPresent(names -> {
            if (names.isEmpty()) {
                skipped(path, "it has no name");
                return;
            }
            Inode replaced =
                    makeFolders(names.subList(0, names.size() - 1)).children.put(names.getLast(), inode);
            if (replaced != null && !replaced.children.isEmpty()) {
                skipped(path, "a later file replaces this folder");
            }
            monitor.countFile();
        });
    }

    private static List<String> split(byte[] path) {
        return Splitter.on('/')
                .omitEmptyStrings()
                .splitToStream(new String(path, StandardCharsets.ISO_8859_1))
                .filter(name -> !name.equals("."))
                .toList();
    }

    private Optional<List<String>> safeComponents(byte[] path) {
        List<String> names = split(path);
        if (names.size() > MAX_DEPTH || !names.stream().map(ImportedTree::bytes).allMatch(PathBytes::isSafeName)) {
            skipped(path, "its path has '..', an invalid name, or more than " + MAX_DEPTH + " levels");
            return Optional.empty();
        }
        return Optional.of(names);
    }

    private static byte[] bytes(String name) {
        return name.getBytes(StandardCharsets.ISO_8859_1);
    }

    private Inode makeFolders(List<String> names) {
        Inode at = rootInode;
        for (int i = 0; i < names.size(); i++) {
            Inode next = at.children.get(names.get(i));
            if (next != null && next.entry != null) {
                skipped(bytes(String.join("/", names.subList(0, i + 1))), "a later folder replaces this file or link");
            }
            if (next == null || next.entry != null) {
                next = new Inode();
                at.children.put(names.get(i), next);
            }
            at = next;
        }
        return at;
    }

    private @Nullable Inode find(List<String> names) {
        Inode at = rootInode;
        for (int i = 0; i < names.size() && at != null; i++) {
            at = at.children.get(names.get(i));
        }
        return at;
    }

    /** The topmost paths that were listed, one char for each byte. */
    List<String> topPaths() {
        List<String> found = new ArrayList<>();
        collectSources(rootInode, "", found);
        return found;
    }

    /** Whether the root itself was listed, as in an archive of {@code .}. */
    boolean listsRoot() {
        return rootInode.folderAttributes != null;
    }

    private static void collectSources(Inode folder, String path, List<String> found) {
        folder.children.forEach((name, child) -> {
            if (child.entry == null && child.folderAttributes == null) {
                collectSources(child, path + "/" + name, found);
            } else {
                found.add(path + "/" + name);
            }
        });
    }

    /** Writes the manifest of the tree at an absolute path. Fails if any entry is outside it. */
    PieceWriter.Contents write(String root) throws IOException {
        Inode at = rootInode;
        for (String name : split(root.getBytes(StandardCharsets.UTF_8))) {
            Inode next = at.children.get(name);
            if (next == null || at.children.size() > 1) {
                throw new JobFailed("The backup's entries do not match its source " + root);
            }
            at = next;
        }
        ManifestEntry entry = write(NO_NAME, at);
        return new PieceWriter.Contents(entry, totalBytes, fileCount);
    }

    private ManifestEntry write(byte[] name, Inode inode) throws IOException {
        ManifestEntry entry = inode.entry;
        if (entry != null) {
            fileCount++;
            totalBytes += entry.size();
            return new ManifestEntry(
                    name,
                    entry.type(),
                    entry.attributes(),
                    entry.size(),
                    entry.linkTarget(),
                    inode.hardLinkId,
                    entry.device(),
                    List.of(),
                    entry.content(),
                    0,
                    Optional.empty());
        }
        List<ManifestEntry> entries = new ArrayList<>();
        for (Map.Entry<String, Inode> child : inode.children.entrySet()) {
            entries.add(write(bytes(child.getKey()), child.getValue()));
        }
        return ManifestEntry.directory(
                name,
                Objects.requireNonNullElse(inode.folderAttributes, defaultFolderAttributes),
                lane.folder(entries));
    }
}
