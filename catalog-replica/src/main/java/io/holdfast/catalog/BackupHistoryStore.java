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

    static long day(long epochMicros) {
        return Math.floorDiv(epochMicros, DAY_MICROS);
    }

    /** Durably records up to {@link CatalogDatabase#MAX_BATCH} runs, and as many fill levels. Idempotent. */
    void addHistory(List<HistoryRun> runs, List<StoreFill> fills) throws RemoteException;

    /** Runs one history query; the methods below build them. */
    ReadHistoryReply readHistory(ReadHistoryRequest.Builder question) throws RemoteException;

    /** Returns the database's id, without reading any table. */
    default String incarnation() throws RemoteException {
        return readHistory(about(0)).getDatabase();
    }

    /** Returns a checksum of the runs of each day that has any. */
    default Map<Long, Long> digests(long firstDay) throws RemoteException {
        return readHistory(about(firstDay).setDigests(true)).getDigestsMap();
    }

    /** Returns each client's totals for one day. */
    default List<HistorySum> sums(long day) throws RemoteException {
        return readHistory(about(day).setSums(true)).getSumsList();
    }

    /** Returns the daily totals of one or a few clients. */
    default List<HistorySum> sums(List<String> clients, long firstDay) throws RemoteException {
        return readHistory(
                        about(firstDay)
                                .setSumsOfClient(clients.getFirst())
                                .addAllOnly(clients.subList(1, clients.size())))
                .getSumsList();
    }

    /** Returns each client's totals from a time until the end of the next day. An empty {@code clients} means all. */
    default List<HistorySum> sumsSince(long micros, List<String> only) throws RemoteException {
        return readHistory(about(0).setSumsSinceMicros(micros).addAllOnly(only)).getSumsList();
    }

    /** Returns the next page of runs, in the order in which this database recorded them. An empty {@code clients} means all. */
    default List<HistoryRun> runsAfter(long seq, List<String> only) throws RemoteException {
        return readHistory(about(0).setRunsAfterSeq(seq).addAllOnly(only)).getRunsList();
    }

    /** Returns the next page of a day's runs. Pass an empty run for the first page; an empty page marks the end. */
    default List<HistoryRun> runs(long day, HistoryRun after) throws RemoteException {
        return readHistory(about(day).setRunsAfter(after)).getRunsList();
    }

    /** Returns the stores' daily fill levels, oldest first. */
    default List<StoreFill> fills(long firstDay) throws RemoteException {
        return readHistory(about(firstDay).setFills(true)).getFillsList();
    }

    /** Returns each client's current piece count and newest piece. An empty {@code clients} means all. */
    default List<ClientPieces> piecesByClient(List<String> only) throws RemoteException {
        return readHistory(about(0).setPieces(true).addAllOnly(only)).getPiecesList();
    }

    private static ReadHistoryRequest.Builder about(long day) {
        return ReadHistoryRequest.newBuilder().setDay(day);
    }
}
