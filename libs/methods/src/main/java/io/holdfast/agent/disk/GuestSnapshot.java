package io.holdfast.agent.disk;

import com.google.common.xml.XmlEscapers;
import io.holdfast.agent.nbd.NbdClient;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A running guest's disks at one moment, served over NBD by a libvirt backup job in pull mode. QEMU copies a block to a scratch file
 * before the guest overwrites it.
 */
final class GuestSnapshot implements AutoCloseable {
    private static final String BITMAP_PREFIX = "holdfast-changes-";
    private static final int SCAN_BYTES = 1 << 30;
    static final String GUEST_AGENT_XPATH = "devices/channel/target[@name='org.qemu.guest_agent.0']/@state";

    private final LibvirtHost host;
    private final GuestDefinition guest;
    private final String uuid;
    private final List<GuestDefinition.Disk> disks;
    private final JobMonitor monitor;
    private final Path socket;
    private Set<String> incrementalDisks = Set.of();
    private boolean jobStarted;

    GuestSnapshot(LibvirtHost host, GuestDefinition guest, List<GuestDefinition.Disk> disks, JobMonitor monitor)
            throws IOException {
        this.host = host;
        this.guest = guest;
        this.uuid = guest.value("uuid");
        this.disks = disks;
        this.monitor = monitor;
        this.socket = host.socket(guest);
    }

    /** Ends the job of an agent that was killed. Another program's job stays, and {@link #take} then fails. */
    void abortLeftover() throws IOException {
        if (host.tryVirsh("backup-dumpxml", uuid)
                .filter(job -> job.contains("holdfast-" + uuid))
                .isPresent()) {
            host.virsh("domjobabort", uuid);
        }
    }

    /**
     * @param tracked disks that get a bitmap of the new checkpoint
     * @param wanted disks whose changes since an earlier checkpoint are to be exported
     */
    void take(String checkpoint, Set<String> tracked, String sinceCheckpoint, Set<String> wanted) throws IOException {
        boolean freezes = guest.value(GUEST_AGENT_XPATH).equals("connected") && !isPaused();
        try {
            if (freezes) {
                freeze();
            } else {
                monitor.say(
                        "libvirt", "the guest is paused or has no guest agent, so the backup is only crash-consistent");
            }
            takeUnfrozen(checkpoint, tracked, sinceCheckpoint, wanted);
        } finally {
            if (freezes) {
                thaw();
            }
        }
    }

    /** Like {@link #take}, without involving the guest. */
    void takeUnfrozen(String checkpoint, Set<String> tracked, String sinceCheckpoint, Set<String> wanted)
            throws IOException {
        try {
            begin(checkpoint, tracked, sinceCheckpoint, wanted);
        } catch (JobFailed e) {
            if (wanted.isEmpty()) {
                throw e;
            }
            monitor.say("libvirt", "the dirty bitmaps are not used: " + e.getMessage());
            begin(checkpoint, tracked, sinceCheckpoint, Set.of());
        }
    }

    private boolean isPaused() throws IOException {
        return !host.state(uuid).equals(LibvirtHost.RUNNING);
    }

    private void freeze() throws IOException {
        try {
            host.virsh("domfsfreeze", uuid);
            monitor.say("libvirt", "the guest agent has frozen the file systems");
        } catch (JobFailed e) {
            monitor.warn("The guest's file systems were not frozen, so the backup is only crash-consistent: "
                    + e.getMessage());
        }
    }

    private void thaw() throws IOException {
        try {
            host.virsh("domfsthaw", uuid);
        } catch (JobFailed e) {
            monitor.warn("The guest may still be frozen: %s. Run: virsh domfsthaw %s".formatted(e.getMessage(), uuid));
        }
    }

    private void begin(String checkpoint, Set<String> tracked, String sinceCheckpoint, Set<String> wanted)
            throws IOException {
        Path xml = Files.createTempFile("holdfast-checkpoint-", ".xml");
        try {
            List<String> words = new ArrayList<>(List.of("backup-begin", uuid, "/dev/stdin"));
            if (!tracked.isEmpty()) {
                Files.writeString(xml, checkpointXml(checkpoint, tracked));
                words.add(xml.toString());
            }
            Files.deleteIfExists(host.toLocalPath(socket));
            host.virshWithInput(backupXml(sinceCheckpoint, wanted), words.toArray(String[]::new));
            jobStarted = true;
            incrementalDisks = wanted;
        } finally {
            Files.delete(xml);
        }
    }

    private String checkpointXml(String name, Set<String> tracked) {
        return guest.values("devices/disk/target/@dev").stream()
                .map(disk -> "<disk name='%s' checkpoint='%s'/>"
                        .formatted(escapeXml(disk), tracked.contains(disk) ? "bitmap" : "no"))
                .collect(Collectors.joining(
                        "", "<domaincheckpoint><name>" + name + "</name><disks>", "</disks></domaincheckpoint>"));
    }

    private String backupXml(String sinceCheckpoint, Set<String> wanted) throws IOException {
        StringBuilder xml = new StringBuilder(
                "<domainbackup mode='pull'><server transport='unix' socket='%s'/><disks>".formatted(escapeXml(socket)));
        for (GuestDefinition.Disk disk : disks) {
            String name = escapeXml(disk.name());
            String mode = wanted.contains(disk.name())
                    ? "backupmode='incremental' incremental='%s' exportbitmap='%s'"
                            .formatted(escapeXml(sinceCheckpoint), BITMAP_PREFIX + name)
                    : "backupmode='full'";
            Path scratch = scratchFile(disk);
            Files.deleteIfExists(host.toLocalPath(scratch)); // left by a host crash
            xml.append("<disk name='%s' type='file' %s><scratch file='%s'/></disk>"
                    .formatted(name, mode, escapeXml(scratch)));
        }
        return xml.append("</disks></domainbackup>").toString();
    }

    /** Defaults to the image's folder, which should have space for guest data. */
    private Path scratchFile(GuestDefinition.Disk disk) {
        Path image = Path.of(disk.path());
        return host.scratchFolder()
                .orElse((Files.isRegularFile(image) ? image : socket).resolveSibling(""))
                .resolve("holdfast-" + uuid + "-" + disk.name() + ".scratch");
    }

    static String escapeXml(Object text) {
        return XmlEscapers.xmlAttributeEscaper().escape(text.toString());
    }

    /** Whether the disk's export tells which blocks have changed. */
    boolean hasBitmap(String disk) {
        return incrementalDisks.contains(disk);
    }

    /** False only if the disk's bitmap is clean. */
    boolean mayHaveChanged(String disk) throws IOException {
        try (NbdClient blocks = open(disk)) {
            for (long at = 0; at < blocks.size(); at += SCAN_BYTES) {
                if (blocks.mayHaveChanged(at, (int) Math.min(SCAN_BYTES, blocks.size() - at))) {
                    return true;
                }
            }
            return false;
        }
    }

    NbdClient open(String disk) throws IOException {
        return NbdClient.connect(
                host.toLocalPath(socket),
                disk,
                disk,
                Optional.of(BITMAP_PREFIX + disk).filter(_ -> hasBitmap(disk)));
    }

    @Override
    public void close() throws IOException {
        if (!jobStarted) {
            return;
        }
        try {
            abortLeftover();
            Files.deleteIfExists(host.toLocalPath(socket));
        } catch (JobFailed e) {
            monitor.warn(
                    "The guest's backup job is still running, and its scratch files grow: %s. Run: virsh domjobabort %s"
                            .formatted(e.getMessage(), uuid));
        }
    }
}
