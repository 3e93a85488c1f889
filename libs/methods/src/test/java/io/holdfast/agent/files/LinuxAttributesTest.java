package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.service.TestTree;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What Linux keeps of a file comes back, and opens nothing to anybody on the way. */
@Tag("slow")
class LinuxAttributesTest {
    private static final int IMMUTABLE = 0x10;
    private static final int NO_DUMP = 0x40;
    private static final int NOBODY = 65534;

    @TempDir
    Path dir;

    TestJobs jobs;
    Path source;
    Path target;

    @BeforeEach
    void start() throws Exception {
        jobs = new TestJobs(Files.createDirectories(dir.resolve("cache")));
        source = Files.createDirectories(dir.resolve("source"));
        target = dir.resolve("target");
    }

    /** What the test's own clean-up could not delete. */
    @AfterEach
    void tidy() throws Exception {
        if (TestTree.isRoot()) {
            for (Path tree : List.of(source, target)) {
                TestTree.sh(dir, "chattr -R -f -i -a " + tree.getFileName() + " || true");
            }
        }
        TestTree.sh(dir, "rm -rf source target");
    }

    private void roundTrip() throws Exception {
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        assertThat(jobs.log).isEmpty();
        restore(backup, false);
    }

    private void restore(BackupJob.Result backup, boolean overwrite) throws Exception {
        RestoreJob.Result result = jobs.restore(backup.pieceHeader(), target, overwrite);
        assertThat(jobs.log).isEmpty();
        assertThat(result.errors()).isZero();
        assertThat(problems(backup)).isEmpty();
    }

    private List<String> problems(BackupJob.Result backup) throws Exception {
        List<String> problems = new ArrayList<>();
        new RestoreVerifier(jobs.keys, jobs.storage, new JobMonitor((level, path, text) -> {}), problems::add)
                .run(backup.pieceHeader(), target);
        return problems;
    }

    /** Does something with what a path names itself, be it a symlink or a pipe. */
    private static void onOpen(Path path, OnOpen what) throws Exception {
        int flags = Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS) ? 0 : Posix.O_PATH;
        if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
            flags = 0;
        }
        int fd = Posix.openat(Posix.AT_FDCWD, PathBytes.of(path), flags | Posix.O_NOFOLLOW, 0);
        try {
            what.run(fd, PathBytes.of(path));
        } finally {
            Posix.close(fd);
        }
    }

    private interface OnOpen {
        void run(int fd, byte[] path) throws Exception;
    }

    private static void set(Path path, String name, byte[] value) throws Exception {
        onOpen(path, (fd, bytes) -> Posix.fsetxattr(fd, name, value, bytes));
    }

    private static String xattrs(Path path) throws IOException {
        StringBuilder all = new StringBuilder();
        byte[] bytes = PathBytes.of(path);
        for (String name : Posix.llistxattr(bytes).stream().sorted().toList()) {
            String value = HexFormat.of().formatHex(Posix.lgetxattr(bytes, name));
            all.append(name).append('=').append(value).append(' ');
        }
        return all.toString();
    }

    private static FileScanner.Stat stat(Path path) throws IOException {
        return Posix.stat(Posix.AT_FDCWD, PathBytes.of(path));
    }

    /** An access control list of version 2 that lets user 77 read and write. */
    private static byte[] acl(int group) {
        ByteBuffer acl = ByteBuffer.allocate(44).order(ByteOrder.LITTLE_ENDIAN).putInt(2);
        acl.putShort((short) 0x01).putShort((short) 6).putInt(-1);
        acl.putShort((short) 0x02).putShort((short) 6).putInt(77);
        acl.putShort((short) 0x04).putShort((short) group).putInt(-1);
        acl.putShort((short) 0x10).putShort((short) 6).putInt(-1);
        return acl.putShort((short) 0x20).putShort((short) 0).putInt(-1).array();
    }

    @Test
    void timesThatNanosecondsCannotHoldComeBack() throws Exception {
        Timestamp[] times = {
            new Timestamp(13_569_465_600L, 123_456_789), // 2400: the last century that ext4 knows
            new Timestamp(10_400_000_000L, 5),
            new Timestamp(-1, 999_999_999),
            new Timestamp(-2_000_000_000L, 1)
        };
        for (int i = 0; i < times.length; i++) {
            Timestamp time = times[i];
            Files.writeString(source.resolve("file" + i), "x");
            Files.createDirectory(source.resolve("folder" + i));
            Files.createSymbolicLink(source.resolve("link" + i), Path.of("file" + i));
            for (String name : List.of("file", "folder", "link")) {
                onOpen(source.resolve(name + i), (fd, path) -> Posix.futimens(fd, time, path));
            }
        }
        roundTrip();
        for (int i = 0; i < times.length; i++) {
            for (String name : List.of("file", "folder", "link")) {
                assertThat(stat(target.resolve(name + i)).modified()).isEqualTo(times[i]);
            }
        }
    }

    @Test
    void attributesOfLinksPipesAndDevicesComeBack() throws Exception {
        assumeTrue(TestTree.isRoot(), "only root sets attributes of links, and makes devices");
        Files.writeString(source.resolve("file"), "x");
        Files.createSymbolicLink(source.resolve("link"), Path.of("file"));
        Files.createSymbolicLink(source.resolve("dangling"), Path.of("/no/such"));
        TestTree.sh(source, "mkfifo pipe; mknod device c 1 3; chown 12:34 pipe");
        set(source.resolve("link"), "trusted.overlay.redirect", new byte[] {'/', 0, 'x'});
        set(source.resolve("dangling"), "trusted.empty", new byte[0]);
        set(source.resolve("pipe"), FileScanner.ACCESS_ACL, acl(0));
        set(source.resolve("device"), FileScanner.ACCESS_ACL, acl(4));
        set(source.resolve("file"), "user.caf\u00e9", new byte[] {1}); // one byte: not UTF-8
        roundTrip();
        for (String name : List.of("file", "link", "dangling", "pipe", "device")) {
            assertThat(xattrs(source.resolve(name))).as(name).isNotEmpty();
            assertThat(xattrs(target.resolve(name))).as(name).isEqualTo(xattrs(source.resolve(name)));
            assertThat(stat(target.resolve(name)).mode())
                    .isEqualTo(stat(source.resolve(name)).mode());
        }
        assertThat(stat(target.resolve("pipe")).uid()).isEqualTo(12);
    }

    @Test
    void setuidAndCapabilitiesOutliveTheChangeOfOwner() throws Exception {
        assumeTrue(TestTree.isRoot(), "only root gives files away");
        Files.writeString(source.resolve("su"), "x");
        Files.writeString(source.resolve("ping"), "x");
        TestTree.sh(source, "chown 12:34 su ping; chmod 6755 su");
        byte[] netRaw = HexFormat.of().parseHex("0100000200200000000000000000000000000000");
        set(source.resolve("ping"), "security.capability", netRaw);
        roundTrip();
        assertThat(xattrs(target.resolve("ping"))).contains("security.capability=01000002");
        assertThat(TreeDigest.of(target)).isEqualTo(TreeDigest.of(source));
    }

    @Test
    void selinuxLabelsComeBack() throws Exception {
        assumeTrue(TestTree.isRoot(), "only root sets labels without SELinux");
        TestTree.sh(source, "mkdir www; echo x >www/index; ln -s index www/link");
        List<String> names = List.of("www", "www/index", "www/link");
        for (String name : names) {
            set(
                    source.resolve(name),
                    "security.selinux",
                    RestoreFolderManager.utf8("system_u:object_r:httpd_sys_content_t:s0\0"));
        }
        roundTrip();
        for (String name : names) {
            assertThat(xattrs(target.resolve(name)))
                    .contains("security.selinux")
                    .isEqualTo(xattrs(source.resolve(name)));
        }
    }

    @Test
    void holesAreNotReadAndComeBack() throws Exception {
        Path image = source.resolve("image");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.write("boot".getBytes(StandardCharsets.UTF_8));
            file.seek((4L << 30) - 3);
            file.write("over 4 GB".getBytes(StandardCharsets.UTF_8));
            file.setLength(5L << 30);
        }
        try (RandomAccessFile file =
                new RandomAccessFile(source.resolve("nothing").toFile(), "rw")) {
            file.setLength(1L << 40);
        }
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        assertThat(backup.sourceBytes()).isEqualTo((5L << 30) + (1L << 40));
        assertThat(jobs.monitor.bytesRead()).isLessThan(1 << 20);
        restore(backup, false);
        assertThat(stat(target.resolve("image")).blocks()).isLessThan(1000);
        assertThat(Files.size(target.resolve("nothing"))).isEqualTo(1L << 40);
        assertThat(Files.size(target.resolve("image"))).isEqualTo(5L << 30);
        try (RandomAccessFile file =
                new RandomAccessFile(target.resolve("image").toFile(), "r")) {
            byte[] found = new byte[9];
            file.readFully(found, 0, 4);
            assertThat(new String(found, 0, 4, StandardCharsets.UTF_8)).isEqualTo("boot");
            file.seek((4L << 30) - 3);
            file.readFully(found);
            assertThat(new String(found, StandardCharsets.UTF_8)).isEqualTo("over 4 GB");
        }
        // The next backup knows the holes from its cache.
        BackupJob.Result next = jobs.backup(source, true, BackupJob.Hook.NONE);
        assertThat(next.unchanged()).isEqualTo(2);
        assertThat(next.root()).isEqualTo(backup.root());
    }

    @Test
    void flagsComeBackAndHinderNothing() throws Exception {
        assumeTrue(TestTree.isRoot(), "only root makes files immutable");
        Path folder = Files.createDirectories(source.resolve("folder"));
        Files.writeString(folder.resolve("file"), "x");
        Files.writeString(source.resolve("plain"), "x");
        Files.createLink(source.resolve("second-name"), folder.resolve("file"));
        try {
            onOpen(folder.resolve("file"), this::setFlags);
            onOpen(folder, this::setFlags);
        } catch (Posix.Failure e) {
            assumeTrue(false, "no such flags here: " + e.getMessage());
        }
        roundTrip();
        for (String name : List.of("folder", "folder/file", "second-name")) {
            assertThat(flags(target.resolve(name))).isEqualTo(IMMUTABLE | NO_DUMP);
        }
        assertThat(flags(target.resolve("plain"))).isZero();
        assertThat(TreeDigest.of(target)).isEqualTo(TreeDigest.of(source));
    }

    private void setFlags(int fd, byte[] path) throws Posix.Failure {
        Posix.setFlags(fd, Posix.flags(fd, path) | IMMUTABLE | NO_DUMP, path);
    }

    private static int flags(Path path) throws Exception {
        int[] flags = {0};
        onOpen(path, (fd, bytes) -> flags[0] = Posix.flags(fd, bytes));
        return flags[0] & FileAttributes.SETTABLE_FLAGS;
    }

    @Test
    void aDefaultAccessControlListOfTheTargetOpensNothing() throws Exception {
        Files.createDirectories(source.resolve("folder/deeper"));
        Files.writeString(source.resolve("file"), "x");
        Files.writeString(source.resolve("folder/file"), "x");
        Files.createSymbolicLink(source.resolve("link"), Path.of("file"));
        TestTree.sh(source, "mkfifo pipe; chmod 660 pipe file; chmod 770 folder");
        for (boolean overwrite : new boolean[] {false, true}) {
            Files.createDirectories(target);
            try {
                set(target, FileScanner.DEFAULT_ACL, acl(6));
                if (overwrite) { // what stood there had rights of its own
                    set(target.resolve("folder"), FileScanner.ACCESS_ACL, acl(6));
                    set(target.resolve("folder"), FileScanner.DEFAULT_ACL, acl(6));
                }
            } catch (Posix.Failure e) {
                assumeTrue(false, "no access control lists here: " + e.getMessage());
            }
            restore(jobs.backup(source, false, BackupJob.Hook.NONE), overwrite);
            for (String name : List.of("", "file", "pipe", "folder", "folder/file")) {
                assertThat(xattrs(target.resolve(name))).as(name).isEmpty();
            }
            assertThat(TreeDigest.of(target)).isEqualTo(TreeDigest.of(source));
        }
    }

    @Test
    void whatIsExchangedMeanwhileNeverGetsRightsElsewhere() throws Exception {
        assumeTrue(TestTree.isRoot(), "only root could change a file of others");
        Path victim = dir.resolve("victim");
        Files.writeString(victim, "secret");
        TestTree.sh(dir, "chmod 600 victim");
        StringBuilder pipes = new StringBuilder("mkfifo -m 666");
        for (int i = 0; i < 1500; i++) {
            pipes.append(" p").append(i);
        }
        TestTree.sh(source, pipes + "; chown 12:34 *");
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        FileScanner.Stat before = stat(victim);
        for (int round = 0; round < 3; round++) {
            Files.createDirectories(target);
            AtomicBoolean ended = new AtomicBoolean();
            int[] exchanged = {0};
            Thread owner = Thread.ofPlatform().start(() -> {
                while (!ended.get()) {
                    exchanged[0] += exchange(victim);
                }
            });
            jobs.restore(backup.pieceHeader(), target, false);
            ended.set(true);
            owner.join();
            assertThat(exchanged[0]).isPositive();
            assertThat(stat(victim).mode()).isEqualTo(before.mode());
            assertThat(stat(victim).uid()).isEqualTo(before.uid());
            assertThat(stat(victim).modified()).isEqualTo(before.modified());
            TestTree.sh(dir, "rm -rf target");
        }
    }

    /** Does what the owner of the target may do: puts a symlink where each pipe appeared. */
    private int exchange(Path victim) {
        int exchanged = 0;
        try {
            int folder = Posix.openat(Posix.AT_FDCWD, PathBytes.of(target), Posix.O_DIRECTORY, 0);
            try {
                for (byte[] name : Posix.list(folder, name())) {
                    if (name[0] == 'p' && (Posix.stat(folder, name).mode() & Posix.S_IFMT) == Posix.S_IFIFO) {
                        Posix.unlinkat(folder, name, false);
                        Posix.symlinkat(PathBytes.of(victim), folder, name);
                        exchanged++;
                    }
                }
            } finally {
                Posix.close(folder);
            }
        } catch (Posix.Failure e) {
            // Gone again: the next round.
        }
        return exchanged;
    }

    private byte[] name() {
        return PathBytes.of(target);
    }

    @Test
    void anExchangedFolderGetsNoAttributes() throws Exception {
        Files.createDirectories(source.resolve("folder"));
        Files.writeString(source.resolve("folder/file"), "x");
        TestTree.sh(source, "chmod 777 folder");
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        jobs.storage.beforeRead = () -> {
            if (Files.exists(target.resolve("folder")) && !Files.exists(target.resolve("moved"))) {
                Files.move(target.resolve("folder"), target.resolve("moved"));
                Files.createDirectory(target.resolve("folder"));
                TestTree.sh(target, "chmod 700 folder");
            }
        };
        assertThat(jobs.restore(backup.pieceHeader(), target, false).errors()).isEqualTo(1);
        assertThat(jobs.log).singleElement().asString().contains("folder: somebody put");
        assertThat(stat(target.resolve("folder")).mode() & 07777).isEqualTo(0700);
        assertThat(stat(target.resolve("moved")).mode() & 07777).isEqualTo(0700);
    }

    @Test
    void aTargetBehindTheSymlinkOfSomebodyElseIsRefused() throws Exception {
        assumeTrue(TestTree.isRoot(), "only root gives links away");
        Files.writeString(source.resolve("file"), "x");
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        Path outside = Files.createDirectories(dir.resolve("outside"));
        Files.createSymbolicLink(target, outside);
        Files.setAttribute(target, "unix:uid", NOBODY, LinkOption.NOFOLLOW_LINKS);
        assertThatThrownBy(() -> jobs.restore(backup.pieceHeader(), target.resolve("below"), false))
                .isInstanceOf(JobFailed.class)
                .hasMessageContaining("leads through the symlink target of user 65534");
        assertThat(outside).isEmptyDirectory();
        Files.setAttribute(target, "unix:uid", 0, LinkOption.NOFOLLOW_LINKS);
        jobs.restore(backup.pieceHeader(), target.resolve("below"), false);
        assertThat(outside.resolve("below/file")).hasContent("x");
    }

    @Test
    void pathsMayBeLongerThanLinuxTakesThem() throws Exception {
        String name = "d".repeat(200);
        TestTree.sh(
                source,
                "i=0; while [ $i -lt 25 ]; do mkdir %s; cd -P %s; echo $i >f$i; i=$((i+1)); done"
                        .formatted(name, name));
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        assertThat(jobs.log).isEmpty();
        assertThat(backup.files()).isEqualTo(25);
        restore(backup, false);
    }

    @Test
    void aFileThatGrowsFasterThanItIsReadEndsWhereItEndedAtFirst() throws Exception {
        Path log = source.resolve("log");
        Files.write(log, TestTree.random(1, 20 << 20));
        jobs.storage.beforePut = () -> {
            try {
                if (Files.size(log) < 200 << 20) {
                    Files.write(log, TestTree.random(2, 5 << 20), StandardOpenOption.APPEND);
                }
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        };
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        assertThat(jobs.log).singleElement().asString().contains("changed while it was read");
        assertThat(backup.sourceBytes()).isLessThan(150 << 20);
        restore(backup, false);
    }
}
