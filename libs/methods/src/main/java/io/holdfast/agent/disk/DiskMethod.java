package io.holdfast.agent.disk;

import io.holdfast.agent.files.BlockFile;
import io.holdfast.agent.files.ImageLock;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;

/**
 * The method {@code disk:///PATH}: a block device or an image file. As a target, it also takes one disk of a guest.
 *
 * @param home the agent's folder
 */
public record DiskMethod(String version, Path home) implements StreamMethod {
    private static final String STREAM = "disk" + ImageRestorer.SUFFIX;
    private static final String FORMAT = "format";
    private static final String DISK = "disk";

    /** The note that marks a qcow2 file backed up as raw bytes. */
    private static final String CONTAINS = "contains";

    @Override
    public String name() {
        return "disk";
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of(FORMAT));
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoring(List.of(), List.of(FORMAT, DISK));
    }

    private QemuImage image(Identifier place) {
        String format =
                place.param(FORMAT)
                        .orElse(
                                place.location().endsWith(".qcow2")
                                        ? QemuImage.QCOW2
                                        : QemuImage.RAW);
        Optional<String> correction =
                List.of(QemuImage.RAW, QemuImage.QCOW2).contains(format)
                        ? DatabaseNames.correction(name(), place.location())
                        : Optional.of("Write format:raw or format:qcow2");
        if (correction.isPresent()) {
            throw RpcErrors.refused("Refused " + place + ": it names no disk", correction.get());
        }
        return new QemuImage(Path.of(place.location()), format);
    }

    @Override
    public Dumper dump(Identifier input) {
        QemuImage image = image(input);
        return dump -> {
            if (!Files.exists(image.path())) {
                throw new JobFailed("There is no device or image " + image.path());
            }
            requireOwnLinks(image.path());
            DiskUsers users = new DiskUsers(image.path().toRealPath(), home, dump.monitor());
            boolean wasInUse = users.mayWrite();
            FileTime before = Files.getLastModifiedTime(image.path());
            if (image.format().equals(QemuImage.QCOW2)) {
                image.read(dump.monitor(), disk -> dump.addImage(STREAM, disk, Optional.empty()));
            } else {
                addRaw(image.path(), dump);
            }
            boolean inUse = wasInUse || users.mayWrite();
            if (inUse || !before.equals(Files.getLastModifiedTime(image.path()))) {
                dump.monitor()
                        .lacks(
                                image.path()
                                        + (inUse ? " was mounted or in use" : " was written")
                                        + " while it was read, so its backup may be inconsistent. Back up a snapshot of it, or its guest as libvirt://NAME");
            }
        };
    }

    private static void addRaw(Path path, DumpWriter dump) throws IOException {
        try (BlockFile disk = BlockFile.read(path)) {
            ImageHeader header = new ImageHeader(disk);
            if (header.isQcow2()) {
                dump.note(CONTAINS, QemuImage.QCOW2);
            }
            if (header.needsOtherFiles()) {
                dump.monitor()
                        .lacks(
                                path
                                        + " does not open without a backing file or data file, which its backup lacks. To get the whole disk, "
                                        + (header.isQcow2()
                                                ? "add ?format:qcow2 to the source"
                                                : "back up its folder, or its guest as libvirt://NAME"));
            }
            dump.addImage(STREAM, disk, Optional.empty());
        }
    }

    /** Devices are usually named through links, but a user's link could lead the agent to any file. */
    private static void requireOwnLinks(Path path) throws IOException {
        for (Path at = path; at != null; at = at.getParent()) {
            if (Files.isSymbolicLink(at)
                    && !List.of("root", System.getProperty("user.name"))
                            .contains(Files.getOwner(at, LinkOption.NOFOLLOW_LINKS).getName())) {
                throw new JobFailed(
                        at + " is a symbolic link of another user. Name the path that it leads to");
            }
        }
    }

    @Override
    public Loader load(Identifier output) {
        QemuImage image = image(output);
        return stored -> restore(stored, stream(stored, output.param(DISK)), image);
    }

    private static String stream(StoredDump stored, Optional<String> chosen) throws JobFailed {
        List<String> disks = GuestRestore.disks(stored);
        Optional<String> disk =
                chosen.or(() -> disks.stream().findFirst().filter(_ -> disks.size() == 1));
        if (disk.filter(disks::contains).isEmpty()) {
            throw JobFailed.refusal(
                    "This backup has the disks %s; nothing was restored. Choose one by adding ?disk:NAME to the target"
                            .formatted(disks));
        }
        return disk.get() + ImageRestorer.SUFFIX;
    }

    private String restore(StoredDump stored, String stream, QemuImage image) throws IOException {
        requireOwnLinks(image.path());
        boolean exists = Files.exists(image.path());
        Path path = exists ? image.path().toRealPath() : image.path();
        boolean isDevice = exists && BlockFile.isDevice(path);
        boolean isRaw = image.format().equals(QemuImage.RAW);
        if (!isRaw && (isDevice || stored.note(CONTAINS).isPresent())) {
            throw JobFailed.refusal(
                    (isDevice ? path + " is a device" : "This backup has the bytes of a qcow2 file")
                            + "; nothing was restored. Add ?format:raw to the target");
        }
        if (!exists) {
            requireNewFile(path);
        } else if (!stored.overwrite()) {
            throw JobFailed.refusal(
                    image.path()
                            + " exists; nothing was restored. Name a new file with --target, or replace its contents with --overwrite");
        }
        ImageRestorer restorer = new ImageRestorer(stored, stream);
        if (isDevice) {
            restorer.requireFits(path);
        } else {
            ImageRestorer.requireSpace(stored, List.of(stream), path.resolveSibling(""));
            QemuImage.requirePrograms(image.format());
        }
        try (ImageLock lock = exists ? new ImageLock(path) : null) {
            if (lock != null) {
                new DiskUsers(path, home, stored.monitor()).requireNone(lock);
            }
            if (!stored.dryRun() && isDevice) {
                restorer.toRaw(path);
            } else if (!stored.dryRun()) {
                restorer.toFile(new QemuImage(path, image.format()));
            }
        }
        return "%s %s %s %s%s"
                .formatted(
                        isDevice ? "Device" : "The " + image.format() + " image",
                        image.path(),
                        stored.dryRun() ? "would be" : "is",
                        exists ? "replaced" : "restored",
                        stored.note(CONTAINS).isPresent()
                                ? ", with the bytes of a qcow2 file"
                                : "");
    }

    /** Refuses a missing path that is meant as a device, or whose folder is missing too. */
    private static void requireNewFile(Path path) throws IOException {
        if (Files.isSymbolicLink(path)) {
            throw JobFailed.refusal(
                    path
                            + " is a broken symbolic link; nothing was restored. Create what it leads to, or remove it");
        }
        Path folder = path.resolveSibling("");
        Path nearest = folder;
        while (!Files.isDirectory(nearest)) {
            nearest = nearest.resolveSibling("");
        }
        // Other file systems below /dev, such as /dev/shm, hold ordinary files.
        Path devices = Path.of("/dev");
        boolean isDevice =
                nearest.toRealPath().startsWith(devices)
                        && Files.getAttribute(nearest, "unix:dev")
                                .equals(Files.getAttribute(devices, "unix:dev"));
        if (isDevice || !nearest.equals(folder)) {
            throw JobFailed.refusal(
                    "There is no %s; nothing was restored. Create it first"
                            .formatted(isDevice ? "device " + path : "folder " + folder));
        }
    }
}
