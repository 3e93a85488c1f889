package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.PolicyResource;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What an administrator changes later: a rate for the link, a lock until expiry, a client's name. With a pool. */
class SecondMonthIT {
    private static final String OLD = SmallCluster.CLIENT;
    private static final long RATE = 100_000;

    private SmallCluster c;

    @Test
    void aLimitALockAndANewNameHoldThroughSwitchoverAndFailover() throws Exception {
        try (SmallCluster started = new SmallCluster()) {
            c = started;
            TreeDigest digest = TreeDigest.of(c.source);
            c.holdfast.addStorageNode("l4", c.local(48), c.passphrase);
            c.launch.startServer("l4");
            c.await(
                    () -> c.holdfast.execute("device", "set", "backup-media", "--storages", "l1,l4", "--yes"),
                    said -> said.exit() == 0);
            c.await(c.holdfast::pools, pools -> pools.stream().anyMatch(pool -> pool.isSteadyWith(Set.of("l1", "l4"))));

            UUID first = aPoolKeepsToTheRate();
            UUID unlocked = aSwitchoverDoesNot();
            UUID monthly = lockUntilExpiry();
            rename(first, unlocked);

            c.awaitStatus(s -> s.level() == Level.PROTECTED && s.unprotectedPieces() == 0);
            c.processes.kill(List.of("l1", "l4", "agent-crit-local"));
            c.await(c.holdfast::failover, _ -> true);
            restores(first, digest, "at-dr");
            assertThat(lock(backUpUnchanged())).isEqualTo(Duration.ofDays(1));
            assertThat(c.holdfast.pieces()).extracting(PieceView::clientName).containsOnly("orders");
            assertThat(refused("expire", monthly.toString(), "--yes")).contains("locked until");
            assertThat(c.says(0, "retention", "show", "--pieces")
                            .lines()
                            .filter(line -> line.contains(monthly.toString())))
                    .isNotEmpty()
                    .allMatch(line -> line.contains("; locked until"));
            assertThat(c.says(0, "hold", "list")).contains("orders");
            oldNameIsRefused();
            assertThat(c.holdfast.status().link().limit()).isEqualTo(RATE);
        }
    }

    private UUID aPoolKeepsToTheRate() throws Exception {
        c.says(
                0,
                "link",
                "set",
                "dr",
                "--rate",
                "400Mbit",
                "--office-rate",
                "100kB",
                "--office-hours",
                "00:00-00:00",
                "--office-days",
                "mon-sun");
        // From before the first byte, so that neither a slow machine nor a late report can shorten
        // it.
        long began = System.nanoTime();
        UUID piece = c.backup();
        c.awaitStatus(s -> s.link().caughtUpAt() != null);
        assertThat(c.holdfast.execute("status").out())
                .contains("Link to dr, limited to 100", "in office hours: up to", "will have caught up at about");

        long backlog = c.holdfast.status().link().backlogBytes();
        c.awaitStatus(s -> s.link().backlogBytes() != null && s.link().backlogBytes() < backlog - 10 * RATE);
        assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(7));
        return piece;
    }

    private UUID aSwitchoverDoesNot() throws Exception {
        // Ten minutes at the rate.
        TreeMutator.writeRandom(c.source.resolve("large"), 600 * RATE, 7);
        UUID piece = c.backup();
        c.holdfast.switchover("dr");
        c.await(() -> c.holdfast.execute("switchover", "--to", "local", "--yes"), said -> said.exit() == 0);
        c.awaitStatus(s -> Long.valueOf(0).equals(s.link().backlogBytes()));
        return piece;
    }

    private UUID lockUntilExpiry() throws Exception {
        c.says(
                0,
                "policy",
                "set",
                "keep-35-days",
                "--retention",
                "P35D, monthly 12",
                "--lock",
                "until-expiry",
                "--quota",
                "500GB",
                "--yes");
        UUID monthly = c.backup();
        assertThat(lock(monthly)).isBetween(Duration.ofDays(334), Duration.ofDays(367));
        c.says(0, "policy", "set", "keep-35-days", "--retention", "P1D", "--yes");
        assertThat(refused("policy", "set", "keep-35-days", "--lock", "", "--yes"))
                .contains("locked until expiry");
        return monthly;
    }

    private void rename(UUID first, UUID unlocked) throws Exception {
        Path file = Files.writeString(c.folder.resolve("before.yaml"), c.says(0, "export"));

        assertThat(c.holdfast.execute("client", "rename", OLD, "a/b").err()).contains("not a valid client name");
        assertThat(c.says(0, "client", "rename", OLD, "db")).contains("is now db");
        assertThat(c.says(0, "expire", unlocked.toString(), "--client", "db", "--yes"))
                .contains(unlocked.toString());
        c.says(0, "hold", "add", "--client", "db", "--reason", "case 4711");
        c.says(0, "client", "rename", "db", "orders");

        assertThat(c.says(0, "backups", "--client", "orders", "--json")).contains(first.toString(), "formerClientName");
        assertThat(c.says(0, "retention", "show", "--pieces"))
                .contains("orders", "legal hold")
                .doesNotContain(OLD);
        assertThat(c.says(0, "ls", "orders")).contains("large");
        backUpUnchanged();
        assertThat(refused("expire", first.toString(), "--yes")).contains("hold");
        oldNameIsRefused();
        CliDriver.Result applied = c.holdfast.execute("apply", "-f", file.toString(), "--yes");
        assertThat(applied.out() + applied.err()).contains("earlier name of client 'orders'");
    }

    private void oldNameIsRefused() {
        assertThat(refused(
                        "client",
                        "add",
                        OLD,
                        "--source",
                        "/srv",
                        "--address",
                        c.local(23) + ":3456",
                        "--passphrase-file",
                        c.passphrase.toString()))
                .contains("earlier name of client 'orders'");
    }

    private UUID backUpUnchanged() throws Exception {
        long before = stored();
        JobView job = c.holdfast.backup("orders", true);
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        assertThat(stored() - before).isLessThan(1_000_000);
        return job.piece();
    }

    private long stored() throws Exception {
        StatusView status = c.holdfast.status();
        return status.stores().stream()
                .filter(store -> store.site().equals(status.activeSite()))
                .mapToLong(StatusView.Store::packBytes)
                .sum();
    }

    private void restores(UUID piece, TreeDigest expected, String folder) throws Exception {
        Path target = c.folder.resolve(folder);
        JobView job = c.ended(c.holdfast.startRestore(piece, "orders", target).id());
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        assertThat(new TreeComparer(0, 0)
                        .compare(expected, TreeDigest.of(target))
                        .differences())
                .isEmpty();
    }

    private Duration lock(UUID piece) throws Exception {
        return PolicyResource.lock(c.holdfast.pieces().stream()
                .filter(p -> p.piece().equals(piece))
                .findFirst()
                .orElseThrow()
                .optional());
    }

    private String refused(String... command) {
        CliDriver.Result said = c.holdfast.execute(command);
        assertThat(said.exit()).as(said.out()).isNotZero();
        return said.err();
    }
}
