package io.holdfast.agent.disk;

import io.holdfast.agent.files.BlockFile;
import io.holdfast.agent.files.FreeSpaceCheck;
import io.holdfast.agent.files.ImageLock;
import io.holdfast.agent.files.LvmSnapshots;
import io.holdfast.agent.files.NetworkMounts;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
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
    private static final String STREAM_NAME = "disk" + ImageRestorer.STREAM_SUFFIX;
    private static final String FORMAT_PARAM = "format";
    private static final String DISK_PARAM = "disk";

    /** Selects a state of a continuous backup; {@link Restore} applies it. */
    static final String UNTIL_PARAM = "until";

    /** The note that marks a qcow2 file backed up as raw bytes. */
    private static final String INNER_FORMAT_KEY = "contains";

    @Override
    public String name() {
        return "disk";
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of(FORMAT_PARAM));
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(
                List.of(Flag.WARM.word(), Flag.GUARDED.word()), List.of(FORMAT_PARAM, DISK_PARAM, UNTIL_PARAM));
    }

    private QemuImage image(Identifier identifier) {
        String format = identifier
                .param(FORMAT_PARAM)
                .orElse(identifier.location().endsWith(".qcow2") ? QemuImage.QCOW2 : QemuImage.RAW_FORMAT);
        Optional<String> correction =
                List.of(QemuImage.RAW_FORMAT, QemuImage.QCOW2).contains(format)
                        ? DatabaseNames.correction(name(), identifier.location())
                        : Optional.of("Write format:raw or format:qcow2");
        if (correction.isPresent()) {
            throw RpcErrors.refused("Refused " + identifier + ": it names no disk", correction.get());
        }
        return new QemuImage(Path.of(identifier.location()), format);
    }

    @Override
    public Dumper dump(Identifier input) {
        QemuImage image = image(input);
        return dump -> {
            if (!Files.exists(image.path())) {
                throw new JobFailed("There is no device or image " + image.path());
            }
            requireTrustedSymlinks(image.path());
            DiskUsers users = new DiskUsers(image.path().toRealPath(), home, dump.monitor());
            boolean wasInUse = users.mayHaveWriter();
            FileTime before = Files.getLastModifiedTime(image.path());
            add(image, dump);
            boolean inUse = wasInUse || users.mayHaveWriter();
            if (inUse || !before.equals(Files.getLastModifiedTime(image.path()))) {
                dump.monitor()
                        .lacks(
                                image.path()
                                        + (inUse ? " was mounted or in use" : " was written")
                                        + " while it was read, so its backup may be inconsistent. Back up a snapshot of it (on LVM: --snapshot), or its guest as libvirt://NAME");
            }
        };
    }

    @Override
    public Dumper dumpSnapshot(Identifier input) {
        QemuImage image = image(input);
        return LvmSnapshots.isLogicalVolume(image.path())
                ? new VolumeSnapshotDumper(image, home.resolve("snapshots"))
                : dump(input);
    }

    static void add(QemuImage image, DumpWriter dump) throws IOException {
        if (image.format().equals(QemuImage.QCOW2)) {
            image.read(dump.monitor(), disk -> dump.addImage(STREAM_NAME, disk, Optional.empty()));
        } else {
            addRaw(image.path(), dump);
        }
    }

    private static void addRaw(Path path, DumpWriter dump) throws IOException {
        try (BlockFile disk = BlockFile.openForReading(path)) {
            ImageHeader header = new ImageHeader(disk);
            if (header.isQcow2()) {
                dump.addNote(INNER_FORMAT_KEY, QemuImage.QCOW2);
            }
            if (header.needsOtherFiles()) {
                dump.monitor()
                        .lacks(path
                                + " does not open without a backing file or data file, which its backup lacks. To get the whole disk, "
                                + (header.isQcow2()
                                        ? "add ?format:qcow2 to the source"
                                        : "back up its folder, or its guest as libvirt://NAME"));
            }
            dump.addImage(STREAM_NAME, disk, Optional.empty());
        }
    }

    /** Devices are usually named through links, but a user's link could lead the agent to any file. */
    static void requireTrustedSymlinks(Path path) throws IOException {
        for (Path at = path; at != null; at = at.getParent()) {
            if (Files.isSymbolicLink(at)
                    && !List.of("root", System.getProperty("user.name"))
                            .contains(Files.getOwner(at, LinkOption.NOFOLLOW_LINKS)
                                    .getName())) {
                throw new JobFailed(at + " is a symbolic link of another user. Name the path that it leads to");
            }
        }
    }

    @Override
    public Loader load(Identifier output) {
        QemuImage image = image(output);
        requireValidMoment(output);
        return stored -> {
            stored.needsNoTrust();
            String stream = selectStream(stored, output.param(DISK_PARAM));
            try (WarmDisks warm = new WarmDisks(home, name() + "://" + image.path(), stored)) {
                return restore(stored, stream, image, warm, output);
            }
        };
    }

    /** A malformed moment would select the newest state. */
    static void requireValidMoment(Identifier output) {
        if (output.param(UNTIL_PARAM).isPresent()
                && RestoreSpec.of(output).until().isEmpty()) {
            throw RpcErrors.refused(
                    "Refused " + output + ": 'until' is not a time", "Write until:2027-01-05T14:31:00Z");
        }
    }

    private static String selectStream(StoredDump stored, Optional<String> chosen) throws JobFailed {
        List<String> disks = GuestRestore.diskNames(stored);
        Optional<String> disk = chosen.or(() -> disks.stream().findFirst().filter(_ -> disks.size() == 1));
        if (disk.filter(disks::contains).isEmpty()) {
            throw JobFailed.refusal(
                    "This backup has the disks %s; nothing was restored. Choose one by adding ?disk:NAME to the target"
                            .formatted(disks));
        }
        return disk.get() + ImageRestorer.STREAM_SUFFIX;
    }

    private String restore(StoredDump stored, String stream, QemuImage image, WarmDisks warm, Identifier output)
            throws IOException {
        boolean follows = Flag.WARM.isIn(output);
        requireTrustedSymlinks(image.path());
        boolean exists = Files.exists(image.path());
        Path path = exists ? image.path().toRealPath() : image.path();
        boolean isDevice = exists && BlockFile.isDevice(path);
        ImageRestorer.removeLeftovers(stored, home, output, path.resolveSibling(""));
        boolean isRaw = image.format().equals(QemuImage.RAW_FORMAT);
        if (!isRaw && (isDevice || stored.note(INNER_FORMAT_KEY).isPresent())) {
            throw JobFailed.refusal((isDevice ? path + " is a device" : "This backup has the bytes of a qcow2 file")
                    + "; nothing was restored. Add ?format:raw to the target");
        }
        if (!exists) {
            requireNewFile(path);
        }
        if (follows || warm.isRecorded()) {
            QemuImage.requirePrograms(image.format());
            warm.inspect(DISK_PARAM, stream, new QemuImage(path, image.format()));
            if (Flag.GUARDED.isIn(output)) {
                warm.requireOwn(false);
            }
            if (follows || warm.isUsable()) {
                updateWarmCopy(stored, stream, path, warm, follows);
                return (follows
                                ? "The warm copy %s %s this backup; %s"
                                : "%s %s this backup, and is no warm copy any more; %s")
                        .formatted(image.path(), stored.dryRun() ? "would hold" : "holds", warm.summary());
            }
        }
        if (exists && !stored.overwrite()) {
            throw JobFailed.refusal(
                    image.path()
                            + " exists; nothing was restored. Name a new file with --target, or replace its contents with --overwrite");
        }
        if (isDevice && Flag.GUARDED.isIn(output) && !warm.isRecorded()) {
            NetworkMounts.requireOwnDevice(home, image.path());
        }
        ImageRestorer restorer = new ImageRestorer(stored, stream);
        long freedBytes = exists && !isDevice && stored.mayClearTarget() ? FreeSpaceCheck.allocatedBytes(path) : 0;
        if (isDevice) {
            restorer.requireFits(path);
        } else {
            ImageRestorer.requireSpace(stored, List.of(stream), path.resolveSibling(""), freedBytes);
            QemuImage.requirePrograms(image.format());
        }
        try (ImageLock lock = exists ? new ImageLock(path) : null) {
            if (lock != null) {
                new DiskUsers(path, home, stored.monitor()).requireUnused(lock);
                stored.requireSaved();
            }
            if (!stored.dryRun() && isDevice) {
                restorer.writeRaw(path);
            } else if (!stored.dryRun()) {
                if (freedBytes > 0) {
                    restorer.emptyIfInTheWay(path);
                }
                restorer.writeFile(new QemuImage(path, image.format()));
            }
        }
        if (!stored.dryRun()) {
            warm.forget();
        }
        return "%s %s %s %s%s"
                .formatted(
                        isDevice ? "Device" : "The " + image.format() + " image",
                        image.path(),
                        stored.dryRun() ? "would be" : "is",
                        exists ? "replaced" : "restored",
                        stored.note(INNER_FORMAT_KEY).isPresent() ? ", with the bytes of a qcow2 file" : "");
    }

    private static void updateWarmCopy(StoredDump stored, String stream, Path path, WarmDisks warm, boolean follows)
            throws IOException {
        warm.requireOwn(stored.overwrite());
        if (Files.exists(path) && BlockFile.isDevice(path)) {
            new ImageRestorer(stored, stream).requireFits(path);
        } else {
            warm.requireSpace(path.resolveSibling(""));
        }
        if (!stored.dryRun()) {
            warm.update();
            if (!follows) {
                warm.forget();
            }
        }
    }

    /** Refuses a missing path that is meant as a device, or whose folder is missing too. */
    private static void requireNewFile(Path path) throws IOException {
        if (Files.isSymbolicLink(path)) {
            throw JobFailed.refusal(
                    path + " is a broken symbolic link; nothing was restored. Create what it leads to, or remove it");
        }
        Path folder = path.resolveSibling("");
        Path nearest = folder;
        while (!Files.isDirectory(nearest)) {
            nearest = nearest.resolveSibling("");
        }
        // Other file systems below /dev, such as /dev/shm, hold ordinary files.
        Path devices = Path.of("/dev");
        boolean isDevice = nearest.toRealPath().startsWith(devices)
                && Files.getAttribute(nearest, "unix:dev").equals(Files.getAttribute(devices, "unix:dev"));
        if (isDevice || !nearest.equals(folder)) {
            throw JobFailed.refusal("There is no %s; nothing was restored. Create it first"
                    .formatted(isDevice ? "device " + path : "folder " + folder));
        }
    }
}
