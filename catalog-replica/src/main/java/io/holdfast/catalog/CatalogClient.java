package io.holdfast.catalog;

import static io.holdfast.transport.wire.UnaryRpc.call;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.ApplyRequest;
import io.holdfast.catalog.proto.v1.CatalogGrpc;
import io.holdfast.catalog.proto.v1.CopyRequest;
import io.holdfast.catalog.proto.v1.ForgetRequest;
import io.holdfast.catalog.proto.v1.GetReply;
import io.holdfast.catalog.proto.v1.GetRequest;
import io.holdfast.catalog.proto.v1.ListReply;
import io.holdfast.catalog.proto.v1.ListRequest;
import io.holdfast.catalog.proto.v1.ReadHistoryReply;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.catalog.proto.v1.ReadOutboxReply;
import io.holdfast.catalog.proto.v1.ReadOutboxRequest;
import io.holdfast.catalog.proto.v1.RebuildRequest;
import io.holdfast.catalog.proto.v1.RecordRequest;
import io.holdfast.catalog.proto.v1.StatusReply;
import io.holdfast.catalog.proto.v1.StatusRequest;
import io.holdfast.catalog.proto.v1.SweepReply;
import io.holdfast.catalog.proto.v1.SweepRequest;
import io.holdfast.standard.Epoch;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The gRPC client of {@link CatalogService}. Blocking; thread-safe. Every request may be retried after
 * {@link RemoteException.Unknown}. The caller owns the channel.
 */
public final class CatalogClient implements BackupHistoryStore {
    private static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(30);
    private static final int MAX_REBUILD_BYTES = 1 << 20;

    private final CatalogGrpc.CatalogBlockingStub stub;
    private final Supplier<RequestContext> contexts;
    private final Duration deadline;

    /**
     * A client with a deadline of 30 s for each call.
     *
     * @param contexts the context of each call: see {@link WireCodec#contexts}
     */
    public CatalogClient(Channel channel, Supplier<RequestContext> contexts) {
        this(channel, contexts, DEFAULT_DEADLINE);
    }

    /** A client with a deadline for each call; after it, the outcome is unknown. */
    public CatalogClient(Channel channel, Supplier<RequestContext> contexts, Duration deadline) {
        this.stub = CatalogGrpc.newBlockingStub(channel);
        this.contexts = contexts;
        this.deadline = deadline;
    }

    /**
     * Durable entries of a catalog's outbox.
     *
     * @param database the origin to name when applying them
     * @param entries in order, without gaps; empty when there is nothing newer
     * @param lastSeq the newest durable entry there is
     */
    public record OutboxPage(UUID database, List<OutboxEntry> entries, long lastSeq) {
        public OutboxPage {
            entries = List.copyOf(entries);
        }
    }

    /** Calls {@link CatalogDatabase#record} remotely. */
    public long record(CatalogRow row) throws RemoteException {
        RecordRequest request = RecordRequest.newBuilder()
                .setContext(contexts.get())
                .setRow(CatalogCodec.row(row))
                .build();
        return call(() -> stub().record(request)).getSeq();
    }

    /** Calls {@link CatalogDatabase#get} remotely. */
    @Override
    public Optional<CatalogPiece> get(UUID piece) throws RemoteException {
        GetRequest request = GetRequest.newBuilder()
                .setContext(contexts.get())
                .setPiece(WireCodec.bytes(piece))
                .build();
        GetReply reply;
        try {
            reply = call(() -> stub().get(request));
        } catch (RemoteException.Refused e) {
            if (e.code() == io.holdfast.agent.proto.v1.ErrorDetail.Code.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
        return decode(() -> Optional.of(new CatalogPiece(
                CatalogCodec.row(reply.getRow()),
                reply.hasForgotten() ? Optional.of(CatalogCodec.tombstone(reply.getForgotten())) : Optional.empty())));
    }

    /** Calls {@link CatalogDatabase#list} remotely. */
    public CatalogPage list(CatalogFilter filter, Optional<PageToken> after, int limit) throws RemoteException {
        ListRequest.Builder request = ListRequest.newBuilder()
                .setContext(contexts.get())
                .setLimit(limit)
                .setIncludeForgotten(filter.includeForgotten());
        filter.client().ifPresent(id -> request.setClient(WireCodec.bytes(id)));
        filter.dataPiece().ifPresent(request::setDataPiece);
        filter.fromMicros().ifPresent(request::setFromMicros);
        filter.toMicros().ifPresent(request::setToMicros);
        filter.originCatalog().ifPresent(request::setOriginCatalog);
        after.ifPresent(token -> request.setPageToken(ByteString.copyFrom(token.encoded())));
        ListReply reply = call(() -> stub().list(request.build()));
        return decode(() -> toPage(reply));
    }

    /** Every piece that passes the filter, page by page. */
    public List<CatalogPiece> listAll(CatalogFilter filter) throws RemoteException {
        return listNewest(filter, Integer.MAX_VALUE);
    }

    /** Returns up to {@code limit} of the newest matching pieces, fetching as many pages as needed. */
    public List<CatalogPiece> listNewest(CatalogFilter filter, int limit) throws RemoteException {
        List<CatalogPiece> all = new ArrayList<>();
        Optional<PageToken> next = Optional.empty();
        do {
            CatalogPage page = list(filter, next, Math.min(limit - all.size(), CatalogDatabase.MAX_BATCH));
            all.addAll(page.pieces());
            next = page.next();
        } while (next.isPresent() && all.size() < limit);
        return all;
    }

    /** Calls {@link CatalogDatabase#forget} remotely. */
    public long forget(UUID piece, String reason) throws RemoteException {
        ForgetRequest request = ForgetRequest.newBuilder()
                .setContext(contexts.get())
                .setPiece(WireCodec.bytes(piece))
                .setReason(reason)
                .build();
        return call(() -> stub().forget(request)).getSeq();
    }

    /** Calls {@link CatalogDatabase#readOutbox} remotely. Returns fewer than {@code limit} entries if they exceed 4 MiB. */
    public OutboxPage readOutbox(long after, int limit) throws RemoteException {
        ReadOutboxRequest request = ReadOutboxRequest.newBuilder()
                .setContext(contexts.get())
                .setAfterSeq(after)
                .setLimit(limit)
                .build();
        ReadOutboxReply reply = call(() -> stub().readOutbox(request));
        return decode(() -> new OutboxPage(
                WireCodec.uuid(reply.getDatabase(), "database id"),
                reply.getEntriesList().stream().map(CatalogCodec::entry).toList(),
                reply.getLastSeq()));
    }

    /**
     * Calls {@link CatalogDatabase#apply} remotely.
     *
     * @throws RemoteException.Unavailable also while a piece is not durable there; earlier entries are applied, and the same
     *     batch must be sent again
     */
    public long apply(UUID origin, List<OutboxEntry> batch) throws RemoteException {
        ApplyRequest.Builder request =
                ApplyRequest.newBuilder().setContext(contexts.get()).setOrigin(WireCodec.bytes(origin));
        batch.forEach(entry -> request.addEntries(CatalogCodec.entry(entry)));
        return call(() -> stub().apply(request.build())).getAppliedSeq();
    }

    /**
     * Calls {@link CatalogDatabase#rebuildFrom} remotely, splitting large requests, since agents control the size of their
     * rows.
     */
    public long rebuild(List<CatalogRow> rows) throws RemoteException {
        RebuildRequest.Builder request = RebuildRequest.newBuilder().setContext(contexts.get());
        rows.forEach(row -> request.addRows(CatalogCodec.row(row)));
        if (request.build().getSerializedSize() > MAX_REBUILD_BYTES && rows.size() > 1) {
            int half = rows.size() / 2;
            return rebuild(rows.subList(0, half)) + rebuild(rows.subList(half, rows.size()));
        }
        return call(() -> stub().rebuild(request.build())).getAdded();
    }

    /** Calls {@link CatalogDatabase#copy} remotely, for at most {@link CatalogDatabase#MAX_BATCH} pieces. */
    public int copy(UUID origin, List<CatalogPiece> pieces, OptionalLong upTo) throws RemoteException {
        CopyRequest.Builder request =
                CopyRequest.newBuilder().setContext(contexts.get()).setOrigin(WireCodec.bytes(origin));
        for (CatalogPiece piece : pieces) {
            request.addRows(CatalogCodec.row(piece.row()));
            piece.forgotten().ifPresent(t -> request.addForgotten(CatalogCodec.tombstone(t)));
        }
        upTo.ifPresent(request::setUpToSeq);
        return call(() -> stub().copy(request.build())).getWaiting();
    }

    /** Calls {@link CatalogDatabase#sweep} remotely, for at most {@link CatalogDatabase#MAX_BATCH} pieces. */
    public List<UUID> sweep(List<UUID> pieces, long outboxUpTo, Optional<UUID> after) throws RemoteException {
        SweepRequest.Builder request =
                SweepRequest.newBuilder().setContext(contexts.get()).setOutboxUpToSeq(outboxUpTo);
        pieces.forEach(piece -> request.addPieces(WireCodec.bytes(piece)));
        after.ifPresent(piece -> request.setAfter(WireCodec.bytes(piece)));
        SweepReply reply = call(() -> stub().sweep(request.build()));
        return decode(() -> reply.getForgottenList().stream()
                .map(id -> WireCodec.uuid(id, "piece id"))
                .toList());
    }

    /** Calls {@link CatalogDatabase#status} remotely. */
    public CatalogStatus status() throws RemoteException {
        StatusRequest request =
                StatusRequest.newBuilder().setContext(contexts.get()).build();
        StatusReply reply = call(() -> stub().status(request));
        return decode(() -> toStatus(reply));
    }

    @Override
    public void addHistory(AddHistoryRequest.Builder news) throws RemoteException {
        AddHistoryRequest request = news.setContext(contexts.get()).build();
        var _ = call(() -> stub().addHistory(request));
    }

    @Override
    public ReadHistoryReply readHistory(ReadHistoryRequest.Builder query) throws RemoteException {
        return call(() -> stub().readHistory(query.setContext(contexts.get()).build()));
    }

    private static CatalogPage toPage(ListReply reply) {
        return new CatalogPage(
                CatalogCodec.pieces(reply.getRowsList(), reply.getForgottenList()),
                reply.getNextPageToken().isEmpty()
                        ? Optional.empty()
                        : Optional.of(PageToken.decode(reply.getNextPageToken().toByteArray())));
    }

    private static CatalogStatus toStatus(StatusReply reply) {
        Map<UUID, CatalogStatus.Cursor> applied = new HashMap<>();
        for (var cursor : reply.getAppliedList()) {
            applied.put(
                    WireCodec.uuid(cursor.getOrigin(), "origin database id"),
                    new CatalogStatus.Cursor(cursor.getSeq(), Epoch.decode(cursor.getEpoch())));
        }
        return new CatalogStatus(
                WireCodec.uuid(reply.getDatabase(), "database id"),
                reply.getFirstSeq(),
                reply.getLastSeq(),
                reply.getMaxEpoch() == 0 ? Optional.empty() : Optional.of(Epoch.decode(reply.getMaxEpoch())),
                reply.getPieces(),
                applied,
                reply.getAsideList().stream()
                        .map(a -> new CatalogStatus.DeferredChange(
                                WireCodec.uuid(a.getOrigin(), "origin database id"),
                                a.getSeq(),
                                WireCodec.uuid(a.getPiece(), "piece id"),
                                a.getReason()))
                        .toList(),
                reply.getProduct());
    }

    private CatalogGrpc.CatalogBlockingStub stub() {
        return stub.withDeadlineAfter(deadline);
    }

    /** Reports a malformed reply as an unknown outcome, since the request may have been executed. */
    private static <T> T decode(Supplier<T> decoder) throws RemoteException {
        try {
            return decoder.get();
        } catch (IllegalArgumentException e) {
            throw new RemoteException.Unknown(
                    "The catalog answered in a form that is not understood: " + e.getMessage(), e);
        }
    }
}
