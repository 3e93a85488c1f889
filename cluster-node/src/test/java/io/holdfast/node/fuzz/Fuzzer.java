package io.holdfast.node.fuzz;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives a target one input after the other, in a thread of its own, and notes what it does that is no
 * documented refusal: another exception, a full stack, much memory, no end.
 */
final class Fuzzer {
    private static final Path CORPUS = Path.of("src/test/resources/fuzz");

    /** No parser needs so much for the inputs of a {@link Mutator}; a planted length would ask for more. */
    private static final long MOST_BYTES = 512L << 20;

    private static final Duration HANGS = Duration.ofMinutes(1);
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** What an input has done. */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares them
    record Finding(Target target, byte[] input, String kind, String what) {
        /** Keeps the input, so that it is tried first from now on. */
        Path keep() throws IOException {
            try {
                byte[] digest = MessageDigest.getInstance("SHA-256").digest(input);
                Path file = CORPUS.resolve(target.name()).resolve(HexFormat.of().formatHex(digest, 0, 6));
                Files.createDirectories(CORPUS.resolve(target.name()));
                return Files.write(file, input);
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("every JDK has SHA-256", e);
            }
        }

        /** For people. */
        @Override
        public String toString() {
            return target.name() + ", " + input.length + " bytes: " + what;
        }
    }

    /**
     * How it went.
     *
     * @param inputs tried
     * @param taken of these, as good ones
     * @param findings one of each kind
     */
    record Run(long inputs, long taken, List<Finding> findings) {}

    private final Target target;
    private final Map<String, Finding> findings = new LinkedHashMap<>();
    private final AtomicReference<byte @Nullable []> current = new AtomicReference<>();
    private volatile long began;
    private final AtomicLong inputs = new AtomicLong();
    private long taken;

    private Fuzzer(Target target) {
        this.target = target;
    }

    /** Tries what is kept, the samples, and then new inputs for a time. */
    static Run run(Target target, long seed, Duration time) throws IOException, InterruptedException {
        List<byte[]> kept = new ArrayList<>(target.samples());
        Path folder = CORPUS.resolve(target.name());
        if (Files.isDirectory(folder)) {
            try (Stream<Path> files = Files.list(folder)) {
                for (Path file : files.sorted().toList()) {
                    kept.add(Files.readAllBytes(file));
                }
            }
        }
        return new Fuzzer(target).run(kept, new Mutator(new Random(seed)), time);
    }

    private Run run(List<byte[]> kept, Mutator mutator, Duration time) throws InterruptedException {
        long end = System.nanoTime() + time.toNanos();
        began = System.nanoTime();
        Thread thread = Thread.ofPlatform()
                .daemon()
                .name("fuzz-" + target.name())
                .start(() -> {
                    kept.forEach(this::one);
                    while (System.nanoTime() < end) {
                        one(mutator.next(target));
                    }
                });
        while (!thread.join(Duration.ofSeconds(1))) {
            byte[] input = current.get();
            if (input != null && System.nanoTime() - began > HANGS.toNanos()) {
                List<Finding> all = new ArrayList<>(findings());
                all.add(new Finding(
                        target, input, target.name() + " hangs", "no end, at " + place(thread.getStackTrace())));
                return new Run(inputs.get(), 0, all);
            }
        }
        return new Run(inputs.get(), taken, findings());
    }

    private List<Finding> findings() {
        synchronized (findings) {
            return List.copyOf(findings.values());
        }
    }

    private void one(byte[] input) {
        began = System.nanoTime();
        current.set(input);
        inputs.incrementAndGet();
        long before = THREADS.getCurrentThreadAllocatedBytes();
        try {
            target.parser().parse(input.clone());
            taken++;
        } catch (Throwable thrown) {
            if (target.refusals().stream().noneMatch(c -> c.isInstance(thrown))) {
                note(input, thrown.getClass().getName(), thrown);
            }
        }
        long used = THREADS.getCurrentThreadAllocatedBytes() - before;
        if (used > MOST_BYTES) {
            note(input, "it took " + (used >> 20) + " MiB", new Throwable());
        }
        current.set(null);
    }

    private void note(byte[] input, String what, Throwable thrown) {
        String place = place(thrown.getStackTrace());
        synchronized (findings) {
            Finding known = findings.get(what + place);
            if (known == null || known.input().length > input.length) {
                findings.put(
                        what + place,
                        new Finding(
                                target,
                                input,
                                target.name() + " " + what + " " + place,
                                what + ": " + thrown.getMessage() + ", at " + place));
            }
        }
    }

    /** Where in the product it was. */
    private static String place(StackTraceElement[] stack) {
        return Arrays.stream(stack)
                .filter(e -> e.getClassName().startsWith("io.holdfast.")
                        && !e.getClassName().startsWith("io.holdfast.node.fuzz."))
                .findFirst()
                .map(StackTraceElement::toString)
                .orElse("");
    }
}
