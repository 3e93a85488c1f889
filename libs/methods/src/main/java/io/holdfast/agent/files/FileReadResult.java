package io.holdfast.agent.files;

import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.chunk.ManifestEntry;
import java.util.List;

/**
 * The content that a backup has read from a file, and when its attributes were observed.
 *
 * @param bare whether it is known to have no extended attributes
 */
record FileReadResult(
        FileScanner.Stat stat,
        int flags,
        boolean bare,
        long size,
        List<ManifestEntry.Hole> holes,
        List<KnownChunk> chunks,
        SmallFileBundler.Place place,
        long digest,
        boolean cacheable) {
    /** Of a file that has not changed since it was read. */
    static FileReadResult of(FileScanner.Stat stat, FileCache.Known known) {
        return new FileReadResult(
                stat,
                known.flags(),
                known.bare(),
                stat.size(),
                known.holes(),
                known.content(),
                known.place(),
                known.digest(),
                true);
    }

    /** The same file, whose bytes are in a bundle. */
    FileReadResult in(KnownChunk bundle, SmallFileBundler.Place at) {
        return new FileReadResult(
                stat, flags, bare, size, holes, List.of(bundle), at, digest, cacheable);
    }

    /**
     * What the cache keeps of it.
     *
     * @param seenAll whether the agent sees extended attributes of every kind
     */
    FileCache.Known known(byte[] name, boolean seenAll) {
        return new FileCache.Known(
                name,
                stat.size(),
                stat.mtimeNanos(),
                stat.ctimeNanos(),
                stat.inode(),
                digest,
                flags,
                bare && seenAll,
                holes,
                chunks,
                place);
    }
}
