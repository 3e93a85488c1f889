package io.holdfast.agent.piece;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.service.TestKeys;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pieces that are made without any file. */
@Tag("slow")
class PieceWriterTest {
    private final UUID client = UUID.randomUUID();
    private final ClientKeys keys = TestKeys.of(client);
    private final FakeStorage storage = new FakeStorage().begin(client);
    private final JobMonitor monitor = new JobMonitor((level, path, text) -> {});
    private final List<ChunkId> noted = new ArrayList<>();
    private int workers = 4;

    @Test
    void aStreamComesBackAsItWas() throws Exception {
        for (int size : new int[] {0, 5, 9 << 20}) {
            byte[] dump = TestTree.random(size, size);
            var piece = (PieceWriter.Committed) write(new ByteArrayInputStream(dump));
            assertThat(piece.bytes()).isEqualTo(size);
            assertThat(StreamSource.read(storage, header -> header.open(keys), piece.header()))
                    .isEqualTo(dump);
        }
    }

    @Test
    void aLargeStreamIsSealedByOtherThreadsIntoTheSameChunks() throws Exception {
        byte[] dump = TestTree.random(1, 70 << 20);
        Arrays.fill(dump, 30 << 20, 45 << 20, (byte) 0);
        System.arraycopy(dump, 20 << 20, dump, 50 << 20, 9 << 20);
        Set<String> threads = new HashSet<>();
        storage.beforePut = () -> Thread.getAllStackTraces().keySet().forEach(t -> threads.add(t.getName()));
        var parallel = (PieceWriter.Committed) write(new ByteArrayInputStream(dump));
        assertThat(threads).contains("sealer-0").doesNotContain("sealer-3");
        assertThat(Arrays.equals(StreamSource.read(storage, header -> header.open(keys), parallel.header()), dump))
                .isTrue();
        workers = 1;
        assertThat(((PieceWriter.Committed) write(new ByteArrayInputStream(dump))).root())
                .isEqualTo(parallel.root());
    }

    @Test
    void aStreamThatBreaksMakesNoPiece() {
        InputStream broken = endingWith(100, () -> {
            throw new IOException("the database went away");
        });
        assertThatThrownBy(() -> write(broken)).hasMessageContaining("the database went away");
        assertThat(storage.commits).isZero();
    }

    @Test
    void aCancelledStreamIsNotSentAgain() throws Exception {
        int size = 32 << 20;
        assertThatThrownBy(() -> write(endingWith(size, monitor::cancel))).isInstanceOf(CancellationException.class);
        assertThat(noted).containsExactly(monitor.partPiece().orElseThrow());

        assertThat(storage.begin(client).knows(noted)).hasSize(1);
        JobMonitor again = new JobMonitor((level, path, text) -> {});
        assertThat(writer(again).write(new StreamSource(endingWith(size, () -> {}))))
                .isInstanceOf(PieceWriter.Committed.class);
        assertThat(again.bytesRead()).isEqualTo(size);
        assertThat(again.progress().getBytesNew()).isLessThan(size);
    }

    @Test
    void whatWasSentOfABatchIsKept() throws Exception {
        storage.beforePut = monitor::cancel;
        assertThatThrownBy(() -> write(endingWith(4 << 20, () -> {}))).isInstanceOf(CancellationException.class);
        assertThat(monitor.partPiece()).isPresent();
        assertThat(storage.begin(client).knows(noted)).hasSize(1);
    }

    @SuppressWarnings("InputStreamSlowMultibyteRead") // the stream has no bytes
    private static InputStream endingWith(int size, FakeStorage.Step end) {
        return new SequenceInputStream(new ByteArrayInputStream(TestTree.random(1, size)), new InputStream() {
            @Override
            public int read() throws IOException {
                try {
                    end.run();
                    return -1;
                } catch (Exception e) {
                    throw new IOException(e);
                }
            }
        });
    }

    private PieceWriter.Result write(InputStream in) throws IOException {
        return writer(monitor).write(new StreamSource(in));
    }

    private PieceWriter writer(JobMonitor with) {
        CatalogRecord record = new CatalogRecord(
                UUID.randomUUID(),
                client,
                "db1",
                "orders",
                "dump/full",
                "o",
                "127.0.0.1:1?READ?/x",
                1,
                2,
                0,
                "main",
                Map.of());
        return new PieceWriter(
                new PieceWriter.Spec(UUID.randomUUID(), record, Chunking.DEFAULT).withWorkers(workers),
                keys,
                storage,
                with,
                unsent -> noted::add);
    }
}
