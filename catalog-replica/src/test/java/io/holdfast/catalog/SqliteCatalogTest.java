package io.holdfast.catalog;

import static io.holdfast.catalog.SampleRows.FIRST;
import static io.holdfast.catalog.SampleRows.piece;
import static io.holdfast.catalog.SampleRows.row;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.DriverManager;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract on the embedded database, and what only an embedded one can meet. */
@Tag("slow")
final class SqliteCatalogTest extends CatalogContractTest {
    @TempDir
    Path folder;

    @Override
    CatalogDatabaseConfig config(int number) throws IOException {
        return CatalogDatabaseConfig.embedded(Files.createDirectories(folder.resolve("catalog-" + number)));
    }

    private CatalogDatabase guarded() throws IOException {
        CatalogDatabase open = CatalogDatabase.open(config(11));
        open.guardAgainstRollback(folder.resolve("mark"));
        return open;
    }

    @Test
    void aDatabaseThatHasGoneBackIsANewOneToTheOtherSite() throws Exception {
        Path file = folder.resolve("catalog-11/catalog.db");
        UUID original;
        try (CatalogDatabase open = guarded()) {
            original = open.incarnation();
            var _ = open.record(FIRST, row(1));
            var _ = open.apply(FIRST, SampleRows.ORIGIN, SampleRows.entries(1, 1), _ -> true);
        }
        byte[] dump = Files.readAllBytes(file);
        try (CatalogDatabase open = guarded()) {
            assertThat(open.incarnation()).isEqualTo(original);
            assertThat(open.status().applied()).isNotEmpty();
            var _ = open.record(FIRST, row(2));
        }

        Files.write(file, dump);

        UUID renewed;
        try (CatalogDatabase open = guarded()) {
            renewed = open.incarnation();
            assertThat(renewed).isNotEqualTo(original);
            assertThat(open.status().applied()).isEmpty();
            assertThat(open.get(piece(1))).isPresent();
        }
        try (CatalogDatabase open = guarded()) {
            assertThat(open.incarnation()).isEqualTo(renewed);
        }
    }

    @Test
    void aDatabaseThatGoesBackWhileOpenTakesNoWrite() throws Exception {
        CompletableFuture<String> broken = new CompletableFuture<>();
        try (CatalogDatabase open = guarded()) {
            open.onBroken(broken::complete);
            var _ = open.record(FIRST, row(1));
            try (var other = DriverManager.getConnection(config(11).jdbcUrl());
                    var statement = other.createStatement()) {
                statement.execute("UPDATE fence SET last_seq = 0");
            }
            assertThatThrownBy(() -> open.record(FIRST, row(2))).isInstanceOf(CatalogException.Unavailable.class);
            assertThat(broken).isCompleted();
        }
    }

    @Test
    void isOpenOnceOnly() throws Exception {
        assertThatThrownBy(() -> CatalogDatabase.open(config(0)))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("is open already");
        try (CatalogDatabase second = CatalogDatabase.open(config(7))) {
            assertThat(second.lastSeq()).isZero();
        }
        try (CatalogDatabase again = CatalogDatabase.open(config(7))) {
            assertThat(again.lastSeq()).isZero();
        }
    }

    @Test
    void closingWaitsForARunningTransactionAndLeavesNoConnection() throws Exception {
        CompletableFuture<Void> running = new CompletableFuture<>();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        CatalogDatabase busy = CatalogDatabase.open(config(9), new CatalogDatabase.TestHooks("", step -> {
            running.complete(null);
            resumed.join();
        }));
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            Future<Long> written = threads.submit(() -> busy.record(FIRST, row(1)));
            running.join();
            Future<?> closed = threads.submit(busy::close);
            try {
                assertThatThrownBy(() -> closed.get(1, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
            } finally {
                resumed.complete(null);
            }
            assertThat(written.get()).isOne();
        }
        // SQLite removes this file when the last connection is closed.
        assertThat(folder.resolve("catalog-9/catalog.db-wal")).doesNotExist();
        assertThatThrownBy(() -> busy.get(piece(1))).isInstanceOf(CatalogException.Unavailable.class);
    }

    @Test
    void aFullDiskRefusesTheRowAndKeepsTheOthers() throws Exception {
        int written = 0;
        List<String> broken = new CopyOnWriteArrayList<>();
        try (CatalogDatabase full =
                CatalogDatabase.open(config(8), new CatalogDatabase.TestHooks("&max_page_count=45", step -> {}))) {
            full.onBroken(broken::add);
            CatalogException refused = null;
            while (refused == null) {
                try {
                    full.record(FIRST, row(written + 1));
                    written++;
                } catch (CatalogException e) {
                    refused = e;
                }
            }
            assertThat(refused)
                    .isInstanceOf(CatalogException.Unavailable.class)
                    .hasStackTraceContaining("database or disk is full");
            assertThat(full.lastSeq()).isEqualTo(written);
            assertThat(full.get(piece(written))).isPresent();
            assertThat(broken).isEmpty();
        }
        assertThat(written).isPositive();
        try (CatalogDatabase roomy = CatalogDatabase.open(config(8))) {
            assertThat(roomy.get(piece(written + 1))).isEmpty();
            assertThat(roomy.record(FIRST, row(written + 1))).isEqualTo(written + 1);
        }
    }

    @Test
    void aDamagedFileIsNamedAndNotTouched() throws Exception {
        CatalogDatabaseConfig config = config(9);
        try (CatalogDatabase catalog = CatalogDatabase.open(config)) {
            catalog.record(FIRST, row(1));
        }
        try (FileChannel file = FileChannel.open(config.file(), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(new byte[100]), 0);
        }
        assertThatThrownBy(() -> CatalogDatabase.open(config))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(config.file().toString());
    }

    @Test
    void aDatabaseIsNamedWithoutTheParametersOfItsUrl() {
        assertThat(CatalogDatabaseConfig.of("jdbc:mariadb://db/rows?keyStorePassword=x", "ada", "y"))
                .hasToString("catalog database jdbc:mariadb://db/rows as ada");
    }

    @Test
    void damageFoundLaterIsReported() throws Exception {
        CatalogDatabaseConfig config = config(10);
        try (CatalogDatabase catalog = CatalogDatabase.open(config)) {
            for (int n = 1; n <= 300; n++) {
                catalog.record(FIRST, row(n));
            }
        }
        try (FileChannel file = FileChannel.open(config.file(), StandardOpenOption.WRITE)) {
            long size = file.size();
            for (long at = 40 * 4096; at < size; at += 4096) {
                file.write(ByteBuffer.wrap(new byte[64]), at);
            }
        }
        List<String> broken = new CopyOnWriteArrayList<>();
        try (CatalogDatabase catalog = CatalogDatabase.open(config)) {
            catalog.onBroken(broken::add);
            assertThatThrownBy(() -> {
                        for (int n = 1; n <= 300; n++) {
                            catalog.get(piece(n));
                        }
                    })
                    .isInstanceOf(CatalogException.Unavailable.class);
        }
        assertThat(broken).isNotEmpty();
    }
}
