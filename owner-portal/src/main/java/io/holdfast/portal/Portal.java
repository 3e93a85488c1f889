package io.holdfast.portal;

import io.holdfast.common.Listening;
import io.holdfast.common.config.PortalConfig;
import io.holdfast.common.config.PortalRunner;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.client.RestClient;
import io.holdfast.portal.ledger.Follower;
import io.holdfast.portal.ledger.Ledger;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.page.ConsoleCertificate;
import io.holdfast.web.page.ConsoleServer;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a portal in this process: what {@code holdfast portal} does. */
public final class Portal implements PortalRunner {

    private static final Logger LOG = LoggerFactory.getLogger(Portal.class);
    private static final Duration WARNED = Duration.ofDays(30);

    /** For the service loader. */
    public Portal() {}

    @Override
    public void run(PortalConfig config) throws IOException, InterruptedException {
        TlsMaterial tls = TlsMaterial.load(config.identity());
        if (!tls.identity().role().equals(PeerIdentity.PORTAL)) {
            throw new IOException(
                    config.identity()
                            + " has the keys of "
                            + tls.identity().subject()
                            + ". A portal must have none but its own");
        }
        Instant ends = tls.chain().getFirst().getNotAfter().toInstant();
        (ends.isBefore(InstantSource.system().instant().plus(WARNED)) ? LOG.atWarn() : LOG.atInfo())
                .log("The certificate of portal {} ends at {}", tls.identity().id(), ends);
        HttpClient pool = TlsIdentity.pool(tls);
        Cluster cluster =
                Cluster.of(config.nodes(), node -> RestClient.of(pool, new TlsIdentity(tls), node));
        Ledger ledger = Ledger.open(config);
        Follower follower =
                new Follower(
                        ledger,
                        cluster.as(PortalApi.class, "", Origin.NONE),
                        InstantSource.system());
        Thread.ofPlatform().name("feed").daemon().start(follower::run);
        ConsoleServer server =
                start(
                        config.listen(),
                        cluster,
                        ledger,
                        follower,
                        ConsoleCertificate.of(
                                config.https(),
                                tls,
                                why ->
                                        LOG.error(
                                                "{}",
                                                why.replace("console", "portal")
                                                        .replace("node", "portal"))));
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(server::close));
        System.out.println(
                "Portal " + tls.identity().id() + " listens on https://" + config.listen());
        System.out.flush();
        new CountDownLatch(1).await();
    }

    static ConsoleServer start(
            Endpoint at,
            Cluster cluster,
            Ledger ledger,
            Follower follower,
            ConsoleCertificate certificate)
            throws IOException {
        return ConsoleServer.serve(
                PortalConfig.ENABLED,
                "The portal cannot listen at " + at + "; see 'listen' in its portal.yml",
                Endpoint.of(Listening.host(at.host()), at.requirePort()),
                cluster,
                ledger,
                follower,
                certificate,
                InstantSource.system());
    }
}
