package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.bucket.Bucket;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A vault in a folder, which may be a disk that is pulled at any moment. Only {@link #create} makes folders, and every file begins in
 * {@code packs/}, so a write to an empty mount point fails. No file stays open.
 */
final class VaultFolder extends VaultMedium {
    private final Path root;
    private final Path packs;
    private volatile Optional<VaultMarker> bound = Optional.empty();

    VaultFolder(Path root) {
        super(root.toString());
        this.root = root;
        this.packs = root.resolve(FolderPackBackend.PACKS_FOLDER);
    }

    @Override
    public boolean hasLocks() {
        return false;
    }

    @Override
    void probe() throws IOException {
        if (!Files.isDirectory(root) || !Files.isWritable(root)) {
            throw new StoreException.ReadOnly(root + " is not a folder that the node's user can write to");
        }
    }

    @Override
    Optional<VaultMarker> readMarker() throws IOException {
        try (InputStream in = Files.newInputStream(root.resolve(VaultMarker.FILE_NAME))) {
            return Optional.of(VaultMarker.parse(in.readNBytes(VaultMarker.MAX_BYTES), place));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /** Empty folders are those of a new file system, or of an interrupted {@link #create}. */
    @Override
    boolean isEmpty() throws IOException {
        try (Stream<Path> files = Files.list(root)) {
            return files.allMatch(file ->
                    file.endsWith("lost+found") || Arrays.equals(file.toFile().list(), new String[0]));
        }
    }

    @Override
    void create(VaultMarker marker) throws IOException {
        Files.createDirectories(packs);
        Files.createDirectories(root.resolve(VaultNote.FOLDER));
        DiskIo.REAL.replace(root.resolve(VaultMarker.FILE_NAME), marker.bytes());
        StoreIdentityFile.write(DiskIo.REAL, root, marker.id());
    }

    @Override
    void bind(VaultMarker marker) {
        bound = Optional.of(marker);
    }

    private void requireSameDisk() throws IOException {
        if (bound.isEmpty() || !readMarker().equals(bound)) {
            throw new IOException("The disk at " + root + " was pulled");
        }
    }

    /** The temporary file would not be on a disk that is mounted after the check, so the rename would fail. */
    private void write(Path target, long bytes, Bucket.Content content, CopyOption... options) throws IOException {
        requireSameDisk();
        Path temporary = packs.resolve(UUID.randomUUID() + DiskIo.TEMP_SUFFIX);
        try {
            try (FileOutputStream out = new FileOutputStream(temporary.toFile())) {
                for (long at = 0; at < bytes; at += Bucket.PART_BYTES) {
                    out.write(content.part(at, bytes));
                }
                out.getFD().sync();
            }
            requireSameDisk();
            Files.move(temporary, target, options);
            DiskIo.REAL.syncFolder(Objects.requireNonNull(target.getParent()));
        } finally {
            var _ = temporary.toFile().delete();
        }
    }

    private void replace(Path target, byte[] bytes) throws IOException {
        write(target, bytes.length, Bucket.Content.of(bytes), StandardCopyOption.ATOMIC_MOVE);
    }

    private static Optional<byte[]> readIfPresent(Path file) throws IOException {
        try {
            return Optional.of(Files.readAllBytes(file));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    @Override
    public Optional<byte[]> read(ClusterFile file) throws IOException {
        return readIfPresent(root.resolve(file.name()));
    }

    @Override
    public void write(ClusterFile file, byte[] bytes, Optional<Instant> lockedUntil) throws IOException {
        replace(root.resolve(file.name()), bytes);
        replace(file == ClusterFile.KEYS ? packs.resolve(file.name()) : root.resolve(file.name() + ".before"), bytes);
    }

    @Override
    void writeOnce(String name, byte[] bytes) throws IOException {
        replace(root.resolve(name), bytes);
    }

    private Path packFile(int pack) {
        return packs.resolve(PackFormat.packName(pack));
    }

    private Path indexFile(int pack) {
        return packs.resolve(PackFormat.indexName(pack));
    }

    @Override
    Map<Integer, Pack> packs() throws IOException {
        Map<Integer, Pack> found = new HashMap<>();
        for (int pack : PackFormat.listPackNumbers(packs, ".pack")) {
            BasicFileAttributes file = Files.readAttributes(packFile(pack), BasicFileAttributes.class);
            found.put(pack, new Pack(file.size(), file.lastModifiedTime().toInstant()));
        }
        requireSameDisk();
        return found;
    }

    @Override
    void writePack(int pack, long bytes, Bucket.Content content) throws IOException {
        write(packFile(pack), bytes, content);
    }

    @Override
    void writeIndex(int pack, byte[] index) throws IOException {
        replace(indexFile(pack), index);
    }

    @Override
    byte[] readIndex(int pack) throws IOException {
        return readIfPresent(indexFile(pack)).orElse(new byte[0]);
    }

    /** A pulled disk must not look like damage. */
    @Override
    byte[] read(int pack, long offset, int length) throws IOException {
        try (FileInputStream in = new FileInputStream(packFile(pack).toFile())) {
            in.getChannel().position(offset);
            return in.readNBytes(length);
        } catch (IOException e) {
            requireSameDisk();
            if (PackBackend.isLost(e) || Files.notExists(packFile(pack))) {
                return new byte[0];
            }
            throw e;
        }
    }

    @Override
    void lock(int pack, Instant until) {}

    @Override
    boolean delete(int pack) throws IOException {
        requireSameDisk();
        Files.deleteIfExists(indexFile(pack));
        Files.deleteIfExists(packFile(pack));
        DiskIo.REAL.syncFolder(packs);
        return true;
    }

    @Override
    Set<VaultNote> notes() throws IOException {
        requireSameDisk();
        return VaultNote.list(root);
    }

    @Override
    void add(VaultNote note) throws IOException {
        replace(note.fileIn(root), new byte[0]);
    }

    @Override
    void remove(VaultNote note) throws IOException {
        requireSameDisk();
        Files.deleteIfExists(note.fileIn(root));
    }

    @Override
    void tidy(Instant before) throws IOException {
        requireSameDisk();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(packs, "*" + DiskIo.TEMP_SUFFIX)) {
            for (Path file : files) {
                if (Files.getLastModifiedTime(file).toInstant().isBefore(before)) {
                    Files.delete(file);
                }
            }
        }
    }

    @Override
    public void close() {}
}
