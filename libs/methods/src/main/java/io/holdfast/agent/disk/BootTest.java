package io.holdfast.agent.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.files.TreeRemoval;
import io.holdfast.agent.nbd.NbdServer;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.RunningProgram;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.WarmCopy;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** Boots a backup as a transient, isolated guest on overlays, watches it, and removes it. */
final class BootTest {
    /** Firmware that finds nothing to boot reads less than this, and any operating system more. */
    private static final long MIN_BOOT_BYTES = 1 << 20;

    private static final int PAUSES_PER_POLL = 10;
    private static final String CREATED_MARK = "holdfast-created";

    private final Path home;
    private final LibvirtHost host;
    private final StoredDump stored;
    private final JobMonitor monitor;
    private final String name;

    /** The same for each test of this guest, so that the next one finds what a killed one has left. */
    private final String uuid;

    private final String testName;
    private final Path folder;

    /** @param parent gets a folder for the overlays */
    BootTest(Path home, LibvirtHost host, StoredDump stored, String name, Path parent) {
        this.home = home;
        this.host = host;
        this.stored = stored;
        this.monitor = stored.monitor();
        this.name = name;
        this.uuid = UUID.nameUUIDFromBytes((home + "\n" + name).getBytes(UTF_8)).toString();
        this.testName = "holdfast-test-" + uuid.substring(24);
        this.folder = parent.resolve(testName);
    }

    /** Returns what was seen, and attaches the guest's screen to the job. */
    String run(boolean adaptToHost) throws IOException {
        GuestRestore.requireFolder(folder.resolveSibling(""));
        QemuImage.requirePrograms(QemuImage.QCOW2);
        Map<String, Path> overlays = new LinkedHashMap<>();
        for (String disk : GuestRestore.diskNames(stored)) {
            overlays.put(disk, folder.resolve(overlays.size() + ".qcow2"));
        }
        GuestDefinition guest = GuestRestore.definition(stored);
        HostCompatibility compatibility = HostCompatibility.ofUntrusted(host, guest);
        if (adaptToHost) {
            compatibility.adapt(monitor::warn);
        }
        compatibility
                .missingRequirements()
                .forEach(what -> monitor.warn("To start the guest, this host lacks " + what));
        Map<GuestStateFile, Path> state = isolate(guest, overlays);
        stored.needsNoTrust();
        requireMemory(guest);
        var _ = host.bootTimeout(); // refuses a bad setting
        if (stored.dryRun()) {
            return "Guest " + name + " would be booted in isolation";
        }
        try (WarmCopy _ = WarmCopy.open(home, testName, monitor)) { // one test of a guest at a time
            removeAll();
            try {
                Files.setPosixFilePermissions(
                        Files.createDirectory(folder), PosixFilePermissions.fromString("rwx--x--x"));
                writeState(guest, state);
                Optional<String> seen = bootOverWarmCopy(guest, overlays);
                return seen.isPresent() ? seen.get() : bootOverBackup(guest, overlays);
            } finally {
                removeAll();
            }
        }
    }

    /** @return the files for the state that the copy gets from the backup */
    private Map<GuestStateFile, Path> isolate(GuestDefinition guest, Map<String, Path> overlays) throws JobFailed {
        boolean hasNvram = GuestStateFile.NVRAM.pathFor(guest).isPresent();
        boolean hasPlainTpm =
                GuestStateFile.TPM.pathFor(guest).isPresent() && !guest.has("devices/tpm/backend/encryption");
        IsolatedDefinition.apply(guest, overlays, stored);
        guest.remove("name");
        guest.append(".", "<name>" + testName + "</name>");
        guest.setUuid(uuid);
        Map<GuestStateFile, Path> state = new LinkedHashMap<>();
        if (hasNvram) {
            state.put(GuestStateFile.NVRAM, folder.resolve("nvram.fd"));
            guest.setNvram(folder.resolve("nvram.fd"));
        }
        if (hasPlainTpm && Files.isWritable(host.toLocalPath(LibvirtHost.STATE_FOLDER))) {
            state.put(GuestStateFile.TPM, folder.resolve("tpm"));
        }
        state.keySet().removeIf(kind -> !stored.names().contains(kind.streamName));
        return state;
    }

    /** A test must not take memory from the guests that are in service. */
    private void requireMemory(GuestDefinition guest) throws IOException {
        String wanted = guest.value("memory[1][@unit='KiB']").strip();
        if (!wanted.matches("\\d{1,15}")) {
            throw JobFailed.refusal("The definition of guest "
                    + name
                    + " does not give its memory in KiB, as libvirt does; it was not booted");
        }
        long free = Files.readAllLines(Path.of("/proc/meminfo")).stream()
                .filter(line -> line.startsWith("MemAvailable:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .sum();
        if (Long.parseLong(wanted) > free) {
            throw JobFailed.refusal(
                    "Guest %s needs %d MiB of memory, and this host has %d MiB available; it was not booted. Free up memory, or test it on another host"
                            .formatted(name, Long.parseLong(wanted) >> 10, free >> 10));
        }
    }

    private void writeState(GuestDefinition guest, Map<GuestStateFile, Path> state) throws IOException {
        for (Map.Entry<GuestStateFile, Path> file : state.entrySet()) {
            DurableFile.writePrivate(file.getValue(), file.getKey().read(stored));
            if (file.getKey() == GuestStateFile.TPM) {
                new TpmState(
                                file.getValue(),
                                host.toLocalPath(file.getKey().pathFor(guest).orElseThrow()))
                        .install(stored);
            }
        }
    }

    /** Empty unless the warm copy holds exactly this backup. Its updates wait meanwhile. */
    private Optional<String> bootOverWarmCopy(GuestDefinition guest, Map<String, Path> overlays) throws IOException {
        String target = GuestRestore.warmTarget(name);
        if (!WarmCopy.exists(home, target)) {
            return Optional.empty();
        }
        try (WarmDisks warm = new WarmDisks(home, target, stored)) {
            Map<String, Path> images = warm.paths();
            if (!warm.wasComplete() || !images.keySet().equals(overlays.keySet())) {
                return Optional.empty();
            }
            GuestRestore.inspect(warm, images);
            if (!warm.isCurrent()) {
                return Optional.empty();
            }
            for (Map.Entry<String, Path> image : images.entrySet()) {
                createOverlay(
                        overlays,
                        image.getKey(),
                        new QemuImage.Backing(image.getValue().toString(), QemuImage.QCOW2));
            }
            return Optional.of(boot(guest, "its warm copy"));
        }
    }

    private String bootOverBackup(GuestDefinition guest, Map<String, Path> overlays) throws IOException {
        Path socket = host.serverSocket(testName);
        for (String disk : overlays.keySet()) {
            createOverlay(overlays, disk, ServedDisk.of(stored, disk, socket).backing());
        }
        try (NbdServer server =
                ServedDisk.serveAll(host, stored, stored.pieceId(), socket, new JobMonitor((_, _, _) -> {}))) {
            try {
                String seen = boot(guest, "its backup");
                server.checkHealthy();
                return seen;
            } catch (JobFailed e) {
                server.checkHealthy(); // the likelier cause
                if (server.wasReached() || overlays.isEmpty()) {
                    throw e;
                }
                monitor.say("libvirt", ServedDisk.UNREACHED + ErrorText.of(e));
            }
        }
        ImageRestorer.requireSpace(stored, stored.names(), folder);
        for (Map.Entry<String, Path> disk : overlays.entrySet()) {
            new ImageRestorer(stored, disk.getKey() + ImageRestorer.STREAM_SUFFIX)
                    .writeFile(new QemuImage(disk.getValue(), QemuImage.QCOW2));
        }
        return boot(guest, "a copy of its backup");
    }

    private void createOverlay(Map<String, Path> overlays, String disk, QemuImage.Backing backing) throws IOException {
        new ImageRestorer(stored, disk + ImageRestorer.STREAM_SUFFIX)
                .writeOverlay(Objects.requireNonNull(overlays.get(disk)), backing);
    }

    /** libvirt destroys the guest when this {@code virsh} ends, which it does with the agent. */
    private String boot(GuestDefinition guest, String disks) throws IOException {
        Files.writeString(folder.resolve("guest.xml"), guest.xml());
        monitor.phase("boot");
        try (RunningProgram shell =
                host.virshProgram().inFolder(folder).mergingErrors().start(monitor)) {
            // virsh may echo its input, so that has the mark in two parts. 'uri' ends the mark's
            // line.
            shell.send("create --autodestroy guest.xml; echo holdfast-'created'; uri\n");
            List<String> errors = new ArrayList<>();
            for (String line = shell.readLine(); !line.contains(CREATED_MARK); line = shell.readLine()) {
                if (line.startsWith("error: ")) {
                    errors.add(line);
                }
            }
            if (!errors.isEmpty() && !host.isActive(uuid)) {
                throw new JobFailed(
                        "Guest %s does not start from %s: %s".formatted(name, disks, String.join(" ", errors)));
            }
            try {
                // Without its network, such a guest has nothing to boot from.
                return guest.disks().isEmpty()
                        ? "Guest %s starts, in isolation. It has no disk, so its boot is not tested".formatted(name)
                        : watch(disks);
            } finally {
                takeScreenshot();
                var _ = host.tryVirsh("destroy", uuid);
            }
        }
    }

    private String watch(String disks) throws IOException {
        long start = System.nanoTime();
        Duration waited;
        do {
            for (int i = 0; i < PAUSES_PER_POLL; i++) {
                LibvirtHost.pause(monitor);
            }
            boolean answers = host.tryVirsh("qemu-agent-command", uuid, "--timeout=2", "{\"execute\":\"guest-ping\"}")
                    .isPresent();
            waited = Duration.ofNanos(System.nanoTime() - start);
            if (answers) {
                return "Guest %s has booted from %s, in isolation: its guest agent answered after %d s"
                        .formatted(name, disks, waited.toSeconds());
            }
            String end = switch (host.activity(uuid)) {
                case RUNNING -> "";
                case OFF -> "stopped";
                case CRASHED -> "crashed";
                case PAUSED, PAUSED_BY_IO_ERROR -> "was paused by QEMU";
            };
            if (!end.isEmpty()) {
                throw new JobFailed("Guest %s %s %d s after its start from %s. Try an older backup"
                        .formatted(name, end, waited.toSeconds(), disks));
            }
        } while (waited.compareTo(host.bootTimeout()) < 0);
        long read = host.bytesRead(uuid);
        if (read < MIN_BOOT_BYTES) {
            throw new JobFailed(
                    "Guest %s has not booted from %s: in %d s it read only %d bytes of its disks. See its screen, and whether the backup has its boot disk"
                            .formatted(name, disks, waited.toSeconds(), read));
        }
        String seen =
                "Guest %s ran from %s for %d s, in isolation, and read %d MiB. No guest agent answered, so only its screen shows whether it has booted"
                        .formatted(name, disks, waited.toSeconds(), read >> 20);
        monitor.warn(seen);
        return seen;
    }

    private void takeScreenshot() {
        Path file = folder.resolve("screen");
        try {
            host.virsh("screenshot", uuid, "--file=" + file);
            stored.attachScreen(Screenshot.toSmallPng(file));
        } catch (IOException e) {
            monitor.say("libvirt", "there is no picture of the guest's screen: " + ErrorText.of(e));
        }
    }

    private void removeAll() throws IOException {
        if (host.isActive(uuid) && host.tryVirsh("destroy", uuid).isEmpty() && host.isActive(uuid)) {
            throw new JobFailed("The test guest cannot be removed. Run: virsh destroy " + testName);
        }
        TreeRemoval.remove(folder);
        for (Path left : List.of(host.serverSocket(testName), LibvirtHost.STATE_FOLDER.resolve("swtpm", uuid))) {
            if (Files.exists(host.toLocalPath(left))) {
                TreeRemoval.remove(host.toLocalPath(left));
            }
        }
    }
}
