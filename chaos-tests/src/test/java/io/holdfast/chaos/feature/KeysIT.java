package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.JobView;
import io.holdfast.node.init.DomainKeyOpener;
import io.holdfast.node.init.StoreKeysFile;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.reader.StoreSet;
import io.holdfast.transport.auth.CertificateAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The passphrase changes, and the backups from before stay restorable in every way. */
class KeysIT {
    private static final String UNFINISHED = "A key rotation is unfinished";

    private SmallCluster cluster;
    private Path home;
    private TreeDigest tree;

    @Test
    void aRetiredKeyCannotBeRemovedBeforeTheRotationHasMovedItsClients() throws Exception {
        try (SmallCluster small = SmallCluster.oneSite()) {
            Path next = Files.writeString(small.folder.resolve("next"), "another long passphrase\n");
            // Between its two steps, the rotation saves a file there.
            small.sh("chattr +i cluster/operator/identity");
            try {
                small.says(
                        1,
                        "key",
                        "rotate",
                        "--keep-ca",
                        "--yes",
                        "--passphrase-file",
                        small.passphrase.toString(),
                        "--new-passphrase-file",
                        next.toString());
            } finally {
                small.sh("chattr -i cluster/operator/identity");
            }
            String retired = Pattern.compile("main-key-retired-\\w+")
                    .matcher(small.says(0, "key", "list"))
                    .results()
                    .findFirst()
                    .orElseThrow()
                    .group();

            assertThat(small.holdfast.execute("key", "remove", retired).err()).contains("client 'crit' had it");
            assertThat(small.holdfast.status().notes()).anyMatch(note -> note.startsWith(UNFINISHED));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAnotherNewPassphraseBeginsARotationOverAnUnfinishedOne(boolean keepCa) throws Exception {
        try (SmallCluster started = SmallCluster.oneSite()) {
            cluster = started;
            UUID old = cluster.backup();
            Path second = passphrase("second");
            Path third = passphrase("third");
            Function<Path, Object[]> rotateTo = next ->
                    new Object[] {"key", "rotate", "--yes", "--keep-ca=" + keepCa, "--new-passphrase-file", next};
            cluster.sh("chattr +i cluster/operator/identity");
            try {
                assertThat(run(1, cluster.passphrase, rotateTo.apply(second))).contains("The leaked keys work until");
                assertThat(run(0, second, "key", "check")).contains(UNFINISHED);
                assertThat(run(1, second, rotateTo.apply(second))).contains("It is continued");
            } finally {
                cluster.sh("chattr -i cluster/operator/identity");
            }

            run(0, second, rotateTo.apply(third));

            run(1, second, "key", "check");
            assertThat(run(0, third, "key", "check")).doesNotContain(UNFINISHED);
            cluster.restoresTo(cluster.backup(), TreeDigest.of(cluster.source), "new");
            cluster.restoresTo(old, TreeDigest.of(cluster.source), "old");
        }
    }

    @Test
    void aRotationNamesTheVendorsAndMethodsThatItVoids() throws Exception {
        try (SmallCluster started = SmallCluster.oneSite()) {
            cluster = started;
            run(0, cluster.passphrase, "operator", "add", "bob", "--folder", cluster.folder.resolve("bob"));
            ClusterShell.run(cluster, 0, """
                    for vendor in acme mine gone; do holdfast method keygen $vendor; done
                    holdfast method sign "$KIT/../../media-agent/examples/tar" --key acme.key --out tar.zip
                    holdfast method trust mine.pem
                    export HOLDFAST_CONTEXT=bob/context.json
                    holdfast method trust acme.pem; holdfast method add tar.zip
                    holdfast method trust gone.pem; holdfast method distrust gone --yes
                    """);

            assertThat(run(
                            0,
                            cluster.passphrase,
                            "key",
                            "rotate",
                            "--yes",
                            "--new-passphrase-file",
                            passphrase("second")))
                    .contains("Void, since their signers are revoked: vendor acme, method tar.");

            cluster.says(0, "method", "trust", cluster.folder + "/acme.pem");
            cluster.says(0, "method", "add", cluster.folder + "/tar.zip");
            assertThat(cluster.says(0, "method", "list")).doesNotContain("again");
        }
    }

    @Test
    void oldBackupsOpenWithTheNewPassphraseAlone() throws Exception {
        try (SmallCluster started = new SmallCluster()) {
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
            cluster.launch.startAgent("hr-local");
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
            assertThatThrownBy(() -> openIssuer(bob.resolve("ca"), first)).isInstanceOf(WrongPassphrase.class);
            openIssuer(bob.resolve("ca"), second);

            // DR misses a change, and catches up.
            run(0, second, "key", "passphrase", "add", "ada", "--new-passphrase-file", ada);
            run(0, ada, "key", "add", "payroll");
            assertThat(run(3, ada, "key", "passphrase", "remove", "ada")).contains("Give another");
            cluster.processes.kill(List.of("d1"));
            assertThat(run(6, ada, "key", "passphrase", "remove", "init")).contains("Not confirmed by d1");
            Path third = passphrase("third");
            Object[] rotate = {"key", "rotate", "--new-passphrase-file", third, "--yes"};
            assertThat(run(3, ada, rotate)).contains("needs every node", "d1");
            cluster.launch.startServer("d1");
            assertThat(cluster.await(
                            () -> cluster.says(0, "key", "passphrase", "list"),
                            list -> !list.contains("Not confirmed")))
                    .contains("ada")
                    .doesNotContain("init");
            assertOnlyOpens(ada, second);
            cluster.awaitStatus(s -> s.replication().equals("SYNC"));

            byte[] leaked = Files.readAllBytes(cluster.launch.storeFolder("l1").resolve("KEYS"));
            UUID fresh = rotate(ada, third, rotate);
            assertOnlyOpens(third, ada);
            assertLeakOpensOnly(leaked, ada, old, fresh);
            RecoverIT.bare(1, "key", "list", "--context", bob.resolve("context.json"));
            extract(0, third, old);
            extract(0, third, fresh);
            assertThat(cluster.says(0, "find", "file 7", "--client", SmallCluster.CLIENT, "--json"))
                    .contains(old.toString(), fresh.toString());

            // The stand-in was away during the rotation.
            cluster.launch.startAgent("crit-dr");
            cluster.awaitStatus(s -> s.replication().equals("SYNC") && s.unprotectedPieces() == 0);
            cluster.holdfast.switchover("dr");
            cluster.await(
                    () -> cluster.holdfast.backup(SmallCluster.CLIENT, false),
                    job -> job.state() == JobView.State.COMPLETE);
            cluster.restoresTo(fresh, tree, "at-dr");

            recoverFromStore(third, ada);
            cluster.restoresTo(old, tree, "recovered");
            restoreAtHr(third, old);
            restoreAtHr(third, fresh);
        }
    }

    /** Interrupted once, after the new keyring is written. @return a backup from afterwards */
    private UUID rotate(Path current, Path next, Object[] command) throws Exception {
        run(0, current, "user", "add", "carol", "--role", "viewer");
        cluster.processes.kill(List.of("agent-crit-dr"));
        String settings = cluster.says(0, "export");
        Path obstacle = Files.createDirectories(home.resolve("operator/identity/cert.pem.tmp/x"));
        run(1, current, command);
        SmallCluster.deleteTree(obstacle.getParent());
        assertThat(run(0, next, "key", "check")).contains(UNFINISHED);

        Files.copy(next, cluster.passphrase, StandardCopyOption.REPLACE_EXISTING);
        Map<String, String> examples = Map.of(
                "db1",
                SmallCluster.CLIENT,
                "/srv/holdfast",
                home.toString(),
                "/mnt/usb/root",
                home + "/root",
                "/mnt/usb",
                cluster.folder.toString());
        new Runbook("leaked-passphrase.md", examples, new RunbookMachines(cluster)).follow();

        // The comments at the end list the operators, whom the runbook replaces.
        assertThat(cluster.says(0, "export")).startsWith(settings.split("(?<=# For reference only)")[0]);
        assertThat(cluster.says(0, "user", "list")).contains("carol").doesNotContainIgnoringCase("revoked");
        return cluster.backup();
    }

    /** With the passphrase and the file KEYS from before a rotation. */
    private void assertLeakOpensOnly(byte[] leaked, Path passphrase, UUID old, UUID fresh) throws Exception {
        StoreKeysFile then = StoreKeysFile.parse(leaked);
        StoreKeysFile now =
                StoreKeysFile.read(cluster.launch.storeFolder("l1"), _ -> {}).orElseThrow();
        Map<UUID, PieceHeader> headers = new HashMap<>();
        try (StoreSet store = new StoreSet(List.of(cluster.launch.storeFolder("l1")))) {
            store.backups()
                    .headers()
                    .forEach(header -> headers.put(header.record().piece(), header));
        }
        DomainKeyOpener keys = new DomainKeyOpener(then.keyring(), chars(passphrase));
        UUID before = headers.get(old).domain();
        UUID after = headers.get(fresh).domain();
        assertThat(headers.get(old)
                        .recover(keys.openRecoveryKey(
                                        before, now.recoveryKey(before).orElseThrow())
                                .privateKey()))
                .isNotNull();
        assertThatThrownBy(
                        () -> keys.openRecoveryKey(after, now.recoveryKey(after).orElseThrow()))
                .isInstanceOf(WrongPassphrase.class);
        assertThat(headers.get(fresh).keyEpoch()).isGreaterThan(headers.get(old).keyEpoch());

        try (UnlockedMbr mbr =
                UnlockedMbr.open(then.mbr(), home, chars(passphrase), InstantSource.system(), new SecureRandom())) {
            Path context = mbr.writeOperatorFolder(
                    cluster.folder.resolve("late"),
                    mbr.mbr(),
                    "late",
                    mbr.memberCa().enrol("operator", "late", Duration.ofDays(1), List.of()),
                    Map.of());
            assertThat(RecoverIT.bare(1, "key", "list", "--context", context)).contains("accepts operator late");
        }
    }

    private void recoverFromStore(Path current, Path earlier) throws Exception {
        cluster.processes.kill(List.of("l1", "d1"));
        Path store = Files.move(cluster.launch.storeFolder("d1"), cluster.folder.resolve("store"));
        for (String gone : List.of("operator", "ca", "root", "nodes")) {
            SmallCluster.deleteTree(home.resolve(gone));
        }
        Object[] recover = {"recover", "--dir", home, "--node", "l1", "--store", store, "--yes"};
        RecoverIT.bare(1, with(earlier, recover));
        RecoverIT.bare(0, with(current, recover));
        cluster.launch.startServer("l1");
        cluster.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
    }

    /** Of every MBR, store and CA in the cluster's folder. */
    private void assertOnlyOpens(Path current, Path earlier) throws Exception {
        for (Path folder : List.of(home, home.resolve("nodes/l1"), home.resolve("nodes/d1"))) {
            assertOnlyOpens(Files.readString(folder.resolve("mbr.json")), current, earlier);
            assertThat(folder.resolve("ca/key.sealed")).hasSameTextualContentAs(home.resolve("ca/key.sealed"));
        }
        for (String node : List.of("l1", "d1")) {
            for (Path copy : StoreKeysFile.copyPaths(cluster.launch.storeFolder(node))) {
                assertThat(StoreKeysFile.parse(Files.readAllBytes(copy)).mbr())
                        .isEqualTo(Files.readString(home.resolve("nodes/" + node + "/mbr.json")));
            }
        }
        openIssuer(home.resolve("root"), current);
        assertThatThrownBy(() -> openIssuer(home.resolve("root"), earlier)).isInstanceOf(WrongPassphrase.class);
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
        return CertificateAuthority.open(folder, chars(passphrase), InstantSource.system(), new SecureRandom());
    }

    private static char[] chars(Path passphrase) throws Exception {
        return Files.readString(passphrase).strip().toCharArray();
    }

    private String extract(int exit, Path passphrase, UUID backup) throws Exception {
        Path target = cluster.folder.resolve("extracted-" + UUID.randomUUID());
        Path store = cluster.launch.storeFolder("l1");
        String said = RecoverIT.bare(exit, with(passphrase, "extract", backup, "--target", target, "--store", store));
        if (exit == 0) {
            assertIsSource(target);
        }
        return said;
    }

    private void restoreAtHr(Path passphrase, UUID backup) throws Exception {
        Path target = cluster.folder.resolve("at-hr-" + UUID.randomUUID());
        JobView restore = cluster.ended(cluster.holdfast
                .startRestore(backup, "hr", target, "--passphrase-file", passphrase.toString())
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
        CliDriver.Result said = cluster.holdfast.execute(
                Stream.of(with(passphrase, args)).map(String::valueOf).toArray(String[]::new));
        assertThat(said.exit()).as(said.out() + said.err()).isEqualTo(exit);
        return said.out() + said.err();
    }

    private static Object[] with(Path passphrase, Object... args) {
        return Stream.concat(Stream.of(args), Stream.of("--passphrase-file", passphrase))
                .toArray();
    }
}
