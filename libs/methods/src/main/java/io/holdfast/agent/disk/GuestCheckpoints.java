package io.holdfast.agent.disk;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Removes Holdfast's checkpoints of one guest, and their dirty bitmaps: each slows writes and blocks snapshots. libvirt forgets
 * checkpoints when a guest is migrated or redefined, while the bitmaps stay in the images.
 *
 * @param images the images that can keep a bitmap, by disk
 */
record GuestCheckpoints(LibvirtHost host, String uuid, Map<String, QemuImage> images, JobMonitor monitor) {
    private static final String NAME_PREFIX = "holdfast-";

    private static final String STATE_PREFIX = NAME_PREFIX + "state-";

    static String newName() {
        return NAME_PREFIX + UUID.randomUUID();
    }

    static String newStateName() {
        return STATE_PREFIX + UUID.randomUUID();
    }

    /** Whether a continuous job has made the checkpoint. */
    static boolean isOfState(String name) {
        return name.startsWith(STATE_PREFIX);
    }

    private static boolean isOurs(String name) {
        return name.matches(NAME_PREFIX + "(state-)?[-0-9a-f]+");
    }

    List<String> listOwnCheckpoints() throws IOException {
        return host.virsh("checkpoint-list", uuid, "--name")
                .lines()
                .map(String::strip)
                .filter(GuestCheckpoints::isOurs)
                .toList();
    }

    /**
     * Removes all checkpoints except the wanted ones from a running guest.
     *
     * @param previous the checkpoints that the previous backup left; needed because QEMU writes a bitmap to its image only when
     *     the guest stops
     * @return the wanted checkpoints that libvirt has
     */
    List<String> keepOnly(Predicate<String> wanted, List<String> previous) throws IOException {
        List<String> listed = listOwnCheckpoints();
        List<String> kept = listed.stream().filter(wanted).toList();
        Set<String> forgotten = new LinkedHashSet<>(previous);
        forgotten.removeAll(listed);
        for (String name : listed) {
            if (!kept.contains(name) && !delete(name)) {
                forgotten.add(name);
            }
        }
        for (Map.Entry<String, QemuImage> image : images.entrySet()) {
            Set<String> orphans = new LinkedHashSet<>(forgotten);
            orphans.addAll(image.getValue().bitmaps(monitor));
            kept.forEach(orphans::remove);
            orphans.removeIf(name -> !isOurs(name));
            for (String name : orphans) {
                deleteOrphan(image.getKey(), name);
            }
        }
        return kept;
    }

    /** Returns false if bitmaps may remain: libvirt removes none when one of the disks has lost its own. */
    private boolean delete(String name) throws IOException {
        if (host.tryVirsh("checkpoint-delete", uuid, name).isPresent()) {
            return true;
        }
        host.virsh("checkpoint-delete", uuid, name, "--metadata");
        return false;
    }

    /** Declares a checkpoint for the bitmap and deletes that, since a command to QEMU's monitor would mark the guest as tainted. */
    private void deleteOrphan(String disk, String name) throws IOException {
        try {
            host.virshWithInput(
                    "<domaincheckpoint><name>%1$s</name><creationTime>1</creationTime><disks><disk name='%2$s' checkpoint='bitmap' bitmap='%1$s'/></disks></domaincheckpoint>"
                            .formatted(name, GuestSnapshot.escapeXml(disk)),
                    "checkpoint-create",
                    uuid,
                    "/dev/stdin",
                    "--redefine");
            var _ = delete(name);
        } catch (JobFailed e) {
            monitor.say(disk, "the unused bitmap " + name + " stays: " + e.getMessage());
        }
    }

    /**
     * Removes all checkpoints of a shut-off guest. Block devices are skipped, since a lock may not stop the guest from starting
     * on them.
     */
    void removeAllOffline() throws IOException {
        if (host.savedGuests().contains(uuid)) {
            return;
        }
        try {
            for (String name : listOwnCheckpoints()) {
                host.virsh("checkpoint-delete", uuid, name, "--metadata");
            }
            for (QemuImage image : images.values()) {
                for (String name : image.bitmaps(monitor)) {
                    if (isOurs(name) && Files.isRegularFile(image.path())) {
                        image.removeBitmap(name);
                    }
                }
            }
        } catch (JobFailed e) {
            monitor.say("libvirt", "unused bitmaps stay: " + e.getMessage());
        }
    }
}
