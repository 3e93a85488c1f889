package io.holdfast.reader;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BackupNamespaceTest {
    static PieceView backup(int second, String source, String type) {
        return backup(second, source, type, Map.of());
    }

    private static PieceView backup(int second, String source, String type, Map<String, String> fields) {
        return new PieceView(
                new UUID(1, second),
                new UUID(2, 2),
                "db1",
                source,
                type,
                "ada",
                new IdentifierView("h:1?READ?/a", null, null, List.of()),
                Moment.of(second * 1_000_000L),
                null,
                false,
                1,
                "main",
                Protection.DR_PROTECTED,
                null,
                "NORMAL",
                List.of(),
                fields);
    }

    @Test
    void withoutAWholeBackupLatestIsTheNewestOfAllSources() throws IOException {
        Map<String, String> lacking = Map.of("lacks", "/srv/a");
        BackupNamespace mount = new BackupNamespace(
                List.of(
                        backup(3, "/srv", "files/full", Map.of("partial", "true")),
                        backup(2, "/srv", "files/full", lacking),
                        backup(1, "/srv", "files/full", lacking)),
                _ -> false,
                Instant.EPOCH,
                _ -> {
                    throw new IOException("nothing is opened");
                });

        assertThat(mount.lookup("/db1/latest"))
                .isEqualTo(new BackupNamespace.Link(Instant.ofEpochSecond(2), "1970-01-01T00:00:02Z"));
    }

    @Test
    void thereIsNoLatestWhileDamageMayHideANewerBackup() throws IOException {
        BackupNamespace mount =
                new BackupNamespace(List.of(backup(1, "/srv", "files/full")), _ -> true, Instant.EPOCH, _ -> {
                    throw new IOException("nothing is opened");
                });

        assertThat(mount.list("/db1")).toIterable().containsExactly("1970-01-01T00:00:01Z");
    }

    @Test
    void latestIsNotShippedWal() throws IOException {
        BackupNamespace mount = new BackupNamespace(
                List.of(backup(2, "pgwal://main", "pgwal/log"), backup(1, "/srv", "files/full")),
                _ -> false,
                Instant.EPOCH,
                _ -> {
                    throw new IOException("nothing is opened");
                });

        assertThat(mount.lookup("/db1/latest"))
                .isEqualTo(new BackupNamespace.Link(Instant.ofEpochSecond(1), "1970-01-01T00:00:01Z"));
        assertThat(mount.list("/db1/1970-01-01T00:00:02Z")).toIterable().containsExactly("pgwal:");
    }
}
