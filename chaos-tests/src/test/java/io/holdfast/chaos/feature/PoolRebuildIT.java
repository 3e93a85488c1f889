package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The operator types only what {@code status} prints: for broken backups, and for a pool member that stays away. */
class PoolRebuildIT {
    private static final Pattern EXPIRE = Pattern.compile("holdfast (expire(?: [0-9a-f-]{36})+)");

    /** With an undo period, so that an expiry takes effect in a later round, as it does by default. */
    private static void impatient(ProgramLauncher launch, String node) throws IOException {
        Files.writeString(launch.programs().serverConfig(node), """
                collection:
                  graceSeconds: 2
                  everySeconds: 2
                  undeleteSeconds: 1
                  sessionSeconds: 10
                """, StandardOpenOption.APPEND);
    }

    @Test
    void aPoolRebuildsTheShareOfAMemberThatStaysAway() throws Exception {
        try (SmallCluster c = new SmallCluster(launch -> {
            impatient(launch, "l1");
            impatient(launch, "d1");
        })) {
            for (int n = 4; n <= 5; n++) {
                c.holdfast.addStorageNode("l" + n, c.local(44 + n), c.passphrase);
                impatient(c.launch, "l" + n);
                c.launch.startServer("l" + n);
            }
            brokenBackupsOfALoneStoreAreNamed(c);

            c.says(0, "device", "set", "backup-media", "--storages", "l1,l4,l5", "--rebuild-after", "10s");
            c.says(0, "storage", "pool", "--wait", "120");
            UUID kept = c.backup();
            TreeDigest tree = TreeDigest.of(c.source);
            c.awaitStatus(s -> s.unprotectedPieces() == 0);

            // One backup never reaches the other site, and a third of it is on l5.
            c.processes.kill(List.of("d1"));
            TreeMutator.writeRandom(c.source.resolve("unreplicated"), 40_000_000, 2);
            UUID stranded = c.backup();
            c.processes.kill(List.of("l5"));
            TreeDigest disk = TreeDigest.of(c.launch.storeFolder("l5").resolve("packs"));
            awaitNeed(c, "pool-member", "a storage of the other site does not answer");
            c.launch.startServer("d1");
            String blocked = awaitNeed(c, "pool-member", "the only copy");
            assertThat(c.says(0, "storage", "pool")).contains("steady", "holdfast expire " + stranded);

            type(c, blocked);
            awaitNeed(c, "pool-member", "was rebuilt");
            c.says(0, "storage", "pool", "--wait", "120");
            assertThat(c.holdfast.pools().getFirst().isSteadyWith(Set.of("l1", "l4")))
                    .isTrue();
            assertThat(c.says(0, "device", "show", "backup-media")).contains("l1,l4,l5");
            c.says(0, "verify");
            c.restoresTo(kept, tree, "rebuilt");

            c.launch.startServer("l5");
            awaitNeed(c, "pool-member", "is back");
            assertThat(c.holdfast.pools().getFirst().isSteadyWith(Set.of("l1", "l4")))
                    .isTrue();
            c.processes.kill(List.of("l5"));
            assertThat(TreeDigest.of(c.launch.storeFolder("l5").resolve("packs"))
                            .entries()
                            .keySet())
                    .containsAll(disk.entries().keySet());

            UUID oldStore =
                    FolderChunkStore.findIncarnation(c.launch.storeFolder("l5")).orElseThrow();
            Files.move(c.launch.storeFolder("l5"), c.folder.resolve("old-store"));
            // What --new-store does, which StorageLossIT passes to a real process.
            new NodeStoreBinding(NodeConfig.load(c.launch.programs().serverConfig("l5"))).unbindLost(oldStore);
            c.launch.startServer("l5");
            c.await(c.holdfast::pools, pools -> pools.getFirst().isSteadyWith(Set.of("l1", "l4", "l5")));
            c.awaitStatus(s -> need(s, "pool-member", "").isEmpty());
            c.restoresTo(kept, tree, "rejoined");
        }
    }

    @Test
    void aMemberWhoseDiskHasFailedIsEvictedWhileItsNodeRuns() throws Exception {
        try (SmallCluster c = new SmallCluster()) {
            c.holdfast.addStorageNode("l4", c.local(48), c.passphrase);
            c.launch.startServer("l4");
            c.says(0, "device", "set", "backup-media", "--storages", "l1,l4", "--rebuild-after", "10s");
            c.says(0, "storage", "pool", "--wait", "300");
            TreeMutator.writeRandom(c.source.resolve("spread"), 20_000_000, 3);
            UUID before = c.backup();
            TreeDigest tree = TreeDigest.of(c.source);
            c.awaitStatus(s -> s.unprotectedPieces() == 0);

            // Cut first, so that open files lose their data, too.
            for (Path pack : packs(c, "l4")) {
                Files.write(pack, new byte[0]);
            }
            Files.move(c.launch.storeFolder("l4"), c.folder.resolve("dead-disk"));
            TreeMutator.writeRandom(c.source.resolve("later"), 10_000_000, 4);
            UUID meanwhile = c.backup();

            awaitNeed(c, "pool-member", "was rebuilt");
            c.says(0, "storage", "pool", "--wait", "300");
            assertThat(c.holdfast.pools().getFirst().isSteadyWith(Set.of("l1"))).isTrue();
            c.processes.kill(List.of("l4", "d1"));
            c.restoresTo(before, tree, "before");
            c.restoresTo(meanwhile, TreeDigest.of(c.source), "meanwhile");
        }
    }

    /** Two backups share a chunk that rots at both sites. */
    private static void brokenBackupsOfALoneStoreAreNamed(SmallCluster c) throws Exception {
        Path file = c.source.resolve("rots");
        TreeMutator.writeRandom(file, 30_000_000, 1);
        List<String> broken = List.of(c.backup().toString(), c.backup().toString());
        Files.delete(file);
        c.awaitStatus(s -> s.unprotectedPieces() == 0);
        rotAtBothSites(c);
        assertThat(c.holdfast.execute("verify").exit()).isNotZero();

        String failure = awaitNeed(c, "deletion-fails", "holdfast expire");
        assertThat(failure).contains(broken).contains("client " + SmallCluster.CLIENT);
        assertThat(c.says(0, "gc", "status")).contains(broken);
        type(c, failure);
        c.awaitStatus(s ->
                need(s, "deletion-fails", "").isEmpty() && need(s, "damage", "").isEmpty());
    }

    private static void rotAtBothSites(SmallCluster c) throws IOException {
        String largest = "";
        for (Path pack : packs(c, "l1")) {
            String bytes = Files.readString(pack, StandardCharsets.ISO_8859_1);
            largest = bytes.length() > largest.length() ? bytes : largest;
        }
        String sought = largest.substring(largest.length() / 2, largest.length() / 2 + 16);
        for (String node : List.of("l1", "d1")) {
            int found = 0;
            for (Path pack : packs(c, node)) {
                int at = Files.readString(pack, StandardCharsets.ISO_8859_1).indexOf(sought);
                if (at >= 0) {
                    found++;
                    try (RandomAccessFile file = new RandomAccessFile(pack.toFile(), "rw")) {
                        file.seek(at);
                        file.write(~sought.charAt(0));
                    }
                }
            }
            assertThat(found).as("copies at %s", node).isOne();
        }
    }

    private static List<Path> packs(SmallCluster c, String node) throws IOException {
        List<Path> packs = new ArrayList<>();
        try (DirectoryStream<Path> all =
                Files.newDirectoryStream(c.launch.storeFolder(node).resolve("packs"), "*.pack")) {
            all.forEach(packs::add);
        }
        return packs;
    }

    private static Optional<String> need(StatusView status, String kind, String words) {
        return status.needs().stream()
                .filter(need -> need.kind().equals(kind) && need.what().contains(words))
                .map(StatusView.Need::what)
                .findFirst();
    }

    private static String awaitNeed(SmallCluster c, String kind, String words) throws Exception {
        return need(c.awaitStatus(s -> need(s, kind, words).isPresent()), kind, words)
                .orElseThrow();
    }

    private static void type(SmallCluster c, String message) {
        Matcher command = EXPIRE.matcher(message);
        assertThat(command.find()).as(message).isTrue();
        c.says(0, (command.group(1) + " --yes").split(" ", -1));
    }
}
