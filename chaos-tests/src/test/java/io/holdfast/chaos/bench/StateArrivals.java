package io.holdfast.chaos.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.standard.Coverage;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/** Reads a store's packs as they grow, and notes when each state of a continuous job appears. It asks no node. Thread-safe. */
final class StateArrivals implements AutoCloseable {
    private static final int POLL_MILLIS = 50;

    /** A piece's {@link Coverage}, which its frame has in the clear. */
    private static final Pattern COVERAGE =
            Pattern.compile(Coverage.FIELD + "\\x12.{1,2}\\d{10}-(\\d{10})", Pattern.DOTALL);

    /** Too short for a whole match, which would count twice. */
    private static final int OVERLAP = 28;

    private final Path packs;
    private final Map<Path, Long> readBytes = new HashMap<>();

    /** The moment of the newest state, by the time since which the store has it. Both in milliseconds. */
    private final NavigableMap<Long, Long> newest = new TreeMap<>(Map.of(0L, 0L));

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Future<?> polling;
    private long states;

    StateArrivals(Path store) {
        this.packs = store.resolve("packs");
        this.polling = timer.scheduleWithFixedDelay(this::poll, 0, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized void poll() {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(packs, "*.pack")) {
            for (Path pack : files) {
                read(pack);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void read(Path pack) throws IOException {
        long from = Math.max(0, readBytes.getOrDefault(pack, 0L) - OVERLAP);
        try (InputStream in = Files.newInputStream(pack)) {
            in.skipNBytes(from);
            byte[] bytes = in.readNBytes(32 << 20);
            readBytes.put(pack, from + bytes.length);
            for (Matcher found = COVERAGE.matcher(new String(bytes, ISO_8859_1)); found.find(); states++) {
                long moment = Long.parseLong(found.group(1)) * 1000;
                if (moment > newestMoment()) {
                    newest.put(System.currentTimeMillis(), moment);
                }
            }
        }
    }

    synchronized long newestMoment() {
        if (polling.state() == Future.State.FAILED) {
            throw new IllegalStateException(polling.exceptionNow());
        }
        return newest.lastEntry().getValue();
    }

    synchronized long states() {
        return states;
    }

    synchronized long bytes() {
        return readBytes.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The age in seconds of the newest state, at each tenth of a second from a time until now. */
    synchronized List<Double> agesSince(long millis) {
        long now = System.currentTimeMillis();
        return LongStream.iterate(millis, at -> at < now, at -> at + 100)
                .mapToObj(at -> (at - newest.floorEntry(at).getValue()) / 1e3)
                .toList();
    }

    /** The seconds from the moment of each state since a time to its arrival. */
    synchronized List<Double> delaysSince(long millis) {
        return newest.tailMap(millis).entrySet().stream()
                .map(state -> (state.getKey() - state.getValue()) / 1e3)
                .toList();
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
