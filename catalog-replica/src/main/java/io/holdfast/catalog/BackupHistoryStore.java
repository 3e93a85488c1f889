package io.holdfast.catalog;

import io.holdfast.catalog.proto.v1.ClientPieces;
import io.holdfast.catalog.proto.v1.HistoryRun;
import io.holdfast.catalog.proto.v1.HistorySum;
import io.holdfast.catalog.proto.v1.ReadHistoryReply;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.catalog.proto.v1.StoreFill;
import io.holdfast.transport.wire.RemoteException;
import java.util.List;
import java.util.Map;

/**
 * The backup history in one catalog database, as defined in catalog.proto. Calls block and may be retried. Days are UTC days since
 * 1970.
 */
public interface BackupHistoryStore {
    long DAY_MICROS = 86_400_000_000L;

    static long epochDay(long epochMicros) {
        return Math.floorDiv(epochMicros, DAY_MICROS);
    }

    /** Durably records up to {@link CatalogDatabase#MAX_BATCH} runs, and as many fill levels. Idempotent. */
    void addHistory(List<HistoryRun> runs, List<StoreFill> fills) throws RemoteException;

    /** Runs one history query; the methods below build them. */
    ReadHistoryReply readHistory(ReadHistoryRequest.Builder query) throws RemoteException;

    /** Returns the database's id, without reading any table. */
    default String incarnation() throws RemoteException {
        return readHistory(queryForDay(0)).getDatabase();
    }

    /** Returns a checksum of the runs of each day that has any. */
    default Map<Long, Long> digestsByDay(long firstDay) throws RemoteException {
        return readHistory(queryForDay(firstDay).setDigests(true)).getDigestsMap();
    }

    /** Returns each client's totals for one day. */
    default List<HistorySum> sums(long day) throws RemoteException {
        return readHistory(queryForDay(day).setSums(true)).getSumsList();
    }

    /** Returns the daily totals of one or a few clients. */
    default List<HistorySum> sums(List<String> clients, long firstDay) throws RemoteException {
        return readHistory(queryForDay(firstDay)
                        .setSumsOfClient(clients.getFirst())
                        .addAllOnly(clients.subList(1, clients.size())))
                .getSumsList();
    }

    /** Returns each client's totals from a time until the end of the next day. An empty {@code clients} means all. */
    default List<HistorySum> sumsSince(long micros, List<String> clients) throws RemoteException {
        return readHistory(queryForDay(0).setSumsSinceMicros(micros).addAllOnly(clients))
                .getSumsList();
    }

    /** Returns the next page of runs, in the order in which this database recorded them. An empty {@code clients} means all. */
    default List<HistoryRun> runsAfter(long seq, List<String> clients) throws RemoteException {
        return readHistory(queryForDay(0).setRunsAfterSeq(seq).addAllOnly(clients))
                .getRunsList();
    }

    /** Returns the next page of a day's runs. Pass an empty run for the first page; an empty page marks the end. */
    default List<HistoryRun> runs(long day, HistoryRun after) throws RemoteException {
        return readHistory(queryForDay(day).setRunsAfter(after)).getRunsList();
    }

    /** Returns the stores' daily fill levels, oldest first. */
    default List<StoreFill> storeFills(long firstDay) throws RemoteException {
        return readHistory(queryForDay(firstDay).setFills(true)).getFillsList();
    }

    /** Returns each client's current piece count and newest piece. An empty {@code clients} means all. */
    default List<ClientPieces> piecesByClient(List<String> clients) throws RemoteException {
        return readHistory(queryForDay(0).setPieces(true).addAllOnly(clients)).getPiecesList();
    }

    private static ReadHistoryRequest.Builder queryForDay(long day) {
        return ReadHistoryRequest.newBuilder().setDay(day);
    }
}
