package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameKind;
import io.holdfast.standard.Site;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Fills a vault's new packs on the node's disk, and uploads the full ones meanwhile. Their frames are in the index at once, so after a failure
 * the index must be loaded again. For one thread.
 */
final class VaultUploader implements Closeable {
    /** Each spends half of its round trips on requests without payload. */
    private static final int MAX_UPLOADS = 4;

    private static final int MAX_PACK_NUMBER = 1_999_999_999;

    private final VaultMedium medium;
    private final VaultIndex index;
    private final VaultWriter.Options options;
    private final ExecutorService threads = ParallelRequests.newThreads(MAX_UPLOADS);
    private final Deque<Upload> uploads = new ArrayDeque<>();
    private final byte[] recordHeader = new byte[PackFormat.RECORD_HEADER_BYTES];
    private int lastNumber;
    private @Nullable OpenPack open;

    private static final class OpenPack {
        final int number;
        final OutputStream file;
        final int stamp = PackFormat.newStamp();
        final List<PackIndexFile.Entry> entries = new ArrayList<>();
        int bytes = PackFormat.HEADER_BYTES;

        OpenPack(int number, OutputStream file) {
            this.number = number;
            this.file = file;
        }
    }

    private record Upload(IndexRunFile.Listing listing, VaultMedium.Pack pack, Future<?> done) {}

    VaultUploader(VaultMedium medium, VaultIndex index, VaultWriter.Options options, int lastNumber) {
        this.medium = medium;
        this.index = index;
        this.options = options;
        this.lastNumber = lastNumber;
    }

    /** Returns the frame's number in the index. */
    int append(ChunkId id, FrameKind kind, byte[] frame) throws IOException {
        if (open != null
                && (open.entries.size() == PackFormat.MAX_FRAMES || open.bytes + frame.length > options.packBytes())) {
            endPack();
        }
        OpenPack pack = open != null ? open : beginPack();
        PackFormat.writeRecord(recordHeader, frame.length, id, pack.stamp);
        pack.file.write(recordHeader);
        pack.file.write(frame);
        PackIndexFile.Entry entry =
                new PackIndexFile.Entry(id, kind, pack.bytes + recordHeader.length, frame.length, false);
        pack.bytes = entry.offset() + frame.length;
        pack.entries.add(entry);
        return index.frames.add(pack.number, entry, -1);
    }

    /** The local site takes odd numbers and DR even ones, so two active sites need no conditional writes. */
    private OpenPack beginPack() throws IOException {
        if (lastNumber >= MAX_PACK_NUMBER - 1) {
            throw new IOException(medium.place + " has the highest possible pack number");
        }
        lastNumber += (lastNumber % 2 == 0) == (options.epoch().site() == Site.LOCAL) ? 1 : 2;
        OpenPack pack = new OpenPack(
                lastNumber,
                new BufferedOutputStream(
                        new FileOutputStream(index.mirror.spoolFile(lastNumber).toFile()), 256 << 10));
        open = pack;
        pack.file.write(PackFormat.encodeHeader(index.mirror.id, pack.number, pack.stamp));
        return pack;
    }

    /** Starts the upload of the open pack, if there is one. */
    void endPack() throws IOException {
        OpenPack pack = open;
        if (pack == null) {
            return;
        }
        pack.file.close();
        open = null;
        byte[] bytes = PackIndexFile.write(index.mirror.id, pack.number, pack.bytes, pack.entries);
        VaultMedium.Pack written =
                new VaultMedium.Pack(pack.bytes, options.clock().instant());
        uploads.add(new Upload(
                IndexRunFile.Listing.of(pack.number, pack.entries, pack.bytes, pack.bytes, PackIndexFile.digest(bytes)),
                written,
                ParallelRequests.submit(threads, pack, full -> upload(full, written, bytes))));
        awaitAllBut(MAX_UPLOADS);
    }

    private void upload(OpenPack pack, VaultMedium.Pack written, byte[] packIndex) throws IOException {
        Path spool = index.mirror.spoolFile(pack.number);
        try (SpooledPack content = new SpooledPack(spool, options.throttle())) {
            medium.writePack(pack.number, pack.bytes, content);
        }
        medium.writeIndex(pack.number, packIndex);
        Files.move(spool, index.mirror.packFile(pack.number));
        index.mirror.seal(pack.number, written, pack.entries, packIndex);
    }

    /** Returns once the vault has every frame. */
    void flush() throws IOException {
        endPack();
        awaitAllBut(0);
    }

    private void awaitAllBut(int count) throws IOException {
        while (uploads.size() > count) {
            Upload upload = uploads.remove();
            ParallelRequests.await(upload.done());
            index.packs.put(upload.listing().pack(), upload.pack());
            index.frames.onPackSealed(upload.listing());
            index.frames.requestMaintenance();
        }
    }

    /** Waits for the threads, which write to the mirror. */
    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        threads.close();
        if (open != null) {
            open.file.close();
        }
    }
}
