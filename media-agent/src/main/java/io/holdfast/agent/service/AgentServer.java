package io.holdfast.agent.service;

import io.holdfast.agent.AgentMain;
import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.join.AgentJoinCommand;
import io.holdfast.agent.push.PushedAgentLauncher;
import io.holdfast.agent.settings.DeviceSettingsService;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.BuildInfo;
import io.holdfast.common.ErrorText;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Release;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.pki.LegacyIdentityDetector;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the agent's command line, wires its services, and runs them. */
public final class AgentServer implements AgentMain.Program {
    private static final String USAGE = """
            Usage: holdfast agent --config FILE
            Runs a media agent until it is told to stop (SIGTERM).
            A new one gets its FILE and its keys by: holdfast-agent join --help Example of FILE:
              {"listen": "127.0.0.1:3456", "dataDir": "data", "identityDir": "identity"}
            To see the version and the build: holdfast-agent --version --verbose
            """;
    private static final String VERSION = Release.CURRENT.toString();
    private static final String VERBOSE = "--verbose";

    @Override
    public int run(String[] args, PrintStream out, PrintStream err) {
        if (args.length > 0 && args[0].equals("join")) {
            return AgentJoinCommand.run(List.of(args).subList(1, args.length), System.in, out, err);
        }
        if (args.length == 1 && (args[0].equals("--help") || args[0].equals("-h"))) {
            out.print(USAGE);
            return 0;
        }
        if (Stream.of(args).filter(a -> !a.equals(VERBOSE)).toList().equals(List.of("--version"))) {
            out.println("holdfast-agent " + VERSION);
            if (List.of(args).contains(VERBOSE)) {
                BuildInfo.current().lines().forEach(out::println);
            }
            return 0;
        }
        if (args.length != 2 || !args[0].equals("--config")) {
            err.print(USAGE);
            return 2;
        }
        AgentConfig config;
        try {
            config = AgentConfig.load(Path.of(args[1]));
        } catch (AgentConfig.Invalid e) {
            e.problems().forEach(err::println);
            return 2;
        }
        try {
            LegacyIdentityDetector.requireNotLegacy(config.identityDir(), "The agent of " + args[1]);
            return new PushedAgentLauncher(Path.of(args[1]), config.dataDir(), out)
                    .run((version, sha256) -> serve(config, version, sha256, out));
        } catch (AccessDeniedException e) {
            err.println("holdfast agent: " + UnreadableFileExplainer.explain(e));
            return 1;
        } catch (IOException e) {
            err.println("holdfast agent: " + ErrorText.of(e));
            return 1;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 0;
        }
    }

    /** Runs the agent in this process until it is stopped or restarts for an upgrade. */
    private static int serve(AgentConfig config, String version, String sha256, PrintStream out)
            throws IOException, InterruptedException {
        CountDownLatch restartRequested = new CountDownLatch(1);
        Agent agent = start(
                config,
                version,
                Optional.of(new PushedAgentLauncher.Supervised(sha256, restartRequested::countDown)),
                InstantSource.system());
        Thread stop = new Thread(agent::close, "stop");
        try (agent) {
            Runtime.getRuntime().addShutdownHook(stop);
            out.println(readyLine(config, agent));
            out.flush();
            HeapTrimmer.start();
            restartRequested.await();
        }
        Runtime.getRuntime().removeShutdownHook(stop);
        return PushedAgentLauncher.RESTART_EXIT_CODE;
    }

    /** A running agent. Thread-safe. */
    public static final class Agent implements AutoCloseable {
        private final PeerIdentity identity;
        private final Endpoint endpoint;
        private final GrpcServerHost grpcServer;
        private final MediaAgentService service;
        private final ChannelCache channels;
        private final FileChannel lock;
        private final Optional<RoamingConnection> roaming;

        private boolean closed;

        Agent(
                PeerIdentity identity,
                Endpoint endpoint,
                GrpcServerHost grpcServer,
                MediaAgentService service,
                ChannelCache channels,
                FileChannel lock,
                Optional<RoamingConnection> roaming) {
            this.roaming = roaming;
            this.identity = identity;
            this.endpoint = endpoint;
            this.grpcServer = grpcServer;
            this.service = service;
            this.channels = channels;
            this.lock = lock;
        }

        public PeerIdentity identity() {
            return identity;
        }

        public Endpoint endpoint() {
            return endpoint;
        }

        /** Stops its jobs, makes their outcomes durable, and stops listening. */
        @Override
        public synchronized void close() {
            if (closed) {
                return;
            }
            closed = true;
            service.close();
            grpcServer.close();
            roaming.ifPresent(RoamingConnection::close);
            channels.close();
            closeQuietly(lock);
        }
    }

    /**
     * Starts an agent in this process.
     *
     * @throws IOException with a one-line message if the identity or epoch file is unusable, or the data folder or address is
     *     in use
     */
    public static Agent start(AgentConfig config) throws IOException {
        return start(config, InstantSource.system());
    }

    /** Starts an agent with another wall clock. Jobs in child processes keep the system's. */
    public static Agent start(AgentConfig config, InstantSource clock) throws IOException {
        return start(config, VERSION, Optional.empty(), clock);
    }

    private static Agent start(
            AgentConfig config,
            String version,
            Optional<PushedAgentLauncher.Supervised> supervision,
            InstantSource clock)
            throws IOException {
        TlsMaterial tls = TlsMaterial.load(config.identityDir(), clock);
        PeerIdentity identity = tls.identity();
        if (config.clusterId().isPresent() && !config.clusterId().get().equals(identity.cluster())) {
            throw new IOException("the certificate in %s is of cluster %s, and clusterId says %s"
                    .formatted(
                            config.identityDir(),
                            identity.cluster(),
                            config.clusterId().get()));
        }
        Files.createDirectories(config.dataDir());
        FileChannel lock = lockDataDir(config.dataDir());
        SecurityAlarmSink alarms = new SecurityAlarmLog(clock);
        ChannelCache channels = new ChannelCache(tls, alarms);
        MediaAgentService service = null;
        try {
            RevocationList revocations = RevocationList.open(config.dataDir().resolve("revocations"), tls);
            tls.setRevocations(revocations);
            AgentKeyring keys = new AgentKeyring(config.identityDir());
            EpochGuard guard = EpochGuard.openOrCreate(config.dataDir().resolve("epoch"), new Epoch(0, Site.LOCAL));
            service = new MediaAgentService(new MediaAgentService.Options(
                    identity,
                    config::listen,
                    guard,
                    alarms,
                    tls,
                    keys,
                    (endpoint, id) -> channels.channel(endpoint, PeerIdentity.STORAGE_ROLE, id),
                    config.dataDir(),
                    config.workers(),
                    Runtime.getRuntime().maxMemory(),
                    version,
                    clock));
            supervision.ifPresent(service.packageReceiver()::enableUpgrades);
            RehearsalService rehearsal = new RehearsalService(new RehearsalService.Options(
                    identity,
                    keys,
                    (endpoint, id) -> channels.channel(endpoint, PeerIdentity.REHEARSAL_ROLE, id),
                    config.dataDir().resolve("rehearsal"),
                    config.workers()));
            var contextCheck = new RequestContextCheck(identity.cluster(), guard, alarms);
            var settings = new DeviceSettingsService(tls, keys, contextCheck, config.dataDir(), clock);
            var credentials = new CredentialUpdateService(tls, revocations, keys);
            GrpcServerHost grpcServer = GrpcServerHost.builder(tls)
                    .alarms(alarms)
                    .listen(bindAddress(config))
                    .service(service, MediaAgentService.ROLES)
                    .service(rehearsal, RehearsalService.ROLES)
                    .service(settings, DeviceSettingsService.ROLES)
                    .service(credentials, CredentialUpdateService.ROLES)
                    .start();
            Optional<RoamingConnection> roaming = config.servers().isEmpty()
                    ? Optional.empty()
                    : Optional.of(new RoamingConnection(config, tls, grpcServer.port(), channels::close));
            return new Agent(identity, config.listen(), grpcServer, service, channels, lock, roaming);
        } catch (IOException | RuntimeException e) {
            if (service != null) {
                service.close();
            }
            channels.close();
            closeQuietly(lock);
            throw e;
        }
    }

    private static String readyLine(AgentConfig config, Agent agent) {
        String name = "holdfast agent " + agent.identity().id();
        if (config.servers().isEmpty()) {
            return name + PushedAgentLauncher.READY_MARKER + agent.endpoint();
        }
        Endpoint loopback = Endpoint.of(AgentConfig.LOOPBACK, agent.grpcServer.port());
        return "%s dials %s and%s%s".formatted(name, config.servers(), PushedAgentLauncher.READY_MARKER, loopback);
    }

    private static InetSocketAddress bindAddress(AgentConfig config) {
        return config.servers().isEmpty()
                ? new InetSocketAddress(
                        BindAddressChooser.bindHost(config.listen().host()),
                        config.listen().requirePort())
                : AgentConfig.loopback(0);
    }

    private static FileChannel lockDataDir(Path dataDir) throws IOException {
        FileChannel channel =
                FileChannel.open(dataDir.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        @Nullable FileLock lock;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            lock = null;
        }
        if (lock == null) {
            closeQuietly(channel);
            throw new IOException(
                    "another agent uses the folder %s; stop it, or give each its own dataDir".formatted(dataDir));
        }
        return channel;
    }

    private static void closeQuietly(FileChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // Only a lock: nothing was written to it.
        }
    }
}
