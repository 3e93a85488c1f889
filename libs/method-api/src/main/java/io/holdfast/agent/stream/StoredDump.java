package io.holdfast.agent.stream;

import com.google.common.io.ByteStreams;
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
import io.holdfast.common.PathEscaper;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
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

/**
 * A dump as a {@link DumpWriter} has stored it in a piece. The piece is untrusted: names are bounded here, and a stream fails if
 * its length differs from the declared one. The method must validate the content.
 */
public final class StoredDump {
    static final int MOST_NAMES = 50_000;
    private static final long MOST_MEMORY = 64L << 20;
    private static final int MOST_NAME_BYTES = 255;

    /** Fetched with one question, for which a storage waits once. They stay sealed: only what packs well has chunks of the largest size. */
    private static final int CHUNKS = 16;

    /** Of a hole that is written to a device between two checks for a cancel. */
    private static final long ZEROS_AT_ONCE = 64L << 20;

    /** The note of a database that a program from before ADR 39 had loaded from a stranger's dump. */
    private static final String GUEST = "guest";

    private final PieceReader piece;
    private final ManifestEntry top;
    private final JobMonitor monitor;
    private final UUID job;
    private final RestoreOrder order;
    private final SortedMap<String, ManifestEntry> files = new TreeMap<>();
    private final Map<String, ManifestEntry> folders = new HashMap<>();
    private final Set<String> opened = ConcurrentHashMap.newKeySet();
    private boolean wantsTrust;

    private StoredDump(
            PieceReader piece,
            ManifestEntry folder,
            JobMonitor monitor,
            UUID job,
            RestoreOrder order)
            throws IOException {
        this.piece = piece;
        this.top = folder;
        this.monitor = monitor;
        this.job = job;
        this.order = order;
        long memory = 0;
        try {
            for (ManifestEntry entry : piece.entries(folder)) {
                memory += entry.memory();
                if (files.size() + folders.size() == MOST_NAMES
                        || memory > MOST_MEMORY
                        || entry.name().length > MOST_NAME_BYTES) {
                    throw new JobFailed(
                            "This is not a dump: it has too many names, or too long ones");
                }
                (entry.type() == ManifestEntry.Type.DIRECTORY ? folders : files)
                        .put(new String(entry.name(), StandardCharsets.UTF_8), entry);
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** The dump at a path below the root of a piece; empty when there is no such folder. */
    static Optional<StoredDump> at(
            PieceReader piece, String path, JobMonitor monitor, UUID job, RestoreOrder order)
            throws IOException {
        ManifestEntry root = piece.root();
        for (byte[] reading : PathEscaper.readings(path)) {
            Optional<ManifestEntry> folder =
                    piece.steps(root, reading)
                            .map(steps -> steps.isEmpty() ? root : steps.getLast())
                            .filter(entry -> entry.type() == ManifestEntry.Type.DIRECTORY);
            if (folder.isPresent()) {
                return Optional.of(new StoredDump(piece, folder.get(), monitor, job, order));
            }
        }
        return Optional.empty();
    }

    /** The dump at a path below the root of a piece, for a server that is thrown away. */
    public static StoredDump forScratchServer(PieceReader piece, String path, JobMonitor monitor)
            throws IOException {
        RestoreOrder order =
                RestoreOrder.newBuilder().setOverwrite(RestoreOrder.Overwrite.ALWAYS).build();
        return at(piece, path, monitor, UUID.randomUUID(), order)
                .orElseThrow(() -> new JobFailed("This backup has no dump at '" + path + "'"));
    }

    /** The restore that gives a dump to a method. */
    static Method.Transfer transfer(Method.Restore restore, StreamMethod.Loader loading) {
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
                    PieceReader.open(
                            storage, restore.key(), restore.header(), monitor::checkCancelled)) {
                StoredDump dump =
                        at(piece, order.getFrom(), monitor, restore.job(), order)
                                .orElseThrow(() ->
                                        JobFailed.refusal(
                                                "This backup has no dump at '"
                                                        + order.getFrom()
                                                        + "'; nothing was restored. Choose another one"));
                Optional<String> doubt = dump.doubt(restore.output());
                String done;
                try {
                    done = loading.from(dump);
                } catch (JobFailed e) {
                    throw doubt.filter(_ -> dump.wantsTrust)
                            .map(why -> new JobFailed(e.reason(), e.getMessage() + ". " + why))
                            .orElse(e);
                }
                doubt.filter(_ -> !order.hasGrant()).ifPresent(monitor::warn);
                return Outcome.newBuilder()
                        .setState(
                                monitor.warnings() > 0
                                        ? Outcome.State.COMPLETED_WITH_WARNINGS
                                        : Outcome.State.COMPLETED)
                        .setMessage(done)
                        .setWarnings(monitor.warnings())
                        .setSourceBytes(monitor.bytesRead())
                        .setFilesTotal(monitor.files());
            }
        };
    }

    /** Why a dump is {@link #foreign}, and how to vouch for it; empty when it is not. */
    private Optional<String> doubt(Identifier output) {
        if (!foreign()) {
            return Optional.empty();
        }
        String why =
                order.getRevoked()
                        ? "Its client was revoked after this backup"
                        : order.hasGrant()
                                ? "The dump is another client's"
                                : order.getElsewhere()
                                        ? "The dump was made on another machine than the one that loads it"
                                        : "Its database was once loaded from an untrusted dump";
        String target = Source.place(output);
        List<String> words =
                order.getRevoked() ? List.of("trusted", Source.THOUGH_REVOKED) : List.of("trusted");
        String vouched =
                target
                        + (target.contains("?") ? "," : "?")
                        + String.join(
                                ",", words.stream().filter(word -> !output.has(word)).toList());
        return Optional.of(
                "%s. If you trust it, confirm with: --target '%s'"
                        .formatted(why, vouched.replace("'", "%27")));
    }

    /** What the job reports to. */
    public JobMonitor monitor() {
        return monitor;
    }

    /** The job that reads it. */
    public UUID job() {
        return job;
    }

    /**
     * Whether it may have been written to take over this machine: it is another client's or another machine's, or of one that was revoked since, and
     * nobody vouches for it.
     */
    public boolean foreign() {
        return isStrangers() && !order.getTrusted();
    }

    /** As {@link #foreign}, whether or not somebody vouches for it. */
    public boolean isStrangers() {
        return order.hasGrant()
                || order.getRevoked()
                || order.getElsewhere()
                || note(GUEST).isPresent();
    }

    /** Whether the cluster state has a database of the target's server as a source of the client that has made the dump, and restores it. */
    public boolean isOwnSource(String database) {
        return !order.hasGrant() && order.getOwnSourceList().contains(database);
    }

    /**
     * For a method that cannot confine what a dump does (ADR 39).
     *
     * @param danger what the dump could do, as a sentence without its full stop
     * @throws JobFailed when it is {@link #foreign}
     */
    public void requireTrusted(String danger) throws JobFailed {
        if (foreign()) {
            throw forLackOfTrust(
                    "Nothing was restored. "
                            + danger
                            + ". To read it first, restore it as files: --target /FOLDER");
        }
    }

    /** A refusal that would not be if somebody vouched for the dump. Only to such a one the job adds how. */
    JobFailed forLackOfTrust(String message) {
        wantsTrust = true;
        return JobFailed.refusal(message);
    }

    /** Whether nothing may be changed. */
    public boolean dryRun() {
        return order.getDryRun();
    }

    /** Whether a target that exists may be replaced. */
    public boolean overwrite() {
        return order.getOverwrite() == RestoreOrder.Overwrite.ALWAYS;
    }

    /** Of its streams and notes, sorted. */
    public List<String> names() {
        return List.copyOf(files.keySet());
    }

    /** What {@link DumpWriter#note} has noted. */
    public Optional<String> note(String key) {
        return files.tailMap(key + "=").keySet().stream()
                .findFirst()
                .filter(name -> name.startsWith(key + "="))
                .map(name -> name.substring(key.length() + 1));
    }

    /** What {@link DumpWriter#folder} has made. */
    public Optional<StoredDump> folder(String name) throws IOException {
        ManifestEntry folder = folders.get(name);
        return folder == null
                ? Optional.empty()
                : Optional.of(new StoredDump(piece, folder, monitor, job, order));
    }

    /** Of its folders, sorted. */
    public List<String> folderNames() {
        return folders.keySet().stream().sorted().toList();
    }

    /** This folder as an entry of another piece, with the sums of all that is in it. */
    PieceWriter.Contents contentsAs(byte[] name) throws IOException {
        long bytes = files.values().stream().mapToLong(ManifestEntry::size).sum();
        long count = files.size();
        for (String inner : folders.keySet()) {
            PieceWriter.Contents below = folder(inner).orElseThrow().contentsAs(name);
            bytes += below.bytes();
            count += below.files();
        }
        return new PieceWriter.Contents(
                ManifestEntry.directory(name, top.attributes(), top.subtree().orElseThrow()),
                bytes,
                count);
    }

    /** The dump's own folder. */
    ManifestEntry top() {
        return top;
    }

    /** Of a folder at or below {@link #top}, fetched as they are walked. */
    Iterator<ManifestEntry> entries(ManifestEntry folder) throws IOException {
        return piece.entries(folder).iterator();
    }

    /** What the manifest says about the backup that has this dump. */
    RootNotes rootNotes() throws IOException {
        return piece.notes();
    }

    /** When its backup began. */
    long micros() {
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
        return plain(name, sparseFile(name));
    }

    private static ManifestEntry plain(String name, ManifestEntry file) throws JobFailed {
        if (file.type() != ManifestEntry.Type.FILE
                || file.offset() != 0
                || !file.holes().isEmpty()) {
            throw noStream(name);
        }
        return file;
    }

    private ManifestEntry sparseFile(String name) throws JobFailed {
        ManifestEntry file = files.get(name);
        if (file == null || file.type() != ManifestEntry.Type.FILE || file.offset() != 0) {
            throw noStream(name);
        }
        return file;
    }

    private static JobFailed noStream(String name) {
        return new JobFailed(
                "This backup has no stream '" + name + "': it is not a dump of this method");
    }

    /** The size of a disk that {@link DumpWriter#addImage} has stored. */
    public long imageBytes(String name) throws JobFailed {
        return sparseFile(name).size();
    }

    /** Writes such a disk, in ascending order. */
    public void copyImage(String name, BlockSink target) throws IOException {
        ManifestEntry image = sparseFile(name);
        monitor.countFile();
        InputStream data = new Content(name, image, true);
        byte[] block = new byte[ImageWriter.BLOCK_BYTES];
        Iterator<ManifestEntry.Hole> holes = image.holes().iterator();
        for (long at = 0; at < image.size(); ) {
            ManifestEntry.Hole hole =
                    holes.hasNext() ? holes.next() : new ManifestEntry.Hole(image.size(), 0);
            while (at < hole.offset()) {
                int length = (int) Math.min(block.length, hole.offset() - at);
                ByteStreams.readFully(data, block, 0, length);
                target.write(at, block, length);
                at += length;
            }
            while (at < hole.offset() + hole.length()) {
                monitor.checkCancelled();
                long length = Math.min(ZEROS_AT_ONCE, hole.offset() + hole.length() - at);
                target.zero(at, length);
                at += length;
            }
        }
        ByteStreams.exhaust(data); // fails if there is more
    }

    /** A stream, fetched and verified as it is read. It ends only when it was whole. For one thread at a time. */
    public InputStream open(String name) throws JobFailed {
        ManifestEntry file = file(name);
        boolean first = opened.add(name);
        if (first) {
            monitor.countFile();
        }
        return new Content(name, file, first);
    }

    /** One of the files that {@link #entries} gives. */
    InputStream open(String path, ManifestEntry file) throws JobFailed {
        monitor.countFile();
        return new Content(path, plain(path, file), true);
    }

    /** As {@link #open(String)}, for a check before the restore: it does not count as progress. */
    public InputStream peek(String name) throws JobFailed {
        return new Content(name, file(name), false);
    }

    /** A short stream. @throws JobFailed when it has more than {@code most} bytes */
    public byte[] bytes(String name, int most) throws IOException {
        if (size(name) > most) {
            throw new JobFailed("Stream '" + name + "' has more than " + most + " bytes");
        }
        return open(name).readAllBytes();
    }

    /** Gives a stream to a program, which must read all of it and end with exit code 0; see {@link ExternalProgram#run}. */
    public void feed(String name, ExternalProgram program) throws IOException {
        program.run(monitor, open(name));
    }

    private final class Content extends BlockInputStream {
        private final String name;
        private final ManifestEntry file;
        private final boolean counts;
        private final long expected;
        private final Deque<byte[]> fetched = new ArrayDeque<>();
        private final Deque<Reference> chunks = new ArrayDeque<>();
        private int next;
        private long bytes;

        Content(String name, ManifestEntry file, boolean counts) {
            this.name = name;
            this.file = file;
            this.counts = counts;
            this.expected = file.dataBytes();
        }

        @Override
        protected byte[] next() throws IOException {
            monitor.checkCancelled();
            if (fetched.isEmpty() && next < file.content().size()) {
                fetch();
            }
            byte[] chunk =
                    fetched.isEmpty() ? null : piece.chunk(chunks.remove(), fetched.remove());
            bytes += chunk == null ? 0 : chunk.length;
            if (chunk == null ? bytes != expected : chunk.length == 0 || bytes > expected) {
                throw new StoreException.Corrupt(
                        "Stream '"
                                + name
                                + "' does not have the "
                                + expected
                                + " bytes that it says");
            }
            if (chunk != null && counts) {
                monitor.countRead(chunk.length);
                monitor.checkBytes();
            }
            return chunk == null ? END : chunk;
        }

        private void fetch() throws IOException {
            int end = Math.min(next + CHUNKS, file.content().size());
            try {
                List<Reference> some = List.copyOf(file.content().subList(next, end));
                fetched.addAll(piece.frames(some));
                chunks.addAll(some);
            } catch (UncheckedIOException e) {
                throw Objects.requireNonNull(e.getCause());
            }
            next = end;
        }
    }
}
