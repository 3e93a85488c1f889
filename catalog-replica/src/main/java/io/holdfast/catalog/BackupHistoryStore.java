package io.holdfast.catalog;

import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.ClientPieces;
import io.holdfast.catalog.proto.v1.HistoryEvent;
import io.holdfast.catalog.proto.v1.HistoryRun;
import io.holdfast.catalog.proto.v1.HistorySum;
import io.holdfast.catalog.proto.v1.ReadHistoryReply;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.catalog.proto.v1.StoreFill;
import io.holdfast.transport.wire.RemoteException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The backup history in one catalog database, as defined in catalog.proto. Calls block and may be retried. Days are UTC days since
 * 1970.
 */
public interface BackupHistoryStore {
    long DAY_MICROS = 86_400_000_000L;

    static long epochDay(long epochMicros) {
        return Math.floorDiv(epochMicros, DAY_MICROS);
    }

    /** Durably records up to {@link CatalogDatabase#MAX_BATCH} runs, and as many fill levels and events. Idempotent. */
    void addHistory(AddHistoryRequest.Builder news) throws RemoteException;

    /** Returns a piece, even if it has a tombstone. */
    Optional<CatalogPiece> get(UUID piece) throws RemoteException;

    /** Runs one history query; the methods below build them. */
    ReadHistoryReply readHistory(ReadHistoryRequest.Builder query) throws RemoteException;

    /**
     * A database as far as its history goes.
     *
     * @param keepsEvents false until it is upgraded from release 0.4, which ignores them
     */
    record Incarnation(String id, boolean keepsEvents) {}

    /** Reads no table. */
    default Incarnation incarnation() throws RemoteException {
        ReadHistoryReply reply = readHistory(queryForDay(0));
        return new Incarnation(reply.getDatabase(), reply.getKeepsEvents());
    }

    /** Returns a checksum of the events of each day that has any. */
    default Map<Long, Long> eventDigestsByDay() throws RemoteException {
        return readHistory(queryForDay(0).setEventDigests(true)).getDigestsMap();
    }

    /** Returns the events of some days, both inclusive, by day. */
    default List<HistoryEvent> events(long firstDay, long lastDay) throws RemoteException {
        List<HistoryEvent> all = new ArrayList<>();
        HistoryEvent.Builder after = HistoryEvent.newBuilder().setDay(firstDay);
        while (all.addAll(
                readHistory(queryForDay(lastDay).setEventsAfter(after)).getEventsList())) {
            after.setDay(all.getLast().getDay()).setId(all.getLast().getId());
        }
        return all;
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
