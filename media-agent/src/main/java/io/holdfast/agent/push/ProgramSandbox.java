package io.holdfast.agent.push;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The restrictions on one run of a package's program. {@link #wrap} returns the sandboxed command line, and {@link SandboxMain}
 * has the kernel enforce the restrictions.
 *
 * @param readablePaths absolute paths below which the program may read and execute; missing ones are ignored
 * @param writablePaths paths below which it may also write
 * @param location the job's source or target, which must not pass through a symlink; empty for none
 * @param locationWritable true for a restore
 * @param canSetOwners whether it may set modes and owners
 */
record ProgramSandbox(
        List<String> readablePaths,
        List<String> writablePaths,
        String location,
        boolean locationWritable,
        boolean canSetOwners,
        boolean networkAllowed,
        long memoryBytes,
        int maxOpenFiles,
        List<String> command) {

    /** Returns a manifest's command with the executable resolved to an absolute path. */
    static List<String> resolveCommand(Path folder, List<String> words) {
        List<String> command = new ArrayList<>(words);
        command.set(
                0,
                words.getFirst().equals(PackageManifest.JAVA_COMMAND)
                        ? javaHome() + "/bin/java"
                        : folder.resolve(words.getFirst()).toString());
        return command;
    }

    static String javaHome() {
        return System.getProperty("java.home", "");
    }

    /**
     * Returns the command of a small JVM that confines itself and then execs the program. Confining an agent thread instead
     * would spread the restrictions to other threads.
     */
    List<String> wrap() {
        Json json = Json.object()
                .put("read", Json.strings(readablePaths))
                .put("write", Json.strings(writablePaths))
                .put("location", location)
                .put("restores", locationWritable)
                .put("owners", canSetOwners)
                .put("network", networkAllowed)
                .put("memoryBytes", memoryBytes)
                .put("files", maxOpenFiles)
                .put("command", Json.strings(command))
                .build();
        return List.of(
                javaHome() + "/bin/java",
                "-Xmx16m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-Xlog:disable", // its standard output is the stream
                "-XX:+DisplayVMOutputToStderr",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                Stream.of(SandboxMain.class, Json.class, JsonFactory.class)
                        .map(ProgramSandbox::classPathEntry)
                        .distinct()
                        .collect(Collectors.joining(File.pathSeparator)),
                SandboxMain.class.getName(),
                // Base64 keeps the argument intact in any locale.
                Base64.getEncoder().encodeToString(json.print().getBytes(UTF_8)));
    }

    /** Returns the jar or folder that contains a class. Avoids the code source, which a class from an AOT cache may lack. */
    static String classPathEntry(Class<?> type) {
        String file = "/" + type.getName().replace('.', '/') + ".class";
        String url = Objects.requireNonNull(type.getResource(file)).toString();
        String root = url.substring(0, url.length() - file.length());
        return Path.of(URI.create(root.replaceFirst("^jar:(.*)!$", "$1"))).toString();
    }

    /** Parses the last argument of the command returned by {@link #wrap}. */
    static ProgramSandbox parse(String encoded) {
        JsonView json = Json.parse(new String(Base64.getDecoder().decode(encoded), UTF_8))
                .view();
        return new ProgramSandbox(
                stringList(json, "read"),
                stringList(json, "write"),
                json.string("location"),
                json.bool("restores"),
                json.bool("owners"),
                json.bool("network"),
                json.longValue("memoryBytes"),
                json.intValue("files"),
                stringList(json, "command"));
    }

    private static List<String> stringList(JsonView json, String key) {
        return json.list(key).stream().map(JsonView::string).toList();
    }
}
