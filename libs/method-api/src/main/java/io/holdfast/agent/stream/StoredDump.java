package io.holdfast.agent.stream;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.Iterators;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.RootNotes;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.PathEscaper;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A dump as a {@link DumpWriter} has stored it in a piece. The piece is untrusted: names are bounded here, and a stream fails if
 * its length differs from the declared one. The method must validate the content.
 */
public final class StoredDump {
    static final int MAX_NAMES = 50_000;
    private static final long MAX_HEAP_BYTES = 64L << 20;
    private static final int MAX_NAME_BYTES = 255;

    /**
     * Saves round trips. The chunks are buffered sealed, which bounds memory: only compressible data yields maximum-size
     * chunks.
     */
    private static final int CHUNKS_PER_READ = 16;

    /** A hole is zeroed in steps of this size, with a cancellation check between them. */
    private static final long ZERO_STEP_BYTES = 64L << 20;

    /** Marks a database that a release before ADR 39 loaded from an untrusted dump. */
    private static final String GUEST_NOTE_KEY = "guest";

    private final PieceReader piece;
    private final ManifestEntry rootEntry;
    private final JobMonitor monitor;
    private final UUID job;
    private final RestoreOrder order;
    private final SortedMap<String, ManifestEntry> files = new TreeMap<>();
    private final Map<String, ManifestEntry> folders = new HashMap<>();
    private final Set<String> openedNames = ConcurrentHashMap.newKeySet();
    private boolean refusedAsUntrusted;
    private boolean needsNoTrust;
    private @Nullable RestoreMarker marker;
    private ByteString screen = ByteString.EMPTY;

    private StoredDump(PieceReader piece, ManifestEntry folder, JobMonitor monitor, UUID job, RestoreOrder order)
            throws IOException {
        this.piece = piece;
        this.rootEntry = folder;
        this.monitor = monitor;
        this.job = job;
        this.order = order;
        long memory = 0;
        try {
            for (ManifestEntry entry : piece.entries(folder)) {
                memory += entry.memory();
                if (files.size() + folders.size() == MAX_NAMES
                        || memory > MAX_HEAP_BYTES
                        || entry.name().length > MAX_NAME_BYTES) {
                    throw new JobFailed("This is not a dump: it has too many names, or too long ones");
                }
                (entry.type() == ManifestEntry.Type.DIRECTORY ? folders : files)
                        .put(new String(entry.name(), StandardCharsets.UTF_8), entry);
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** The dump at a path below the root of a piece; empty when there is no such folder. */
    static Optional<StoredDump> find(PieceReader piece, String path, JobMonitor monitor, UUID job, RestoreOrder order)
            throws IOException {
        ManifestEntry root = piece.root();
        for (byte[] reading : PathEscaper.readings(path)) {
            Optional<ManifestEntry> folder = piece.steps(root, reading)
                    .map(steps -> steps.isEmpty() ? root : steps.getLast())
                    .filter(entry -> entry.type() == ManifestEntry.Type.DIRECTORY);
            if (folder.isPresent()) {
                piece.expectWalkWithContent(folder.get());
                return Optional.of(new StoredDump(piece, folder.get(), monitor, job, order));
            }
        }
        return Optional.empty();
    }

    /** Opens the dump at a path below a piece's root, for a test load into a temporary server. */
    public static StoredDump forScratchServer(PieceReader piece, String path, JobMonitor monitor) throws IOException {
        RestoreOrder order = RestoreOrder.newBuilder()
                .setOverwrite(RestoreOrder.Overwrite.ALWAYS)
                .build();
        return forCheck(piece, path, monitor, order);
    }

    /** Opens the dump at a path below a piece's root, for a check that trusts it as far as the order does. */
    public static StoredDump forCheck(PieceReader piece, String path, JobMonitor monitor, RestoreOrder order)
            throws IOException {
        return find(piece, path, monitor, UUID.randomUUID(), order)
                .orElseThrow(() -> new JobFailed("This backup has no dump at '" + path + "'"));
    }

    /** Returns a restore that opens the ordered dump and passes it to the loader. */
    static Method.Transfer transfer(Method.Restore restore, StreamMethod.Loader loader) {
        RestoreOrder order = restore.order();
        if (order.getIncludeCount() > 0
                || !Set.of(RestoreOrder.Overwrite.REFUSE, RestoreOrder.Overwrite.ALWAYS)
                        .contains(order.getOverwrite())) {
            throw RpcErrors.refused(
                    "Refused output " + restore.output() + ": a dump is restored as a whole",
                    "Name no paths to include, and overwrite always or not at all");
        }
        return (storage, monitor) -> {
            monitor.phase("restore");
            try (PieceReader piece =
                    PieceReader.open(storage, restore.key(), restore.header(), monitor::checkCancelled)) {
                StoredDump dump = find(piece, order.getFrom(), monitor, restore.job(), order)
                        .orElseThrow(() -> JobFailed.refusal(
                                "This backup has no dump at '%s'; nothing was restored. Choose another one"
                                        .formatted(order.getFrom())));
                Optional<String> trustHint = dump.trustHint(restore.output());
                String done;
                try {
                    done = dump.loadWith(loader);
                } catch (JobFailed e) {
                    if (e.reason() == EndReason.UNSAVED) {
                        return UndoFolder.unsaved();
                    }
                    if (!dump.screen.isEmpty()) {
                        monitor.checkCancelled();
                        return Outcome.newBuilder()
                                .setState(Outcome.State.FAILED)
                                .setReason(e.reason().word())
                                .setMessage(ErrorText.of(e))
                                .setScreen(dump.screen);
                    }
                    throw trustHint
                            .filter(_ -> dump.refusedAsUntrusted)
                            .map(why -> new JobFailed(e.reason(), e.getMessage() + ". " + why))
                            .orElse(e);
                }
                trustHint
                        .filter(_ -> !order.hasGrant() && (order.getRevoked() || !dump.needsNoTrust))
                        .ifPresent(monitor::warn);
                return Outcome.newBuilder()
                        .setState(
                                monitor.warnings() > 0
                                        ? Outcome.State.COMPLETED_WITH_WARNINGS
                                        : Outcome.State.COMPLETED)
                        .setMessage(done)
                        .setScreen(dump.screen)
                        .setWarnings(monitor.warnings())
                        .setSourceBytes(monitor.bytesRead())
                        .setFilesTotal(monitor.files());
            }
        };
    }

    private String loadWith(StreamMethod.Loader loader) throws IOException {
        boolean isComplete = false;
        try {
            String done = loader.loadFrom(this);
            isComplete = true;
            return done;
        } finally {
            if (marker != null) {
                marker.remove(isComplete);
            }
        }
    }

    /**
     * Returns the earlier restores to a target that were killed, whose leftovers the caller removes; none in a dry run. Call it once.
     *
     * @param home the agent's folder
     */
    public List<UUID> killedRestores(Path home, Identifier output) throws IOException {
        if (dryRun()) {
            return List.of();
        }
        String target = String.join(
                " ",
                Source.of(output).orElseThrow().method(),
                output.location(),
                output.param("server").orElse(""),
                output.param("IP").orElse(""));
        RestoreMarker placed = RestoreMarker.place(home, target, job);
        marker = placed;
        return placed.killed();
    }

    /** Explains why the dump is untrusted and how to override that; empty if it is trusted. */
    private Optional<String> trustHint(Identifier output) {
        if (!isUntrusted()) {
            return Optional.empty();
        }
        String why = order.getRevoked()
                ? "Its client was revoked after this backup"
                : order.hasGrant()
                        ? "The dump is another client's"
                        : order.getElsewhere()
                                ? "The dump was made on another machine than the one that loads it"
                                : "Its database was once loaded from an untrusted dump";
        String target = Source.place(output);
        List<String> words = order.getRevoked() ? List.of("trusted", Source.THOUGH_REVOKED) : List.of("trusted");
        String vouched = target
                + (target.contains("?") ? "," : "?")
                + String.join(
                        ",", words.stream().filter(word -> !output.has(word)).toList());
        return Optional.of(
                "%s. If you trust it, confirm with: --target '%s'".formatted(why, vouched.replace("'", "%27")));
    }

    public JobMonitor monitor() {
        return monitor;
    }

    public UUID job() {
        return job;
    }

    /** The id of the backup that has this dump. */
    public UUID pieceId() {
        return piece.header().record().piece();
    }

    /** Whether the dump is one of several states that share the {@link #pieceId}. */
    public boolean isState() {
        return Continuous.hasStates(piece.header().record());
    }

    /** Adds a guest's screen, as a PNG, to the job's outcome, even if the job then fails. */
    public void attachScreen(byte[] png) {
        screen = ByteString.copyFrom(png);
    }

    /** Returns what {@link #attachScreen} was given. */
    public Optional<byte[]> screen() {
        return screen.isEmpty() ? Optional.empty() : Optional.of(screen.toByteArray());
    }

    /** Whether the dump must be treated as hostile: it has a {@link #hasForeignOrigin foreign origin} and is not marked trusted. */
    public boolean isUntrusted() {
        return hasForeignOrigin() && !order.getTrusted();
    }

    /** Whether the dump comes from another client or machine, a since-revoked client, or a database loaded from such a dump. */
    public boolean hasForeignOrigin() {
        return order.hasGrant()
                || order.getRevoked()
                || order.getElsewhere()
                || note(GUEST_NOTE_KEY).isPresent();
    }

    /** Whether the dump's own client is restoring it, and has this database of the target server as a configured source. */
    public boolean isOwnSource(String database) {
        return !order.hasGrant() && order.getOwnSourceList().contains(database);
    }

    /**
     * Refuses an untrusted dump. For methods that cannot confine what a dump does (ADR 39).
     *
     * @param danger what the dump could do, as a sentence without its full stop
     */
    public void requireTrusted(String danger) throws JobFailed {
        if (isUntrusted()) {
            throw untrustedRefusal("Nothing was restored. %s. To read it first, restore it as files: --target /FOLDER"
                    .formatted(danger));
        }
    }

    /** Says that trusting the dump would not change this restore, so that it does not warn of an untrusted one. */
    public void needsNoTrust() {
        needsNoTrust = true;
    }

    /** Returns a refusal that marking the dump as trusted would avoid. The job appends instructions for doing so. */
    JobFailed untrustedRefusal(String message) {
        refusedAsUntrusted = true;
        return JobFailed.refusal(message);
    }

    public boolean dryRun() {
        return order.getDryRun();
    }

    /** Whether a target that exists may be replaced, after {@link #requireSaved}. */
    public boolean overwrite() {
        return order.getOverwrite() == RestoreOrder.Overwrite.ALWAYS;
    }

    /** Ends the restore unless its target has an undo copy, or needs none. Call it before writing to a target that may have data. */
    public void requireSaved() throws JobFailed {
        if (order.getUndo() == RestoreOrder.Undo.REQUIRED && !dryRun()) {
            throw new JobFailed(EndReason.UNSAVED, "The target is not saved");
        }
    }

    /** Whether what the restore replaces is to outlast it. */
    public boolean isUndoable() {
        return order.getUndo() == RestoreOrder.Undo.REQUIRED || order.getUndo() == RestoreOrder.Undo.SAVED;
    }

    /** Whether the target's data may go before the new data is written, once {@link #requireSaved} has passed. */
    public boolean mayClearTarget() {
        return order.getUndo() != RestoreOrder.Undo.UNDO_UNSPECIFIED;
    }

    /** Returns the folder of the restore that this one takes back, if it does. */
    public Optional<UndoFolder> undoneRestore(Path home) {
        return Optional.of(order.getUndoes())
                .filter(id -> !id.isEmpty())
                .map(id -> UndoFolder.of(home, WireCodec.uuid(id, "job id")));
    }

    /** Returns the sorted names of the dump's streams and notes. */
    public List<String> names() {
        return List.copyOf(files.keySet());
    }

    /** Returns a value stored by {@link DumpWriter#addNote}. */
    public Optional<String> note(String key) {
        return files.tailMap(key + "=").keySet().stream()
                .findFirst()
                .filter(name -> name.startsWith(key + "="))
                .map(name -> name.substring(key.length() + 1));
    }

    /** Returns a subfolder created by {@link DumpWriter#folder}. */
    public Optional<StoredDump> folder(String name) throws IOException {
        ManifestEntry folder = folders.get(name);
        return folder == null ? Optional.empty() : Optional.of(new StoredDump(piece, folder, monitor, job, order));
    }

    /** Returns the sorted names of the dump's subfolders. */
    public List<String> folderNames() {
        return folders.keySet().stream().sorted().toList();
    }

    /** Returns a manifest entry by which a new backup can reuse this stored folder, with its recursive byte and file totals. */
    PieceWriter.Contents contentsAs(byte[] name) throws IOException {
        long bytes = files.values().stream().mapToLong(ManifestEntry::size).sum();
        long count = files.size();
        for (String inner : folders.keySet()) {
            PieceWriter.Contents below = folder(inner).orElseThrow().contentsAs(name);
            bytes += below.bytes();
            count += below.files();
        }
        return new PieceWriter.Contents(
                ManifestEntry.directory(
                        name, rootEntry.attributes(), rootEntry.subtree().orElseThrow()),
                bytes,
                count);
    }

    ManifestEntry rootEntry() {
        return rootEntry;
    }

    /** Returns the lazily fetched entries of a folder in this dump. */
    Iterator<ManifestEntry> entries(ManifestEntry folder) throws IOException {
        return piece.entries(folder).iterator();
    }

    RootNotes rootNotes() throws IOException {
        return piece.notes();
    }

    long backupTimeMicros() {
        return piece.header().record().backupTimeMicros();
    }

    Map<String, ManifestEntry> files() {
        return files;
    }

    /** How many bytes a stream has. @throws JobFailed when there is none of that name */
    public long size(String name) throws JobFailed {
        return file(name).size();
    }

    private ManifestEntry file(String name) throws JobFailed {
        return requirePlainFile(name, sparseFile(name));
    }

    private static ManifestEntry requirePlainFile(String name, ManifestEntry file) throws JobFailed {
        if (file.type() != ManifestEntry.Type.FILE
                || file.offset() != 0
                || !file.holes().isEmpty()) {
            throw noSuchStream(name);
        }
        return file;
    }

    private ManifestEntry sparseFile(String name) throws JobFailed {
        ManifestEntry file = files.get(name);
        if (file == null || file.type() != ManifestEntry.Type.FILE || file.offset() != 0) {
            throw noSuchStream(name);
        }
        return file;
    }

    private static JobFailed noSuchStream(String name) {
        return new JobFailed("This backup has no stream '" + name + "': it is not a dump of this method");
    }

    /** The size of a disk that {@link DumpWriter#addImage} has stored. */
    public long imageBytes(String name) throws JobFailed {
        return sparseFile(name).size();
    }

    /** Opens a stored disk image for reading single blocks. */
    public StoredImage image(String name) throws JobFailed {
        return new StoredImage(piece, name, sparseFile(name));
    }

    /** Copies a stored disk image to the target, in ascending offset order. */
    public void copyImage(String name, BlockSink target) throws IOException {
        ManifestEntry image = sparseFile(name);
        monitor.countFile();
        InputStream data = new Content(name, image, true);
        byte[] block = new byte[ImageWriter.BLOCK_BYTES];
        Iterator<ManifestEntry.Hole> holes = image.holes().iterator();
        for (long at = 0; at < image.size(); ) {
            ManifestEntry.Hole hole = holes.hasNext() ? holes.next() : new ManifestEntry.Hole(image.size(), 0);
            while (at < hole.offset()) {
                int length = (int) Math.min(block.length, hole.offset() - at);
                ByteStreams.readFully(data, block, 0, length);
                target.write(at, block, length);
                at += length;
            }
            while (at < hole.offset() + hole.length()) {
                monitor.checkCancelled();
                long length = Math.min(ZERO_STEP_BYTES, hole.offset() + hole.length() - at);
                target.zero(at, length);
                at += length;
            }
        }
        ByteStreams.exhaust(data); // fails if there is more
    }

    /** Opens a stream that is fetched and verified as it is read, and reaches EOF only if complete. Not thread-safe. */
    public InputStream open(String name) throws JobFailed {
        ManifestEntry file = file(name);
        boolean first = openedNames.add(name);
        if (first) {
            monitor.countFile();
        }
        return new Content(name, file, first);
    }

    /** Opens this folder's streams as one, in the order of their names. Small ones share their round trips. */
    public InputStream openAll() throws JobFailed {
        List<List<Reference>> contents = new ArrayList<>();
        long size = 0;
        for (String name : files.keySet()) {
            contents.add(file(name).content());
            size += size(name);
        }
        return new Content(
                new String(rootEntry.name(), StandardCharsets.UTF_8), Iterables.concat(contents), size, true);
    }

    /** Opens a file returned by {@link #entries}. */
    InputStream open(String path, ManifestEntry file) throws JobFailed {
        monitor.countFile();
        return new Content(path, requirePlainFile(path, file), true);
    }

    /** As {@link #open(String)}, for a check before the restore: it does not count as progress. */
    public InputStream peek(String name) throws JobFailed {
        return new Content(name, file(name), false);
    }

    /**
     * Reads a small stream into memory.
     *
     * @throws JobFailed if it is larger than {@code maxBytes}
     */
    public byte[] readBytes(String name, int maxBytes) throws IOException {
        if (size(name) > maxBytes) {
            throw new JobFailed("Stream '" + name + "' has more than " + maxBytes + " bytes");
        }
        return open(name).readAllBytes();
    }

    /** Gives a stream to a program, which must read all of it and end with exit code 0; see {@link ExternalProgram#run}. */
    public void pipeTo(String name, ExternalProgram program) throws IOException {
        program.run(monitor, open(name));
    }

    private final class Content extends BlockInputStream {
        private final String name;
        private final Iterator<Reference> unfetched;
        private final boolean countsProgress;
        private final long expectedBytes;
        private final Deque<byte[]> fetched = new ArrayDeque<>();
        private final Deque<Reference> chunks = new ArrayDeque<>();
        private long bytes;

        Content(String name, ManifestEntry file, boolean countsProgress) {
            this(name, file.content(), file.dataBytes(), countsProgress);
        }

        Content(String name, Iterable<Reference> content, long expectedBytes, boolean countsProgress) {
            this.name = name;
            this.unfetched = content.iterator();
            this.countsProgress = countsProgress;
            this.expectedBytes = expectedBytes;
        }

        @Override
        protected byte[] nextBlock() throws IOException {
            monitor.checkCancelled();
            if (fetched.isEmpty()) {
                fetch();
            }
            byte[] chunk = fetched.isEmpty() ? null : piece.chunk(chunks.remove(), fetched.remove());
            bytes += chunk == null ? 0 : chunk.length;
            if (chunk == null ? bytes != expectedBytes : chunk.length == 0 || bytes > expectedBytes) {
                throw new StoreException.Corrupt(
                        "Stream '%s' does not have the %s bytes that it says".formatted(name, expectedBytes));
            }
            if (chunk != null && countsProgress) {
                monitor.countRead(chunk.length);
                monitor.checkBytes();
            }
            return chunk == null ? END : chunk;
        }

        private void fetch() throws IOException {
            try {
                List<Reference> some = ImmutableList.copyOf(Iterators.limit(unfetched, CHUNKS_PER_READ));
                if (!some.isEmpty()) {
                    fetched.addAll(piece.frames(some));
                    chunks.addAll(some);
                }
            } catch (UncheckedIOException e) {
                throw Objects.requireNonNull(e.getCause());
            }
        }
    }

    public boolean isByPlan() {
        return order.getByPlan();
    }
}
