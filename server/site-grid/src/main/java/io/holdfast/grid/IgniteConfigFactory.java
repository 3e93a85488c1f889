package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.cache.configuration.Factory;
import javax.net.ssl.SSLContext;
import org.apache.ignite.configuration.DataRegionConfiguration;
import org.apache.ignite.configuration.DataStorageConfiguration;
import org.apache.ignite.configuration.IgniteConfiguration;
import org.apache.ignite.configuration.SystemDataRegionConfiguration;
import org.apache.ignite.plugin.segmentation.SegmentationPolicy;
import org.apache.ignite.spi.communication.tcp.TcpCommunicationSpi;
import org.apache.ignite.spi.discovery.tcp.TcpDiscoverySpi;
import org.apache.ignite.spi.discovery.tcp.ipfinder.vm.TcpDiscoveryVmIpFinder;
import org.apache.ignite.spi.metric.noop.NoopMetricExporterSpi;

/** Configures an Ignite node with two ports, no cache, no durable state and no control over its process. */
final class IgniteConfigFactory {
    private static final long REGION_BYTES = 16 << 20;

    /**
     * A job holds a thread while it waits for its work or member, so this allows one of each kind, plus two lost members.
     * Ignite starts all these threads before it reuses one. Work whose job stays queued is run without the grid.
     */
    private static final int JOB_THREADS = 12;

    /** Makes instance names unique, because a node that hangs while stopping keeps its name. */
    private static final AtomicLong INSTANCE_COUNTER = new AtomicLong();

    private IgniteConfigFactory() {}

    /**
     * @param joinable the hosts of the members to join, in the order in which they are tried
     * @param onFailure notified when the node fails
     */
    static IgniteConfiguration create(
            String self,
            GridAddress address,
            GridPorts ports,
            Supplier<List<String>> joinable,
            Path workFolder,
            Factory<SSLContext> tls,
            Consumer<String> onFailure) {
        TcpDiscoverySpi discovery = new RelayedDiscoverySpi(ports, address, joinable);
        discovery
                .setLocalPort(ComputeGrid.PORT)
                .setLocalPortRange(0)
                .setJoinTimeout(30_000)
                .setIpFinder(new TcpDiscoveryVmIpFinder(true));
        TcpCommunicationSpi communication = new TcpCommunicationSpi();
        communication.setLocalAddress(GridPorts.LOOPBACK.getHostAddress());
        communication.setSelectorsCount(1);
        communication.setMessageQueueLimit(1_024);
        return new IgniteConfiguration()
                .setIgniteInstanceName(self + "@" + address.host() + "#" + INSTANCE_COUNTER.incrementAndGet())
                .setConsistentId(self)
                .setLocalHost(address.local().getHostAddress())
                .setAddressResolver(bound -> List.of(address.external(bound.getPort())))
                .setMetricExporterSpi(new NoopMetricExporterSpi())
                .setWorkDirectory(workFolder.toAbsolutePath().toString())
                .setClassLoader(IgniteConfigFactory.class.getClassLoader())
                .setGridLogger(new IgniteLogBridge())
                .setDiscoverySpi(discovery)
                .setCommunicationSpi(communication)
                .setFailoverSpi(new MemberFailoverSpi())
                .setSslContextFactory(tls)
                .setPeerClassLoadingEnabled(false)
                .setConnectorConfiguration(null)
                .setClientConnectorConfiguration(null)
                .setSegmentationPolicy(SegmentationPolicy.USE_FAILURE_HANDLER)
                .setSystemWorkerBlockedTimeout(0)
                .setFailureHandler((_, failure) -> {
                    onFailure.accept(failure.type().toString());
                    return false;
                })
                .setMetricsLogFrequency(0)
                .setMetricsUpdateFrequency(5_000)
                .setMetricsHistorySize(1)
                .setPublicThreadPoolSize(JOB_THREADS)
                .setSystemThreadPoolSize(2)
                .setStripedPoolSize(1)
                .setDataStreamerThreadPoolSize(1)
                .setDataStorageConfiguration(new DataStorageConfiguration()
                        .setSystemDataRegionConfiguration(new SystemDataRegionConfiguration()
                                .setInitialSize(REGION_BYTES)
                                .setMaxSize(REGION_BYTES))
                        .setDefaultDataRegionConfiguration(new DataRegionConfiguration()
                                .setInitialSize(REGION_BYTES)
                                .setMaxSize(REGION_BYTES)));
    }
}
