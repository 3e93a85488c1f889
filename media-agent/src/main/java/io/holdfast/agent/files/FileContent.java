package io.holdfast.agent.files;

import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.chunk.ManifestEntry;
import java.util.List;

/** What a backup has read from a file, and when its attributes were true. */
record FileContent(
        FileScanner.Stat stat,
        int flags,
        long size,
        List<ManifestEntry.Hole> holes,
        List<KnownChunk> chunks,
        boolean cacheable) {}
