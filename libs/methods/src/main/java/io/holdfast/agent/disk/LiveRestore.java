package io.holdfast.agent.disk;

import io.holdfast.agent.nbd.NbdServer;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.StoredDump;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.RestoreSpec;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;

/**
 * Runs a defined guest whose disks are overlays over a backup, and lets QEMU copy the backup into them.
 *
 * <p>Without the agent, the guest pauses at the first block that is not copied yet, and cannot be started. It never sees an I/O
 * error. QEMU connects again when a later job serves the same socket.
 */
final class LiveRestore {
    /** QEMU's first requests after it has lost the server fail, while it connects again. */
    private static final int MAX_PULLS = 10;

    private static final int PAUSES_PER_POLL = 4;

    private final LibvirtHost host;
    private final StoredDump stored;
    private final JobMonitor monitor;
    private final GuestDefinition guest;
    private final String uuid;
    private final String name;
    private final List<Overlay> overlays;

    private record Overlay(String disk, Path file, ServedDisk backing) {}

    private LiveRestore(LibvirtHost host, StoredDump stored, GuestDefinition guest, List<Overlay> overlays) {
        this.host = host;
        this.stored = stored;
        this.monitor = stored.monitor();
        this.guest = guest;
        this.uuid = guest.value("uuid");
        this.name = guest.value("name");
        this.overlays = overlays;
    }

    /**
     * Returns the unfinished live restore of a defined guest.
     *
     * @throws JobFailed if it is that of another backup
     */
    static Optional<LiveRestore> find(LibvirtHost host, StoredDump stored, String uuid) throws IOException {
        GuestDefinition guest = new GuestDefinition(host.virsh("dumpxml", uuid, "--inactive", "--security-info"));
        List<Overlay> overlays = new ArrayList<>();
        for (GuestDefinition.Disk disk : guest.disks()) {
            if (disk.format().equals(QemuImage.QCOW2)) {
                Path file = Path.of(disk.path());
                ServedDisk.below(file).ifPresent(backing -> overlays.add(new Overlay(disk.name(), file, backing)));
            }
        }
        for (Overlay overlay : overlays) {
            if (!overlay.backing().isIn(stored)) {
                throw JobFailed.refusal(
                        "Guest %s was started from backup %s, which is not fully copied; nothing was restored. Restore that backup with --start%s to keep the guest's writes, or undefine the guest"
                                .formatted(
                                        guest.value("name"),
                                        overlay.backing().piece(),
                                        overlay.backing().state().isEmpty() ? "" : ", at the same moment,"));
            }
        }
        return overlays.isEmpty() ? Optional.empty() : Optional.of(new LiveRestore(host, stored, guest, overlays));
    }

    /**
     * Returns when the guest no longer depends on the agent.
     *
     * @param isNew whether the overlays are still empty
     * @return false if they are, and the guest has not started because QEMU has not reached the agent
     */
    boolean run(boolean isNew) throws IOException {
        ServedDisk first = overlays.getFirst().backing();
        try (NbdServer server = ServedDisk.serveAll(host, stored, first.piece(), first.socket(), monitor)) {
            if (!host.isActive(uuid)) {
                // Applies to this run only; the stored definition keeps its own policy.
                guest.pauseOnDiskErrors();
                try {
                    host.virshWithInput(guest.xml(), "create", "/dev/stdin");
                } catch (JobFailed e) {
                    if (!isNew || server.wasReached() || host.isActive(uuid)) {
                        throw e;
                    }
                    monitor.say("libvirt", ServedDisk.UNREACHED + ErrorText.of(e));
                    return false;
                }
            }
            for (Overlay overlay : overlays) {
                monitor.countFile();
                pull(overlay, server);
            }
            flush();
            return true;
        } catch (CancellationException e) {
            monitor.warn(advice());
            throw e;
        } catch (IOException e) {
            throw new JobFailed(advice() + ". " + ErrorText.of(e));
        }
    }

    private String advice() {
        return "The disks of guest %s are not fully copied, so it cannot run on. Its writes are kept: repeat this restore to continue"
                .formatted(name);
    }

    private void pull(Overlay overlay, NbdServer server) throws IOException {
        String error = "QEMU's block pull has failed, as it does if the folder is full";
        for (int pulls = 0; ; ) {
            server.checkHealthy();
            boolean isOff = keepRunning() == LibvirtHost.Activity.OFF;
            if (isOff
                    || host.virsh("blockjob", uuid, "--path=" + overlay.disk(), "--raw")
                            .isEmpty()) {
                if (ServedDisk.below(overlay.file()).isEmpty()) {
                    return;
                }
                if (isOff) {
                    throw new JobFailed("The guest has stopped");
                }
                if (pulls++ == MAX_PULLS) {
                    throw new JobFailed(overlay.file() + ": " + error);
                }
                try {
                    host.virsh("blockpull", uuid, "--path=" + overlay.disk());
                } catch (JobFailed e) {
                    error = ErrorText.of(e);
                }
            }
            for (int i = 0; i < PAUSES_PER_POLL; i++) {
                LibvirtHost.pause(monitor);
            }
        }
    }

    /** Resumes a guest that has missed the agent, but not one that somebody has paused. */
    private LibvirtHost.Activity keepRunning() throws IOException {
        LibvirtHost.Activity activity = host.activity(uuid);
        switch (activity) {
            case RUNNING -> monitor.phase(RestoreSpec.GUEST_RUNNING_PHASE);
            case PAUSED_BY_IO_ERROR -> {
                var _ = host.tryVirsh("resume", uuid);
            }
            case PAUSED, CRASHED, OFF -> {}
        }
        return activity;
    }

    /** QEMU keeps the tables of what it has copied in memory until the guest flushes or pauses. */
    private void flush() throws IOException {
        for (Overlay overlay : overlays) {
            try (FileChannel file = FileChannel.open(overlay.file())) {
                file.force(true); // keeps the pause short
            }
        }
        LibvirtHost.Activity activity = host.activity(uuid);
        if (activity == LibvirtHost.Activity.RUNNING || activity == LibvirtHost.Activity.PAUSED_BY_IO_ERROR) {
            // One virsh, which does all of it even if the agent is killed. Only the last result
            // counts.
            host.virsh("resume %1$s; suspend %1$s; resume %1$s".formatted(uuid));
        }
    }
}
