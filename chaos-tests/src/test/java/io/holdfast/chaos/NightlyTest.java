package io.holdfast.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The verdicts of {@code ops/nightly}, in a checkout whose two checks run what {@code $a} and {@code $b} say. */
class NightlyTest {
    @TempDir Path checkout;
    @TempDir Path outside;

    @BeforeEach
    void makeCheckout() throws Exception {
        run(
                0,
                """
                mkdir -p ops/frozen; cp "$SOURCES/ops/nightly" ops; echo target >.gitignore
                printf 'frozen-a 1 1 always\\nfrozen-b 900 1 docs\\n' >ops/checks.txt
                printf '#!/bin/bash\\necho $1 >>target/begun; eval "${!1}"\\n' >ops/frozen/check; chmod +x ops/frozen/check
                git init -q; git add .; git -c user.name=test -c user.email=test@example.org commit -qm first
                """);
    }

    @Test
    void onlyARunOfAllItsChecksIsGreen() throws Exception {
        assertThat(run(0, "ops/nightly")).contains("GREEN: 2 of 2 checks");
        assertThat(run(1, "b=false ops/nightly")).contains("FAILED: frozen-b; 1 of 2 checks");
        assertThat(run(1, "b='exit 77' ops/nightly"))
                .contains("INCOMPLETE: 1 of 2 checks")
                .doesNotContain("GREEN");
        assertThat(run(1, "MINUTES=1 ops/nightly")).contains("INCOMPLETE: 1 of 2 checks");
        assertThat(run(0, "MINUTES=1 ops/nightly --ci"))
                .contains("INCOMPLETE: 1 of 2 checks")
                .doesNotContain("GREEN");
    }

    @Test
    void chaosRunsAndDrillsRunAlone() throws Exception {
        run(
                0,
                """
                printf 'chaos-pool 1 1 docs\\ndrill-short 1 1 docs\\n' >>ops/checks.txt
                printf '#!/bin/sh\\necho begin >>target/begun; sleep 1; echo end >>target/begun\\n' >ops/chaos; chmod +x ops/chaos
                ln -s chaos ops/unshare; PATH=$PWD/ops:$PATH ops/nightly
                """);

        assertThat(Files.readAllLines(checkout.resolve("target/begun")))
                .startsWith("begin", "end", "begin", "end")
                .contains("a", "b");
    }

    @Test
    void anInterruptedRunResumes() throws Exception {
        interruptAfter("true");

        assertThat(run(0, "ops/nightly")).contains("resuming", "GREEN: 2 of 2 checks");
        assertThat(Files.readAllLines(checkout.resolve("target/begun")))
                .containsExactlyInAnyOrder("a", "b", "b");
    }

    @Test
    void aResumedRunKeepsItsFailures() throws Exception {
        interruptAfter("false");

        assertThat(run(1, "ops/nightly")).contains("FAILED: frozen-a");
    }

    @Test
    void aChangedCheckoutStartsAnew() throws Exception {
        interruptAfter("true");

        assertThat(run(1, "touch new; a=false ops/nightly")).doesNotContain("resuming");
    }

    /** Ends a run when its first check has a verdict and its second one runs. */
    private void interruptAfter(String first) throws Exception {
        Process nightly =
                start("a=" + first + " b='touch target/runs; exec sleep 300' exec ops/nightly");
        try {
            Waits.await()
                    .until(() ->
                            Files.exists(checkout.resolve("target/runs"))
                                    && Files.exists(
                                            checkout.resolve("target/nightly/frozen-a/why")));
            assertThat(run(2, "ops/nightly")).contains("Another ops/nightly runs");
        } finally {
            nightly.destroy();
        }
        assertThat(nightly.waitFor()).isEqualTo(130);
    }

    private String run(int exit, String script) throws Exception {
        int code = start(script).waitFor();
        String output = Files.readString(outside.resolve("output"));
        assertThat(code).as(output).isEqualTo(exit);
        return output;
    }

    private Process start(String script) throws IOException {
        Files.deleteIfExists(outside.resolve("output"));
        ProcessBuilder bash =
                new ProcessBuilder("bash", "-ec", script)
                        .directory(checkout.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(outside.resolve("output").toFile());
        bash.environment().keySet().removeIf(name -> !name.equals("PATH"));
        bash.environment().put("SOURCES", System.getProperty("holdfast.sources"));
        return bash.start();
    }
}
