package io.holdfast.node.cli.selection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.cli.support.CliException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackupSelectionTest {
    private static BackupSelection choice(String path) {
        return choice(path, "NORMAL");
    }

    private static BackupSelection choice(String path, String state) {
        return choice(path, state, "/srv", "/srv/a\n/srv/b", 1);
    }

    private static BackupSelection choice(String path, String state, String root, String sources, long micros) {
        return new BackupSelection(
                new PieceView(
                        UUID.nameUUIDFromBytes((state + root).getBytes(StandardCharsets.UTF_8)),
                        new UUID(1, 2),
                        "db1",
                        root,
                        "files/full",
                        "ada",
                        new IdentifierView("h:1?READ?/a", null, null, List.of()),
                        Moment.of(micros),
                        null,
                        false,
                        1,
                        "main",
                        Protection.DR_PROTECTED,
                        null,
                        state,
                        List.of(),
                        Map.of("sources", sources)),
                path);
    }

    @Test
    void whatIsIncludedNarrowsWhatIsRestored() {
        assertThat(choice("a/x").resolveIncludes(List.of())).containsExactly("a/x");
        assertThat(choice("a/x").resolveIncludes(List.of("/srv/a/x/1", "a/x/2", "3")))
                .containsExactly("a/x/1", "a/x/2", "a/x/3");
        assertThat(choice("").resolveIncludes(List.of("a", "/srv/b"))).containsExactly("a", "b");
        for (String wrong : List.of("", "/srv/b/1", "/etc")) {
            assertThatThrownBy(() -> choice("a/x").resolveIncludes(List.of(wrong)))
                    .isInstanceOf(CliException.class);
        }
    }

    @Test
    void aPathIsFoundBelowItsSource() {
        assertThat(BackupSelection.relativize("/etc", "/etc/fstab")).contains("fstab");
        assertThat(BackupSelection.relativize("/", "/etc/fstab")).contains("etc/fstab");
        assertThat(BackupSelection.relativize("/etc", "/etc/")).contains("");
        assertThat(BackupSelection.relativize("/etc", "")).contains("");
        assertThat(BackupSelection.relativize("/", "/")).contains("");
        assertThat(BackupSelection.relativize("/etc", "/etcetera")).isEmpty();
        assertThat(BackupSelection.relativize("/etc", "/")).isEmpty();
    }

    @Test
    void aNewerBackupOfOneFolderIsNamedWhenItsParentIsRestored() {
        List<PieceView> backups = List.of(
                choice("", "NORMAL", "/srv/a", "/srv/a", 2).piece(), choice("").piece());

        assertThat(BackupSelection.newest("db1", backups.stream(), "/srv", null, Unclean.TAKE, _ -> {})
                        .warnings())
                .singleElement()
                .asString()
                .contains("skipped: it is only of /srv/a");
        assertThat(BackupSelection.newest("db1", backups.stream(), "/srv/b", null, Unclean.TAKE, _ -> {})
                        .warnings())
                .isEmpty();
    }

    @Test
    void whatSomebodyHasExpiredIsNotTheNewestBackup() {
        BackupSelection thiefs = choice("", "ENDING");
        BackupSelection good = choice("");

        BackupSelection older =
                BackupSelection.newest("db1", Stream.of(thiefs.piece(), good.piece()), "", null, Unclean.TAKE, _ -> {});
        assertThat(older.piece()).isEqualTo(good.piece());
        assertThat(older.warnings()).singleElement().asString().contains("skipped");
        assertThat(BackupSelection.newest(
                        "db1", Stream.of(good.piece(), thiefs.piece()), "", null, Unclean.TAKE, _ -> {}))
                .isEqualTo(good);
    }
}
