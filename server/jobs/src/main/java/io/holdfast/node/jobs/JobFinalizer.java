package io.holdfast.node.jobs;

import static io.holdfast.node.jobs.AgentOutcomes.isComplete;
import static io.holdfast.node.jobs.AgentOutcomes.withNote;
import static io.holdfast.node.jobs.AgentOutcomes.withWarning;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.AcknowledgeRequest;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.Retry;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.FoundGuests;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.StorePosition;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FileChanges;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Site;
import io.holdfast.standard.TagRule;
import io.holdfast.standard.TimeSpan;
import io.holdfast.storage.client.PoolResponses;
import io.holdfast.storage.client.StoredPiece;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records a job's outcome: verifies the agent's report at the storage, writes the catalog row, then the cluster state, and only
 * then lets the agent discard the job. Blocks and retries while this node leads. Thread-safe.
 */
final class JobFinalizer {
    /** Longer than a restart of a storage service or catalog, so that a restart does not fail a long backup. */
    static final Duration RETRY_TIMEOUT = Duration.ofMinutes(10);

    private static final Logger LOG = LoggerFactory.getLogger(JobFinalizer.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final JobProgressTracker progressTracker;
    private final SecurityAlarmSink alarms;
    private final Duration retryTimeout;
    private final MachineConfirmer confirmer;

    JobFinalizer(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            JobProgressTracker progressTracker,
            SecurityAlarmSink alarms,
            Duration retryTimeout) {
        this.retryTimeout = retryTimeout;
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.progressTracker = progressTracker;
        this.alarms = alarms;
        this.confirmer = new MachineConfirmer(stateStore, rpcClients);
    }

    /** Ends a job with its agent's outcome, provided that the storage confirms it. */
    void end(JobRecord job, Outcome reported) throws InterruptedException {
        List<MissingSourceDetector> shrunk = findShrunkSources(job, reported);
        Outcome noted = withVanishedGuests(job, reported);
        Outcome outcome = shrunk.isEmpty()
                ? UndoPlanner.withHint(
                        stateStore.state(), job, new RestoreWarnings(stateStore, rpcClients).addTo(job, noted))
                : withSourceWarnings(job, noted, shrunk);
        progressTracker.recordOutcome(
                job.id(),
                job.level().equals(Flag.TEST.word())
                        ? outcome
                        : outcome.toBuilder().clearScreen().build());
        JobState state = switch (outcome.getState()) {
            case COMPLETED -> JobState.COMPLETE;
            case COMPLETED_WITH_WARNINGS -> JobState.COMPLETE_WITH_WARNINGS;
            case CANCELLED -> JobState.CANCELLED;
            case CHECKPOINTED -> JobState.CHECKPOINTED;
            case FAILED, REFUSED, STATE_UNSPECIFIED, UNRECOGNIZED -> JobState.FAILED;
        };
        Progress totals = outcome.getTotals();
        JobTotals counted = new JobTotals(
                outcome.getFilesTotal() == 0 ? totals.getFiles() : outcome.getFilesTotal(),
                outcome.getFilesUnchanged(),
                outcome.getSourceBytes(),
                totals.getBytesRead(),
                totals.getBytesNew(),
                totals.getBytesStored(),
                outcome.getWarnings(),
                AgentReportTruncator.clampCount(outcome.getAsideMillis()));

        if (state.isComplete() && !job.isBackup()) {
            confirmer.confirmFromOutcome(job, outcome);
        }
        if (!state.isComplete() || !job.isBackup()) {
            commit(
                    new StateCommand.JobEnded(
                            job.id(),
                            state,
                            Optional.empty(),
                            partialPiece(job, outcome),
                            counted,
                            state == JobState.CHECKPOINTED
                                    ? JobDrainPlanner.checkpointMessage(
                                            job, stateStore.state().pendingSwitchover())
                                    : state.isComplete() ? outcome.getMessage() : failureMessage(job, outcome),
                            Optional.empty()),
                    EndReason.ofWord(outcome.getReason()));
        } else {
            endCompleteBackup(job, outcome, state, counted, shrunk);
        }
        acknowledgeToAgent(job);
    }

    private void endCompleteBackup(
            JobRecord job, Outcome outcome, JobState state, JobTotals counted, List<MissingSourceDetector> shrunk)
            throws InterruptedException {
        StoredPiece piece;
        try {
            piece = verifyStored(job, outcome);
        } catch (FalseReport e) {
            alarms.raise(alarmSubject(job), SecurityAlarmSink.FALSE_REPORT, e.getMessage());
            fail(job, e.getMessage());
            return;
        } catch (RemoteException e) {
            fail(job, String.valueOf(e.getMessage()));
            return;
        }
        // Before the catalog row, which lists the unconfirmed sources.
        confirmer.confirmFromOutcome(job, outcome);
        ChunkId header = piece.header().id();
        CatalogRow row;
        try {
            row = writeCatalogRow(job, outcome, piece, shrunk);
        } catch (RemoteException e) {
            fail(
                    job,
                    (e instanceof RemoteException.Refused ? "The catalog refused the backup: " : "") + e.getMessage());
            return;
        }
        // Before the job's end, so that a protected backup's mark is protected too.
        Outcome judged = new SuspectBackupMarker(stateStore, rpcClients)
                .markIfSuspect(row.record(), counted)
                .map(reason -> withNote(outcome, "Possible ransomware: %s; see: holdfast status".formatted(reason)))
                .orElse(outcome);
        commit(
                new StateCommand.JobEnded(
                        job.id(),
                        state,
                        Optional.of(row.record()),
                        Optional.of(header),
                        counted,
                        // Last, since the status quotes the start as the cause of a warning.
                        Stream.concat(
                                        Stream.of(judged.getMessage()),
                                        confirmer.unconfirmedNote(job, row.record()).stream())
                                .filter(text -> !text.isEmpty())
                                .collect(Collectors.joining(". ")),
                        Optional.of(new StorePosition(piece.store(), piece.position()))),
                EndReason.OTHER);
    }

    private Outcome withVanishedGuests(JobRecord job, Outcome outcome) {
        return stateStore
                .queries()
                .client(job.client())
                .filter(_ -> isComplete(outcome) && job.isLiveBackup())
                .flatMap(client -> FoundGuests.of(stateStore.state(), client))
                .flatMap(guests -> guests.vanishedMessage().map(text -> text + "; see: " + guests.listCommand()))
                .map(message -> withWarning(outcome, 1, message))
                .orElse(outcome);
    }

    private Outcome withSourceWarnings(JobRecord job, Outcome outcome, List<MissingSourceDetector> shrunk) {
        ClientResource client = JobPlanner.clientOf(stateStore.queries(), job).view();
        List<String> unreported = shrunk.stream()
                .filter(s -> !s.isReportedByAgent())
                .map(s -> s.warningMessage(job, client))
                .toList();
        unreported.forEach(message -> progressTracker.appendLog(
                job.id(),
                LogLine.newBuilder()
                        .setLevel(LogLine.Level.WARNING)
                        .setMessage(message)
                        .build()));
        return withWarning(outcome, unreported.size(), shrunk.getFirst().warningMessage(job, client));
    }

    private List<MissingSourceDetector> findShrunkSources(JobRecord job, Outcome outcome) {
        if (!isComplete(outcome) || !job.isLiveBackup()) {
            return List.of();
        }
        ClusterState state = stateStore.state();
        List<MissingSourceDetector> found = MissingSourceDetector.detect(state, job, outcome);
        if (!found.isEmpty() || !MissingSourceDetector.needsCatalog(state, job)) {
            return found;
        }
        StateQueries queries = stateStore.queries();
        try {
            return MissingSourceDetector.detectFromCatalog(
                    state,
                    job,
                    outcome,
                    new MergedCatalogReader(rpcClients, queries, queries.activeSite())
                            .history(job.client())
                            .map(CatalogRow::record));
        } catch (ApiException e) {
            progressTracker.appendLog(
                    job.id(),
                    LogLine.newBuilder()
                            .setMessage("Not compared with the last backup: " + e.getMessage())
                            .build());
            return found;
        }
    }

    /** Returns the partial piece of an interrupted backup. The next backup may build on it, even at the other site. */
    private static Optional<ChunkId> partialPiece(JobRecord job, Outcome outcome) {
        return job.isBackup() && outcome.getPieceHeader().size() == ChunkId.BYTES
                ? Optional.of(WireCodec.chunkId(outcome.getPieceHeader()))
                : Optional.empty();
    }

    /** Returns the agent's message. For a failed restore, adds a hint if only one site keeps the backup. */
    private String failureMessage(JobRecord job, Outcome outcome) {
        if (job.isBackup() || outcome.getState() == Outcome.State.CANCELLED) {
            return outcome.getMessage();
        }
        return outcome.getMessage()
                + job.piece()
                        .map(p -> JobPlanner.singleSiteHint(stateStore.queries(), p))
                        .orElse("");
    }

    /** Thrown when the storage does not confirm an agent's report. */
    private static final class FalseReport extends Exception {
        FalseReport(String message) {
            super(message);
        }

        @Override
        public String getMessage() {
            return String.valueOf(super.getMessage());
        }
    }

    /**
     * Looks up a reported piece at the storage, since the agent is not trusted. The storage may have moved between sites during
     * the job. Retries until {@code retryTimeout}, and shows the wait in the job's phase.
     */
    private StoredPiece verifyStored(JobRecord job, Outcome outcome)
            throws FalseReport, RemoteException, InterruptedException {
        ChunkId header;
        try {
            header = WireCodec.chunkId(outcome.getPieceHeader());
        } catch (FormatException e) {
            throw new FalseReport("The agent reports a backup without an id: " + e.getMessage());
        }
        UUID piece = job.piece().orElseThrow();
        Retry retry = Retry.upTo(retryTimeout, RETRY_DELAY);
        while (true) {
            StateQueries queries = stateStore.queries();
            Identifier location = job.output();
            Optional<UnreachableStorage> silent = Optional.empty();
            for (Endpoint storage : storageEndpoints(queries, location)) {
                try {
                    Optional<StoredPiece> found = rpcClients.findPiece(storage, header);
                    if (found.isPresent()) {
                        return requireMatchesJob(job, piece, found.get());
                    }
                } catch (RemoteException e) {
                    if (e instanceof RemoteException.Refused refused) {
                        stateStore.onRefusal("storage " + storage, refused);
                    }
                    silent = Optional.of(silent.orElse(new UnreachableStorage(storage, e)));
                }
            }
            if (silent.isEmpty()) {
                throw new FalseReport(
                        "The agent reports backup %s as complete, and the storage does not have it".formatted(piece));
            }
            UnreachableStorage first = silent.get();
            progressTracker.markBlocked(job.id(), "storage " + first.storage(), first.error());
            if (!retry.pause()) {
                throw new RemoteException.Unknown(
                        "Storage %s did not answer for %s, so the backup is not known to be stored: %s. Start the storage, then back up again; see: holdfast status"
                                .formatted(
                                        first.storage(),
                                        TimeSpan.of(retryTimeout),
                                        first.error().getMessage()),
                        first.error());
            }
        }
    }

    private record UnreachableStorage(Endpoint storage, RemoteException error) {}

    /** Returns a storage's current address and, if it has ever moved, its address at the other site. */
    private static List<Endpoint> storageEndpoints(StateQueries queries, Identifier location) {
        Endpoint now = queries.toPhysical(location).endpoint();
        boolean moved = queries.state().failedOverStorages().stream()
                .anyMatch(m -> m.storage().equals(location.endpoint()));
        Stream<Endpoint> others = moved
                ? Stream.of(Site.LOCAL, Site.DR).flatMap(s -> queries.addressAt(location.endpoint(), s).stream())
                : Stream.empty();
        return Stream.concat(Stream.of(now), others).distinct().toList();
    }

    private static StoredPiece requireMatchesJob(JobRecord job, UUID piece, StoredPiece found) throws FalseReport {
        if (found.header().part()) {
            // Garbage collection drops a part as soon as there is a later one.
            throw new FalseReport("The agent reports backup " + piece + " as complete, and stored a part of it");
        }
        CatalogRecord record = found.header().record();
        if (record.piece().equals(piece)
                && record.client().equals(job.client())
                && found.header().job().equals(job.id())) {
            return found;
        }
        throw new FalseReport("The agent reports backup %s as complete, and names backup %s of client %s"
                .formatted(piece, record.piece(), AgentReportTruncator.truncateLine(record.clientName())));
    }

    /** Writes the row in one transaction with its outbox entry. Retries until {@code retryTimeout}, and shows the wait. */
    private CatalogRow writeCatalogRow(
            JobRecord job, Outcome outcome, StoredPiece piece, List<MissingSourceDetector> shrunk)
            throws InterruptedException, RemoteException {
        Retry retry = Retry.upTo(retryTimeout, RETRY_DELAY);
        while (true) {
            StateQueries queries = stateStore.queries();
            Map<String, String> fields = new TreeMap<>();
            fields.put("root", piece.header().root().toString());
            fields.put("files", Long.toString(outcome.getFilesTotal()));
            for (String field : job.isContinuous() ? Continuous.AGENT_FIELDS : List.of(TagRule.FIELD)) {
                Optional.ofNullable(piece.header().record().optional().get(field))
                        .ifPresent(value -> fields.put(field, value));
            }
            fields.put("warnings", Long.toString(outcome.getWarnings()));
            fields.put(CatalogRecord.STORED, Long.toString(outcome.getTotals().getBytesStored()));
            SuspectBackupMarker.changesOf(outcome).ifPresent(changes -> fields.put(FileChanges.FIELD, changes.text()));
            fields.putAll(applyReportQuota(job, MissingSourceDetector.catalogFields(shrunk, outcome)));
            if (!outcome.getMethods().isEmpty()) {
                fields.put(CatalogRecord.METHODS, outcome.getMethods());
                fields.put(CatalogRecord.AGENT, outcome.getAgentVersion());
            }
            if (job.isImport() && outcome.getImportedCount() > 0) {
                fields.put(CatalogRecord.SOURCES, String.join("\n", outcome.getImportedList()));
            }
            if (job.isImport() && outcome.getImportSeries() != 0) {
                fields.put(CatalogRecord.IMPORT_SERIES, Long.toHexString(outcome.getImportSeries()));
            }
            if (outcome.getAfterFailed()) {
                fields.put(JobRecord.AFTER_FAILED_KEY, "true");
            }
            if (outcome.getLeftOut() > 0) {
                fields.put(JobRecord.LEFT_OUT_KEY, Long.toString(outcome.getLeftOut()));
            }
            CatalogRecord record = JobPlanner.catalogRow(queries, job, outcome.getSourceBytes(), fields);
            CatalogRow row = new CatalogRow(record, piece.header().id());
            try {
                rpcClients.catalogOf(queries, record).record(row);
                return row;
            } catch (RemoteException.Refused e) {
                stateStore.onRefusal("catalog of job " + job.id(), e);
                if (!e.isStaleEpoch()) {
                    throw e;
                }
                throw new InterruptedException("overtaken"); // the next leader finishes the job
            } catch (RemoteException e) {
                progressTracker.markBlocked(job.id(), "catalog " + record.originCatalog(), e);
                if (!retry.pause()) {
                    throw new RemoteException.Unknown(
                            "Catalog %s did not answer for %s, so the backup is not known to be listed: %s. Start the catalog, then back up again; see: holdfast status"
                                    .formatted(record.originCatalog(), TimeSpan.of(retryTimeout), e.getMessage()),
                            e);
                }
            }
        }
    }

    void fail(JobRecord job, String message) throws InterruptedException {
        fail(job, EndReason.OTHER, message);
    }

    void fail(JobRecord job, EndReason reason, String message) throws InterruptedException {
        progressTracker.appendError(job.id(), message);
        commitEnd(job, JobState.FAILED, reason, message);
    }

    /** Ends a job whose agent has been silent for too long. */
    void failUnreachable(JobRecord job, long silentNanos, String cause) throws InterruptedException {
        StateQueries queries = stateStore.queries();
        fail(
                job,
                EndReason.AGENT_UNREACHABLE,
                "The agent did not answer for %s s at %s: %s. Start the agent, then run the job again"
                                .formatted(
                                        TimeUnit.NANOSECONDS.toSeconds(silentNanos),
                                        JobPlanner.agentOf(queries, job),
                                        queries.withDisplayNames(cause))
                        + UndoPlanner.otherWayToCopy(job));
    }

    /** Commits the end of a job that produced no piece. */
    void commitEnd(JobRecord job, JobState state, EndReason reason, String message) throws InterruptedException {
        commit(
                new StateCommand.JobEnded(
                        job.id(), state, Optional.empty(), Optional.empty(), JobTotals.NONE, message, Optional.empty()),
                reason);
    }

    private void commit(StateCommand.JobEnded ended, EndReason reason) throws InterruptedException {
        UUID operation = StateQueries.idOf("job-ended/" + ended.job());
        Optional<Long> sent = stateStore
                .state()
                .job(ended.job())
                .filter(job -> job.state() == JobState.OPEN)
                .flatMap(this::revokeTicket);
        stateStore.submitWhileLeading(
                withReason(
                        applyReportQuota(
                                sent.map(bytes -> withStoredBytes(ended, bytes)).orElse(ended)),
                        reason),
                operation);
    }

    /**
     * Adds the reason to a failure. A roaming client's disconnect becomes CANCELLED rather than FAILED. So does a
     * checkpointed log backup, which needs no successor because the next one starts by itself, and an undo copy, whose restore has ended.
     */
    private StateCommand.JobEnded withReason(StateCommand.JobEnded ended, EndReason reason) {
        Optional<JobRecord> job = stateStore.state().job(ended.job());
        if (ended.state() == JobState.CHECKPOINTED
                && job.filter(j -> j.isContinuous() || j.isUndoCopy()).isPresent()) {
            return ended.withOutcome(JobState.CANCELLED, "Stopped for a switchover", reason);
        }
        if (ended.state() == JobState.FAILED
                && reason.isDisconnection()
                && job.filter(JobRecord::isLiveBackup)
                        .flatMap(j -> stateStore.queries().client(j.client()))
                        .filter(client -> client.view().roaming())
                        .isPresent()) {
            return ended.withOutcome(
                    JobState.CANCELLED,
                    "Interrupted: the client is away, and is backed up when it is connected again. ("
                            + ended.message().replaceFirst("[.;] (Start|Check|Data|run) .*", "")
                            + ")",
                    EndReason.INTERRUPTED);
        }
        if (reason == EndReason.SERVER_DOWN
                && job.filter(j -> j.isRestore() && JobPlanner.isDryRun(j.job()))
                        .flatMap(j -> j.input().param(RestoreSpec.SOURCE_PARAM))
                        .isPresent()) {
            // Only the plan's task knows whether a hook starts that server in time.
            return ended.withOutcome(JobState.CANCELLED, ended.message(), reason);
        }
        return ended.state() == JobState.FAILED || ended.state() == JobState.CANCELLED
                ? ended.withOutcome(ended.state(), ended.message(), reason)
                : ended;
    }

    /**
     * Revokes a job's ticket, which a compromised agent could otherwise use for a day. A storage that misses this call closes
     * the sessions later.
     *
     * @return the bytes uploaded, as counted by the storage; empty if unknown
     */
    private Optional<Long> revokeTicket(JobRecord job) {
        if (DeviceSettingsExecutor.isSettingsJob(job)) {
            return Optional.empty(); // a device has no ticket
        }
        try {
            Identifier stored = job.storageEnd();
            StateQueries queries =
                    job.isBackup() ? stateStore.queries() : JobMachine.addressResolver(stateStore.queries(), job);
            Endpoint storage = queries.toPhysical(stored).endpoint();
            // For a pool, sum over the members that respond.
            List<String> stores = PoolQueries.stores(stateStore.state(), storage).stream()
                    .map(Endpoint::toString)
                    .toList();
            return PoolResponses.of(
                            stores,
                            PoolResponses.SHORT_GRACE,
                            at -> rpcClients.gcClient(Endpoint.parse(at)).endJob(job.id()))
                    .successes()
                    .values()
                    .stream()
                    .flatMap(Optional::stream)
                    .reduce(Long::sum);
        } catch (RemoteException | ApiException e) {
            LOG.debug("Could not revoke the ticket of job {}: {}", job.id(), e.getMessage());
            return Optional.empty();
        }
    }

    /** Replaces the agent's byte count with the storage's, because quotas, history and the DR backlog depend on it. */
    private static StateCommand.JobEnded withStoredBytes(StateCommand.JobEnded ended, long sent) {
        return new StateCommand.JobEnded(
                ended.job(),
                ended.state(),
                ended.row(),
                ended.pieceHeader(),
                ended.totals().withBytesStored(sent),
                ended.message(),
                ended.reason(),
                ended.stored());
    }

    private Map<String, String> applyReportQuota(JobRecord job, Map<String, String> fields) {
        Map<String, String> truncated = AgentReportQuota.truncateFields(job, fields);
        if (truncated.equals(fields) || !AgentReportQuota.isUsedUp(stateStore.state(), job.client())) {
            return fields;
        }
        progressTracker.appendError(
                job.id(), AgentReportQuota.TRUNCATION_NOTICE + ": not all of its disks and sources are monitored");
        return truncated;
    }

    private StateCommand.JobEnded applyReportQuota(StateCommand.JobEnded ended) {
        if (ended.message().length() <= AgentReportTruncator.MAX_LINE_CHARS
                || stateStore
                        .state()
                        .job(ended.job())
                        .filter(job -> AgentReportQuota.isUsedUp(stateStore.state(), job.client()))
                        .isEmpty()) {
            return ended;
        }
        progressTracker.appendError(ended.job(), AgentReportQuota.TRUNCATION_NOTICE + ": " + ended.message());
        return ended.withOutcome(ended.state(), AgentReportTruncator.truncateLine(ended.message()), ended.reason());
    }

    private void acknowledgeToAgent(JobRecord job) {
        if (job.isImport()) {
            return; // an import has no agent
        }
        try {
            Endpoint endpoint = JobPlanner.agentOf(stateStore.queries(), job);
            var _ = rpcClients
                    .agent(endpoint, job.client(), Duration.ofSeconds(10))
                    .acknowledge(AcknowledgeRequest.newBuilder()
                            .setContext(rpcClients.context())
                            .setJob(WireCodec.bytes(job.id()))
                            .build());
        } catch (StatusRuntimeException | ApiException e) {
            LOG.info("Could not acknowledge the end of job {} to its agent: {}", job.id(), e.getMessage());
        }
    }

    String alarmSubject(JobRecord job) {
        return "client " + stateStore.queries().clientName(job.client());
    }
}
