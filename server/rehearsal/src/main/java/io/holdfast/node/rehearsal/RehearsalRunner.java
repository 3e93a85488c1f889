package io.holdfast.node.rehearsal;

import io.grpc.ProxyDetector;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogException;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.RehearsalText;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.standard.Micros;
import io.holdfast.standard.RehearsalResource;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs rehearsals on this node, one at a time: opens a {@link RehearsalSandbox} while replication continues, runs a failover in it,
 * always removes it, and stores the report. Production's control files are compared by hash before and after.
 *
 * <p>GC must not sweep the store while {@link #isRunning}: frames are pinned only as they are found, which may be too late.
 */
public final class RehearsalRunner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RehearsalRunner.class);
    private static final long CLOSE_TIMEOUT_MILLIS = 10_000;

    private final NodeConfig config;
    private final RaftHost raft;
    private final RaftSettings settings;
    private final RaftClusterStateStore stateStore;
    private final EpochGuard guard;
    private final SiteStateMachineDriver siteDriver;
    private final SiteStateMachineConfig machineConfig;
    private final Optional<ChunkStore> store;
    private final Optional<CatalogDatabase> catalog;
    private final InstantSource clock;
    private final RandomGenerator random;
    private final Path folder;
    private final ProxyDetector agentProxy;
    private boolean running;
    private @Nullable RehearsalSandbox currentSandbox;
    private boolean closed;

    /** Removes any sandbox left by a crash. The node keeps ownership of the components passed in. */
    public RehearsalRunner(
            NodeConfig config,
            RaftHost raft,
            RaftSettings settings,
            RaftClusterStateStore stateStore,
            EpochGuard guard,
            SiteStateMachineDriver siteDriver,
            SiteStateMachineConfig machineConfig,
            Optional<ChunkStore> store,
            Optional<CatalogDatabase> catalog,
            InstantSource clock,
            RandomGenerator random,
            ProxyDetector agentProxy)
            throws IOException {
        this.config = config;
        this.raft = raft;
        this.settings = settings;
        this.stateStore = stateStore;
        this.guard = guard;
        this.siteDriver = siteDriver;
        this.machineConfig = machineConfig;
        this.store = store;
        this.catalog = catalog;
        this.clock = clock;
        this.random = random;
        this.folder = config.data().resolve("rehearsal");
        RehearsalSandbox.remove(folder);
        this.agentProxy = agentProxy;
    }

    /** Whether this node can hold a sandbox now: passive, with storage and catalog. */
    public boolean canRehearse() {
        return siteDriver.state().role() == SiteRole.STANDBY && store.isPresent() && catalog.isPresent();
    }

    /** Whether a rehearsal is in progress, and may be reading the node's store. */
    public synchronized boolean isRunning() {
        return running;
    }

    /**
     * Runs a rehearsal and stores its report.
     *
     * @param id the report's id
     * @param resourceWriter writes a resource through the leader
     */
    public RehearsalView run(UUID id, Requests.Rehearsal request, Function<ResourceView, ResourceView> resourceWriter) {
        begin();
        try {
            return saveReport(rehearse(id, request), resourceWriter);
        } finally {
            end();
        }
    }

    private synchronized void begin() {
        if (closed || running) {
            throw refusal(
                    closed ? "this node is stopping" : "another rehearsal is in progress",
                    "Try again when it has ended");
        }
        running = true;
    }

    private synchronized void setSandbox(RehearsalSandbox sandbox) {
        currentSandbox = sandbox;
        if (closed) {
            sandbox.stop();
        }
    }

    private synchronized void end() {
        running = false;
        currentSandbox = null;
        notifyAll();
    }

    private ApiException refusal(String why, String hint) {
        return ApiErrors.refusedIn(
                guard.max(),
                siteDriver.role().name(),
                "Refused a rehearsal at node " + config.node() + ": " + why,
                hint);
    }

    private TlsMaterial identity() {
        Path identity = config.rehearsalIdentity()
                .orElseThrow(() -> refusal(
                        "it has no certificate of role rehearsal",
                        "Name its folder with rehearsalIdentity in node.yml, and enrol the node again: holdfast node enrol %s"
                                .formatted(config.node())));
        try {
            TlsMaterial tls = TlsMaterial.load(identity, clock);
            if (!tls.identity().role().equals(PeerIdentity.REHEARSAL_ROLE)) {
                throw new IOException(identity + " is of role " + tls.identity().role() + ", not rehearsal");
            }
            return tls;
        } catch (IOException e) {
            throw refusal(ErrorText.of(e), "Re-enrol it");
        }
    }

    private RehearsalView rehearse(UUID id, Requests.Rehearsal request) {
        if (!canRehearse()) {
            String lackNote = store.isPresent() && catalog.isPresent() ? "" : " and has no storage and catalog";
            throw refusal(
                    "it is " + siteDriver.role() + lackNote, "Rehearse at a STANDBY node with storage and catalog");
        }
        if (PoolQueries.storageAddressOf(
                        stateStore.state(),
                        config.listen().endpointAt(config.listen().storage().orElseThrow()))
                .isEmpty()) {
            throw refusal(
                    "its storage has left the pool, and a sandbox needs catalog and store on one node",
                    "Name it among the device's storages again; see: holdfast storage pool");
        }
        TlsMaterial tls = identity();
        tls.setAgentProxy(agentProxy);
        RehearsalRun run = new RehearsalRun(id, config.node(), machineConfig, request.pieces(), Micros.now(clock));
        Map<String, String> before = fingerprint();
        LOG.info("Rehearsal {} begins", id);
        try {
            try (RehearsalSandbox sandbox = RehearsalSandbox.open(
                    folder,
                    new RehearsalSandbox.Production(
                            config.node(),
                            config.listen().host(),
                            tls,
                            raft,
                            stateStore.lineage(),
                            guard.max(),
                            store.orElseThrow(),
                            catalog.orElseThrow(),
                            config.devices(),
                            settings,
                            clock,
                            random))) {
                setSandbox(sandbox);
                run.execute(sandbox, catalog.orElseThrow());
                NodeRecoveryCheck.check(config, sandbox, run);
            }
            run.recordStep("sandbox removed", "");
        } catch (InterruptedException e) {
            throw ApiException.unavailable(
                    "The rehearsal was stopped, its sandbox is removed: this node is stopping",
                    "Start it again when the node runs");
        } catch (IOException | CatalogException | RuntimeException e) {
            LOG.warn("Rehearsal {} ended early", id, e);
            run.addProblem("The rehearsal ended early: " + ErrorText.of(e));
        }
        Map<String, String> after = fingerprint();
        if (!after.equals(before)) {
            run.addProblem(
                    "Production changed at this node while it was rehearsed: %s became %s".formatted(before, after));
        }
        return run.view(guard.max(), after.equals(before));
    }

    /** Summarizes production's control state on this node: promise, role, the node it was promised to, and lineages. */
    private Map<String, String> fingerprint() {
        Map<String, String> print = new TreeMap<>();
        for (String name : new String[] {"promise", "role.json", "site/promised-to"}) {
            Path file = config.data().resolve(name);
            try {
                print.put(
                        name,
                        Files.exists(file) ? Integer.toHexString(Arrays.hashCode(Files.readAllBytes(file))) : "absent");
            } catch (IOException e) {
                print.put(name, "unreadable");
            }
        }
        Path lineages = config.data().resolve("raft/lineages");
        try (Stream<Path> found = Files.list(lineages)) {
            print.put(
                    "lineages",
                    found.map(p -> String.valueOf(p.getFileName()))
                            .sorted()
                            .toList()
                            .toString());
        } catch (IOException e) {
            print.put("lineages", "unreadable");
        }
        print.put("role", siteDriver.role().name());
        print.put("epoch", guard.max().toString());
        return print;
    }

    /** Saves the report as a resource, or in a local file if that fails. */
    private RehearsalView saveReport(RehearsalView view, Function<ResourceView, ResourceView> resourceWriter) {
        RehearsalResource resource = new RehearsalResource(
                view.started().iso() + " " + view.node(),
                view.verdict().name(),
                ApiJson.print(view),
                RehearsalText.of(view));
        try {
            // Write as this node, because the caller's request may already have been forwarded
            // once.
            var _ = ScopedValue.where(Caller.CURRENT, new Caller("node", config.node(), null))
                    .call(() -> resourceWriter.apply(ResourceView.of(resource.toResource(view.id()), -1)));
            LOG.info("Rehearsal {}: {}", view.id(), view.verdict());
            return view;
        } catch (ApiException e) {
            Path file = config.data().resolve("rehearsal-" + view.id() + ".json");
            String where = "; it is in " + file + " at node " + config.node();
            try {
                DurableFile.write(file, resource.report().getBytes(StandardCharsets.UTF_8));
            } catch (IOException disk) {
                where = ", and not in a file either: " + ErrorText.of(disk);
            }
            LOG.warn("Report of rehearsal {} is not stored: {}{}", view.id(), e.getMessage(), where);
            return view.notStored(e.getMessage() + where);
        }
    }

    /** Stops a rehearsal and waits until its sandbox is gone. */
    @Override
    public synchronized void close() {
        closed = true;
        if (currentSandbox != null) {
            currentSandbox.stop();
        }
        long end = System.nanoTime() + CLOSE_TIMEOUT_MILLIS * 1_000_000;
        try {
            while (running && System.nanoTime() < end) {
                wait(100);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
