package io.holdfast.agent.disk;

import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.StateSeries;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.standard.DatabaseNames;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.RestoreSpec.Flag;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourcePattern;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The method {@code libvirt://NAME}: a QEMU guest of this host, with its definition and its disks.
 *
 * @param home the agent's folder
 */
public record LibvirtMethod(String version, Path home) implements StreamMethod {
    private static final String SKIP_PARAM = "skip";
    private static final String FOLDER_PARAM = "folder";
    private static final String CHECKPOINTS_PARAM = "checkpoints";
    private static final Duration STATE_INTERVAL = Duration.ofMinutes(1);

    @Override
    public String name() {
        return "libvirt";
    }

    @Override
    public Parameters sourceParameters() {
        return new Parameters(List.of(), List.of(SKIP_PARAM, CHECKPOINTS_PARAM, SourcePattern.EXCEPT_PARAM));
    }

    @Override
    public Parameters targetParameters() {
        return StreamMethod.restoreParameters(
                List.of(
                        GuestRestore.ADAPT_FLAG,
                        GuestRestore.NO_DEFINE_FLAG,
                        Flag.WARM.word(),
                        Flag.START.word(),
                        Flag.TEST.word()),
                List.of(SKIP_PARAM, CHECKPOINTS_PARAM, FOLDER_PARAM, DiskMethod.UNTIL_PARAM));
    }

    private String guestName(Identifier identifier) {
        Optional<String> correction = DatabaseNames.correction(name(), identifier.location());
        if (correction.isPresent()) {
            throw RpcErrors.refused("Refused " + identifier + ": it names no guest", correction.get());
        }
        if (identifier.location().equals(SourcePattern.ANY_NAME)
                || identifier.param(SourcePattern.EXCEPT_PARAM).isPresent()) {
            throw RpcErrors.refused(
                    "Refused " + identifier + ": '*' and 'except' are only for the source libvirt://*",
                    "Write libvirt://NAME");
        }
        return identifier.location();
    }

    @Override
    public Map<String, String> discover() throws IOException {
        return new LibvirtHost(home).guestUuidsByName();
    }

    /** A node leaves the pattern in a backup only if it could not replace it. */
    private Dumper failPattern(SourcePattern pattern) {
        return _ -> {
            throw new JobFailed(
                    discover().keySet().stream().noneMatch(pattern::includes)
                            ? "This host has no guest to back up. See: virsh list --all"
                            : "Not every guest is in this backup; the job's log says why");
        };
    }

    @Override
    public Dumper dump(Identifier input) {
        if (input.location().equals(SourcePattern.ANY_NAME)) {
            return failPattern(new SourcePattern(Source.of(input).orElseThrow()));
        }
        String name = guestName(input);
        boolean trackChanges = tracksChanges(input);
        return dump -> {
            LibvirtHost host = new LibvirtHost(home);
            String uuid = host.requireGuestUuid(name);
            try (GuestLock _ = GuestLock.await(uuid, dump.monitor())) {
                new GuestBackup(host, home, uuid, dump).run(skipped(input), trackChanges);
            }
        };
    }

    @Override
    public Transfer follow(Backup backup) {
        String name = guestName(backup.input());
        if (!tracksChanges(backup.input())) {
            throw RpcErrors.refused(
                    "Guest " + name + " cannot be protected continuously without checkpoints",
                    "Remove checkpoints:no from its source");
        }
        return (storage, monitor) -> {
            try (GuestFollower follower =
                    new GuestFollower(home, name, skipped(backup.input()), backup, storage, monitor)) {
                return new StateSeries(backup.piece(), backup.keys(), storage, monitor).run(STATE_INTERVAL, follower);
            }
        };
    }

    private static Set<String> skipped(Identifier input) {
        return input.params().stream()
                .filter(param -> param instanceof Identifier.Param.KeyValue pair
                        && pair.key().equals(SKIP_PARAM))
                .map(Identifier.Param::value)
                .collect(Collectors.toSet());
    }

    private static boolean tracksChanges(Identifier input) {
        String checkpoints = input.param(CHECKPOINTS_PARAM).orElse("yes");
        if (!List.of("yes", "no").contains(checkpoints)) {
            throw RpcErrors.refused(
                    "Refused " + input + ": 'checkpoints' is neither yes nor no",
                    "Write libvirt://NAME?checkpoints:no");
        }
        return checkpoints.equals("yes");
    }

    @Override
    public Loader load(Identifier output) {
        String name = guestName(output);
        DiskMethod.requireValidMoment(output);
        Optional<String> folder = output.param(FOLDER_PARAM);
        if (folder.filter(path -> !path.matches("/\\P{Cntrl}*")).isPresent()) {
            throw RpcErrors.refused(
                    "Refused " + output + ": its folder is not an absolute path",
                    "Write libvirt://NAME?folder:/srv/images");
        }
        List<String> modes = Stream.of(
                        Flag.WARM.word(), Flag.START.word(), Flag.TEST.word(), GuestRestore.NO_DEFINE_FLAG)
                .filter(output::has)
                .toList();
        if (modes.size() > 1) {
            throw RpcErrors.refused(
                    "Refused " + output + ": " + String.join(" and ", modes) + " cannot be combined",
                    "Keep one of them");
        }
        return stored -> restore(stored, name, folder.map(Path::of), output);
    }

    private String restore(StoredDump stored, String name, Optional<Path> chosenFolder, Identifier output)
            throws IOException {
        LibvirtHost host = new LibvirtHost(home);
        if (Flag.TEST.isIn(output)) {
            return new BootTest(home, host, stored, name, chosenFolder.orElse(host.imageFolder()))
                    .run(output.has(GuestRestore.ADAPT_FLAG));
        }
        try (WarmDisks warm = new WarmDisks(home, GuestRestore.warmTarget(name), stored)) {
            Optional<UndoFolder> undone = stored.undoneRestore(home);
            if (undone.isPresent()) {
                return FormerGuest.bringBack(host, home, stored, name, undone.get());
            }
            Path folder = chosenFolder
                    .or(() -> warm.paths().values().stream()
                            .map(image -> image.resolveSibling(""))
                            .filter(Files::isDirectory)
                            .findFirst())
                    .orElse(host.imageFolder());
            stored.monitor().checkTarget(folder.toAbsolutePath() + "/" + name); // no subfolder is written
            ImageRestorer.removeLeftovers(stored, home, output, folder);
            GuestRestore restore = new GuestRestore(host, home, stored, name, folder, warm);
            return Flag.WARM.isIn(output) ? restore.follow() : restore.run(output);
        }
    }

    @Override
    public void discardAside(Map<String, String> aside, JobMonitor monitor) throws IOException {
        FormerGuest.discard(new LibvirtHost(home), aside, monitor);
    }

    /**
     * Boots a backed-up guest in isolation, as the flag {@code test} does, and attaches its screen to the dump.
     *
     * @return what was seen
     */
    public static String bootTest(Path home, StoredDump stored, String name) throws IOException {
        LibvirtHost host = new LibvirtHost(home);
        return new BootTest(home, host, stored, name, host.imageFolder()).run(false);
    }

    /** Returns what this host lacks to start a backed-up guest. Used by rehearsals and restore tests. */
    public static List<String> missingRequirements(Path home, StoredDump stored) throws IOException {
        LibvirtHost host = new LibvirtHost(home);
        host.virsh("version");
        GuestDefinition guest = GuestRestore.definition(stored);
        List<String> missing = new ArrayList<>();
        guest.values("devices/emulator").stream()
                .filter(emulator -> !Files.exists(Path.of(emulator)))
                .forEach(emulator -> missing.add("the emulator " + emulator));
        missing.addAll(HostCompatibility.ofUntrusted(host, guest).missingRequirements());
        return missing;
    }
}
