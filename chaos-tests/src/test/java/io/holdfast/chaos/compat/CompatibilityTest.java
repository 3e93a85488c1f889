package io.holdfast.chaos.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Programs written against a release keep working: see docs/compatibility.md. */
class CompatibilityTest {
    private static final Path RECORDS = Path.of("src/test/compat");

    private static ReleaseRecord current;

    @BeforeAll
    static void describeThisBuild(@TempDir Path scratch) throws Exception {
        Checkout checkout = new Checkout(Path.of(System.getProperty("holdfast.home", "..")));
        current = ReleaseRecord.of(checkout, scratch);
        String release = System.getProperty("holdfast.record");
        if (release != null) {
            current.write(checkout, RECORDS.resolve(release));
        }
    }

    static List<Path> releases() throws IOException {
        try (Stream<Path> folders = Files.list(RECORDS)) {
            return folders.sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void commandsFlagsAndExitCodesAreKept(Path release) throws IOException {
        assertKept(release, ReleaseRecord.read(release).commandBreaks(current));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void jsonOutputIsKept(Path release) throws IOException {
        assertKept(release, ReleaseRecord.read(release).outputBreaks(current));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void restRoutesAreKept(Path release) throws IOException {
        assertKept(release, ReleaseRecord.read(release).routeBreaks(current));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void metricsAndConfigurationKeysAreKept(Path release) throws IOException {
        assertKept(release, ReleaseRecord.read(release).nameBreaks(current));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void publicClassesAreKept(Path release, @TempDir Path scratch) throws IOException {
        assertKept(release, PublicClasses.breaks(release.resolve(ReleaseRecord.CLASSES), scratch));
    }

    /** Agents do not load the package of 0.2. */
    @Test
    void aReleasedFilesPackageStillLinks() throws IOException {
        for (Path release : releases()) {
            if (!release.endsWith("0.2")) {
                List<String> links = Files.readAllLines(release.resolve(FilesPackageLinks.FILE));
                assertKept(release, FilesPackageLinks.breaks(links));
            }
        }
    }

    @Test
    void onlyAMissingLinkIsReported() throws IOException {
        Set<String> links = FilesPackageLinks.of(new Checkout(Path.of("..")));
        String missing = "io.holdfast.chunk.ChunkSealer renamed ()V";
        links.add(missing);
        assertThat(links).hasSizeGreaterThan(100);
        assertThat(FilesPackageLinks.breaks(links)).containsExactly(missing);
    }

    /** Output that cannot be traced would be recorded as nothing, and never be checked. */
    @Test
    void theOutputOfEveryCommandIsTraced() {
        assertThat(
                        current.json().get("outputs").properties().stream()
                                .filter(command ->
                                        command.getValue()
                                                .valueStream()
                                                .allMatch(form ->
                                                        form.toString().matches("\\[?\"any\"]?")))
                                .map(Map.Entry::getKey))
                .as("commands whose --json prints neither a record nor a map with literal keys")
                .isSubsetOf(
                        "holdfast audit export",
                        "holdfast rehearse list",
                        "holdfast rehearse show");
    }

    private static void assertKept(Path release, List<String> breaks) {
        if (!breaks.isEmpty()) {
            fail(
                    "This breaks programs written against %s. Add, and keep what was released (docs/compatibility.md):\n  %s"
                            .formatted(release.getFileName(), String.join("\n  ", breaks)));
        }
    }
}
