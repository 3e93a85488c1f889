package io.holdfast.agent.files;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.AgentFixture;
import io.holdfast.agent.service.TestTree;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.common.PathBytes;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An agent and a storage back up and restore over TLS in a root file system with glibc 2.17 and no locale. Needs root, and
 * conda-forge's {@code sysroot_linux-64=2.17}.
 */
@Tag("slow")
class OldLinuxIT {
    private static final String ENTER = """
            mkdir -p root/lib64 root/proc root/dev root/tmp root/etc
            echo root:x:0:0::/: >root/etc/passwd
            mount --bind -o ro "$SYSROOT/lib64" root/lib64
            mount -t proc proc root/proc
            mkdir root/bound root/plain
            mount --bind root/plain root/bound
            IFS=:
            for path in /dev/null /dev/random /dev/urandom $JDK $CLASSPATH; do
                [ -e "$path" ] || continue
                if [ -d "$path" ]; then mkdir -p "root$path"; else install -D /dev/null "root$path"; fi
                mount --bind -o ro "$path" "root$path"
            done
            exec chroot root "$JDK/bin/java" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED "$@"
            """;

    @TempDir
    Path dir;

    /** @param lastCall the number of the last system call of Linux 3.10, and of 4.18 */
    @ParameterizedTest
    @ValueSource(strings = {"313", "334"})
    void backsUpAndRestores(String lastCall) throws Exception {
        assumeTrue(Posix.isRoot(), "needs root");
        Path source = Files.createDirectories(dir.resolve("root/source"));
        Path file = Files.createDirectory(source.resolve("folder")).resolve("file");
        Files.write(file, TestTree.random(1, 1 << 20));
        Files.setAttribute(file, "unix:uid", 1234);
        Files.setAttribute(file, "unix:gid", 4321);
        Files.setAttribute(file, "user:note", new byte[] {1});
        Files.createLink(source.resolve("hard"), file);
        Files.createSymbolicLink(source.resolve("soft"), Path.of("hard"));
        Files.writeString(PathBytes.child(source, "Müller".getBytes(UTF_8)), "text ".repeat(99));
        Posix.mknodat(Posix.AT_FDCWD, PathBytes.of(source.resolve("null")), Posix.S_IFCHR | 0600, 0x103);

        ProcessBuilder builder = new ProcessBuilder(
                        "unshare", "--mount", "sh", "-ec", ENTER, "sh", Inside.class.getName(), lastCall)
                .directory(dir.toFile())
                .redirectErrorStream(true);
        String programs = System.getenv().getOrDefault("HOLDFAST_TEST_PROGRAMS", "/opt/holdfast-test");
        builder.environment().put("SYSROOT", programs + "/glibc-2.17/x86_64-conda-linux-gnu/sysroot");
        builder.environment().put("JDK", System.getProperty("java.home"));
        builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
        Process inside = builder.start();
        String output = new String(inside.getInputStream().readAllBytes(), UTF_8);

        assertThat(inside.waitFor()).as(output).isZero();
        assertThat(TreeDigest.of(dir.resolve("root/target"))).isEqualTo(TreeDigest.of(source));
        assertThat(Files.getAttribute(dir.resolve("root/target/null"), "unix:rdev"))
                .isEqualTo(0x103L);
    }

    /** Runs in the old root file system. */
    static final class Inside {
        private Inside() {}

        public static void main(String[] args) throws Throwable {
            assertThat(Files.readString(Path.of("/proc/self/maps"))).contains("libc-2.17.so");
            refuseCallsAfter(Long.parseLong(args[0]));
            // Backups miss a bind mount, and exact restores delete through one, unless it is seen.
            assertThat(Posix.stat(Posix.AT_FDCWD, "/bound".getBytes(UTF_8)).mountRoot())
                    .isTrue();
            assertThat(Posix.stat(Posix.AT_FDCWD, "/plain".getBytes(UTF_8)).mountRoot())
                    .isFalse();
            int bound = Posix.openat(Posix.AT_FDCWD, "/bound".getBytes(UTF_8), Posix.O_DIRECTORY, 0);
            assertThat(Posix.fstat(bound, new byte[0]).mountRoot()).isTrue();
            try (AgentFixture agent =
                    new AgentFixture(Path.of("/tmp/agent"), new MemoryChunkStore(UUID.randomUUID()))) {
                JobOrder backup = agent.backupOrder(Path.of("/source"), "full").build();
                Outcome outcome = completed(agent.run(backup));
                for (var how : List.of(
                        RestoreOrder.Overwrite.REFUSE, RestoreOrder.Overwrite.ALWAYS, RestoreOrder.Overwrite.CHANGED)) {
                    JobOrder.Builder restore = agent.restoreOrder(backup, outcome, Path.of("/target"));
                    restore.getRestoreBuilder().setOverwrite(how);
                    completed(agent.run(restore.build()));
                }
            }
        }

        private static Outcome completed(AgentFixture.Run run) {
            assertThat(run.outcome.getState()).as("%s %s", run.outcome, run.log).isEqualTo(Outcome.State.COMPLETED);
            return run.outcome;
        }

        /** Installs a seccomp filter for all threads, which answers newer system calls with ENOSYS. */
        private static void refuseCallsAfter(long last) throws Throwable {
            Arena arena = Arena.global();
            long loadNumber = 0x20;
            long skipUnlessNewer = 0x25 | 1L << 24 | last << 32;
            long refuse = 0x06 | 0x50026L << 32;
            long allow = 0x06 | 0x7fff0000L << 32;
            MemorySegment filter = arena.allocateFrom(JAVA_LONG, loadNumber, skipUnlessNewer, refuse, allow);
            long result = (long) Posix.handle("syscall", JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, ADDRESS)
                    .invokeExact(
                            arena.allocate(Posix.CALL_STATE_LAYOUT),
                            317L,
                            1L,
                            1L,
                            arena.allocateFrom(JAVA_LONG, 4, filter.address()));
            assertThat(result).isZero();
        }
    }
}
