package io.holdfast.portal;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.config.PortalConfig;
import io.holdfast.common.config.PortalRunner;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.client.RestClient;
import io.holdfast.portal.ledger.JobFeedConsumer;
import io.holdfast.portal.ledger.JobStatsStore;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.page.HttpsCertificate;
import io.holdfast.web.page.PageServer;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@code holdfast portal}: runs a portal in this process. */
public final class PortalServer implements PortalRunner {

    private static final Logger LOG = LoggerFactory.getLogger(PortalServer.class);
    private static final Duration CERT_EXPIRY_WARNING = Duration.ofDays(30);

    /** For the service loader. */
    public PortalServer() {}

    @Override
    public void run(PortalConfig config) throws IOException, InterruptedException {
        TlsMaterial tls = TlsMaterial.load(config.identity());
        if (!tls.identity().role().equals(PeerIdentity.PORTAL_ROLE)) {
            throw new IOException("%s has the keys of %s. A portal must have none but its own"
                    .formatted(config.identity(), tls.identity().subject()));
        }
        Instant expiry = tls.chain().getFirst().getNotAfter().toInstant();
        (expiry.isBefore(InstantSource.system().instant().plus(CERT_EXPIRY_WARNING)) ? LOG.atWarn() : LOG.atInfo())
                .log(
                        "The certificate of portal {} expires at {}",
                        tls.identity().id(),
                        expiry);
        HttpClient pool = TlsIdentity.newHttpClient(tls);
        ApiNodeSelector nodeSelector =
                ApiNodeSelector.of(config.nodes(), node -> RestClient.of(pool, new TlsIdentity(tls), node));
        JobStatsStore stats = JobStatsStore.open(config);
        JobFeedConsumer feedConsumer = new JobFeedConsumer(
                stats, nodeSelector.proxy(PortalApi.class, "", Origin.NONE), InstantSource.system());
        Thread.ofPlatform().name("feed").daemon().start(feedConsumer::run);
        PageServer server = start(
                config.listen(),
                nodeSelector,
                stats,
                feedConsumer,
                HttpsCertificate.of(
                        config.https(),
                        tls,
                        why -> LOG.error("{}", why.replace("console", "portal").replace("node", "portal"))),
                InstantSource.system());
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(server::close));
        System.out.println("Portal " + tls.identity().id() + " listens on https://" + config.listen());
        System.out.flush();
        new CountDownLatch(1).await();
    }

    static PageServer start(
            Endpoint address,
            ApiNodeSelector nodeSelector,
            JobStatsStore stats,
            JobFeedConsumer feedConsumer,
            HttpsCertificate certificate,
            InstantSource clock)
            throws IOException {
        return PageServer.start(
                PortalConfig.ENABLED_PROPERTY,
                "The portal cannot listen at " + address + "; see 'listen' in its portal.yml",
                Endpoint.of(BindAddressChooser.bindHost(address.host()), address.requirePort()),
                nodeSelector,
                stats,
                feedConsumer,
                certificate,
                clock);
    }
}
