package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.common.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("gate")
class BackupHooksTest {
    private static final Duration LONG = Duration.ofMinutes(2);

    @TempDir
    Path dir;

    private Path folder;
    private final List<String> log = new CopyOnWriteArrayList<>();
    private final JobMonitor monitor = new JobMonitor((level, who, what) -> log.add(who + ": " + what));

    @BeforeEach
    void makeFolder() throws IOException {
        folder = Files.createDirectory(dir.resolve("hooks"));
    }

    private void program(String name, String mode, String... lines) throws IOException {
        Path file = folder.resolve(name);
        Files.writeString(file, "#!/bin/sh\n" + String.join("\n", lines) + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
    }

    private void run(String name, Duration limit) throws IOException {
        new HookRunner(folder).run(name, limit, Map.of("HOLDFAST_LEVEL", "full"), monitor, true);
    }

    @Test
    void itKnowsTheJobAndItsWordsAreInTheLog() throws Exception {
        program("freeze", "rwxr-xr-x", "echo level $HOLDFAST_LEVEL", "echo done >&2");
        run("freeze", LONG);
        assertThat(log).containsExactly("freeze: level full", "freeze: done");
    }

    @Test
    void aFailureSaysWhatItSaidLast() throws Exception {
        program("freeze", "rwxr-xr-x", "echo no such database", "exit 3");
        assertThatThrownBy(() -> run("freeze", LONG))
                .hasMessage("Program freeze failed with exit code 3: no such database");
    }

    @Test
    void whatTakesTooLongIsEndedWithAllThatItStarted() throws Exception {
        program("freeze", "rwxr-xr-x", "sleep 600 & echo $! > child", "wait");
        assertThatThrownBy(() -> run("freeze", Duration.ofSeconds(2))).hasMessageContaining("more than 2 s");
        long child = Long.parseLong(Files.readString(folder.resolve("child")).trim());
        Waits.await(Duration.ofSeconds(5))
                .until(() ->
                        ProcessHandle.of(child).filter(ProcessHandle::isAlive).isEmpty());
    }

    @Test
    void aCancelledJobEndsItsProgram() throws Exception {
        program("freeze", "rwxr-xr-x", "sleep 600");
        monitor.cancel();
        assertThatThrownBy(() -> run("freeze", LONG)).isInstanceOf(CancellationException.class);
    }

    /** A stolen server may order anything. */
    @Test
    void noNameLeadsElsewhere() {
        for (String name : new String[] {"../../../../bin/true", "/bin/true", "", ".", "a/b"}) {
            assertThatThrownBy(() -> run(name, LONG)).as(name).hasMessageContaining("not a path");
        }
    }

    /** Else any user of the client could have the agent, which is root, run what he likes. */
    @Test
    void whatOthersMayChangeIsNotRun() throws Exception {
        program("open", "rwxrwxr-x", "echo ran");
        assertThatThrownBy(() -> run("open", LONG)).hasMessageContaining("chmod go-w");
        program("none", "rw-r--r--", "echo ran");
        assertThatThrownBy(() -> run("none", LONG)).hasMessageContaining("chmod +x");
        assertThatThrownBy(() -> run("missing", LONG)).hasMessageContaining("no program missing");
        program("good", "rwxr-xr-x", "echo ran");
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxrwxrwx"));
        assertThatThrownBy(() -> run("good", LONG)).hasMessageContaining("chmod go-w " + folder);
        assertThat(log).isEmpty();
    }

    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aServiceThatItStartsMayGoOnWriting() throws Exception {
        program(
                "start",
                "rwxr-xr-x",
                "mkfifo go result",
                "(read x <go; seq 200000; echo $? >result) &",
                "echo started");
        run("start", LONG);
        Files.writeString(folder.resolve("go"), "\n");
        try (var result = Files.newBufferedReader(folder.resolve("result"))) {
            assertThat(result.readLine()).isEqualTo("0");
        }
        assertThat(log).containsExactly("start: started");
    }

    @Test
    void windowsLineEndsAreNamed() throws Exception {
        program("freeze", "rwxr-xr-x");
        for (String first : List.of("#!/bin/sh", "#!/usr/bin/env sh")) {
            Files.writeString(folder.resolve("freeze"), first + "\r\necho fine\r\n");
            assertThatThrownBy(() -> run("freeze", LONG)).hasMessageContaining("CRLF");
        }
    }
}
