package io.holdfast.catalog;

import static io.holdfast.catalog.SampleRows.FIRST;
import static io.holdfast.catalog.SampleRows.row;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.HistoryEvent;
import io.holdfast.catalog.proto.v1.HistoryRun;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.catalog.proto.v1.StoreFill;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract on MariaDB: a private server of the system's package. Where none is installed the run
 * is skipped, and says so; with HOLDFAST_REQUIRE_MARIADB=1 that is a failure.
 */
@Tag("slow")
@Tag("seldom")
final class MariaDbCatalogTest extends CatalogContractTest {
    @TempDir
    static Path folder;

    private static MariaDbServer server;
    private static int tests;
    private final int test = tests++;

    @BeforeAll
    static void start() throws Exception {
        if (MariaDbServer.installed().isEmpty()) {
            String reason =
                    "no mariadbd with mariadb-install-db on this machine (Debian: apt-get install" + " mariadb-server)";
            if ("1".equals(System.getenv("HOLDFAST_REQUIRE_MARIADB"))) {
                throw new AssertionError("HOLDFAST_REQUIRE_MARIADB=1, but " + reason);
            }
            Assumptions.abort(reason);
        }
        server = MariaDbServer.start(folder);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    CatalogDatabaseConfig config(int number) throws Exception {
        return server.database("catalog_" + test + "_" + number);
    }

    @Test
    void serverKilledBetweenCommitsKeepsWhatWasAcknowledged() throws Exception {
        long last = 0;
        try (CatalogDatabase catalog = CatalogDatabase.open(config(5))) {
            for (int n = 1; n <= 5; n++) {
                last = catalog.record(FIRST, row(n));
            }
            server.kill();
            assertThatThrownBy(() -> catalog.record(FIRST, row(6)))
                    .isInstanceOfAny(CatalogException.Unavailable.class, CatalogException.Unknown.class);
        } finally {
            server.start();
        }
        try (CatalogDatabase catalog = CatalogDatabase.open(config(5))) {
            assertThat(catalog.lastSeq()).isEqualTo(last);
            assertThat(catalog.record(FIRST, row(6))).isEqualTo(last + 1);
            assertThat(catalog.list(CatalogFilter.all(), Optional.empty(), 10).pieces())
                    .hasSize(6);
        }
    }

    @Test
    void aCatalogMovedThereAndBackKeepsEveryRow(@TempDir Path first, @TempDir Path last) throws Exception {
        CatalogDatabaseConfig start = CatalogDatabaseConfig.embedded(first);
        CatalogDatabaseConfig there = config(6);
        CatalogDatabaseConfig back = CatalogDatabaseConfig.embedded(last);
        UUID identity;
        try (CatalogDatabase catalog = CatalogDatabase.open(start)) {
            identity = catalog.incarnation();
            catalog.record(FIRST, row(1));
            catalog.forget(SampleRows.SECOND, SampleRows.piece(1), "ended ");
            catalog.apply(
                    SampleRows.SECOND,
                    SampleRows.ORIGIN,
                    SampleRows.entries(1, 3),
                    id -> !id.equals(SampleRows.header(2)));
            catalog.rebuildFrom(SampleRows.SECOND, IntStream.range(10, 410).mapToObj(SampleRows::row));
            catalog.addHistory(
                    SampleRows.SECOND,
                    AddHistoryRequest.newBuilder()
                            .addEvents(HistoryEvent.newBuilder()
                                    .setId(SampleRows.CLIENT.toString())
                                    .setKind("rpo")
                                    .setBody("{}"))
                            .addRuns(run(1, HistoryRun.Outcome.GOOD))
                            .addFills(StoreFill.newBuilder().setStore("a:1").setMicros(SampleRows.START))
                            .build());
            assertThat(tables(catalog)).containsExactlyInAnyOrderElementsOf(CatalogDatabaseCopier.TABLES);
        }
        List<Object> all = everything(start);

        assertThatThrownBy(() -> CatalogDatabaseCopier.move(start, there, _ -> {}, () -> {
                    throw new IOException("broke off");
                }))
                .hasMessage("broke off");
        assertThat(CatalogDatabaseCopier.move(start, there, _ -> {}, () -> {}))
                .containsEntry("piece_optional", 1206L)
                .doesNotContainValue(0L);
        assertThat(everything(there)).isEqualTo(all);
        assertThat(everything(start)).as("the old one has another identity").doesNotContain(identity);

        assertThatThrownBy(() -> CatalogDatabaseCopier.move(there, there, _ -> {}, () -> {}))
                .hasMessageContaining("already");
        assertThatThrownBy(() -> CatalogDatabaseCopier.move(there, start, _ -> {}, () -> {}))
                .hasMessageContaining("Name an empty database");
        CatalogDatabaseCopier.move(there, back, _ -> {}, () -> {});
        assertThat(everything(back)).isEqualTo(all);
    }

    private static List<String> tables(CatalogDatabase sqlite) throws Exception {
        List<String> names = new ArrayList<>();
        try (Connection connection = sqlite.connection();
                Statement query = connection.createStatement();
                ResultSet found = query.executeQuery(
                        "SELECT name FROM sqlite_master WHERE type = 'table' AND name <> 'catalog_schema_history'")) {
            while (found.next()) {
                names.add(found.getString(1));
            }
        }
        return names;
    }

    private static List<Object> everything(CatalogDatabaseConfig config) throws Exception {
        try (CatalogDatabase catalog = CatalogDatabase.open(config)) {
            CatalogStatus status = catalog.status();
            return List.of(
                    status.database(),
                    status.lastSeq(),
                    status.maxEpoch(),
                    status.applied(),
                    status.aside(),
                    catalog.readHistory(
                            ReadHistoryRequest.newBuilder().setDigests(true).build()),
                    catalog.readOutbox(0, 1000),
                    catalog.list(CatalogFilter.all().withForgotten(), Optional.empty(), 1000));
        }
    }

    @Test
    void serverThatDoesNotFsyncAtCommitIsRefused(@TempDir Path other) throws Exception {
        try (MariaDbServer lax = MariaDbServer.start(other, "--innodb-flush-log-at-trx-commit=2")) {
            CatalogDatabaseConfig config = lax.database("catalog");
            assertThatThrownBy(() -> CatalogDatabase.open(config))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("innodb_flush_log_at_trx_commit is 2");
        }
    }

    @Test
    void unreachableServerIsNamedWithoutItsPassword() {
        CatalogDatabaseConfig config = new CatalogDatabaseConfig(
                "jdbc:mariadb://127.0.0.1:1/catalog", "root", "secret-password", 2, java.time.Duration.ofSeconds(1));
        assertThatThrownBy(() -> CatalogDatabase.open(config))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("127.0.0.1:1")
                .satisfies(e -> assertThat(List.of(e.getMessage()).toString()).doesNotContain("secret-password"));
    }
}
