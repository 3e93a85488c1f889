package io.holdfast.node.cli.browse;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.BackupFacts;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RescueCommandTest {
    private static Optional<String> gaps(String unconfirmed, String lacks) {
        return RescueCommand.gapsOf(
                new BackupFacts(
                        "/",
                        "mixed/full",
                        1,
                        "NORMAL",
                        Map.of(BackupFacts.UNCONFIRMED, unconfirmed, "lacks", lacks)));
    }

    @Test
    void aFolderWithoutItsCurrentFilesIsNamed() {
        assertThat(gaps("/data\n/media/a", "")).contains("is unconfirmed for /data, /media/a");
        assertThat(gaps("/", "/srv")).contains("is unconfirmed for /, and lacks /srv");
    }

    @Test
    void databasesAndGuestsAreNoPartOfARescue() {
        assertThat(gaps("postgres://shop", "libvirt://db01")).isEmpty();
    }
}
