package io.holdfast.agent.rescue;

import com.google.common.io.Resources;
import io.holdfast.agent.files.MountTable;
import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** This machine's rescue image, which the agent keeps until the disks' layout, the kernel or ReaR's settings change. Thread-safe. */
final class RescueImage {
    /** The file among ReaR's settings, and the note in a backup, that identify an image. */
    static final String ID = "holdfast-image";

    private static final Path LAYOUT = Path.of("/var/lib/rear/layout/disklayout.conf");
    private static final Duration SILENCE_LIMIT = Duration.ofHours(1);

    /** ReaR after 2.9 reads settings only below a few folders of the system, and only if their owner alone can write them. */
    private static final Path TRUSTED_SETTINGS = Path.of("/etc/rear");

    /** Shows a copy of the folder $1 at $2, unmounts the further arguments up to {@code --}, and runs the rest. */
    private static final String MOUNT_SCRIPT = """
            mkdir -p "$2"; mount -n -t tmpfs -o mode=700 holdfast "$2"
            cp -RL "$1/." "$2"; chmod -R go-w "$2"; shift 2
            until [ "$1" = -- ]; do umount -l "$1"; shift; done; shift; exec "$@"
            """;

    private final Path folder;
    private final Path settings;
    private final Path image;

    /** Has the {@link #fingerprint} of a finished image. */
    private final Path record;

    RescueImage(Path folder) {
        this.folder = folder.toAbsolutePath();
        this.settings = this.folder.resolve("conf");
        this.image = this.folder.resolve("output/rescue.iso");
        this.record = this.folder.resolve("fingerprint");
    }

    /** Builds the image, unless the kept one is current. */
    synchronized void renew(JobMonitor monitor) throws IOException {
        Path scratch = folder.resolve("tmp");
        ExternalProgram rear = rear(scratch);
        Files.createDirectories(
                folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.createDirectories(settings);
        Files.write(
                settings.resolve("site.conf"),
                Resources.toByteArray(Resources.getResource(RescueImage.class, "site.conf")));
        TreeRemoval.remove(scratch);
        Files.createDirectory(scratch);
        try {
            if (!isCurrent(rear, monitor)) {
                build(rear, monitor);
            }
            for (Path point : notRecreated(read(LAYOUT), MountTable.read().localMountPoints())) {
                monitor.say(point.toString(), "is backed up, but a rescue does not recreate its file system");
            }
        } finally {
            TreeRemoval.remove(scratch);
        }
    }

    private ExternalProgram rear(Path scratch) throws IOException {
        Path program;
        try {
            program = ExternalProgram.of("rear").executable();
        } catch (JobFailed e) {
            throw new JobFailed("Relax-and-Recover is not installed on this client. Install its package rear");
        }
        // ReaR takes the first mount of each disk for its own, so it must not see a bind mount
        // before that.
        return withOwnMounts(settings, TRUSTED_SETTINGS, MountTable.read().bindMountsListedFirst())
                .and(program.toString(), "-c", TRUSTED_SETTINGS.toString())
                .withEnv("HOLDFAST_ISO_DIR", image.resolveSibling("").toString())
                .withEnv("TMPDIR", scratch.toString())
                .withEnv("HOME", "/root")
                .silentFor(SILENCE_LIMIT);
    }

    /** Returns the start of a command that alone sees a copy of the settings in another folder, and does not see some mounts. */
    static ExternalProgram withOwnMounts(Path settings, Path shownAt, List<Path> hidden) {
        return ExternalProgram.of("rear", List.of("unshare", "--mount", "sh", "-ec", MOUNT_SCRIPT, "-"))
                .and(settings.toString(), shownAt.toString())
                .and(hidden.stream().map(Path::toString).toList())
                .and("--");
    }

    private boolean isCurrent(ExternalProgram rear, JobMonitor monitor) throws IOException {
        if (!Files.exists(image) || !read(record).equals(fingerprint())) {
            return false;
        }
        try {
            rear.and("checklayout").run(monitor, InputStream.nullInputStream());
            return true;
        } catch (JobFailed changed) {
            return false;
        }
    }

    private void build(ExternalProgram rear, JobMonitor monitor) throws IOException {
        monitor.say("rescue", "building a new rescue image");
        Files.deleteIfExists(record);
        TreeRemoval.remove(image.resolveSibling(""));
        DurableFile.write(settings.resolve(ID), UUID.randomUUID().toString().getBytes(StandardCharsets.UTF_8));
        try {
            rear.and("-v", "mkrescue").run(monitor, InputStream.nullInputStream());
        } catch (JobFailed e) {
            throw new JobFailed(
                    "ReaR could not build the rescue image; its log is in /var/log/rear. " + e.getMessage());
        }
        if (!Files.exists(image)) {
            throw new JobFailed("ReaR has not written %s. Remove OUTPUT and ISO_DIR from %s"
                    .formatted(image, settings.resolve("local.conf")));
        }
        if (!notRecreated(read(LAYOUT), List.of(Path.of("/"))).isEmpty()) {
            throw new JobFailed(
                    "The rescue image would not recreate the root file system. If that is on multipath, put AUTOEXCLUDE_MULTIPATH=n and BOOT_OVER_SAN=y into "
                            + settings.resolve("local.conf"));
        }
        try (FileChannel written = FileChannel.open(image)) {
            written.force(true);
        }
        DurableFile.write(record, fingerprint().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the mount points that a layout of ReaR lacks, or has commented out. */
    static List<Path> notRecreated(String layout, List<Path> mountPoints) {
        List<String> recreated = layout.lines()
                .map(line -> line.split(" ", 4))
                .filter(words ->
                        words.length == 4 && List.of("fs", "btrfsmountedsubvol").contains(words[0]))
                .map(words -> words[2])
                .toList();
        return mountPoints.stream()
                .filter(point -> !recreated.contains(point.toString()))
                .toList();
    }

    /**
     * Covers what {@code rear checklayout} does not notice. That compares the disks with {@link #LAYOUT}, which a run of ReaR by
     * somebody else replaces.
     */
    private String fingerprint() throws IOException {
        String release = read(Path.of("/proc/sys/kernel/osrelease"));
        return Sha256.hex(String.join(
                "\0",
                List.of(
                        release,
                        read(Path.of("/proc/sys/kernel/version")),
                        String.valueOf(Files.exists(Path.of("/sys/firmware/efi"))),
                        read(LAYOUT),
                        read(settings.resolve("site.conf")),
                        read(settings.resolve("local.conf")))));
    }

    /** Adds the image that {@link #renew} has left, and its layout for people to read. */
    synchronized void addTo(DumpWriter dump) throws IOException {
        if (!Files.exists(record)) {
            throw new JobFailed("Another backup has failed to renew the rescue image");
        }
        try (InputStream in = Files.newInputStream(image)) {
            dump.add(ClientResource.RESCUE_IMAGE, in);
        }
        dump.add(LAYOUT.getFileName().toString(), Files.readAllBytes(LAYOUT));
        dump.addNote(ID, read(settings.resolve(ID)));
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    }
}
