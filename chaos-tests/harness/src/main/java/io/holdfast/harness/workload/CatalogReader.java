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
    private static final Duration CONVERGENCE = Duration.ofSeconds(45);

    private final RunContext run;
    private final ChannelCache channels;

    CatalogReader(RunContext run) {
        this.run = run;
        this.channels = new ChannelCache(run.cluster().operator());
    }

    @Override
    public List<Client> start() {
        return Stream.of(Site.LOCAL, Site.DR)
                .map(site ->
                        new Client(
                                "catalog-" + site.word(),
                                Duration.ofSeconds(2),
                                _ -> read(site, false)))
                .toList();
    }

    /** Rows and tombstones arrive asynchronously, so the final reads wait a while for both catalogs to agree. */
    @Override
    public void finalReads() throws InterruptedException {
        long end = System.nanoTime() + CONVERGENCE.toNanos();
        boolean last = false;
        while (true) {
            Operation local = read(Site.LOCAL, last);
            Operation dr = read(Site.DR, last);
            if (last) {
                return;
            }
            last =
                    (local.isOk() && dr.isOk() && local.map("sizes").equals(dr.map("sizes")))
                            || System.nanoTime() > end;
            if (!last) {
                Thread.sleep(500);
            }
        }
    }

    private Operation read(Site site, boolean last) throws InterruptedException {
        String node = run.machines().servers(site).getFirst();
        var channel = channels.channel(run.cluster().endpoint(node, PORT), PeerIdentity.NODE, node);
        channel.resetConnectBackoff();
        Epoch epoch =
                Epoch.parse(
                        run.monitor()
                                .health(node)
                                .map(health -> health.text("epoch"))
                                .orElse("1.local"));
        CatalogClient catalog =
                new CatalogClient(
                        channel,
                        WireCodec.contexts(
                                run.cluster().operator().identity().cluster(), () -> epoch),
                        TIMEOUT);
        return run.history()
                .invoke(
                        "catalog-" + site.word(),
                        OperationType.READ_CATALOG,
                        node,
                        Map.of("site", site.word(), "last", last))
                .perform(
                        TIMEOUT,
                        () -> {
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
