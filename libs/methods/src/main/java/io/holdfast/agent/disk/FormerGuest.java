package io.holdfast.agent.disk;

import com.google.common.collect.Maps;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.SourceKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A guest that a restore replaces. The restore writes new files, so the former guest is kept as it is: its disks stay where they
 * are, and its definition goes into the restore's {@link UndoFolder}.
 */
record FormerGuest(LibvirtHost host, UndoFolder folder, Map<String, String> notes) {
    private static final String DEFINITION = "definition";

    /** Present from the replacement until its undo. */
    private static final String REPLACED = "replaced";

    /** Followed by a file that is deleted in time; the value is its modification time. */
    private static final String FILE_PREFIX = "file:";

    /** Records a guest before it is replaced, and ends the restore unless that is listed as an undo copy. */
    static FormerGuest keep(LibvirtHost host, Path home, StoredDump stored, String uuid) throws IOException {
        FormerGuest former = new FormerGuest(
                host,
                UndoFolder.of(home, stored.job()),
                Map.of(DEFINITION, host.virsh("dumpxml", uuid, "--inactive", "--security-info")));
        // The former disks are deleted in time, which another host that shares them would not
        // survive.
        for (GuestDefinition.Disk disk : former.definition().disks()) {
            Optional<Path> file = former.pathOf(disk);
            if (file.isPresent()) {
                stored.monitor().checkTarget(file.get().toString());
            }
        }
        if (!stored.dryRun()) {
            former.save(Map.of());
        }
        stored.requireSaved();
        return former;
    }

    private GuestDefinition definition() throws IOException {
        return new GuestDefinition(notes.getOrDefault(DEFINITION, ""));
    }

    private void save(Map<String, String> more) throws IOException {
        Map<String, String> all = new HashMap<>(more);
        all.put(DEFINITION, notes.getOrDefault(DEFINITION, ""));
        folder.keepAside(SourceKind.LIBVIRT.method(), all);
    }

    /** Records that another definition has taken this one's place. A disk for which that has none is never deleted. */
    void replacedBy(GuestDefinition next, StoredDump stored) throws IOException {
        Map<String, String> more = new HashMap<>(Map.of(REPLACED, ""));
        List<String> succeeded =
                next.disks().stream().map(GuestDefinition.Disk::name).toList();
        List<Path> files =
                new ArrayList<>(formerTpm(stored.job().toString()).stream().toList());
        for (GuestDefinition.Disk disk : definition().disks()) {
            if (succeeded.contains(disk.name())) {
                pathOf(disk).ifPresent(files::add);
            }
        }
        for (Path file : files) {
            if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                more.put(FILE_PREFIX + file, Files.getLastModifiedTime(file).toString());
            }
        }
        save(more);
    }

    private Optional<Path> pathOf(GuestDefinition.Disk disk) throws IOException {
        try {
            return host.path(disk);
        } catch (JobFailed poolIsGone) {
            return Optional.empty();
        }
    }

    private Optional<Path> tpm() throws IOException {
        return GuestStateFile.TPM.pathFor(definition()).map(host::toLocalPath);
    }

    private Optional<Path> formerTpm(String job) throws IOException {
        return tpm().map(state -> TpmState.formerPath(state, job));
    }

    /** Defines the former guest again, and keeps the present one in the same way. */
    static String bringBack(LibvirtHost host, Path home, StoredDump stored, String name, UndoFolder undone)
            throws IOException {
        FormerGuest former = new FormerGuest(host, undone, undone.aside().orElse(Map.of()));
        if (!former.notes.containsKey(REPLACED)) {
            throw JobFailed.refusal(
                    "This host keeps no former guest %s for that restore: it did not replace one, or was undone already"
                            .formatted(name));
        }
        Optional<String> present = host.findGuestUuid(name);
        if (present.isPresent() && host.isInUse(present.get())) {
            throw JobFailed.refusal(
                    "Guest %s is running or saved; nothing was changed. Shut it down first".formatted(name));
        }
        for (String key : former.notes.keySet()) {
            if (key.startsWith(FILE_PREFIX) && !Files.exists(fileOf(key))) {
                throw JobFailed.refusal("%s of the former guest is gone; nothing was changed".formatted(fileOf(key)));
            }
        }
        FormerGuest next = present.isEmpty() ? null : keep(host, home, stored, present.get());
        if (!stored.dryRun()) {
            Path xml = undone.file("guest.xml");
            DurableFile.writePrivate(xml, former.definition().xml().getBytes(StandardCharsets.UTF_8));
            host.virsh("define", xml.toString());
            former.bringBackTpm(stored);
            former.save(Map.of());
            if (next != null) {
                next.replacedBy(former.definition(), stored);
            }
        }
        return "Guest %s %s its former definition and disks".formatted(name, stored.dryRun() ? "would get" : "has");
    }

    private void bringBackTpm(StoredDump stored) throws IOException {
        Optional<Path> kept =
                formerTpm(String.valueOf(folder.path().getFileName())).filter(Files::exists);
        if (kept.isPresent()) {
            new TpmState(kept.get(), tpm().orElseThrow()).install(stored);
        }
    }

    private static Path fileOf(String key) {
        return Path.of(key.substring(FILE_PREFIX.length()));
    }

    /** Deletes the former guest's files, except those that were written or given to a guest since. */
    static void discard(LibvirtHost host, Map<String, String> notes, JobMonitor monitor) throws IOException {
        Map<String, String> files =
                Maps.filterKeys(notes, key -> key.startsWith(FILE_PREFIX) && Files.exists(fileOf(key)));

        for (Map.Entry<String, String> entry : files.entrySet()) {
            Path file = fileOf(entry.getKey());
            if (!host.isOfAnyGuest(file)
                    && Files.getLastModifiedTime(file).toString().equals(entry.getValue())) {
                Files.delete(file);
                monitor.say(file.toString(), "deleted: the restore that replaced it can no longer be undone");
            }
        }
    }
}
