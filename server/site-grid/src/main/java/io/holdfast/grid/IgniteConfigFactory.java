package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.apache.ignite.configuration.DataRegionConfiguration;
import org.apache.ignite.configuration.DataStorageConfiguration;
import org.apache.ignite.configuration.IgniteConfiguration;
import org.apache.ignite.configuration.SystemDataRegionConfiguration;
import org.apache.ignite.plugin.segmentation.SegmentationPolicy;
import org.apache.ignite.spi.discovery.tcp.TcpDiscoverySpi;
import org.apache.ignite.spi.discovery.tcp.ipfinder.vm.TcpDiscoveryVmIpFinder;
import org.apache.ignite.spi.metric.noop.NoopMetricExporterSpi;

/** Configures an Ignite node with no ports, no cache, no durable state and no control over its process. */
final class IgniteConfigFactory {
    private static final long REGION_BYTES = 16 << 20;

    /** A node that never ends keeps its name. */
    private static final AtomicLong LIVES = new AtomicLong();

    private IgniteConfigFactory() {}

    /**
     * @param hosts of all members, by name, whenever they are asked for
     * @param failed notified when the node cannot go on
     */
    static IgniteConfiguration of(
            String self,
            Supplier<SortedMap<String, String>> hosts,
            Path work,
            GridListener listener,
            Consumer<String> failed) {
        String host = hosts.get().getOrDefault(self, "localhost");
        SSLContext tls = DiscoveryServerSocket.by(listener);
        TcpDiscoverySpi discovery =
                new TcpDiscoverySpi() {
                    // By name, where Ignite would shuffle them: of two grids, everybody joins the
                    // same.
                    @Override
                    protected Collection<InetSocketAddress> resolvedAddresses() {
                        return hosts.get().entrySet().stream()
                                .filter(member -> !member.getKey().equals(self))
                                .map(Map.Entry::getValue)
                                .map(other -> new InetSocketAddress(other, ComputeGrid.PORT))
                                .toList();
                    }
                };
        discovery
                .setLocalPort(ComputeGrid.PORT)
                .setLocalPortRange(0)
                .setJoinTimeout(30_000)
                .setIpFinder(new TcpDiscoveryVmIpFinder(true));
        return new IgniteConfiguration()
                .setIgniteInstanceName(self + "@" + host + "#" + LIVES.incrementAndGet())
                .setConsistentId(self)
                .setLocalHost(listener.host())
                .setAddressResolver(bound -> List.of(new InetSocketAddress(host, bound.getPort())))
                .setMetricExporterSpi(new NoopMetricExporterSpi())
                .setWorkDirectory(work.toAbsolutePath().toString())
                .setClassLoader(IgniteConfigFactory.class.getClassLoader())
                .setGridLogger(new IgniteLogBridge())
                .setDiscoverySpi(discovery)
                .setCommunicationSpi(new Post(listener, hosts, failed))
                .setSslContextFactory(() -> tls)
                .setPeerClassLoadingEnabled(false)
                .setConnectorConfiguration(null)
                .setClientConnectorConfiguration(null)
                .setSegmentationPolicy(SegmentationPolicy.USE_FAILURE_HANDLER)
                .setSystemWorkerBlockedTimeout(0)
                .setFailureHandler((_, failure) -> {
                    failed.accept(failure.type().toString());
                    return false;
                })
                .setMetricsLogFrequency(0)
                .setMetricsUpdateFrequency(5_000)
                .setMetricsHistorySize(1)
                .setPublicThreadPoolSize(4)
                .setSystemThreadPoolSize(2)
                .setStripedPoolSize(1)
                .setDataStreamerThreadPoolSize(1)
                .setDataStorageConfiguration(
                        new DataStorageConfiguration()
                                .setSystemDataRegionConfiguration(
                                        new SystemDataRegionConfiguration()
                                                .setInitialSize(REGION_BYTES)
                                                .setMaxSize(REGION_BYTES))
                                .setDefaultDataRegionConfiguration(
                                        new DataRegionConfiguration()
                                                .setInitialSize(REGION_BYTES)
                                                .setMaxSize(REGION_BYTES)));
    }
}
