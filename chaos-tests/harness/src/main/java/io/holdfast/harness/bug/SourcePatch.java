package io.holdfast.harness.bug;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/**
 * A replacement in a copy of one of the product's source files.
 *
 * @param file below the module's {@code src/main/java/io/holdfast}
 */
record SourcePatch(String module, String file, String original, String replacement) {
    /** Compiles the patched files into a jar for {@code -javaagent}. */
    static Path compile(List<SourcePatch> patches, Path folder) throws IOException {
        Path sources = Files.createDirectories(folder.resolve("patched-sources"));
        Path classes = Files.createDirectories(folder.resolve("patched-classes"));
        List<String> arguments = new ArrayList<>(List.of(
                "-proc:none",
                "-cp",
                System.getProperty("java.class.path"),
                "-parameters",
                "-nowarn",
                "-d",
                classes.toString()));
        for (SourcePatch patch : patches) {
            arguments.add(patch.applyToCopyIn(sources).toString());
        }
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        if (ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments.toArray(String[]::new)) != 0) {
            throw new IOException("The planted bug does not compile: " + errors.toString(StandardCharsets.UTF_8));
        }
        return agentJar(classes, folder.resolve("planted-bug.jar"));
    }

    private Path applyToCopyIn(Path folder) throws IOException {
        Path path = Path.of(System.getProperty("holdfast.sources"), module, "src/main/java/io/holdfast", file);
        Path copy = folder.resolve(path.getFileName());
        String source = Files.readString(Files.exists(copy) ? copy : path);
        if (!source.contains(original)) {
            throw new IOException(
                    "The planted bug no longer fits %s, which lacks: %s Update PlantedBug.".formatted(path, original));
        }
        return Files.writeString(copy, source.replace(original, replacement));
    }

    private static Path agentJar(Path classes, Path jar) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().putValue("Manifest-Version", "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", PlantedBugAgent.class.getName());
        String agent = PlantedBugAgent.class.getName().replace('.', '/') + ".class";
        try (var out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                var agentBytes = Objects.requireNonNull(PlantedBugAgent.class.getResourceAsStream("/" + agent));
                Stream<Path> files = Files.walk(classes)) {
            out.putNextEntry(new JarEntry(agent));
            agentBytes.transferTo(out);
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                out.putNextEntry(new JarEntry(PlantedBugAgent.FOLDER + classes.relativize(file)));
                Files.copy(file, out);
            }
        }
        return jar;
    }
}
