package io.holdfast.agent.stream;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** Writes the streams of one source into a folder of the piece. Not thread-safe. */
public final class DumpWriter {
    private final Context context;
    private final Map<String, ManifestEntry> streams = new HashMap<>();
    private final Map<String, DumpWriter> folders = new HashMap<>();

    /** Folders whose manifest node is written already. */
    private final Map<String, PieceWriter.Contents> closedFolders = new HashMap<>();

    private List<PieceWriter.Contents> treeContents = List.of();

    /** State shared by all folders of the source being dumped. */
    record Context(PieceWriter writer, PieceWriter.Lane lane, Method.Backup backup, String source, Earlier earlier) {
        long backupTimeMicros() {
            return backup.piece().record().backupTimeMicros();
        }
    }

    /** Finds the last dump of a source. */
    interface Earlier {
        Optional<StoredDump> find(String source, Predicate<CatalogRecord> isWanted) throws IOException;
    }

    /** Finds this source's dump in any piece of the client. */
    interface OtherPieces {
        Optional<StoredDump> find(ChunkId piece) throws IOException;
    }

    private OtherPieces otherPieces = _ -> Optional.empty();

    DumpWriter(Context context) {
        this.context = context;
    }

    public JobMonitor monitor() {
        return context.writer().monitor();
    }

    public UUID job() {
        return context.backup().piece().job();
    }

    /** The id of the client that is backed up. */
    public UUID client() {
        return context.backup().keys().client();
    }

    /** Whether the client's PostgreSQL servers are to ship their WAL. */
    public boolean shipsWal() {
        return context.backup().order().getShipWal();
    }

    /** Whether the dump is to save what a restore is about to replace. */
    public boolean isUndoCopy() {
        return !context.backup().order().getUndoOf().isEmpty();
    }

    /** Whether the job order lets the method skip reading what it knows to be unchanged. */
    public boolean incremental() {
        return context.backup().incremental();
    }

    /**
     * Stores a stream as a file, without closing it, and returns its size in bytes.
     *
     * @param name the file name: not empty, and without a slash
     */
    public long add(String name, InputStream in) throws IOException {
        ChunkList chunks = context.lane().newList();
        context.writer().parts().reading(chunks);
        long size = context.lane().stream(in, PieceWriter.Earlier.NONE, chunks);
        put(name, size, List.of(), ChunkList.references(chunks));
        monitor().countFile();
        return size;
    }

    /** Stores the bytes as a file. */
    public long add(String name, byte[] bytes) throws IOException {
        return add(name, new ByteArrayInputStream(bytes));
    }

    /**
     * Stores a program's standard output as a file.
     *
     * @throws IOException unless the program exits with code 0
     */
    public long add(String name, ExternalProgram program) throws IOException {
        try (InputStream written = open(program)) {
            return add(name, written);
        }
    }

    /**
     * Stores a disk as a sparse file.
     *
     * @param base the dump that {@link BlockSource#mayHaveChanged} refers to. If it lacks a disk of this name and size, all is read
     */
    public void addImage(String name, BlockSource disk, Optional<StoredDump> base) throws IOException {
        ImageWriter image = new ImageWriter(context.writer(), context.lane());
        image.write(disk, base.map(dump -> dump.files().get(name)));
        put(name, disk.size(), image.holes(), image.content());
        monitor().countFile();
    }

    /**
     * Stores a remote tree as this folder's only content. Files fetched by another version of the method are fetched again, in case that version had a bug.
     *
     * @param method the method's name and version
     */
    public void addTree(TreeListing listing, TreeSource source, String method) throws IOException {
        context.writer().addTreeMethod(method);
        Optional<StoredDump> base = incremental() ? previousDump() : Optional.empty();
        if (base.isPresent() && !base.get().rootNotes().treeMethods().contains(method)) {
            monitor().say(method, "all files are fetched, because another version made the last backup");
            base = Optional.empty();
        }
        treeContents = new TreeWriter(context.lane(), monitor(), source, base).write(listing);
    }

    /** Starts a program and returns its output, for callers that process it before {@link #add}. Closing it kills the program. */
    public InputStream open(ExternalProgram program) throws IOException {
        return program.openOutput(monitor(), InputStream.nullInputStream());
    }

    /**
     * Stores a short value as an empty file named {@code key=value}. It shows in listings, and is available to the next backup,
     * which cannot read file contents.
     */
    public void addNote(String key, String value) {
        streams.keySet().removeIf(name -> name.startsWith(key + "="));
        put(key + "=" + value, 0, List.of(), List.of());
    }

    /** Removes a previously added stream or folder. */
    public void remove(String name) {
        streams.remove(name);
        folders.remove(name);
    }

    /** Returns the writer of a subfolder. Its contents are ignored when the sizes of two dumps are compared. */
    public DumpWriter folder(String name) {
        return folders.computeIfAbsent(name, _ -> new DumpWriter(context));
    }

    /** Returns this source's previous dump, if stored. Its streams cannot be read, only passed to {@link #reuseStreams}. */
    public Optional<StoredDump> previousDump() throws IOException {
        return latestDump(context.source());
    }

    /** Like {@link #previousDump}, for another source whose piece the job order names. */
    public Optional<StoredDump> latestDump(String source) throws IOException {
        return context.earlier().find(source, _ -> true);
    }

    /** Like {@link #previousDump()}, among the continuous pieces or among the others. */
    public Optional<StoredDump> previousDump(boolean isContinuous) throws IOException {
        return context.earlier().find(context.source(), piece -> Continuous.isOf(piece) == isContinuous);
    }

    /** Like {@link #previousDump}, in a piece of this client that the job order need not name. */
    public Optional<StoredDump> dumpIn(ChunkId piece) throws IOException {
        return otherPieces.find(piece);
    }

    void setOtherPieces(OtherPieces pieces) {
        otherPieces = pieces;
    }

    /** Adds a stored folder with all that is in it, by reference. */
    public void reuseFolder(String name, StoredDump folder) throws IOException {
        closedFolders.put(name, folder.contentsAs(utf8(name)));
    }

    /** Finalizes a {@link #folder}, so that checkpoints do not write it again. Does nothing if it does not exist. */
    public void closeFolder(String name) throws IOException {
        DumpWriter folder = folders.remove(name);
        if (folder != null) {
            closedFolders.put(name, folder.writeNode(name));
        }
    }

    /** Whether an idle source gets its checkpoints too, because a plan needs a moment that all of its sources have. */
    public boolean sharesMoments() {
        return context.backup().order().getEveryMoment();
    }

    /**
     * Sets the moments to which the piece, or the next checkpoint, can restore.
     *
     * @param changed the last of them that brought more of the log
     */
    public void setCoverage(Coverage coverage, Instant changed) {
        Map<String, String> fields = new HashMap<>(Map.of(Coverage.FIELD, coverage.text()));
        if (sharesMoments()) { // a storage of 0.4 refuses this field
            fields.put(Continuous.CHANGED, Long.toString(changed.getEpochSecond()));
        }
        context.writer().setContinuousFields(fields);
    }

    /** Commits the dump as it is now, as a piece of its own. Only for the top folder of a job's only source. */
    public void checkpoint() throws IOException {
        context.writer().checkpoint(context.lane(), writeNode(""));
    }

    /** Adds the streams and notes of an earlier dump by reference, without its folders. No data is read or sent. */
    public void reuseStreams(StoredDump before) {
        before.files().forEach((name, file) -> {
            // Copy the list: a part piece may need it after the earlier backup is closed.
            ChunkList chunks = context.lane().newList();
            file.content().forEach(chunk -> chunks.add(new KnownChunk(chunk, ImageWriter.NO_FINGERPRINT)));
            put(name, file.size(), List.of(), ChunkList.references(chunks));
        });
    }

    private void put(String name, long size, List<ManifestEntry.Hole> holes, List<Reference> content) {
        FileAttributes attributes = attributes(0600, context.backupTimeMicros());
        streams.put(name, ManifestEntry.file(utf8(name), attributes, size, 0, holes, content, 0));
    }

    /** Returns the total size of this folder's streams or remote tree, excluding subfolders created by {@link #folder}. */
    long ownBytes() {
        return streams.values().stream().mapToLong(ManifestEntry::size).sum()
                + treeContents.stream().mapToLong(PieceWriter.Contents::bytes).sum();
    }

    PieceWriter.Contents writeNode(String name) throws IOException {
        List<PieceWriter.Contents> children = new ArrayList<>(treeContents);
        children.addAll(closedFolders.values());
        streams.values().forEach(file -> children.add(new PieceWriter.Contents(file, file.size(), 1)));
        for (Map.Entry<String, DumpWriter> folder : folders.entrySet()) {
            children.add(folder.getValue().writeNode(folder.getKey()));
        }
        return writeFolder(context.lane(), name, context.backupTimeMicros(), children);
    }

    /** Writes the manifest node of a folder whose children are already written. */
    static PieceWriter.Contents writeFolder(
            PieceWriter.Lane lane, String name, long mtimeMicros, List<PieceWriter.Contents> children)
            throws IOException {
        Reference node = lane.folder(children.stream()
                .map(PieceWriter.Contents::top)
                .sorted(Comparator.comparing(ManifestEntry::name, Arrays::compareUnsigned))
                .toList());
        return new PieceWriter.Contents(
                ManifestEntry.directory(utf8(name), attributes(0700, mtimeMicros), node),
                children.stream().mapToLong(PieceWriter.Contents::bytes).sum(),
                children.stream().mapToLong(PieceWriter.Contents::files).sum());
    }

    /** Returns attributes with root as owner, so that only root can read a dump restored as files. */
    static FileAttributes attributes(int mode, long mtimeMicros) {
        return attributes(
                mode,
                new Timestamp(Math.floorDiv(mtimeMicros, 1_000_000), Math.floorMod(mtimeMicros, 1_000_000) * 1000));
    }

    static FileAttributes attributes(int mode, Timestamp modified) {
        return new FileAttributes(mode, 0, 0, "root", "root", modified, 0, Collections.emptySortedMap());
    }

    private static byte[] utf8(String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }
}
