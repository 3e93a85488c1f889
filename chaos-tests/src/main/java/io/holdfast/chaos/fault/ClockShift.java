package io.holdfast.chaos.fault;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A wall clock that can be set for one program, by libfaketime. Monotonic time is left alone, so
 * that timeouts stay what they are.
 */
public final class ClockShift {
    private static final String FAKETIME_LIBRARY = "faketime/libfaketimeMT.so.1";

    private final Path library;
    private final Path offsetFile;

    private ClockShift(Path library, Path offsetFile) {
        this.library = library;
        this.offsetFile = offsetFile;
    }

    /**
     * Creates a clock with no offset.
     *
     * @param offsetFile the file from which libfaketime reads the offset
     * @throws FaultUnavailable without libfaketime
     */
    public static ClockShift create(Path offsetFile) throws IOException, FaultUnavailable {
        for (String folder : new String[] {"x86_64-linux-gnu", "aarch64-linux-gnu", "."}) {
            Path library = Path.of("/usr/lib", folder, FAKETIME_LIBRARY).normalize();
            if (Files.isReadable(library)) {
                ClockShift clock = new ClockShift(library, offsetFile);
                clock.setOffset(Duration.ZERO);
                return clock;
            }
        }
        throw new FaultUnavailable("libfaketime is not installed: apt-get install faketime");
    }

    /** The library that a program preloads. */
    public Path library() {
        return library;
    }

    /** The environment of a program with this clock. */
    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD", library.toString(),
                "FAKETIME_DONT_FAKE_MONOTONIC", "1",
                // With this libfaketime workaround on, a JVM's timed waits return at once and its
                // threads spin.
                "FAKETIME_FORCE_MONOTONIC_FIX", "0",
                // Shared memory would stay behind after each kill.
                "FAKETIME_DISABLE_SHM", "1",
                "FAKETIME_NO_CACHE", "1",
                "FAKETIME_TIMESTAMP_FILE", offsetFile.toString());
    }

    /** Wraps a command so that it runs with this clock. */
    public List<String> wrap(List<String> command) {
        List<String> all = new ArrayList<>(List.of("env"));
        environment().forEach((name, value) -> all.add(name + "=" + value));
        all.addAll(command);
        return all;
    }

    /** Sets the clock's offset from real time. */
    public void setOffset(Duration offset) throws IOException {
        Path next = offsetFile.resolveSibling(offsetFile.getFileName() + ".next");
        Files.writeString(next, (offset.isNegative() ? "" : "+") + offset.toSeconds() + "s\n");
        Files.move(next, offsetFile, StandardCopyOption.ATOMIC_MOVE);
    }
}
