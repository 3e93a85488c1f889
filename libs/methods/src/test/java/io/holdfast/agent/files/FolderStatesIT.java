package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.StateSeries;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FileChanges;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Uuid7;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Continuous jobs of a folder on the kernel's own feed, with a state each second. Needs root. */
class FolderStatesIT {

    @TempDir
    Path dir;

    private Path source;
    private TestJobs jobs;
    private FollowedFolder folder;
    private BackupOrder order = BackupOrder.getDefaultInstance();
    private final Random random = new Random(7);
    private final List<String> log = new CopyOnWriteArrayList<>();

    /** The source at each moment that was stored. */
    private final SortedMap<Instant, Map<String, String>> seen = new TreeMap<>();

    private final List<Long> bytesRead = new ArrayList<>();
    private int restores;
    private Change afterMoment = () -> {};

    private interface Change {
        void apply() throws Exception;
    }

    @BeforeEach
    void create() throws Exception {
        assumeTrue(Posix.isRoot(), "needs root");
        // A file system of its own, since the feed hears all that other tests do on theirs.
        source = dir;
        sh("mkdir disk; mkfs.ext4 -q image 64M; mount -o loop image disk");
        source = Files.createDirectory(dir.resolve("disk/source"));
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        for (int i = 0; i < 100; i++) {
            write("d" + i % 5 + "/f" + i, ("text " + i + "\n").repeat(1 + i * 5));
        }
    }

    @AfterEach
    void close() throws Exception {
        Optional.ofNullable(folder).ifPresent(FollowedFolder::close);
        if (source != null) {
            source = dir;
            sh("umount -R disk");
        }
    }

    private void write(String path, String text) throws IOException {
        Files.createDirectories(source.resolve(path).getParent());
        Files.writeString(source.resolve(path), text);
    }

    private void sh(String script) throws Exception {
        Process shell = new ProcessBuilder("sh", "-ec", script)
                .directory(source.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
    }

    /** Runs one job, with a stored state before and after each change. */
    private PieceHeader follow(Change... changes) throws Exception {
        BackupJob.Spec plain = jobs.backupSpec(source, true);
        jobs.piece = Uuid7.of(System.currentTimeMillis(), random);
        CatalogRecord record = new CatalogRecord(
                jobs.piece,
                jobs.client,
                "c",
                source.toString(),
                "files/log",
                "o",
                "127.0.0.1:1?READ?/x",
                Micros.of(Instant.now()),
                Long.MAX_VALUE,
                0,
                "main",
                Map.of());
        BackupJob.Spec spec = new BackupJob.Spec(
                plain.job(),
                1,
                record,
                plain.source(),
                true,
                jobs.chunking,
                List.of(),
                jobs.rules,
                jobs.mounted,
                jobs.cache,
                2,
                PieceWriter.Beside.NOTHING,
                false);
        PieceWriter.Spec piece = new PieceWriter.Spec(spec.job(), record, jobs.chunking);
        JobMonitor monitor = new JobMonitor((_, path, text) -> log.add(path + ": " + text));
        folder = folder == null ? new FollowedFolder(jobs.rules, new OpenForWriting()) : folder;
        JobStorage storage = jobs.storage.begin(jobs.client);
        Iterator<Change> rest = List.of(changes).iterator();
        try (FolderStates states = new FolderStates(
                folder,
                spec,
                new Method.Backup(
                        Identifier.parse("127.0.0.1:1?READ?/x"), piece, jobs.keys, true, Epoch.parse("1.local"), order),
                storage,
                monitor)) {
            Outcome.Builder outcome = new StateSeries(piece, jobs.keys, storage, monitor)
                    .run(Duration.ofSeconds(1), new StateSeries.Follower() {
                        @Override
                        public Optional<StateSeries.State> read(Instant moment, PieceWriter writer) throws IOException {
                            try {
                                afterMoment.apply();
                            } catch (Exception e) {
                                throw new AssertionError(e);
                            }
                            Optional<StateSeries.State> state = states.read(moment, writer);
                            bytesRead.add(writer.monitor().bytesRead());
                            return state;
                        }

                        @Override
                        public void onStored(PieceHeader stored) {
                            states.onStored(stored);
                            try {
                                seen.put(Continuous.coveredUntil(stored.record().optional()), TreeDigest.of(source));
                                if (rest.hasNext()) {
                                    rest.next().apply();
                                    Thread.sleep(100); // a removal counts once the feed has seen it before the moment
                                }
                                if (!rest.hasNext()) {
                                    monitor.finish();
                                }
                            } catch (Exception e) {
                                throw new AssertionError(e);
                            }
                        }

                        @Override
                        public void onLacking(PieceWriter.Lacking lost) {
                            states.onLacking(lost);
                        }
                    });
            assertThat(outcome.getState()).isNotEqualTo(Outcome.State.CANCELLED);
        }
        return monitor.committedPiece().orElseThrow();
    }

    private Map<String, String> restored(PieceHeader piece, Instant moment) throws Exception {
        return TreeDigest.of(restore(piece, jobs.keys, moment));
    }

    private Path restore(PieceHeader piece, ClientKeys keys, Instant moment) throws Exception {
        Path target = dir.resolve("restored" + restores++);
        PieceKey key = header -> header.open(keys);
        var spec = new RestoreJob.Spec(
                UUID.randomUUID(),
                piece.record().piece(),
                piece.id(),
                PathBytes.of(target),
                List.of(),
                Overwrite.REFUSE,
                2);
        assertThat(new RestoreJob(spec, key.at(moment), jobs.storage, new JobMonitor((_, _, _) -> {}))
                        .run()
                        .errors())
                .isZero();
        return target;
    }

    private void assertEveryMomentRestores(PieceHeader piece) throws Exception {
        Coverage coverage = Coverage.of(piece.record().optional()).orElseThrow();
        for (var state :
                seen.subMap(coverage.from(), coverage.until().plusSeconds(1)).entrySet()) {
            assertThat(coverage.lastUpTo(state.getKey())).contains(state.getKey());
            assertThat(restored(piece, state.getKey()))
                    .as(state.getKey() + " " + log)
                    .isEqualTo(state.getValue());
        }
    }

    private long walks() {
        return log.stream()
                .filter(line -> line.contains("all files are examined"))
                .count();
    }

    private void changeAtRandom() throws IOException {
        for (int i = 0; i < 25; i++) {
            List<Path> all;
            try (Stream<Path> paths = Files.walk(source)) {
                all = paths.skip(1).sorted().toList();
            }
            Path one = all.get(random.nextInt(all.size()));
            Path other = all.get(random.nextInt(all.size()));
            Path fresh = (Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS) ? other : other.getParent())
                    .resolve("n" + random.nextInt(1 << 20));
            boolean isFile = Files.isRegularFile(one, LinkOption.NOFOLLOW_LINKS);
            switch (random.nextInt(8)) {
                case 0 -> Files.writeString(fresh, "new".repeat(random.nextInt(2000)));
                case 1 ->
                    Files.writeString(
                            Files.createDirectories(fresh.resolve("a/b")).resolve("c"), "deep");
                case 2 -> Files.createSymbolicLink(fresh, Path.of("nowhere"));
                case 3 -> Files.move(one, fresh.startsWith(one) ? one : fresh);
                case 4 -> Files.move(one, isFile ? source.resolveSibling("outside" + random.nextInt(1 << 20)) : one);
                case 5 ->
                    Files.setAttribute(
                            Files.isSymbolicLink(one) ? source : one, "unix:mode", 0700 | random.nextInt(64));
                default ->
                    Files.writeString(
                            isFile ? one : fresh, "more", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            }
        }
    }

    @Test
    void everyStateOfTheFrozenSampleRestores() throws Exception {
        sh("tar -xf %s/ops/frozen/samples/states-0.5.tar.zst".formatted(System.getProperty("holdfast.sources")));
        ClientKeys keys = ClientKeys.parse(Files.readAllBytes(source.resolve("keys")));
        JobStorage storage = jobs.storage.begin(keys.client());
        try (Stream<Path> frames = Files.list(source.resolve("frames"))) {
            for (Path frame : frames.sorted().toList()) {
                storage.put(Files.readAllBytes(frame));
            }
        }
        byte[] frame = Files.readAllBytes(source.resolve("piece"));
        var _ = storage.commit(frame);
        PieceHeader piece = PieceHeader.parse(frame);
        Coverage coverage = Coverage.of(piece.record().optional()).orElseThrow();

        List<String> states = new ArrayList<>();
        for (Instant at = coverage.from(); coverage.has(at); at = at.plusSeconds(1)) {
            Path target = restore(piece, keys, at);
            states.add(Files.readString(target.resolve("a")).strip()
                    + (Files.exists(target.resolve("moved/kept")) ? " moved" : ""));
        }
        assertThat(states.stream().distinct())
                .containsExactly("one", "two", "three moved", "four moved", "five moved", "six moved");
    }

    @Test
    void everyStateOfTwoJobsIsTheSourceAsItWas_afterOneWalk() throws Exception {
        PieceHeader first = follow(
                this::changeAtRandom,
                () -> {},
                this::changeAtRandom,
                this::changeAtRandom,
                () -> sh("rm -r \"$(ls -d */ | head -1)\""));
        changeAtRandom();
        Thread.sleep(100);
        PieceHeader second = follow(this::changeAtRandom, () -> sh("mkdir ../in; echo x >../in/x; mv ../in in"));

        assertEveryMomentRestores(first);
        assertEveryMomentRestores(second);
        assertThat(walks()).isOne();
        assertThat(bytesRead.get(2)).as("an idle state").isZero();
        assertThatThrownBy(() -> restored(second, Instant.EPOCH)).hasMessageContaining("has no state as old as");
        try (Stream<Path> paths = Files.walk(source)) {
            assertThat(folder.stored().orElseThrow().tree().contents().files())
                    .isEqualTo(paths.filter(path -> !Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS))
                            .count());
        }
    }

    @Test
    void aBurstAHardLinkAndANewMountEachBringAWalk() throws Exception {
        PieceHeader piece = follow(
                () -> sh("ln d0/f0 d1/twin"),
                () -> sh("echo more >>d1/twin"),
                () -> sh("mount -t tmpfs none d2; echo x >d2/x"),
                () -> sh("echo y >d2/y"),
                () -> sh("cd d2; seq " + (DirtyTree.MAX_NAMES + 1) + " | xargs touch; seq " + DirtyTree.MAX_NAMES
                        + " | xargs rm"));

        assertEveryMomentRestores(piece);
        assertThat(String.join("\n", log))
                .contains("several names", "a mount has changed")
                .containsPattern("very many|overflowed");
    }

    @Test
    void writesThroughAMappingAreStoredWhileItIsOpen() throws Exception {
        Process writer = new ProcessBuilder("python3", "-uc", """
                import mmap, os, sys
                fd = os.open('d4/f99', os.O_RDWR); pages = mmap.mmap(fd, 0)
                for line in sys.stdin: pages[0] = ord(line[0]); print()
                """)
                .directory(source.toFile())
                .start();
        try (var in = writer.outputWriter();
                var out = writer.inputReader()) {
            Function<String, Change> put = letter -> () -> {
                in.append(letter + "\n").flush();
                assertThat(out.readLine()).isEmpty();
            };
            put.apply("a").apply();
            assertEveryMomentRestores(
                    follow(() -> {}, () -> {}, () -> {}, put.apply("b"), () -> {}, () -> {}, () -> {}, put.apply("c")));
            assertThat(bytesRead.get(7)).as("while the mapping is idle").isZero();
        }
        assertThat(writer.waitFor()).isZero();
    }

    @Test
    void aScheduledBackupReportsWhatTheFeedHasMissed_andTheNextStateHasIt() throws Exception {
        sh("ln d0/f0 ../elsewhere");
        follow();
        sh("echo unseen >>../elsewhere");
        follow(() -> {}, () -> {});
        write("d1/f1", "seen, but not stored yet");
        jobs.backup(source, true, BackupJob.Hook.NONE);
        PieceHeader walked = jobs.monitor.committedPiece().orElseThrow();

        assertThat(FeedAudit.run(folder, walked, Instant.now(), jobs.keys, jobs.storage, jobs.monitor))
                .isOne();
        assertThat(jobs.log).anyMatch(line -> line.contains("d0/f0: has changed unseen"));
        restored(follow(() -> {}), Instant.MAX);
        assertThat(dir.resolve("restored0/d0/f0")).content().endsWith("unseen\n");
    }

    @Test
    void smallStatesAddUpToAnAttack_andFilesThatComeAndGoDoNot() throws Exception {
        jobs.backup(source, true, BackupJob.Hook.NONE);
        String noise = "head -c 4000 /dev/urandom";
        Change session = () -> sh("rm -f s*; for i in 1 2 3; do %s >s$$$i; done; %1$s >keystore".formatted(noise));
        PieceHeader calm = follow(session, session, session);
        assertThat(FileChanges.of(calm.record().optional()).orElseThrow().encrypted())
                .isZero();

        PieceHeader attacked = follow(
                () -> sh("for f in d0/*; do %s >$f; done".formatted(noise)),
                () -> sh("for f in d0/*; do mv $f $f.locked; done; for f in d1/*; do %s >$f.locked; done"
                        .formatted(noise)),
                () -> sh("rm d1/*[0-9]"));

        Map<String, String> fields = attacked.record().optional();
        assertThat(FileChanges.of(fields).orElseThrow().encrypted()).isBetween(40L, 44L);
        assertThat(Continuous.second(fields, Continuous.UNHARMED))
                .contains(Coverage.of(fields).orElseThrow().from());
    }

    @Test
    void aSourceThatHasLostMostFilesIsNotStored() throws Exception {
        order = BackupOrder.newBuilder().setMinFiles(50).build();

        assertThatThrownBy(() -> follow(() -> sh("rm -r d0 d1 d2")))
                .hasMessageContaining("fallen to 40")
                .hasMessageContaining("--accept-missing");
        assertThat(folder.stored().orElseThrow().tree().contents().files()).isEqualTo(100);
    }

    @Test
    void aFileThatIsRemovedJustAfterAMomentStaysInItsState() throws Exception {
        Iterator<String> scripts = List.of("true", "rm d0/f0", "true").iterator();
        afterMoment = () -> sh(scripts.next());

        PieceHeader piece = follow(() -> {}, () -> {});

        List<Instant> moments = List.copyOf(seen.keySet());
        assertThat(restored(piece, moments.get(1)).keySet()).anyMatch(path -> path.endsWith("d0/f0"));
        assertThat(restored(piece, moments.get(2))).isEqualTo(TreeDigest.of(source));
    }

    @Test
    void aNewFileThatIsRemovedJustAfterAMomentIsInItsState() throws Exception {
        Iterator<String> scripts =
                List.of("true", "rm d0/new fresh/new; sleep 0.1", "true").iterator();
        afterMoment = () -> sh(scripts.next());

        PieceHeader piece = follow(
                () -> sh("mkdir fresh; echo one | tee d0/new fresh/new d0/brief; sleep 0.2; rm d0/brief"), () -> {});

        List<Instant> moments = List.copyOf(seen.keySet());
        restored(piece, moments.get(1));
        assertThat(dir.resolve("restored0/d0/new")).hasContent("one");
        assertThat(dir.resolve("restored0/fresh/new")).hasContent("one");
        assertThat(dir.resolve("restored0/d0/brief")).doesNotExist();
        assertThat(restored(piece, moments.get(2))).isEqualTo(TreeDigest.of(source));
        assertThat(log).noneMatch(line -> line.contains("cannot be read"));
    }

    @Test
    void aFileThatIsRemovedDuringAWalkIsInEachStateBeforeThat() throws Exception {
        List<Instant> ran = new ArrayList<>();
        afterMoment = () -> {
            ran.add(Instant.now());
            sh(ran.size() == 4 ? "rm d2/f2" : "true");
        };

        PieceHeader piece = follow(() -> {}, () -> sh("ln d0/f0 d1/twin"), () -> {});

        assertThat(walks()).isEqualTo(2);
        assertThat(restored(piece, ran.get(3)).keySet()).anyMatch(path -> path.endsWith("d2/f2"));
        assertThat(restored(piece, Instant.MAX)).isEqualTo(TreeDigest.of(source));
    }

    @Test
    void withoutAFeedAStateKeepsWhatIsRemovedDuringItsWalk_andTheNextDoesNot() throws Exception {
        sh("mkdir ../ram; mount -t ramfs none ../ram; cp -r . ../ram");
        source = source.resolveSibling("ram");
        sh("mkdir d1/deep; echo linked >d1/deep/one; ln d1/deep/one d1/two; echo other >d4/a; ln d4/a d4/b");
        Map<String, String> whole = TreeDigest.of(source);
        Iterator<String> scripts = List.of("true", "rm -r d0/f0 d1; ln d2/f2 d2/twin", "touch new d0/new")
                .iterator();
        afterMoment = () -> {
            while (!folder.mayWalk()) {
                Thread.sleep(20);
            }
            sh(scripts.next());
        };

        PieceHeader piece = follow(() -> sh("rm d3/f3"), () -> {});

        assertThat(log).anyMatch(line -> line.contains("cannot report its changes"));
        List<Instant> moments = List.copyOf(seen.keySet());
        Path during = restore(piece, jobs.keys, moments.get(1));
        assertThat(TreeDigest.of(during).keySet())
                .containsAll(whole.keySet().stream()
                        .filter(path -> !path.endsWith("d3/f3"))
                        .toList())
                .noneMatch(path -> path.endsWith("d3/f3"));
        assertThat(during.resolve("d0/f0")).hasContent("text 0");
        assertThat(during.resolve("d1/deep/one")).hasContent("linked");
        assertThat(during.resolve("d1/two")).hasContent("linked");
        assertThat(during.resolve("d4/b")).hasContent("other");
        assertThat(restored(piece, moments.get(2)).keySet())
                .isEqualTo(TreeDigest.of(source).keySet());
    }

    @Test
    void withoutAFeedItWalks() throws Exception {
        source = source.resolve("d4/f99");
        PieceHeader piece = follow(() -> Files.writeString(source, "later"));

        assertThat(log).anyMatch(line -> line.contains("cannot report its changes"));
        assertThat(piece.record().sizeBytes()).as("of the larger state").isGreaterThan(1000);
        restored(piece, Instant.MAX);
        assertThat(dir.resolve("restored0/f99")).hasContent("later");
    }
}
