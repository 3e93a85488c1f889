package io.holdfast.node.jobs;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.agent.proto.v1.ReadSettingsReply;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.agent.proto.v1.WriteSettingsReply;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import io.holdfast.standard.TagRule;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backs up and restores one device's settings. Devices are too small to contact a storage service, so this node relays the piece's
 * three encrypted frames. Blocks; thread-safe.
 */
public final class DeviceSettingsExecutor implements JobExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(DeviceSettingsExecutor.class);

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final DeviceConnection.Factory connectionFactory;
    private final JobProgressTracker progressTracker;
    private final SecurityAlarmSink alarms;

    DeviceSettingsExecutor(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            JobProgressTracker progressTracker,
            SecurityAlarmSink alarms) {
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.connectionFactory = DeviceConnection.grpcFactory(rpcClients);
        this.progressTracker = progressTracker;
        this.alarms = alarms;
    }

    static boolean isSettingsJob(JobRecord job) {
        return SettingsPieceCodec.isSettingsIdentifier(job.clientEnd());
    }

    @Override
    public Attempt attempt(JobRecord job, JobFollower follower) throws RemoteException {
        StateQueries queries = stateStore.queries();
        try (DeviceConnection connection = connectionFactory.connect(JobPlanner.agentOf(queries, job), job.client())) {
            return new Attempt.Ended(
                    job.isBackup() ? backUp(queries, job, connection) : restore(queries, job, connection));
        }
    }

    /** Rejects a parameter that the job would ignore, or that contradicts its piece. */
    private static void requireSupportedParams(Identifier identifier, CatalogRecord piece) {
        for (Identifier.Param param :
                identifier.params().subList(1, identifier.params().size())) {
            boolean supported = switch (param) {
                case Identifier.Param.KeyValue(String key, String value)
                when key.equals("catalog") -> value.equals(piece.originCatalog());
                case Identifier.Param.KeyValue(String key, String value)
                when key.equals("piece") -> value.equals(piece.piece().toString());
                case Identifier.Param.KeyValue _ -> false;
                case Identifier.Param.Positional(String word) ->
                    identifier.method().equals("WRITE")
                            && List.of("dry-run", "overwrite").contains(word);
            };
            if (!supported) {
                throw ApiException.usage(
                        "Refused %s: settings are read and replaced as a whole, and '%s' does not fit that"
                                .formatted(identifier, param.value()),
                        "Beside SETTINGS it may have catalog:%s, and a restore piece:ID and dry-run"
                                .formatted(piece.originCatalog()));
            }
        }
    }

    private Outcome backUp(StateQueries queries, JobRecord job, DeviceConnection connection) throws RemoteException {
        JobOrder order = JobOrderFactory.backupOrder(queries, job, rpcClients.context());
        CatalogRecord ordered =
                WireCodec.record(job.piece().orElseThrow(), order.getBackup().getFields());
        requireSupportedParams(Identifier.parse(order.getInput()), ordered);
        progressTracker.attach(job.id(), order.getInput(), order.getOutput());
        ReadSettingsReply reply = connection.read(ReadSettingsRequest.newBuilder()
                .setIdentifier(order.getInput())
                .setJob(order.getJob())
                .setPiece(order.getBackup().getPiece())
                .setFields(order.getBackup().getFields()));
        Client client = JobPlanner.clientOf(queries, job);

        Optional<String> tagProblem = findTagProblem(client.view(), reply.getTag());
        if (tagProblem.isPresent()) {
            return failWithAlarm(client, tagProblem.get());
        }
        PieceHeader header;
        try {
            header = SettingsPieceCodec.requireMatchesOrder(
                    reply.getPiece(),
                    reply.getTag(),
                    ordered,
                    job.id(),
                    queries.domainKey(client).domain());
        } catch (StoreException.Corrupt e) {
            return failWithAlarm(
                    client,
                    "The device has sent a different backup than requested: "
                            + AgentReportTruncator.truncateLine(e.getMessage()));
        }
        Endpoint storage = Identifier.parse(order.getOutput()).endpoint();
        try {
            store(rpcClients.storage(storage), reply.getPiece());
        } catch (RemoteException e) {
            return failedOutcome("Storage " + storage + " has not taken the settings", e);
        }
        long bytes = header.record().sizeBytes();
        progressTracker.appendLog(
                job.id(),
                LogLine.newBuilder().setPath("tag").setMessage(reply.getTag()).build());
        return Outcome.newBuilder()
                .setState(Outcome.State.COMPLETED)
                .setPieceHeader(WireCodec.bytes(header.id()))
                .setRoot(WireCodec.bytes(header.root()))
                .setSourceBytes(bytes)
                .setFilesTotal(1)
                .setTotals(Progress.newBuilder()
                        .setFiles(1)
                        .setBytesRead(bytes)
                        .setBytesNew(bytes)
                        .setBytesStored(reply.getPiece().getSerializedSize()))
                .build();
    }

    /** Returns the problem if a device reports a tag that is invalid or differs from the configured one. */
    public static Optional<String> findTagProblem(ClientResource client, String tag) {
        try {
            var _ = TagRule.requireTag(tag);
        } catch (FormatException e) {
            return Optional.of("The device reported an invalid tag: expected " + e.expected());
        }
        return client.tag()
                .filter(recorded -> !recorded.equals(tag))
                .map(recorded -> "The device reports the tag '%s', but '%s' is configured".formatted(tag, recorded));
    }

    private Outcome failWithAlarm(Client client, String message) {
        alarms.raise("client " + client.name(), SecurityAlarmSink.FALSE_REPORT, message);
        return Outcome.newBuilder()
                .setState(Outcome.State.FAILED)
                .setMessage(message)
                .build();
    }

    /** Converts a storage or catalog error to a failed outcome. Rethrows a refusal for a stale epoch. */
    private static Outcome failedOutcome(String what, RemoteException e) throws RemoteException {
        if (e instanceof RemoteException.Refused refused && refused.isStaleEpoch()) {
            throw e;
        }
        return Outcome.newBuilder()
                .setState(Outcome.State.FAILED)
                .setMessage(what + ": " + e.getMessage() + ". Run the job again; see: holdfast status")
                .build();
    }

    private Outcome restore(StateQueries queries, JobRecord job, DeviceConnection connection) throws RemoteException {
        UUID id = job.piece().orElseThrow();
        JobOrder order;
        SettingsPiece piece;
        try {
            CatalogRow row = rpcClients.catalogRow(queries, id);
            order = JobOrderFactory.restoreOrder(queries, job, row.record(), row.header(), rpcClients.context());
            requireSupportedParams(Identifier.parse(order.getOutput()), row.record());
            piece = fetch(rpcClients, queries, row);
        } catch (RemoteException e) {
            return failedOutcome("Backup " + id + " cannot be read", e);
        }
        progressTracker.attach(job.id(), order.getInput(), order.getOutput());
        boolean dryRun = order.getRestore().getDryRun();
        WriteSettingsRequest.Builder request = WriteSettingsRequest.newBuilder()
                .setIdentifier(order.getOutput())
                .setPiece(piece)
                .setDryRun(dryRun);
        if (order.getRestore().hasGrant()) {
            request.setGrant(order.getRestore().getGrant());
        }
        if (order.getRestore().getUndo() == RestoreOrder.Undo.REQUIRED
                && !dryRun
                && connection.write(request.clone().setDryRun(true)).getChanged()) {
            return Outcome.newBuilder()
                    .setState(Outcome.State.FAILED)
                    .setReason(EndReason.UNSAVED.word())
                    .build();
        }
        WriteSettingsReply reply = connection.write(request);
        long settings = AgentReportTruncator.clampCount(reply.getSettings());
        return Outcome.newBuilder()
                .setState(Outcome.State.COMPLETED)
                .setMessage(
                        !reply.getChanged()
                                ? "The device has these settings already"
                                : dryRun ? "The device's settings would be replaced" : "")
                .setFilesTotal(reply.getChanged() ? settings : 0)
                .setFilesUnchanged(reply.getChanged() ? 0 : settings)
                .setTotals(Progress.newBuilder()
                        .setBytesRead(
                                reply.getChanged() && !dryRun ? piece.getData().size() : 0))
                .build();
    }

    private static void store(StorageTarget storage, SettingsPiece piece) throws RemoteException {
        StorageSession session = storage.openReplicationSession(UUID.randomUUID());
        try (StorageClient.PutStream frames = storage.put(session)) {
            frames.put(piece.getData().toByteArray());
            frames.put(piece.getRoot().toByteArray());
            frames.finish();
            if (!storage.commitPiece(session, piece.getHeader().toByteArray())
                    .missing()
                    .isEmpty()) {
                throw new RemoteException.Unknown("it lacks frames that it has acknowledged", null);
            }
        } finally {
            close(storage, session);
        }
    }

    /**
     * Reads the frames of a settings backup from storage.
     *
     * @throws ApiException REFUSED for another kind of backup
     */
    public static SettingsPiece fetch(NodeRpcClients rpcClients, StateQueries queries, CatalogRow row)
            throws RemoteException {
        if (!row.record().optional().containsKey(TagRule.FIELD)) {
            throw ApiException.refused(
                    "Backup " + row.piece() + " holds no settings of a device",
                    "Choose another one; see: holdfast backups");
        }
        Identifier input =
                JobPlanner.readIdentifier(Identifier.parse(row.record().location()), row.piece());
        Endpoint preferred = queries.toPhysicalForRead(input, row.piece()).endpoint();
        Optional<Endpoint> fallback = Stream.of(Site.LOCAL, Site.DR)
                .flatMap(site -> queries.addressAt(input.endpoint(), site).stream())
                .filter(at -> !at.equals(preferred))
                .findFirst();
        return fetch(rpcClients.storage(preferred), fallback.map(rpcClients::storage), row.header());
    }

    /** Falls back to the other site for a damaged or missing frame, because a storage service does not fetch frames for a node. */
    static SettingsPiece fetch(StorageTarget preferred, Optional<StorageTarget> fallback, ChunkId piece)
            throws RemoteException {
        try {
            return fetch(preferred, piece);
        } catch (RemoteException.Refused e) {
            if (fallback.isEmpty() || e.code() != ErrorDetail.Code.NOT_FOUND && e.code() != ErrorDetail.Code.CORRUPT) {
                throw e;
            }
            try {
                return fetch(fallback.get(), piece);
            } catch (RemoteException fallbackError) {
                e.addSuppressed(fallbackError);
                throw e;
            }
        }
    }

    private static SettingsPiece fetch(StorageTarget storage, ChunkId piece) throws RemoteException {
        StorageSession session = storage.openReplicationSession(UUID.randomUUID());
        try {
            byte[] header = storage.read(session, piece);
            byte[] root = storage.read(session, onlyChild(header));
            return SettingsPiece.newBuilder()
                    .setHeader(ByteString.copyFrom(header))
                    .setRoot(ByteString.copyFrom(root))
                    .setData(ByteString.copyFrom(storage.read(session, onlyChild(root))))
                    .build();
        } finally {
            close(storage, session);
        }
    }

    private static ChunkId onlyChild(byte[] frame) throws RemoteException {
        try {
            List<ChunkId> children = Frame.parse(frame, 0, frame.length).children();
            if (children.size() != 1) {
                throw new StoreException.Corrupt("a frame of it names " + children.size() + " others");
            }
            return children.getFirst();
        } catch (StoreException.Corrupt e) {
            throw new RemoteException.Unknown("The storage's answer is not a settings backup: " + e.getMessage(), e);
        }
    }

    private static void close(StorageTarget storage, StorageSession session) {
        try {
            storage.closeSession(session);
        } catch (RemoteException e) {
            LOG.info("Session {} is left to the storage, which ends idle ones: {}", session.id(), e.getMessage());
        }
    }
}
