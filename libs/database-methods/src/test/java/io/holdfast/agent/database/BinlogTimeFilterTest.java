package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * With logs that MariaDB 10.11 has written; {@code mariadb-binlog} shows them. In {@code xa}, databases a and b share one XA
 * transaction, and each has one that is rolled back; {@code packed} has compressed statements, and no checksums.
 */
class BinlogTimeFilterTest {
    private static final Instant NEVER = Instant.parse("2100-01-01T00:00:00Z");

    /** Of the last XA transaction of a: where its second half begins, and where that ends. */
    private static final int COMMIT_FROM = 3915;

    private static final int COMMIT_TO = 4042;

    private final List<String> warnings = new ArrayList<>();

    private static byte[] log(String name) throws IOException {
        return Files.readAllBytes(Path.of("src/test/resources/binlogs", name));
    }

    /** For each transaction that is played, the databases of its tables and statements, and a mark for all that is of XA. */
    private List<String> played(byte[] log, String database, long start) throws IOException {
        InputStream in = new BinlogTimeFilter(database, NEVER, warnings::add)
                .scan("bin.1", new ByteArrayInputStream(log), start)
                .filter(new ByteArrayInputStream(log));
        in.skipNBytes(4);
        List<String> played = new ArrayList<>();
        for (var next = BinlogEventHead.read(in); next.isPresent(); next = BinlogEventHead.read(in)) {
            BinlogEventHead event = next.get();
            if (event.beginsTransaction()) {
                played.add("");
            }
            boolean xa =
                    event.beginsXa() || event.isXaPrepare() || event.statement().startsWith("XA");
            if (!played.isEmpty()) {
                played.add(played.removeLast() + (xa ? "XA" : event.database()));
            }
        }
        return played;
    }

    @Test
    void onlyWhatADatabaseHasCommittedIsPlayedAndNeverAsXa() throws IOException {
        assertThat(played(log("xa"), "b", 0)).containsExactly("ab", "baba");
        assertThat(played(log("xa"), "c", 0)).isEmpty();
        assertThat(warnings).isEmpty();
    }

    @Test
    void whatWasPreparedBeforeTheDumpCountsWhenItIsCommittedAfterIt() throws IOException {
        assertThat(played(log("xa"), "a", COMMIT_FROM)).containsExactly("a");
        assertThat(played(log("xa"), "a", COMMIT_TO)).isEmpty();
        assertThat(played(Arrays.copyOf(log("xa"), COMMIT_FROM), "a", COMMIT_FROM))
                .isEmpty();
    }

    @Test
    void packedStatementsAreRead() throws IOException {
        assertThat(played(log("packed"), "a", 0)).containsExactly("a", "a");
        assertThat(warnings).singleElement().asString().endsWith("truncate table a.c");
    }

    @Test
    void aLogMayBreakOffOnlyWhereItsServerHasNotClosedIt() throws IOException {
        byte[] cut = Arrays.copyOf(log("xa"), COMMIT_TO - 1);
        assertThatThrownBy(() -> played(cut, "a", COMMIT_FROM)).hasMessageContaining("damaged");

        cut[4 + 17] |= 1;
        assertThat(played(cut, "a", COMMIT_FROM)).isEmpty();
    }

    private static byte[] kept(byte[] log, String database) throws IOException {
        return new BinlogDatabaseFilter(new BinlogDatabaseMatcher(database), new ByteArrayInputStream(log))
                .filter(new ByteArrayInputStream(log))
                .readAllBytes();
    }

    @Test
    void whatABackupKeepsPlaysLikeTheWholeLog() throws IOException {
        for (String name : List.of("xa", "packed")) {
            byte[] whole = log(name);
            whole[4 + 17] |= 1;
            for (int end = whole.length; end > 300; end -= 97) {
                for (String database : List.of("a", "b", "c")) {
                    for (int start : List.of(0, COMMIT_FROM)) {
                        byte[] log = Arrays.copyOf(whole, end);
                        assertThat(playedAndWarned(kept(log, database), database, start))
                                .isEqualTo(playedAndWarned(log, database, start));
                    }
                }
            }
        }
    }

    private List<String> playedAndWarned(byte[] log, String database, long start) throws IOException {
        warnings.clear();
        List<String> all = played(log, database, start);
        // The decoder skips other databases' tables.
        all.replaceAll(names -> names.replaceAll("[a-c&&[^" + database + "]]", ""));
        all.addAll(warnings);
        return all;
    }

    @Test
    void aBackupKeepsNoTableOfAnotherDatabase() throws IOException {
        byte[] kept = kept(log("xa"), "c");
        assertThat(kept).hasSameSizeAs(log("xa"));
        assertThat(played(kept, "a", 0)).isEmpty();
        assertThat(played(kept, "b", 0)).isEmpty();
        assertThat(played(kept(log("xa"), "b"), "b", 0)).containsExactly("b", "baba");
    }
}
