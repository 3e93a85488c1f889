package io.holdfast.agent.disk;

import io.holdfast.agent.disk.GuestUse.Sighting;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.Sha256;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Gathers the evidence for a {@link GuestUse}, and keeps each guest's last {@link Sighting} in a file. Thread-safe.
 *
 * @param home the agent's folder
 */
record GuestSightings(LibvirtHost host, Path home) {
    void noteRunning(String uuid) throws IOException {
        write(uuid, Sighting.Kind.RUNNING);
    }

    /** Replaces what this host knew of a guest with what its backup says. */
    void noteRestored(String uuid, GuestUse use) throws IOException {
        switch (use) {
            case IN_USE -> write(uuid, Sighting.Kind.RUNNING);
            case RETIRED -> write(uuid, Sighting.Kind.RESTORED_RETIRED);
            case UNKNOWN -> Files.deleteIfExists(file(uuid));
        }
    }

    /** Judges a guest that is shut off. If it was last seen running, it counts as stopped from now. */
    GuestUse judge(String uuid) throws IOException {
        Optional<Sighting> last = read(uuid);
        Instant now = InstantSource.system().instant();
        GuestUse use = GuestUse.of(last, host.hasAutostart(uuid), lastTrace(uuid), now);
        if (last.filter(seen -> seen.kind() == Sighting.Kind.RUNNING).isPresent()) {
            if (use == GuestUse.IN_USE) {
                write(uuid, Sighting.Kind.STOPPED);
            } else {
                Files.deleteIfExists(file(uuid));
            }
        }
        return use;
    }

    /** The last write to a disk or to libvirt's log of the guest. A device's time shows no writes, so it takes the log. */
    private Optional<Instant> lastTrace(String uuid) throws IOException {
        GuestDefinition guest = new GuestDefinition(host.virsh("dumpxml", uuid));
        List<Instant> times = new ArrayList<>();
        for (GuestDefinition.Disk disk : guest.disks()) {
            try {
                modified(host.path(disk)).ifPresent(times::add);
            } catch (JobFailed _) {
                // Its pool is stopped, so this disk tells nothing.
            }
        }
        boolean disksTell = times.size() == guest.disks().size();
        Optional<Instant> logged = modified(Optional.of(host.logFile(guest.value("name"))));
        logged.ifPresent(times::add);
        return times.stream().max(Comparator.naturalOrder()).filter(_ -> disksTell || logged.isPresent());
    }

    private static Optional<Instant> modified(Optional<Path> file) throws IOException {
        return file.filter(Files::isRegularFile).isPresent()
                ? Optional.of(Files.getLastModifiedTime(file.get()).toInstant())
                : Optional.empty();
    }

    private Optional<Sighting> read(String uuid) throws IOException {
        try {
            List<String> words = List.of(Files.readString(file(uuid)).split(" ", 2));
            return Optional.of(new Sighting(Sighting.Kind.valueOf(words.getFirst()), Instant.parse(words.getLast())));
        } catch (NoSuchFileException | IllegalArgumentException | DateTimeParseException _) {
            return Optional.empty();
        }
    }

    private void write(String uuid, Sighting.Kind kind) throws IOException {
        Files.createDirectories(file(uuid).resolveSibling(""));
        String text = kind + " " + InstantSource.system().instant();
        // Two jobs would share the temporary file.
        synchronized (GuestSightings.class) {
            DurableFile.write(file(uuid), text.getBytes(StandardCharsets.UTF_8));
        }
    }

    private Path file(String uuid) {
        return home.resolve("guests").resolve(Sha256.hex(uuid)); // a backup's UUID may be any text
    }
}
