package io.holdfast.agent.disk;

import io.holdfast.agent.files.BlockFile;
import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.ImageSize;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;

/** Writes one disk of a backup to a device or an image file. */
record ImageRestorer(StoredDump stored, String stream) {
    static final String STREAM_SUFFIX = ".raw";

    /** A step on a new file that does not have its final name yet. */
    interface Step {
        void run(Path partial) throws IOException;
    }

    /** Refuses a folder that cannot take these disks as new files. */
    static void requireSpace(StoredDump stored, List<String> streams, Path folder) throws IOException {
        requireSpace(stored, streams, folder, 0);
    }

    /** @param freedBytes the space of what may be deleted first */
    static void requireSpace(StoredDump stored, List<String> streams, Path folder, long freedBytes) throws IOException {
        if (!Files.isWritable(folder)) {
            throw JobFailed.refusal(
                    "The agent cannot write to %s; nothing was restored. Name another folder".formatted(folder));
        }

        FreeSpaceCheck.require(folder, dataBytes(stored, streams) - freedBytes, stored.monitor());
    }

    private static long dataBytes(StoredDump stored, List<String> streams) {
        return streams.stream()
                .flatMap(stream -> ImageSize.of(stored, stream).stream())
                .mapToLong(ImageSize::dataBytes)
                .sum();
    }

    /** Truncates the file that the image replaces, if the two do not fit side by side. */
    void emptyIfInTheWay(Path old) throws IOException {
        long needed = dataBytes(stored, List.of(stream));
        if (needed + needed / 8 > old.toFile().getUsableSpace()) {
            Files.write(old, new byte[0]);
        }
    }

    private static Path partialFile(UUID job, Path folder) {
        return folder.resolve(".holdfast_new_" + job);
    }

    /** Deletes the partial images that killed restores to this target have left in a folder. */
    static void removeLeftovers(StoredDump stored, Path home, Identifier output, Path folder) throws IOException {
        for (UUID killed : stored.killedRestores(home, output)) {
            Files.deleteIfExists(partialFile(killed, folder));
        }
    }

    /** A device is overwritten in place, so all that can be checked is checked first. */
    void requireFits(Path device) throws IOException {
        if (DiskUsers.isReadOnly(device)) {
            throw JobFailed.refusal(device + " is read-only for the agent; nothing was restored. Make it writable");
        }
        try (BlockFile target = BlockFile.openForReading(device)) {
            if (target.size() < stored.imageBytes(stream)) {
                throw JobFailed.refusal(
                        "%s has %d bytes, and the disk %d; nothing was restored. Name a larger device, or a file"
                                .formatted(device, target.size(), stored.imageBytes(stream)));
            }
        }
    }

    void writeRaw(Path existing) throws IOException {
        try (BlockFile target = BlockFile.openForWriting(existing)) {
            stored.copyImage(stream, target);
            target.sync();
        }
    }

    /** Writes the image atomically. A replaced file's owner and mode are preserved. */
    void writeFile(QemuImage image) throws IOException {
        replace(image.path(), partial -> writeContents(new QemuImage(partial, image.format())), _ -> {});
    }

    /** Like {@link #writeFile}, for an image of the disk's size that reads as zeros. */
    void writeEmptyFile(QemuImage image, Step beforeRename) throws IOException {
        replace(image.path(), partial -> createEmpty(new QemuImage(partial, image.format())), beforeRename);
    }

    /** Like {@link #writeFile}, for a qcow2 image that reads as its backing file. */
    void writeOverlay(Path path, QemuImage.Backing backing) throws IOException {
        long size = stored.imageBytes(stream);
        replace(
                path,
                partial -> new QemuImage(partial, QemuImage.QCOW2).createOverlay(size, backing, stored.monitor()),
                _ -> {});
    }

    private void replace(Path path, Step write, Step beforeRename) throws IOException {
        Path partial = partialFile(stored.job(), path.resolveSibling(""));
        Files.createFile(partial, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        try {
            write.run(partial);
            if (Files.exists(path)) {
                PosixFileAttributes old = Files.readAttributes(path, PosixFileAttributes.class);
                PosixFileAttributeView view = Files.getFileAttributeView(partial, PosixFileAttributeView.class);
                view.setOwner(old.owner());
                view.setGroup(old.group());
                view.setPermissions(old.permissions());
            }
            try (FileChannel file = FileChannel.open(partial)) {
                file.force(true);
            }
            beforeRename.run(partial);
            Files.move(partial, path, StandardCopyOption.ATOMIC_MOVE);
            DurableFile.syncParent(path);
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private void createEmpty(QemuImage image) throws IOException {
        if (image.format().equals(QemuImage.RAW_FORMAT)) {
            try (RandomAccessFile file = new RandomAccessFile(image.path().toFile(), "rw")) {
                file.setLength(stored.imageBytes(stream));
            }
        } else {
            image.create(stored.imageBytes(stream), stored.monitor());
        }
    }

    private void writeContents(QemuImage image) throws IOException {
        createEmpty(image);
        if (image.format().equals(QemuImage.RAW_FORMAT)) {
            writeRaw(image.path());
        } else {
            image.write(stored.monitor(), disk -> stored.copyImage(stream, disk));
        }
    }
}
