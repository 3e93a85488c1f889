package io.holdfast.node.cli.selection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupMark;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.reader.MountLinks;
import io.holdfast.standard.FileChanges;
import io.holdfast.web.model.RestorePointChoices;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The command, a mount and the pages choose the same backup, and give it the same label. */
class DefaultBackupTest {
    private static final Instant NOW = Instant.now();

    @ParameterizedTest
    @CsvSource({
        // newest first, default, last clean, label of the newest
        "good good, 0, 0, good",
        "future good, 1, 1, good",
        "future, 0, 0, good",
        "wal wal wal wal wal good, 5, 5, good",
        "EXPIRED LOST ENDING good, 3, 3, good",
        "lacks partial good, 2, 2, incomplete",
        "partial lacks, 1, 1, incomplete",
        "leftOut good, 0, 0, incomplete",
        "unconfirmed unconfirmed unconfirmed lacks, 3, 3, unconfirmed",
        "suspect bad good, 0, 2, suspect",
        "bad unchecked, 0, 1, bad",
        "unchecked good, 0, 1, not checked"
    })
    void everyFrontEndChoosesAlike(String kinds, int chosen, int clean, String label) throws Exception {
        List<PieceView> backups = backups(kinds);

        assertThat(BackupSelection.newest("db1", backups.stream(), "", null, Unclean.TAKE, _ -> {})
                        .piece())
                .isEqualTo(backups.get(chosen));
        assertThat(MountLinks.time(backups, NOW, "/db1/latest"))
                .isEqualTo(backups.get(chosen).backupTime());
        assertThat(page(backups, Unclean.REFUSE).preselected())
                .contains(backups.get(backups.get(chosen).facts().isClean() ? chosen : clean));
        assertThat(page(backups, Unclean.SKIP).preselected()).contains(backups.get(clean));
        assertThat(RestorePointChoices.label(backups.getFirst())).endsWith(", " + label);
    }

    @Test
    void anUnconfirmedBackupIsNoDefaultEvenIfItIsTheOnlyOne() {
        List<String> notes = new ArrayList<>();

        assertThatThrownBy(() -> BackupSelection.newest(
                        "db1", backups("unconfirmed").stream(), "/srv/a", null, Unclean.TAKE, notes::add))
                .isInstanceOf(ApiException.class);
        assertThat(notes).singleElement().asString().contains("unconfirmed", "name its id");
    }

    @Test
    void aMountLinksTheLastCleanBackup() throws Exception {
        List<PieceView> backups = backups("suspect good");

        assertThat(MountLinks.time(backups, NOW, "/db1/last-clean"))
                .isEqualTo(backups.get(1).backupTime());
    }

    private static RestorePointChoices page(List<PieceView> backups, Unclean unclean) {
        return RestorePointChoices.fetch(
                filter -> new CatalogApi.PieceList(
                        backups.stream()
                                .filter(backup -> filter.until() == null
                                        || backup.backupTime().micros() <= filter.until())
                                .limit(filter.limit())
                                .toList(),
                        List.of()),
                new Requests.PieceFilter("db1", 2),
                "",
                unclean,
                NOW);
    }

    private static List<PieceView> backups(String kinds) {
        List<PieceView> backups = new ArrayList<>();
        for (String kind : kinds.split(" ", -1)) {
            Map<String, String> fields =
                    new HashMap<>(Map.of(FileChanges.FIELD, new FileChanges(0, 0, 0, 0, 0, false).text()));
            switch (kind) {
                case "lacks", "unconfirmed" -> fields.put(kind, "/srv");
                case "partial", "leftOut" -> fields.put(kind, "1");
                case "suspect", "bad" -> fields.put(BackupMark.FIELD, kind);
                case "unchecked" -> fields.clear();
                default -> {}
            }
            boolean wal = kind.equals("wal");
            backups.add(new PieceView(
                    new UUID(1, backups.size()),
                    new UUID(2, 2),
                    "db1",
                    wal ? "pgwal://main" : "/srv",
                    wal ? "pgwal/log" : "files/full",
                    "ada",
                    new IdentifierView("h:1?READ?/a", null, null, List.of()),
                    Moment.at(NOW.plus(Duration.ofDays(kind.equals("future") ? 400 : -backups.size()))),
                    null,
                    false,
                    1,
                    "main",
                    Protection.DR_PROTECTED,
                    null,
                    kind.matches("[A-Z]+") ? kind : "NORMAL",
                    List.of(),
                    fields));
        }
        return backups;
    }
}
