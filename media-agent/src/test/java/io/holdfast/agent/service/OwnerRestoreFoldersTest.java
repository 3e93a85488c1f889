package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.agent.files.FilesMethod;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.Parameters;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.memory.MemoryChunkStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an agent does around a data owner's copy. */
@Tag("slow")
class OwnerRestoreFoldersTest {
    @TempDir
    Path dir;

    private AgentFixture fixture;
    private Path tests;
    private JobOrder backup;
    private Outcome made;

    /** Restores as the method for files does, on a disk that then spoils a file; or that is full. */
    private final class Faulty implements Method {
        private final FilesMethod files = new FilesMethod("test", dir, 1, InstantSource.system());

        @Override
        public String name() {
            return "faulty";
        }

        @Override
        public String version() {
            return "1";
        }

        @Override
        public Parameters sourceParameters() {
            return files.sourceParameters();
        }

        @Override
        public Parameters targetParameters() {
            return new Parameters(List.of("full"), List.of("copy"));
        }

        @Override
        public Transfer source(Backup backup) {
            return files.source(backup);
        }

        @Override
        public Transfer target(Restore restore) {
            return (storage, monitor) -> {
                if (restore.output().has("full")) {
                    monitor.allowRoom(1 << 20, _ -> false);
                }
                Outcome.Builder outcome = files.target(restore).run(storage, monitor);
                Files.writeString(Path.of(restore.output().location(), "a"), "A");
                return outcome;
            };
        }
    }

    @BeforeEach
    void backUp() throws Exception {
        fixture = new AgentFixture(dir.resolve("cluster"), new MemoryChunkStore(UUID.randomUUID()), new Faulty());
        tests = Files.createDirectory(dir.resolve("tests"));
        Path source = Files.createDirectory(dir.resolve("source"));
        Files.writeString(source.resolve("a"), "a");
        Files.write(source.resolve("b"), TestTree.random(1, 2 << 20));
        backup = fixture.backupOrder(source, "full").build();
        made = fixture.run(backup).outcome;
    }

    @AfterEach
    void stop() throws Exception {
        fixture.close();
    }

    private AgentFixture.Run restore(String params, String folder) {
        Path target = tests.resolve(folder);
        return fixture.run(fixture.restoreOrder(backup, made, target)
                .setOutput(fixture.agentId("WRITE:" + params, target.toString()))
                .build());
    }

    private void program(String script) throws IOException {
        Path hooks = Files.createDirectories(
                dir.resolve("cluster/agent/hooks"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Files.setPosixFilePermissions(
                Files.writeString(hooks.resolve("box"), "#!/bin/sh\n" + script),
                PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void aTestRunsItsProgramAndGoesWithTheNextOneWhileCopiesAndStrangersStay() throws Exception {
        program("echo \"$HOLDFAST_STEP ${HOLDFAST_TARGET##*/} $(cat $HOLDFAST_TARGET/a 2>/dev/null)\" | tee -a "
                + dir.resolve("steps"));
        Files.createDirectory(tests.resolve("test-0"));
        assertThat(restore("copy:files", "copy-1").outcome.getState()).isEqualTo(Outcome.State.COMPLETED);
        AgentFixture.Run first = restore("copy:test,program:box", "test-1");
        assertThat(first.outcome.getState()).isEqualTo(Outcome.State.COMPLETED);
        assertThat(first.outcome.getAsideMillis()).isPositive();
        assertThat(first.logOf(LogLine.Level.INFO)).contains("box: start test-1 a");
        restore("copy:test", "test-2");
        assertThat(dir.resolve("steps")).hasContent("prepare test-1 \nstart test-1 a\nremove test-1 a");
        assertThat(tests.toFile().list()).containsExactlyInAnyOrder("test-0", "copy-1", "test-2");
        assertThat(restore("copy:test", "test-0").outcome.getMessage()).contains("needs a new folder");
    }

    @Test
    void aCopyGoesAfterAWeek() throws Exception {
        restore("copy:files", "copy-1");
        try (Stream<Path> notes = Files.list(dir.resolve("cluster/agent/copies"))) {
            Path note = notes.findFirst().orElseThrow();
            long made = AgentFixture.AHEAD
                            .instant()
                            .minus(OwnerRestoreFolders.RETENTION)
                            .toEpochMilli()
                    - 1;
            Files.writeString(note, Files.readString(note).replaceAll("(\"made\": ?\")\\d+", "$1" + made));
        }
        restore("copy:files", "copy-2");
        assertThat(tests.toFile().list()).containsExactly("copy-2");
    }

    @Test
    void aTestFailsWhereTheDiskHasOtherBytesOrItsProgramFails() throws Exception {
        AgentFixture.Run spoilt = restore("faulty,copy:test", "test-1");
        assertThat(spoilt.outcome.getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(spoilt.logOf(LogLine.Level.ERROR))
                .singleElement()
                .asString()
                .endsWith("test-1/a differs from the backup");
        program("[ $HOLDFAST_STEP != start ] || { echo no database; exit 3; }");
        assertThat(restore("copy:test,program:box", "test-2").outcome.getMessage())
                .isEqualTo("Program box failed with exit code 3: no database");
    }

    @Test
    void aCopyOfFoldersAloneLeavesTheLastInodes() throws Exception {
        assumeTrue(succeeds("mount", "-t", "tmpfs", "-o", "nr_inodes=500", "none", tests.toString()));
        try {
            assertThat(restore("copy:files", "fits").outcome.getState()).isEqualTo(Outcome.State.COMPLETED);
            for (int i = 0; i < 600; i++) {
                Files.createDirectories(dir.resolve("folders/" + i));
            }
            backup = fixture.backupOrder(dir.resolve("folders"), "full").build();
            made = fixture.run(backup).outcome;
            assertThat(restore("copy:files", "copy-1").outcome.getMessage()).contains("it would fill its disk");
            assertThat(tests.resolve("copy-1")).doesNotExist();
        } finally {
            assertThat(succeeds("umount", "--lazy", tests.toString())).isTrue();
        }
    }

    private static boolean succeeds(String... command) throws Exception {
        return new ProcessBuilder(command).start().waitFor() == 0;
    }

    @Test
    void aCopyThatWouldFillItsDiskFailsAndLeavesNothing() {
        assertThat(restore("faulty,full,copy:files", "copy-1").outcome.getMessage())
                .contains("it would fill its disk");
        assertThat(tests).isEmptyDirectory();
    }

    @Test
    void aDryRunFindsThatTheTestFolderIsMissing() {
        Path target = dir.resolve("missing/test-1");
        JobOrder.Builder order = fixture.restoreOrder(backup, made, target)
                .setOutput(fixture.agentId("WRITE:copy:test", target.toString()));
        order.getRestoreBuilder().setDryRun(true);
        Outcome outcome = fixture.run(order.build()).outcome;
        assertThat(outcome.getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(outcome.getMessage()).contains("The folder for copies", "does not exist");
    }
}
