package io.holdfast.drill.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The JVM's AOT caches for this build (JEP 483, 514, 515): preloaded, linked classes and method profiles. They more than halve a
 * server's startup CPU time. A cache older than its jars is ignored. {@code ./holdfast} uses the same files by the same rule.
 *
 * @param home the checkout, built
 */
public record AotCaches(Path home) {
    /** The programs that have an AOT cache. */
    public enum Program {
        SERVER,
        AGENT;

        private String cacheFileName() {
            return lowerCase() + "-" + System.getProperty("java.runtime.version") + ".aot";
        }

        private String lowerCase() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns the caches of the checkout in the property {@code holdfast.home}; empty if it is not built. */
    public static Optional<AotCaches> ofCurrentCheckout() {
        String home = System.getProperty("holdfast.home", "");
        if (home.isBlank()) {
            return Optional.empty();
        }
        AotCaches here = new AotCaches(Path.of(home));
        return Files.isRegularFile(here.nodeJar())
                        && Files.isRegularFile(here.agentJar())
                        && Files.isDirectory(here.libFolder())
                ? Optional.of(here)
                : Optional.empty();
    }

    /** The class path of a server, as {@code ./holdfast} writes it. */
    String serverClassPath() {
        return String.join(":", serverJars().stream().map(Path::toString).toList());
    }

    Path agentJar() {
        return home.resolve("media-agent/target/holdfast-agent.jar");
    }

    /** Returns the path of a program's cache, which may not exist. */
    Path cacheFile(Program program) {
        return cacheFolder().resolve(program.cacheFileName());
    }

    /** Returns a program's JVM options: its file in {@code ops/jvm}, and its cache if that is up to date. */
    List<String> jvmOptions(Program program) {
        String file = "@" + home.resolve("ops/jvm").resolve(program.lowerCase() + ".options");
        try {
            return isFresh(program) ? List.of(file, "-XX:AOTCache=" + cacheFile(program)) : List.of(file);
        } catch (IOException e) {
            return List.of(file); // the cache is optional
        }
    }

    /** Whether the cache is newer than all of the program's jars. */
    boolean isFresh(Program program) throws IOException {
        Path cache = cacheFile(program);
        if (!Files.isRegularFile(cache)) {
            return false;
        }
        for (Path jar : program == Program.SERVER ? serverJars() : List.of(agentJar())) {
            if (Files.getLastModifiedTime(jar).compareTo(Files.getLastModifiedTime(cache)) >= 0) {
                return false;
            }
        }
        return true;
    }

    Path cacheFolder() {
        return home.resolve("cluster-node/target/dist/aot");
    }

    private List<Path> serverJars() {
        try (Stream<Path> files = Files.list(libFolder())) {
            return Stream.concat(
                            Stream.of(nodeJar()),
                            files.filter(file -> file.toString().endsWith(".jar"))
                                    .sorted())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path nodeJar() {
        return home.resolve("cluster-node/target/cluster-node.jar");
    }

    private Path libFolder() {
        return home.resolve("cluster-node/target/dist/lib");
    }
}
