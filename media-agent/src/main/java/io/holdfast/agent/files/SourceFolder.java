package io.holdfast.agent.files;

import io.holdfast.agent.piece.PartPieces;
import io.holdfast.chunk.ManifestEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A folder that a backup is reading, until all its entries are known. */
final class SourceFolder implements PartPieces.Unfinished {
    final @Nullable SourceFolder parent;
    final TreePath at;
    final FileScanner.Stat stat;
    final AtomicInteger pending = new AtomicInteger(1);
    final List<ManifestEntry> entries = new ArrayList<>();
    final List<FileCache.Known> known = new ArrayList<>();

    /** The memory that the entries take. */
    long bytes;

    /** Of the several sources, the one that the folder is in; -1 above them. */
    final int source;

    SourceFolder(@Nullable SourceFolder parent, TreePath at, FileScanner.Stat stat, int source) {
        this.parent = parent;
        this.at = at;
        this.stat = stat;
        this.source = source;
    }

    synchronized void add(ManifestEntry entry) {
        entries.add(entry);
    }

    synchronized void remember(FileCache.Known file) {
        known.add(file);
    }

    byte[] path() {
        return at.bytes();
    }

    @Override
    public synchronized List<ManifestEntry> entriesSoFar() {
        return List.copyOf(entries);
    }

    synchronized List<FileCache.Known> knownSoFar() {
        return new ArrayList<>(known);
    }
}
