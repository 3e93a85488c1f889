package io.holdfast.agent.files;

import io.holdfast.agent.piece.FakeStorage;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.service.TestKeys;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Overwrite;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

/** Jobs on a {@link FakeStorage}. */
final class TestJobs {
    static final InstantSource AHEAD = () -> Instant.now().plusSeconds(3600);

    final FakeStorage storage = new FakeStorage();
    final UUID client;
    final ClientKeys keys;
    final List<String> log = new CopyOnWriteArrayList<>();
    final Path cache;
    JobMonitor monitor = new JobMonitor((level, path, text) -> {});
    UUID piece = UUID.randomUUID();
    InstantSource clock = AHEAD;
    long epoch = 0x101;
    Chunking chunking = Chunking.DEFAULT;
    List<String> sources = List.of();
    List<String> mounted = List.of();
    FileScanner.Rules rules = FileScanner.Rules.of(List.of());

    TestJobs(Path cache) {
        this.cache = cache;
        this.client = UUID.randomUUID();
        this.keys = TestKeys.of(client);
    }

    /** The same client as that of other jobs, with a cache and a storage of its own. */
    TestJobs(Path cache, TestJobs other) {
        this.cache = cache;
        this.client = other.client;
        this.keys = other.keys;
    }

    BackupJob.Result backup(Path source, boolean incremental, BackupJob.Hook hook) throws Exception {
        log.clear();
        monitor = new JobMonitor((level, path, text) -> log.add(level + " " + path + ": " + text));
        piece = UUID.randomUUID();
        return backupWith(monitor, source, incremental, hook);
    }

    BackupJob.Result backupWith(JobMonitor with, Path source, boolean incremental, BackupJob.Hook hook)
            throws Exception {
        return new BackupJob(backupSpec(source, incremental), keys, storage.begin(client), with, clock, hook).run();
    }

    BackupJob.Spec backupSpec(Path source, boolean incremental) {
        CatalogRecord record = new CatalogRecord(
                piece,
                client,
                "c",
                source.toString(),
                "files/full",
                "o",
                "127.0.0.1:1?READ?/x",
                1,
                Long.MAX_VALUE,
                0,
                "main",
                Map.of());
        return new BackupJob.Spec(
                UUID.randomUUID(),
                epoch,
                record,
                source.toString().getBytes(StandardCharsets.UTF_8),
                incremental,
                chunking,
                sources,
                rules,
                mounted,
                cache,
                3,
                PieceWriter.Beside.NOTHING,
                false);
    }

    RestoreJob.Result restore(ChunkId header, Path target, boolean overwrite) throws Exception {
        return restore(header, target, overwrite ? Overwrite.ALWAYS : Overwrite.REFUSE);
    }

    RestoreJob.Result restore(ChunkId header, Path target, Overwrite overwrite) throws Exception {
        log.clear();
        monitor = new JobMonitor((level, path, text) -> log.add(level + " " + path + ": " + text));
        return new RestoreJob(spec(header, target, overwrite), found -> found.open(keys), storage, monitor).run();
    }

    /** @param from see {@link RestoreJob.Spec} */
    RestoreJob.Result restore(ChunkId header, Path target, String from, List<String> include) throws Exception {
        return new RestoreJob(
                        new RestoreJob.Spec(
                                UUID.randomUUID(),
                                piece,
                                header,
                                target.toString().getBytes(StandardCharsets.UTF_8),
                                from,
                                include,
                                Overwrite.REFUSE,
                                false,
                                false,
                                false,
                                2),
                        found -> found.open(keys),
                        storage,
                        monitor)
                .run();
    }

    RestorePreview.Result preview(ChunkId header, Path target, Overwrite overwrite) throws Exception {
        log.clear();
        monitor = new JobMonitor((level, path, text) -> log.add(level + " " + path + ": " + text));
        return new RestorePreview(
                        spec(header, target, overwrite),
                        found -> found.open(keys),
                        storage,
                        monitor,
                        null,
                        RestorePreview.Changes.IGNORED)
                .run();
    }

    private RestoreJob.Spec spec(ChunkId header, Path target, Overwrite overwrite) {
        return new RestoreJob.Spec(
                UUID.randomUUID(),
                piece,
                header,
                target.toString().getBytes(StandardCharsets.UTF_8),
                List.of(),
                overwrite,
                2);
    }
}
