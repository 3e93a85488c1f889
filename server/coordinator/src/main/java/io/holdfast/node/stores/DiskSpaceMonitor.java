package io.holdfast.node.stores;

import io.holdfast.replication.site.HostHealthReport.Disk;
import io.holdfast.standard.Micros;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Monitors how full the disks below a node's folders are, and forecasts when they will be full. Keeps hourly samples for a week, in
 * memory. Thread-safe.
 */
public final class DiskSpaceMonitor {
    private static final Duration SAMPLE_INTERVAL = Duration.ofHours(1);
    private static final int MAX_SAMPLES = 7 * 24;

    /** A forecast needs a whole day, because growth during the nightly backups is not representative. */
    private static final Duration MIN_FORECAST_SPAN = Duration.ofDays(1);

    /** Results are cached, because every other node polls for them. */
    private static final Duration CACHE_TTL = Duration.ofSeconds(2);

    private final Map<Path, Deque<Sample>> samplesByFolder = new LinkedHashMap<>();

    /** For each folder, the first one that is on the same disk. */
    private final Map<Path, Path> firstFolderOnDisk = new HashMap<>();

    private final InstantSource clock;
    private long lastCheckMicros;
    private List<Disk> cachedDisks = List.of();

    record Sample(long micros, long freeBytes) {}

    /** @param folders the node's folders; those on the same disk are reported once */
    public DiskSpaceMonitor(List<Path> folders, InstantSource clock) {
        this.clock = clock;
        folders.forEach(folder -> this.samplesByFolder.put(folder, new ArrayDeque<>()));
    }

    public synchronized List<Disk> disks() {
        long now = Micros.now(clock);
        if (Math.abs(now - lastCheckMicros) < Micros.of(CACHE_TTL)) {
            return cachedDisks;
        }
        List<Disk> disks = new ArrayList<>();
        Map<FileStore, Path> seen = new HashMap<>();
        samplesByFolder.forEach((folder, samples) -> {
            try {
                FileStore store = Files.getFileStore(folder);
                Path first = seen.computeIfAbsent(store, _ -> folder);
                firstFolderOnDisk.put(folder, first);
                if (first.equals(folder)) {
                    long free = store.getUsableSpace();
                    Sample sample = new Sample(now, free);
                    Sample last = samples.peekLast();
                    if (last == null || Math.abs(now - last.micros()) >= Micros.of(SAMPLE_INTERVAL)) {
                        samples.add(sample);
                        if (samples.size() > MAX_SAMPLES) {
                            samples.remove();
                        }
                    }
                    long full = forecastFullMicros(samples.getFirst(), sample);
                    disks.add(new Disk(folder.toString(), free, store.getTotalSpace(), full));
                }
            } catch (IOException e) {
                // Ignored: an inaccessible folder has already stopped the node.
            }
        });
        lastCheckMicros = now;
        cachedDisks = List.copyOf(disks);
        return cachedDisks;
    }

    /** Returns the disk that holds one of the monitored folders. */
    public synchronized Optional<Disk> diskOf(Path folder) {
        return disks().stream()
                .filter(disk -> disk.folder()
                        .equals(firstFolderOnDisk.getOrDefault(folder, folder).toString()))
                .findFirst();
    }

    /** Extrapolates when a disk will be full; 0 if unknown or never. */
    static long forecastFullMicros(Sample first, Sample newest) {
        long elapsed = newest.micros() - first.micros();
        long used = first.freeBytes() - newest.freeBytes();
        if (elapsed < Micros.of(MIN_FORECAST_SPAN) || used <= 0) {
            return 0;
        }
        double left = (double) newest.freeBytes() / used * elapsed;
        // More than ten years counts as never.
        return left > Duration.ofDays(3650).toMillis() * 1000.0 ? 0 : newest.micros() + Math.round(left);
    }
}
