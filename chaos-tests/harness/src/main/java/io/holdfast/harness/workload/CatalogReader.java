package io.holdfast.harness.workload;

import io.holdfast.catalog.CatalogClient;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Lists each site's own catalog, as the operator, over the catalog protocol. The REST API shows only the active site's. */
final class CatalogReader implements Generator {
    static final int PORT = 9873;

    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration CONVERGENCE_TIMEOUT = Duration.ofSeconds(45);

    private final RunContext context;
    private final ChannelCache channels;

    CatalogReader(RunContext context) {
        this.context = context;
        this.channels = new ChannelCache(context.cluster().operatorTls());
    }

    @Override
    public List<Client> start() {
        return Stream.of(Site.LOCAL, Site.DR)
                .map(site -> new Client("catalog-" + site.word(), Duration.ofSeconds(2), _ -> read(site, false)))
                .toList();
    }

    /** Rows and tombstones arrive asynchronously, so the final reads wait a while for both catalogs to agree. */
    @Override
    public void finalReads() throws InterruptedException {
        long end = System.nanoTime() + CONVERGENCE_TIMEOUT.toNanos();
        boolean isFinal = false;
        while (true) {
            Operation local = read(Site.LOCAL, isFinal);
            Operation dr = read(Site.DR, isFinal);
            if (isFinal) {
                return;
            }
            isFinal = (local.isOk() && dr.isOk() && local.map("sizes").equals(dr.map("sizes")))
                    || System.nanoTime() > end;
            if (!isFinal) {
                Thread.sleep(500);
            }
        }
    }

    private Operation read(Site site, boolean isFinal) throws InterruptedException {
        String node = context.machines().servers(site).getFirst();
        var channel = channels.channel(context.cluster().endpoint(node, PORT), PeerIdentity.NODE_ROLE, node);
        channel.resetConnectBackoff();
        Epoch epoch = Epoch.parse(context.monitor()
                .health(node)
                .map(health -> health.text("epoch"))
                .orElse("1.local"));
        CatalogClient catalog = new CatalogClient(
                channel,
                WireCodec.contexts(context.cluster().operatorTls().identity().cluster(), () -> epoch),
                TIMEOUT);
        return context.history()
                .invoke(
                        "catalog-" + site.word(),
                        OperationType.READ_CATALOG,
                        node,
                        Map.of("site", site.word(), "last", isFinal))
                .perform(TIMEOUT, () -> {
                    Map<String, Long> sizes = new TreeMap<>();
                    for (CatalogPiece piece : catalog.listAll(CatalogFilter.all())) {
                        sizes.put(
                                piece.row().piece().toString(),
                                piece.row().record().sizeBytes());
                    }
                    return Map.of("sizes", sizes);
                });
    }

    @Override
    public void close() {
        channels.close();
    }
}
