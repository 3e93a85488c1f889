package io.holdfast.node.vaults;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.folder.VaultBackup;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Sha256;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class VaultRetentionTest {
    private static final Instant START = Instant.parse("2027-01-01T22:00:00Z");

    private final List<VaultBackup> listed = new ArrayList<>();
    private final Map<ChunkId, VaultBackup> kept = new HashMap<>();
    private final Set<UUID> held = new HashSet<>();
    private Instant now = START;
    private int count;

    private VaultBackup backUp(String series) {
        byte[] id = Sha256.of("backup " + ++count);
        listed.add(new VaultBackup(ChunkId.of(id), new UUID(0, count), new UUID(1, 1), series, now, Instant.EPOCH));
        return listed.getLast();
    }

    private List<VaultBackup> due(String keep) {
        return VaultRetention.due(
                Retention.parse(keep), listed, kept.values(), backup -> held.contains(backup.id()), now);
    }

    /** The cluster keeps three backups, and the vault deletes what has passed its date. */
    private void runNights(int nights, String keep, boolean backsUp) {
        for (int night = 0; night < nights; night++) {
            if (backsUp) {
                var _ = backUp("files");
                listed.subList(0, Math.max(0, listed.size() - 3)).clear();
            }
            due(keep).forEach(backup -> kept.put(backup.header(), backup));
            assertThat(due(keep)).isEmpty();
            kept.values().removeIf(backup -> backup.until().isBefore(now));
            now = now.plus(Duration.ofDays(1));
        }
    }

    private List<String> keptDays() {
        return kept.values().stream()
                .map(backup -> backup.time().toString().substring(0, 10))
                .sorted()
                .toList();
    }

    @Test
    void keepsTheDurationAndTheFirstBackupOfEachMonth() {
        runNights(500, "P35D, monthly 12", true);
        assertThat(keptDays())
                .hasSize(11 + 36)
                .startsWith("2027-06-01", "2027-07-01")
                .containsSequence("2028-03-01", "2028-04-01", "2028-04-09")
                .endsWith("2028-05-14");
    }

    @Test
    void aShorterRetentionMovesNoDateAndALongerOneMovesAll() {
        runNights(10, "P35D", true);
        assertThat(due("P1D")).isEmpty();
        assertThat(due("P60D"))
                .hasSize(10)
                .allMatch(backup -> backup.until().isAfter(backup.time().plus(Duration.ofDays(60))));
    }

    @Test
    void theNewestStayWhileTheClusterListsTheirSeries() {
        runNights(5, "P7D, last 2", true);
        runNights(100, "P7D, last 2", false);
        assertThat(keptDays()).containsExactly("2027-01-04", "2027-01-05");
        listed.clear();
        runNights(9, "P7D, last 2", false);
        assertThat(kept).isEmpty();
    }

    @Test
    void aHoldAndForeverAreRenewed() {
        runNights(1, "P2D", true);
        held.add(listed.getFirst().id());
        runNights(50, "P2D", true);
        assertThat(keptDays()).hasSize(4).startsWith("2027-01-01");
        runNights(800, "forever", false);
        assertThat(kept).hasSize(4);
    }

    @Test
    void aNewDiskGetsOnlyWhatItWouldKeepAndEachSeriesHasItsOwnMonth() {
        VaultBackup suspect = backUp("files unclean");
        List<VaultBackup> clean = new ArrayList<>();
        for (int day = 0; day < 5; day++) {
            now = now.plus(Duration.ofDays(1));
            clean.add(backUp("files"));
        }
        assertThat(due("monthly 2"))
                .extracting(VaultBackup::id)
                .containsExactly(clean.getLast().id(), clean.getFirst().id(), suspect.id());
    }
}
