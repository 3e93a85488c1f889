package io.holdfast.agent.files;

import com.sun.management.GarbageCollectionNotificationInfo;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.agent.tree.ChangeCounter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.NotificationEmitter;
import javax.management.openmbean.CompositeData;

/** Runs and measures one case of {@code ops/bench/size}: {@code FOLDER PERCENT file|dump|folder}. Its steps go to {@code FOLDER/CASE.json}. */
final class SizeBenchmark {
    /** A chunk of about 150 bytes stands for one of 1 MB. */
    static final Chunking TINY = new Chunking(64, 128, 256, 2);

    /** Seven tenths of the default heap, from where an agent may end a job. */
    private static final long LIMIT_MB = 179;

    private final UUID client = UUID.randomUUID();
    private final List<String> steps = new ArrayList<>();
    private final AtomicLong peak = new AtomicLong();
    private final String name;
    private boolean withinLimit = true;

    final ClientKeys keys = TestKeys.of(client);
    final PieceKey key = header -> header.open(keys);
    final int percent;

    final Path folder;
    final Path cache;
    final FolderChunkStore store;

    interface Case {
        void run(SizeBenchmark bench) throws Exception;
    }

    /** Answers what it has done, for display. */
    interface Step {
        String run() throws Exception;
    }

    private SizeBenchmark(Path work, int percent, String name) throws IOException {
        this.percent = percent;
        this.name = name;
        this.folder = work.resolve(name);
        this.cache = Files.createDirectories(folder.resolve("cache"));
        this.store = FolderChunkStore.open(folder.resolve("store"), FolderChunkStore.Options.DEFAULT);
    }

    public static void main(String[] args) throws Exception {
        SizeBenchmark bench = new SizeBenchmark(Path.of(args[0]), Integer.parseInt(args[1]), args[2]);
        Case what = switch (bench.name) {
            case "file" -> new HugeFileCase();
            case "dump" -> new HugeDumpCase();
            case "folder" -> new HugeFolderCase();
            default -> throw new IllegalArgumentException(bench.name);
        };
        bench.watchHeap();
        try (bench.store;
                ScheduledExecutorService collector = Executors.newSingleThreadScheduledExecutor()) {
            var _ = collector.scheduleWithFixedDelay(System::gc, 3, 3, TimeUnit.SECONDS);
            what.run(bench);
        } finally {
            Files.write(Path.of(args[0], bench.name + ".json"), bench.steps);
        }
        System.exit(bench.withinLimit ? 0 : 1);
    }

    /** The live heap is what a full collection leaves. */
    private void watchHeap() {
        for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            ((NotificationEmitter) collector)
                    .addNotificationListener(
                            (note, _) -> {
                                var gc = GarbageCollectionNotificationInfo.from((CompositeData) note.getUserData());
                                if (gc.getGcAction().contains("major")) {
                                    Map<String, MemoryUsage> after =
                                            gc.getGcInfo().getMemoryUsageAfterGc();
                                    long live = 0;
                                    for (String pool : collector.getMemoryPoolNames()) {
                                        live += after.get(pool).getUsed();
                                    }
                                    peak.accumulateAndGet(live, Math::max);
                                }
                            },
                            null,
                            null);
        }
    }

    void step(String what, Step step) throws Exception {
        peak.set(0);
        long start = System.nanoTime();
        String done = step.run();
        double seconds = (System.nanoTime() - start) / 1e9;
        System.gc();
        Runtime heap = Runtime.getRuntime();
        long megabytes = Math.max(peak.get(), heap.totalMemory() - heap.freeMemory()) >> 20;
        withinLimit &= megabytes <= LIMIT_MB;
        System.out.printf(
                Locale.ROOT,
                "%-6s %-18s %5.1f s  %3d MB live, limit %d  %s%n",
                name,
                what,
                seconds,
                megabytes,
                LIMIT_MB,
                done);
        steps.add(String.format(
                Locale.ROOT,
                "{\"case\":\"%s\",\"step\":\"%s\",\"seconds\":%.1f,\"liveMegabytes\":%d,\"limitMegabytes\":%d,\"result\":\"%s\"}",
                name,
                what,
                seconds,
                megabytes,
                LIMIT_MB,
                done));
    }

    static void check(boolean holds, String what) {
        if (!holds) {
            throw new IllegalStateException("Wrong: " + what);
        }
    }

    static String count(long number, String of) {
        return String.format(Locale.ROOT, "%,d %s", number, of);
    }

    JobMonitor monitor() {
        return new JobMonitor((level, path, text) -> System.out.println(level + " " + path + ": " + text));
    }

    CatalogRecord record(String source) {
        return new CatalogRecord(
                UUID.randomUUID(),
                client,
                "size",
                source,
                "files/full",
                "bench",
                "127.0.0.1:1?READ?/x",
                1,
                Long.MAX_VALUE,
                0,
                "main",
                Map.of());
    }

    /** Makes checkpoints often enough for a job of seconds. */
    static class Checkpoints implements BackupJob.Hook {
        @Override
        public void beforeRead(Path path) {}

        @Override
        public Duration partInterval() {
            return Duration.ofSeconds(8);
        }
    }

    /** An incremental backup with the most workers that an agent has by default. */
    BackupJob.Result backup(
            Path source, Chunking chunking, LocalStorage storage, JobMonitor monitor, BackupJob.Hook hook)
            throws IOException {
        BackupJob.Spec spec = new BackupJob.Spec(
                UUID.randomUUID(),
                0x101,
                record(source.toString()),
                PathBytes.of(source),
                true,
                chunking,
                List.of(),
                FileScanner.Rules.of(List.of()),
                List.of(),
                cache,
                4,
                PieceWriter.Beside.NOTHING,
                false);
        try (storage) {
            // The clock is ahead, because files that have just changed are not cached.
            BackupJob.Result result = new BackupJob(
                            spec, keys, storage, monitor, () -> Instant.now().plusSeconds(60), hook)
                    .run();
            check(result.warnings() == 0, "a backup has warnings");
            return result;
        }
    }

    /** Cancels a backup when it has sent so many frames. */
    void interrupt(Path source, Chunking chunking, long frames, BackupJob.Hook hook) throws IOException {
        LocalStorage storage = new LocalStorage(store);
        JobMonitor monitor = monitor();
        storage.afterPut = () -> {
            if (storage.sent.get() >= frames) {
                monitor.cancel();
            }
        };
        try {
            backup(source, chunking, storage, monitor, hook);
            check(false, "the backup ended before it was cancelled");
        } catch (CancellationException e) {
            check(monitor.partPiece().isPresent(), "a cancelled backup has no checkpoint");
        }
    }

    void restore(ChunkId header, Path target, List<String> include) throws IOException {
        try (LocalStorage storage = new LocalStorage(store, header)) {
            UUID piece;
            try (PieceReader reader = PieceReader.open(storage, key, header)) {
                piece = reader.header().record().piece();
            }
            RestoreJob.Spec spec = new RestoreJob.Spec(
                    UUID.randomUUID(), piece, header, PathBytes.of(target), include, Overwrite.REFUSE, 4);
            check(new RestoreJob(spec, key, storage, monitor()).run().errors() == 0, "a restore has errors");
        }
    }

    /** The comparison behind {@code diff} and the ransomware check. */
    ChangeCounts changes(ChunkId older, ChunkId newer) throws IOException {
        try (LocalStorage storage = new LocalStorage(store, older, newer);
                PieceReader was = PieceReader.open(storage, key, older);
                PieceReader is = PieceReader.open(storage, key, newer)) {
            return ChangeCounter.count(was, is, _ -> false, () -> false);
        }
    }
}
