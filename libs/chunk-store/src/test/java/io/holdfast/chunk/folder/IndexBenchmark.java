package io.holdfast.chunk.folder;

import static io.holdfast.chunk.folder.SimulatedPacks.id;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The steps of {@code ops/bench/index}, each a process: {@code make|rebuild|use FOLDER FRAMES}. Times are those of the
 * clock, with the processor's beside them; every answer is checked.
 */
final class IndexBenchmark {
    private static final int FRAME_BYTES = 64 << 10;
    private static final int PER_PACK = 4_090;
    private static final int BATCH = 100;

    /** Of the processor, so that a busy machine does as many rounds: once to warm up, once to count. */
    private static final double SECONDS_EACH = 1.5;

    private static final long DAY = 86_400_000_000L;

    private final Path folder;
    private final int frames;
    private final SplittableRandom random = new SplittableRandom(1);
    private boolean kept = true;
    private long began;
    private Duration cpu = Duration.ZERO;

    /** Does something to {@link #BATCH} frames. */
    private interface Batch {
        boolean isRight() throws IOException;
    }

    private IndexBenchmark(Path folder, int frames) {
        this.folder = folder;
        this.frames = frames;
    }

    public static void main(String[] args) throws Exception {
        IndexBenchmark bench = new IndexBenchmark(Path.of(args[1]), Integer.parseInt(args[2]));
        switch (args[0]) {
            case "make" -> SimulatedPacks.fill(bench.folder, bench.frames, FRAME_BYTES, PER_PACK);
            case "rebuild" -> bench.rebuild();
            default -> bench.use();
        }
        System.exit(bench.kept ? 0 : 1);
    }

    private FolderChunkStore open() throws IOException {
        start();
        FolderChunkStore store = FolderChunkStore.open(folder, FolderChunkStore.Options.DEFAULT);
        store.setIndexListener(System.out::println);
        return store;
    }

    private void rebuild() throws Exception {
        try (FolderChunkStore store = open()) {
            took("open without runs", 600);
            start();
            store.awaitIndexMaintenance();
            took("merge, beside the work", 600);
        }
        long bytes = 0;
        for (Path run : SimulatedPacks.runs(folder)) {
            bytes += Files.size(run);
        }
        String runs = SimulatedPacks.runs(folder).size() + " runs";
        show("index on disk", (double) bytes / frames, "B/frame", 60, true, runs);
    }

    private void use() throws Exception {
        try (FolderChunkStore store = open();
                ChunkSealer sealer = Samples.sealer()) {
            took("open", 10);
            heap("heap when open", 64);
            rate("absent", 100_000, () -> ids(-1).stream().noneMatch(store::holds));
            rate("present, at random", 2_000, () -> ids(1).stream().allMatch(store::holds));
            ClientVisibleFrames stranger =
                    new ClientVisibleFrames(store.frames(UUID.randomUUID()), List.of(), Optional.empty());
            rate("absent, to a client", 2_000, () -> stranger.missing(ids(-1)).nextClearBit(0) == BATCH);
            rate("present, to a stranger", 2_000, () -> stranger.missing(ids(1)).nextClearBit(0) == BATCH);
            LogPosition[] at = {LogPosition.START};
            rate("tail", 200_000, () -> tail(store, at));
            int[] sent = {0};
            byte[] frame = Samples.dataFrame(sealer, 1, 100);
            rate("append of 100 bytes", 10_000, () -> append(store, frame, sent));
            sessions(store);
            collect(store);
            show("resident, without files", residentMegabytes(), "MB", 700, true, "");
        }
    }

    /** Ids at random: of the store for 1, of nobody for -1. */
    private List<ChunkId> ids(int sign) {
        return random.ints(BATCH, 1, frames).mapToObj(n -> id(sign * n)).toList();
    }

    private static boolean tail(FolderChunkStore store, LogPosition[] at) {
        List<ChunkStore.TailEntry> some = store.tail(at[0], BATCH);
        at[0] = some.size() < BATCH ? LogPosition.START : some.getLast().after();
        return some.stream().allMatch(frame -> frame.frameBytes() == FRAME_BYTES);
    }

    private static boolean append(FolderChunkStore store, byte[] frame, int[] sent) throws IOException {
        boolean allNew = true;
        for (int i = 0; i < BATCH; i++) {
            ByteBuffer.wrap(frame).putInt(frame.length - Integer.BYTES, sent[0]++);
            allNew &= store.append(Samples.SESSION, frame, 0, frame.length);
        }
        if (sent[0] % (100 * BATCH) == 0) {
            store.sync();
        }
        return allNew;
    }

    /** As many as a storage takes at once; each pins one of the newest frames. */
    private void sessions(FolderChunkStore store) {
        List<UUID> sessions = new ArrayList<>();
        for (int i = 0; i < 32; i++) {
            sessions.add(UUID.randomUUID());
            store.missing(
                    sessions.getLast(),
                    IntStream.of(i, frames - 1 - i).mapToObj(SimulatedPacks::id).toList());
        }
        heap("heap with 32 sessions", 96);
        sessions.forEach(store::release);
    }

    /** No piece needs any frame, so the sets of the collector are as large as they get. */
    private void collect(FolderChunkStore store) throws IOException {
        store.sync();
        start();
        for (long day = 2; day <= 4; day += 2) {
            GcEvent.Order order = new GcEvent.Order(Epoch.parse("1.local"), day * DAY, day * DAY, 0);
            store.runMarkPhase(order, Set.of(), EndedJobPieces.NONE);
        }
        long fossils = store.gcStatus().fossils().values().stream()
                .mapToLong(c -> c.frames())
                .sum();
        require(fossils == frames);
        took("mark, count the garbage", 120);
        heap("heap after the marks", 128);
    }

    private void rate(String what, int least, Batch batch) throws IOException {
        long count = 0;
        for (int round = 0; round < 2; round++) {
            start();
            for (count = 0; count % (20 * BATCH) != 0 || cpuSeconds() < SECONDS_EACH; count += BATCH) {
                require(batch.isRight());
            }
        }
        String each = String.format(Locale.ROOT, "processor %.1f us each", 1e6 * cpuSeconds() / count);
        show(what, count / seconds(), "a second", least, false, each);
    }

    private static void require(boolean right) {
        if (!right) {
            throw new IllegalStateException("A wrong answer");
        }
    }

    private void start() {
        began = System.nanoTime();
        cpu = ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private double seconds() {
        return (System.nanoTime() - began) / 1e9;
    }

    private double cpuSeconds() {
        Duration now = ProcessHandle.current().info().totalCpuDuration().orElseThrow();
        return now.minus(cpu).toMillis() / 1e3;
    }

    private void took(String what, int most) {
        show(what, seconds(), "s", most, true, String.format(Locale.ROOT, "processor %.1f s", cpuSeconds()));
    }

    private void heap(String what, int most) {
        Runtime runtime = Runtime.getRuntime();
        runtime.gc();
        show(what, (runtime.totalMemory() - runtime.freeMemory()) / 1e6, "MB", most, true, "");
    }

    private static double residentMegabytes() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith("RssAnon"))
                .mapToDouble(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1e3)
                .sum();
    }

    /** A ratio of at most 1 keeps the limit. */
    private void show(String what, double value, String unit, int limit, boolean most, String more) {
        double ratio = most ? value / limit : limit / value;
        kept &= ratio <= 1;
        System.out.printf(
                Locale.ROOT,
                "%-26s %,12.1f %-9s %-8s %,7d  ratio %.2f  %s%n",
                what,
                value,
                unit,
                most ? "at most" : "at least",
                limit,
                ratio,
                more);
    }
}
