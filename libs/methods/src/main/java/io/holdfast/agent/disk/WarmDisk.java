package io.holdfast.agent.disk;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import io.holdfast.agent.files.BlockFile;
import io.holdfast.agent.files.ImageLock;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.BlockSink;
import io.holdfast.agent.stream.BlockSource;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StoredImage;
import io.holdfast.agent.stream.WarmCopy;
import java.io.Closeable;
import java.io.Flushable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The update of one warm disk to a backup. Creating it inspects the disk and changes nothing. Used once.
 *
 * <p>The {@link BlockIndex} is true after a crash at any moment: a block is marked unknown before it is written, and gets its
 * entry after it is durable. A file's modification time shows whether others have written to it. Where that says nothing, on a
 * device or after a killed update, the content is compared with the index.
 */
final class WarmDisk {
    private static final int BLOCKS_PER_READ = 16;

    /** At most so many blocks are written again after an interruption. */
    private static final int BLOCKS_PER_SYNC = 256;

    /** A file's time is set back by this, so that a write in the same tick of the file system's clock changes it. */
    private static final Duration TIME_GRANULARITY = Duration.ofSeconds(2);

    /** What the inspection has found. */
    enum Condition {
        /** There is no such file. */
        ABSENT,
        /** Only updates have written to it. */
        INTACT,
        /** It has no record, or somebody else has written to it. */
        FOREIGN,
        /** A guest or a program has it open, or it is mounted. */
        USED
    }

    /** Stores a disk's note durably. */
    interface Notes {
        void save(WarmDiskNote note) throws IOException;
    }

    private final StoredDump stored;
    private final JobMonitor monitor;
    private final String stream;
    private final StoredImage source;
    private final QemuImage target;
    private final boolean isDevice;
    private final Optional<WarmDiskNote> note;
    private final Path indexFile;
    private final String inspectedStamp;
    private final Optional<DiskUsers.Use> use;
    private final Condition condition;
    private final BitSet changed = new BitSet();
    private boolean wasLocked;

    /**
     *
     * @param note present only if its index exists
     */
    WarmDisk(StoredDump stored, String stream, QemuImage target, Optional<WarmDiskNote> note, Path indexFile, Path home)
            throws IOException {
        this.stored = stored;
        this.monitor = stored.monitor();
        this.stream = stream;
        this.source = stored.image(stream);
        this.target = target;
        this.note = note;
        this.indexFile = indexFile;
        boolean exists = Files.exists(target.path());
        this.isDevice = exists && BlockFile.isDevice(target.path());
        this.inspectedStamp = WarmDiskNote.stampOf(target.path());
        this.use = exists ? new DiskUsers(target.path().toRealPath(), home, monitor).findUse() : Optional.empty();
        if (!exists) {
            this.condition = Condition.ABSENT;
        } else if (use.isPresent()) {
            this.condition = Condition.USED;
        } else {
            this.condition = note.isPresent() && isIntact(note.get()) ? Condition.INTACT : Condition.FOREIGN;
        }
        findChangedBlocks();
    }

    private boolean isIntact(WarmDiskNote noted) throws IOException {
        if (!noted.image().format().equals(target.format()) || noted.inode() != WarmDiskNote.inodeOf(target.path())) {
            return false;
        }
        if (!noted.stamp().isEmpty()) {
            return noted.stamp().equals(inspectedStamp);
        }
        monitor.say(stream, "reading " + target.path() + " to find out whether others have written to it");
        BitSet differing = new BitSet();
        if (isRaw()) {
            try (BlockFile disk = BlockFile.openForReading(target.path())) {
                compare(disk, noted.bytes(), differing);
            }
        } else {
            target.read(monitor, disk -> compare(disk, noted.bytes(), differing));
        }
        return differing.isEmpty();
    }

    /** Adds the first block that contradicts the index. */
    private void compare(BlockSource disk, long bytes, BitSet differing) throws IOException {
        // QEMU rounds a size up to whole sectors, and a device may be larger than its content.
        if (disk.size() < bytes || (!isDevice && disk.size() - bytes >= (isRaw() ? 1 : 512))) {
            differing.set(0);
        }
        byte[] content = new byte[StoredImage.BLOCK_BYTES];
        try (BlockIndex index = new BlockIndex(indexFile)) {
            for (int block = 0; block < StoredImage.blocksOf(bytes) && differing.isEmpty(); block++) {
                monitor.checkCancelled();
                long offset = StoredImage.offsetOf(block);
                int length = (int) Math.min(content.length, bytes - offset);
                if (disk.mayHaveData(offset, length) || !index.holds(block, Optional.empty())) {
                    disk.read(offset, content, length);
                    differing.set(block, !index.permits(block, content, length));
                }
            }
        }
    }

    private void findChangedBlocks() throws IOException {
        if (startsAnew()) {
            for (int block = 0; block < source.blocks(); block = source.endOfRun(block)) {
                changed.set(block, source.endOfRun(block), isDevice || !source.isHole(block));
            }
        } else if (!note.orElseThrow().content().equals(contentId())) {
            try (BlockIndex index = new BlockIndex(indexFile)) {
                for (int block = 0; block < source.blocks(); block++) {
                    monitor.checkCancelled();
                    if (!index.holds(block, source.id(block))) {
                        changed.set(block);
                    }
                }
            }
        }
    }

    private String contentId() {
        return Long.toHexString(source.contentId());
    }

    private boolean isRaw() {
        return target.format().equals(QemuImage.RAW_FORMAT);
    }

    /** Whether nothing of the present content is kept. */
    boolean startsAnew() {
        return condition != Condition.INTACT || note.orElseThrow().bytes() != source.size();
    }

    /** Whether the disk holds exactly this backup. */
    boolean isCurrent() {
        return !startsAnew() && changed.isEmpty();
    }

    Condition condition() {
        return condition;
    }

    QemuImage target() {
        return target;
    }

    long bytesToWrite() {
        return changed.stream().mapToLong(source::length).sum();
    }

    /** Says why a foreign or used disk is not updated, as a sentence without its full stop. */
    String finding() {
        return use.map(found -> target.path() + " is " + found.state())
                .orElse(
                        note.isPresent()
                                ? "Somebody else has written to " + target.path()
                                : target.path() + " exists and is not a warm copy");
    }

    /** Writes the changed blocks in place. A foreign disk loses its content. */
    void update(Notes notes) throws IOException {
        monitor.countFile();
        if (isCurrent() && note.orElseThrow().content().equals(contentId())) {
            return;
        }
        if (!inspectedStamp.equals(WarmDiskNote.stampOf(target.path()))) {
            throw WarmCopy.inUse("Somebody else has written to " + target.path());
        }
        if (!startsAnew()) {
            notes.save(unfinishedNote(target.path()));
        } else if (isDevice) {
            resetIndex();
            notes.save(unfinishedNote(target.path()));
        } else {
            new ImageRestorer(stored, stream).writeEmptyFile(target, empty -> {
                // In this order, a crash leaves either no file or a recorded one.
                Files.deleteIfExists(target.path());
                resetIndex();
                notes.save(unfinishedNote(empty));
            });
        }
        WarmDiskNote unfinished = unfinishedNote(target.path());
        try {
            writeChangedBlocks();
        } catch (IOException | RuntimeException e) {
            try {
                if (wasLocked) { // otherwise the file's time may be that of another's write
                    notes.save(unfinished.with("", newStamp())); // spares the next comparison
                }
            } catch (IOException another) {
                e.addSuppressed(another);
            }
            throw e;
        }
        notes.save(unfinished.with(contentId(), newStamp()));
    }

    private void resetIndex() throws IOException {
        BlockIndex.reset(indexFile, source.blocks());
        try (BlockIndex index = new BlockIndex(indexFile)) {
            index.markUnknown(changed);
        }
    }

    private WarmDiskNote unfinishedNote(Path file) throws IOException {
        return new WarmDiskNote(target, WarmDiskNote.inodeOf(file), source.size(), "", "");
    }

    private String newStamp() throws IOException {
        if (!isDevice) {
            Path path = target.path();
            FileTime written = Files.getLastModifiedTime(path);
            Files.setLastModifiedTime(path, FileTime.from(written.toInstant().minus(TIME_GRANULARITY)));
            try (FileChannel file = FileChannel.open(path)) {
                file.force(true);
            }
        }
        return WarmDiskNote.stampOf(target.path());
    }

    private void writeChangedBlocks() throws IOException {
        if (!isRaw()) {
            target.write(monitor, disk -> copyBlocks(disk, disk::flush));
            return;
        }
        try (ImageLock lock = new ImageLock(target.path());
                BlockFile disk = BlockFile.openForWriting(target.path())) {
            if (!lock.tryLock()) {
                throw WarmCopy.inUse(target.path() + " is in use by QEMU or another program");
            }
            copyBlocks(disk, disk::sync);
        }
    }

    private void copyBlocks(BlockSink disk, Flushable flush) throws IOException {
        wasLocked = true;
        try (BlockIndex index = new BlockIndex(indexFile)) {
            index.markUnknown(changed);
            Iterator<List<Integer>> batches =
                    Iterators.partition(changed.stream().iterator(), BLOCKS_PER_SYNC);
            while (batches.hasNext()) {
                Map<Integer, byte[]> entries = new HashMap<>();
                // Also after a failure, which would otherwise leak clusters of a qcow2 file.
                try (Closeable _ = () -> commit(entries, flush, index)) {
                    for (List<Integer> blocks : Lists.partition(batches.next(), BLOCKS_PER_READ)) {
                        entries.putAll(copy(blocks, disk));
                    }
                }
            }
            index.sync();
        }
    }

    private static void commit(Map<Integer, byte[]> entries, Flushable disk, BlockIndex index) throws IOException {
        disk.flush();
        for (Map.Entry<Integer, byte[]> entry : entries.entrySet()) {
            index.put(entry.getKey(), entry.getValue());
        }
    }

    /** @return the index entry of each block */
    private Map<Integer, byte[]> copy(List<Integer> blocks, BlockSink disk) throws IOException {
        monitor.checkCancelled();
        Map<Integer, byte[]> entries = new HashMap<>();
        Iterator<byte[]> contents = source.read(blocks).iterator();
        for (int block : blocks) {
            byte[] content = contents.next();
            monitor.countRead(source.isHole(block) ? 0 : content.length);
            monitor.checkBytes();
            disk.write(StoredImage.offsetOf(block), content, content.length);
            entries.put(block, BlockIndex.entryOf(source.id(block), content));
        }
        return entries;
    }
}
