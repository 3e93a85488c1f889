package io.holdfast.node.server;

import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.service.status.RecentLog;
import io.holdfast.node.state.Timing;
import io.holdfast.transport.tls.RevocationList;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A running node, as {@code holdfast server} starts it. Closing it stops its parts in reverse order. */
public final class NodeServer implements AutoCloseable {
    private final CountDownLatch closed = new CountDownLatch(1);
    private final NodeParts parts;
    private final CoreWiring core;

    private NodeServer(NodeParts parts, CoreWiring core) {
        this.parts = parts;
        this.core = core;
    }

    /**
     * Starts a node.
     *
     * @param onFatal receives the reason why this process must exit
     * @throws IOException with a message meant for the operator
     * @throws ConfigException if something that the configuration references is missing
     */
    public static NodeServer start(NodeConfig config, Timing timing, Consumer<String> onFatal)
            throws IOException, ConfigException {
        return start(config, timing, onFatal, new RecentLog(config.data()));
    }

    static NodeServer start(NodeConfig config, Timing timing, Consumer<String> onFatal, RecentLog recentLog)
            throws IOException, ConfigException {
        NodeParts parts = new NodeParts(config.node());
        try {
            CoreWiring core = new CoreWiring(parts, config, timing, onFatal);
            wire(parts, core, onFatal, recentLog);
            return new NodeServer(parts, core);
        } catch (IOException | ConfigException | RuntimeException e) {
            parts.close();
            throw e;
        }
    }

    private static void wire(NodeParts parts, CoreWiring core, Consumer<String> onFatal, RecentLog recentLog)
            throws IOException, ConfigException {
        var lateServices = parts.lateReference(ServiceWiring.class);
        var wholeApi = parts.lateReference(NodeApi.class);
        BooleanSupplier rehearsing = () ->
                lateServices.ifBound().filter(s -> s.rehearsals.isRunning()).isPresent();
        StorageWiring storage = new StorageWiring(parts, core, rehearsing, onFatal);
        JobWiring jobs = new JobWiring(parts, core, storage, () -> lateServices.get().jobApi, wholeApi);
        SiteWiring site = new SiteWiring(parts, core, jobs, lateServices, onFatal);
        ServiceWiring services = new ServiceWiring(parts, core, storage, jobs, site, wholeApi);
        lateServices.bind(services);
        ApiWiring api = new ApiWiring(parts, core, jobs, site, services, wholeApi, recentLog);
        parts.requireBound(); // once it has joined, this node may lead and call any of them

        core.backoff.recordActivity(); // time spent opening a large store does not count as idle
        site.start(parts, core);
        storage.startShipping(site.controller);
        parts.own(services.alerts).start(site.controller, services.healthCollector);
        storage.startScrubbing();
        services.certificates.start(core.backoff);
        services.survivors.start();
        parts.own(services.auditSync).start(core.backoff);
        api.serve(parts, core, jobs, services);
        parts.own(services.rehearsals);
    }

    /** Blocks until {@link #close}. */
    void join() throws InterruptedException {
        closed.await();
    }

    /** Exposed for tests, which mark the list as current on a node that has no leader. */
    RevocationList revocations() {
        return core.revocations;
    }

    /** The security alarms that this node has raised. */
    List<SecurityAlarmLog.Alarm> alarms() {
        return core.alarms.alarms();
    }

    @Override
    public void close() {
        parts.close();
        closed.countDown();
    }
}
