package io.holdfast.drill.process;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The command lines and file locations of a cluster's programs. From the jars of the build where
 * there is one, with its {@link AotCaches}; else with the class path of this JVM.
 */
public final class ProgramCommandLines {
    private final Path clusterFolder;
    private final String javaExecutable;
    private final String classPath;
    private final Optional<AotCaches> aotCaches;

    /** @param clusterFolder the folder that {@code init} created */
    public ProgramCommandLines(Path clusterFolder) {
        this.clusterFolder = clusterFolder;
        this.javaExecutable =
                Path.of(System.getProperty("java.home"), "bin", "java").toString();
        this.aotCaches = AotCaches.ofCurrentCheckout();
        this.classPath = System.getProperty("java.class.path");
    }

    public Path clusterFolder() {
        return clusterFolder;
    }

    /** Returns the command line of a server. */
    public List<String> server(String node, String... jvmOptions) {
        List<String> command = javaCommand(AotCaches.Program.SERVER);
        command.addAll(List.of(jvmOptions));
        command.addAll(List.of(
                "-cp",
                aotCaches.map(AotCaches::serverClassPath).orElse(classPath),
                "io.holdfast.node.cli.HoldfastCommand",
                "server",
                "--config",
                serverConfig(node).toString()));
        return command;
    }

    /** The command line of a media agent. */
    public List<String> agent(String name) {
        List<String> command = javaCommand(AotCaches.Program.AGENT);
        if (aotCaches.isPresent()) {
            command.addAll(List.of("-jar", aotCaches.get().agentJar().toString()));
        } else {
            command.addAll(List.of("-cp", classPath, "io.holdfast.agent.AgentMain"));
        }
        command.addAll(List.of("--config", agentConfig(name).toString()));
        return command;
    }

    /** Returns the command line of a portal. It uses the {@code holdfast} script, which locates the portal's jar. */
    List<String> portal(Path config, String options) {
        return List.of(
                "env",
                "HOLDFAST_NO_BUILD=1",
                "JAVA_HOME=" + System.getProperty("java.home"),
                "HOLDFAST_JAVA_OPTS=" + options + " -Djava.io.tmpdir=" + clusterFolder,
                Path.of(System.getProperty("holdfast.home", ""), "holdfast")
                        .toAbsolutePath()
                        .toString(),
                "portal",
                "--config",
                config.toString());
    }

    /** Returns {@code java} with the JVM options of a program, as a list to add to. */
    public List<String> javaCommand(AotCaches.Program program) {
        List<String> command = new ArrayList<>(List.of(javaExecutable));
        command.addAll(aotCaches.map(caches -> caches.jvmOptions(program)).orElseGet(() -> fallbackOptions(program)));
        // Native libraries are unpacked into the temporary folder, and a killed process leaves them
        // behind.
        command.add("-Djava.io.tmpdir=" + clusterFolder);
        return command;
    }

    /** Returns the JVM options to use without a built checkout, with no more heap than the build's options allow. */
    private static List<String> fallbackOptions(AotCaches.Program program) {
        String heap = switch (program) {
            case SERVER -> "-Xmx512m";
            case AGENT -> "-Xmx256m";
        };
        return List.of(
                heap,
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-XX:+ExitOnOutOfMemoryError");
    }

    public Path serverConfig(String node) {
        return clusterFolder.resolve("nodes").resolve(node).resolve("node.yml");
    }

    public Path agentConfig(String name) {
        return clusterFolder.resolve("agents").resolve(name).resolve("agent.json");
    }

    /** The folder of everything that a node writes. */
    public Path dataFolder(String node) {
        return clusterFolder.resolve("nodes").resolve(node).resolve("data");
    }
}
