package io.holdfast.agent.stream;

import io.grpc.StatusRuntimeException;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.NamedSource;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A backup with dumps in it. Used once, by the job's thread.
 *
 * <table>
 * <caption>The piece, by the input</caption>
 * <tr><th>input</th><th>piece</th><th>when a dump fails</th></tr>
 * <tr><td>one named source</td><td>the dump's folder</td><td>the job fails</td></tr>
 * <tr><td>several sources</td><td>{@code /}, with the files, and each dump at its {@link Source#path}</td><td>the piece has
 *     nothing of it, and the outcome says so; when nothing else is left, the job fails</td></tr>
 * </table>
 */
public final class StreamBackup {
    private static final Duration CHECKPOINT_INTERVAL = Duration.ofMinutes(10);
    private static final long FAILED_SIZE = -1;

    private final Method.Backup backup;
    private final Map<String, StreamMethod.Dumper> dumpersBySource;

    /** Each source's {@link DumpWriter#ownBytes}, or {@link #FAILED_SIZE}. */
    private final Map<String, Long> sizesBySource = new HashMap<>();

    private final List<PieceReader> earlierPieces = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private long dumpedFiles;
    private int passes;

    private StreamBackup(Method.Backup backup, Map<String, StreamMethod.Dumper> dumpersBySource) {
        this.backup = backup;
        this.dumpersBySource = dumpersBySource;
    }

    /** The backup of one named source. */
    static Method.Transfer ofOne(Method.Backup backup, StreamMethod.Dumper dumper) {
        String source = backup.piece().record().dataPiece();
        StreamBackup one = new StreamBackup(backup, Map.of(source, dumper));
        Method.Transfer transfer = (storage, monitor) -> {
            PieceWriter.Source reading = writer -> {
                one.passes++;
                return one.dump(source, "", writer, writer.newLane(), storage);
            };
            return commit(backup.piece(), backup, reading, storage, monitor)
                    .addSourceFiles(one.sizesBySource.getOrDefault(source, 0L));
        };
        return JobSnapshots.around(transfer, Optional.empty(), List.of(dumper));
    }

    /** Sends a dump as one state of a continuous job, in the layout of {@link #ofOne}. */
    public static PieceWriter.Tree sendState(
            Method.Backup backup, StreamMethod.Dumper dumper, PieceWriter writer, JobStorage storage)
            throws IOException {
        String source = backup.piece().record().dataPiece();
        StreamBackup one = new StreamBackup(backup, Map.of(source, dumper));
        return writer.send(_ -> one.dump(source, "", writer, writer.newLane(), storage));
    }

    /** Creates the transfer that backs up several sources, including dumps. A source that lacks its method fails alone. */
    public static Method.Transfer ofSeveral(Method.Backup backup, MethodRegistry methods) {
        Map<String, StreamMethod.Dumper> dumpersBySource = new LinkedHashMap<>();
        for (NamedSource named : backup.order().getNamedList()) {
            dumpersBySource.put(
                    Source.parse(named.getSource()).toString(),
                    dumperFor(
                            Identifier.parse(named.getInput()),
                            methods,
                            backup.order().getSnapshot()));
        }
        List<String> sources = Source.several(backup.input());
        if (!sources.stream().filter(Source::isNamed).toList().equals(List.copyOf(dumpersBySource.keySet()))
                || !backup.input().location().equals("/")) {
            throw RpcErrors.refused(
                    "Refused input " + backup.input() + ": its order names other sources", "Correct the job request");
        }
        StreamBackup several = new StreamBackup(backup, dumpersBySource);
        return sources.size() == dumpersBySource.size()
                ? several.dumpsOnlyTransfer()
                : several.dumpsAndFilesTransfer(methods);
    }

    private static StreamMethod.Dumper dumperFor(Identifier input, MethodRegistry methods, boolean fromSnapshot) {
        try {
            return methods.forSource(input) instanceof StreamMethod method
                    ? (fromSnapshot ? method.dumpSnapshot(input) : method.dump(input))
                    : failingDumper("Its method makes a backup of its own. Let it be the only source of its client");
        } catch (StatusRuntimeException refusal) {
            return failingDumper(String.valueOf(RpcErrors.of(refusal).getMessage()));
        }
    }

    private static StreamMethod.Dumper failingDumper(String reason) {
        return _ -> {
            throw new JobFailed(reason);
        };
    }

    private PieceWriter.Spec specWithDumps() {
        PieceWriter.Spec piece = backup.piece();
        return new PieceWriter.Spec(
                piece.job(), piece.record(), piece.chunking(), this::dumpAll, piece.scratchFolder(), piece.workers());
    }

    private Method.Transfer dumpsOnlyTransfer() {
        PieceWriter.Source top = writer -> {
            if (failures.size() == dumpersBySource.size()) {
                throw new JobFailed("Nothing was backed up. " + String.join(". ", failures));
            }
            FileAttributes attributes = DumpWriter.attributes(0755, backupTimeMicros());
            Reference node = writer.newLane().top(List.of());
            ManifestEntry folder = ManifestEntry.directory(new byte[0], attributes, node);
            return new PieceWriter.Contents(folder, 0, 0);
        };
        return JobSnapshots.around(
                (storage, monitor) -> addSourceResults(commit(specWithDumps(), backup, top, storage, monitor)),
                Optional.empty(),
                dumpersBySource.values());
    }

    private Method.Transfer dumpsAndFilesTransfer(MethodRegistry methods) {
        Identifier all = backup.input();
        List<Identifier.Param> params = all.params().stream()
                .filter(p -> !Source.isNamed(p.value()) && !p.value().equals("/"))
                .toList();
        Identifier input = all.withParams(params);
        Method.Transfer files = methods.forSource(input)
                .source(new Method.Backup(
                        input, specWithDumps(), backup.keys(), backup.incremental(), backup.epoch(), backup.order()));
        return JobSnapshots.around(
                (storage, monitor) -> {
                    // The method for files may take snapshots unasked, which these must precede.
                    dumpersBySource.values().forEach(dumper -> dumper.prepare(monitor));
                    return addSourceResults(files.run(storage, monitor));
                },
                files instanceof Method.FromSnapshot snapshot ? Optional.of(snapshot) : Optional.empty(),
                dumpersBySource.values());
    }

    /** Writes and commits the piece, with one retry if the storage has lost chunks reused from an earlier dump. */
    private static Outcome.Builder commit(
            PieceWriter.Spec piece,
            Method.Backup backup,
            PieceWriter.Source source,
            JobStorage storage,
            JobMonitor monitor)
            throws IOException {
        for (int pass = 0; pass < 2; pass++) {
            PieceWriter writer = new PieceWriter(piece, backup.keys(), storage, monitor, PartPieces.Notes.NONE);
            if (writer.write(source) instanceof PieceWriter.Committed done) {
                int warnings = monitor.warnings();
                return Outcome.newBuilder()
                        .setState(warnings > 0 ? Outcome.State.COMPLETED_WITH_WARNINGS : Outcome.State.COMPLETED)
                        .setMessage(warnings > 0 ? "The job's log has warnings" : "")
                        .setWarnings(warnings)
                        .setLeftOut(monitor.leftOut())
                        .setPieceHeader(WireCodec.bytes(done.header()))
                        .setRoot(WireCodec.bytes(done.root()))
                        .setSourceBytes(done.bytes())
                        .setFilesTotal(done.files());
            }
        }
        throw new JobFailed("The storage lacks chunks that it was sent; check its store, then run the job again");
    }

    /** Adds each source's file count or dump size to the outcome, in input order, and any failure messages. */
    private Outcome.Builder addSourceResults(Outcome.Builder outcome) {
        Iterator<Long> ofPaths = List.copyOf(outcome.getSourceFilesList()).iterator();
        long ofRoot = outcome.getFilesTotal() - dumpedFiles;
        outcome.clearSourceFiles();
        for (String source : Source.several(backup.input())) {
            outcome.addSourceFiles(
                    Source.isNamed(source)
                            ? sizesBySource.getOrDefault(source, FAILED_SIZE)
                            : ofPaths.hasNext() && !source.equals("/") ? ofPaths.next() : ofRoot);
        }
        return failures.isEmpty() ? outcome : outcome.setMessage(String.join(". ", failures));
    }

    /** Runs all dumps, and returns one folder per method with those that succeeded. */
    private List<PieceWriter.Contents> dumpAll(PieceWriter writer, JobStorage storage) throws IOException {
        passes++;
        failures.clear();
        PieceWriter.Lane lane = writer.newLane();
        Map<String, List<PieceWriter.Contents>> byMethod = new TreeMap<>();
        for (String source : dumpersBySource.keySet()) {
            String[] names = Source.path(source).split("/", -1);
            try {
                PieceWriter.Contents dump = dump(source, names[2], writer, lane, storage);
                byMethod.computeIfAbsent(names[1], _ -> new ArrayList<>()).add(dump);
            } catch (IOException e) {
                writer.monitor().checkCancelled();
                sizesBySource.put(source, FAILED_SIZE);
                failures.add(source + " has failed: " + e.getMessage());
                writer.monitor()
                        .lacks(
                                Source.path(source).substring(1).getBytes(StandardCharsets.UTF_8),
                                "not in this backup: " + e.getMessage());
            }
        }
        List<PieceWriter.Contents> folders = new ArrayList<>();
        for (Map.Entry<String, List<PieceWriter.Contents>> method : byMethod.entrySet()) {
            folders.add(DumpWriter.writeFolder(lane, method.getKey(), backupTimeMicros(), method.getValue()));
        }
        lane.flush();
        dumpedFiles = folders.stream().mapToLong(PieceWriter.Contents::files).sum();
        return folders;
    }

    private PieceWriter.Contents dump(
            String source, String name, PieceWriter writer, PieceWriter.Lane lane, JobStorage storage)
            throws IOException {
        int seconds = backup.order().getRunSeconds();
        DumpWriter.Earlier earlier =
                (wanted, isWanted) -> findPreviousDump(wanted, isWanted, storage, writer.monitor());
        DumpWriter dump = new DumpWriter(new DumpWriter.Context(writer, lane, backup, source, earlier));
        if (passes <= 1) {
            dump.setOtherPieces(piece -> findDump(source, List.of(piece), _ -> true, storage, writer.monitor()));
        }
        writer.monitor().allowSilence(seconds > 0 ? Duration.ofSeconds(seconds) : BackupRules.RUN_LIMIT);
        writer.monitor().omissions().setBaseFolder(name.isEmpty() ? "" : Source.path(source));
        try (PartPieces.Saving _ = Continuous.isOf(backup.piece().record())
                ? () -> {}
                : writer.parts().every(CHECKPOINT_INTERVAL)) {
            Objects.requireNonNull(dumpersBySource.get(source)).dumpTo(dump);
            sizesBySource.put(source, dump.ownBytes());
            return dump.writeNode(name);
        } finally {
            writer.monitor().omissions().setBaseFolder("");
            writer.monitor().allowSilence(JobMonitor.NO_LIMIT);
            earlierPieces.forEach(PieceReader::close);
            earlierPieces.clear();
        }
    }

    private Optional<StoredDump> findPreviousDump(
            String source, Predicate<CatalogRecord> isWanted, JobStorage storage, JobMonitor monitor)
            throws IOException {
        if (passes > 1) {
            monitor.warn("The storage lacks chunks, so " + source + " builds on no earlier backup");
            return Optional.empty();
        }
        List<ChunkId> pieces = WireCodec.chunkIds(backup.order().getBefore(), ClientResource.MOST_SOURCES);
        return findDump(source, pieces, isWanted, storage, monitor);
    }

    private Optional<StoredDump> findDump(
            String source,
            List<ChunkId> pieces,
            Predicate<CatalogRecord> isWanted,
            JobStorage storage,
            JobMonitor monitor)
            throws IOException {
        var held = pieces.isEmpty() ? List.<ChunkId>of() : storage.knows(pieces);
        for (ChunkId id : pieces.stream().filter(held::contains).toList()) {
            try {
                PieceReader piece = PieceReader.open(storage, header -> header.open(backup.keys()), id);
                earlierPieces.add(piece);
                if (!piece.header().domain().equals(backup.keys().domain())) {
                    continue; // building on it would keep the client in the dedup domain that it
                    // has left
                }
                String root = piece.header().record().dataPiece();
                if ((root.equals(source) || root.equals("/"))
                        && isWanted.test(piece.header().record())) {
                    Optional<StoredDump> found = StoredDump.find(
                            piece,
                            root.equals("/") ? Source.path(source) : "",
                            monitor,
                            backup.piece().job(),
                            RestoreOrder.getDefaultInstance());
                    if (found.isPresent()) {
                        return found;
                    }
                }
            } catch (IOException e) {
                monitor.warn("The last backup of " + source + " cannot be read: " + e.getMessage());
            }
        }
        return Optional.empty();
    }

    private long backupTimeMicros() {
        return backup.piece().record().backupTimeMicros();
    }
}
