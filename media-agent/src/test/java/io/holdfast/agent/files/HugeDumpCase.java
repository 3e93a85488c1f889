package io.holdfast.agent.files;

import static io.holdfast.agent.files.SizeBenchmark.check;
import static io.holdfast.agent.files.SizeBenchmark.count;

import com.google.common.collect.Iterators;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;

/** A dump with as many chunks as one of 2 TB has. The next backup keeps it, as for a point-in-time restore. */
final class HugeDumpCase implements SizeBenchmark.Case, StreamMethod {
    private static final Identifier INPUT = Identifier.parse("127.0.0.1:1?READ:exec?/orders");

    /** Enough for 1,000 chunks, which stand for a GB. */
    private static final int BLOCK_BYTES = 38 * 4096;

    private int blocks;
    private Outcome.Builder last;

    @Override
    public void run(SizeBenchmark bench) throws Exception {
        blocks = 20 * bench.percent;
        bench.step("backup", () -> {
            backup(bench, BackupOrder.getDefaultInstance());
            try (LocalStorage storage = new LocalStorage(bench.store, header());
                    PieceReader piece = PieceReader.open(storage, bench.key, header())) {
                int chunks = piece.entry("stream").orElseThrow().content().size();
                check(chunks >= 1_000L * blocks, "the dump has only " + chunks + " chunks");
                return count(chunks, "chunks");
            }
        });
        bench.step("kept by the next", () -> {
            long sent = backup(
                    bench,
                    BackupOrder.newBuilder().setBefore(last.getPieceHeader()).build());
            check(sent < 10, "the earlier dump was sent again");
            return count(sent, "frames sent");
        });
        bench.step("restore", () -> {
            Method.Restore restore = new Method.Restore(
                    INPUT,
                    UUID.randomUUID(),
                    UUID.randomUUID(),
                    header(),
                    bench.key,
                    RestoreOrder.getDefaultInstance());
            try (LocalStorage storage = new LocalStorage(bench.store, header())) {
                return target(restore).run(storage, bench.monitor()).getMessage();
            }
        });
    }

    private ChunkId header() {
        return ChunkId.of(last.getPieceHeader().toByteArray());
    }

    /** @return how many frames it has sent */
    private long backup(SizeBenchmark bench, BackupOrder order) throws IOException {
        PieceWriter.Spec piece = new PieceWriter.Spec(
                        UUID.randomUUID(), bench.record("exec://orders"), SizeBenchmark.TINY)
                .withScratchFolder(new TempFileFolder(bench.cache));
        try (LocalStorage storage = new LocalStorage(bench.store)) {
            last = source(new Method.Backup(INPUT, piece, bench.keys, true, Epoch.decode(0x101), order))
                    .run(storage, bench.monitor());
            check(last.getState() == Outcome.State.COMPLETED, "the dump has warnings");
            return storage.sent.get();
        }
    }

    private static byte[] block(int number) {
        byte[] bytes = new byte[BLOCK_BYTES];
        new SplittableRandom(number).nextBytes(bytes);
        return bytes;
    }

    private InputStream generated() {
        return new SequenceInputStream(Iterators.asEnumeration(IntStream.range(0, blocks)
                .mapToObj(i -> new ByteArrayInputStream(block(i)))
                .iterator()));
    }

    @Override
    public Dumper dump(Identifier input) {
        return dump -> {
            var before = dump.previousDump();
            if (before.isPresent()) {
                dump.folder("before").reuseStreams(before.get());
            } else {
                dump.add("stream", generated());
            }
        };
    }

    @Override
    public Loader load(Identifier output) {
        return stored -> {
            try (InputStream in = stored.folder("before").orElseThrow().open("stream")) {
                for (int i = 0; i < blocks; i++) {
                    check(Arrays.equals(in.readNBytes(BLOCK_BYTES), block(i)), "block " + i);
                }
                check(in.read() < 0, "the dump is too long");
            }
            return "every byte equals the source's";
        };
    }

    @Override
    public String name() {
        return "exec";
    }

    @Override
    public String version() {
        return "1";
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of());
    }

    @Override
    public Parameters targetParameters() {
        return sourceParameters();
    }
}
