package io.holdfast.agent.push;

import static java.nio.charset.StandardCharsets.UTF_8;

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

/**
 * The restrictions on one run of a package's program. {@link #wrap} gives the command that runs it so; {@link SandboxMain} has the
 * kernel enforce it.
 *
 * @param read absolute paths below which it may read and run, where they exist
 * @param write those below which it may also write
 * @param location the job's own path, which must lead through no symlink; empty for none
 * @param restores whether it may write there
 * @param owners whether it may set modes and owners
 */
record ProgramSandbox(
        List<String> read,
        List<String> write,
        String location,
        boolean restores,
        boolean owners,
        boolean network,
        long memoryBytes,
        int files,
        List<String> command) {

    /** The words of a manifest's program, of which the first is made absolute. */
    static List<String> command(Path folder, List<String> words) {
        List<String> command = new ArrayList<>(words);
        command.set(
                0,
                words.getFirst().equals(PackageManifest.JAVA)
                        ? runtime() + "/bin/java"
                        : folder.resolve(words.getFirst()).toString());
        return command;
    }

    static String runtime() {
        return System.getProperty("java.home", "");
    }

    /** A small JVM that confines itself, and then becomes the program. A thread of the agent would pass that on to others. */
    List<String> wrap() {
        Json json =
                Json.object()
                        .put("read", Json.strings(read))
                        .put("write", Json.strings(write))
                        .put("location", location)
                        .put("restores", restores)
                        .put("owners", owners)
                        .put("network", network)
                        .put("memoryBytes", memoryBytes)
                        .put("files", files)
                        .put("command", Json.strings(command))
                        .build();
        return List.of(
                runtime() + "/bin/java",
                "-Xmx16m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-Xlog:disable", // its standard output is the stream
                "-XX:+DisplayVMOutputToStderr",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                place(SandboxMain.class) + File.pathSeparator + place(Json.class),
                SandboxMain.class.getName(),
                // In any locale, these are the bytes that arrive.
                Base64.getEncoder().encodeToString(json.print().getBytes(UTF_8)));
    }

    /** The jar or folder of a class of the agent. A class that came out of an AOT cache may not know its code source. */
    static String place(Class<?> type) {
        String file = "/" + type.getName().replace('.', '/') + ".class";
        String url = Objects.requireNonNull(type.getResource(file)).toString();
        String root = url.substring(0, url.length() - file.length());
        return Path.of(URI.create(root.replaceFirst("^jar:(.*)!$", "$1"))).toString();
    }

    /** Reads the last word of {@link #wrap}. */
    static ProgramSandbox parse(String word) {
        JsonView json = Json.parse(new String(Base64.getDecoder().decode(word), UTF_8)).view();
        return new ProgramSandbox(
                texts(json, "read"),
                texts(json, "write"),
                json.string("location"),
                json.bool("restores"),
                json.bool("owners"),
                json.bool("network"),
                json.longValue("memoryBytes"),
                json.intValue("files"),
                texts(json, "command"));
    }

    private static List<String> texts(JsonView json, String key) {
        return json.list(key).stream().map(JsonView::string).toList();
    }
}
