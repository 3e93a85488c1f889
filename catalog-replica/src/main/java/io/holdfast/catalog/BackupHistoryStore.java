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
    /** How long a day is. */
    long DAY_MICROS = 86_400_000_000L;

    /** The day of a time. */
    static long day(long epochMicros) {
        return Math.floorDiv(epochMicros, DAY_MICROS);
    }

    /** Durably records up to {@link CatalogDatabase#MAX_BATCH} of each. Idempotent. */
    void addHistory(List<HistoryRun> runs, List<StoreFill> fills) throws RemoteException;

    /** Runs one history query; the methods below build them. */
    ReadHistoryReply readHistory(ReadHistoryRequest.Builder question) throws RemoteException;

    /** Which database this is; reads no table. */
    default String incarnation() throws RemoteException {
        return readHistory(about(0)).getDatabase();
    }

    /** For each day that has runs, a number that changes with them. */
    default Map<Long, Long> digests(long firstDay) throws RemoteException {
        return readHistory(about(firstDay).setDigests(true)).getDigestsMap();
    }

    /** One day of each client. */
    default List<HistorySum> sums(long day) throws RemoteException {
        return readHistory(about(day).setSums(true)).getSumsList();
    }

    /** Each day of one client, or of a few. */
    default List<HistorySum> sums(List<String> clients, long firstDay) throws RemoteException {
        return readHistory(
                        about(firstDay)
                                .setSumsOfClient(clients.getFirst())
                                .addAllOnly(clients.subList(1, clients.size())))
                .getSumsList();
    }

    /** Of each of these clients, or else of all, from a time until the end of the next day. */
    default List<HistorySum> sumsSince(long micros, List<String> only) throws RemoteException {
        return readHistory(about(0).setSumsSinceMicros(micros).addAllOnly(only)).getSumsList();
    }

    /** The next runs of these clients, or else of all, in the order in which this database has learnt of them. */
    default List<HistoryRun> runsAfter(long seq, List<String> only) throws RemoteException {
        return readHistory(about(0).setRunsAfterSeq(seq).addAllOnly(only)).getRunsList();
    }

    /** The next runs of a day; the first ones after an empty run, none after the last. */
    default List<HistoryRun> runs(long day, HistoryRun after) throws RemoteException {
        return readHistory(about(day).setRunsAfter(after)).getRunsList();
    }

    /** How full the stores were, oldest first. */
    default List<StoreFill> fills(long firstDay) throws RemoteException {
        return readHistory(about(firstDay).setFills(true)).getFillsList();
    }

    /** How many pieces each of these clients, or else of all, has now, and its newest. */
    default List<ClientPieces> piecesByClient(List<String> only) throws RemoteException {
        return readHistory(about(0).setPieces(true).addAllOnly(only)).getPiecesList();
    }

    private static ReadHistoryRequest.Builder about(long day) {
        return ReadHistoryRequest.newBuilder().setDay(day);
    }
}
