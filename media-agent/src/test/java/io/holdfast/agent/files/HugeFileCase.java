package io.holdfast.agent.files;

import static io.holdfast.agent.files.SizeBenchmark.TINY;
import static io.holdfast.agent.files.SizeBenchmark.check;
import static io.holdfast.agent.files.SizeBenchmark.count;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/** A sparse file of 4 TB with as many chunks as a full one has. */
final class HugeFileCase implements SizeBenchmark.Case {
    /** Each GB begins with enough data for 1,000 chunks; both are whole blocks. */
    private static final long STRIDE = 1_000_001_536;

    private static final int EXTENT_BYTES = 38 * 4096;

    private BackupJob.Result first;
    private BackupJob.Result changed;

    @Override
    public void run(SizeBenchmark bench) throws Exception {
        int extents = 40 * bench.percent;
        long chunks = 1_000L * extents;
        Path source = bench.folder.resolve("source");
        Path image = Files.createDirectories(source.resolve("vm")).resolve("image");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(STRIDE * extents);
            for (int i = 0; i < extents; i++) {
                file.seek(STRIDE * i);
                file.write(extent(i));
            }
        }
        BackupJob.Hook hook = new SizeBenchmark.Checkpoints();
        bench.step("interrupted", () -> {
            bench.interrupt(source, TINY, chunks / 10, hook);
            return count(chunks / 10, "chunks sent");
        });
        bench.step("resumed", () -> {
            LocalStorage storage = new LocalStorage(bench.store);
            first = bench.backup(source, TINY, storage, bench.monitor(), hook);
            long listed = withImage(bench, first.pieceHeader(), (_, entry) ->
                    (long) entry.content().size());
            check(listed >= chunks, "the file has only " + listed + " chunks");
            check(storage.sent.get() < listed - chunks / 12, "chunks were sent again");
            return count(first.sourceBytes(), "bytes in ")
                    + count(listed, "chunks, ")
                    + count(storage.sent.get(), "frames sent");
        });
        bench.step("unchanged", () -> {
            BackupJob.Result same = bench.backup(source, TINY, new LocalStorage(bench.store), bench.monitor(), hook);
            check(same.unchanged() == 1 && same.root().equals(first.root()), "the file was read again");
            return "not read";
        });
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            for (int i = 5; i < extents; i += extents / 10) {
                file.seek(STRIDE * i + 5_000);
                file.write(extent(-i), 0, 1_000);
            }
        }
        bench.step("changed", () -> {
            LocalStorage storage = new LocalStorage(bench.store);
            changed = bench.backup(source, TINY, storage, bench.monitor(), hook);
            check(storage.offered.get() < 1_000, "unchanged chunks were encrypted again");
            return "in 10 places; " + count(storage.offered.get(), "frames encrypted");
        });
        bench.step("diff, cat", () -> {
            check(bench.changes(first.pieceHeader(), changed.pieceHeader()).getChanged() == 1, "the diff");
            return withImage(bench, first.pieceHeader(), (piece, entry) -> {
                FileContent content = new FileContent(piece, entry);
                for (int i = extents - 1; i >= 0; i -= extents / 20) {
                    ByteBuffer read = ByteBuffer.allocate(EXTENT_BYTES);
                    content.read(STRIDE * i, read);
                    check(Arrays.equals(read.array(), extent(i)), "the bytes at " + STRIDE * i);
                }
                return "20 places read at their offsets";
            });
        });
        Path target = bench.folder.resolve("target");
        bench.step("restore", () -> {
            bench.restore(changed.pieceHeader(), target, List.of());
            compare(image, target.resolve("vm/image"));
            return "size, holes and data equal the source's";
        });
        bench.step("verify", () -> {
            try (LocalStorage storage = new LocalStorage(bench.store, changed.pieceHeader())) {
                long equal = new RestoreVerifier(bench.keys, storage, bench.monitor(), problem -> check(false, problem))
                        .run(changed.pieceHeader(), target);
                check(equal >= chunks, "too few chunks were verified");
                return count(equal, "chunks equal");
            }
        });
    }

    private static byte[] extent(int number) {
        byte[] bytes = new byte[EXTENT_BYTES];
        new SplittableRandom(number).nextBytes(bytes);
        return bytes;
    }

    private interface Reading<T> {
        T of(PieceReader piece, ManifestEntry image) throws IOException;
    }

    private static <T> T withImage(SizeBenchmark bench, ChunkId header, Reading<T> reading) throws IOException {
        try (LocalStorage storage = new LocalStorage(bench.store, header);
                PieceReader piece = PieceReader.open(storage, bench.key, header)) {
            return reading.of(piece, piece.entry("vm/image").orElseThrow());
        }
    }

    private static void compare(Path source, Path restored) throws IOException {
        try (OpenFile was = OpenFile.open(Posix.AT_FDCWD, PathBytes.of(source));
                OpenFile is = OpenFile.open(Posix.AT_FDCWD, PathBytes.of(restored))) {
            OpenFile.Data expected = was.data();
            OpenFile.Data found = is.data();
            byte[] some;
            do {
                some = next(expected);
                check(Arrays.equals(some, next(found)), "the restored data");
            } while (some.length > 0);
            check(
                    expected.holes().equals(found.holes()) && expected.position() == found.position(),
                    "the restored holes");
        }
    }

    private static byte[] next(InputStream in) throws IOException {
        return in.readNBytes(1 << 20);
    }
}
