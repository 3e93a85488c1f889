package io.holdfast.node.jobs;

import com.google.common.primitives.Longs;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.proto.v1.Told;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Builds the orders for agents, and the tickets for storages, from the jobs that {@link JobPlanner} makes. */
public final class JobOrderFactory {

    /** A backup's upload limit if its client has no quota and no earlier backup. */
    private static final long MAX_JOB_BYTES = 16L << 40;

    /** How many earlier pieces a backup builds on. Limited because the storage must walk each one. */
    private static final int MAX_BASE_PIECES = 32;

    private JobOrderFactory() {}

    /** Returns the agent's order for an open job, with its ticket. */
    static JobOrder create(NodeRpcClients rpcClients, StateQueries queries, JobRecord job) throws RemoteException {
        if (job.isBackup()) {
            JobOrder.Builder order = backupOrder(queries, job, rpcClients.context()).toBuilder();
            TicketBody.Builder ticket =
                    BasePieceLookup.addBasePieces(backupTicket(queries, job), queries, rpcClients, job.client());
            new ComparisonPlanner(queries, rpcClients, job).addTo(order.getBackupBuilder(), ticket);
            return withTicket(rpcClients, order.build(), ticket, order.getOutput());
        }
        CatalogRow row = restoredRow(rpcClients, queries, job);
        JobOrder order = restoreOrder(queries, job, row.record(), row.header(), rpcClients.context());
        // A dry run of a database restore needs content: it reads the dump's metadata.
        boolean namesOnly = order.getRestore().getDryRun()
                && order.getRestore().getIsolatedRun().isEmpty()
                && !Source.isNamed(Source.place(job.output()));
        return withTicket(
                rpcClients,
                order,
                readTicket(
                                job.id(),
                                JobPlanner.clientOf(queries, job),
                                JobPlanner.domainKeyOf(queries, row.record()).domain(),
                                row.header())
                        .setNamesOnly(namesOnly),
                order.getInput());
    }

    /** The backup that a restore reads. A checkpoint is in no catalog, and is asked of the store. */
    static CatalogRow restoredRow(NodeRpcClients rpcClients, StateQueries queries, JobRecord restore)
            throws RemoteException {
        UUID piece = restore.piece().orElseThrow();
        Optional<ChunkId> checkpoint = restore.input()
                .param(RestoreSpec.CHECKPOINT_PARAM)
                .map(hex -> ChunkId.of(HexFormat.of().parseHex(hex)));
        if (checkpoint.isEmpty()) {
            return rpcClients.catalogRow(queries, piece);
        }
        Endpoint storage = JobMachine.addressResolver(queries, restore)
                .toPhysicalForRead(restore.input(), piece)
                .endpoint();
        return rpcClients
                .findPiece(storage, checkpoint.get())
                .map(found -> new CatalogRow(found.header().record(), checkpoint.get()))
                .orElseThrow(() -> ApiException.notFound(
                        "Storage " + storage + " lacks checkpoint " + piece, "A later one is applied by itself"));
    }

    private static JobOrder withTicket(
            NodeRpcClients rpcClients, JobOrder order, TicketBody.Builder ticket, String storage) {
        return order.toBuilder()
                .setTicket(
                        rpcClients.signTicket(ticket, Identifier.parse(storage).endpoint()))
                .build();
    }

    /** Builds the order for the client's agent, with all addresses resolved. */
    static JobOrder backupOrder(StateQueries queries, JobRecord job, RequestContext context) {
        Chunking chunking = queries.mbr().chunking();
        CatalogRecord row = JobPlanner.catalogRow(queries, job, 0, Map.of());
        StateQueries machine = JobMachine.addressResolver(queries, job);
        ClientResource client = JobPlanner.clientOf(queries, job).view();
        BackupRules rules = client.rules();
        boolean runsHooks = job.jobKind().runsHooks();
        BackupOrder.Builder backup = BackupOrder.newBuilder()
                .setPiece(WireCodec.bytes(row.piece()))
                .setLevel(job.level())
                .setFields(toPieceFields(row))
                .setExcludeCaches(rules.excludeCaches())
                .setExcludeLarger(rules.excludeLarger().orElse(0L))
                .setShipWal(!client.shippingServers().isEmpty())
                .setEveryMoment(client.continuous())
                .setSnapshot(rules.snapshot() == BackupRules.Snapshots.REQUIRED
                        || job.input().has(Source.SNAP))
                .setSnapshotIfPossible(rules.snapshot() == BackupRules.Snapshots.WHERE_POSSIBLE
                        && job.input().param("device").isEmpty())
                .setRunBefore(runsHooks ? rules.runBefore().orElse("") : "")
                .setRunAfter(runsHooks ? rules.runAfter().orElse("") : "")
                .setRunSeconds((int) rules.runLimit().toSeconds())
                .setBytesPerSecond(rules.bandwidth().orElse(0L))
                .setBefore(NamedSourcePlanner.previousPieces(queries.state(), job, row))
                .addAllMounted(MissingSourceDetector.expectedMountPoints(queries.state(), job));
        backup.getChunkingBuilder()
                .setMin(chunking.minBytes())
                .setAverage(chunking.averageBytes())
                .setMax(chunking.maxBytes())
                .setNormalization(chunking.normalization());
        List<String> paths = NamedSourcePlanner.filePaths(job.input());
        for (String pattern : queries.excludes(JobPlanner.clientOf(queries, job))) {
            Stream.concat(
                            anchorExclude(job.input().location(), paths, pattern),
                            Stream.of(pattern).filter(_ -> job.input().has(Source.LOCAL_FILE_SYSTEMS)))
                    .distinct()
                    .forEach(backup::addExclude);
        }
        if (job.input().has(Source.LOCAL_FILE_SYSTEMS)) {
            backup.addAllExclude(OwnerRestoreParams.copyPatterns(queries.state(), job.client()));
        }
        if (job.isUndoCopy()) {
            UndoPlanner.addTo(backup, job);
        }
        if (job.isContinuous()) {
            ContinuousPlanner.addTo(backup, queries, job, row);
        }
        return JobOrder.newBuilder()
                .setContext(context)
                .setJob(WireCodec.bytes(job.id()))
                .setInput(machine.toPhysical(job.input()).toString())
                .setOutput(queries.toPhysical(job.output()).toString())
                .setBackup(backup.addAllNamed(NamedSourcePlanner.resolveNamedSources(machine, job.input())))
                .build();
    }

    /**
     * Rewrites an exclude pattern for the agent, which anchors a leading slash at the input's location. Users mean it either
     * relative to each source, or as an absolute path on the client.
     */
    static Stream<String> anchorExclude(String location, List<String> sources, String pattern) {
        String negation = pattern.startsWith("!") ? "!" : "";
        String path = pattern.substring(negation.length());
        String root = location.equals("/") ? "" : location;
        if (!path.startsWith("/")) {
            return Stream.of(pattern);
        }
        if (!root.isEmpty() && path.startsWith(root + "/")) {
            return Stream.of(negation + path.substring(root.length()));
        }
        if (sources.isEmpty()) {
            return Stream.of(pattern);
        }
        Stream<String> fromEach = sources.stream()
                .map(source -> negation + BackupRules.literalPattern(source.substring(root.length())) + path);
        return sources.stream().anyMatch(source -> path.startsWith(source + "/")) ? Stream.of(pattern) : fromEach;
    }

    /** Builds the order for the target's agent, which reads from a site that keeps the piece. */
    static JobOrder restoreOrder(
            StateQueries queries, JobRecord job, CatalogRecord row, ChunkId header, RequestContext context) {
        RestoreSpec spec = RestoreSpec.of(job.output());
        RestoreOrder.Builder restore = RestoreOrder.newBuilder()
                .setPiece(WireCodec.bytes(row.piece()))
                .setPieceHeader(WireCodec.bytes(header))
                .setTarget(job.output().location())
                .setTold(reportedSize(row))
                .addAllInclude(spec.include())
                .setOverwrite(RestoreOrder.Overwrite.valueOf(spec.overwrite().name()))
                .setRevoked(queries.state().revokedSince().test(row.client(), row.backupTimeMicros()))
                .setElsewhere(job.input().param(RestoreSpec.IN_ADVANCE_PARAM).isPresent()
                        || NamedSourcePlanner.isCrossMachineRestore(
                                row, job, JobPlanner.clientOf(queries, job).view()))
                .addAllOwnSource(NamedSourcePlanner.ownDatabasesAtTarget(queries, row, job))
                .setByPlan(job.input().param(RestoreSpec.SOURCE_PARAM).isPresent())
                .setDryRun(spec.has(Flag.DRY_RUN));
        restore.setTrusted(spec.has(Flag.TRUSTED) && (!restore.getRevoked() || spec.has(Flag.THOUGH_REVOKED)));
        if (!spec.from().isEmpty()) {
            restore.setFrom(spec.from());
        }
        job.input()
                .param(RestoreSpec.ISOLATED_PARAM)
                .ifPresent(run -> restore.setIsolatedRun(WireCodec.bytes(UUID.fromString(run))));
        UndoPlanner.addTo(restore, queries.state(), job);
        spec.grant().ifPresent(grant -> restore.setGrant(JobPlanner.parseGrant(grant)));
        StateQueries machine = JobMachine.addressResolver(queries, job);
        return JobOrder.newBuilder()
                .setContext(context)
                .setJob(WireCodec.bytes(job.id()))
                .setInput(machine.toPhysicalForRead(job.input(), row.piece()).toString())
                .setOutput(
                        machine.toPhysical(RestoreSpec.forMethod(job.output())).toString())
                .setRestore(restore)
                .build();
    }

    /** The size that a piece's backup reported, which limits its restore. */
    public static Told reportedSize(CatalogRecord row) {
        return Told.newBuilder()
                .setBytes(row.sizeBytes())
                .setFiles(
                        Objects.requireNonNullElse(Longs.tryParse(row.optional().getOrDefault("files", "")), 0L))
                .build();
    }

    /** Builds a backup's storage ticket. {@link NodeRpcClients} adds the storage and signs it. */
    static TicketBody.Builder backupTicket(StateQueries queries, JobRecord job) {
        Client client = JobPlanner.clientOf(queries, job);
        CatalogRecord row = JobPlanner.catalogRow(queries, job, 0, Map.of());
        List<JobRecord> before = job.isContinuous()
                ? NamedSourcePlanner.previousBackups(queries.state(), job, row)
                : baseJobs(queries.state(), job).toList();
        // Skip failed backups, whose sizes are unverified.
        long newest = before.stream()
                .filter(j -> j.state().isComplete())
                .findFirst()
                .map(j -> j.totals().sourceBytes())
                .orElse(0L);
        return ticket(
                        job.id(),
                        client,
                        queries.domainKey(client).domain(),
                        Purpose.BACKUP,
                        before.stream().map(j -> j.pieceHeader().orElseThrow()).toList())
                .setMaxBytes(ClientUploadQuota.of(queries, client, job.openedMicros())
                        .map(quota -> quota.remainingBytes(client.name()))
                        .orElse(MAX_JOB_BYTES + 4 * newest)) // cannot overflow: see
                // AgentReportTruncator
                .setPiece(WireCodec.bytes(row.piece()))
                .setFields(toPieceFields(row));
    }

    /** The jobs whose pieces a backup builds on, newest first. */
    static Stream<JobRecord> baseJobs(ClusterState state, JobRecord backup) {
        return state.jobsOf(backup.client()).stream()
                .filter(j -> j.pieceHeader().isPresent() && j.expiredMicros() == 0)
                .filter(j -> backup.isContinuous() || !j.isContinuous())
                .filter(j -> backup.isUndoCopy() || !j.isUndoCopy())
                .limit(backup.isContinuous() ? Long.MAX_VALUE : MAX_BASE_PIECES);
    }

    /** Builds a ticket that lets an agent read one piece. */
    public static TicketBody.Builder readTicket(UUID job, Client reader, UUID domain, ChunkId header) {
        return ticket(job, reader, domain, Purpose.RESTORE, List.of(header));
    }

    /** Builds a ticket that lets an agent list the file names of pieces, but not read their content. */
    public static TicketBody.Builder listingTicket(Client reader, UUID domain, List<ChunkId> headers) {
        return ticket(UUID.randomUUID(), reader, domain, Purpose.RESTORE, headers)
                .setNamesOnly(true);
    }

    private static TicketBody.Builder ticket(
            UUID job, Client client, UUID domain, Purpose purpose, List<ChunkId> pieces) {
        return TicketBody.newBuilder()
                .setJob(WireCodec.bytes(job))
                .setClient(WireCodec.bytes(client.id()))
                .setAgent(client.id().toString())
                .setPurpose(purpose)
                .setDomain(WireCodec.bytes(domain))
                .setPieces(WireCodec.bytes(pieces));
    }

    private static PieceFields toPieceFields(CatalogRecord row) {
        return PieceFields.newBuilder()
                .setClient(WireCodec.bytes(row.client()))
                .setClientName(row.clientName())
                .setDataPiece(row.dataPiece())
                .setType(row.type())
                .setOwner(row.owner())
                .setLocation(row.location())
                .setBackupTimeMicros(row.backupTimeMicros())
                .setExpiryMicros(row.expiryMicros())
                .setOriginCatalog(row.originCatalog())
                .putAllOptional(row.optional())
                .build();
    }
}
