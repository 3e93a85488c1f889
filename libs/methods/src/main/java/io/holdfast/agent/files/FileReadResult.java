package io.holdfast.agent.files;

import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.chunk.ManifestEntry;
import java.util.List;

/**
 * The content that a backup has read from a file, and when its attributes were observed.
 *
 * @param noXattrs whether it is known to have no extended attributes
 */
record FileReadResult(
        FileScanner.Stat stat,
        int flags,
        boolean noXattrs,
        long size,
        List<ManifestEntry.Hole> holes,
        List<KnownChunk> chunks,
        SmallFileBundler.Place place,
        long digest,
        boolean cacheable) {
    /** Returns the result for an unchanged file, from its cache entry. */
    static FileReadResult of(FileScanner.Stat stat, FileCache.CachedFile known) {
        return new FileReadResult(
                stat,
                known.flags(),
                known.noXattrs(),
                stat.size(),
                known.holes(),
                known.content(),
                known.place(),
                known.digest(),
                true);
    }

    FileReadResult inBundle(KnownChunk bundle, SmallFileBundler.Place at) {
        return new FileReadResult(stat, flags, noXattrs, size, holes, List.of(bundle), at, digest, cacheable);
    }

    /** @param seesAllXattrs whether the agent can see extended attributes of every namespace */
    FileCache.CachedFile toCacheEntry(byte[] name, boolean seesAllXattrs) {
        return new FileCache.CachedFile(
                name,
                stat.size(),
                stat.mtimeNanos(),
                stat.ctimeNanos(),
                stat.inode(),
                digest,
                flags,
                noXattrs && seesAllXattrs,
                holes,
                chunks,
                place);
    }
}
