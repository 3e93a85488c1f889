package io.holdfast.drill;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Prints a drill's progress: each phase with its seconds, and below it the commands and their results. Not thread-safe.
 */
final class DrillProgressPrinter {
    private static final int LINE_WIDTH = 92;

    private final PrintWriter out;
    private final boolean terminal;
    private String abbreviatedFolder = "";
    private final long startNanos = System.nanoTime();
    private final List<Phase> phases = new ArrayList<>();
    private final List<String> bufferedLines = new ArrayList<>();
    private @Nullable String currentPhase;
    private long phaseStartNanos;

    /** One phase that has ended. */
    record Phase(String name, double seconds) {}

    /** @param terminal whether the current line can be overwritten while its phase runs */
    DrillProgressPrinter(PrintWriter out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    /** From now on commands show this folder as {@code $D}. */
    void abbreviateFolder(String longFolder) {
        abbreviatedFolder = longFolder;
    }

    /** Prints a step's heading. */
    void beginStep(int number, String title) {
        endPhase();
        out.println();
        out.printf(Locale.ROOT, "%d  %s%n", number, title);
        out.flush();
    }

    /** Begins a phase, which ends with {@link #endPhase} or with the next one. */
    void beginPhase(String name) {
        endPhase();
        currentPhase = name;
        phaseStartNanos = System.nanoTime();
        if (terminal) {
            out.print("   " + name + " …");
            out.flush();
        }
    }

    /** Ends the current phase: prints its duration, then its buffered lines. Returns the duration in seconds. */
    double endPhase() {
        if (currentPhase == null) {
            return 0;
        }
        double seconds = (System.nanoTime() - phaseStartNanos) / 1e9;
        phases.add(new Phase(currentPhase, UnitFormat.roundToMillis(seconds)));
        String time = UnitFormat.seconds(seconds);
        int dots = Math.max(3, LINE_WIDTH - 3 - currentPhase.length() - time.length() - 2);
        eraseLine();
        out.println("   " + currentPhase + " " + ".".repeat(dots) + " " + time);
        currentPhase = null;
        bufferedLines.forEach(out::println);
        bufferedLines.clear();
        out.flush();
        return seconds;
    }

    /** Prints a command as a user would type it. */
    void printCommand(String line) {
        printOrBuffer("       $ " + (abbreviatedFolder.isEmpty() ? line : line.replace(abbreviatedFolder, "$D")));
    }

    /** Prints a result below the current phase. */
    void printDetail(String line) {
        printOrBuffer("       " + line);
    }

    /** Ends the current phase, and prints an unindented line. */
    void printLine(String line) {
        endPhase();
        out.println(line);
        out.flush();
    }

    private void printOrBuffer(String line) {
        if (currentPhase != null) {
            bufferedLines.add(line);
        } else {
            out.println(line);
            out.flush();
        }
    }

    /** Marks the current phase as failed, and prints its buffered lines. */
    void failPhase() {
        if (currentPhase != null) {
            eraseLine();
            out.println("   " + currentPhase + " ... NOT DONE");
            bufferedLines.forEach(out::println);
            bufferedLines.clear();
            currentPhase = null;
            out.flush();
        }
    }

    private void eraseLine() {
        if (terminal) {
            out.print("\r" + " ".repeat(LINE_WIDTH) + "\r");
        }
    }

    /** The phases so far, in order. */
    List<Phase> phases() {
        return List.copyOf(phases);
    }

    double elapsedSeconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
