package io.holdfast.chunk.folder;

import io.holdfast.chunk.FrameKind;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;

/**
 * The backend for packs in a store's folder {@code packs}: one file for each pack, and one for each index. What is dropped of a pack
 * becomes a hole of its file.
 */
final class FolderPackBackend implements PackBackend {
    static final String PACKS_FOLDER = "packs";

    private final Path packsFolder;
    private final DiskIo disk;
    private final PooledPackReader readers;
    private final ManifestNodeReadAhead nodeReadAhead;
    private final DirectPackReader direct = new DirectPackReader();
    private final PackCacheTrimmer trimmer = new PackCacheTrimmer();

    /** Does no I/O; the folder need not exist. */
    FolderPackBackend(Path folder, DiskIo disk) {
        this.packsFolder = folder.resolve(PACKS_FOLDER);
        this.disk = disk;
        this.readers = new PooledPackReader(packsFolder);
        this.nodeReadAhead = new ManifestNodeReadAhead(readers::read, System::nanoTime);
    }

    /** Makes the folders that are absent, each name durable before anything is put below it. */
    void create() throws IOException {
        create(packsFolder.toAbsolutePath());
    }

    private void create(Path path) throws IOException {
        Path parent = path.getParent();
        if (!Files.isDirectory(path) && parent != null) {
            create(parent);
            Files.createDirectory(path);
            disk.syncFolder(parent);
        }
    }

    /** Deletes the temporary files left by a crash. The caller holds the store's lock. */
    void deleteTempFiles() throws IOException {
        List<Path> left = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(packsFolder, "*" + DiskIo.TEMP_SUFFIX)) {
            for (Path file : files) {
                if (PackFormat.parsePackNumber(file, ".pack" + DiskIo.TEMP_SUFFIX)
                                .isPresent()
                        || PackFormat.parsePackNumber(file, PackLocationMapStore.FILE_SUFFIX + DiskIo.TEMP_SUFFIX)
                                .isPresent()
                        || PackFormat.parsePackNumber(file, ".idx" + DiskIo.TEMP_SUFFIX)
                                .isPresent()) {
                    left.add(file);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        for (Path file : left) {
            Files.deleteIfExists(file);
        }
    }

    @Override
    public Appender appendTo(int pack, long length) throws IOException {
        return trimmer.watch(packFile(pack), length, disk.append(packFile(pack), length));
    }

    @Override
    public void syncNames() throws IOException {
        disk.syncFolder(packsFolder);
    }

    @Override
    public void seal(int pack, byte[] index) throws IOException {
        disk.replace(indexFile(pack), index);
    }

    @Override
    public byte[] index(int pack) throws IOException {
        return Files.readAllBytes(indexFile(pack));
    }

    @Override
    public byte[] indexEnd(int pack, int bytes) throws IOException {
        try (Reader file = new OpenFile(new RandomAccessFile(indexFile(pack).toFile(), "r"))) {
            long length = file.length();
            byte[] end = new byte[(int) Math.min(bytes, length)];
            file.read(length - end.length, end, end.length);
            return end;
        }
    }

    @Override
    public void read(int pack, long offset, byte[] target) throws IOException {
        readers.read(pack, offset, target);
    }

    @Override
    public void read(ChunkIndex.Located at, byte[] record, byte[] frame) throws IOException {
        if (at.kind() == FrameKind.DATA
                && direct.tryRead(packFile(at.pack()), at.offset() - record.length, record, frame)) {
            return;
        }
        ManifestNodeReadAhead.Packs from = at.kind() == FrameKind.NODE ? nodeReadAhead::read : readers::read;
        from.read(at.pack(), at.offset() - record.length, record);
        from.read(at.pack(), at.offset(), frame);
    }

    /** Reads a NODE frame, or its record header. */
    void readNode(int pack, long offset, byte[] target) throws IOException {
        nodeReadAhead.read(pack, offset, target);
    }

    @Override
    public void refresh() throws IOException {
        readers.reopenAll();
    }

    @Override
    public Reader open(int pack) throws IOException {
        return new OpenFile(new RandomAccessFile(packFile(pack).toFile(), "r"));
    }

    @Override
    public SortedSet<Integer> packs() throws IOException {
        return PackFormat.listPackNumbers(packsFolder, ".pack");
    }

    @Override
    public SortedSet<Integer> indexes() throws IOException {
        return PackFormat.listPackNumbers(packsFolder, ".idx");
    }

    @Override
    public long length(int pack) throws IOException {
        return Files.size(packFile(pack));
    }

    @Override
    public long writtenMicros(int pack) throws IOException {
        return Files.getLastModifiedTime(packFile(pack)).to(TimeUnit.MICROSECONDS);
    }

    @Override
    public void drop(int pack) throws IOException {
        Files.deleteIfExists(packFile(pack));
        readers.reopen(pack);
    }

    @Override
    public void keepOnly(int pack, List<ByteRange> ranges) throws IOException {
        disk.keepOnly(packFile(pack), ranges);
        readers.reopen(pack);
    }

    @Override
    public String name() {
        return packsFolder.toString();
    }

    @Override
    public String packName(int pack) {
        return packFile(pack).toString();
    }

    @Override
    public String indexName(int pack) {
        return indexFile(pack).toString();
    }

    private Path packFile(int pack) {
        return readers.path(pack);
    }

    private Path indexFile(int pack) {
        return packsFolder.resolve(PackFormat.indexName(pack));
    }

    @Override
    public void close() throws IOException {
        readers.close();
    }

    private record OpenFile(RandomAccessFile file) implements Reader {
        @Override
        public long length() throws IOException {
            return file.length();
        }

        @Override
        public void read(long offset, byte[] target, int length) throws IOException {
            file.seek(offset);
            file.readFully(target, 0, length);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
