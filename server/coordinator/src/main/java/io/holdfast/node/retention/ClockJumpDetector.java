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

    private static final long SAVE_INTERVAL_MINUTES = 10;

    private final Path file;
    private final InstantSource wallClock;
    private final LongSupplier uptimeMillis;
    private final String bootId;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofVirtual().name("clock-guard").factory());
    private Reading lastReading;

    /** A reading of both clocks. {@code pauseMillis} is the part of past jumps that real time has not caught up with yet. */
    private record Reading(String bootId, long wallMillis, long uptimeMillis, long pauseMillis) {
        Reading next(String bootNow, long wallNow, long uptimeNow) {
            boolean sameBoot = bootId.equals(bootNow) && uptimeNow >= uptimeMillis;
            long passed = sameBoot ? uptimeNow - uptimeMillis : 0;
            long jump = wallNow - wallMillis - passed;
            boolean counts = Math.abs(jump) > (sameBoot ? TOLERANCE : REBOOT_TOLERANCE).toMillis();
            long left = Math.max(0, pauseMillis - passed) + (counts ? jump : 0);
            return new Reading(bootNow, wallNow, uptimeNow, Math.max(0, left));
        }
    }

    ClockJumpDetector(Path file, InstantSource wallClock, LongSupplier uptimeMillis, String bootId) {
        this.file = file;
        this.wallClock = wallClock;
        this.uptimeMillis = uptimeMillis;
        this.bootId = bootId;
        this.lastReading =
                read(file).orElseGet(() -> new Reading(bootId, wallClock.millis(), uptimeMillis.getAsLong(), 0));
        save();
    }

    /** Monitors the clock until closed. Runs on every node, since any may become leader. */
    public static ClockJumpDetector start(Path file, InstantSource wallClock) {
        // On Linux, nanoTime counts from the boot in every process.
        ClockJumpDetector detector =
                new ClockJumpDetector(file, wallClock, () -> System.nanoTime() / 1_000_000, bootId());
        var _ = detector.timer.scheduleWithFixedDelay(
                detector::save, SAVE_INTERVAL_MINUTES, SAVE_INTERVAL_MINUTES, TimeUnit.MINUTES);
        return detector;
    }

    private static String bootId() {
        try {
            return Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id"))
                    .getFirst();
        } catch (IOException e) {
            return UUID.randomUUID().toString(); // every start then counts as a reboot
        }
    }

    /** How much longer expiry is suspended; zero when the clock can be trusted. */
    synchronized Duration remainingPause() {
        lastReading = lastReading.next(bootId, wallClock.millis(), uptimeMillis.getAsLong());
        return Duration.ofMillis(lastReading.pauseMillis());
    }

    /** Accepts the current time as correct, which ends the pause. */
    synchronized void confirmClock() {
        lastReading = new Reading(bootId, wallClock.millis(), uptimeMillis.getAsLong(), 0);
        save();
    }

    private synchronized void save() {
        long pause = remainingPause().toMillis();
        String line = "%s %s %s %s\n".formatted(bootId, lastReading.wallMillis(), lastReading.uptimeMillis(), pause);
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
            return Optional.of(new Reading(
                    words[0], Long.parseLong(words[1]), Long.parseLong(words[2]), Long.parseLong(words[3])));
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
