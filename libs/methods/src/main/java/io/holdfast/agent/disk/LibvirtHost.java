package io.holdfast.agent.disk;

import com.google.common.collect.Iterables;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import io.holdfast.agent.stream.SettingsFile;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** This machine's libvirt, through {@code virsh}, with the settings of {@code libvirt.conf} in the agent's folder. */
final class LibvirtHost {
    /** The folder of libvirt's own files, as libvirt names it. */
    static final Path STATE_FOLDER = Path.of("/var/lib/libvirt");

    /** The {@link #state} of a guest that executes. */
    static final String RUNNING = "running";

    /** The names that {@link BootTest} and {@link HostCompatibility} give. */
    private static final Pattern TEMPORARY_GUEST = Pattern.compile("holdfast-(test-[0-9a-f]{12}|check-[0-9a-f-]{36})");

    private static final String SETTINGS_FILE = "libvirt.conf";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private static final int MAX_SCRATCH_PATH_CHARS = 70;

    /** What a guest is doing. */
    enum Activity {
        RUNNING,
        PAUSED,
        PAUSED_BY_IO_ERROR,
        CRASHED,
        OFF
    }

    private final Path settingsFile;
    private final Map<String, String> settings;

    /** Never cancelled, because a frozen guest must be thawed. Logs nothing; callers report failures. */
    private final JobMonitor quietMonitor = new JobMonitor((_, _, _) -> {});

    LibvirtHost(Path home) throws IOException {
        this.settingsFile = home.resolve(SETTINGS_FILE);
        this.settings = SettingsFile.read(
                settingsFile, settingsFile, List.of("uri", "images", "scratch", "state", "boot-seconds"));
        quietMonitor.allowSilence(Duration.ofMinutes(2));
    }

    /** Whether the agent has settings for libvirt, or may manage the system's QEMU guests. */
    static boolean isPresent(Path home) {
        return Files.exists(home.resolve(SETTINGS_FILE)) || Files.isWritable(Path.of("/run/libvirt/qemu"));
    }

    /** Translates a path as libvirt sees it into the agent's path. */
    Path toLocalPath(Path path) {
        return path.startsWith(STATE_FOLDER)
                ? Path.of(settings.getOrDefault("state", STATE_FOLDER.toString()))
                        .resolve(STATE_FOLDER.relativize(path))
                : path;
    }

    /** Runs a command and returns its output. */
    String virsh(String... arguments) throws IOException {
        return virshWithInput("", arguments);
    }

    String virshWithInput(String input, String... arguments) throws IOException {
        return virshProgram().and(arguments).runForText(quietMonitor, input).strip();
    }

    ExternalProgram virshProgram() {
        return ExternalProgram.of("virsh", "--quiet")
                .and("--connect=" + settings.getOrDefault("uri", "qemu:///system"));
    }

    Optional<String> tryVirsh(String... arguments) throws IOException {
        try {
            return Optional.of(virsh(arguments));
        } catch (JobFailed e) {
            return Optional.empty();
        }
    }

    /** The names of all guests, running or not, except those that Holdfast makes for a moment. */
    Map<String, String> guestUuidsByName() throws IOException {
        return virsh("list", "--all", "--uuid", "--name")
                .lines()
                .map(line -> line.strip().split(" +", 2))
                .filter(words ->
                        words.length == 2 && !TEMPORARY_GUEST.matcher(words[1]).matches())
                .collect(Collectors.toMap(words -> words[1], words -> words[0], (first, _) -> first));
    }

    /** The UUID of the guest of this name. {@code virsh} would take a name of digits for the id of another guest. */
    Optional<String> findGuestUuid(String name) throws IOException {
        return virsh("list", "--all", "--uuid", "--name")
                .lines()
                .map(line -> line.strip().split(" +", 2))
                .filter(words -> words.length == 2 && words[1].equals(name))
                .map(words -> words[0])
                .findFirst();
    }

    String requireGuestUuid(String name) throws IOException {
        return findGuestUuid(name)
                .orElseThrow(() -> new JobFailed("This host has no guest %s. See: virsh list --all".formatted(name)));
    }

    /** Whether a guest has a QEMU process, as a running or paused one does. */
    boolean isActive(String uuid) throws IOException {
        return virsh("list", "--uuid").contains(uuid);
    }

    /** The UUIDs of the guests that are {@link #isActive}. */
    List<String> activeGuests() throws IOException {
        return virsh("list", "--uuid").lines().map(String::strip).toList();
    }

    /** Whether a guest starts with its host. */
    boolean hasAutostart(String uuid) throws IOException {
        return virsh("list", "--all", "--autostart", "--uuid").contains(uuid);
    }

    /** The file to which libvirt appends each start and end of a guest. */
    Path logFile(String name) {
        return toLocalPath(STATE_FOLDER).resolve("../../log/libvirt/qemu", name + ".log");
    }

    /** A guest's state as libvirt names it. */
    String state(String uuid) throws IOException {
        return virsh("domstate", uuid);
    }

    /** Reads the numbers of libvirt's {@code virDomainState} and {@code virDomainPausedReason}. */
    Activity activity(String uuid) throws IOException {
        String stats;
        try {
            stats = virsh("domstats", "--state", uuid);
        } catch (JobFailed e) {
            if (isActive(uuid)) {
                throw e;
            }
            return Activity.OFF; // a transient guest is gone once it stops
        }
        return switch ((int) sum(stats, "state\\.state")) {
            case 3 -> sum(stats, "state\\.reason") == 5 ? Activity.PAUSED_BY_IO_ERROR : Activity.PAUSED;
            case 5 -> Activity.OFF;
            case 6 -> Activity.CRASHED;
            default -> Activity.RUNNING;
        };
    }

    /** How much a running guest has read from all its disks. */
    long bytesRead(String uuid) throws IOException {
        return sum(virsh("domstats", "--block", uuid), "block\\.\\d+\\.rd\\.bytes");
    }

    private static long sum(String stats, String keyRegex) {
        return Pattern.compile("(?m)^ *" + keyRegex + "=(\\d+)$")
                .matcher(stats)
                .results()
                .mapToLong(line -> Long.parseLong(line.group(1)))
                .sum();
    }

    /** The id of the user as whom libvirt runs QEMU; empty if it does not switch users. */
    OptionalInt qemuUser() throws IOException {
        Matcher label = Pattern.compile("<baselabel [^>]*>\\+(\\d{1,9}):").matcher(virsh("capabilities"));
        return label.find() ? OptionalInt.of(Integer.parseInt(label.group(1))) : OptionalInt.empty();
    }

    /** Whether libvirt confines QEMU by AppArmor. */
    boolean usesAppArmor() throws IOException {
        return virsh("capabilities").contains("<model>apparmor</model>");
    }

    /** How long a test waits for a guest's agent. */
    Duration bootTimeout() throws JobFailed {
        String seconds = settings.getOrDefault("boot-seconds", "180");
        if (!seconds.matches("[1-9]\\d{0,4}")) {
            throw new JobFailed(
                    "'boot-seconds' in %s is '%s'. Write a number from 1 to 99999".formatted(settingsFile, seconds));
        }
        return Duration.ofSeconds(Integer.parseInt(seconds));
    }

    /** Where the agent serves a guest's disks, as libvirt names it. The path has to fit a socket's address and a URI. */
    Path serverSocket(String guest) throws IOException {
        return (usesAppArmor()
                        ? AppArmorRule.SOCKET_FOLDER
                        : scratchFolder()
                                .filter(folder ->
                                        folder.toString().matches("/[\\w/.+-]{1," + MAX_SCRATCH_PATH_CHARS + "}"))
                                .orElse(STATE_FOLDER.resolve("qemu")))
                .resolve("holdfast-" + Sha256.hex(settingsFile + "\n" + guest).substring(0, 16) + ".sock");
    }

    /** Waits between two polls of libvirt. */
    static void pause(JobMonitor monitor) {
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        monitor.checkCancelled();
        if (Thread.currentThread().isInterrupted()) {
            throw new CancellationException("the agent is stopping");
        }
    }

    /** The UUIDs of the guests whose memory is saved, and resumed at their next start. */
    List<String> savedGuests() throws IOException {
        return virsh("list", "--all", "--with-managed-save", "--uuid")
                .lines()
                .map(String::strip)
                .toList();
    }

    /** The files and devices of running and saved guests, each with its guest's name in quotes. */
    Map<Path, String> disksInUse() throws IOException {
        List<String> lines = virsh("domstats", "--block", "--backing", "--nowait", "--list-active")
                .lines()
                .toList();
        Map<Path, String> disks = new HashMap<>();
        for (String uuid : savedGuests()) {
            GuestDefinition saved = new GuestDefinition(virsh("dumpxml", uuid));
            for (Path used : filesOf(saved)) {
                disks.put(used, "'" + saved.value("name") + "'");
            }
        }
        String guest = "";
        for (String line : lines) {
            if (line.startsWith("Domain: ")) {
                guest = line.substring(line.indexOf(' ') + 1);
            } else if (line.matches(" *block\\.\\d+\\.path=/.+")) {
                disks.put(Path.of(line.substring(line.indexOf('=') + 1)), guest);
            }
        }
        return disks;
    }

    /** A guest's files and devices, with their backing files, which libvirt lists only for running guests. */
    private List<Path> filesOf(GuestDefinition guest) throws IOException {
        List<Path> files = new ArrayList<>();
        for (GuestDefinition.Disk disk : Iterables.concat(guest.disks(), guest.readOnlyMedia())) {
            Optional<Path> top;
            try {
                top = path(disk).filter(Files::exists);
            } catch (JobFailed poolIsGone) {
                files.add(Path.of(disk.volume()));
                continue;
            }
            if (top.isPresent()) {
                files.addAll(new QemuImage(top.get(), disk.format()).backingChain(quietMonitor));
            }
        }
        return files;
    }

    /** Whether any guest has this file, running or not. A volume whose pool is missing or stopped is known by its name alone. */
    boolean isOfAnyGuest(Path file) throws IOException {
        List<Path> files = new ArrayList<>(disksInUse().keySet());
        for (String uuid :
                virsh("list", "--all", "--uuid").lines().map(String::strip).toList()) {
            files.addAll(filesOf(new GuestDefinition(virsh("dumpxml", uuid, "--inactive"))));
        }
        for (Path used : files) {
            if (used.equals(file.getFileName()) || (Files.exists(used) && Files.isSameFile(used, file))) {
                return true;
            }
        }
        return false;
    }

    /** A saved guest counts: its memory would be resumed over other disks, and corrupt them. */
    boolean isInUse(String uuid) throws IOException {
        return isActive(uuid) || savedGuests().contains(uuid);
    }

    /** A disk's file or device; empty for a network disk. @throws JobFailed if its pool or volume is missing */
    Optional<Path> path(GuestDefinition.Disk disk) throws IOException {
        String path = disk.volume().isEmpty()
                ? disk.path()
                : virsh("vol-path", "--pool=" + disk.pool(), "--vol=" + disk.volume());
        return Optional.of(Path.of(path)).filter(Path::isAbsolute);
    }

    /** The folder for the disks of restored guests. */
    Path imageFolder() {
        return Path.of(settings.getOrDefault("images", "/var/lib/libvirt/images"));
    }

    /** The configured folder for the blocks that a guest overwrites during its backup. */
    Optional<Path> scratchFolder() {
        return Optional.ofNullable(settings.get("scratch")).map(Path::of);
    }

    /** Where a running guest's QEMU may listen, as libvirt names it. AppArmor and SELinux allow only the guest's own folder. */
    Path socket(GuestDefinition guest) throws IOException {
        Path qemu = STATE_FOLDER.resolve("qemu");
        if (Files.isReadable(toLocalPath(qemu))) {
            try (DirectoryStream<Path> own =
                    Files.newDirectoryStream(toLocalPath(qemu), "domain-" + guest.value("@id") + "-*")) {
                for (Path folder : own) {
                    // Another libvirt's guest may have the same id. The folder has a shortened
                    // name.
                    String name = folder.getFileName().toString();
                    if (("domain-" + guest.value("@id") + "-" + guest.value("name")).startsWith(name)
                            && Files.isWritable(folder)) {
                        return qemu.resolve(name, "holdfast.sock");
                    }
                }
            }
        }
        return scratchFolder()
                .orElseThrow(() ->
                        new JobFailed("The guest has no folder in %s. Name one that QEMU may write as 'scratch' in %s"
                                .formatted(toLocalPath(qemu), settingsFile)))
                .resolve("holdfast-" + guest.value("uuid"));
    }
}
