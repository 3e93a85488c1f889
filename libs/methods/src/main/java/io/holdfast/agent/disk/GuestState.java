package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.BlockSource;
import io.holdfast.agent.stream.DumpWriter;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * One crash-consistent state of a guest, in the layout of a {@link GuestBackup}. Used once.
 *
 * <p>The noted checkpoint may be older than the state: its bitmap then has more than the writes since the state, and never less. So a
 * guest that is idle or off keeps its checkpoint, and gives the same tree again.
 */
final class GuestState {
    static final String STARTED_OR_STOPPED = "the guest has started or stopped";

    /** Follows a disk's name in the note with its {@link Stamp}. */
    private static final String STAMP_SUFFIX = "-off";

    /** The guest has no state at this moment. The message says why, as a clause. */
    static final class Unknown extends JobFailed {
        private static final long serialVersionUID = 1;

        Unknown(String reason) {
            super(reason);
        }
    }

    private final LibvirtHost host;
    private final String uuid;
    private final DumpWriter dump;
    private final GuestBackup backup;
    private final List<ChunkId> bases;
    private final JobMonitor monitor;
    private final JobMonitor log;

    /**
     * @param bases the pieces that the state may build on, in order of preference
     * @param log the job's monitor; that of the dump logs nothing
     */
    GuestState(LibvirtHost host, Path home, String uuid, DumpWriter dump, List<ChunkId> bases, JobMonitor log) {
        this.host = host;
        this.uuid = uuid;
        this.dump = dump;
        this.backup = new GuestBackup(host, home, uuid, dump);
        this.bases = bases;
        this.monitor = dump.monitor();
        this.log = log;
    }

    /** @param isOff if false, the caller has the {@link GuestLock} */
    void add(Set<String> skipped, boolean isOff) throws IOException {
        GuestBackup.Guest guest = backup.addAllButDisks(skipped);
        if (guest.isOff() != isOff) {
            throw new Unknown(STARTED_OR_STOPPED);
        }
        if (!backup.definition().equals(guest.xml())) {
            throw new Unknown("the guest was redefined");
        }
        Map<String, QemuImage> images = backup.trackableImages(guest.disks());
        for (GuestDefinition.Disk disk : guest.disks()) {
            QemuImage image = images.get(disk.name());
            if (image == null) {
                throw new JobFailed(
                        "Disk %1$s cannot keep a dirty bitmap, which continuous protection needs. Convert it to a local qcow2 image of version 3, or add ?skip:%1$s to the source"
                                .formatted(disk.name()));
            }
            // libvirt's backup job and the restore's block job would refuse each other.
            if (ServedDisk.below(image.path()).isPresent()) {
                throw new Unknown("a restore is still copying the guest's disks");
            }
        }
        if (images.isEmpty()) {
            return;
        }
        GuestCheckpoints checkpoints = new GuestCheckpoints(host, uuid, images, log);
        if (isOff) {
            addShutOff(guest, images, checkpoints.listOwnCheckpoints());
        } else {
            addRunning(guest, images, checkpoints);
        }
    }

    private Optional<StoredDump> findBase(Predicate<StoredDump> isUsable) throws IOException {
        for (ChunkId piece : bases) {
            Optional<StoredDump> base = dump.dumpIn(piece).filter(isUsable);
            if (base.isPresent()) {
                return base;
            }
        }
        return Optional.empty();
    }

    private static boolean hasCheckpoint(StoredDump base, List<String> listed) {
        return base.note(GuestBackup.CHECKPOINT_KEY).filter(listed::contains).isPresent();
    }

    private void addRunning(GuestBackup.Guest guest, Map<String, QemuImage> images, GuestCheckpoints checkpoints)
            throws IOException {
        GuestSnapshot snapshot = new GuestSnapshot(host, guest.live(), guest.disks(), log);
        snapshot.abortLeftover();
        List<String> listed = checkpoints.listOwnCheckpoints();
        Optional<StoredDump> base = findBase(stored -> hasCheckpoint(stored, listed));
        String since = GuestBackup.checkpointOf(base).orElse("");
        // The newest state's checkpoint is named, in case libvirt has forgotten it.
        var _ = checkpoints.keepOnly(
                name -> name.equals(since) || !GuestCheckpoints.isOfState(name),
                GuestBackup.checkpointOf(findBase(_ -> true)).stream().toList());
        Map<String, String> identities = GuestBackup.identities(images);
        String checkpoint = GuestCheckpoints.newStateName();
        boolean isIdle = GuestCheckpoints.isOfState(since); // a backup may remove its own
        try (snapshot) {
            snapshot.takeUnfrozen(checkpoint, images.keySet(), since, GuestBackup.sameImages(base, identities));
            for (String disk : images.keySet()) {
                boolean isIncremental = backup.read(snapshot, disk, base, GuestBackup.NO_BITMAP);
                if (!isIncremental) {
                    log.say(disk, "read in full");
                }
                isIdle = isIdle && isIncremental && !snapshot.mayHaveChanged(disk);
            }
        }
        dump.addNote(GuestBackup.CHECKPOINT_KEY, isIdle ? since : checkpoint);
        identities.forEach(dump::addNote);
    }

    /** Changes neither the images nor their checkpoints, and takes no lock on them. */
    private void addShutOff(GuestBackup.Guest guest, Map<String, QemuImage> images, List<String> listed)
            throws IOException {
        Map<String, Stamp> stamps = new HashMap<>();
        for (GuestDefinition.Disk disk : guest.disks()) {
            List<Path> files = Objects.requireNonNull(images.get(disk.name())).allFiles(monitor);
            if (disk.encrypted() || !files.stream().allMatch(Files::isRegularFile)) {
                throw new JobFailed(
                        "Disk %s is encrypted or not made of files, and can be protected continuously only while its guest runs. Start it, or pause it"
                                .formatted(disk.name()));
            }
            stamps.put(disk.name(), Stamp.of(files));
        }
        Optional<StoredDump> base = findBase(stored -> hasCheckpoint(stored, listed)
                || images.keySet().stream()
                        .anyMatch(disk -> stored.note(disk + STAMP_SUFFIX).isPresent()));
        Optional<String> since = GuestBackup.checkpointOf(base).filter(listed::contains);
        Map<String, String> identities = GuestBackup.identities(images);
        Set<String> sameImages = GuestBackup.sameImages(base, identities);
        for (Map.Entry<String, Stamp> entry : stamps.entrySet()) {
            String disk = entry.getKey();
            Stamp stamp = entry.getValue();
            QemuImage image = Objects.requireNonNull(images.get(disk));
            Optional<String> noted = base.flatMap(stored -> stored.note(disk + STAMP_SUFFIX));
            boolean isCurrent = noted.equals(Optional.of(stamp.digest()));
            // An image that has changed while off may be an older copy, with an older bitmap.
            boolean isTracked = (isCurrent || noted.isEmpty())
                    && since.isPresent()
                    && sameImages.contains(disk)
                    && image.hasIntactBitmap(since.get(), monitor);
            String stream = disk + ImageRestorer.STREAM_SUFFIX;
            if (isCurrent) {
                dump.addImage(stream, new Unchanged(base.orElseThrow().imageBytes(stream)), base);
            } else {
                if (!isTracked) {
                    log.say(disk, "read in full");
                }
                try {
                    image.readUnlocked(
                            since.filter(_ -> isTracked),
                            monitor,
                            blocks -> dump.addImage(stream, new Watched(blocks, stamp), base.filter(_ -> isTracked)));
                } catch (JobFailed e) {
                    stamp.requireUnchanged();
                    throw e;
                }
            }
            dump.addNote(disk + STAMP_SUFFIX, stamp.digest());
            if (isTracked) {
                dump.addNote(GuestBackup.CHECKPOINT_KEY, since.orElseThrow());
                dump.addNote(disk, Objects.requireNonNull(identities.get(disk)));
            }
        }
        for (Stamp stamp : stamps.values()) {
            stamp.requireUnchanged();
        }
    }

    /** Shows whether the files of a disk were written or replaced. */
    private record Stamp(List<Path> files, String digest) {
        static Stamp of(List<Path> files) throws IOException {
            StringBuilder text = new StringBuilder();
            for (Path file : files) {
                text.append("%s %s %s\n".formatted(file, WarmDiskNote.inodeOf(file), WarmDiskNote.stampOf(file)));
            }
            return new Stamp(files, Sha256.hex(text.toString()).substring(0, 32));
        }

        void requireUnchanged() throws IOException {
            if (!of(files).equals(this)) {
                throw new Unknown(files.getFirst() + " was written while it was read");
            }
        }
    }

    /** Ends a long read as soon as it is in vain, as when the guest has started. */
    private record Watched(BlockSource disk, Stamp stamp) implements BlockSource {
        @Override
        public long size() {
            return disk.size();
        }

        @Override
        public boolean mayHaveData(long offset, int length) throws IOException {
            return disk.mayHaveData(offset, length);
        }

        @Override
        public boolean mayHaveChanged(long offset, int length) throws IOException {
            return disk.mayHaveChanged(offset, length);
        }

        @Override
        public void read(long offset, byte[] into, int length) throws IOException {
            stamp.requireUnchanged();
            disk.read(offset, into, length);
        }
    }

    /** A disk that is taken from its base as a whole. */
    private record Unchanged(long size) implements BlockSource {
        @Override
        public boolean mayHaveData(long offset, int length) {
            return true;
        }

        @Override
        public boolean mayHaveChanged(long offset, int length) {
            return false;
        }

        @Override
        public void read(long offset, byte[] into, int length) {
            throw new IllegalStateException("The base of an unchanged disk is not stored in blocks");
        }
    }
}
