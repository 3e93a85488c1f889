package io.holdfast.agent.disk;

import com.google.common.collect.Maps;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.RestoreSpec.Flag;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Restores a guest into new files or its warm copy, and defines it last. All checks come before the first write, and a dry run makes them too. */
record GuestRestore(LibvirtHost host, Path home, StoredDump stored, String name, Path folder, WarmDisks warm) {
    /** The target flag that gives the guest the host's emulator and machine type. */
    static final String ADAPT_FLAG = "adapt";

    /** The target flag that writes the definition to a file instead of defining the guest. */
    static final String NO_DEFINE_FLAG = "no-define";

    private static final int MAX_DEFINITION_BYTES = 4 << 20;

    /** Where the restored disks come from. */
    private enum DiskOrigin {
        BACKUP,
        WARM_COPY,
        /** Overlays that a {@link LiveRestore} fills. */
        SERVED_BACKUP
    }

    static List<String> diskNames(StoredDump stored) {
        return stored.names().stream()
                .filter(stream -> stream.endsWith(ImageRestorer.STREAM_SUFFIX))
                .map(stream -> stream.substring(0, stream.lastIndexOf('.')))
                .toList();
    }

    static GuestDefinition definition(StoredDump stored) throws IOException {
        byte[] xml = stored.readBytes(GuestBackup.DEFINITION_FILE, MAX_DEFINITION_BYTES);
        return new GuestDefinition(new String(xml, StandardCharsets.UTF_8));
    }

    static String warmTarget(String name) {
        return "libvirt://" + name;
    }

    static void requireFolder(Path folder) throws JobFailed {
        if (!Files.isDirectory(folder)) {
            throw JobFailed.refusal(
                    "There is no folder %s for the disks; nothing was restored. Create it, or add ?folder:/PATH to the target"
                            .formatted(folder));
        }
    }

    /** @param images the qcow2 file of each disk */
    static void inspect(WarmDisks warm, Map<String, Path> images) throws IOException {
        for (Map.Entry<String, Path> image : images.entrySet()) {
            warm.inspect(
                    image.getKey(),
                    image.getKey() + ImageRestorer.STREAM_SUFFIX,
                    new QemuImage(image.getValue(), QemuImage.QCOW2));
        }
    }

    /** Updates the guest's warm copy, which has only its disks. */
    String follow() throws IOException {
        stored.needsNoTrust();
        Optional<String> existing = host.findGuestUuid(name);
        if (existing.isPresent() && host.isInUse(existing.get())) {
            throw WarmCopy.inUse("Guest " + name + " is running or saved");
        }
        if (!stored.names().contains(GuestBackup.DEFINITION_FILE)
                && diskNames(stored).isEmpty()) {
            throw JobFailed.refusal("This backup has no disk; nothing was restored. Choose a backup of a guest");
        }
        requireFolder(folder);
        QemuImage.requirePrograms(QemuImage.QCOW2);
        inspect(warm, warmImages());
        if (stored.overwrite() && stored.isUndoable()) {
            // No guest has these files, so no undo copy could; new ones take their place.
            inspect(warm, Maps.filterKeys(newImages(), warm.foreignDisks()::contains));
        }
        warm.requireOwn(stored.overwrite());
        warm.requireSpace(folder);
        if (!stored.dryRun()) {
            warm.update();
        }
        return "The warm copy of guest %s in %s %s this backup; %s"
                .formatted(name, folder, stored.dryRun() ? "would hold" : "holds", warm.summary());
    }

    /** The warm copy's file of each disk, or a new one where it has none in the folder. */
    private Map<String, Path> warmImages() {
        Map<String, Path> images = newImages();
        warm.paths().forEach((disk, path) -> {
            if (folder.equals(path.getParent())) {
                images.replace(disk, path);
            }
        });
        return images;
    }

    private Map<String, Path> newImages() {
        Map<String, Path> images = new LinkedHashMap<>();
        diskNames(stored).forEach(disk -> images.put(disk, newFile(disk, ".qcow2")));
        return images;
    }

    /** @param output has the flags */
    String run(Identifier output) throws IOException {
        boolean defineGuest = !output.has(NO_DEFINE_FLAG);
        GuestUse use = GuestUse.notedIn(stored);
        boolean start = Flag.START.isIn(output) && (use == GuestUse.IN_USE || !stored.isByPlan());
        stored.requireTrusted("A guest's definition can give it any file or device of its host");
        GuestDefinition guest = definition(stored);
        Optional<String> existing = host.findGuestUuid(name);
        Optional<LiveRestore> unfinished =
                start && existing.isPresent() ? LiveRestore.find(host, stored, existing.get()) : Optional.empty();
        if (unfinished.isPresent()) {
            return resume(unfinished.get());
        }
        List<String> oldImages = new ArrayList<>(existing.isEmpty() ? List.of() : requireReplaceable(existing.get()));
        requireFolder(folder);
        QemuImage.requirePrograms(QemuImage.QCOW2);
        DiskOrigin origin = chooseOrigin(start);
        Map<String, Path> images = origin == DiskOrigin.WARM_COPY ? warmImages() : newImages();
        images.values().forEach(image -> oldImages.remove(image.toString()));
        boolean isCopy = !guest.value("name").equals(name);
        setIdentity(guest, existing);
        guest.setDisks(images, presentMedia(guest), stored.monitor()::warn);
        Map<GuestStateFile, Path> state = planStateFiles(guest);
        checkHost(new HostCompatibility(host, guest), output.has(ADAPT_FLAG), defineGuest);
        Optional<TpmState> tpm = planTpm(guest, state, defineGuest, start);
        Path xml = newFile("guest", ".xml");
        FormerGuest former =
                defineGuest && existing.isPresent() ? FormerGuest.keep(host, home, stored, existing.get()) : null;
        if (stored.dryRun() && existing.isPresent()) {
            requireShutOff(existing.get()); // last, so that a plan knows that its stop removes the only obstacle
        }
        if (!stored.dryRun()) {
            writeGuestFiles(origin, guest, images, state);
            DurableFile.writePrivate(xml, guest.xml().getBytes(StandardCharsets.UTF_8));
            if (defineGuest) {
                define(xml, tpm, guest.value("uuid"));
            }
            if (former != null) {
                former.replacedBy(guest, stored);
            }
            if (origin == DiskOrigin.WARM_COPY) {
                warm.forget();
            } else {
                warm.discard();
            }
            if (defineGuest) {
                new GuestSightings(host, home)
                        .noteRestored(guest.value("uuid"), start ? GuestUse.IN_USE : isCopy ? GuestUse.UNKNOWN : use);
            }
            if (start) {
                start(guest.value("uuid"), images);
            }
        }
        boolean staysOff = Flag.START.isIn(output) && !start;
        if (staysOff && use == GuestUse.UNKNOWN) {
            stored.monitor().warn(GuestUse.unknownWarning(name));
        }
        return "Guest %s %s %s%s%s%s%s%s"
                .formatted(
                        name,
                        stored.dryRun() ? "would be" : "is",
                        !defineGuest ? "restored but not defined" : existing.isPresent() ? "replaced" : "restored",
                        start ? " and started" : staysOff ? whyOff(use) : "",
                        images.isEmpty() ? "" : ", with its disks in " + folder,
                        origin == DiskOrigin.WARM_COPY ? ". They were its warm copy; " + warm.summary() : "",
                        oldImages.isEmpty()
                                ? ""
                                : ". Its former disks are kept for a week: " + String.join(", ", oldImages),
                        stored.dryRun() ? "" : nextStepHint(defineGuest, start, xml));
    }

    private static String whyOff(GuestUse use) {
        return use == GuestUse.RETIRED
                ? " and left shut off, since it is retired"
                : " and left shut off, since it is unknown whether it is in use";
    }

    /** Also checks the free space. */
    private DiskOrigin chooseOrigin(boolean start) throws IOException {
        if (warm.isRecorded()) {
            inspect(warm, warmImages());
            if (warm.isUsable()) {
                warm.requireSpace(folder);
                return DiskOrigin.WARM_COPY;
            }
        }
        ImageRestorer.requireSpace(stored, stored.names(), folder);
        if (!start) {
            return DiskOrigin.BACKUP;
        }
        for (String disk : diskNames(stored)) {
            var _ = stored.image(disk + ImageRestorer.STREAM_SUFFIX); // refuses what cannot be served
        }
        return DiskOrigin.SERVED_BACKUP;
    }

    private Optional<TpmState> planTpm(
            GuestDefinition guest, Map<GuestStateFile, Path> state, boolean defineGuest, boolean start)
            throws JobFailed {
        Path file = state.get(GuestStateFile.TPM);
        if (file == null) {
            return Optional.empty();
        }
        TpmState tpm = new TpmState(
                file, host.toLocalPath(GuestStateFile.TPM.pathFor(guest).orElseThrow()));
        if (defineGuest && Files.isWritable(host.toLocalPath(LibvirtHost.STATE_FOLDER))) {
            return Optional.of(tpm);
        }
        if (start) {
            throw JobFailed.refusal(
                    "The agent cannot install the TPM state of guest %s; nothing was restored. Restore it without --start"
                            .formatted(name));
        }
        stored.monitor().warn(tpm.instruction());
        return Optional.empty();
    }

    private String resume(LiveRestore unfinished) throws IOException {
        if (!stored.dryRun()) {
            var _ = unfinished.run(false);
        }
        return "The rest of the disks of guest %s %s copied from this backup, keeping its writes"
                .formatted(name, stored.dryRun() ? "would be" : "is");
    }

    private void start(String uuid, Map<String, Path> images) throws IOException {
        GuestPower.noteStart(uuid);
        Optional<LiveRestore> live = LiveRestore.find(host, stored, uuid);
        if (live.isPresent()) {
            if (live.get().run(true)) {
                return;
            }
            for (Map.Entry<String, Path> disk : images.entrySet()) {
                writeDisk(disk.getKey(), disk.getValue(), false);
            }
            GuestPower.noteStart(uuid);
        }
        try {
            host.virsh("start", uuid);
        } catch (JobFailed e) {
            throw new JobFailed("Guest %s is restored, but does not start. Correct that, and run: virsh start '%s'. %s"
                    .formatted(name, name, ErrorText.of(e)));
        }
        stored.monitor().phase(RestoreSpec.GUEST_RUNNING_PHASE);
    }

    private String nextStepHint(boolean isDefined, boolean isStarted, Path xml) {
        return (isStarted
                        ? ""
                        : isDefined
                                ? ". Start it with: virsh start '" + name + "'"
                                : ". Edit " + xml + ", and give it to virsh define")
                + (stored.note(GuestBackup.AUTOSTART_KEY).isPresent()
                        ? ". The original started with its host; for that, run: virsh autostart '%s'".formatted(name)
                        : "");
    }

    private void setIdentity(GuestDefinition guest, Optional<String> existing) throws IOException {
        Optional<String> renamed =
                host.tryVirsh("domname", "--domain=" + guest.value("uuid")).filter(other -> !other.equals(name));
        if (!guest.value("name").equals(name)) {
            guest.rename(name);
        } else if (renamed.isPresent()) {
            guest.rename(name);
            stored.monitor()
                    .warn(
                            "Guest %s has the UUID in this backup, so %s gets another, and new MAC addresses. To avoid that, undefine that guest before the restore"
                                    .formatted(renamed.get(), name));
        }
        existing.ifPresent(guest::setUuid);
        // libvirt makes a new generation id, by which Windows learns that it was rolled back.
        guest.set("genid", "");
    }

    /** The guest's read-only media that this host has, or that are on the network. */
    private List<String> presentMedia(GuestDefinition guest) throws IOException {
        List<String> present = new ArrayList<>();
        for (GuestDefinition.Disk medium : guest.readOnlyMedia()) {
            try {
                if (host.path(medium).map(Files::exists).orElse(true)) {
                    present.add(medium.name());
                }
            } catch (JobFailed e) {
                stored.monitor().say(medium.name(), String.valueOf(e.getMessage()));
            }
        }
        return present;
    }

    /** Detaches the guest from the original's state files. @return the destination of each state file in the backup */
    private Map<GuestStateFile, Path> planStateFiles(GuestDefinition guest) {
        guest.detachTpm();
        Map<GuestStateFile, Path> files = new EnumMap<>(GuestStateFile.class);
        for (GuestStateFile kind : GuestStateFile.values()) {
            if (kind.pathFor(guest).isEmpty()) {
                continue;
            }
            Path file = newFile(kind.streamName, kind.extension);
            if (kind == GuestStateFile.NVRAM) {
                guest.setNvram(file);
            }
            if (stored.names().contains(kind.streamName)) {
                files.put(kind, file);
            } else {
                stored.monitor().warn(kind.missingWarning());
            }
        }
        return files;
    }

    private void checkHost(HostCompatibility compatibility, boolean adaptToHost, boolean defineGuest)
            throws IOException {
        if (adaptToHost) {
            compatibility.adapt(stored.monitor()::warn);
        }
        if (!defineGuest) {
            return;
        }
        Optional<String> refusal = compatibility.findDefineError(stored.monitor()::warn);
        if (refusal.isPresent()) {
            throw new JobFailed(
                    "This host cannot define guest %s; nothing was restored. Add ?%s to the target to use the host's emulator and machine type, or ?%s to get the disks and an XML file to edit. %s"
                            .formatted(name, ADAPT_FLAG, NO_DEFINE_FLAG, refusal.get()));
        }
        compatibility
                .missingRequirements()
                .forEach(what -> stored.monitor().warn("To start the guest, this host lacks " + what));
    }

    /** @return the files of the existing guest's disks */
    private List<String> requireReplaceable(String uuid) throws IOException {
        if (!stored.overwrite()) {
            throw JobFailed.refusal(
                    "Guest %s exists; nothing was restored. Name another one with --target, or replace it with --overwrite"
                            .formatted(name));
        }
        GuestDefinition old = new GuestDefinition(host.virsh("dumpxml", uuid));
        if (!stored.dryRun()) {
            requireShutOff(uuid);
        }
        return old.disks().stream().map(disk -> disk.path() + disk.volume()).toList();
    }

    private void requireShutOff(String uuid) throws IOException {
        if (host.isInUse(uuid)) {
            throw new JobFailed(
                    EndReason.TARGET_RUNS,
                    "Guest %s is running or saved; nothing was restored. Shut it down first".formatted(name));
        }
    }

    private Path newFile(String part, String extension) {
        Path plain = folder.resolve(name + "-" + part + extension);
        return Files.exists(plain, LinkOption.NOFOLLOW_LINKS)
                ? folder.resolve(
                        name + "-" + part + "-" + stored.job().toString().substring(24) + extension)
                : plain;
    }

    /** Writes all new files, or none. */
    private void writeGuestFiles(
            DiskOrigin origin, GuestDefinition guest, Map<String, Path> images, Map<GuestStateFile, Path> state)
            throws IOException {
        List<Path> undo = new ArrayList<>();
        try {
            if (origin == DiskOrigin.WARM_COPY) {
                warm.update();
            } else {
                List<String> attached =
                        guest.disks().stream().map(GuestDefinition.Disk::name).toList();
                for (Map.Entry<String, Path> disk : images.entrySet()) {
                    // QEMU copies only the disks that the guest has.
                    writeDisk(
                            disk.getKey(),
                            disk.getValue(),
                            origin == DiskOrigin.SERVED_BACKUP && attached.contains(disk.getKey()));
                    undo.add(disk.getValue());
                }
            }
            for (Map.Entry<GuestStateFile, Path> file : state.entrySet()) {
                DurableFile.writePrivate(file.getValue(), file.getKey().read(stored));
                undo.add(file.getValue());
            }
            stored.monitor().checkCancelled();
            undo.clear();
        } finally {
            for (Path file : undo) {
                Files.deleteIfExists(file);
            }
        }
    }

    private void writeDisk(String disk, Path file, boolean asOverlay) throws IOException {
        ImageRestorer restorer = new ImageRestorer(stored, disk + ImageRestorer.STREAM_SUFFIX);
        if (asOverlay) {
            restorer.writeOverlay(
                    file, ServedDisk.of(stored, disk, host.serverSocket(name)).backing());
        } else {
            restorer.writeFile(new QemuImage(file, QemuImage.QCOW2));
        }
    }

    private void define(Path xml, Optional<TpmState> tpm, String uuid) throws IOException {
        try {
            if (host.isInUse(uuid)) {
                throw new JobFailed("The guest was started during the restore; shut it down first");
            }
            host.virsh("define", xml.toString());
            if (tpm.isPresent()) {
                tpm.get().install(stored);
            }
        } catch (IOException e) {
            tpm.map(TpmState::instruction).ifPresent(stored.monitor()::warn);
            throw new JobFailed(
                    "The files of guest %s are restored, but it could not be set up. Edit %s, and give it to virsh define. %s"
                            .formatted(name, xml, ErrorText.of(e)));
        }
        Files.delete(xml);
    }
}
