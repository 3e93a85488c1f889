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
    private static final int WIDTH = 92;

    private final PrintWriter out;
    private final boolean terminal;
    private String folder = "";
    private final long startNanos = System.nanoTime();
    private final List<Phase> phases = new ArrayList<>();
    private final List<String> below = new ArrayList<>();
    private @Nullable String open;
    private long openNanos;

    /** One phase that has ended. */
    record Phase(String name, double seconds) {}

    /** @param terminal whether the current line can be overwritten while its phase runs */
    DrillProgressPrinter(PrintWriter out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    /** From now on commands show this folder as {@code $D}. */
    void shorten(String longFolder) {
        folder = longFolder;
    }

    /** Prints a step's heading. */
    void step(int number, String title) {
        end();
        out.println();
        out.printf(Locale.ROOT, "%d  %s%n", number, title);
        out.flush();
    }

    /** Begins a phase, which ends with {@link #end} or with the next one. */
    void phase(String name) {
        end();
        open = name;
        openNanos = System.nanoTime();
        if (terminal) {
            out.print("   " + name + " …");
            out.flush();
        }
    }

    /** Ends the current phase: prints its duration, then its buffered lines. Returns the duration in seconds. */
    double end() {
        if (open == null) {
            return 0;
        }
        double seconds = (System.nanoTime() - openNanos) / 1e9;
        phases.add(new Phase(open, UnitFormat.milli(seconds)));
        String time = UnitFormat.seconds(seconds);
        int dots = Math.max(3, WIDTH - 3 - open.length() - time.length() - 2);
        erase();
        out.println("   " + open + " " + ".".repeat(dots) + " " + time);
        open = null;
        below.forEach(out::println);
        below.clear();
        out.flush();
        return seconds;
    }

    /** Prints a command as a user would type it. */
    void command(String line) {
        tell("       $ " + (folder.isEmpty() ? line : line.replace(folder, "$D")));
    }

    /** Prints a result below the current phase. */
    void fact(String line) {
        tell("       " + line);
    }

    /** Ends the current phase, and prints an unindented line. */
    void plain(String line) {
        end();
        out.println(line);
        out.flush();
    }

    private void tell(String line) {
        if (open != null) {
            below.add(line);
        } else {
            out.println(line);
            out.flush();
        }
    }

    /** Marks the current phase as failed, and prints its buffered lines. */
    void abandon() {
        if (open != null) {
            erase();
            out.println("   " + open + " ... NOT DONE");
            below.forEach(out::println);
            below.clear();
            open = null;
            out.flush();
        }
    }

    private void erase() {
        if (terminal) {
            out.print("\r" + " ".repeat(WIDTH) + "\r");
        }
    }

    /** The phases so far, in order. */
    List<Phase> phases() {
        return List.copyOf(phases);
    }

    double elapsed() {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
