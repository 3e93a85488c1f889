package io.holdfast.agent.service;

import io.grpc.Channel;
import io.holdfast.agent.child.ChildProcessJobRunner;
import io.holdfast.agent.disk.GuestPower;
import io.holdfast.agent.disk.SystemVolumes;
import io.holdfast.agent.files.NetworkMounts;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.method.OmissionReportingRestore;
import io.holdfast.agent.orders.ReadGrantCrypto;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.RemoteStorage;
import io.holdfast.agent.piece.UploadRateLimiter;
import io.holdfast.agent.plan.Isolations;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.FindStore;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.stream.StreamBackup;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.PathBytes;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import io.holdfast.standard.UndoCopy;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.tls.MultiConnectionChannel;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates a node's order, and binds it to this client's keys and to the {@link Method} and storage that it names. Does not start
 * the job. Thread-safe.
 */
final class JobTaskFactory {
    private static final Logger log = LoggerFactory.getLogger(JobTaskFactory.class);

    private final MediaAgentService.Options options;
    private final MethodRegistry methods;
    private final HookedBackupRunner hookedRunner;
    private final OwnerRestoreFolders ownerRestores;
    private final ChildProcessJobRunner childRunner;
    private final Isolations isolations;
    private final boolean isRescueSystem;
    private final UploadRateLimiter rateLimiter = new UploadRateLimiter(System::nanoTime);

    JobTaskFactory(
            MediaAgentService.Options options,
            MethodRegistry methods,
            HookedBackupRunner hookedRunner,
            ChildProcessJobRunner childRunner,
            Isolations isolations,
            boolean isRescueSystem) {
        this.isolations = isolations;
        this.isRescueSystem = isRescueSystem;
        this.childRunner = childRunner;
        this.options = options;
        this.methods = methods;
        this.hookedRunner = hookedRunner;
        this.ownerRestores = new OwnerRestoreFolders(options, childRunner);
    }

    /**
     * Creates the task for a job order.
     *
     * @throws RuntimeException with a message for the caller if the order is invalid
     */
    JobTask create(UUID id, JobOrder order, Epoch epoch) {
        if (isRescueSystem
                && !(order.hasRestore() && Identifier.parse(order.getOutput()).has(SourceKind.RESCUE.method()))) {
            // A backup would pass for the client's, and restored files would end with the reboot.
            throw RpcErrors.refused(
                    "The machine is running its rescue image, and takes no job but the restore of its system",
                    "Finish 'holdfast rescue', and reboot it");
        }
        return switch (order.getWhatCase()) {
            case BACKUP -> backupTask(id, order, order.getBackup(), epoch);
            case RESTORE -> restoreTask(id, order, order.getRestore(), epoch);
            case WHAT_NOT_SET ->
                throw RpcErrors.refused(
                        "Refused job " + id + ": it orders neither backup nor restore", "Correct the job request");
        };
    }

    private JobTask backupTask(UUID id, JobOrder order, BackupOrder backupOrder, Epoch epoch) {
        Identifier input = Identifier.parse(order.getInput());
        Identifier output = Identifier.parse(order.getOutput());
        requireDirection(input, "READ", "input of a backup");
        requireDirection(output, "WRITE", "output of a backup");
        requireThisAgent(input, "input");
        Endpoint storage = requireStorage(output, "output");
        boolean incremental = switch (backupOrder.getLevel()) {
            case "full", UndoCopy.LEVEL -> false;
            case "incremental", Continuous.LEVEL, Continuous.ORDER_LEVEL -> true;
            default ->
                throw RpcErrors.refused("Refused level '" + backupOrder.getLevel() + "'", "Use full or incremental");
        };
        PieceWriter.Spec piece = PieceWriter.Spec.of(id, backupOrder)
                .withScratchFolder(new TempFileFolder(options.dataDir()))
                .withWorkers(options.workers());
        ClientKeys keys = options.keys().get();
        boolean isUndoCopy = backupOrder.getLevel().equals(UndoCopy.LEVEL);
        Method.Backup backup = new Method.Backup(
                input,
                piece,
                keys,
                incremental,
                epoch,
                options.tls()
                        .folder()
                        .filter(_ -> !isUndoCopy)
                        .map(identity -> IdentityExclusion.addTo(backupOrder, input, identity))
                        .orElse(backupOrder));
        Method.Transfer transfer = isUndoCopy
                ? UndoCopyBackup.of(backup, methods, options.dataDir())
                : isContinuous(backupOrder)
                        ? methods.forSource(input).follow(backup)
                        : backupOrder.getNamedCount() == 0
                                ? methods.forSource(input).source(backup)
                                : StreamBackup.ofSeveral(backup, methods);
        String versions = methodVersions(input);
        TicketBody ticket = JobTickets.parseUnverified(order.getTicket());
        if (!ticket.getDomain().equals(WireCodec.bytes(keys.domain()))) {
            String name = backupOrder.getFields().getClientName();
            throw RpcErrors.refused(
                    "The agent of %s has the key of another dedup domain than this backup is for".formatted(name),
                    "If the client was moved just now, run the backup again; else: holdfast client enrol " + name);
        }
        ChangeReporter reporter = new ChangeReporter(
                keys,
                isUndoCopy || isContinuous(backupOrder)
                        ? List.of()
                        : Stream.of(backupOrder.getPredecessors(), ticket.getPieces())
                                .flatMap(ids -> WireCodec.chunkIds(ids, JobTickets.MAX_PIECES).stream())
                                .distinct()
                                .toList(),
                backupOrder.getBaselinesList());
        JobTask work = monitor -> {
            new SystemVolumes(options.dataDir(), backupOrder).warnOfMissing(monitor);
            try (RemoteStorage session = RemoteStorage.open(
                    storageTarget(storage, ticket, epoch), id, order.getOutput(), Purpose.BACKUP, order.getTicket())) {
                JobStorage sent = backupOrder.getBytesPerSecond() == 0
                        ? session
                        : rateLimiter.limit(session, backupOrder.getBytesPerSecond(), monitor);
                return reporter.run(transfer, sent, monitor)
                        .setMethods(versions)
                        .setAgentVersion(options.version());
            }
        };
        JobTask hooked = transfer instanceof Method.FromSnapshot snapshot
                ? hookedRunner.withSnapshot(
                        id, backupOrder, input.location(), snapshot, explainStorageErrors(storage, work))
                : hookedRunner.withHooks(id, backupOrder, input.location(), explainStorageErrors(storage, work));
        if (backupOrder.getRunBefore().isEmpty() || !Source.methodsOf(input).contains(SourceKind.LIBVIRT.method())) {
            return hooked;
        }
        return monitor -> {
            GuestPower.noteRunningGuests(options.dataDir(), monitor);
            return hooked.perform(monitor);
        };
    }

    static boolean isContinuous(BackupOrder order) {
        return order.getLevel().equals(Continuous.LEVEL) || order.getLevel().equals(Continuous.ORDER_LEVEL);
    }

    /** Wraps a task to replace raw gRPC errors with a message that names the storage and says what to do. */
    private static JobTask explainStorageErrors(Endpoint storage, JobTask work) {
        return monitor -> {
            try {
                return work.perform(monitor);
            } catch (RemoteException.Unavailable | RemoteException.Unknown e) {
                if (e instanceof RemoteException.Unavailable unavailable && unavailable.fromServer()) {
                    throw e;
                }
                log.warn("storage {} has failed a job: {}", storage, e.getMessage());
                throw storageFailure(storage, e);
            }
        };
    }

    private static JobFailed storageFailure(Endpoint storage, RemoteException e) {
        if (e instanceof RemoteException.Unknown unknown
                && unknown.serverMessage().isPresent()) {
            return new JobFailed("Storage %s is running, but failed the job. %s. Fix that, then run the job again"
                    .formatted(storage, unknown.serverMessage().get()));
        }
        return new JobFailed(
                EndReason.STORAGE_UNREACHABLE,
                "Storage "
                        + storage
                        + " does not answer. Data already stored is kept. Start it, or fix the connection, then run the job again");
    }

    /** Returns the names and versions of the methods that handle an input. */
    private String methodVersions(Identifier input) {
        return Source.methodsOf(input).stream()
                .flatMap(name -> methods.findByName(name).stream())
                .map(method -> method.name() + " " + method.version())
                .collect(Collectors.joining(", "));
    }

    private JobTask restoreTask(UUID id, JobOrder order, RestoreOrder restoreOrder, Epoch epoch) {
        Identifier input = Identifier.parse(order.getInput());
        Identifier output = Identifier.parse(order.getOutput());
        requireDirection(input, "READ", "input of a restore");
        requireDirection(output, "WRITE", "output of a restore");
        requireThisAgent(output, "output");
        Endpoint storage = requireStorage(input, "input");
        Method method = methods.forTarget(output);
        if (restoreOrder.getUndo() == RestoreOrder.Undo.REQUIRED
                && !restoreOrder.getDryRun()
                && Overwrite.of(output).replaces()
                && !method.savesFirst()) {
            throw RpcErrors.refused(
                    "Method %s %s cannot save what it replaces; nothing was restored"
                            .formatted(method.name(), method.version()),
                    "Upgrade its package, or give that data up with --no-undo");
        }
        Method.Restore restore = new Method.Restore(
                output,
                id,
                WireCodec.uuid(restoreOrder.getPiece(), "backup id"),
                WireCodec.chunkId(restoreOrder.getPieceHeader()),
                pieceKey(restoreOrder.hasGrant(), restoreOrder.getGrant()),
                restoreOrder);
        Method.Transfer transfer = ownerRestores.wrap(
                input,
                restore,
                !restoreOrder.getIsolatedRun().isEmpty()
                        ? isolated(method, restore)
                        : restoreOrder.hasGrant()
                                ? childRunner.restore(method, methods.packageOf(method), restore, Optional.empty())
                                : new OmissionReportingRestore(method, restore));
        TicketBody ticket = JobTickets.parseUnverified(order.getTicket());
        long orderNanos = System.nanoTime();
        JobTask work = monitor -> {
            if (input.param(RestoreSpec.SOURCE_PARAM).isPresent()) {
                monitor.guardTargets(target -> NetworkMounts.requireConfirmed(
                        options.dataDir(), PathBytes.path(target.getBytes(StandardCharsets.UTF_8))));
                if (output.location().startsWith("/")) {
                    monitor.checkTarget(output.location());
                }
            }
            try (RemoteStorage session = RemoteStorage.open(
                    storageTarget(storage, ticket, epoch), id, order.getInput(), Purpose.RESTORE, order.getTicket())) {
                long waited = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - orderNanos);
                if (restoreOrder.hasTold()) {
                    monitor.allow(restoreOrder.getTold());
                }
                Outcome.Builder outcome = transfer.run(session, monitor);
                return restoreOrder.getDryRun()
                        ? outcome
                        : outcome.setFirstByteMillis(waited + outcome.getFirstByteMillis());
            }
        };
        return explainStorageErrors(storage, work);
    }

    /** The order is a dry run for this machine and for the cluster's records, and a real restore only in the test's copy. */
    private Method.Transfer isolated(Method method, Method.Restore dryRun) {
        UUID run = WireCodec.uuid(dryRun.order().getIsolatedRun(), "run id");
        Identifier output = dryRun.output();
        Method.Restore real = new Method.Restore(
                output.withParams(output.params().stream()
                        .filter(param -> !param.equals(RestoreSpec.Flag.DRY_RUN.param()))
                        .toList()),
                dryRun.job(),
                dryRun.piece(),
                dryRun.header(),
                dryRun.key(),
                dryRun.order().toBuilder().setDryRun(false).build());
        return (storage, monitor) -> {
            Outcome.Builder outcome = childRunner
                    .restore(method, methods.packageOf(method), real, Optional.of(isolations.require(run)))
                    .run(storage, monitor);
            return outcome.setMessage(
                    "In isolation: " + (outcome.getMessage().isEmpty() ? "restored" : outcome.getMessage()));
        };
    }

    /** Opens a storage session for reading the pieces named in the store's ticket. */
    JobStorage openSession(FindStore store, Epoch epoch) throws IOException {
        TicketBody ticket = JobTickets.parseUnverified(store.getTicket());
        Endpoint storage = requireStorage(Identifier.parse(store.getInput()), "input");
        return RemoteStorage.open(
                storageTarget(storage, ticket, epoch),
                WireCodec.uuid(ticket.getJob(), "job id"),
                store.getInput(),
                Purpose.RESTORE,
                store.getTicket());
    }

    /** One of the client's own pieces, with the session that reads it. */
    record OwnPiece(JobStorage session, PieceReader piece) implements AutoCloseable {
        @Override
        public void close() {
            piece.close();
            session.close();
        }
    }

    /** Opens the one piece that a ticket names. */
    OwnPiece openPiece(FindStore store, Epoch epoch, JobMonitor monitor) throws IOException {
        ChunkId header =
                WireCodec.chunkId(JobTickets.parseUnverified(store.getTicket()).getPieces());
        JobStorage session = openSession(store, epoch);
        try {
            return new OwnPiece(
                    session,
                    PieceReader.open(
                            session, piece -> piece.open(options.keys().get()), header, monitor::checkCancelled));
        } catch (IOException | RuntimeException e) {
            session.close();
            throw e;
        }
    }

    /** Returns the key for a piece: from another client's grant if there is one, otherwise from this client's keys. */
    PieceKey pieceKey(boolean granted, Grant grant) {
        return granted
                ? ReadGrantCrypto.pieceKey(grant, options.tls())
                : piece -> piece.open(options.keys().get());
    }

    StorageTarget storageTarget(Endpoint named, TicketBody ticket, Epoch epoch) {
        return StorageTarget.of(named, ticket, (endpoint, id) -> storageClient(endpoint, id, epoch));
    }

    private StorageClient storageClient(Endpoint storage, String id, Epoch epoch) {
        Channel channel = options.storageChannels().apply(storage, id);
        if (channel instanceof MultiConnectionChannel connections) {
            connections.forgetFailures(); // of an earlier job
        }
        return new StorageClient(
                channel, WireCodec.contexts(options.identity().cluster(), () -> epoch), StorageClient.Options.DEFAULT);
    }

    static void requireDirection(Identifier identifier, String method, String role) {
        if (!identifier.method().equals(method)) {
            throw RpcErrors.refused(
                    "Refused %s: the method of the %s is %s, not '%s'"
                            .formatted(identifier, role, method, identifier.method()),
                    "Correct the job request");
        }
    }

    void requireThisAgent(Identifier identifier, String role) {
        Endpoint here = options.listen().get();
        Endpoint named = identifier.endpoint();
        boolean anyHost = here.host().equals("0.0.0.0") || here.host().equals("::");
        boolean samePort = named.port().equals(here.port());
        // A host name may resolve to this address, so reject only two different IP addresses.
        boolean sameHost = anyHost
                || !named.isAddress()
                || !here.isAddress()
                || named.host().equals(here.host());
        if (!samePort || !sameHost) {
            throw RpcErrors.refused(
                    "Refused %s %s: it names the agent at %s, and this one listens at %s"
                            .formatted(role, identifier, named, here),
                    "Send the order to the agent that its " + role + " names");
        }
    }

    static Endpoint requireStorage(Identifier identifier, String role) {
        if (identifier.endpoint().port().isEmpty()) {
            throw RpcErrors.refused(
                    "Refused " + role + " " + identifier + ": it names no port of a storage", "Write HOST:PORT");
        }
        return identifier.endpoint();
    }
}
