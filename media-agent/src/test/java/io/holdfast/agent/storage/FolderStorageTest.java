package io.holdfast.agent.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.agent.wire.Wire;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Filler;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.FolderChunkStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class FolderStorageTest extends StorageContract {
    @Override
    ChunkStore newStore(Path below) throws IOException {
        return FolderChunkStore.open(below.resolve("store"), new FolderChunkStore.Options(1 << 20));
    }

    private static PutRequest request(StorageSession session, byte[]... frames) {
        return PutRequest.newBuilder()
                .setContext(Wire.context(PKI.cluster, ONE))
                .setSession(Wire.bytes(session.id()))
                .setSequence(1)
                .addAllFrames(List.of(frames).stream().map(ByteString::copyFrom).toList())
                .build();
    }

    /** Else it sends thousands of frames before each such one, which nobody syncs, until they fill the index. */
    @Test
    void anAgentThatSendsWhatIsNoFrameLosesItsJob() throws Exception {
        AtomicInteger appended = new AtomicInteger();
        store.onAppend = appended::incrementAndGet;
        StorageSession beside = backup(agent());
        StorageSession otherJob = backup(agent(), 2);
        byte[] frame = TestFrames.data(1, 9);

        assertThat(putting(request(backup(agent()), frame, new byte[60])))
                .isEqualTo(ErrorDetail.Code.CORRUPT);

        assertThat(appended).hasValue(0);
        assertThat(alarms.alarms())
                .singleElement()
                .satisfies(alarm -> {
                    assertThat(alarm.subject()).endsWith("/agent/c1");
                    assertThat(alarm.kind()).isEqualTo("no-frame");
                });
        refused(() -> putAll(agent(), beside, List.of(frame)), ErrorDetail.Code.NOT_FOUND);
        assertThat(refused(() -> backup(agent()), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("has sent what is no frame");
        putAll(agent(), otherJob, List.of(frame));
    }

    /** The other site would drop it, so no piece that names it could ever be shipped. */
    @Test
    void anAgentSendsNoFiller() throws Exception {
        byte[] filler = Filler.of(100);
        assertThat(putting(request(backup(agent()), filler))).isEqualTo(ErrorDetail.Code.CORRUPT);
        assertThat(store.holds(TestFrames.id(filler))).isFalse();
    }

    @Test
    void whatWasAppendedBeforeARefusalIsSynced() throws Exception {
        AtomicInteger appended = new AtomicInteger();
        store.onAppend =
                () -> {
                    if (appended.incrementAndGet() == 2) {
                        throw new StoreException.Full("no space");
                    }
                };
        byte[] first = TestFrames.data(1, 9);
        assertThat(putting(request(backup(agent()), first, TestFrames.data(2, 9))))
                .isEqualTo(ErrorDetail.Code.FULL);
        assertThat(store.holds(TestFrames.id(first))).isTrue();
        assertThat(alarms.alarms()).isEmpty();
    }

    @Test
    void whatWasAppendedBeforeTheSenderHungUpIsSynced() throws Exception {
        CompletableFuture<Void> appending = new CompletableFuture<>();
        CompletableFuture<Void> hungUp = new CompletableFuture<>();
        CompletableFuture<Void> synced = new CompletableFuture<>();
        store.onAppend =
                () -> {
                    appending.complete(null);
                    hungUp.join();
                };
        store.onSync = () -> synced.complete(null);
        StorageClient client = agent();
        StorageSession session = backup(client);
        try {
            try (StorageClient.PutStream put = client.put(session)) {
                put.put(TestFrames.data(1, 9));
                put.flush();
                appending.get(20, TimeUnit.SECONDS);
            }
            client.closeSession(session); // comes behind the end of the stream
        } finally {
            hungUp.complete(null);
        }
        assertThat(synced).succeedsWithin(10, TimeUnit.SECONDS);
    }

    /** A chunk that somebody had before lies elsewhere, and takes longer to read. */
    @Test
    void contentAndRefusalsComeAfterASecretWaitAndManifestsAtOnce() throws Exception {
        AtomicInteger waits = new AtomicInteger();
        service.sessions.agentTimes =
                () -> new AnswerTimes(System::nanoTime, _ -> waits.incrementAndGet());
        StorageClient client = agent();
        TestFrames.Piece piece = TestFrames.piece(1, 100, 10_000);
        StorageSession backup = backup(client);
        putAll(client, backup, piece.below());
        assertThat(client.commitPiece(backup, piece.header()).missing()).isEmpty();
        ChunkId header = TestFrames.id(piece.header());
        List<ChunkId> content = piece.belowIds().subList(0, 100);
        StorageSession restore = restore(client, header);
        waits.set(0);

        client.read(restore, List.of(header, piece.belowIds().getLast()), (_, _) -> {});
        assertThat(waits).hasValue(0);
        client.read(restore, content.getFirst());
        assertThat(waits).hasValue(1);
        client.read(
                restore, content, (_, _) -> assertThat(waits).as("once, before all").hasValue(2));
        refused(() -> client.read(backup, content.getFirst()), ErrorDetail.Code.NOT_FOUND);
        assertThat(waits).hasValue(3);
    }

    private StorageSession restore(StorageClient client, ChunkId header) throws Exception {
        UUID job = UUID.randomUUID();
        return client.openSession(
                job,
                INPUT,
                Purpose.RESTORE,
                sign(ticket(job, "c1", Purpose.RESTORE).setPieces(Wire.bytes(List.of(header)))));
    }

    /** A wait that hides a request to a bucket is too long to follow every reply. */
    @Test
    void contentIsReadAheadOfOneLongWait() throws Exception {
        store.hasBucket = true;
        AtomicInteger reads = new AtomicInteger();
        List<Integer> readsBeforeWaits = new CopyOnWriteArrayList<>();
        AtomicLong waited = new AtomicLong();
        LongConsumer wait =
                due -> {
                    readsBeforeWaits.add(reads.get());
                    waited.set(due);
                };
        service.sessions.agentTimes = () -> new AnswerTimes(waited::get, wait);
        StorageClient client = agent();
        TestFrames.Piece piece = TestFrames.piece(1, 100, 100_000);
        StorageSession backup = backup(client);
        putAll(client, backup, piece.below());
        assertThat(client.commitPiece(backup, piece.header()).missing()).isEmpty();
        ChunkId header = TestFrames.id(piece.header());
        StorageSession restore = restore(client, header);
        client.read(restore, List.of(header, piece.belowIds().getLast()), (_, _) -> {});
        List<ChunkId> content = piece.belowIds().subList(0, 100);
        store.onRead = reads::incrementAndGet;
        readsBeforeWaits.clear();

        List<ChunkId> came = new ArrayList<>();
        client.read(restore, content, (_, frame) -> came.add(TestFrames.id(frame)));
        assertThat(came).isEqualTo(content);
        assertThat(readsBeforeWaits).hasSizeGreaterThan(1).startsWith(100);

        long before = waited.get();
        for (int i = 0; i < 200; i++) {
            client.read(restore, content.getFirst());
        }
        assertThat((waited.get() - before) / 200)
                .isGreaterThan(AnswerTimes.Source.BUCKET.nanos / 2);

        ChunkId absent = TestFrames.id(TestFrames.data(-1, 9));
        List<ChunkId> broken = new ArrayList<>(content);
        broken.add(60, absent);
        came.clear();
        refused(
                () -> client.read(restore, broken, (id, _) -> came.add(id)),
                ErrorDetail.Code.NOT_FOUND);
        assertThat(came).as("all before what is refused").isEqualTo(content.subList(0, 60));
    }

    /** It takes no room, so nothing else would ever end it. */
    @Test
    void aJobThatSendsTheSameAgainAndAgainIsNamed() throws Exception {
        StorageClient client = agent();
        byte[] frame = TestFrames.data(1, 1 << 20);
        StorageSession first = backup(client);
        putAll(client, first, List.of(frame, frame));
        try (Sessions.Use use =
                service.sessions.use(
                        Wire.bytes(first.id()),
                        new PeerIdentity(PKI.cluster, PeerIdentity.AGENT, "c1"),
                        Set.of(Purpose.BACKUP))) {
            // In the place of a gigabyte on the wire.
            service.sessions.took(use.session(), 0, (int) Resent.FEW_BYTES - frame.length);
        }
        assertThat(alarms.alarms()).isEmpty();

        client.closeSession(first);
        putAll(client, backup(client), List.of(frame));
        assertThat(alarms.alarms())
                .singleElement()
                .satisfies(alarm -> {
                    assertThat(alarm.subject()).endsWith("/agent/c1");
                    assertThat(alarm.kind()).isEqualTo("busy");
                });
    }

    /** Either would be a clock without the wait. */
    @Test
    void nothingTellsHowFarAReadHasComeBeforeItsWait() throws Exception {
        AtomicInteger reads = new AtomicInteger();
        List<Integer> readsBeforeWaits = new CopyOnWriteArrayList<>();
        service.sessions.agentTimes =
                () -> new AnswerTimes(() -> 0, _ -> readsBeforeWaits.add(reads.get()));
        StorageClient client = agent();
        TestFrames.Piece piece = TestFrames.piece(1, 10, 100);
        StorageSession backup = backup(client);
        putAll(client, backup, piece.below());
        assertThat(client.commitPiece(backup, piece.header()).missing()).isEmpty();
        ChunkId header = TestFrames.id(piece.header());
        StorageSession restore = restore(client, header);
        client.read(restore, List.of(header, piece.belowIds().getLast()), (_, _) -> {});
        store.onRead = reads::incrementAndGet;
        readsBeforeWaits.clear();

        client.read(restore, piece.belowIds(), (_, _) -> {});
        assertThat(readsBeforeWaits).as("the node is read afterwards").containsExactly(10);

        reads.set(0);
        store.onRead =
                () -> {
                    if (reads.incrementAndGet() == 5) {
                        client.closeSession(restore);
                    }
                };
        List<ChunkId> came = new ArrayList<>();
        refused(
                () -> client.read(restore, piece.belowIds(), (id, _) -> came.add(id)),
                ErrorDetail.Code.NOT_FOUND);
        assertThat(came).isEmpty();
    }
}
