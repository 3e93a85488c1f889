package io.holdfast.node.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.modeswitch.AddressMap;
import io.holdfast.modeswitch.AddressResolution;
import io.holdfast.modeswitch.AddressResolver;
import io.holdfast.modeswitch.EndpointSiteMap;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import io.holdfast.transport.tls.TlsMaterial;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ClusterFolderCreatorTest {
    private static final Duration DAY = Duration.ofDays(1);

    @TempDir
    Path temp;

    private static ClusterPlan plan(String profile) {
        return new ClusterPlan(
                "acme",
                profile,
                ClusterPlan.exampleHosts(profile, Site.LOCAL),
                ClusterPlan.exampleHosts(profile, Site.DR),
                6543,
                3456,
                "127.10.11.45",
                "127.50.4.4",
                "0 1 * * *",
                Optional.empty());
    }

    private static ClusterFolderCreator init() {
        return new ClusterFolderCreator(InstantSource.system(), new SecureRandom());
    }

    @Test
    void everythingThatIsWrittenCanBeReadBack() throws Exception {
        Path folder = temp.resolve("c");
        Mbr mbr = init().create(folder, plan("p2"), "ada", "correct horse".toCharArray());
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            assertThat(mbr.nodes(site)).hasSize(3);
            for (NodeAddress node : mbr.nodes(site)) {
                Path home = folder.resolve("nodes/" + node.id());
                NodeConfig config = NodeConfig.load(home.resolve("node.yml"));
                assertThat(config.node()).isEqualTo(node.id());
                assertThat(config.site()).isEqualTo(site);
                assertThat(config.roles()).containsExactlyInAnyOrderElementsOf(node.roles());
                assertThat(config.listen().host()).isEqualTo(node.host());
                assertThat(config.seed().isPresent()).isEqualTo(site == Site.LOCAL);
                assertThat(SiteRoleFile.read(config.roleFile()))
                        .contains(new SiteRoleFile(
                                site == Site.LOCAL ? SiteRole.ACTIVE : SiteRole.STANDBY,
                                Epoch.parse("1.local"),
                                mbr.lineage()));
                assertThat(MbrFormat.parse(
                                Files.readString(config.mbr()),
                                ClusterFolderLayout.readPublicKey(
                                        config.identity().resolve("cluster-pub.pem"))))
                        .isEqualTo(mbr);
                assertThat(TlsMaterial.load(config.identity()).identity())
                        .isEqualTo(new PeerIdentity(mbr.cluster(), "node", node.id()));
                if (config.hasRole(NodeConfig.STORAGE_ROLE)) {
                    assertThat(TlsMaterial.load(config.storageIdentity().orElseThrow())
                                    .identity()
                                    .role())
                            .isEqualTo("storage");
                }
                assertThat(PosixFilePermissions.toString(
                                Files.getPosixFilePermissions(config.identity().resolve("cluster-key.pem"))))
                        .isEqualTo("rw-------");
            }
        }
        OperatorContext context = OperatorContext.read(ClusterFolderLayout.contextFile(folder));
        assertThat(context.cluster()).isEqualTo(mbr.cluster());
        assertThat(context.nodes()).hasSize(6);
        assertThat(context.clusterDir()).isEqualTo(folder.toAbsolutePath().normalize());
        assertThat(TlsMaterial.load(context.identity()).identity().role()).isEqualTo("operator");
    }

    /** What lies on the disk after init: whoever takes it can certify agents alone. */
    @Test
    void noKeyOfRootOrMembersLiesOpen() throws Exception {
        Path folder = temp.resolve("c");
        Mbr mbr = init().create(folder, plan("p2"), "ada", "correct horse".toCharArray());
        List<String> open = new ArrayList<>();
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains("BEGIN PRIVATE KEY")) {
                    open.add(folder.relativize(file).toString());
                    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                            .as(file.toString())
                            .isEqualTo("rw-------");
                }
            }
        }
        assertThat(open)
                .allMatch(f -> f.matches("nodes/[ld][123]/(identity|storage-identity|rehearsal-identity)/.*")
                        || f.matches("nodes/[ld][123]/issuer/key.pem")
                        || f.equals("operator/identity/key.pem"));
        TlsMaterial node = TlsMaterial.load(folder.resolve("nodes/d1/identity"));
        CertificateAuthority issuer = CertificateAuthority.load(
                folder.resolve("nodes/l2/issuer"), InstantSource.system(), new SecureRandom());
        assertThat(node.verifyPeer(issuer.enrol("agent", "a", DAY, List.of()).chain())
                        .id())
                .isEqualTo("a");
        for (String role : List.of("node", "operator", "storage")) {
            assertThatThrownBy(() -> node.verifyPeer(
                            issuer.enrol(role, "a", DAY, List.of()).chain()))
                    .hasMessageContaining("holdfast-issuer://" + mbr.cluster() + "/agents/l2");
        }
        CertificateAuthority members = CertificateAuthority.open(
                ClusterFolderLayout.memberCaFolder(folder),
                "correct horse".toCharArray(),
                InstantSource.system(),
                new SecureRandom());
        assertThat(node.verifyPeer(members.enrol("node", "l1", DAY, List.of()).chain())
                        .id())
                .isEqualTo("l1");
        assertThat(CertificateAuthority.open(
                                ClusterFolderLayout.rootCaFolder(folder),
                                "correct horse".toCharArray(),
                                InstantSource.system(),
                                new SecureRandom())
                        .createMemberIssuer("members", DAY)
                        .cluster())
                .isEqualTo(mbr.cluster());
    }

    @Test
    void aStolenNodeIsEnrolledAnewWithOtherKeys() throws Exception {
        Path folder = temp.resolve("c");
        init().create(folder, plan("p2-small"), "ada", "correct horse".toCharArray());
        Path home = folder.resolve("nodes/l1");
        TlsMaterial before = TlsMaterial.load(home.resolve("identity"));
        Instant revoked = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        RevocationLookup revocations =
                subject -> NodeCredentialIssuer.revocationSubjects("l1").contains(subject)
                        ? Optional.of(revoked)
                        : Optional.empty();
        CertificateAuthority members = CertificateAuthority.open(
                ClusterFolderLayout.memberCaFolder(folder),
                "correct horse".toCharArray(),
                InstantSource.system(),
                new SecureRandom());
        assertThat(new NodeCredentialIssuer(members, revocations, InstantSource.system())
                        .reissue(home.resolve("node.yml")))
                .hasSize(4);
        TlsMaterial after = TlsMaterial.load(home.resolve("identity"));
        assertThat(after.identity()).isEqualTo(before.identity());
        assertThat(after.key()).isNotEqualTo(before.key());
        assertThatThrownBy(() -> revocations.check(before.chain().get(0))).hasMessageContaining("revoked");
        revocations.check(after.chain().get(0));
        revocations.check(
                "issuer/l1",
                CertificateAuthority.load(home.resolve("issuer"), InstantSource.system(), new SecureRandom())
                        .chain()
                        .get(0)
                        .getNotBefore()
                        .toInstant());
        assertThat(home.resolve("identity/cluster-key.pem")).exists();
    }

    @Test
    void theSeedRewritesTheWorkedExample() throws Exception {
        Path folder = temp.resolve("c");
        init().create(folder, plan("p2-small"), "ada", "correct horse".toCharArray());
        List<Resource> seed = ResourceSeedFile.read(folder.resolve("resources.json"));
        assertThat(seed.stream().map(r -> r.type().word()).distinct())
                .containsExactlyInAnyOrder(
                        "device", "catalog", "replication", "schedule", "policy", "group", "operator", "domain-key");
        AddressResolution resolved = AddressResolver.resolve(
                Identifier.parse("127.10.11.44:6543?WRITE:IP:127.10.11.45,dedupe,catalog:main" + "?/mtree/backup/x"),
                EndpointSiteMap.allAt(Site.DR),
                AddressMap.of(seed));
        assertThat(resolved).isInstanceOf(AddressResolution.Resolved.class);
        assertThat(((AddressResolution.Resolved) resolved).identifier().toString())
                .isEqualTo("127.50.4.4:3456?WRITE:IP:127.50.4.4,dedupe,catalog:main?/mtree/backup/x");
    }

    @Test
    void aFailureLeavesNothing() {
        Path folder = temp.resolve("c");
        ClusterPlan bad = new ClusterPlan(
                "acme",
                "p2-small",
                List.of("127.10.11.44"),
                List.of("127.50.4.4"),
                6543,
                3456,
                "no host",
                "127.50.4.4",
                "0 1 * * *",
                Optional.empty());
        assertThatThrownBy(() -> init().create(folder, bad, "ada", "correct horse".toCharArray()))
                .isInstanceOf(FormatException.class);
        assertThat(folder).doesNotExist();
    }

    @Test
    void aPlanSaysWhatIsWrong() {
        assertThatThrownBy(() -> new ClusterPlan(
                        "acme",
                        "p2",
                        List.of("a"),
                        List.of("b"),
                        1,
                        2,
                        "1.1.1.1",
                        "1.1.1.2",
                        "0 1 * * *",
                        Optional.empty()))
                .hasMessageContaining("3 hosts for profile p2");
    }
}
