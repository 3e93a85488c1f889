package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code ops/packaging/stamp} in checkouts of its own. */
class BuildInfoTest {
    private static final String COMMIT_ALL = """
            git init -q . && git add -A
            GIT_COMMITTER_DATE=2026-03-04T07:06:07+02:00 git -c user.name=t -c user.email=t@example.org commit -qm first
            """;

    @TempDir
    Path temp;

    private String shell(String script) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script).directory(temp.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
        builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
        builder.environment().put("SOURCES", System.getProperty("holdfast.sources"));
        Process process = builder.redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(said).isZero();
        return said.strip();
    }

    private void copyScript() throws Exception {
        shell("install -Dt checkout/ops/packaging \"$SOURCES/ops/packaging/stamp\"");
    }

    private BuildInfo stamp() throws Exception {
        shell("checkout/ops/packaging/stamp build.options");
        Properties properties = new Properties();
        for (String option : Files.readAllLines(temp.resolve("build.options"))) {
            String[] parts = option.substring("-D".length()).split("=", 2);
            properties.setProperty(parts[0], parts[1]);
        }
        return BuildInfo.of(properties);
    }

    @Test
    void theStampFollowsTheCheckout() throws Exception {
        copyScript();
        shell("cd checkout\n" + COMMIT_ALL);
        assertThat(stamp().lines())
                .startsWith(
                        "Commit:      " + shell("git -C checkout rev-parse HEAD"),
                        "Modified:    no",
                        "Commit time: 2026-03-04T05:06:07Z");

        shell("touch checkout/New.java");
        assertThat(stamp().modified()).isEqualTo("yes");

        shell("rm -rf checkout/.git");
        assertThat(stamp().commit()).isEqualTo("unknown");
    }

    @Test
    void sourcesInsideAnotherRepositoryAreUnknown() throws Exception {
        copyScript();
        shell(COMMIT_ALL);
        assertThat(stamp().lines()).startsWith("Commit:      unknown", "Modified:    unknown", "Commit time: unknown");
    }

    @Test
    void theRuntimeIsNamed() {
        assertThat(BuildInfo.current().java()).startsWith(Runtime.version().toString());
        assertThat(BuildInfo.current().platform()).endsWith(System.getProperty("os.arch"));
    }
}
