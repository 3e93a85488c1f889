package io.holdfast.agent.stream;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.standard.WalSource;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Writes the streams of one source into a folder of the piece. Not thread-safe. */
public final class DumpWriter {
    private final Context context;
    private final Map<String, ManifestEntry> streams = new HashMap<>();
    private final Map<String, DumpWriter> folders = new HashMap<>();

    /** Folders whose node is written already. */
    private final Map<String, PieceWriter.Contents> closed = new HashMap<>();

    private List<PieceWriter.Contents> tree = List.of();

    /**
     * What all folders of one source share.
     *
     * @param source the one that is dumped
     */
    record Context(
            PieceWriter writer,
            PieceWriter.Lane lane,
            Method.Backup backup,
            String source,
            Earlier earlier) {
        long micros() {
            return backup.piece().record().backupTimeMicros();
        }
    }

    /** Finds the last dump of a source. */
    interface Earlier {
        Optional<StoredDump> find(String source) throws IOException;
    }

    DumpWriter(Context context) {
        this.context = context;
    }

    /** What the job reports to. */
    public JobMonitor monitor() {
        return context.writer().monitor();
    }

    /** The backup's job. */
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

    /** Whether the order lets the method skip reading what it knows to be unchanged. */
    public boolean incremental() {
        return context.backup().incremental();
    }

    /**
     * Stores a stream to its end, and leaves it open.
     *
     * @param name of a file: not empty, without a slash
     * @return how many bytes it had
     */
    public long add(String name, InputStream in) throws IOException {
        ChunkList chunks = context.lane().newList();
        context.writer().parts().reading(chunks);
        long size = context.lane().stream(in, PieceWriter.Earlier.NONE, chunks);
        put(name, size, ChunkList.references(chunks));
        monitor().countFile();
        return size;
    }

    /** Stores some bytes. */
    public long add(String name, byte[] bytes) throws IOException {
        return add(name, new ByteArrayInputStream(bytes));
    }

    /** Stores what a program writes. @throws IOException unless it ends with exit code 0 */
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
    public void addImage(String name, BlockSource disk, Optional<StoredDump> base)
            throws IOException {
        ImageWriter image = new ImageWriter(context.writer(), context.lane());
        image.write(disk, base.map(dump -> dump.files().get(name)));
        streams.put(
                name,
                ManifestEntry.file(
                        utf8(name),
                        attributes(0600, context.micros()),
                        disk.size(),
                        0,
                        image.holes(),
                        image.content(),
                        0));
        monitor().countFile();
    }

    /** Stores a remote tree as this folder's files and folders. Nothing else may be added. */
    public void addTree(TreeListing listing, TreeSource source) throws IOException {
        addTree(listing, source, incremental() ? before() : Optional.empty());
    }

    /**
     * Stores a remote tree, and keeps no file that another version of its method has fetched: that version may have fetched it wrongly.
     *
     * @param method its name and version
     */
    public void addTree(TreeListing listing, TreeSource source, String method) throws IOException {
        context.writer().addTreeMethod(method);
        Optional<StoredDump> base = incremental() ? before() : Optional.empty();
        if (base.isPresent() && !base.get().rootNotes().treeMethods().contains(method)) {
            monitor()
                    .say(
                            method,
                            "all files are fetched, because another version made the last backup");
            base = Optional.empty();
        }
        addTree(listing, source, base);
    }

    private void addTree(TreeListing listing, TreeSource source, Optional<StoredDump> base)
            throws IOException {
        tree = new TreeWriter(context.lane(), monitor(), source, base).write(listing);
    }

    /** What a program writes, for who reads it on its way into {@link #add}. Closing it ends the program. */
    public InputStream open(ExternalProgram program) throws IOException {
        return program.output(monitor(), InputStream.nullInputStream());
    }

    /**
     * Notes a short fact as the name of an empty file, {@code key=value}. People see it in a listing, and the next backup
     * can read it, which it cannot any content.
     */
    public void note(String key, String value) {
        streams.keySet().removeIf(name -> name.startsWith(key + "="));
        put(key + "=" + value, 0, List.of());
    }

    /** Takes a stream back. */
    public void remove(String name) {
        streams.remove(name);
        folders.remove(name);
    }

    /** A folder in this one. What is in it does not count where the sizes of two dumps are compared. */
    public DumpWriter folder(String name) {
        return folders.computeIfAbsent(name, _ -> new DumpWriter(context));
    }

    /** The last dump of this source, if the storage has it. Its streams cannot be read, but {@link #keep} takes them. */
    public Optional<StoredDump> before() throws IOException {
        return newest(context.source());
    }

    /** As {@link #before}, of another source that the order names a piece of. */
    public Optional<StoredDump> newest(String source) throws IOException {
        return context.earlier().find(source);
    }

    /** Adds a stored folder with all that is in it, by reference. */
    public void keepFolder(String name, StoredDump folder) throws IOException {
        closed.put(name, folder.contentsAs(utf8(name)));
    }

    /** Writes a {@link #folder} for good, so that checkpoints do not write it again. Does nothing if there is none. */
    public void closeFolder(String name) throws IOException {
        DumpWriter folder = folders.remove(name);
        if (folder != null) {
            closed.put(name, folder.written(name));
        }
    }

    /** See {@link PieceWriter#covers}. */
    public void covers(WalSource.Coverage moments) {
        context.writer().covers(moments);
    }

    /** Commits the dump as it is now, as a piece of its own. Only for the top folder of a job's only source. */
    public void checkpoint() throws IOException {
        context.writer().checkpoint(context.lane(), written(""));
    }

    /** Adds the streams and notes of {@link #before}, without its folders. Nothing is read, sent or stored for it. */
    public void keep(StoredDump before) {
        ByteBuffer noFingerprint = ByteBuffer.allocate(ChunkSealer.FINGERPRINT_BYTES);
        before.files()
                .forEach((name, file) -> {
                    // A copy: a part piece may need the list when the earlier backup is closed.
                    ChunkList chunks = context.lane().newList();
                    file.content()
                            .forEach(chunk -> chunks.add(new KnownChunk(chunk, noFingerprint)));
                    put(name, file.size(), ChunkList.references(chunks));
                });
    }

    private void put(String name, long size, List<Reference> content) {
        streams.put(
                name,
                ManifestEntry.file(
                        utf8(name), attributes(0600, context.micros()), size, 0, content));
    }

    /** Of the streams that stand in this very folder, or of its tree. */
    long ownBytes() {
        return streams.values().stream().mapToLong(ManifestEntry::size).sum()
                + tree.stream().mapToLong(PieceWriter.Contents::bytes).sum();
    }

    /** Writes the folder's node. */
    PieceWriter.Contents written(String name) throws IOException {
        List<PieceWriter.Contents> all = new ArrayList<>(tree);
        all.addAll(closed.values());
        streams.values().forEach(file -> all.add(new PieceWriter.Contents(file, file.size(), 1)));
        for (Map.Entry<String, DumpWriter> folder : folders.entrySet()) {
            all.add(folder.getValue().written(folder.getKey()));
        }
        return folder(context.lane(), name, context.micros(), all);
    }

    /** Writes a folder of what is written already. */
    static PieceWriter.Contents folder(
            PieceWriter.Lane lane, String name, long micros, List<PieceWriter.Contents> all)
            throws IOException {
        Reference node =
                lane.folder(
                        all.stream()
                                .map(PieceWriter.Contents::top)
                                .sorted(
                                        Comparator.comparing(
                                                ManifestEntry::name, Arrays::compareUnsigned))
                                .toList());
        return new PieceWriter.Contents(
                ManifestEntry.directory(utf8(name), attributes(0700, micros), node),
                all.stream().mapToLong(PieceWriter.Contents::bytes).sum(),
                all.stream().mapToLong(PieceWriter.Contents::files).sum());
    }

    /** Where a dump is restored as files, root alone may read them. */
    static FileAttributes attributes(int mode, long micros) {
        return attributes(
                mode,
                new Timestamp(
                        Math.floorDiv(micros, 1_000_000), Math.floorMod(micros, 1_000_000) * 1000));
    }

    static FileAttributes attributes(int mode, Timestamp modified) {
        return new FileAttributes(
                mode, 0, 0, "root", "root", modified, 0, Collections.emptySortedMap());
    }

    private static byte[] utf8(String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }
}
