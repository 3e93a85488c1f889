package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which backups a stand-in must match before it enters service for {@code /srv}. */
class ConfirmedBackupsTest {
    private static final Map<String, Map<String, String>> FIELDS = Map.of(
            "original", Map.of(BackupFacts.MACHINE, "a"),
            "shrunk", Map.of(BackupFacts.MACHINE, "a", "lacks", "/srv"),
            "stand-in", Map.of(BackupFacts.MACHINE, "b", BackupFacts.STAND_IN, "true"),
            "import", Map.of(CatalogRecord.IMPORTED, "tar", "epoch", "2.dr"));

    @ParameterizedTest
    @CsvSource({
        // the backups from number 0 on; the baselines, with their numbers
        "original:/etc stand-in:/srv, ''",
        "original:/srv original:/ stand-in:/srv, /srv@1",
        "original:/srv import:/srv, /srv@1",
        "original:/srv/b stand-in:/srv/restored, /srv/b@0",
        "original:/srv/a original:/srv original:/srv/b, /srv@1 /srv/b@2",
        "original:/srv/a original:/srv/b, /srv/a@0 /srv/b@1",
        "original:/srv shrunk:/srv, /srv@0",
        "shrunk:/srv, /srv@0"
    })
    void eachFolderCountsWithItsLastConfirmedBackup(String backups, String expected) {
        TestCluster cluster = TestCluster.create();
        cluster.apply(MachinesInService.of(cluster.state(), TestCluster.CRIT)
                .withMachineInService(List.of("/srv/restored"), Site.DR, 0, _ -> 0)
                .toCommand());
        List<CatalogRow> rows = new ArrayList<>();
        for (String backup : backups.split(" ", -1)) {
            String[] words = backup.split(":", -1);
            rows.add(row(rows.size(), words[1], FIELDS.get(words[0])));
        }

        assertThat(new ConfirmedBackups(cluster.state(), TestCluster.CRIT, rows.stream())
                        .otherMachineBaselines("/srv", Site.DR).stream()
                                .map(last -> last.path() + "@" + last.facts().timeMicros())
                                .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    private static CatalogRow row(int number, String source, Map<String, String> fields) {
        return new CatalogRow(
                new CatalogRecord(
                        TestCluster.pieceId(number),
                        TestCluster.CRIT,
                        "crit",
                        source,
                        "files/full",
                        "ada",
                        "s1:1?READ?/x",
                        number,
                        Long.MAX_VALUE,
                        0,
                        "main",
                        fields),
                TestCluster.chunkId(number));
    }
}
