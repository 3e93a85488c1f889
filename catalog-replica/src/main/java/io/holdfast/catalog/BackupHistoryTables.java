package io.holdfast.catalog;

import io.holdfast.catalog.proto.v1.AddHistoryReply;
import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.ClientPieces;
import io.holdfast.catalog.proto.v1.HistoryEvent;
import io.holdfast.catalog.proto.v1.HistoryRun;
import io.holdfast.catalog.proto.v1.HistorySum;
import io.holdfast.catalog.proto.v1.ReadHistoryReply;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.catalog.proto.v1.StoreFill;
import io.holdfast.common.Uuids;
import io.micronaut.data.jdbc.runtime.JdbcOperations;
import java.nio.ByteBuffer;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The tables {@code history_*}, in SQL that both databases understand. Callers provide the transaction. */
final class BackupHistoryTables {
    /** Caps the values of one run, because agents report them and sums must not overflow. */
    private static final long MAX_RUN_VALUE = 1L << 47;

    /** Ten years of 190 plans that are tested weekly. A bound by age would let one wrong clock delete all. */
    private static final int MAX_EVENTS = 100_000;

    /** A page of events ends with the one that exceeds this. */
    private static final int EVENT_PAGE_CHARS = 200_000;

    private static final String SUM_COLUMNS =
            "SUM(outcome BETWEEN 3 AND 6), SUM(outcome IN (5, 6)), SUM(outcome IN (3, 5)), SUM(outcome = 2),"
                    + " SUM(outcome = 0), SUM(outcome = 1), SUM(stored_bytes)";

    private static final String PIECE_COUNTS_SQL = """
            SELECT c.client_id, c.pieces, n.piece_id, n.backup_time, n.size_bytes, c.bytes
            FROM (SELECT client_id, COUNT(*) AS pieces, SUM(size_bytes * 1.0) AS bytes FROM piece p
              WHERE @ AND NOT EXISTS (SELECT 1 FROM piece_tombstone t WHERE t.piece_id = p.piece_id) GROUP BY client_id) c
            JOIN piece n ON n.piece_id = (
                SELECT p.piece_id FROM piece p WHERE p.client_id = c.client_id
                AND NOT EXISTS (SELECT 1 FROM piece_tombstone t WHERE t.piece_id = p.piece_id)
                ORDER BY p.backup_time DESC, p.piece_id DESC LIMIT 1)
            """;

    private final JdbcOperations jdbc;

    BackupHistoryTables(JdbcOperations jdbc) {
        this.jdbc = jdbc;
    }

    private interface Row<T> {
        T read(ResultSet row) throws SQLException;
    }

    /** Refuses a request that is too large, or whose values do not fit the tables. */
    static void check(AddHistoryRequest request) throws CatalogException.Refused {
        boolean fits = Math.max(request.getRunsCount(), request.getFillsCount()) <= CatalogDatabase.MAX_BATCH
                && request.getRunsList().stream()
                        .allMatch(run -> isUuid(run.getClient())
                                && isUuid(run.getJob())
                                && run.getOutcome() != HistoryRun.Outcome.UNRECOGNIZED)
                && request.getFillsList().stream()
                        .allMatch(fill -> fill.getStore().length() <= 300)
                && request.getEventsCount() <= CatalogDatabase.MAX_BATCH
                && request.getEventsList().stream()
                        .allMatch(event ->
                                isUuid(event.getId()) && event.getKind().length() <= 16);
        if (!fits) {
            throw new CatalogException.Refused(
                    "History with too many entries, or with a wrong id, outcome, store or kind",
                    "Send it as catalog.proto says");
        }
    }

    private static boolean isUuid(String text) {
        return Uuids.parse(text).filter(id -> id.toString().equals(text)).isPresent();
    }

    /** Stores new or updated runs, fill levels and events, and recomputes the totals of the affected days. */
    AddHistoryReply add(AddHistoryRequest request) {
        Set<List<Object>> changed = new HashSet<>();
        long seq =
                query("SELECT MAX(seq) FROM history_run", row -> row.getLong(1)).getFirst();
        for (HistoryRun run : request.getRunsList()) {
            long day = BackupHistoryStore.epochDay(run.getMicros());
            if (!exists(
                    "history_run WHERE epoch_day = ? AND client_id = ? AND job_id = ? AND outcome >= ?",
                    day,
                    run.getClient(),
                    run.getJob(),
                    run.getOutcomeValue())) {
                update(
                        "REPLACE INTO history_run VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
                        day,
                        run.getClient(),
                        run.getJob(),
                        run.getMicros(),
                        run.getOutcomeValue(),
                        Math.clamp(run.getStoredBytes(), 0L, MAX_RUN_VALUE),
                        digest(run.getJob() + run.getOutcomeValue()),
                        Math.clamp(run.getMillis(), 0L, MAX_RUN_VALUE),
                        Math.clamp(run.getBytes(), 0L, MAX_RUN_VALUE),
                        ++seq);
                changed.add(List.of(day, run.getClient()));
            }
        }
        for (List<Object> dayAndClient : changed) {
            update(
                    "REPLACE INTO history_day SELECT epoch_day, client_id, "
                            + SUM_COLUMNS
                            + ", SUM(digest) FROM history_run WHERE epoch_day = ? AND client_id = ?"
                            + " GROUP BY epoch_day, client_id",
                    dayAndClient.toArray());
        }
        for (StoreFill fill : request.getFillsList()) {
            long day = BackupHistoryStore.epochDay(fill.getMicros());
            if (!exists(
                    "history_store WHERE epoch_day = ? AND store = ? AND look_time <= ?",
                    day,
                    fill.getStore(),
                    fill.getMicros())) {
                update(
                        "REPLACE INTO history_store VALUES (?, ?, ?, ?)",
                        day,
                        fill.getStore(),
                        fill.getMicros(),
                        fill.getUsedBytes());
            }
        }
        request.getEventsList().forEach(this::addEvent);
        return AddHistoryReply.getDefaultInstance();
    }

    private void addEvent(HistoryEvent event) {
        if (exists("history_event WHERE event_id = ? AND revision >= ?", event.getId(), event.getRevision())) {
            return;
        }
        update(
                "REPLACE INTO history_event VALUES (?, ?, ?, ?, ?, ?)",
                event.getId(),
                event.getDay(),
                event.getKind(),
                event.getRevision(),
                digest(event.getId() + event.getRevision()),
                event.getBody());
        query(
                        "SELECT epoch_day FROM history_event ORDER BY epoch_day DESC LIMIT 1 OFFSET " + MAX_EVENTS,
                        row -> row.getLong(1))
                .forEach(day -> update("DELETE FROM history_event WHERE epoch_day < ?", day));
    }

    /** Finds the page's ids first, so that no body is read in vain. */
    private List<HistoryEvent> events(HistoryEvent after, long lastDay) {
        List<HistoryEvent> page = new ArrayList<>();
        long chars = 0;
        for (String id : query(
                "SELECT event_id FROM history_event WHERE epoch_day BETWEEN ? AND ?"
                        + " AND (epoch_day > ? OR event_id > ?) ORDER BY epoch_day, event_id LIMIT "
                        + CatalogDatabase.MAX_BATCH,
                row -> row.getString(1),
                after.getDay(),
                lastDay,
                after.getDay(),
                after.getId())) {
            for (HistoryEvent event :
                    query("SELECT * FROM history_event WHERE event_id = ?", BackupHistoryTables::readEvent, id)) {
                page.add(event);
                chars += event.getBody().length();
            }
            if (chars > EVENT_PAGE_CHARS) {
                break;
            }
        }
        return page;
    }

    private static HistoryEvent readEvent(ResultSet row) throws SQLException {
        return HistoryEvent.newBuilder()
                .setId(row.getString(1))
                .setDay(row.getLong(2))
                .setKind(row.getString(3))
                .setRevision(row.getLong(4))
                .setBody(row.getString(6))
                .build();
    }

    private static long digest(String text) {
        return Integer.toUnsignedLong(ByteBuffer.wrap(CatalogCodec.hash(text)).getInt());
    }

    /** Answers every query except piece counts, which {@link PieceCountCache} serves. */
    ReadHistoryReply.Builder read(ReadHistoryRequest request) {
        ReadHistoryReply.Builder reply = ReadHistoryReply.newBuilder();
        long day = request.getDay();
        return switch (request.getQuestionCase()) {
            case QUESTION_NOT_SET, PIECES -> reply;
            case DIGESTS ->
                reply.putAllDigests(queryLongsByKey(
                        "SELECT epoch_day, SUM(digest) FROM history_day WHERE epoch_day >= ?" + " GROUP BY epoch_day",
                        row -> row.getLong(1),
                        day));
            case SUMS -> reply.addAllSums(querySums("SELECT * FROM history_day WHERE epoch_day = ?", day));
            case SUMS_OF_CLIENT ->
                reply.addAllSums(sumsOfClients(
                        day,
                        Stream.concat(Stream.of(request.getSumsOfClient()), request.getOnlyList().stream())
                                .toList()));
            case SUMS_SINCE_MICROS -> reply.addAllSums(sumsSince(request.getSumsSinceMicros(), request.getOnlyList()));
            case RUNS_AFTER_SEQ -> reply.addAllRuns(runsAfter(request.getRunsAfterSeq(), request.getOnlyList()));
            case RUNS_AFTER -> reply.addAllRuns(runs(day, request.getRunsAfter()));
            case FILLS -> reply.addAllFills(fills(day));
            case EVENT_DIGESTS ->
                reply.putAllDigests(queryLongsByKey(
                        "SELECT epoch_day, SUM(digest) FROM history_event GROUP BY epoch_day", row -> row.getLong(1)));
            case EVENTS_AFTER -> reply.addAllEvents(events(request.getEventsAfter(), day));
        };
    }

    private List<HistorySum> sumsOfClients(long firstDay, List<String> clients) {
        return querySums(
                "SELECT * FROM history_day WHERE epoch_day >= ? AND client_id IN " + placeholders(clients),
                parameters(clients, firstDay));
    }

    private List<HistorySum> sumsSince(long micros, List<String> clients) {
        return querySums(
                "SELECT MIN(epoch_day), client_id, "
                        + SUM_COLUMNS
                        + " FROM history_run WHERE epoch_day IN (?, ?) AND run_time >= ?"
                        + (clients.isEmpty() ? "" : " AND client_id IN " + placeholders(clients))
                        + " GROUP BY client_id",
                parameters(
                        clients, BackupHistoryStore.epochDay(micros), BackupHistoryStore.epochDay(micros) + 1, micros));
    }

    /** Finds a client's runs through {@code history_day}, because runs have no index by client. */
    private List<HistoryRun> runsAfter(long after, List<String> clients) {
        return query(
                (clients.isEmpty()
                                ? "SELECT * FROM history_run r WHERE r.seq > ?"
                                : "SELECT r.* FROM history_day d CROSS JOIN history_run r WHERE r.seq + 0 > ?"
                                        + " AND r.epoch_day = d.epoch_day AND r.client_id = d.client_id AND d.client_id IN "
                                        + placeholders(clients))
                        + " ORDER BY r.seq LIMIT "
                        + CatalogDatabase.MAX_BATCH,
                row -> readRun(row).setSeq(row.getLong(10)).build(),
                parameters(clients, after));
    }

    private static String placeholders(List<String> clients) {
        return "(?" + ", ?".repeat(clients.size() - 1) + ")";
    }

    private static Object[] parameters(List<String> last, Object... first) {
        return Stream.concat(Stream.of(first), last.stream()).toArray();
    }

    private static HistoryRun.Builder readRun(ResultSet row) throws SQLException {
        return HistoryRun.newBuilder()
                .setClient(row.getString(2))
                .setJob(row.getString(3))
                .setMicros(row.getLong(4))
                .setOutcomeValue(row.getInt(5))
                .setStoredBytes(row.getLong(6))
                .setMillis(row.getLong(8))
                .setBytes(row.getLong(9));
    }

    private List<HistorySum> querySums(String sql, Object... values) {
        return query(
                sql,
                row -> HistorySum.newBuilder()
                        .setDay(row.getLong(1))
                        .setClient(row.getString(2))
                        .setGood(row.getLong(3))
                        .setAtBoth(row.getLong(4))
                        .setWarned(row.getLong(5))
                        .setFailed(row.getLong(6))
                        .setMissed(row.getLong(7))
                        .setCancelled(row.getLong(8))
                        .setStoredBytes(row.getLong(9))
                        .build(),
                values);
    }

    private List<HistoryRun> runs(long day, HistoryRun after) {
        return query(
                "SELECT * FROM history_run WHERE epoch_day = ? AND client_id >= ?"
                        + " AND (client_id > ? OR job_id > ?) ORDER BY client_id, job_id LIMIT "
                        + CatalogDatabase.MAX_BATCH,
                row -> readRun(row).build(),
                day,
                after.getClient(),
                after.getClient(),
                after.getJob());
    }

    private List<StoreFill> fills(long day) {
        return query(
                "SELECT * FROM history_store WHERE epoch_day >= ? ORDER BY epoch_day, store",
                row -> StoreFill.newBuilder()
                        .setStore(row.getString(2))
                        .setMicros(row.getLong(3))
                        .setUsedBytes(row.getLong(4))
                        .build(),
                day);
    }

    /** Counts the pieces without a tombstone. Their sizes are summed as decimals: clients report them, and integers could overflow. */
    List<ClientPieces> countPieces(Optional<String> client) {
        String clientCondition = client.isPresent() ? "p.client_id = ?" : "1 = 1";
        Object[] values = client.stream().toArray();

        return query(
                PIECE_COUNTS_SQL.replace("@", clientCondition),
                row -> ClientPieces.newBuilder()
                        .setClient(row.getString(1))
                        .setPieces(row.getLong(2))
                        .setNewestId(row.getString(3))
                        .setNewestMicros(row.getLong(4))
                        .setNewestBytes(row.getLong(5))
                        .setTotalBytes((long) row.getDouble(6))
                        .build(),
                values);
    }

    /** Returns the second column of each row, by the row's key. */
    private <K> Map<K, Long> queryLongsByKey(String sql, Row<K> key, Object... values) {
        return query(sql, row -> Map.entry(key.read(row), row.getLong(2)), values).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private boolean exists(String where, Object... values) {
        return !query("SELECT 1 FROM " + where, _ -> true, values).isEmpty();
    }

    private <T> List<T> query(String sql, Row<T> reader, Object... values) {
        return jdbc.execute(connection -> {
            try (PreparedStatement statement = connection.prepareStatement(sql);
                    ResultSet rows = bind(statement, values).executeQuery()) {
                List<T> found = new ArrayList<>();
                while (rows.next()) {
                    found.add(reader.read(rows));
                }
                return found;
            }
        });
    }

    private void update(String sql, Object... values) {
        var _ = jdbc.execute(connection -> {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                return bind(statement, values).executeUpdate();
            }
        });
    }

    private static PreparedStatement bind(PreparedStatement statement, Object... values) throws SQLException {
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}
