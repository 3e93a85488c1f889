package io.holdfast.chaos.fault;

import io.holdfast.drill.process.SystemCommand;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Locale;

/**
 * A disk whose power can be cut: a file system in a file, loop-mounted. {@link #cutPower} shuts it down
 * without flushing anything, so that what was not fsynced is lost and every later call fails with
 * EIO; {@link #restorePower} mounts again what a machine would find after the power is back.
 *
 * <p>Needs root, loop devices, xfsprogs (its {@code xfs_io} shuts ext4 down, too).
 */
public final class PowerLossDisk implements AutoCloseable {
    private final Path image;
    private final Path folder;
    private final FileSystem type;
    private boolean mounted;

    private PowerLossDisk(Path image, Path folder, FileSystem type) {
        this.image = image;
        this.folder = folder;
        this.type = type;
    }

    /** File systems that can be shut down. */
    public enum FileSystem {
        EXT4,
        XFS
    }

    /**
     * Makes and mounts an empty file system.
     *
     * @param folder where its image and its mount point are made
     * @param megabytes its size; XFS needs at least 300
     * @throws FaultUnavailable with the reason
     */
    public static PowerLossDisk mount(Path folder, FileSystem type, int megabytes)
            throws IOException, FaultUnavailable {
        String name = type.name().toLowerCase(Locale.ROOT);
        return mount(folder.resolve(name + ".image"), folder.resolve(name + ".mount"), type, megabytes);
    }

    /** Creates and mounts an empty file system, with its image and mount point at these paths. */
    public static PowerLossDisk mount(Path image, Path mountPoint, FileSystem type, int megabytes)
            throws IOException, FaultUnavailable {
        HostCapabilities.requireRoot("power loss on a loop mount");
        String name = type.name().toLowerCase(Locale.ROOT);
        HostCapabilities.requireTool("xfs_io", "xfsprogs");
        HostCapabilities.requireTool("mkfs." + name, type == FileSystem.XFS ? "xfsprogs" : "e2fsprogs");
        if (!Files.exists(Path.of("/dev/loop-control"))) {
            throw new FaultUnavailable("no loop devices: /dev/loop-control is missing");
        }
        Files.createDirectories(mountPoint);
        try (RandomAccessFile bytes = new RandomAccessFile(image.toFile(), "rw")) {
            bytes.setLength(megabytes * (1L << 20));
        }
        switch (type) {
            case EXT4 -> SystemCommand.runChecked("mkfs.ext4", "-q", "-F", image.toString());
            case XFS -> SystemCommand.runChecked("mkfs.xfs", "-q", "-f", image.toString());
        }
        PowerLossDisk disk = new PowerLossDisk(image, mountPoint, type);
        SystemCommand.Result result = disk.tryMount();
        if (!result.succeeded()) {
            throw new FaultUnavailable("loop mount of " + name + " failed: " + result.output());
        }
        return disk;
    }

    /** The mount point; before {@link #cutPower} and after {@link #restorePower} an ordinary folder. */
    public Path folder() {
        return folder;
    }

    /** Simulates a power loss. Further I/O on open files fails with EIO. */
    public void cutPower() throws IOException {
        SystemCommand.runChecked("xfs_io", "-x", "-c", "shutdown", folder.toString());
    }

    /** Remounts the disk after a power loss. The processes that used it must have exited. */
    public void restorePower() throws IOException {
        unmount();
        replaceImageIfAttached();
        SystemCommand.Result result = tryMount();
        if (!result.succeeded()) {
            throw new IOException("cannot mount after the power loss: " + result.output());
        }
    }

    /**
     * A mount namespace that any process made meanwhile keeps the shut-down file system alive, and
     * mounting the same file would return that one, with EIO for every call. A copy mounts afresh.
     */
    private void replaceImageIfAttached() throws IOException {
        if (!SystemCommand.run("losetup", "--associated", image.toString())
                .output()
                .isBlank()) {
            String copy = image + ".copy";
            SystemCommand.runChecked("cp", "--sparse=always", image.toString(), copy);
            Files.move(Path.of(copy), image, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private SystemCommand.Result tryMount() throws IOException {
        // XFS refuses a copy of a file system that is still mounted, unless UUIDs are ignored.
        String options = type == FileSystem.XFS ? "loop,nouuid" : "loop";
        SystemCommand.Result result = SystemCommand.run("mount", "-o", options, image.toString(), folder.toString());
        mounted = result.succeeded();
        return result;
    }

    private void unmount() throws IOException {
        SystemCommand.runChecked("umount", folder.toString());
        mounted = false;
    }

    @Override
    public void close() throws IOException {
        if (mounted) {
            SystemCommand.runChecked("umount", "-l", folder.toString());
            mounted = false;
        }
        Files.deleteIfExists(image);
    }
}
