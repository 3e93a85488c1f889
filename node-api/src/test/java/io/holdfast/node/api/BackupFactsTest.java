package io.holdfast.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BackupFactsTest {
    private static Optional<String> gaps(String unconfirmed, String lacks) {
        return new BackupFacts(
                        "/", "mixed/full", 1, "NORMAL", Map.of(BackupFacts.UNCONFIRMED, unconfirmed, "lacks", lacks))
                .folderGaps();
    }

    @Test
    void aFolderWithoutItsCurrentFilesIsNamed() {
        assertThat(gaps("/data\n/media/a", "")).contains("is unconfirmed for /data, /media/a");
        assertThat(gaps("/", "/srv")).contains("is unconfirmed for /, and lacks /srv");
    }

    @Test
    void databasesAndGuestsAreNoFolders() {
        assertThat(gaps("postgres://shop", "libvirt://db01")).isEmpty();
    }
}
