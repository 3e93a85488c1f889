package io.holdfast.agent.rescue;

import io.holdfast.agent.files.MountTable;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/**
 * The booted rescue image that this agent runs in. The agent and {@code rear recover} take turns through files, whose other end is in
 * {@code site.conf}: the agent writes {@code started}, ReaR {@code mounted}, and the agent {@code restored}. ReaR shows {@code status}.
 */
public record RescueSystem(String imageId) {
    /** Where ReaR mounts the new file systems. */
    static final Path TARGET = Path.of("/mnt/local");

    private static final Path FOLDER = Path.of("/run/holdfast-rescue");
    private static final Duration MAX_WAIT = Duration.ofHours(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** Held by the one restore that may use the files. */
    private static final Semaphore TURN = new Semaphore(1);

    /** Empty on an ordinary machine. */
    public static Optional<RescueSystem> detect() throws IOException {
        Path id = Path.of("/etc/rear", RescueImage.ID);
        return Files.exists(id) && Files.exists(Path.of("/etc/rear-release"))
                ? Optional.of(new RescueSystem(Files.readString(id)))
                : Optional.empty();
    }

    /** Refuses a second restore while one runs. Call {@link #endJob} afterwards. */
    void beginJob() throws JobFailed {
        if (!TURN.tryAcquire()) {
            throw JobFailed.refusal(
                    "Another restore of this system is running. Wait for it, or cancel it; see: holdfast jobs");
        }
    }

    /** Lets ReaR ask for the disks, and waits until it has mounted their file systems. */
    void awaitDisks(JobMonitor monitor) throws IOException {
        if (Files.exists(FOLDER.resolve("restored"))) {
            throw JobFailed.refusal("The system is already restored. Reboot it, or to begin again run: rear recover");
        }
        signal("started", "");
        monitor.phase("waiting for the disks to be confirmed");
        long began = System.nanoTime();
        while (!Files.exists(FOLDER.resolve("mounted")) || !MountTable.read().isMountPoint(TARGET)) {
            monitor.checkCancelled();
            if (System.nanoTime() - began > MAX_WAIT.toNanos()) {
                throw new JobFailed(
                        "Nobody has confirmed the disks within an hour. Run 'rear recover' in the rescue system, and repeat this restore");
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    void showStatus(String text) throws IOException {
        signal("status", text);
    }

    /** Lets ReaR go on to install the boot loader. */
    void reportRestored(String summary) throws IOException {
        signal("restored", summary);
    }

    void endJob() throws IOException {
        try {
            Files.deleteIfExists(FOLDER.resolve("started"));
        } finally {
            TURN.release();
        }
    }

    private static void signal(String name, String text) throws IOException {
        Path draft = Files.writeString(Files.createDirectories(FOLDER).resolve(name + ".new"), text);
        Files.move(draft, FOLDER.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }
}
