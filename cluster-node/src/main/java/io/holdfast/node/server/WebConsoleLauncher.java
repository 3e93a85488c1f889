package io.holdfast.node.server;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.ErrorText;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.console.ConsoleApp;
import io.holdfast.node.console.ConsoleNodeInfo;
import io.holdfast.node.console.PageReloadNotifier;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateChangeEvent;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.page.HttpsCertificate;
import io.holdfast.web.page.PageServer;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's web console. It starts in the background, so it can neither delay nor fail the node's startup. */
final class WebConsoleLauncher implements RaftHostEventListener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WebConsoleLauncher.class);

    private final PageReloadNotifier reloadNotifier = new PageReloadNotifier();
    private final NodeConfig config;
    private CompletableFuture<Optional<PageServer>> server = CompletableFuture.completedFuture(Optional.empty());
    private volatile Optional<Fact> startupProblem = Optional.empty();

    WebConsoleLauncher(NodeConfig config) {
        this.config = config;
    }

    /** @param beans the beans for {@link ConsoleApp#start}, except those derived from the configuration */
    void start(String cluster, TlsMaterial tls, Object... beans) {
        server = CompletableFuture.supplyAsync(
                () -> open(cluster, tls, beans), Thread.ofPlatform().name("console-start")::start);
    }

    /** Returns a health fact if the console had a problem at startup. */
    Stream<Fact> healthFacts() {
        return startupProblem.stream();
    }

    private void reportCertificateProblem(String why) {
        LOG.error("{}", why);
        startupProblem = Optional.of(new Fact.Console(config.node(), true, why));
    }

    /** Returns the address at which a node reaches its own REST API. */
    static Endpoint localRestEndpoint(NodeConfig config) throws IOException {
        String host = BindAddressChooser.bindHost(config.listen().host());
        return Endpoint.of(
                InetAddress.getByName(host).isAnyLocalAddress() ? "127.0.0.1" : host,
                config.listen().rest());
    }

    private Optional<PageServer> open(String cluster, TlsMaterial tls, Object... extraBeans) {
        Endpoint rest = config.listen().endpointAt(config.listen().rest());
        try {
            Endpoint bound = Endpoint.of(BindAddressChooser.bindHost(rest.host()), rest.requirePort());

            List<Object> beans = new ArrayList<>(List.of(extraBeans));
            beans.add(reloadNotifier);
            beans.add(new ConsoleNodeInfo(cluster, config.node(), config.site().word(), localRestEndpoint(config)));
            beans.add(
                    HttpsCertificate.of(config.file().resolveSibling("console"), tls, this::reportCertificateProblem));
            PageServer started = ConsoleApp.start(NodeAddress.console(bound), beans.toArray());
            LOG.info("The console is at https://{}", NodeAddress.console(rest));
            return Optional.of(started);
        } catch (IOException | RuntimeException e) {
            LOG.error("This node continues without a console", e);
            startupProblem = Optional.of(new Fact.Console(
                    config.node(), false, e instanceof IOException ? String.valueOf(e.getMessage()) : ErrorText.of(e)));
            return Optional.empty();
        }
    }

    @Override
    public void changed(UUID lineage, ClusterState state, long timeMicros, List<StateChangeEvent> events) {
        reloadNotifier.notifyChanged();
    }

    @Override
    public void leaderChanged(UUID lineage, Optional<String> nodeId, long term) {
        reloadNotifier.notifyChanged();
    }

    @Override
    public void close() {
        server.join().ifPresent(PageServer::close);
    }
}
