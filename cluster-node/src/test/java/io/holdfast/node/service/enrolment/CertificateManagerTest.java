package io.holdfast.node.service.enrolment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.config.ClientKeysFile;
import io.holdfast.agent.service.AgentServer;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.AgentCertIssuer;
import io.holdfast.node.init.AgentFolderCreator;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node, its record in memory, and a real agent. */
@Tag("slow")
class CertificateManagerTest {
    private static final UUID CLIENT = new UUID(0xc11, 7);
    private static final char[] PASSPHRASE = "correct horse".toCharArray();

    @TempDir
    Path temp;

    private final TestCluster record = TestCluster.create();
    private Path folder;
    private NodeConfig config;
    private TlsMaterial node;
    private TlsMaterial operator;
    private RevocationList revocations;
    private CertificateManager certificates;
    private volatile SiteRole role = SiteRole.ACTIVE;

    @BeforeEach
    void node() throws Exception {
        folder = temp.resolve("c");
        new ClusterFolderCreator(InstantSource.system(), new SecureRandom())
                .create(
                        folder,
                        new ClusterPlan(
                                "acme",
                                "p2-small",
                                List.of("127.10.11.44"),
                                List.of("127.50.4.4"),
                                6543,
                                3456,
                                "127.10.11.45",
                                "127.50.4.4",
                                "0 1 * * *",
                                Optional.empty()),
                        "ada",
                        PASSPHRASE);
        Path file = folder.resolve("nodes/l1/node.yml");
        Files.writeString(file, "certificates:\n  agentSeconds: 15\n  everySeconds: 1\n", StandardOpenOption.APPEND);
        config = NodeConfig.load(file);
        operator = TlsMaterial.load(folder.resolve("operator/identity"));
        start();
    }

    private void start() throws IOException {
        node = TlsMaterial.load(config.identity());
        revocations = RevocationList.open(config.data().resolve("revocations"), node);
        revocations.setCurrent(false);
        node.setRevocations(revocations);
        certificates = new CertificateManager(
                config,
                node,
                List.of(TlsMaterial.load(config.storageIdentity().orElseThrow())),
                Optional.of(AgentCertIssuer.load(
                        config.issuer().orElseThrow(),
                        config.certificates().validity(),
                        InstantSource.system(),
                        new SecureRandom())),
                revocations,
                record::state,
                (command, _) -> record.apply(command),
                () -> role,
                InstantSource.system());
    }

    @AfterEach
    void stop() {
        certificates.close();
    }

    private static void await(Callable<Boolean> isSo) {
        Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(1)).until(isSo);
    }

    private static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    @Test
    void theAgentOfAClientThatWasRemovedIsRefused() throws Exception {
        var agent = TlsMaterial.load(enrol().resolve("identity")).chain();
        certificates.start(new IdleBackoff(() -> 0, Timing.REAL));
        await(revocations::isCurrent);
        assertThat(node.verifyPeer(agent).id()).isEqualTo(CLIENT.toString());
        revocations.check("agent/probe", Instant.now());
        long before = revocations.version();
        record.apply(new StateCommand.DeleteResource(CLIENT, StateCommand.ANY_VERSION));
        assertThatThrownBy(() -> node.verifyPeer(agent)).hasMessageContaining("has no such client");
        await(() -> revocations.version() > before); // which ends its connections
    }

    private Path enrol() throws IOException {
        return enrol(Instant.now());
    }

    private Path enrol(Instant since) throws IOException {
        ClientResource client = TestCluster.client("y", "127.0.0.1:" + freePort(), "");
        AgentFolderCreator.Agents agents = new AgentFolderCreator(folder, node.root(), new SecureRandom())
                .createFolders(CLIENT, client, List.of());
        Resource recorded = agents.addKeysTo(client.toResource(CLIENT), since);
        assertThatThrownBy(() -> certify(Site.LOCAL)).isInstanceOf(ApiException.class);
        record.put(recorded);
        agents.certify((_, site) -> certify(site));
        for (Path agent : agents.folders()) {
            ClientKeysFile.save(TestCluster.keys(CLIENT), agent.resolve("identity"));
        }
        return agents.folders().getFirst();
    }

    private List<X509Certificate> certify(Site site) {
        return Pem.certificates(certificates.certify(new CertificateApi.AgentToCertify(CLIENT, site.word())));
    }

    private String signed(String... subjects) {
        return Revocation.sign(operator, List.of(subjects), InstantSource.system())
                .text();
    }

    @Test
    void anAgentIsRenewedAndToldWhatIsRevokedWithoutAnybody() throws Exception {
        Path agent = enrol();
        X509Certificate first =
                TlsMaterial.load(agent.resolve("identity")).chain().get(0);
        try (AgentServer.Agent running = AgentServer.start(AgentConfig.load(agent.resolve("agent.json")))) {
            assertThat(running.identity().id()).isEqualTo(CLIENT.toString());
            certificates.start(new IdleBackoff(() -> 0, Timing.REAL));
            await(() -> TlsMaterial.load(agent.resolve("identity"))
                    .chain()
                    .get(0)
                    .getNotAfter()
                    .toInstant()
                    .isAfter(first.getNotAfter().toInstant()));
            assertThat(TlsMaterial.load(agent.resolve("identity"))
                            .chain()
                            .get(0)
                            .getPublicKey())
                    .isEqualTo(first.getPublicKey());
            await(revocations::isCurrent);

            certificates.revoke(new CertificateApi.Revoke(signed("node/d1"), "ada", "stolen"), new UUID(7, 7));
            assertThat(revocations.revokedUntil("node/d1")).isPresent();
            await(() -> Files.exists(agent.resolve("data/revocations")));
            assertThat(Files.readString(agent.resolve("data/revocations"))).contains("node/d1");
            await(() -> certificates.knownCertificates().stream()
                    .anyMatch(c -> c.identity().equals("agent/" + CLIENT) && c.until() != null));
        }
    }

    @Test
    void aRevokedClientGetsNoCertificateUntilItIsEnrolledAnew() throws Exception {
        enrol();
        certificates.revoke(new CertificateApi.Revoke(signed("agent/" + CLIENT), "ada", "stolen"), new UUID(7, 7));
        assertThatThrownBy(() -> certify(Site.LOCAL)).hasMessageContaining("revoked");
        assertThatThrownBy(() -> record.delete(new UUID(7, 7)))
                .as("the record keeps it")
                .isInstanceOf(AssertionError.class);

        // The node was away, and has lost its own list: it reads the record before it serves
        // agents.
        certificates.close();
        Files.delete(config.data().resolve("revocations"));
        role = SiteRole.FENCED;
        start();
        assertThat(revocations.isCurrent()).isFalse();
        certificates.start(new IdleBackoff(() -> 0, Timing.REAL));
        await(() -> revocations.revokedUntil("agent/" + CLIENT).isPresent());
        assertThat(revocations.isCurrent()).as("not settled yet").isFalse();
        role = SiteRole.STANDBY;
        await(revocations::isCurrent);
    }

    /** A stolen agent asked a site that was away for a new one, and was let in again everywhere. */
    @Test
    void whatANodeCertifiesBeforeItHearsOfARevocationIsRevokedToo() throws Exception {
        Instant now = Instant.now();
        enrol(now.minusSeconds(3600));
        List<X509Certificate> renewed = certify(Site.LOCAL);
        assertThat(node.verifyPeer(renewed).id()).isEqualTo(CLIENT.toString());
        revocations.addAll(List.of(
                Revocation.sign(operator, List.of("agent/" + CLIENT), InstantSource.fixed(now.minusSeconds(1800)))
                        .text()));
        assertThatThrownBy(() -> node.verifyPeer(renewed)).hasMessageContaining("revoked");
    }

    @Test
    void nobodyButAnOperatorRevokesAndNotForLater() {
        for (String bad : List.of(
                "junk",
                signed("node/d1").replace("node/d1", "node/l1"),
                Revocation.sign(node, List.of("node/d1"), InstantSource.system())
                        .text(),
                Revocation.sign(
                                operator,
                                List.of("node/d1"),
                                InstantSource.fixed(Instant.now().plusSeconds(3600)))
                        .text())) {
            assertThatThrownBy(() -> certificates.revoke(new CertificateApi.Revoke(bad, "ada", ""), new UUID(7, 8)))
                    .as(bad)
                    .isInstanceOf(ApiException.class);
        }
        assertThat(record.state().resources(Resource.Type.REVOCATION)).isEmpty();
    }

    @Test
    void aNodeTakesRenewedCertificatesOfItsOwnKeysAlone() throws Exception {
        CertificateAuthority members = CertificateAuthority.open(
                ClusterFolderLayout.memberCaFolder(folder), PASSPHRASE, InstantSource.system(), new SecureRandom());
        List<CertificateView> before = certificates.knownCertificates();
        assertThat(before.stream().map(CertificateView::identity))
                .contains("node/l1", "storage/l1", "issuer/l1", "issuer/members", "root");
        assertThat(certificates.expiringSoon()).isEmpty();
        List<String> chains = new java.util.ArrayList<>();
        for (CertificateView c : before) {
            if (c.chain() != null) {
                X509Certificate old = Pem.certificates(c.chain()).get(0);
                chains.add(Pem.text(members.renew(old, Duration.ofDays(1000))));
            }
        }
        assertThat(certificates.renew(new CertificateApi.Renewals(chains)))
                .containsExactlyInAnyOrder("node/l1", "storage/l1", "issuer/l1");
        assertThat(TlsMaterial.load(config.identity()).chain()).isEqualTo(node.chain());
        assertThat(Duration.between(
                                Instant.now(), node.chain().get(0).getNotAfter().toInstant())
                        .toDays())
                .isGreaterThan(900);
        enrol();
        String other = Pem.text(
                members.enrol("node", "l1", Duration.ofDays(2000), List.of()).chain());
        assertThatThrownBy(() -> certificates.renew(new CertificateApi.Renewals(List.of(other))))
                .hasMessageContaining("its key stays");
    }

    @Test
    void aRevocationMayBeRepeatedWithinItsSecond() {
        InstantSource second = InstantSource.fixed(Instant.now());
        for (int n = 1; n <= 2; n++) {
            String signed = Revocation.sign(operator, List.of("agent/" + CLIENT), second)
                    .text();
            var _ = certificates.revoke(new CertificateApi.Revoke(signed, "ada", "stolen"), new UUID(0x4e7, n));
        }

        assertThat(record.state().resources(Resource.Type.REVOCATION)).hasSize(1);
    }
}
