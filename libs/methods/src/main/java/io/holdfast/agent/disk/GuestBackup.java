package io.holdfast.agent.disk;

import io.holdfast.agent.nbd.NbdClient;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.ImageSize;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.Sha256;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One backup of a libvirt guest. A running guest's disks are read from a {@link GuestSnapshot}, which also starts a libvirt
 * <em>checkpoint</em>: a dirty bitmap in each qcow2 image. The backup notes that checkpoint and each image's identity. The next one
 * reads only dirty blocks if both still match, and everything otherwise.
 *
 * <p>A {@link GuestFollower} has checkpoints of its own, and each bitmap records all writes since its checkpoint. So a backup may build
 * on any stored dump whose checkpoint libvirt still has, and neither kind of job depends on what the other commits.
 */
final class GuestBackup {
    static final String DEFINITION_FILE = "guest.xml";
    static final String AUTOSTART_KEY = "autostart";
    static final String CHECKPOINT_KEY = "checkpoint";
    static final String NO_BITMAP = "no dirty bitmap leads from the previous backup to this one";
    private static final String PREVIOUS_CHECKPOINT_KEY = "previous-checkpoint";

    /** Devices with data that no backup has. A source accepts that with {@code skip:ELEMENT}. */
    private record Omitted(String element, String condition, String label) {}

    private static final List<Omitted> UNSUPPORTED_DEVICES = List.of(
            new Omitted("filesystem", "", "shared folders"),
            new Omitted("hostdev", "", "host devices"),
            new Omitted("memory", "[source/path]", "persistent memory"),
            new Omitted("tpm", "[backend[@type!='emulator' or source]]", "TPM state"));

    private final LibvirtHost host;
    private final GuestSightings sightings;
    private final FollowedGuest followed;
    private final String uuid;
    private final DumpWriter dump;
    private final JobMonitor monitor;

    GuestBackup(LibvirtHost host, Path home, String uuid, DumpWriter dump) {
        this.host = host;
        this.sightings = new GuestSightings(host, home);
        this.followed = new FollowedGuest(home, uuid);
        this.uuid = uuid;
        this.dump = dump;
        this.monitor = dump.monitor();
    }

    /**
     * @param skipped disks and devices that the source excludes
     * @param trackChanges whether the backup may leave a checkpoint
     */
    void run(Set<String> skipped, boolean trackChanges) throws IOException {
        GuestPower.awaitBoot(host, uuid, monitor);
        Guest guest = addAllButDisks(skipped);
        boolean isFollowed = trackChanges && followed.isRecent();
        if (guest.disks().isEmpty()) {
            monitor.say("libvirt", "the guest has no disk to back up");
        } else if (!guest.isOff()) {
            readRunning(guest.live(), guest.disks(), trackChanges, isFollowed);
        } else {
            readShutOff(guest.disks());
            if (!isFollowed) {
                // No later backup can build on a checkpoint from before this one.
                new GuestCheckpoints(host, uuid, trackableImages(guest.disks()), monitor).removeAllOffline();
            }
        }
    }

    /**
     * A guest as it was found.
     *
     * @param xml its stored definition
     * @param disks those that are to be read
     */
    record Guest(String xml, GuestDefinition live, List<GuestDefinition.Disk> disks) {
        boolean isOff() {
            return live.value("@id").isEmpty();
        }
    }

    String definition() throws IOException {
        return host.virsh("dumpxml", uuid, "--inactive", "--security-info");
    }

    Guest addAllButDisks(Set<String> skipped) throws IOException {
        String xml = definition();
        GuestDefinition live = new GuestDefinition(host.virsh("dumpxml", uuid));
        List<GuestDefinition.Disk> disks = live.disks().stream()
                .filter(disk -> !skipped.contains(disk.name()))
                .toList();
        reportOmissions(new GuestDefinition(xml), live, skipped);
        dump.add(DEFINITION_FILE, (xml + "\n").getBytes(StandardCharsets.UTF_8));
        if (host.hasAutostart(uuid)) {
            dump.addNote(AUTOSTART_KEY, "yes");
        }
        for (GuestStateFile kind : GuestStateFile.values()) {
            Optional<Path> file = kind.pathFor(live).map(host::toLocalPath);
            if (file.isPresent() && !skipped.contains(kind.streamName)) {
                addState(kind, file.get());
            }
        }
        Guest guest = new Guest(xml, live, disks);
        if (guest.isOff()) {
            sightings.judge(uuid).noteIn(dump);
        } else {
            sightings.noteRunning(uuid);
        }
        return guest;
    }

    private void addState(GuestStateFile kind, Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            monitor.lacks(
                    "%s. The agent cannot read %s, which exists once the guest has run. To accept that, add ?skip:%s to the source"
                            .formatted(kind.missingWarning(), file, kind.streamName));
            return;
        }
        try (InputStream in = Files.newInputStream(file)) {
            dump.add(kind.streamName, in);
        }
    }

    private void reportOmissions(GuestDefinition defined, GuestDefinition live, Set<String> skipped) {
        List<String> attached =
                live.disks().stream().map(GuestDefinition.Disk::name).toList();
        List<String> lost = new ArrayList<>(live.values("devices/disk[source and @device!='cdrom']/target/@dev"));
        defined.disks().forEach(disk -> lost.add(disk.name()));
        lost.removeAll(attached);
        lost.removeAll(skipped);
        lost.forEach(disk -> monitor.lacks(
                "Disk %s is not in this backup: it is read-only, a floppy, passed through, or not attached yet. To accept that, add ?skip:%s to the source"
                        .formatted(disk, disk)));
        List<String> others = new ArrayList<>(skipped);
        others.addAll(live.values("devices/disk[source and @device='cdrom']/target/@dev"));
        if (!others.isEmpty()) {
            monitor.say("libvirt", "skipped or a CD-ROM, so not in this backup: " + others);
        }
        for (Omitted device : UNSUPPORTED_DEVICES) {
            if (live.has("devices/" + device.element() + device.condition()) && !skipped.contains(device.element())) {
                monitor.lacks("This backup lacks the guest's %s. To accept that, add ?skip:%s to the source"
                        .formatted(device.label(), device.element()));
            }
        }
    }

    /** Returns the disk's local image; empty for a network disk. */
    private Optional<QemuImage> image(GuestDefinition.Disk disk) throws IOException {
        return host.path(disk).map(path -> new QemuImage(path, disk.format()));
    }

    private void readShutOff(List<GuestDefinition.Disk> disks) throws IOException {
        monitor.say("libvirt", "the guest is shut off, so its disks are read in full");
        for (GuestDefinition.Disk disk : disks) {
            Optional<QemuImage> image = image(disk);
            if (image.isEmpty() || disk.encrypted()) {
                throw new JobFailed(
                        "Disk %s is encrypted or on the network, and can be read only while its guest runs. Start it, or pause it"
                                .formatted(disk.name()));
            }
            String stream = disk.name() + ImageRestorer.STREAM_SUFFIX;
            image.get().read(monitor, blocks -> dump.addImage(stream, blocks, Optional.empty()));
        }
        if (host.virsh("domid", uuid).matches("\\d+")) {
            throw new JobFailed("The guest was started while its disks were read. Run the backup again");
        }
    }

    private void readRunning(
            GuestDefinition live, List<GuestDefinition.Disk> disks, boolean trackChanges, boolean isFollowed)
            throws IOException {
        GuestSnapshot snapshot = new GuestSnapshot(host, live, disks, monitor);
        snapshot.abortLeftover();
        Optional<StoredDump> before = dump.incremental() ? dump.previousDump() : Optional.empty();
        Optional<String> previous = checkpointOf(before).filter(_ -> trackChanges);
        Map<String, QemuImage> images = trackableImages(disks);
        List<String> kept = new GuestCheckpoints(host, uuid, images, monitor)
                .keepOnly(
                        name -> previous.equals(Optional.of(name)) || (isFollowed && GuestCheckpoints.isOfState(name)),
                        Stream.of(CHECKPOINT_KEY, PREVIOUS_CHECKPOINT_KEY)
                                .flatMap(key -> before.flatMap(earlier -> earlier.note(key)).stream())
                                .toList());
        // The newest state leaves the least to read, and no state is taken during this backup.
        Optional<ChunkId> state = followed.newestPiece().filter(_ -> isFollowed && dump.incremental());
        Optional<StoredDump> base = Stream.of(
                        state.isPresent() ? dump.dumpIn(state.get()) : Optional.<StoredDump>empty(), before)
                .filter(earlier -> checkpointOf(earlier).filter(kept::contains).isPresent())
                .flatMap(Optional::stream)
                .findFirst();
        Map<String, String> tracked = trackChanges ? identities(images) : Map.of();
        String checkpoint = GuestCheckpoints.newName();
        try (snapshot) {
            snapshot.take(checkpoint, tracked.keySet(), checkpointOf(base).orElse(""), sameImages(base, tracked));
            for (GuestDefinition.Disk disk : disks) {
                String fullReadReason = tracked.containsKey(disk.name())
                        ? NO_BITMAP
                        : trackChanges
                                ? "only a qcow2 image of version 3 can keep a dirty bitmap"
                                : "the source says checkpoints:no";
                var _ = read(snapshot, disk.name(), base, fullReadReason);
            }
        }
        if (!tracked.isEmpty()) {
            dump.addNote(CHECKPOINT_KEY, checkpoint);
        }
        previous.filter(kept::contains).ifPresent(name -> dump.addNote(PREVIOUS_CHECKPOINT_KEY, name));
        tracked.forEach(dump::addNote);
    }

    static Optional<String> checkpointOf(Optional<StoredDump> stored) {
        return stored.flatMap(earlier -> earlier.note(CHECKPOINT_KEY));
    }

    /** The disks whose image is the one that a dump was read from. */
    static Set<String> sameImages(Optional<StoredDump> base, Map<String, String> identities) {
        return identities.keySet().stream()
                .filter(disk ->
                        base.flatMap(earlier -> earlier.note(disk)).equals(Optional.ofNullable(identities.get(disk))))
                .collect(Collectors.toSet());
    }

    /**
     * @param fullReadReason logged if the snapshot has no bitmap for this disk
     * @return whether only changed blocks were read
     */
    boolean read(GuestSnapshot snapshot, String disk, Optional<StoredDump> before, String fullReadReason)
            throws IOException {
        String stream = disk + ImageRestorer.STREAM_SUFFIX;
        try (NbdClient blocks = snapshot.open(disk)) {
            boolean incremental = snapshot.hasBitmap(disk)
                    && before.flatMap(earlier -> ImageSize.of(earlier, stream))
                            .filter(size -> size.bytes() == blocks.size())
                            .isPresent();
            String reason = snapshot.hasBitmap(disk) ? "its size has changed" : fullReadReason;
            monitor.say(disk, incremental ? "only changed blocks are read" : "read in full: " + reason);
            dump.addImage(stream, blocks, before.filter(_ -> incremental));
            return incremental;
        }
    }

    /** The images that can keep a dirty bitmap, by disk. */
    Map<String, QemuImage> trackableImages(List<GuestDefinition.Disk> disks) throws IOException {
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
    static Map<String, String> identities(Map<String, QemuImage> images) throws IOException {
        Map<String, String> identities = new HashMap<>();
        for (Map.Entry<String, QemuImage> image : images.entrySet()) {
            Path path = image.getValue().path();
            String identity = path + "\n" + Files.getAttribute(path, "unix:ino");
            String digest = Sha256.hex(identity);
            identities.put(image.getKey(), digest.substring(0, 16));
        }
        return identities;
    }
}
