package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.StoreException;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads a pack without its index, frame by frame, and decides where it ends. Changes nothing.
 *
 * <p>Bytes that do not form an intact record may be a torn tail (a crash before the fsync: never acknowledged)
 * or damage (a flipped bit in something acknowledged). The two look the same, so the rule is: anything <em>before</em> an
 * intact record is damage, kept and reported; anything after the last intact record is a torn tail, to be cut off. Cutting
 * can lose only bytes that are of no use any more, and one flipped bit never costs the frames behind it.
 *
 * <p>A frame's body is untrusted client data, and may look like records. So a frame whose record header is whole is never looked
 * into, and after damage only a header with the store's stamp counts. Where no stamp is known, whole frames are still salvaged, but
 * nothing else that was found is trusted.
 */
final class PackScanner {
    private static final int SEARCH_BYTES = 1 << 20;

    private final String packName;
    private final PackBackend.Reader file;
    private final long fileBytes;
    private final List<PackIndexFile.Entry> entries = new ArrayList<>();
    private final List<Hole> holes = new ArrayList<>();
    private byte[] buffer = new byte[1 << 20];

    /** The stamp of the last record known to be the store's own; initially that of the pack. */
    private int stamp;

    /** Whether the position was found by searching without a stamp, and may thus be inside a frame's body. */
    private boolean positionUncertain;

    /** A damaged range that precedes an intact record. */
    record Hole(long from, long to) {}

    /**
     * @param entries the records in order, including damaged ones with a readable header
     * @param holes the damaged ranges before {@code end}
     * @param end the end of the last intact record; anything after it is a torn tail
     */
    record Scan(List<PackIndexFile.Entry> entries, List<Hole> holes, long end, long fileBytes) {}

    private PackScanner(String packName, PackBackend.Reader file, int stamp) throws IOException {
        this.stamp = stamp;
        this.packName = packName;
        this.file = file;
        this.fileBytes = file.length();
    }

    static Scan scan(PackBackend backend, int pack, int stamp) throws IOException {
        String packName = backend.packName(pack);
        try (PackBackend.Reader file = backend.open(pack)) {
            return new PackScanner(packName, file, stamp).scan();
        } catch (EOFException e) {
            throw new StoreException.Failed("Pack " + packName + " shrank while it was read", e);
        }
    }

    private Scan scan() throws IOException {
        long end = PackFormat.HEADER_BYTES;
        long at = end;
        List<PackIndexFile.Entry> doubtful = new ArrayList<>();
        while (at < fileBytes) {
            int frameBytes = readRecordHeader(at);
            if (frameBytes >= 0 && at == end && !positionUncertain) {
                stamp = PackFormat.stamp(buffer, 0);
            } else if (!isStamped(buffer, 0)) {
                frameBytes = -1;
            }
            PackIndexFile.Entry entry = frameBytes < 0 ? null : entryAt(at, frameBytes);
            if (entry != null && !entry.damaged()) {
                if (end < at) {
                    holes.add(new Hole(end, at));
                    entries.addAll(doubtful);
                }
                doubtful.clear();
                entries.add(entry);
                at += PackFormat.RECORD_HEADER_BYTES + frameBytes;
                end = at;
            } else if (frameBytes >= 0 && !positionUncertain) {
                // The record header is intact, so its length locates the next record.
                if (entry != null) {
                    doubtful.add(entry);
                }
                at += PackFormat.RECORD_HEADER_BYTES + frameBytes;
            } else {
                positionUncertain = stamp == PackFormat.NO_STAMP;
                at = findNextRecord(at + 1);
            }
        }
        return new Scan(entries, holes, Math.min(end, fileBytes), fileBytes);
    }

    private boolean isStamped(byte[] bytes, int offset) {
        return stamp == PackFormat.NO_STAMP || PackFormat.stamp(bytes, offset) == stamp;
    }

    private boolean fitsInFile(long at, int frameBytes) {
        return at + PackFormat.RECORD_HEADER_BYTES + frameBytes <= fileBytes;
    }

    /** Returns the frame length, or -1 if there is no intact record header at this offset. */
    private int readRecordHeader(long at) throws IOException {
        if (at + PackFormat.RECORD_HEADER_BYTES > fileBytes) {
            return -1;
        }
        file.read(at, buffer, PackFormat.RECORD_HEADER_BYTES);
        return PackFormat.frameBytes(buffer, 0);
    }

    /** Reads and verifies a record's frame; null if not even its kind can be read. */
    private PackIndexFile.@org.jspecify.annotations.Nullable Entry entryAt(long at, int frameBytes) throws IOException {
        if (!fitsInFile(at, frameBytes)) {
            return null;
        }
        ChunkId id = PackFormat.id(buffer);
        if (buffer.length < frameBytes) {
            buffer = new byte[frameBytes];
        }
        file.read(at + PackFormat.RECORD_HEADER_BYTES, buffer, frameBytes);
        boolean damaged = !Frame.id(buffer, 0, frameBytes).equals(id);
        FrameKind kind;
        try {
            kind = Frame.parse(buffer, 0, frameBytes).kind();
        } catch (StoreException.Corrupt e) {
            if (!damaged && !positionUncertain) {
                throw new StoreException.Corrupt("Refused pack %s: the frame at offset %d is whole, but: %s"
                        .formatted(packName, at, e.getMessage()));
            }
            return null;
        }
        int offset = (int) (at + PackFormat.RECORD_HEADER_BYTES);
        return new PackIndexFile.Entry(id, kind, offset, frameBytes, damaged);
    }

    /** Returns the offset of the next record header at or after {@code from}, or the file length if there is none. */
    private long findNextRecord(long from) throws IOException {
        byte[] window = new byte[SEARCH_BYTES];
        for (long at = from; at + PackFormat.RECORD_HEADER_BYTES <= fileBytes; ) {
            int bytes = (int) Math.min(window.length, fileBytes - at);
            file.read(at, window, bytes);
            int last = bytes - PackFormat.RECORD_HEADER_BYTES;
            for (int i = 0; i <= last; i++) {
                if (window[i] == 'H'
                        && window[i + 1] == 'F'
                        && window[i + 2] == 'R'
                        && window[i + 3] == 'C'
                        && isStamped(window, i)
                        && PackFormat.frameBytes(window, i) >= 0) {
                    return at + i;
                }
            }
            at += last + 1;
        }
        return fileBytes;
    }
}
