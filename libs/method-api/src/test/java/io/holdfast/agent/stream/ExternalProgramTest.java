package io.holdfast.agent.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.common.Waits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ExternalProgramTest {
    @TempDir
    Path dir;

    private final List<String> log = new CopyOnWriteArrayList<>();
    private final JobMonitor monitor = new JobMonitor((_, who, what) -> log.add(who + ": " + what));

    private ExternalProgram shell(String script) {
        return ExternalProgram.of("sh", "-c", script).inFolder(dir);
    }

    @Test
    void itHasNothingOfTheAgentsEnvironment() throws IOException {
        assertThat(ExternalProgram.of("env")
                        .withEnv("A", "b")
                        .runForText(monitor, "")
                        .lines())
                .containsExactlyInAnyOrder(
                        "A=b", "LANG=C.UTF-8", "TZ=UTC", "PATH=" + ExternalProgram.DEFAULT_SEARCH_PATH);
    }

    /** That of RHEL 7 knows neither names nor {@code --init-groups}. */
    @Test
    void setprivGetsOnlyNumbers() throws IOException {
        Files.createSymbolicLink(dir.resolve("setpriv"), Path.of("/bin/echo"));

        assertThat(shell("true")
                        .withEnv("PATH", dir + ":" + ExternalProgram.DEFAULT_SEARCH_PATH)
                        .runAs("nobody")
                        .runForText(monitor, ""))
                .matches("--reuid=\\d+ --regid=\\d+ --groups=[\\d,]+ -- .*");
    }

    @Test
    void whatAFailingProgramHasWrittenHasNoEnd() {
        assertThatThrownBy(() -> shell("echo half; seq 5000 >&2; echo disk gone >&2; exit 3")
                        .runForText(monitor, ""))
                .hasMessage("sh failed with exit code 3: 4999 5000 disk gone");
        assertThat(log).hasSize(100).startsWith("sh: 1");
        assertThatThrownBy(() -> ExternalProgram.of("no-such").runForText(monitor, ""))
                .hasMessageContaining("not installed");
    }

    @Test
    void aBrokenInputIsNeverTakenForAWholeOne() {
        InputStream broken =
                new SequenceInputStream(new ByteArrayInputStream(new byte[1 << 20]), new BlockInputStream() {
                    @Override
                    protected byte[] nextBlock() throws IOException {
                        throw new IOException("storage lost");
                    }
                });
        assertThatThrownBy(() -> shell("cat | (cat > half; mv half whole)").run(monitor, broken))
                .hasMessage("storage lost");
        assertThat(dir.resolve("whole")).doesNotExist();
    }

    @Test
    void aProgramThatLeavesItsInputUnreadHasFailed() throws IOException {
        assertThatThrownBy(() -> shell("true").run(monitor, new ByteArrayInputStream(new byte[1 << 20])))
                .hasMessageContaining("before reading all");
        shell("true").mayStopReading().run(monitor, new ByteArrayInputStream(new byte[1 << 20]));
    }

    @Test
    void aSilentProgramIsEnded() {
        assertThatThrownBy(
                        () -> shell("sleep 600").silentFor(Duration.ofMillis(1)).runForText(monitor, ""))
                .hasMessageContaining("wrote nothing for");
    }

    @Test
    void aCancelledJobEndsAllThatItsProgramHasStarted() throws Exception {
        try (RunningProgram running = shell("sleep 600 & printf %9d $!; wait").start(monitor)) {
            long child = Long.parseLong(new String(running.stdout().readNBytes(9), StandardCharsets.UTF_8).strip());
            ProcessHandle sleeper = ProcessHandle.of(child).orElseThrow();
            monitor.cancel();
            assertThatThrownBy(running::finish).isInstanceOf(CancellationException.class);
            Waits.await().until(() -> sleeper.info().command().isEmpty());
        }
    }
}
