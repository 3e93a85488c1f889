package io.holdfast.node.retention;

import io.holdfast.common.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when this machine's wall clock jumps ahead, by comparing it with the monotonic clock. Comparing the sites does not show
 * that when they share a wrong time server. The last reading is kept in a file, so a restart hides no jump. Thread-safe.
 */
public final class ClockJumpDetector implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClockJumpDetector.class);
    private static final Duration TOLERANCE = Duration.ofHours(1);

    /** Larger, because a machine's downtime cannot be distinguished from a jump. */
    private static final Duration REBOOT_TOLERANCE = Duration.ofDays(1);

    private static final long SAVE_MINUTES = 10;

    private final Path file;
    private final InstantSource wall;
    private final LongSupplier uptimeMillis;
    private final String boot;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofVirtual().name("clock-guard").factory());
    private Reading last;

    /** A reading of both clocks. {@code pauseMillis} is the part of past jumps that real time has not caught up with yet. */
    private record Reading(String boot, long wall, long uptime, long pause) {
        Reading next(String bootNow, long wallNow, long uptimeNow) {
            boolean sameBoot = boot.equals(bootNow) && uptimeNow >= uptime;
            long passed = sameBoot ? uptimeNow - uptime : 0;
            long jump = wallNow - wall - passed;
            boolean counts = Math.abs(jump) > (sameBoot ? TOLERANCE : REBOOT_TOLERANCE).toMillis();
            long left = Math.max(0, pause - passed) + (counts ? jump : 0);
            return new Reading(bootNow, wallNow, uptimeNow, Math.max(0, left));
        }
    }

    ClockJumpDetector(Path file, InstantSource wall, LongSupplier uptimeMillis, String boot) {
        this.file = file;
        this.wall = wall;
        this.uptimeMillis = uptimeMillis;
        this.boot = boot;
        this.last =
                read(file)
                        .orElseGet(() ->
                                new Reading(boot, wall.millis(), uptimeMillis.getAsLong(), 0));
        save();
    }

    /** Monitors the clock until closed. Runs on every node, since any may become leader. */
    public static ClockJumpDetector start(Path file, InstantSource wall) {
        // On Linux, nanoTime counts from the boot in every process.
        ClockJumpDetector guard =
                new ClockJumpDetector(file, wall, () -> System.nanoTime() / 1_000_000, bootId());
        var _ =
                guard.timer.scheduleWithFixedDelay(
                        guard::save, SAVE_MINUTES, SAVE_MINUTES, TimeUnit.MINUTES);
        return guard;
    }

    private static String bootId() {
        try {
            return Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst();
        } catch (IOException e) {
            return UUID.randomUUID().toString(); // every start then counts as a reboot
        }
    }

    /** How much longer expiry is suspended; zero when the clock can be trusted. */
    synchronized Duration pause() {
        last = last.next(boot, wall.millis(), uptimeMillis.getAsLong());
        return Duration.ofMillis(last.pause());
    }

    /** Accepts the current time as correct, which ends the pause. */
    synchronized void confirm() {
        last = new Reading(boot, wall.millis(), uptimeMillis.getAsLong(), 0);
        save();
    }

    private synchronized void save() {
        long pause = pause().toMillis();
        String line = boot + " " + last.wall() + " " + last.uptime() + " " + pause + "\n";
        try {
            DurableFile.write(file, line.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn("Cannot note the time in {}: {}", file, e.toString());
        }
    }

    private static Optional<Reading> read(Path file) {
        if (Files.notExists(file)) {
            return Optional.empty();
        }
        try {
            String[] words = Files.readString(file).strip().split(" ", -1);
            if (words.length != 4) {
                throw new IOException("it is damaged");
            }
            return Optional.of(
                    new Reading(
                            words[0],
                            Long.parseLong(words[1]),
                            Long.parseLong(words[2]),
                            Long.parseLong(words[3])));
        } catch (IOException | NumberFormatException e) {
            LOG.warn("Cannot read {}, so the present time is trusted: {}", file, e.toString());
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        timer.close();
    }
}
