package io.holdfast.portal;

import io.holdfast.agent.Listening;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.agent.tls.TlsMaterial;
import io.holdfast.node.cli.PortalRunner;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.config.PortalConfig;
import io.holdfast.node.console.ConsoleCertificate;
import io.holdfast.node.console.ConsoleServer;
import io.holdfast.node.rest.TlsIdentity;
import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.InstantSource;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a portal in this process: what {@code holdfast portal} does. */
public final class Portal implements PortalRunner {
    /** Property that the beans of the portal require. */
    static final String ENABLED = "holdfast.portal";

    private static final Logger LOG = LoggerFactory.getLogger(Portal.class);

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
        LOG.info(
                "The certificate of portal {} ends at {}",
                tls.identity().id(),
                tls.chain().getFirst().getNotAfter().toInstant());
        HttpClient pool = TlsIdentity.pool(tls);
        Cluster cluster =
                Cluster.of(config.nodes(), node -> RestClient.of(pool, new TlsIdentity(tls), node));
        ConsoleServer server =
                start(
                        config.listen(),
                        cluster,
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

    static ConsoleServer start(Endpoint at, Cluster cluster, ConsoleCertificate certificate)
            throws IOException {
        return ConsoleServer.serve(
                ENABLED,
                "The portal cannot listen at " + at + "; see 'listen' in its portal.yml",
                Endpoint.of(Listening.host(at.host()), at.requirePort()),
                cluster,
                certificate,
                InstantSource.system());
    }
}
