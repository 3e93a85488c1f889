package io.holdfast.chaos.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** This build runs beside {@link Release#OLDEST_PEER} during a rolling upgrade: see docs/dev/compatibility.md. */
class CompatibilityTest {
    private static final Path BASELINES = Path.of("src/test/compat");
    private static final Path PEER = BASELINES.resolve(Release.OLDEST_PEER.toString());
    private static final String ROUTES = "routes.json";
    private static final Checkout CHECKOUT = new Checkout(Path.of(System.getProperty("holdfast.home", "..")));

    @BeforeAll
    static void recordIfAsked() throws Exception {
        if (Boolean.getBoolean("holdfast.record")) {
            Path folder = Files.createDirectory(BASELINES.resolve(Release.CURRENT.toString()));
            Files.writeString(folder.resolve(ROUTES), describeApi().toPrettyString() + "\n");
            Files.write(folder.resolve(FilesPackageLinks.FILE), FilesPackageLinks.of(CHECKOUT));
        }
    }

    /** Returns the REST {@code routes} of this build, and the {@code types} that they name. */
    private static JsonNode describeApi() {
        Schemas schemas = new Schemas();
        ObjectNode api = Schemas.JSON.createObjectNode();
        api.set("routes", RestRoutes.describe(schemas));
        api.set("types", schemas.types());
        return api;
    }

    /** Nodes forward calls to each other over REST. */
    @Test
    void restRoutesAreKept() throws Exception {
        JsonNode was = Schemas.JSON.readTree(PEER.resolve(ROUTES).toFile());
        JsonNode now = describeApi();
        var types = new SchemaDiff.Types(was.get("types"), now.get("types"));
        assertThat(RestRoutes.breaks(was.get("routes"), now.get("routes"), types))
                .as("what a node of %s would miss", Release.OLDEST_PEER)
                .isEmpty();
    }

    @Test
    void theReleasedFilesPackageStillLinks() throws IOException {
        assertThat(FilesPackageLinks.breaks(Files.readAllLines(PEER.resolve(FilesPackageLinks.FILE))))
                .as("what the files package of %s would miss", Release.OLDEST_PEER)
                .isEmpty();
    }

    @Test
    void onlyAMissingLinkIsReported() throws IOException {
        Set<String> links = FilesPackageLinks.of(CHECKOUT);
        String missing = "io.holdfast.chunk.ChunkSealer renamed ()V";
        links.add(missing);
        assertThat(links).hasSizeGreaterThan(100);
        assertThat(FilesPackageLinks.breaks(links)).containsExactly(missing);
    }
}
