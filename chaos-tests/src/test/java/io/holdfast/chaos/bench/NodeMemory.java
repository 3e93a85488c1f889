package io.holdfast.chaos.bench;

import io.holdfast.drill.process.ProgramCommandLines;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures the memory of the nodes that this process has started. */
final class NodeMemory {
    private NodeMemory() {}

    static ProcessHandle server(ProgramCommandLines programs, String node) {
        String config = programs.serverConfig(node).toString();
        return ProcessHandle.current()
                .children()
                .filter(child -> read(child.pid(), "cmdline").contains(config))
                .findFirst()
                .orElseThrow();
    }

    /** What is alive in it. */
    static double heapMegabytes(ProcessHandle node) throws IOException, BenchFailed {
        Process jcmd = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                        "" + node.pid(),
                        "GC.class_histogram")
                .redirectErrorStream(true)
                .start();
        String said = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        Matcher total = Pattern.compile("Total +\\d+ +(\\d+)").matcher(said);
        if (!total.find()) {
            throw new BenchFailed("jcmd does not tell the heap: " + said);
        }
        // The serial collector leaves up to 5 % of dead space in place, and lists it as fillers.
        long dead = Pattern.compile("(\\d+) +\\S*jdk.internal.vm.Filler")
                .matcher(said)
                .results()
                .mapToLong(filler -> Long.parseLong(filler.group(1)))
                .sum();
        return (Long.parseLong(total.group(1)) - dead) / 1e6;
    }

    static double peakMegabytes(ProcessHandle node) {
        return megabytes(node, "VmHWM");
    }

    static double residentMegabytes(ProcessHandle node) {
        return megabytes(node, "VmRSS");
    }

    private static double megabytes(ProcessHandle node, String field) {
        return read(node.pid(), "status")
                        .lines()
                        .filter(line -> line.startsWith(field))
                        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                        .sum()
                * 1024
                / 1e6;
    }

    private static String read(long pid, String what) {
        try {
            return Files.readString(Path.of("/proc/" + pid, what));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
