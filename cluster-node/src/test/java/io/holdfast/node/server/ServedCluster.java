package io.holdfast.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.service.AgentServer;
import io.holdfast.catalog.proto.v1.CatalogGrpc;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.proto.site.v1.SiteGrpc;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.dialin.DialInService;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A node that leads its site alone and an agent, in this process, as they really start, with certificates of
 * a {@link TestPki}; and every method that the product's contracts have.
 */
public final class ServedCluster implements AutoCloseable {
    static final String HOST = "127.77.4.1";
    static final String DEVICE = "127.77.4.45";
    static final int STORAGE = 6543;
    static final Endpoint AGENT = Endpoint.of("127.77.4.22", 3456);

    /** Who certifies. */
    public final TestPki pki;

    /** Of a request that is in the present epoch. */
    public final RequestContext context;

    private final NodeConfig config;
    private final NodeServer node;
    private final AgentServer.Agent agent;

    /** A node opens this port only once the cluster state has a roaming client. */
    private final GrpcServerHost dialIn;

    private final Map<String, ManagedChannel> channels = new LinkedHashMap<>();

    /** Starts both, with all that they write in {@code folder}. */
    public ServedCluster(Path folder) throws Exception {
        Mbr mbr = new ClusterFolderCreator(InstantSource.system(), new SecureRandom())
                .create(
                        folder.resolve("c"),
                        new ClusterPlan(
                                "served",
                                "p2-small",
                                List.of(HOST),
                                List.of("127.77.5.1"),
                                STORAGE,
                                STORAGE,
                                DEVICE,
                                "127.77.5.45",
                                "0 1 * * *",
                                Optional.empty()),
                        "ada",
                        "correct horse".toCharArray());
        pki = new TestPki(mbr.cluster());
        context = WireCodec.context(mbr.cluster(), new Epoch(1, Site.LOCAL));
        Path home = folder.resolve("c/nodes/l1");
        save(pki.of(PeerIdentity.NODE_ROLE, "l1"), home.resolve("identity"));
        save(pki.of(PeerIdentity.STORAGE_ROLE, "l1"), home.resolve("storage-identity"));
        save(pki.of(PeerIdentity.REHEARSAL_ROLE, "l1"), home.resolve("rehearsal-identity"));
        save(pki.of(PeerIdentity.AGENT_ROLE, "client"), folder.resolve("agent/identity"));
        ClientKeysFile.save(
                ClientKeys.create(
                        new UUID(1, 1),
                        new UUID(1, 2),
                        ClientKeys.newSecret(new SecureRandom()),
                        CertificateAuthority.generateKeyPair(new SecureRandom()).getPublic(),
                        new SecureRandom()),
                folder.resolve("agent/identity"));
        config = NodeConfig.load(home.resolve("node.yml"));
        node = NodeServer.start(config, Timing.REAL, why -> {});
        node.revocations().setCurrent(true);
        try {
            dialIn = GrpcServerHost.builder(pki.of(PeerIdentity.NODE_ROLE, "l1"))
                    .listen(new InetSocketAddress(HOST, 0))
                    .service(new DialInService((_, _) -> Optional.empty()), DialInService.ROLES)
                    .start();
            agent = AgentServer.start(new AgentConfig(
                    AGENT,
                    folder.resolve("agent/data"),
                    folder.resolve("agent/identity"),
                    Optional.empty(),
                    1,
                    List.of()));
        } catch (IOException | RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private static void save(TlsMaterial tls, Path folder) throws IOException {
        Files.createDirectories(folder);
        for (String file : List.of("ca.pem", "cert.pem", "key.pem")) {
            Files.deleteIfExists(folder.resolve(file));
        }
        new MemberCredentials(tls.root(), tls.chain(), tls.key()).save(folder);
    }

    /** Where gRPC is served: by the agent, and by the node for roaming agents, sites, storage and catalog. */
    public List<Endpoint> servers() {
        return List.of(
                AGENT,
                Endpoint.of(HOST, dialIn.port()),
                config.listen().endpointAt(config.listen().site()),
                config.listen().endpointAt(config.listen().storage().orElseThrow()),
                config.listen().endpointAt(config.listen().catalog().orElseThrow()));
    }

    /** How often the node has named a client for a call that was not for it. */
    long alarmsOfClients() {
        return node.alarms().stream()
                .filter(a -> a.subject().startsWith("client ") && a.kind().equals(SecurityAlarmSink.REQUEST))
                .mapToLong(SecurityAlarmLog.Alarm::count)
                .sum();
    }

    /** Where the node's Raft listens. */
    Endpoint raft() {
        return config.listen().endpointAt(config.listen().raft());
    }

    /** Where the node's REST API listens. */
    public Endpoint rest() {
        return config.listen().endpointAt(config.listen().rest());
    }

    /** A channel with a certificate, or without; kept until the end. */
    public ManagedChannel channel(Endpoint to, Optional<TlsMaterial> as) throws IOException {
        String key = to + " " + as.map(TlsMaterial::identity);
        ManagedChannel known = channels.get(key);
        if (known != null) {
            return known;
        }
        SslContextBuilder ssl = SslContextBuilder.forClient()
                .trustManager(pki.of(PeerIdentity.OPERATOR_ROLE, "x").trustManager(PeerIdentity.ROLES));
        as.ifPresent(own -> ssl.keyManager(own.key(), own.chain().toArray(X509Certificate[]::new)));
        ManagedChannel channel = NettyChannelBuilder.forAddress(to.host(), to.requirePort())
                .sslContext(GrpcSslContexts.configure(ssl).build())
                .build();
        channels.put(key, channel);
        return channel;
    }

    /** A method, and a request of it that says nothing but its context. */
    public record Call(MethodDescriptor<Object, Object> method, Message message) {
        /** The same with another request of this method. */
        @SuppressWarnings("unchecked") // its message is made from its own prototype
        static Call of(MethodDescriptor<?, ?> method, Message message) {
            return new Call((MethodDescriptor<Object, Object>) method, message);
        }
    }

    /** Every method of the contracts, wherever it is served, by name: {@code Storage.Put}. */
    public Map<String, Call> calls() throws Exception {
        Map<String, Call> calls = new TreeMap<>();
        for (ServiceDescriptor service : services()) {
            String name = service.getName().substring(service.getName().lastIndexOf('.') + 1);
            for (MethodDescriptor<?, ?> method : service.getMethods()) {
                calls.put(name + "." + method.getBareMethodName(), Call.of(method, empty(method)));
            }
        }
        return calls;
    }

    private Message empty(MethodDescriptor<?, ?> method) {
        return inContext((Message)
                ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype());
    }

    /** The request with the present context, where it has one. */
    public Message inContext(Message request) {
        return with(context, request);
    }

    /** The same as a rehearsal says it. */
    public Message inDrill(Message request) {
        return with(context.toBuilder().setNamespace(EpochNamespace.DRILL).build(), request);
    }

    private static Message with(RequestContext context, Message request) {
        FieldDescriptor field = request.getDescriptorForType().findFieldByName("context");
        return field == null
                ? request
                : request.toBuilder().setField(field, context).build();
    }

    private static List<ServiceDescriptor> services() throws Exception {
        List<ServiceDescriptor> services = new ArrayList<>();
        for (Class<?> one : List.of(MediaAgentGrpc.class, SiteGrpc.class, CatalogGrpc.class)) {
            URI module = one.getProtectionDomain().getCodeSource().getLocation().toURI();
            if (Files.isDirectory(Path.of(module))) {
                services.addAll(services(Path.of(module)));
            } else {
                try (FileSystem jar = FileSystems.newFileSystem(Path.of(module))) {
                    services.addAll(services(jar.getPath("/")));
                }
            }
        }
        return services;
    }

    private static List<ServiceDescriptor> services(Path root) throws Exception {
        List<ServiceDescriptor> services = new ArrayList<>();
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.filter(f -> f.toString().matches(".*/proto/.*Grpc\\.class"))
                    .sorted()
                    .toList()) {
                String path = root.relativize(file).toString();
                services.add((ServiceDescriptor)
                        Class.forName(path.substring(0, path.length() - 6).replace('/', '.'))
                                .getMethod("getServiceDescriptor")
                                .invoke(null));
            }
        }
        assertThat(services).as("services in %s", root).isNotEmpty();
        return services;
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        agent.close();
        dialIn.abort();
        node.close();
    }
}
