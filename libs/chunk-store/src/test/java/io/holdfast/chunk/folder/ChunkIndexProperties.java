package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.Samples;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An index with tiny runs answers as a list of frames does, whatever befalls its files: full and failing disks, sweeps
 * that are cut short, power losses, rot, deletion, and runs of earlier days that come back.
 */
@Tag("slow")
class ChunkIndexProperties {
    @TempDir
    Path folder;

    private final FaultyDisk disk = new FaultyDisk();
    private final List<String> news = new ArrayList<>();
    private final List<Known> frames = new ArrayList<>();
    private final List<ChunkId> ids = new ArrayList<>();
    private final Map<Path, byte[]> earlier = new TreeMap<>();
    private final List<PackIndexFile.Entry> tail = new ArrayList<>();
    private SplittableRandom random;
    private ChunkIndex index;
    private int pack = 1;
    private int end = PackFormat.HEADER_BYTES;
    private int durable;

    /** What the model knows of a frame. */
    private static final class Known {
        final int pack;
        final PackIndexFile.Entry entry;
        boolean damaged;
        boolean gone;
        boolean unlisted;

        Known(int pack, PackIndexFile.Entry entry) {
            this.pack = pack;
            this.entry = entry;
            this.damaged = entry.damaged();
        }

        LogPosition after() {
            return new LogPosition(pack, (long) entry.offset() + entry.frameBytes());
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void answersAsAListDoes(long seed) throws Exception {
        random = new SplittableRandom(seed);
        SimulatedPacks.create(folder);
        open();
        for (int step = 0; step < 250; step++) {
            disk.room = random.nextInt(8) == 0 ? random.nextInt(3000) : Long.MAX_VALUE;
            disk.failingSyncs = random.nextInt(20) == 0 ? 1 : 0;
            switch (random.nextInt(12)) {
                case 0 -> sweep();
                case 1 -> hurtARun();
                case 2 -> reopen();
                case 3 -> findDamage();
                case 4, 5, 6, 7 -> seal();
                default -> append();
            }
            for (int i = 0; i < 8 && !frames.isEmpty(); i++) {
                compare(ids.get(random.nextInt(ids.size())), random.nextInt(frames.size()));
            }
            compareSums();
        }
        for (int i = 0; i < ids.size(); i++) {
            compare(ids.get(i), i % frames.size());
        }
        index.close();
        assertThat(news)
                .as("what the run has met")
                .anyMatch(told -> told.startsWith("Made again"))
                .anyMatch(told -> told.contains("its packs have changed"))
                .anyMatch(told -> told.contains("No space left"));
    }

    private void open() throws IOException {
        PackBackend home = new FolderPackBackend(folder, disk);
        IndexRunManager runs = new IndexRunManager(folder, Samples.INCARNATION, disk, news::add);
        index = new ChunkIndex(runs, home, 2 + random.nextInt(4));
        index.load(StoreStartupScan.scan(folder, home), _ -> {});
        publish();
        index.requestMaintenance();
    }

    private void publish() {
        durable = frames.size();
        index.publish(durable);
    }

    /** Half of the ids share their first 28 bytes, which is more than anybody can grind. */
    private ChunkId newId() {
        byte[] bytes = new byte[ChunkId.BYTES];
        random.nextBytes(bytes);
        Arrays.fill(bytes, 0, random.nextBoolean() ? 28 : 0, (byte) 7);
        ids.add(ChunkId.of(bytes));
        return ids.getLast();
    }

    @SuppressWarnings("EnumOrdinal") // any distinct number serves
    private void append() {
        for (int count = 1 + random.nextInt(12); count > 0; count--) {
            boolean again = !ids.isEmpty() && random.nextInt(3) == 0;
            ChunkId id = again ? ids.get(random.nextInt(ids.size())) : newId();
            int before = newest(id);
            if (before >= 0 && !frames.get(before).damaged) {
                continue;
            }
            FrameKind kind = FrameKind.values()[id.bytes()[31] & 1 + (id.bytes()[30] & 1)];
            int at = end + PackFormat.RECORD_HEADER_BYTES;
            boolean damaged = before < 0 && random.nextInt(40) == 0;
            tail.add(new PackIndexFile.Entry(id, kind, at, 1 + random.nextInt(999), damaged));
            end = at + tail.getLast().frameBytes();
            int number = index.add(pack, tail.getLast(), index.findDamaged(id));
            assertEquals(frames.size(), number);
            assertEquals(before < 0 ? number : index.originalNumber(before), index.originalNumber(number));
            frames.add(new Known(pack, tail.getLast()));
        }
        if (random.nextBoolean()) {
            publish();
        }
    }

    private void seal() throws IOException {
        if (!tail.isEmpty()) {
            index.onPackSealed(SimulatedPacks.write(folder, pack++, tail, end));
            tail.clear();
            end = PackFormat.HEADER_BYTES;
            publish();
            index.requestMaintenance();
        }
    }

    private void findDamage() {
        for (int i = 0; i < 10 && durable > 0; i++) {
            int number = random.nextInt(durable);
            Known frame = frames.get(number);
            assertEquals(!frame.damaged && !frame.gone, index.markDamaged(number));
            frame.damaged = true;
        }
    }

    private void sweep() throws IOException {
        seal();
        BitSet going = new BitSet();
        int from = random.nextInt(frames.size() + 1);
        int to = Math.min(frames.size(), from + random.nextInt(150));
        int share = 1 + random.nextInt(8);
        for (int n = from; n < to; n++) {
            going.set(n, random.nextInt(share) == 0);
            frames.get(n).gone |= going.get(n);
        }
        var _ = index.remove(going);
        disk.replacements = random.nextInt(3) == 0 ? random.nextInt(5) : Integer.MAX_VALUE;
        try {
            for (int n = frames.size() - 1; n >= 0; n--) {
                if (frames.get(n).gone && !frames.get(n).unlisted) {
                    frames.subList(index.rewritePackIndex(n), n + 1).forEach(f -> f.unlisted = f.gone);
                }
            }
        } catch (IOException e) {
            assertThat(e).hasMessageFindingMatch("Input/output error|No space left");
        }
        if (random.nextInt(4) > 0) {
            index.requestMaintenance();
        }
    }

    private void hurtARun() throws IOException {
        List<Path> runs = SimulatedPacks.runs(folder);
        if (runs.isEmpty()) {
            return;
        }
        Path run = runs.get(random.nextInt(runs.size()));
        earlier.put(run, Files.readAllBytes(run));
        try (RandomAccessFile file = new RandomAccessFile(run.toFile(), "rw")) {
            int at = random.nextInt((int) file.length());
            file.seek(at);
            switch (random.nextInt(4)) {
                case 0 -> Files.delete(run);
                case 1 -> file.write(new byte[(int) Math.min(512, file.length() - at)]);
                default -> file.write(earlier.get(run)[at] ^ 1 << random.nextInt(8));
            }
        }
    }

    private void reopen() throws IOException {
        seal();
        for (Path run : SimulatedPacks.runs(folder)) {
            earlier.putIfAbsent(run, Files.readAllBytes(run));
        }
        index.close();
        disk.losePower(random);
        for (Map.Entry<Path, byte[]> run : earlier.entrySet()) {
            if (random.nextInt(5) == 0) {
                byte[] bytes = run.getValue();
                int kept = random.nextInt(4) == 0 ? 1 + random.nextInt(bytes.length) : bytes.length;
                Files.write(run.getKey(), Arrays.copyOf(bytes, kept));
            }
        }
        frames.removeIf(frame -> frame.unlisted);
        frames.replaceAll(frame -> new Known(frame.pack, frame.entry));
        open();
    }

    private int newest(ChunkId id) {
        for (int n = frames.size() - 1; n >= 0; n--) {
            Known frame = frames.get(n);
            if (!frame.gone && !frame.entry.damaged() && frame.entry.id().equals(id)) {
                return n;
            }
        }
        return -1;
    }

    private void compare(ChunkId id, int number) {
        int newest = newest(id);
        int whole = newest >= 0 && !frames.get(newest).damaged ? newest : -1;
        assertEquals(whole, index.findIntact(id));
        assertEquals(whole < durable ? whole : -1, index.findDurable(id));
        assertEquals(newest < durable ? newest : -1, index.findIncludingDamaged(id));
        assertThat(newest < number || index.mayHaveSince(id, number)).isTrue();
        assertEquals(newest >= 0 && newest < durable ? located(newest) : null, index.locate(id));
        if (newest >= 0) {
            assertEquals(id, index.get(index.originalNumber(newest)).id());
        }
        assertEquals(-1, index.findIncludingDamaged(SimulatedPacks.id(-1 - random.nextInt(1000))));
        assertEquals(frames.get(number).gone ? null : located(number), index.getIfPresent(number));
        assertEquals(frames.get(number).pack, index.pack(number));
    }

    private ChunkIndex.Located located(int number) {
        Known frame = frames.get(number);
        PackIndexFile.Entry entry = frame.entry;
        return new ChunkIndex.Located(
                number, entry.id(), entry.kind(), frame.pack, entry.offset(), entry.frameBytes(), frame.damaged);
    }

    private void compareSums() {
        List<Known> held =
                frames.subList(0, durable).stream().filter(f -> !f.gone).toList();
        assertEquals(frames.size(), index.size());
        assertEquals(stretch(held).frames(), index.durableCount() - index.removedCount());
        assertEquals(stretch(held).bytes(), index.durableBytes());
        assertEquals(
                held.stream().filter(f -> f.entry.kind() == FrameKind.PIECE).toList(),
                index.pieces().stream().mapToObj(frames::get).toList());
        assertEquals(
                held.stream().filter(f -> f.damaged).toList(),
                index.damagedFrames().stream().mapToObj(frames::get).toList());
        LogPosition from = new LogPosition(random.nextInt(pack + 1), random.nextInt(4000));
        LogPosition to = new LogPosition(random.nextInt(pack + 2), random.nextInt(4000));
        List<Known> between = held.stream()
                .filter(f -> f.after().compareTo(from) > 0 && f.after().compareTo(to) <= 0)
                .toList();
        assertEquals(stretch(between), index.measureRange(from, to));
    }

    private static ChunkStore.LogRange stretch(List<Known> some) {
        return new ChunkStore.LogRange(
                some.size(), some.stream().mapToLong(f -> f.entry.frameBytes()).sum());
    }
}
