package io.holdfast.agent.disk;

import com.google.common.hash.Hashing;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ImageSize;
import io.holdfast.agent.stream.StoredDump;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One backup of a libvirt guest. A running guest's disks are read from a {@link GuestSnapshot}, which also starts a libvirt
 * <em>checkpoint</em>: a dirty bitmap in each qcow2 image. The backup notes that checkpoint and each image's identity. The next one
 * reads only dirty blocks if both still match, and everything otherwise.
 */
final class GuestBackup {
    static final String DEFINITION = "guest.xml";
    static final String AUTOSTART = "autostart";
    private static final String CHECKPOINT = "checkpoint";
    private static final String PREVIOUS_CHECKPOINT = "previous-checkpoint";

    /** Devices with data that no backup has. A source accepts that with {@code skip:ELEMENT}. */
    private record Omitted(String element, String condition, String label) {}

    private static final List<Omitted> OMITTED =
            List.of(
                    new Omitted("filesystem", "", "shared folders"),
                    new Omitted("hostdev", "", "host devices"),
                    new Omitted("memory", "[source/path]", "persistent memory"),
                    new Omitted("tpm", "[backend[@type!='emulator' or source]]", "TPM state"));

    private final LibvirtHost host;
    private final String uuid;
    private final DumpWriter dump;
    private final JobMonitor monitor;

    GuestBackup(LibvirtHost host, String uuid, DumpWriter dump) {
        this.host = host;
        this.uuid = uuid;
        this.dump = dump;
        this.monitor = dump.monitor();
    }

    /**
     * @param skipped disks and devices that the source excludes
     * @param trackChanges whether the backup may leave a checkpoint
     */
    void run(Set<String> skipped, boolean tracks) throws IOException {
        String xml = host.virsh("dumpxml", uuid, "--inactive", "--security-info");
        GuestDefinition live = new GuestDefinition(host.virsh("dumpxml", uuid));
        List<GuestDefinition.Disk> disks =
                live.disks().stream().filter(disk -> !skipped.contains(disk.name())).toList();
        tellOmissions(new GuestDefinition(xml), live, skipped);
        if (disks.isEmpty()) {
            throw new JobFailed("Guest " + live.value("name") + " has no disk to back up");
        }
        dump.add(DEFINITION, (xml + "\n").getBytes(StandardCharsets.UTF_8));
        if (host.virsh("list", "--all", "--autostart", "--uuid").contains(uuid)) {
            dump.note(AUTOSTART, "yes");
        }
        for (GuestStateFile kind : GuestStateFile.values()) {
            Optional<Path> file = kind.of(live).map(host::local);
            if (file.isPresent() && !skipped.contains(kind.stream)) {
                addState(kind, file.get());
            }
        }
        if (live.value("@id").isEmpty()) {
            readShutOff(disks);
            // No later backup can build on a checkpoint from before this one.
            new GuestCheckpoints(host, uuid, trackable(disks), monitor).removeAllOffline();
        } else {
            readRunning(live, disks, tracks);
        }
    }

    private void addState(GuestStateFile kind, Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            monitor.lacks(
                    "%s. The agent cannot read %s, which exists once the guest has run. To accept that, add ?skip:%s to the source"
                            .formatted(kind.missing(), file, kind.stream));
            return;
        }
        try (InputStream in = Files.newInputStream(file)) {
            dump.add(kind.stream, in);
        }
    }

    private void tellOmissions(GuestDefinition defined, GuestDefinition live, Set<String> skipped) {
        List<String> attached = live.disks().stream().map(GuestDefinition.Disk::name).toList();
        List<String> lost =
                new ArrayList<>(
                        live.values("devices/disk[source and @device!='cdrom']/target/@dev"));
        defined.disks().forEach(disk -> lost.add(disk.name()));
        lost.removeAll(attached);
        lost.removeAll(skipped);
        lost.forEach(disk ->
                monitor.lacks(
                        "Disk %s is not in this backup: it is read-only, a floppy, passed through, or not attached yet. To accept that, add ?skip:%s to the source"
                                .formatted(disk, disk)));
        List<String> others = new ArrayList<>(skipped);
        others.addAll(live.values("devices/disk[source and @device='cdrom']/target/@dev"));
        if (!others.isEmpty()) {
            monitor.say("libvirt", "skipped or a CD-ROM, so not in this backup: " + others);
        }
        for (Omitted device : OMITTED) {
            if (live.has("devices/" + device.element() + device.condition())
                    && !skipped.contains(device.element())) {
                monitor.lacks(
                        "This backup lacks the guest's %s. To accept that, add ?skip:%s to the source"
                                .formatted(device.label(), device.element()));
            }
        }
    }

    /** Empty for a network disk. */
    private Optional<QemuImage> image(GuestDefinition.Disk disk) throws IOException {
        return host.path(disk).map(path -> new QemuImage(path, disk.format()));
    }

    private void readShutOff(List<GuestDefinition.Disk> disks) throws IOException {
        monitor.say("libvirt", "the guest is shut off, so its disks are read in full");
        for (GuestDefinition.Disk disk : disks) {
            image(disk)
                    .filter(_ -> !disk.encrypted())
                    .orElseThrow(() ->
                            new JobFailed(
                                    "Disk "
                                            + disk.name()
                                            + " is encrypted or on the network, and can be read only while its guest runs. Start it, or pause it"))
                    .read(
                            monitor,
                            blocks ->
                                    dump.addImage(
                                            disk.name() + ImageRestorer.SUFFIX,
                                            blocks,
                                            Optional.empty()));
        }
        if (host.virsh("domid", uuid).matches("\\d+")) {
            throw new JobFailed(
                    "The guest was started while its disks were read. Run the backup again");
        }
    }

    private void readRunning(GuestDefinition live, List<GuestDefinition.Disk> disks, boolean tracks)
            throws IOException {
        GuestSnapshot snapshot = new GuestSnapshot(host, live, disks, monitor);
        snapshot.abortLeftover();
        Optional<StoredDump> before = dump.incremental() ? dump.before() : Optional.empty();
        Function<String, Optional<String>> noted =
                key -> before.flatMap(earlier -> earlier.note(key));
        Map<String, QemuImage> images = trackable(disks);
        Optional<String> since =
                new GuestCheckpoints(host, uuid, images, monitor)
                        .keepOnly(
                                noted.apply(CHECKPOINT).filter(_ -> tracks),
                                Stream.of(CHECKPOINT, PREVIOUS_CHECKPOINT)
                                        .map(noted)
                                        .flatMap(Optional::stream)
                                        .toList());
        Map<String, String> tracked = tracks ? identities(images) : Map.of();
        Set<String> unbroken =
                tracked.keySet().stream()
                        .filter(disk ->
                                since.isPresent()
                                        && noted.apply(disk)
                                                .equals(Optional.ofNullable(tracked.get(disk))))
                        .collect(Collectors.toSet());
        String checkpoint = GuestCheckpoints.newName();
        try (snapshot) {
            snapshot.take(checkpoint, tracked.keySet(), since.orElse(""), unbroken);
            for (GuestDefinition.Disk disk : disks) {
                String whyInFull =
                        tracked.containsKey(disk.name())
                                ? "no dirty bitmap leads from the previous backup to this one"
                                : tracks
                                        ? "only a qcow2 image of version 3 can keep a dirty bitmap"
                                        : "the source says checkpoints:no";
                read(snapshot, disk.name(), before, whyInFull);
            }
        }
        if (!tracked.isEmpty()) {
            dump.note(CHECKPOINT, checkpoint);
        }
        since.ifPresent(name -> dump.note(PREVIOUS_CHECKPOINT, name));
        tracked.forEach(dump::note);
    }

    /** @param fullReadReason logged if the snapshot has no bitmap for this disk */
    private void read(
            GuestSnapshot snapshot, String disk, Optional<StoredDump> before, String whyInFull)
            throws IOException {
        String stream = disk + ImageRestorer.SUFFIX;
        try (NbdClient blocks = snapshot.open(disk)) {
            boolean builds =
                    snapshot.hasBitmap(disk)
                            && before.flatMap(earlier -> ImageSize.of(earlier, stream))
                                    .filter(size -> size.bytes() == blocks.size())
                                    .isPresent();
            monitor.say(
                    disk,
                    builds
                            ? "only changed blocks are read"
                            : "read in full: "
                                    + (snapshot.hasBitmap(disk)
                                            ? "its size has changed"
                                            : whyInFull));
            dump.addImage(stream, blocks, before.filter(_ -> builds));
        }
    }

    /** The images that can keep a dirty bitmap, by disk. */
    private Map<String, QemuImage> trackable(List<GuestDefinition.Disk> disks) throws IOException {
        Map<String, QemuImage> images = new HashMap<>();
        for (GuestDefinition.Disk disk : disks) {
            Optional<QemuImage> image = image(disk);
            if (image.isPresent() && image.get().canTrackChanges(monitor)) {
                images.put(disk.name(), image.get());
            }
        }
        return images;
    }

    /** Returns an identity for each disk's image. Bitmap names cannot serve, because all images of a guest share them. */
    private static Map<String, String> identities(Map<String, QemuImage> images)
            throws IOException {
        Map<String, String> identities = new HashMap<>();
        for (Map.Entry<String, QemuImage> image : images.entrySet()) {
            Path path = image.getValue().path();
            String identity = path + "\n" + Files.getAttribute(path, "unix:ino");
            identities.put(
                    image.getKey(),
                    Hashing.sha256()
                            .hashString(identity, StandardCharsets.UTF_8)
                            .toString()
                            .substring(0, 16));
        }
        return identities;
    }
}
