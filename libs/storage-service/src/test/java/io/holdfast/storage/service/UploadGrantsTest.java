package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PutReply;
import io.holdfast.agent.proto.v1.PutRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.Waits;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.WireCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A busy storage with grants for 16 MiB, over real sockets. */
@Tag("slow")
class UploadGrantsTest {
    private final StorageContract storage = new StorageContract() {
        @Override
        ChunkStore newStore(Path below) {
            return new MemoryChunkStore(UUID.randomUUID());
        }

        @Override
        StorageLimits limits() {
            return new StorageLimits(64, 256, Duration.ofMinutes(5), 2, 2, 256, 256 << 20, 32 << 20, 1);
        }
    };
    private int jobs;

    @BeforeEach
    void makeBusy(@TempDir Path folder) throws Exception {
        storage.folder = folder;
        storage.start();
        StorageClient first = storage.agent();
        for (int i = 0; i < StorageSessionRegistry.MAX_GRANTLESS_BACKUPS; i++) {
            assertThat(open(first, "c1").needsGrants()).isFalse();
        }
    }

    @AfterEach
    void stop() throws Exception {
        storage.stop();
    }

    private StorageSession open(StorageClient client, String agent) throws Exception {
        jobs++;
        return client.openSession(
                new UUID(8, jobs),
                StorageContract.OUTPUT,
                Purpose.BACKUP,
                StorageContract.sign(storage.backupTicket(jobs, agent)));
    }

    @Test
    void whileTheDiskStandsStillOnlyWhatIsGrantedArrives() throws Exception {
        AtomicInteger arrived = new AtomicInteger();
        CompletableFuture<Void> disk = new CompletableFuture<>();
        storage.store.onAppend = () -> {
            arrived.incrementAndGet();
            disk.join();
        };
        List<Future<?>> uploads = new ArrayList<>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                for (int n = 0; n < 12; n++) {
                    StorageClient client = storage.client(PeerIdentity.AGENT_ROLE, "a" + n);
                    StorageSession session = open(client, "a" + n);
                    int seed = 10 * n;
                    List<byte[]> frames = IntStream.of(3_000_000, 50, 40_000, 60)
                            .mapToObj(size -> TestFrames.data(seed + size, size))
                            .toList();
                    uploads.add(threads.submit(() -> {
                        StorageContract.putAll(client, session, frames);
                        assertThat(client.missing(
                                                session,
                                                frames.stream()
                                                        .map(TestFrames::id)
                                                        .toList())
                                        .isEmpty())
                                .isTrue();
                        return null;
                    }));
                }
                Waits.await()
                        .until(() -> arrived.get() + storage.service.grants.waitingCount() >= 12 && arrived.get() >= 5);
                assertThat(arrived).as("requests of 3 MB in 16 MiB").hasValue(5);
            } finally {
                disk.complete(null);
            }
        }
        for (Future<?> upload : uploads) {
            upload.get();
        }
    }

    /** A stream whose requests the test writes. */
    private final class RawPut implements StreamObserver<PutReply> {
        final BlockingQueue<String> heard = new LinkedBlockingQueue<>();
        final StreamObserver<PutRequest> requests;
        final PutRequest head;

        RawPut(String agent) throws Exception {
            head = PutRequest.newBuilder()
                    .setContext(WireCodec.context(StorageContract.PKI.cluster, StorageContract.ONE))
                    .setSession(WireCodec.bytes(open(storage.client(PeerIdentity.AGENT_ROLE, agent), agent)
                            .id()))
                    .setSequence(1)
                    .build();
            requests = StorageGrpc.newStub(storage.channel(PeerIdentity.AGENT_ROLE, agent))
                    .put(this);
        }

        RawPut ask(int bytes) {
            requests.onNext(head.toBuilder().setAskBytes(bytes).build());
            return this;
        }

        RawPut send(int bytes) {
            requests.onNext(head.toBuilder()
                    .addFrames(ByteString.copyFrom(TestFrames.data(1, bytes)))
                    .build());
            return this;
        }

        @Override
        public void onNext(PutReply reply) {
            if (reply.getGranted()) {
                heard.add("granted");
            }
        }

        @Override
        public void onError(Throwable why) {
            heard.add(why.getMessage());
        }

        @Override
        public void onCompleted() {
            heard.add("completed");
        }
    }

    @Test
    void anUnusedGrantHoldsUpOnlyItsClientAndEndsWithItsStream() throws Exception {
        RawPut first = new RawPut("idle").ask(WireCodec.MAX_MESSAGE_BYTES);
        assertThat(first.heard.take()).isEqualTo("granted");
        RawPut second = new RawPut("idle").ask(WireCodec.MAX_MESSAGE_BYTES);

        assertThat(new RawPut("other").ask(WireCodec.MAX_MESSAGE_BYTES).heard.take())
                .isEqualTo("granted");
        assertThat(second.heard).isEmpty();
        first.requests.onError(new IllegalStateException("gone"));
        assertThat(second.heard.take()).isEqualTo("granted");
    }

    @Test
    void whatWasNotGrantedIsRefused() throws Exception {
        assertThat(new RawPut("a").send(100).heard.take()).contains("without a grant");
        assertThat(new RawPut("a").ask(-1).heard.take()).contains("cannot be given");
        for (RawPut put : List.of(
                new RawPut("b").ask(10).send(100), new RawPut("c").ask(10).ask(10))) {
            assertThat(put.heard.take()).isEqualTo("granted");
            assertThat(put.heard.take()).containsAnyOf("without a grant", "cannot be given");
        }
        assertThat(new RawPut("b").ask(10).heard.take()).isEqualTo("granted");
    }

    @Test
    void streamsFollowHeapAndCores() {
        assertThat(StorageLimits.streamsFor(2_000_000_000, 2)).isEqualTo(500);
        assertThat(StorageLimits.streamsFor(8_000_000_000L, 2)).isEqualTo(512);
        assertThat(StorageLimits.streamsFor(8_000_000_000L, 16)).isEqualTo(2_000);
        assertThat(StorageLimits.streamsFor(30_000_000, 1)).isEqualTo(16);
    }
}
