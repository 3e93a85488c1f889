package io.holdfast.node.rehearsal;

import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ReadOnlyStoreView;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.node.site.LogTailFile;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The isolated environment of one rehearsal. Node data is copied into its own folder or accessed read-only, and all its calls use a
 * certificate of role {@code rehearsal} and the namespace DRILL. Closing it removes everything.
 *
 * <table>
 * <caption>Sandbox counterparts of production state</caption>
 * <tr><th>production</th><th>sandbox</th></tr>
 * <tr><td>log and state of the lineage</td><td>one read of both (a {@link LogTail}), in a file</td></tr>
 * <tr><td>promise</td><td>an {@link EpochGuard} of its own, which begins where production's stands</td></tr>
 * <tr><td>Raft groups</td><td>a Raft server of its own with one member; random lineage ids</td></tr>
 * <tr><td>catalog</td><td>a consistent copy</td></tr>
 * <tr><td>chunk store</td><td>a {@link ReadOnlyStoreView}, served at a port of its own</td></tr>
 * </table>
 */
final class RehearsalSandbox implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RehearsalSandbox.class);

    /** Below the ephemeral port range, so that no outgoing connection takes the chosen port before it is bound. */
    private static final int FIRST_PORT = 20_000;

    private static final int PORT_COUNT = 12_000;
    private static final int MAX_PORT_ATTEMPTS = 200;

    private final Path folder;
    private final Production production;
    private final List<AutoCloseable> closeables = new ArrayList<>();
    private final LogTail tail;
    private final EpochGuard guard;
    private final CatalogDatabase catalog;
    private final ReadOnlyStoreView view;
    private final RaftHost raft;
    private final ChannelCache channels;
    private final int storagePort;
    private volatile String raftFailure = "";
    private volatile boolean stopped;

    /**
     * The production components that a sandbox is built from. They are only read.
     *
     * @param node this node's id
     * @param host where the sandbox listens
     * @param tls the identity with role {@code rehearsal}
     * @param lineage the production lineage, which is open on this node
     * @param promise the highest epoch that production has promised
     * @param devices the devices that the node's storage owns
     */
    public record Production(
            String node,
            String host,
            TlsMaterial tls,
            RaftHost raft,
            UUID lineage,
            Epoch promise,
            ChunkStore store,
            CatalogDatabase catalog,
            Set<String> devices,
            RaftSettings settings,
            InstantSource clock,
            RandomGenerator random) {}

    /** Opens a sandbox in a folder, which is emptied first. */
    public static RehearsalSandbox open(Path folder, Production production) throws IOException {
        remove(folder);
        Files.createDirectories(folder);
        return new RehearsalSandbox(folder, production);
    }

    private RehearsalSandbox(Path folder, Production source) throws IOException {
        this.folder = folder;
        this.production = source;
        try {
            Path tailFile = folder.resolve("tail");
            LogTailFile.write(tailFile, source.raft().readTail(source.lineage()));
            tail = LogTailFile.read(tailFile);
            guard = EpochGuard.create(folder.resolve("promise"), source.promise());
            catalog = own(source.catalog().copyTo(Files.createDirectory(folder.resolve("catalog"))));
            view = own(new ReadOnlyStoreView(source.store()));
            Path raftFolder = folder.resolve("raft");
            raft = own(RaftHost.start(
                    source.node(),
                    RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID),
                    raftFolder,
                    Endpoint.of(source.host(), freePort(source.host(), source.random())),
                    source.tls(),
                    source.settings(),
                    source.clock(),
                    why -> raftFailure = why));
            StorageService service = own(StorageService.forRehearsal(
                    view, guard, source.tls(), source::devices, new SecurityAlarmLog(source.clock())));
            GrpcServerHost storage = own(GrpcServerHost.builder(source.tls())
                    .listen(new InetSocketAddress(BindAddressChooser.bindHost(source.host()), 0))
                    .service(service, Set.of(PeerIdentity.AGENT_ROLE))
                    .start());
            storagePort = storage.port();
            channels = own(new ChannelCache(source.tls()));
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private <T extends AutoCloseable> T own(T part) {
        closeables.add(part);
        return part;
    }

    /** Ratis ends the whole process when it cannot listen, so the port must stay free until then. */
    static int freePort(String host, RandomGenerator random) throws IOException {
        IOException last = new IOException("no port was tried");
        for (int i = 0; i < MAX_PORT_ATTEMPTS; i++) {
            int port = FIRST_PORT + random.nextInt(PORT_COUNT);
            try (ServerSocket probe = new ServerSocket()) {
                probe.bind(new InetSocketAddress(BindAddressChooser.bindHost(host), port));
                return port;
            } catch (IOException taken) {
                last = taken;
            }
        }
        throw new IOException("No free port was found for the sandbox at " + host, last);
    }

    public String node() {
        return production.node();
    }

    LogTail tail() {
        return tail;
    }

    EpochGuard guard() {
        return guard;
    }

    CatalogDatabase catalog() {
        return catalog;
    }

    public ReadOnlyStoreView view() {
        return view;
    }

    /** Returns the outgoing channels, which use the rehearsal identity. */
    ChannelCache channels() {
        return channels;
    }

    /** Where agents read samples from. */
    Endpoint storage() {
        return Endpoint.of(production.host(), storagePort);
    }

    /** Lets an agent read a sample from the sandbox's storage. */
    Ticket ticket(TicketBody.Builder body, Epoch epoch) {
        return JobTickets.sign(
                body.setCluster(WireCodec.bytes(cluster()))
                        .setNamespace(EpochNamespace.DRILL)
                        .setEpoch(epoch.encoded())
                        .setStorage(production.tls().identity().id())
                        .setEndMicros(JobTickets.expiryMicros(production.clock()))
                        .build(),
                production.tls());
    }

    UUID cluster() {
        return production.tls().identity().cluster();
    }

    /** Returns the parts of this sandbox that a failover needs. */
    SandboxFailover.Environment failoverEnvironment() {
        return new SandboxFailover.Environment(node(), folder, tail, guard, raft, () -> {
            requireNotStopped();
            return raftFailure;
        });
    }

    /** Returns the store's PIECE frames without listing all of its frames. */
    List<ChunkStore.TailEntry> pieces() throws IOException {
        return production.store().pieces();
    }

    /**
     * Asks the rehearsal to stop, and aborts its pending calls. Does not interrupt threads, since that would close production's
     * file channels.
     */
    public void stop() {
        stopped = true;
        channels.close();
    }

    /** @throws InterruptedException after {@link #stop} */
    void requireNotStopped() throws InterruptedException {
        if (stopped) {
            throw new InterruptedException("the rehearsal was stopped");
        }
    }

    /** Closes all components and deletes the folder. */
    @Override
    public void close() {
        for (AutoCloseable part : closeables.reversed()) {
            try {
                part.close();
            } catch (Exception e) {
                LOG.warn("Closing a part of a sandbox failed: {}", e.toString());
            }
        }
        closeables.clear();
        try {
            remove(folder);
        } catch (IOException e) {
            LOG.warn("The sandbox {} is removed at the next start: {}", folder, e.toString());
        }
    }

    /** Deletes a sandbox folder if it exists, including one left by a crash. */
    public static void remove(Path folder) throws IOException {
        if (!Files.exists(folder)) {
            return;
        }
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        } catch (UncheckedIOException e) {
            throw new IOException("Cannot remove " + folder, e);
        }
    }
}
