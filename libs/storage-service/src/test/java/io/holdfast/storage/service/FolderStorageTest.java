package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.agent.proto.v1.StoreStatusRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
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
                .setContext(WireCodec.context(PKI.cluster, ONE))
                .setSession(WireCodec.bytes(session.id()))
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

        assertThat(putting(request(backup(agent()), frame, new byte[60]))).isEqualTo(ErrorDetail.Code.CORRUPT);

        assertThat(appended).hasValue(0);
        assertThat(alarms.alarms()).singleElement().satisfies(alarm -> {
            assertThat(alarm.subject()).endsWith("/agent/c1");
            assertThat(alarm.kind()).isEqualTo("no-frame");
        });
        refused(() -> putAll(agent(), beside, List.of(frame)), ErrorDetail.Code.NOT_FOUND);
        assertThat(refused(() -> backup(agent()), ErrorDetail.Code.REFUSED))
                .hasMessageContaining("has sent invalid data");
        putAll(agent(), otherJob, List.of(frame));
    }

    /** The other site would drop it, so no piece that names it could ever be shipped. */
    @Test
    void whatWasAppendedBeforeARefusalIsSynced() throws Exception {
        AtomicInteger appended = new AtomicInteger();
        store.onAppend = () -> {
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
        store.onAppend = () -> {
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

    private StorageSession restore(StorageClient client, ChunkId header) throws Exception {
        UUID job = UUID.randomUUID();
        return client.openSession(
                job,
                INPUT,
                Purpose.RESTORE,
                sign(ticket(job, "c1", Purpose.RESTORE).setPieces(WireCodec.bytes(List.of(header)))));
    }

    @Test
    void aRestoreReadsEachChunkOnceAndGetsAllBeforeOneThatIsRefused() throws Exception {
        StorageClient client = agent();
        TestFrames.Piece piece = TestFrames.piece(1, 100, 100_000);
        StorageSession backup = backup(client);
        putAll(client, backup, piece.below());
        assertThat(client.commitPiece(backup, piece.header()).missing()).isEmpty();
        ChunkId header = TestFrames.id(piece.header());
        StorageSession restore = restore(client, header);
        client.read(restore, List.of(header, piece.belowIds().getLast()), (_, _) -> {});
        List<ChunkId> content = piece.belowIds().subList(0, 100);

        AtomicInteger reads = new AtomicInteger();
        store.onRead = reads::incrementAndGet;
        List<ChunkId> came = new ArrayList<>();
        client.read(restore, content, (_, frame) -> came.add(TestFrames.id(frame)));
        assertThat(came).isEqualTo(content);
        assertThat(reads).hasValue(100);

        List<ChunkId> broken = new ArrayList<>(content);
        broken.add(61, TestFrames.id(TestFrames.data(-1, 9)));
        came.clear();
        refused(() -> client.read(restore, broken, (id, _) -> came.add(id)), ErrorDetail.Code.NOT_FOUND);
        assertThat(came).isEqualTo(content.subList(0, 61));
    }

    @Test
    void theStatusTellsNothingOfSpareRoom() {
        var reply = StorageGrpc.newBlockingStub(channel(PeerIdentity.STORAGE_ROLE, "d1"))
                .storeStatus(StoreStatusRequest.newBuilder()
                        .setContext(WireCodec.context(PKI.cluster, ONE))
                        .build());
        assertThat(reply.getAllFields().keySet())
                .extracting(field -> field.getNumber())
                .isNotEmpty()
                .doesNotContain(42, 43);
    }
}
