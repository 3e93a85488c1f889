package io.holdfast.agent.files;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.StateSeries;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs an agent's continuous jobs of files, and keeps each one's {@link FollowedFolder} for its successor. Thread-safe. */
final class FollowedFolders {

    /** Longer than the longest pause between two jobs. */
    private static final Duration MAX_IDLE = Duration.ofMinutes(6);

    /** A state can build only on one that was made in the same way. */
    private record Key(String source, FileScanner.Rules rules, UUID domain, int keyEpoch, Chunking chunking) {}

    /** @param job tells one pause of a folder from the next */
    private record Idle(FollowedFolder folder, UUID job) {}

    private final OpenForWriting openForWriting = new OpenForWriting();
    private final Set<FollowedFolder> inUse = ConcurrentHashMap.newKeySet();
    private final Map<Key, Idle> idleByKey = new ConcurrentHashMap<>();

    Outcome.Builder follow(BackupJob.Spec spec, Method.Backup backup, JobStorage storage, JobMonitor monitor)
            throws IOException {
        Files.createDirectories(spec.cacheFolder());
        ClientKeys keys = backup.keys();
        Key key = new Key(spec.record().dataPiece(), spec.rules(), keys.domain(), keys.epoch(), spec.chunking());
        FollowedFolder folder = Optional.ofNullable(idleByKey.remove(key))
                .map(Idle::folder)
                .orElseGet(() -> new FollowedFolder(spec.rules(), openForWriting));
        inUse.add(folder);
        try (FolderStates states = new FolderStates(folder, spec, backup, storage, monitor)) {
            return new StateSeries(backup.piece(), keys, storage, monitor).run(Continuous.INTERVAL, states);
        } finally {
            inUse.remove(folder);
            keep(key, new Idle(folder, spec.job()));
        }
    }

    private void keep(Key key, Idle idle) {
        Optional.ofNullable(idleByKey.put(key, idle))
                .ifPresent(other -> other.folder().close());
        CompletableFuture.delayedExecutor(MAX_IDLE.toMillis(), TimeUnit.MILLISECONDS)
                .execute(() -> {
                    if (idleByKey.remove(key, idle)) {
                        idle.folder().close();
                    }
                });
    }

    /** Says what the feeds have missed of the backup that a job has just committed; empty if nothing. */
    String audit(ClientKeys keys, JobStorage storage, JobMonitor monitor) {
        long missed = 0;
        for (FollowedFolder folder : Stream.concat(
                        inUse.stream(), idleByKey.values().stream().map(Idle::folder))
                .distinct()
                .toList()) {
            try {
                PieceHeader backup = monitor.committedPiece().orElseThrow();
                missed += FeedAudit.run(
                        folder, backup, Micros.toInstant(backup.record().backupTimeMicros()), keys, storage, monitor);
            } catch (IOException | CancellationException e) {
                monitor.say(
                        "", "Not compared with continuous protection: " + e.getMessage()); // the backup is committed
            }
        }
        return missed == 0
                ? ""
                : "Changed files that continuous protection had missed: %d; see the job's log".formatted(missed);
    }
}
