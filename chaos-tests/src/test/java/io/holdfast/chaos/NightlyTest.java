package io.holdfast.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The verdicts of {@code ops/nightly}, in a checkout whose two checks run what {@code $a} and {@code $b} say. */
@Tag("slow")
@Tag("gate")
class NightlyTest {
    @TempDir
    Path checkout;

    @TempDir
    Path outside;

    @BeforeEach
    void makeCheckout() throws Exception {
        run(0, """
                mkdir -p ops/frozen; cp "$SOURCES/ops/nightly" ops; echo target >.gitignore
                printf 'frozen-a 1 gate build\\nfrozen-b 900 release shared\\n' >ops/checks.txt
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
    }

    @Test
    void eachSetRunsWhole() throws Exception {
        run(0, "echo 'frozen-c 90000 gate light' >>ops/checks.txt");

        assertThat(run(0, "b=false ops/nightly --gate")).contains("GREEN: 2 of 2 checks");
        assertThat(run(1, "c='exit 77' ops/nightly --gate")).contains("INCOMPLETE: 1 of 2 checks");
        assertThat(run(1, "b=false ops/nightly --release")).contains("FAILED: frozen-b; 0 of 1 checks");
    }

    @Test
    void chaosRunsAndDrillsRunAlone() throws Exception {
        run(0, """
                printf 'chaos-pool 1 release alone\\ndrill-short 1 gate alone\\n' >>ops/checks.txt
                printf '#!/bin/sh\\necho begin >>target/begun; sleep 1; echo end >>target/begun\\n' >ops/chaos; chmod +x ops/chaos
                ln -s chaos ops/unshare; PATH=$PWD/ops:$PATH ops/nightly
                """);

        assertThat(Files.readAllLines(checkout.resolve("target/begun")))
                .containsExactly("a", "begin", "end", "begin", "end", "b");
    }

    @Test
    void anInterruptedRunResumes() throws Exception {
        interruptAfter("true");

        assertThat(run(0, "ops/nightly")).contains("resuming", "GREEN: 2 of 2 checks");
        assertThat(Files.readAllLines(checkout.resolve("target/begun"))).containsExactlyInAnyOrder("a", "b", "b");
    }

    @Test
    void aResumedRunKeepsItsFailures() throws Exception {
        interruptAfter("false");

        assertThat(run(1, "ops/nightly")).contains("FAILED: frozen-a");
    }

    @Test
    void aChangedCheckoutStartsAnew() throws Exception {
        interruptAfter("true");

        assertThat(run(1, "touch ops/new; a=false ops/nightly")).doesNotContain("resuming");
    }

    @Test
    void aCheckDuringWhichTheCheckoutChangedIsNotGreen() throws Exception {
        assertThat(run(0, "ops/nightly | tee nightly.log")).contains("GREEN");
        assertThat(run(1, "a='touch ops/new' ops/nightly frozen-a"))
                .contains("the checkout changed during the run: frozen-a", "INCOMPLETE: 0 of 1");
    }

    @Test
    void badInputIsRefusedAndKeepsAnInterruptedRun() throws Exception {
        interruptAfter("true");

        for (String command : List.of(
                "ops/nightly dcos",
                "ops/nightly SitseIT",
                "ops/nightly frozen-c",
                "ops/nightly chaos-polo",
                "ops/nightly drill-p9",
                "ops/nightly frozen-a --gate",
                "ops/nightly --gate frozen-b",
                "ops/nightly --gaet")) {
            run(2, command);
        }

        assertThat(run(0, "ops/nightly")).contains("resuming");
    }

    @Test
    void aSignalFromTheTerminalEndsTheChecks() throws Exception {
        for (String signal : List.of("INT", "HUP")) {
            Process nightly = startUntilSecondCheck("true");
            ProcessHandle check = secondCheck();

            run(0, "kill -" + signal + " -" + nightly.pid());

            nightly.waitFor();
            assertThat(check.isAlive()).as(signal).isFalse();
        }
    }

    @Test
    void aCheckThatOutlivesItsRunKeepsTheLock() throws Exception {
        Process nightly = startUntilSecondCheck("true");
        try {
            run(0, "kill -KILL -" + nightly.pid());
            nightly.waitFor();

            assertThat(run(2, "ops/nightly")).contains("Another ops/nightly runs");
        } finally {
            secondCheck().destroy();
        }
    }

    private void interruptAfter(String first) throws Exception {
        Process nightly = startUntilSecondCheck(first);
        try {
            assertThat(run(2, "ops/nightly")).contains("Another ops/nightly runs");
        } finally {
            nightly.destroy();
        }
        assertThat(nightly.waitFor()).isEqualTo(130);
    }

    /** Starts a run in its own process group, and returns when its first check has a verdict and its second one runs. */
    private Process startUntilSecondCheck(String first) throws IOException {
        Path pid = checkout.resolve("target/pid");
        Files.deleteIfExists(pid);
        Process nightly = start(
                "a=" + first + " b='echo $$ >target/pid; exec sleep 300' exec setsid env --default-signal ops/nightly");
        try {
            Waits.await()
                    .until(() ->
                            pid.toFile().length() > 0 && Files.exists(checkout.resolve("target/nightly/frozen-a/why")));
        } catch (RuntimeException e) {
            nightly.destroy();
            throw e;
        }
        return nightly;
    }

    private ProcessHandle secondCheck() throws IOException {
        String pid = Files.readString(checkout.resolve("target/pid")).strip();
        return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }

    private String run(int exit, String script) throws Exception {
        int code = start(script).waitFor();
        String output = Files.readString(outside.resolve("output"));
        assertThat(code).as(output).isEqualTo(exit);
        return output;
    }

    private Process start(String script) throws IOException {
        Files.deleteIfExists(outside.resolve("output"));
        ProcessBuilder bash = new ProcessBuilder("bash", "-ec", script)
                .directory(checkout.toFile())
                .redirectErrorStream(true)
                .redirectOutput(outside.resolve("output").toFile());
        bash.environment().keySet().removeIf(name -> !name.equals("PATH"));
        bash.environment().put("SOURCES", System.getProperty("holdfast.sources"));
        return bash.start();
    }
}
