package io.holdfast.catalog;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.catalog.proto.v1.AddHistoryReply;
import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.ApplyReply;
import io.holdfast.catalog.proto.v1.ApplyRequest;
import io.holdfast.catalog.proto.v1.CatalogGrpc;
import io.holdfast.catalog.proto.v1.CopyReply;
import io.holdfast.catalog.proto.v1.CopyRequest;
import io.holdfast.catalog.proto.v1.ForgetReply;
import io.holdfast.catalog.proto.v1.ForgetRequest;
import io.holdfast.catalog.proto.v1.GetReply;
import io.holdfast.catalog.proto.v1.GetRequest;
import io.holdfast.catalog.proto.v1.ListReply;
import io.holdfast.catalog.proto.v1.ListRequest;
import io.holdfast.catalog.proto.v1.PieceRow;
import io.holdfast.catalog.proto.v1.ReadHistoryReply;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.catalog.proto.v1.ReadOutboxReply;
import io.holdfast.catalog.proto.v1.ReadOutboxRequest;
import io.holdfast.catalog.proto.v1.RebuildReply;
import io.holdfast.catalog.proto.v1.RebuildRequest;
import io.holdfast.catalog.proto.v1.RecordReply;
import io.holdfast.catalog.proto.v1.RecordRequest;
import io.holdfast.catalog.proto.v1.StatusReply;
import io.holdfast.catalog.proto.v1.StatusRequest;
import io.holdfast.catalog.proto.v1.SweepReply;
import io.holdfast.catalog.proto.v1.SweepRequest;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.UnaryRpc;
import io.holdfast.transport.wire.WireCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one {@link CatalogDatabase} as catalog.proto says. Handlers block on the database; give the
 * server an executor that may block. The caller closes the database.
 *
 * <p>The epoch is checked twice: against the process's {@link EpochGuard}, and in the database in the
 * transaction of each write, so that a database that was moved or restored fences by itself.
 */
public final class CatalogService extends CatalogGrpc.CatalogImplBase {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogService.class);
    private static final Set<String> NODE_ROLES = Set.of(PeerIdentity.NODE_ROLE);
    private static final Set<String> READER_ROLES = Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.OPERATOR_ROLE);
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_REPLY_BYTES = 4 << 20;

    private final CatalogDatabase database;
    private final RequestContextCheck contextCheck;
    private final PiecePresenceCheck presenceCheck;

    /**
     * @param presenceCheck tests whether a piece's frame is durable at this site
     * @param alarms notified of impossible epochs
     */
    public CatalogService(
            CatalogDatabase database,
            UUID cluster,
            EpochGuard guard,
            PiecePresenceCheck presenceCheck,
            SecurityAlarmSink alarms) {
        this.database = database;
        this.contextCheck = new RequestContextCheck(cluster, guard, alarms);
        this.presenceCheck = presenceCheck;
    }

    @Override
    public void record(RecordRequest request, StreamObserver<RecordReply> reply) {
        respond(reply, () -> {
            Epoch epoch = authorize(NODE_ROLES, "Catalog.Record", request.getContext());
            CatalogRow row = CatalogCodec.row(request.getRow());
            return RecordReply.newBuilder().setSeq(database.record(epoch, row)).build();
        });
    }

    @Override
    public void get(GetRequest request, StreamObserver<GetReply> reply) {
        respond(reply, () -> {
            authorize(READER_ROLES, "Catalog.Get", request.getContext());
            UUID id = WireCodec.uuid(request.getPiece(), "piece id");
            CatalogPiece piece = database.get(id).orElse(null);
            if (piece == null) {
                throw new CatalogException.NotFound(database.incarnation(), id);
            }
            GetReply.Builder message = GetReply.newBuilder().setRow(CatalogCodec.row(piece.row()));
            piece.forgotten().ifPresent(t -> message.setForgotten(CatalogCodec.tombstone(t)));
            return message.build();
        });
    }

    @Override
    public void list(ListRequest request, StreamObserver<ListReply> reply) {
        respond(reply, () -> {
            authorize(READER_ROLES, "Catalog.List", request.getContext());
            CatalogPage page = database.list(
                    toFilter(request),
                    request.getPageToken().isEmpty()
                            ? Optional.empty()
                            : Optional.of(
                                    PageToken.decode(request.getPageToken().toByteArray())),
                    limitOrDefault(request.getLimit()));
            return toReply(page);
        });
    }

    @Override
    public void forget(ForgetRequest request, StreamObserver<ForgetReply> reply) {
        respond(reply, () -> {
            Epoch epoch = authorize(NODE_ROLES, "Catalog.Forget", request.getContext());
            UUID piece = WireCodec.uuid(request.getPiece(), "piece id");
            return ForgetReply.newBuilder()
                    .setSeq(database.forget(epoch, piece, request.getReason()))
                    .build();
        });
    }

    @Override
    public void readOutbox(ReadOutboxRequest request, StreamObserver<ReadOutboxReply> reply) {
        respond(reply, () -> {
            authorize(NODE_ROLES, "Catalog.ReadOutbox", request.getContext());
            ReadOutboxReply.Builder message = ReadOutboxReply.newBuilder()
                    .setDatabase(WireCodec.bytes(database.incarnation()))
                    .setLastSeq(database.lastSeq());
            int bytes = 0;
            for (OutboxEntry entry : database.readOutbox(request.getAfterSeq(), limitOrDefault(request.getLimit()))) {
                var encoded = CatalogCodec.entry(entry);
                bytes += encoded.getSerializedSize();
                if (bytes > MAX_REPLY_BYTES && message.getEntriesCount() > 0) {
                    break;
                }
                message.addEntries(encoded);
            }
            return message.build();
        });
    }

    @Override
    public void apply(ApplyRequest request, StreamObserver<ApplyReply> reply) {
        respond(reply, () -> {
            Epoch epoch = authorize(NODE_ROLES, "Catalog.Apply", request.getContext());
            UUID origin = WireCodec.uuid(request.getOrigin(), "origin database id");
            checkBatch(request.getEntriesCount());
            List<OutboxEntry> batch = new ArrayList<>(request.getEntriesCount());
            request.getEntriesList().forEach(message -> batch.add(CatalogCodec.entry(message)));
            return ApplyReply.newBuilder()
                    .setAppliedSeq(database.apply(epoch, origin, batch, presenceCheck))
                    .build();
        });
    }

    @Override
    public void rebuild(RebuildRequest request, StreamObserver<RebuildReply> reply) {
        respond(reply, () -> {
            Epoch epoch = authorize(NODE_ROLES, "Catalog.Rebuild", request.getContext());
            List<CatalogRow> rows = new ArrayList<>(request.getRowsCount());
            for (PieceRow message : request.getRowsList()) {
                CatalogRow row = CatalogCodec.row(message);
                if (database.isDurable(row, presenceCheck)) {
                    rows.add(row);
                }
            }
            return RebuildReply.newBuilder()
                    .setAdded(database.rebuildFrom(epoch, rows.stream()))
                    .build();
        });
    }

    @Override
    public void copy(CopyRequest request, StreamObserver<CopyReply> reply) {
        respond(reply, () -> {
            Epoch epoch = authorize(NODE_ROLES, "Catalog.Copy", request.getContext());
            UUID origin = WireCodec.uuid(request.getOrigin(), "origin database id");
            checkBatch(request.getRowsCount());
            List<CatalogPiece> pieces = CatalogCodec.pieces(request.getRowsList(), request.getForgottenList());
            OptionalLong upTo = request.hasUpToSeq() ? OptionalLong.of(request.getUpToSeq()) : OptionalLong.empty();
            return CopyReply.newBuilder()
                    .setWaiting(database.copy(epoch, origin, pieces, upTo, presenceCheck))
                    .build();
        });
    }

    @Override
    public void sweep(SweepRequest request, StreamObserver<SweepReply> reply) {
        respond(reply, () -> {
            Epoch epoch = authorize(NODE_ROLES, "Catalog.Sweep", request.getContext());
            checkBatch(request.getPiecesCount());
            List<UUID> pieces = new ArrayList<>(request.getPiecesCount());
            request.getPiecesList().forEach(piece -> pieces.add(WireCodec.uuid(piece, "piece id")));
            Optional<UUID> after = request.getAfter().isEmpty()
                    ? Optional.empty()
                    : Optional.of(WireCodec.uuid(request.getAfter(), "piece id"));
            SweepReply.Builder message = SweepReply.newBuilder();
            database.sweep(epoch, pieces, request.getOutboxUpToSeq(), after)
                    .forEach(piece -> message.addForgotten(WireCodec.bytes(piece)));
            return message.build();
        });
    }

    @Override
    public void addHistory(AddHistoryRequest request, StreamObserver<AddHistoryReply> reply) {
        respond(
                reply,
                () -> database.addHistory(authorize(NODE_ROLES, "Catalog.AddHistory", request.getContext()), request));
    }

    @Override
    public void readHistory(ReadHistoryRequest request, StreamObserver<ReadHistoryReply> reply) {
        respond(reply, () -> {
            authorize(NODE_ROLES, "Catalog.ReadHistory", request.getContext());
            return database.readHistory(request);
        });
    }

    private static void checkBatch(int size) throws CatalogException.Refused {
        if (size > CatalogDatabase.MAX_BATCH) {
            throw new CatalogException.Refused(
                    "A batch of " + size + " entries", "Send at most " + CatalogDatabase.MAX_BATCH);
        }
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusReply> reply) {
        respond(reply, () -> {
            authorize(READER_ROLES, "Catalog.Status", request.getContext());
            return toReply(database.status());
        });
    }

    private static StatusReply toReply(CatalogStatus status) {
        StatusReply.Builder message = StatusReply.newBuilder()
                .setDatabase(WireCodec.bytes(status.database()))
                .setFirstSeq(status.firstSeq())
                .setLastSeq(status.lastSeq())
                .setPieces(status.pieces())
                .setProduct(status.product());
        status.maxEpoch().ifPresent(epoch -> message.setMaxEpoch(epoch.encoded()));
        for (var cursor : status.applied().entrySet()) {
            message.addAppliedBuilder()
                    .setOrigin(WireCodec.bytes(cursor.getKey()))
                    .setSeq(cursor.getValue().seq())
                    .setEpoch(cursor.getValue().epoch().encoded());
        }
        for (CatalogStatus.DeferredChange change : status.aside()) {
            message.addAsideBuilder()
                    .setOrigin(WireCodec.bytes(change.origin()))
                    .setSeq(change.seq())
                    .setPiece(WireCodec.bytes(change.piece()))
                    .setReason(change.reason());
        }
        return message.build();
    }

    private static CatalogFilter toFilter(ListRequest request) {
        return new CatalogFilter(
                request.hasClient() ? Optional.of(WireCodec.uuid(request.getClient(), "client id")) : Optional.empty(),
                request.hasDataPiece() ? Optional.of(request.getDataPiece()) : Optional.empty(),
                request.hasFromMicros() ? OptionalLong.of(request.getFromMicros()) : OptionalLong.empty(),
                request.hasToMicros() ? OptionalLong.of(request.getToMicros()) : OptionalLong.empty(),
                request.hasOriginCatalog() ? Optional.of(request.getOriginCatalog()) : Optional.empty(),
                request.getIncludeForgotten());
    }

    /** Encodes a page, cutting it short if it exceeds the reply size. The page token then points at the cut. */
    private static ListReply toReply(CatalogPage page) {
        ListReply.Builder message = ListReply.newBuilder();
        int bytes = 0;
        for (CatalogPiece piece : page.pieces()) {
            var row = CatalogCodec.row(piece.row());
            bytes += row.getSerializedSize();
            if (bytes > MAX_REPLY_BYTES && message.getRowsCount() > 0) {
                PageToken token = PageToken.after(page.pieces().get(message.getRowsCount() - 1));
                return message.setNextPageToken(ByteString.copyFrom(token.encoded()))
                        .build();
            }
            message.addRows(row);
            piece.forgotten().ifPresent(t -> message.addForgotten(CatalogCodec.tombstone(t)));
        }
        page.next().ifPresent(token -> message.setNextPageToken(ByteString.copyFrom(token.encoded())));
        return message.build();
    }

    private static int limitOrDefault(int requested) {
        return requested == 0 ? DEFAULT_LIMIT : requested;
    }

    /** Checks the caller's role, cluster, protocol version and epoch, and returns the epoch. */
    private Epoch authorize(Set<String> roles, String call, RequestContext context) {
        PeerIdentity.requireCallerRole(roles, call);
        return contextCheck.accept(context).epoch();
    }

    private <T> void respond(StreamObserver<T> reply, UnaryRpc.Handler<T> handler) {
        UnaryRpc.respond(reply, handler, this::toRpcError);
    }

    private StatusRuntimeException toRpcError(Exception thrown) {
        return switch (thrown) {
            case CatalogException e -> toStatus(e);
            case FormatException e -> RpcErrors.refused(String.valueOf(e.getMessage()), "Correct the request");
            case StatusRuntimeException e -> e;
            default -> {
                LOG.warn("Catalog database {} failed", database.incarnation(), thrown);
                yield RpcErrors.fromHandler(thrown);
            }
        };
    }

    private static StatusRuntimeException toStatus(CatalogException thrown) {
        String message = String.valueOf(thrown.getMessage());
        String next = thrown.advice();
        return switch (thrown) {
            case CatalogException.StaleEpoch e ->
                RpcErrors.status(ErrorDetail.Code.STALE_EPOCH, message, next, e.maxEpoch());
            case CatalogException.Refused e -> RpcErrors.refused(message, next);
            case CatalogException.NotFound e -> RpcErrors.status(ErrorDetail.Code.NOT_FOUND, message, next);
            case CatalogException.Corrupt e -> RpcErrors.status(ErrorDetail.Code.CORRUPT, message, next);
            case CatalogException.Parked e -> RpcErrors.unavailable(message, next);
            case CatalogException.Unavailable e -> {
                LOG.warn("{}", message, e);
                yield RpcErrors.unavailable(message, next);
            }
            case CatalogException.Unknown e -> {
                LOG.warn("{}", message, e);
                yield Status.UNKNOWN.withDescription(message).asRuntimeException();
            }
        };
    }
}
