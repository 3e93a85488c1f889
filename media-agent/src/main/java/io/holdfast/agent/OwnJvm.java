package io.holdfast.agent;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Runs a class of the agent in a JVM of its own: for work whose memory a thief chooses (ADR 40). */
public final class OwnJvm {
    /** The agent's options that say how fast a JVM is, and where it finds things. Others may name a port or a file to write. */
    private static final Pattern INHERITED =
            Pattern.compile(
                    "-XX:(Tier|CompileCommand|AOTCache=|\\+UnlockDiagnostic|-AOTAdapterCaching).*"
                            + "|-D(java\\.library\\.path|java\\.io\\.tmpdir|holdfast\\.|logback\\.|org\\.slf4j\\.).*");

    private OwnJvm() {}

    /** The command line. The process needs the agent's working folder, and ends with exit code 3 when its heap is full. */
    public static List<String> command(Class<?> main, long heapBytes) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home", ""), "bin", "java").toString());
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(INHERITED.asMatchPredicate())
                .forEach(command::add);
        command.addAll(
                List.of(
                        "-Xmx" + (heapBytes >> 20) + "m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:+UseSerialGC",
                        "-XX:-UsePerfData",
                        "-Xlog:disable", // its standard output is read
                        "-XX:+DisplayVMOutputToStderr",
                        "--enable-native-access=ALL-UNNAMED",
                        "--sun-misc-unsafe-memory-access=allow",
                        "-D" + MethodHost.AGENT_PID + "=" + ProcessHandle.current().pid(),
                        "-cp",
                        System.getProperty("java.class.path", ""),
                        main.getName()));
        return command;
    }
}
