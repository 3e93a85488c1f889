package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.FrameSink;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.MultiConnectionChannel;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads and uploads over a link whose answers are slow, with real sockets and TLS. */
class LongLinkTest {
    private static final Epoch ONE = new Epoch(1, Site.LOCAL);
    private static final Duration ROUND_TRIP = Duration.ofMillis(30);

    @TempDir
    Path folder;

    private final List<AutoCloseable> open = new ArrayList<>();
    private final Set<Integer> connections = ConcurrentHashMap.newKeySet();
    private final List<byte[]> frames = IntStream.range(0, 22)
            .mapToObj(seed -> TestFrames.data(seed, 2_000))
            .toList();
    private final List<ChunkId> ids = frames.stream().map(TestFrames::id).toList();
    private FolderChunkStore store;
    private StorageClient client;
    private StorageSession session;

    private void start(int readStreams) throws Exception {
        TlsMaterial tls = StorageContract.PKI.member(PeerIdentity.STORAGE_ROLE, "s1");
        store = FolderChunkStore.open(folder.resolve("store"), FolderChunkStore.Options.DEFAULT);
        open.add(store);
        StorageService service = new StorageService(
                store,
                EpochGuard.create(folder.resolve("epoch"), ONE),
                tls,
                Set::of,
                new StorageLimits(16, 4, Duration.ofMinutes(5), 8, readStreams, 8, 64 << 20, 64 << 20, 1),
                new SecurityAlarmLog(InstantSource.system()),
                System::nanoTime);
        open.add(service);
        GrpcServerHost host = GrpcServerHost.builder(tls)
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(service, StorageService.ROLES)
                .start();
        open.add(host::abort);
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()),
                StorageContract.PKI.member(PeerIdentity.STORAGE_ROLE, "d1"),
                Set.of(PeerIdentity.STORAGE_ROLE));
        open.add(channel::shutdownNow);
        client = new StorageClient(
                ClientInterceptors.intercept(channel, new SlowCalls()),
                WireCodec.contexts(StorageContract.PKI.cluster, () -> ONE),
                StorageClient.Options.DEFAULT);
        session = client.openReplicationSession(UUID.randomUUID());
        assertThat(client.missing(session, ids).cardinality()).isEqualTo(ids.size());
    }

    /** Delays each call, and notes its connection. */
    private final class SlowCalls implements ClientInterceptor {
        @Override
        public <A, B> ClientCall<A, B> interceptCall(MethodDescriptor<A, B> method, CallOptions options, Channel next) {
            connections.add(options.getOption(MultiConnectionChannel.CONNECTION));
            ClientCall<A, B> call = next.newCall(method, options);
            return new SimpleForwardingClientCall<>(call) {
                @Override
                public void start(Listener<B> listener, Metadata headers) {
                    long end = System.nanoTime() + ROUND_TRIP.toNanos();
                    while (System.nanoTime() < end) {
                        LockSupport.parkNanos(end - System.nanoTime());
                    }
                    super.start(listener, headers);
                }
            };
        }
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable closeable : open.reversed()) {
            closeable.close();
        }
    }

    private void upload(List<byte[]> some) throws IOException {
        try (StorageClient.PutStream put = client.putUnordered(session)) {
            for (int i = 0; i < some.size(); i++) {
                assertThat(put.put(some.get(i))).isEqualTo(i + 1);
                for (byte[] durable : some.subList(0, (int) put.durableSequence())) {
                    assertThat(store.holds(TestFrames.id(durable))).isTrue();
                }
            }
            put.finish();
            assertThat(put.durableSequence()).isEqualTo(some.size());
        }
    }

    @Test
    void anUploadIsDurableInOrderAndLeavesTheFirstConnectionToOtherCalls() throws Exception {
        start(8);
        upload(IntStream.range(0, 8)
                .mapToObj(seed -> TestFrames.data(seed, 1_100_000))
                .toList());
        assertThat(store.inventory()).hasSize(8);
        assertThat(connections).contains(1).isSubsetOf(0, 1, 2, 3);
    }

    @Test
    void aReadUsesThreeConnectionsAndKeepsItsOrder() throws Exception {
        start(8);
        upload(frames);
        connections.clear();
        List<byte[]> read = new ArrayList<>();
        client.readIndependent(session, ids, (_, frame) -> read.add(frame));
        assertThat(read).containsExactlyElementsOf(frames);
        assertThat(connections).containsExactlyInAnyOrder(1, 2, 3);
    }

    /** A client may read a frame only after its parent, and several calls overtake each other. */
    @Test
    void anOrdinaryReadIsOneCall() throws Exception {
        start(8);
        upload(frames);
        connections.clear();
        client.read(session, ids, (_, _) -> {});
        assertThat(connections).hasSize(1);
    }

    @Test
    void aReadTakesLazyIdsAsItGoes() throws Exception {
        start(8);
        upload(frames);
        Iterable<ChunkId> endless = () -> Stream.generate(ids::getFirst).iterator();
        FrameSink firstOnly = (_, _) -> {
            throw new IOException("enough");
        };
        assertThatThrownBy(() -> client.read(session, endless, firstOnly)).hasMessage("enough");
    }

    @Test
    void aMissingFrameEndsAReadAfterAllBeforeIt() throws Exception {
        start(8);
        upload(frames.stream()
                .filter(frame -> !TestFrames.id(frame).equals(ids.get(13)))
                .toList());
        List<ChunkId> read = new ArrayList<>();
        assertThatThrownBy(() -> client.readIndependent(session, ids, (id, _) -> read.add(id)))
                .isInstanceOfSatisfying(
                        RemoteException.Refused.class, e -> assertThat(e.code()).isEqualTo(ErrorDetail.Code.NOT_FOUND));
        assertThat(read).isEqualTo(ids.subList(0, 13));
    }

    @Test
    void aReadGoesOnWithOneStreamWhenTheStorageHasNoMore() throws Exception {
        start(1);
        upload(frames);
        // More than one request names, so that the first stream stays open.
        List<ChunkId> many =
                IntStream.range(0, 2_400).mapToObj(i -> ids.get(i % 2)).toList();
        List<ChunkId> read = new ArrayList<>();
        client.readIndependent(session, many, (id, _) -> read.add(id));
        assertThat(read).isEqualTo(many);
    }
}
