package io.holdfast.chaos.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chaos.cluster.CliDriver;
import io.holdfast.chaos.compare.TreeComparer;
import io.holdfast.chaos.compare.TreeDigest;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.node.api.JobView;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.transport.auth.CertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The passphrase changes, and the backups from before stay restorable in every way. Real processes. */
class KeysIT {
    private SmallCluster cluster;
    private Path home;
    private TreeDigest tree;

    @Test
    void oldBackupsOpenWithTheNewPassphraseAlone() throws Exception {
        try (SmallCluster started = new SmallCluster(57)) {
            cluster = started;
            home = cluster.folder.resolve("cluster");
            tree = TreeDigest.of(cluster.source);
            Path first = cluster.passphrase;
            Path second = passphrase("second");
            Path ada = passphrase("ada");
            UUID old = cluster.backup();
            cluster.holdfast.addClient(
                    "hr",
                    cluster.source,
                    "--address",
                    cluster.local(23) + ":3456",
                    "--private",
                    "--passphrase-file",
                    first.toString());
            cluster.launch.agent("hr-local");
            Path bob = cluster.folder.resolve("bob");
            run(0, first, "operator", "add", "bob", "--folder", bob);

            assertThat(run(1, ada, "key", "passwd", "--new-passphrase-file", second))
                    .contains("does not open");
            assertThat(run(2, first, "key", "passwd", "--new-passphrase-file", first))
                    .contains("in use already");
            assertThat(run(0, first, "key", "passwd", "--new-passphrase-file", second))
                    .contains("Passphrase init is changed", "Saved. PROTECTED");
            assertOnlyOpens(second, first);
            run(1, first, "key", "check");
            assertThat(run(0, second, "key", "check")).contains("main-key, private-hr");
            assertThat(extract(1, first, old)).containsIgnoringCase("passphrase");
            extract(0, second, old);
            restoreAtHr(second, old);

            // Another administrator's folder follows with its next command.
            RecoverIT.bare(0, "key", "list", "--context", bob.resolve("context.json"));
            assertThatThrownBy(() -> openIssuer(bob.resolve("ca"), first))
                    .isInstanceOf(WrongPassphrase.class);
            openIssuer(bob.resolve("ca"), second);

            // DR misses a change, and catches up.
            run(0, second, "key", "passphrase", "add", "ada", "--new-passphrase-file", ada);
            run(0, ada, "key", "add", "payroll");
            assertThat(run(3, ada, "key", "passphrase", "remove", "ada")).contains("Give another");
            cluster.processes.kill(List.of("d1"));
            assertThat(run(6, ada, "key", "passphrase", "remove", "init"))
                    .contains("Not confirmed by d1");
            cluster.launch.server("d1");
            assertThat(
                            cluster.await(
                                    () -> cluster.says(0, "key", "passphrase", "list"),
                                    list -> !list.contains("Not confirmed")))
                    .contains("ada")
                    .doesNotContain("init");
            assertOnlyOpens(ada, second);

            recoverFromStore(ada, second);
            cluster.restoresTo(old, tree, "recovered");
            restoreAtHr(ada, old);
        }
    }

    private void recoverFromStore(Path current, Path earlier) throws Exception {
        cluster.processes.kill(List.of("l1", "d1"));
        Path store = Files.move(cluster.launch.store("d1"), cluster.folder.resolve("store"));
        for (String gone : List.of("operator", "ca", "root", "nodes")) {
            SmallCluster.deleteTree(home.resolve(gone));
        }
        Object[] recover = {"recover", "--dir", home, "--node", "l1", "--store", store, "--yes"};
        RecoverIT.bare(1, with(earlier, recover));
        RecoverIT.bare(0, with(current, recover));
        cluster.launch.server("l1");
        cluster.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
    }

    /** Of every MBR, store and CA in the cluster's folder. */
    private void assertOnlyOpens(Path current, Path earlier) throws Exception {
        for (Path folder : List.of(home, home.resolve("nodes/l1"), home.resolve("nodes/d1"))) {
            assertOnlyOpens(Files.readString(folder.resolve("mbr.json")), current, earlier);
            assertThat(folder.resolve("ca/key.sealed"))
                    .hasSameTextualContentAs(home.resolve("ca/key.sealed"));
        }
        for (String node : List.of("l1", "d1")) {
            for (Path copy : StoreKeysFile.copies(cluster.launch.store(node))) {
                assertThat(StoreKeysFile.parse(Files.readAllBytes(copy)).mbr())
                        .isEqualTo(Files.readString(home.resolve("nodes/" + node + "/mbr.json")));
            }
        }
        openIssuer(home.resolve("root"), current);
        assertThatThrownBy(() -> openIssuer(home.resolve("root"), earlier))
                .isInstanceOf(WrongPassphrase.class);
    }

    private void assertOnlyOpens(String mbr, Path current, Path earlier) throws Exception {
        openMbr(mbr, current);
        assertThatThrownBy(() -> openMbr(mbr, earlier)).isInstanceOf(WrongPassphrase.class);
    }

    private void openMbr(String text, Path passphrase) throws Exception {
        UnlockedMbr.open(text, home, chars(passphrase), InstantSource.system(), new SecureRandom())
                .close();
    }

    private static CertificateAuthority openIssuer(Path folder, Path passphrase) throws Exception {
        return CertificateAuthority.open(
                folder, chars(passphrase), InstantSource.system(), new SecureRandom());
    }

    private static char[] chars(Path passphrase) throws Exception {
        return Files.readString(passphrase).strip().toCharArray();
    }

    private String extract(int exit, Path passphrase, UUID backup) throws Exception {
        Path target = cluster.folder.resolve("extracted-" + UUID.randomUUID());
        Path store = cluster.launch.store("l1");
        String said =
                RecoverIT.bare(
                        exit,
                        with(passphrase, "extract", backup, "--target", target, "--store", store));
        if (exit == 0) {
            assertIsSource(target);
        }
        return said;
    }

    private void restoreAtHr(Path passphrase, UUID backup) throws Exception {
        Path target = cluster.folder.resolve("at-hr-" + UUID.randomUUID());
        JobView restore =
                cluster.ended(
                        cluster.holdfast
                                .startRestore(
                                        backup,
                                        "hr",
                                        target,
                                        "--passphrase-file",
                                        passphrase.toString())
                                .id());
        assertThat(restore.state()).as(restore.message()).isEqualTo(JobView.State.COMPLETE);
        assertIsSource(target);
    }

    private void assertIsSource(Path target) throws Exception {
        assertThat(new TreeComparer(0, 0).compare(tree, TreeDigest.of(target)).differences())
                .isEmpty();
    }

    private Path passphrase(String name) throws Exception {
        return Files.writeString(cluster.folder.resolve(name + ".txt"), name + " has a long one\n");
    }

    private String run(int exit, Path passphrase, Object... args) {
        CliDriver.Result said =
                cluster.holdfast.say(
                        Stream.of(with(passphrase, args))
                                .map(String::valueOf)
                                .toArray(String[]::new));
        assertThat(said.exit()).as(said.out() + said.err()).isEqualTo(exit);
        return said.out() + said.err();
    }

    private static Object[] with(Path passphrase, Object... args) {
        return Stream.concat(Stream.of(args), Stream.of("--passphrase-file", passphrase)).toArray();
    }
}
