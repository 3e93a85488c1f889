package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestEntry.Hole;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.proto.v2.Directory;
import io.holdfast.chunk.proto.v2.Entry;
import io.holdfast.chunk.proto.v2.Node;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores of damaged and of hostile pieces, and into hostile targets. */
@Tag("slow")
class RestoreJobTest {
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

    @Test
    void aCorruptChunkNamesItsFileAndTheOthersAreRestored() throws Exception {
        byte[] large = TestTree.random(1, 9 << 20);
        Files.write(source.resolve("large"), large);
        Files.createLink(source.resolve("other-name"), source.resolve("large"));
        Files.write(source.resolve("fine"), TestTree.random(2, 700_000));
        Files.writeString(source.resolve("small"), "small");
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        ChunkId second = contentOf(backup, "large").get(1);
        jobs.storage.store.damage(second, 4_000);

        RestoreJob.Result result = jobs.restore(backup.pieceHeader(), target, false);
        assertThat(result.errors()).isEqualTo(2);
        assertThat(jobs.log).anyMatch(l -> l.startsWith("ERROR large: damaged"));
        assertThat(jobs.log).anyMatch(l -> l.startsWith("ERROR other-name: "));
        assertThat(target.resolve("large")).doesNotExist();
        byte[] kept = Files.readAllBytes(target.resolve("large.holdfast-damaged"));
        assertThat(kept).isNotEmpty().isEqualTo(Arrays.copyOf(large, kept.length));
        assertThat(target.resolve("fine")).hasBinaryContent(TestTree.random(2, 700_000));
        assertThat(target.resolve("small")).hasContent("small");
    }

    @Test
    void anOverwrittenFileStaysWhenTheNewOneIsDamaged() throws Exception {
        Files.write(source.resolve("f"), TestTree.random(1, 9 << 20));
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        jobs.storage.store.damage(contentOf(backup, "f").get(2), 999);
        Files.createDirectories(target);
        Files.writeString(target.resolve("f"), "old");
        assertThat(jobs.restore(backup.pieceHeader(), target, true).errors()).isEqualTo(1);
        assertThat(target.resolve("f")).hasContent("old");
        try (var files = Files.list(target)) {
            assertThat(files.map(p -> p.getFileName().toString())).containsExactlyInAnyOrder("f", "f.holdfast-damaged");
        }
    }

    private List<ChunkId> contentOf(BackupJob.Result backup, String name) throws Exception {
        try (PieceReader reader =
                PieceReader.open(jobs.storage, piece -> piece.open(jobs.keys), backup.pieceHeader())) {
            for (ManifestEntry entry : reader.entries(reader.root())) {
                if (PathBytes.text(entry.name()).equals(name)) {
                    return entry.content().stream().map(Reference::id).toList();
                }
            }
        }
        throw new AssertionError(name);
    }

    @Test
    void aFileOfManyChunksComesBack() throws Exception {
        // More than 64 chunks: its list is split off into nodes of its own.
        Files.write(source.resolve("huge"), TestTree.random(5, 100 << 20));
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        RestoreJob.Result result = jobs.restore(backup.pieceHeader(), target, false);
        assertThat(result.errors()).isZero();
        assertThat(Files.mismatch(source.resolve("huge"), target.resolve("huge")))
                .isEqualTo(-1);
    }

    @Test
    void namesThatLeaveTheTargetAreRefused() throws Exception {
        for (String evil : new String[] {"..", ".", "", "a/b", "../../escaped", "/etc/x", "x\0y"}) {
            ChunkId header = evilPiece(evil);
            Path into = dir.resolve("into-" + evil.hashCode());
            RestoreJob.Result result = jobs.restore(header, into, false);
            assertThat(result.errors()).as("'%s'", evil).isPositive();
            try (var files = Files.walk(into)) {
                assertThat(files.filter(Files::isRegularFile)).isEmpty();
            }
        }
        assertThat(dir.resolve("escaped")).doesNotExist();
        assertThat(dir.getParent().resolve("escaped")).doesNotExist();
    }

    /** A piece whose one file has a name that no honest writer gives. */
    private ChunkId evilPiece(String name) throws Exception {
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            byte[] plain = Node.newBuilder()
                    .setVersion(2)
                    .setDirectory(Directory.newBuilder()
                            .addEntries(Entry.newBuilder()
                                    .setName(ByteString.copyFromUtf8(name))
                                    .setType(Entry.Type.FILE)
                                    .setMode(0644)))
                    .build()
                    .toByteArray();
            return commit(sealer, put(sealer, plain, List.of()));
        }
    }

    /** With paths held as bytes, this takes 5 GB. */
    @Test
    void aFolderThatIsTooDeepIsLeftOutAndTheRestIsRestored() throws Exception {
        byte[] name = "d".repeat(200).getBytes(StandardCharsets.UTF_8);
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            Reference down = writer.writeDirectory(List.of());
            for (int i = 0; i < 7_000; i++) {
                down = writer.writeDirectory(List.of(ManifestEntry.directory(name, mode(0755), down)));
            }
            ManifestEntry fine = part("fine", 0, List.of(), List.of(), 0);
            ManifestEntry deep = ManifestEntry.directory(name, mode(0755), down);
            piece = commit(sealer, writer.writeDirectory(List.of(deep, fine)));
        }
        try {
            assertThat(jobs.restore(piece, target, false).errors()).isEqualTo(1);
            assertThat(jobs.log)
                    .singleElement()
                    .asString()
                    .hasSizeLessThan(10_000)
                    .startsWith("ERROR ddd")
                    .endsWith("it is more than 4096 folders deep");
            assertThat(target.resolve("fine")).exists();
        } finally {
            // The JDK removes no path that is longer than Linux takes at once.
            new ProcessBuilder("rm", "-rf", target.toString()).start().waitFor();
        }
        List<String> listed = new ArrayList<>();
        new PieceListingJob(
                        found -> found.open(jobs.keys),
                        jobs.storage,
                        entry -> listed.add(entry.getType() + " " + entry.getSize()))
                .run(piece, "", true);
        assertThat(listed).hasSize(RestoreJob.MAX_DEPTH + 3).endsWith("file 0", "closed 1");
    }

    /** They compress to nothing, and would fill the memory of the agent that restores them. */
    @Test
    void foldersWithHugeAttributesWaitWithinTheMemory() throws Exception {
        SortedMap<String, byte[]> huge = new TreeMap<>();
        for (int i = 0; i < 30; i++) {
            huge.put("user." + i, new byte[FileAttributes.MAX_XATTR_BYTES]);
        }
        FileAttributes attributes = new FileAttributes(0755, 0, 0, "", "", new Timestamp(0, 0), 0, huge);
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            Reference empty = writer.writeDirectory(List.of());
            Reference nested = empty;
            List<ManifestEntry> folders = new ArrayList<>();
            for (int i = 0; i < RestoreJob.MAX_PENDING_FOLDERS_KB / (30 * 64) + 10; i++) {
                byte[] name = "%06d".formatted(i).getBytes(StandardCharsets.UTF_8);
                folders.add(ManifestEntry.directory(name, attributes, empty));
                nested = writer.writeDirectory(List.of(ManifestEntry.directory(name, attributes, nested)));
            }
            folders.add(ManifestEntry.directory(new byte[] {'z'}, mode(0755), nested));
            piece = commit(sealer, writer.writeDirectory(folders));
        }
        jobs.restore(piece, target, false);
        assertThat(jobs.log)
                .filteredOn(line -> line.contains("wait to be filled"))
                .as("neighbours do not wait for each other")
                .singleElement()
                .asString()
                .startsWith("ERROR z/");
        assertThat(target.resolve("000000")).exists();
    }

    /** No bound of its own counts the folders on the way to a path. */
    @Test
    void whatNoBoundCountsEndsTheJobBeforeTheHeapIsFull() throws Exception {
        int depth = (int) (Runtime.getRuntime().maxMemory() >> 20) + 1;
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            Reference below = writer.writeDirectory(List.of());
            for (int i = 0; i < depth; i++) {
                below = writer.writeDirectory(List.of(ManifestEntry.directory(new byte[] {'a'}, hugeOwner(), below)));
            }
            piece = commit(sealer, below);
        }

        assertThatThrownBy(() -> jobs.restore(piece, target, "a" + "/a".repeat(depth - 1), List.of()))
                .hasMessageContaining("more memory than the agent can spare");
    }

    /** A user's name of a megabyte, which compresses to nothing. */
    private static FileAttributes hugeOwner() {
        String user = "u".repeat(1 << 20);
        return new FileAttributes(0755, 0, 0, user, "", new Timestamp(0, 0), 0, Collections.emptySortedMap());
    }

    @Test
    void namesOfOwnersCountForTheMemoryOfAnEntry() {
        assertThat(RestoreJob.heapKilobytes(ManifestEntry.file(new byte[0], hugeOwner(), 0, 0, List.of())))
                .isGreaterThan(1024);
    }

    /** The index of a folder is small; what it holds shows when a slice is read. */
    @Test
    void slicedFoldersInEachOtherAreListedAndComparedWithinTheMemory() throws Exception {
        long fitting = Runtime.getRuntime().maxMemory() / 4 >> 20;
        ManifestEntry last = ManifestEntry.file(new byte[] {'z'}, mode(0644), 0, 0, List.of());
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            var end = new ManifestWriter.Slice(writer.writeDirectory(List.of(last)), 1, last.name());
            Reference down = writer.writeDirectory(List.of());
            for (int i = 0; i < fitting + 20; i++) {
                ManifestEntry next = ManifestEntry.directory(new byte[] {'a'}, hugeOwner(), down);
                Reference slice = writer.writeDirectory(List.of(next));
                down = writer.joinSlices(List.of(new ManifestWriter.Slice(slice, 1, next.name()), end));
            }
            piece = commit(sealer, down);
        }
        int[] listed = {0};
        PieceListingJob list = new PieceListingJob(found -> found.open(jobs.keys), jobs.storage, _ -> listed[0]++);
        assertThatThrownBy(() -> list.run(piece, "", true)).hasMessageContaining("no memory");
        assertThat((long) listed[0]).isBetween(fitting / 2, fitting + 2);

        Files.createDirectories(target.resolve("a/".repeat((int) fitting + 20)));
        List<String> problems = new ArrayList<>();
        new RestoreVerifier(jobs.keys, jobs.storage, new JobMonitor((_, _, _) -> {}), problems::add).run(piece, target);
        assertThat(problems).anyMatch(problem -> problem.endsWith("take too much memory"));
    }

    @Test
    void aDeepTreeIsComparedOnASmallStack() throws Exception {
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            Reference down = writer.writeDirectory(List.of());
            for (int i = 0; i < 3_000; i++) {
                down = writer.writeDirectory(List.of(ManifestEntry.directory(new byte[] {'d'}, mode(0755), down)));
            }
            piece = commit(sealer, down);
        }
        List<String> problems = new ArrayList<>();
        var check = new RestoreVerifier(jobs.keys, jobs.storage, new JobMonitor((_, _, _) -> {}), problems::add);
        try {
            assertThat(jobs.restore(piece, target, false).errors()).isZero();
            var compared = new FutureTask<>(() -> check.run(piece, target));
            Thread.ofPlatform().stackSize(256 << 10).start(compared);
            var _ = compared.get();
            assertThat(problems).isEmpty();
        } finally {
            TreeRemoval.remove(target);
        }
    }

    /** What chattr sets comes last, and a piece of 200 kB ended an agent that kept the whole entries until then. */
    @Test
    void filesWithHugeAttributesDoNotWaitForTheirFlags() throws Exception {
        SortedMap<String, byte[]> huge = new TreeMap<>();
        for (int i = 0; i < 30; i++) {
            huge.put("user." + i, new byte[FileAttributes.MAX_XATTR_BYTES]);
        }
        int synchronous = 0x8;
        FileAttributes attributes = new FileAttributes(0644, 0, 0, "", "", new Timestamp(0, 0), synchronous, huge);
        long many = Runtime.getRuntime().maxMemory() / (30L * FileAttributes.MAX_XATTR_BYTES) + 20;
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            List<ManifestEntry> files = new ArrayList<>();
            for (int i = 0; i < many; i++) {
                byte[] name = "%06d".formatted(i).getBytes(StandardCharsets.UTF_8);
                files.add(ManifestEntry.file(name, attributes, 0, 0, List.of()));
            }
            piece = commit(sealer, writer.writeDirectory(files));
        }
        assertThat(jobs.restore(piece, target, false).files()).isEqualTo(many);
    }

    @Test
    void attributesCountAgainstWhatWasTold() throws Exception {
        SortedMap<String, byte[]> large = new TreeMap<>(Map.of("user.a", new byte[60_000]));
        FileAttributes attributes = new FileAttributes(0644, 0, 0, "", "", new Timestamp(0, 0), 0, large);
        ManifestEntry empty = ManifestEntry.file(new byte[] {'a'}, attributes, 0, 0, List.of());
        JobMonitor monitor = new JobMonitor((_, _, _) -> {});
        monitor.allowEntries(20);
        monitor.entry(empty);
        assertThatThrownBy(() -> monitor.entry(empty)).hasMessageContaining("blocks of attributes");
    }

    @Test
    void oneFolderMayHoldManyNamesOfOneFile() throws Exception {
        int many = RestoreJob.FINALIZE_THRESHOLD_KB + 1_000;
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            ManifestEntry inside = part("inside", 0, List.of(), List.of(), 0);
            List<ManifestEntry> entries = new ArrayList<>();
            entries.add(ManifestEntry.directory(new byte[] {'a'}, mode(0555), writer.writeDirectory(List.of(inside))));
            for (int i = 0; i < many; i++) {
                byte[] name = "f%06d".formatted(i).getBytes(StandardCharsets.UTF_8);
                entries.add(ManifestEntry.file(name, mode(0644), 0, 7, List.of()));
            }
            entries.add(part("last", 0, List.of(), List.of(), 0));
            piece = commit(sealer, writer.writeDirectory(entries));
        }
        RestoreJob.Result result = jobs.restore(piece, target, false);
        assertThat(result.errors()).isZero();
        assertThat(result.files()).isEqualTo(many + 2);
        assertThat(Files.getAttribute(target.resolve("f000000"), "unix:nlink")).isEqualTo(many);
        assertThat(target.resolve("a/inside")).exists();
        assertThat(target.resolve("last")).exists();
    }

    /** A piece of few nodes that stands for 2^levels folders, each with a name of one file. */
    private ChunkId doubled(int levels) throws Exception {
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter writer = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            ManifestEntry file = ManifestEntry.file(new byte[] {'f'}, mode(0644), 0, 1, List.of(), List.of(), 0);
            Reference down = writer.writeDirectory(List.of(file));
            for (int i = 0; i < levels; i++) {
                down = writer.writeDirectory(List.of(
                        ManifestEntry.directory(new byte[] {'a'}, mode(0555), down),
                        ManifestEntry.directory(new byte[] {'b'}, mode(0555), down)));
            }
            return commit(sealer, down);
        }
    }

    @Test
    void aLargeTreeIsFinishedPartByPart() throws Exception {
        ChunkId piece = doubled(12);
        assertThat(1 << 13).isGreaterThan(RestoreJob.FINALIZE_THRESHOLD_KB);

        assertThat(jobs.restore(piece, target, false).errors()).isZero();
        assertThat(jobs.log).noneMatch(line -> line.startsWith("ERROR"));
        int[] folders = {0};
        try (var all = Files.walk(target)) {
            all.filter(path -> !path.equals(target)).forEach(path -> {
                try {
                    boolean folder = Files.isDirectory(path);
                    folders[0] += folder ? 1 : 0;
                    assertThat(Files.getLastModifiedTime(path).toMillis())
                            .as("%s", path)
                            .isZero();
                    assertThat((int) Files.getAttribute(path, "unix:mode") & 0777)
                            .isEqualTo(folder ? 0555 : 0644);
                } catch (IOException e) {
                    throw new java.io.UncheckedIOException(e);
                }
            });
        }
        assertThat(folders[0]).isEqualTo((1 << 13) - 2);
        assertThat(Files.getAttribute(target.resolve("a/a/a/a/a/a/a/a/a/a/a/a/f"), "unix:nlink"))
                .isEqualTo(1 << 12);
    }

    @Test
    @SuppressWarnings("ThreadPriorityCheck") // the wait ends by its condition
    void aTreeWithoutEndCanBeCancelled() throws Exception {
        ChunkId piece = doubled(60);
        JobMonitor monitor = new JobMonitor((level, path, text) -> {});
        RestoreJob.Spec spec = new RestoreJob.Spec(
                UUID.randomUUID(), jobs.piece, piece, PathBytes.of(target), List.of(), Overwrite.REFUSE, 1);
        RestoreJob job = new RestoreJob(spec, found -> found.open(jobs.keys), jobs.storage, monitor);
        Thread canceller = Thread.ofVirtual().start(() -> {
            while (monitor.files() < RestoreJob.FINALIZE_THRESHOLD_KB / 4) {
                Thread.onSpinWait();
                Thread.yield();
            }
            monitor.cancel();
        });
        assertThatThrownBy(job::run).isInstanceOf(CancellationException.class);
        canceller.join();
    }

    @Test
    void aTreeWithoutEndEndsWhereItsBackupHasToldOfLess() throws Exception {
        ChunkId piece = doubled(60);
        JobMonitor monitor = new JobMonitor((level, path, text) -> {});
        monitor.allowEntries(1_000);
        RestoreJob.Spec spec = new RestoreJob.Spec(
                UUID.randomUUID(), jobs.piece, piece, PathBytes.of(target), List.of(), Overwrite.REFUSE, 1);
        assertThatThrownBy(() -> new RestoreJob(spec, found -> found.open(jobs.keys), jobs.storage, monitor).run())
                .isInstanceOf(JobFailed.class)
                .hasMessageContaining("more than 1000 files and folders");
        try (var made = Files.walk(target)) {
            assertThat(made.count()).isBetween(100L, 1_001L);
        }
    }

    /** Sockets are not restored, so a made-up piece gave a second name to a file that stood there before. */
    @Test
    void aHardLinkIsMadeToWhatWasRestoredAlone() throws Exception {
        byte[] closed = "closed".getBytes(StandardCharsets.UTF_8);
        byte[] open = "open".getBytes(StandardCharsets.UTF_8);
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            piece = commit(
                    sealer,
                    new ManifestWriter((bytes, children) -> put(sealer, bytes, children))
                            .writeDirectory(List.of(
                                    ManifestEntry.special(
                                            closed, ManifestEntry.Type.SOCKET, mode(0644), new byte[0], 5, 0),
                                    ManifestEntry.file(open, mode(0644), 0, 5, List.of()))));
        }
        Files.createDirectories(target);
        Files.writeString(target.resolve("closed"), "secret");
        assertThat(jobs.restore(piece, target, true).errors()).isZero();
        assertThat(target.resolve("open")).isEmptyFile();
        assertThat(target.resolve("closed")).hasContent("secret");
    }

    @Test
    void ownersGoByNameAndElseByNumber() throws Exception {
        assumeTrue(Posix.isRoot(), "only root gives files away");
        FileAttributes known = OwnerMapperTest.owned("daemon", 4711, "bin", 4712);
        FileAttributes unknown = OwnerMapperTest.owned("no-such-user", 4713, "no-such-group", 4714);
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter manifest = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            List<ManifestEntry> entries = List.of(
                    ManifestEntry.file(RestoreFolderManager.utf8("file"), known, 0, 5, List.of()),
                    ManifestEntry.directory(
                            RestoreFolderManager.utf8("folder"), known, manifest.writeDirectory(List.of())),
                    ManifestEntry.file(RestoreFolderManager.utf8("link"), known, 0, 5, List.of()),
                    ManifestEntry.file(RestoreFolderManager.utf8("other"), unknown, 0, 0, List.of()));
            piece = commit(sealer, manifest.writeDirectory(entries));
        }
        assertThat(jobs.restore(piece, target, false).errors()).isZero();
        for (String name : List.of("file", "folder")) {
            assertThat(Files.getOwner(target.resolve(name)).getName()).isEqualTo("daemon");
            assertThat(Files.getAttribute(target.resolve(name), "posix:group")).hasToString("bin");
        }
        assertThat(Files.getAttribute(target.resolve("other"), "unix:uid")).isEqualTo(4713);
        assertThat(Files.getAttribute(target.resolve("other"), "unix:gid")).isEqualTo(4714);

        // A restore that goes on knows its own file again, and links to it.
        Files.delete(target.resolve("link"));
        assertThat(jobs.restore(piece, target, Overwrite.CHANGED).errors()).isZero();
        assertThat(Files.isSameFile(target.resolve("link"), target.resolve("file")))
                .isTrue();

        Path rescued = dir.resolve("rescued");
        Method.Restore numeric = new Method.Restore(
                Identifier.parse("127.0.0.1:1?WRITE:numeric-owners?" + rescued),
                UUID.randomUUID(),
                jobs.piece,
                piece,
                header -> header.open(jobs.keys),
                RestoreOrder.getDefaultInstance());
        new MethodRegistry(new FilesMethod("test", jobs.cache, 1, TestJobs.AHEAD), List.of())
                .forTarget(numeric.output())
                .target(numeric)
                .run(jobs.storage, jobs.monitor);
        assertThat(Files.getAttribute(rescued.resolve("file"), "unix:uid")).isEqualTo(4711);
    }

    private static FileAttributes mode(int mode) {
        return new FileAttributes(mode, 0, 0, "", "", new Timestamp(0, 0), 0, Collections.emptySortedMap());
    }

    /** A piece of one folder. */
    private ChunkId commit(ChunkSealer sealer, Reference folder) throws Exception {
        Reference root = new ManifestWriter((bytes, children) -> put(sealer, bytes, children))
                .writeRoot(ManifestEntry.directory(new byte[0], mode(0755), folder));
        jobs.piece = UUID.randomUUID();
        PieceHeader header = PieceHeader.seal(
                new CatalogRecord(
                        jobs.piece,
                        jobs.client,
                        "c",
                        "/made",
                        "files/full",
                        "o",
                        "127.0.0.1:1?READ?/x",
                        1,
                        2,
                        0,
                        "main",
                        Map.of()),
                UUID.randomUUID(),
                false,
                Chunking.DEFAULT,
                root,
                jobs.keys);
        assertThat(jobs.storage.commit(header.frame()).missing()).isEmpty();
        return header.id();
    }

    /** No backup writes such pieces yet; every restore can read them. */
    @Test
    void smallFilesThatShareAChunkComeBack() throws Exception {
        byte[] together = "onetwo-and-a-holethree".getBytes(StandardCharsets.UTF_8);
        ChunkId piece;
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ChunkSealer.Sealed chunk = sealer.data(together, 0, together.length);
            jobs.storage.put(chunk.frame());
            List<Reference> content = List.of(chunk.reference());
            List<ManifestEntry> entries = List.of(
                    part("a", 3, List.of(), content, 0),
                    part("b", 1_000_014, List.of(new Hole(3, 1_000_000)), content, 3),
                    part("c", 5, List.of(), content, 17),
                    part("d", 0, List.of(), List.of(), 0));
            piece = commit(
                    sealer,
                    new ManifestWriter((bytes, children) -> put(sealer, bytes, children)).writeDirectory(entries));
        }
        assertThat(jobs.restore(piece, target, false).errors()).isZero();
        assertThat(target.resolve("a")).hasContent("one");
        byte[] withHole = Files.readAllBytes(target.resolve("b"));
        assertThat(withHole).hasSize(1_000_014).startsWith("two\0".getBytes(StandardCharsets.UTF_8));
        assertThat(withHole).endsWith("\0-and-a-hole".getBytes(StandardCharsets.UTF_8));
        assertThat(target.resolve("c")).hasContent("three");
        assertThat(target.resolve("d")).isEmptyFile();
    }

    private static ManifestEntry part(String name, long size, List<Hole> holes, List<Reference> content, int offset) {
        return ManifestEntry.file(name.getBytes(StandardCharsets.UTF_8), mode(0644), size, 0, holes, content, offset);
    }

    private Reference put(ChunkSealer sealer, byte[] plain, List<ChunkId> children) throws IOException {
        ChunkSealer.Sealed node = sealer.node(plain, children);
        jobs.storage.put(node.frame());
        return node.reference();
    }

    @Test
    void aSymlinkInTheTargetIsNotFollowed() throws Exception {
        Files.createDirectories(source.resolve("folder/deeper"));
        Files.writeString(source.resolve("folder/file"), "restored");
        Files.writeString(source.resolve("folder/deeper/file"), "restored");
        Files.writeString(source.resolve("file"), "restored");
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        Path outside = Files.createDirectories(dir.resolve("outside"));
        Files.writeString(outside.resolve("victim"), "untouched");
        Files.createDirectories(target);
        Files.createSymbolicLink(target.resolve("folder"), outside);
        Files.createSymbolicLink(target.resolve("file"), outside.resolve("victim"));

        RestoreJob.Result result = jobs.restore(backup.pieceHeader(), target, true);
        assertThat(result.errors()).isEqualTo(1);
        assertThat(jobs.log).anyMatch(l -> l.startsWith("ERROR folder: folder not restored"));
        assertThat(outside).isDirectoryNotContaining("glob:**file");
        assertThat(outside.resolve("victim")).hasContent("untouched");
        assertThat(target.resolve("file")).isRegularFile().hasContent("restored");
    }

    @Test
    void aFolderReplacedByASymlinkMeanwhileIsNoLongerEntered() throws Exception {
        Files.createDirectories(target.resolve("a/b"));
        Path outside = Files.createDirectories(dir.resolve("outside/b"));
        int fd = Posix.openat(Posix.AT_FDCWD, PathBytes.of(target), Posix.O_DIRECTORY, 0);
        try (FolderHandles folders = new FolderHandles(fd)) {
            folders.open(RestoreFolderManager.utf8("a/b"));
            folders.open(new byte[0]);
            Files.move(target.resolve("a"), target.resolve("was-a"));
            Files.createSymbolicLink(target.resolve("a"), outside.getParent());
            assertThatThrownBy(() -> folders.open(RestoreFolderManager.utf8("a/b")))
                    .isInstanceOf(Posix.Failure.class);
        } finally {
            Posix.close(fd);
        }
    }

    @Test
    void anotherPieceOrAFolderThatIsAFileIsRefused() throws Exception {
        Files.writeString(source.resolve("f"), "x");
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        Files.writeString(dir.resolve("file"), "x");
        assertThatThrownBy(() -> jobs.restore(backup.pieceHeader(), dir.resolve("file"), false))
                .hasMessageContaining("not a folder");
        jobs.piece = UUID.randomUUID();
        assertThatThrownBy(() -> jobs.restore(backup.pieceHeader(), target, false))
                .isInstanceOf(JobFailed.class)
                .hasMessageContaining("nothing was restored");
        assertThat(target).doesNotExist();
        assertThatThrownBy(() -> jobs.restore(backup.root(), target, false)).isInstanceOf(IOException.class);
    }

    @Test
    void targetsWithOddNamesWork() throws Exception {
        Files.writeString(source.resolve("f"), "x");
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        Path odd = PathBytes.child(dir, "zïel".getBytes(StandardCharsets.UTF_8));
        RestoreJob.Result result = new RestoreJob(
                        new RestoreJob.Spec(
                                UUID.randomUUID(),
                                jobs.piece,
                                backup.pieceHeader(),
                                PathBytes.of(odd),
                                List.of(),
                                Overwrite.REFUSE,
                                1),
                        piece -> piece.open(jobs.keys),
                        jobs.storage,
                        new JobMonitor((level, path, text) -> {}))
                .run();
        assertThat(result.files()).isEqualTo(1);
        assertThat(odd.resolve("f")).hasContent("x");
    }

    @Test
    void whatIsListedIsRestoredAloneByTheSameSpelling() throws Exception {
        for (String name : List.of("two\nlines", "two\\x0alines", "dev-sd\\x2d1", "plain")) {
            Files.writeString(source.resolve(name), name);
        }
        Path latin = PathBytes.child(source, new byte[] {'d', (byte) 0xe9});
        Files.writeString(Files.createDirectory(latin).resolve("f"), "f");
        ChunkId piece = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        List<String> shown = list(piece, "", true);
        assertThat(shown)
                .containsExactlyInAnyOrder(
                        "two\\x0alines", "two\\x5cx0alines", "dev-sd\\x2d1", "plain", "d\\xe9", "d\\xe9/f");
        for (String one : shown) {
            assertThat(list(piece, one, false)).containsExactly(one.equals("d\\xe9") ? one + "/f" : one);
            Path to = dir.resolve("one-" + shown.indexOf(one));
            assertThat(restore(piece, to, one).errors()).as(one).isZero();
            try (var found = Files.list(to)) {
                assertThat(found.map(f -> PathBytes.text(PathBytes.name(f)))).containsExactly(one.replace("/f", ""));
            }
        }
        // Who knows the name from the system itself types it as it is there.
        Files.delete(source.resolve("two\nlines"));
        piece = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        assertThat(restore(piece, target, "two\\x0alines").errors()).isZero();
        assertThat(target.resolve("two\\x0alines")).hasContent("two\\x0alines");
    }

    private List<String> list(ChunkId piece, String path, boolean recursive) throws IOException {
        List<String> shown = new ArrayList<>();
        new PieceListingJob(
                        found -> found.open(jobs.keys),
                        jobs.storage,
                        entry -> shown.add(PathBytes.text(entry.getPath().toByteArray())))
                .run(piece, path, recursive);
        return shown;
    }

    private RestoreJob.Result restore(ChunkId piece, Path to, String include) throws IOException {
        return new RestoreJob(
                        new RestoreJob.Spec(
                                UUID.randomUUID(),
                                jobs.piece,
                                piece,
                                PathBytes.of(to),
                                List.of(include),
                                Overwrite.REFUSE,
                                1),
                        key -> key.open(jobs.keys),
                        jobs.storage,
                        new JobMonitor((level, path, text) -> {}))
                .run();
    }

    /** A few index nodes can list two billion chunks, and those that write nothing count against no limit. */
    @Test
    void chunksThatWriteNothingEndTheirFile() throws Exception {
        try (ChunkSealer sealer = new ChunkSealer(jobs.keys)) {
            ManifestWriter manifest = new ManifestWriter((bytes, children) -> put(sealer, bytes, children));
            ChunkSealer.Sealed empty = sealer.data(new byte[0], 0, 0);
            jobs.storage.put(empty.frame());
            Reference noData = manifest.writeDirectory(List.of());
            for (Reference chunk : List.of(empty.reference(), noData)) {
                ManifestEntry file = part("f", 1, List.of(), Collections.nCopies(30_000, chunk), 0);
                ChunkId piece = commit(sealer, manifest.writeDirectory(List.of(file)));
                AtomicInteger reads = new AtomicInteger();
                jobs.storage.beforeRead = reads::incrementAndGet;
                assertThat(jobs.restore(piece, target, true).errors()).isEqualTo(1);
                assertThat(reads).hasValueLessThan(15);
            }
        }
    }

    @Test
    void theSearchForAPathCanBeCancelled() throws Exception {
        Files.createDirectories(source.resolve("a/b"));
        ChunkId piece = jobs.backup(source, false, BackupJob.Hook.NONE).pieceHeader();
        jobs.storage.beforeRead = jobs.monitor::cancel;
        assertThatThrownBy(() -> jobs.restore(piece, target, "a/b/none", List.of()))
                .isInstanceOf(CancellationException.class);
    }
}
