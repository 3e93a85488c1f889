package io.holdfast.agent.service;

import io.holdfast.agent.child.ChildProcessJobRunner;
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
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.List;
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
    private final HookedBackupRunner hooked;
    private final OwnerRestoreFolders copies;
    private final ChildProcessJobRunner children;
    private final UploadRateLimiter pace = new UploadRateLimiter(System::nanoTime);

    JobTaskFactory(
            MediaAgentService.Options options,
            MethodRegistry methods,
            HookedBackupRunner hooked,
            ChildProcessJobRunner children) {
        this.children = children;
        this.options = options;
        this.methods = methods;
        this.hooked = hooked;
        this.copies = new OwnerRestoreFolders(options, children);
    }

    /**
     * Creates the task for an order.
     *
     * @throws RuntimeException with a message for the caller if the order is invalid
     */
    JobTask work(UUID id, JobOrder order, Epoch epoch) {
        return switch (order.getWhatCase()) {
            case BACKUP -> backup(id, order, order.getBackup(), epoch);
            case RESTORE -> restore(id, order, order.getRestore(), epoch);
            case WHAT_NOT_SET ->
                    throw RpcErrors.refused(
                            "Refused job " + id + ": it orders neither backup nor restore",
                            "Correct the job request");
        };
    }

    private JobTask backup(UUID id, JobOrder order, BackupOrder what, Epoch epoch) {
        Identifier input = Identifier.parse(order.getInput());
        Identifier output = Identifier.parse(order.getOutput());
        requireDirection(input, "READ", "input of a backup");
        requireDirection(output, "WRITE", "output of a backup");
        requireHere(input, "input");
        Endpoint storage = requireStorage(output, "output");
        boolean incremental =
                switch (what.getLevel()) {
                    case "full" -> false;
                    case "incremental", WalSource.LEVEL -> true;
                    default ->
                            throw RpcErrors.refused(
                                    "Refused level '" + what.getLevel() + "'",
                                    "Use full or incremental");
                };
        PieceWriter.Spec piece =
                PieceWriter.Spec.of(id, what)
                        .withScratchFolder(new TempFileFolder(options.dataDir()));
        ClientKeys keys = options.keys().get();
        Method.Backup backup = new Method.Backup(input, piece, keys, incremental, epoch, what);
        Method.Transfer transfer =
                what.getNamedCount() == 0
                        ? methods.forSource(input).source(backup)
                        : StreamBackup.ofSeveral(backup, methods);
        String versions = versions(input);
        TicketBody ticket = JobTickets.read(order.getTicket());
        if (!ticket.getDomain().equals(WireCodec.bytes(keys.domain()))) {
            String name = what.getFields().getClientName();
            throw RpcErrors.refused(
                    "The agent of "
                            + name
                            + " has the key of another dedup domain than this backup is for",
                    "If the client was moved just now, run the backup again; else: holdfast client enrol "
                            + name);
        }
        ChangeReporter reporter =
                new ChangeReporter(
                        keys,
                        what.getLevel().equals(WalSource.LEVEL)
                                ? List.of()
                                : Stream.of(what.getPredecessors(), ticket.getPieces())
                                        .flatMap(ids ->
                                                WireCodec.chunkIds(ids, JobTickets.MAX_PIECES)
                                                        .stream())
                                        .distinct()
                                        .toList(),
                        what.getBaselinesList());
        JobTask work =
                monitor -> {
                    try (RemoteStorage session =
                            RemoteStorage.open(
                                    storage(storage, ticket, epoch),
                                    id,
                                    order.getOutput(),
                                    Purpose.BACKUP,
                                    order.getTicket())) {
                        JobStorage sent =
                                what.getBytesPerSecond() == 0
                                        ? session
                                        : pace.limit(session, what.getBytesPerSecond(), monitor);
                        return reporter.run(transfer, sent, monitor)
                                .setMethods(versions)
                                .setAgentVersion(options.version());
                    }
                };
        return transfer instanceof Method.FromSnapshot snapshot
                ? hooked.withSnapshot(id, what, input.location(), snapshot, naming(storage, work))
                : hooked.with(id, what, input.location(), naming(storage, work));
    }

    /** Wraps a task to replace raw gRPC errors with a message that names the storage and says what to do. */
    private static JobTask naming(Endpoint storage, JobTask work) {
        return monitor -> {
            try {
                return work.perform(monitor);
            } catch (RemoteException.Unavailable | RemoteException.Unknown e) {
                if (e instanceof RemoteException.Unavailable said && said.fromServer()) {
                    throw e;
                }
                log.warn("storage {} has failed a job: {}", storage, e.getMessage());
                throw failure(storage, e);
            }
        };
    }

    private static JobFailed failure(Endpoint storage, RemoteException e) {
        if (e instanceof RemoteException.Unknown unknown && unknown.said().isPresent()) {
            return new JobFailed(
                    "Storage "
                            + storage
                            + " is running, but failed the job. "
                            + unknown.said().get()
                            + ". Fix that, then run the job again");
        }
        return new JobFailed(
                EndReason.STORAGE_UNREACHABLE,
                "Storage "
                        + storage
                        + " does not answer. Data already stored is kept. Start it, or fix the connection, then run the job again; only missing data is sent");
    }

    /** Returns the names and versions of the methods that handle an input. */
    private String versions(Identifier input) {
        return Source.methodsOf(input).stream()
                .flatMap(name -> methods.named(name).stream())
                .map(method -> method.name() + " " + method.version())
                .collect(Collectors.joining(", "));
    }

    private JobTask restore(UUID id, JobOrder order, RestoreOrder what, Epoch epoch) {
        Identifier input = Identifier.parse(order.getInput());
        Identifier output = Identifier.parse(order.getOutput());
        requireDirection(input, "READ", "input of a restore");
        requireDirection(output, "WRITE", "output of a restore");
        requireHere(output, "output");
        Endpoint storage = requireStorage(input, "input");
        Method method = methods.forTarget(output);
        Method.Restore restore =
                new Method.Restore(
                        output,
                        id,
                        WireCodec.uuid(what.getPiece(), "backup id"),
                        WireCodec.chunkId(what.getPieceHeader()),
                        key(what.hasGrant(), what.getGrant()),
                        what);
        Method.Transfer transfer =
                copies.around(
                        input,
                        restore,
                        what.hasGrant()
                                ? children.restore(method, methods.packageOf(method), restore)
                                : new OmissionReportingRestore(method, restore));
        TicketBody ticket = JobTickets.read(order.getTicket());
        long orderNanos = System.nanoTime();
        JobTask work =
                monitor -> {
                    try (RemoteStorage session =
                            RemoteStorage.open(
                                    storage(storage, ticket, epoch),
                                    id,
                                    order.getInput(),
                                    Purpose.RESTORE,
                                    order.getTicket())) {
                        long waited = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - orderNanos);
                        if (what.hasTold()) {
                            monitor.allow(what.getTold());
                        }
                        Outcome.Builder outcome = transfer.run(session, monitor);
                        return what.getDryRun()
                                ? outcome
                                : outcome.setFirstByteMillis(waited + outcome.getFirstByteMillis());
                    }
                };
        return naming(storage, work);
    }

    /** Opens a storage session for reading the pieces named in the store's ticket. */
    JobStorage session(FindStore store, Epoch epoch) throws IOException {
        TicketBody ticket = JobTickets.read(store.getTicket());
        Endpoint storage = requireStorage(Identifier.parse(store.getInput()), "input");
        return RemoteStorage.open(
                storage(storage, ticket, epoch),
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
    OwnPiece open(FindStore store, Epoch epoch, JobMonitor monitor) throws IOException {
        ChunkId header = WireCodec.chunkId(JobTickets.read(store.getTicket()).getPieces());
        JobStorage session = session(store, epoch);
        try {
            return new OwnPiece(
                    session,
                    PieceReader.open(
                            session,
                            piece -> piece.open(options.keys().get()),
                            header,
                            monitor::checkCancelled));
        } catch (IOException | RuntimeException e) {
            session.close();
            throw e;
        }
    }

    /** Returns the key for a piece: from another client's grant if there is one, otherwise from this client's keys. */
    PieceKey key(boolean granted, Grant grant) {
        return granted
                ? ReadGrantCrypto.key(grant, options.tls())
                : piece -> piece.open(options.keys().get());
    }

    StorageTarget storage(Endpoint named, TicketBody ticket, Epoch epoch) {
        return StorageTarget.of(named, ticket, (endpoint, id) -> client(endpoint, id, epoch));
    }

    private StorageClient client(Endpoint storage, String id, Epoch epoch) {
        return new StorageClient(
                options.storage().apply(storage, id),
                WireCodec.contexts(options.identity().cluster(), () -> epoch),
                StorageClient.Options.DEFAULT);
    }

    static void requireDirection(Identifier identifier, String method, String place) {
        if (!identifier.method().equals(method)) {
            throw RpcErrors.refused(
                    "Refused "
                            + identifier
                            + ": the method of the "
                            + place
                            + " is "
                            + method
                            + ", not '"
                            + identifier.method()
                            + "'",
                    "Correct the job request");
        }
    }

    void requireHere(Identifier identifier, String place) {
        Endpoint here = options.listen().get();
        Endpoint named = identifier.endpoint();
        boolean anyHost = here.host().equals("0.0.0.0") || here.host().equals("::");
        boolean samePort = named.port().equals(here.port());
        // A host name may resolve to this address, so reject only two different IP addresses.
        boolean sameHost =
                anyHost
                        || !named.isAddress()
                        || !here.isAddress()
                        || named.host().equals(here.host());
        if (!samePort || !sameHost) {
            throw RpcErrors.refused(
                    "Refused "
                            + place
                            + " "
                            + identifier
                            + ": it names the agent at "
                            + named
                            + ", and this one listens at "
                            + here,
                    "Send the order to the agent that its " + place + " names");
        }
    }

    static Endpoint requireStorage(Identifier identifier, String place) {
        if (identifier.endpoint().port().isEmpty()) {
            throw RpcErrors.refused(
                    "Refused " + place + " " + identifier + ": it names no port of a storage",
                    "Write HOST:PORT");
        }
        return identifier.endpoint();
    }
}
