package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.fault.FaultAssumptions;
import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.chaos.fault.FileCorruptor;
import io.holdfast.chaos.fault.FillableDisk;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.StatusView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * The storage of a cluster of real processes runs full, and loses a bit. One cluster for all tests,
 * on addresses of its own, beside any drill; each test leaves it well.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class DamagedStorageIT {
    private static final String CLIENT = SmallCluster.CLIENT;
    private static final long STORE_BYTES = 500L << 20;

    private SmallCluster cluster;
    private @Nullable FillableDisk storeDisk;
    private String noDisk = "";
    private UUID goodPiece;
    private TreeDigest goodDigest;

    @BeforeAll
    void startACluster() throws Exception {
        cluster = new SmallCluster(this::limitTheStore, "l1", "d1");
        goodDigest = TreeDigest.of(cluster.source);
        JobView full = cluster.holdfast.backup(CLIENT, true);
        assertThat(full.state()).isEqualTo(JobView.State.COMPLETE);
        goodPiece = full.piece();
    }

    private void limitTheStore(ProgramLauncher launch) throws IOException {
        try {
            storeDisk = FillableDisk.mount(Files.createDirectories(launch.storeFolder("l1")), STORE_BYTES);
        } catch (FaultUnavailable e) {
            noDisk = String.valueOf(e.getMessage());
        }
    }

    @AfterAll
    void endIt() throws Exception {
        if (cluster != null) {
            cluster.processes.close();
        }
        if (storeDisk != null) {
            storeDisk.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    /** The cluster works: what was there can be restored, and a backup succeeds. */
    private void allIsWell(String name) throws Exception {
        cluster.awaitStatus(s -> s.role().equals("ACTIVE") && s.replication().equals("SYNC"));
        var _ = cluster.backup();
        cluster.restoresTo(goodPiece, goodDigest, name);
    }

    @Test
    @Order(1)
    void handlesAFullDiskAtTheStorage() throws Exception {
        FillableDisk disk = FaultAssumptions.orSkip(() -> {
            FillableDisk mounted = storeDisk;
            if (mounted == null) {
                throw new FaultUnavailable(noDisk);
            }
            return mounted;
        });
        disk.fill(60 << 20);
        TreeMutator.writeRandom(cluster.source.resolve("too-big.bin"), 120L << 20, 8);
        JobView job = cluster.ended(cluster.holdfast.startBackup(CLIENT).id());
        assertThat(job.state()).isEqualTo(JobView.State.FAILED);
        assertThat(job.message()).containsIgnoringCase("space");
        disk.free();
        allIsWell("after-full");
    }

    @Test
    @Order(2)
    void aRestoreThatMeetsFlippedBitsGoesOnWithTheOtherSitesChunks() throws Exception {
        cluster.awaitStatus(s -> s.replication().equals("SYNC"));
        cluster.await(() -> protection(goodPiece), p -> p == Protection.DR_PROTECTED);
        Path pack = packs("l1").getFirst();
        for (long at = 1_000; at < Files.size(pack); at += 500_000) {
            FileCorruptor.flipBit(pack, at, 4);
        }
        cluster.restoresTo(goodPiece, goodDigest, "from-a-damaged-pack");
        cluster.awaitStatus(s -> s.needs().stream().noneMatch(n -> n.kind().equals("damage")));
        allIsWell("after-flip");
        // Damage that no restore met would be found, and put back, while the next test looks for
        // its own.
        CliDriver.Result read = cluster.holdfast.execute("verify", "--heal");
        assertThat(read.exit()).as(read.err()).isZero();
    }

    @Test
    @Order(3)
    void aFlippedBitIsNotReplicatedAndIsNamed() throws Exception {
        cluster.processes.pause(List.of("d1"));
        UUID damaged;
        Path pack;
        long offset;
        try {
            // More than may be on its way to a site that reads nothing: that part would arrive
            // later.
            TreeMutator.writeRandom(cluster.source.resolve("not-at-dr-yet.bin"), 40L << 20, 9);
            JobView job = cluster.holdfast.backup(CLIENT, false);
            assertThat(job.protection()).isEqualTo(Protection.UNPROTECTED);
            damaged = job.piece();
            pack = packs("l1").getLast();
            // In the last chunks of the file, well before the manifest at the very end.
            offset = Files.size(pack) - (2L << 20);
            FileCorruptor.flipBit(pack, offset, 2);
        } finally {
            cluster.processes.resume(List.of("d1"));
        }
        cluster.awaitStatus(s -> isNamed(pack, s));
        assertThat(protection(damaged)).isEqualTo(Protection.UNPROTECTED);
        FileCorruptor.flipBit(pack, offset, 2);
        cluster.processes.kill(List.of("l1"));
        cluster.launch.startServer("l1");
        cluster.await(() -> protection(damaged), p -> p == Protection.DR_PROTECTED);
    }

    private static boolean isNamed(Path pack, StatusView status) {
        return status.needs().stream()
                .anyMatch(n -> n.subject().equals("store of site local")
                        && n.what().contains(pack.getFileName().toString()));
    }

    @Test
    @Order(4)
    void packsThatAreGoneAtDrComeBack() throws Exception {
        StatusView before = cluster.awaitStatus(s -> s.replication().equals("SYNC") && chunks(s, "dr") > 0);
        cluster.processes.kill(List.of("d1"));
        for (Path pack : packs("d1")) {
            Files.delete(pack);
            Files.deleteIfExists(Path.of(pack.toString().replace(".pack", ".idx")));
        }
        cluster.launch.startServer("d1");
        cluster.awaitStatus(s -> chunks(s, "dr") >= chunks(before, "dr"));
        cluster.await(() -> protection(goodPiece), p -> p == Protection.DR_PROTECTED);
    }

    private static long chunks(StatusView status, String site) {
        return status.stores().stream()
                .filter(s -> s.site().equals(site))
                .mapToLong(StatusView.Store::chunks)
                .sum();
    }

    /** A node that does not know the piece cannot call it protected. */
    private Protection protection(UUID piece) throws CommandFailed {
        return cluster.holdfast.pieces().stream()
                .filter(p -> p.piece().equals(piece))
                .findFirst()
                .map(PieceView::protection)
                .orElse(Protection.UNPROTECTED);
    }

    private List<Path> packs(String node) throws IOException {
        try (Stream<Path> all = Files.walk(cluster.launch.storeFolder(node).resolve("packs"))) {
            return all.filter(p -> p.toString().endsWith(".pack")).sorted().toList();
        }
    }
}
