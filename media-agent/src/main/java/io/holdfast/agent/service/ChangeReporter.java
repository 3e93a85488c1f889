package io.holdfast.agent.service;

import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.Baseline;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.tree.BaselineCheck;
import io.holdfast.agent.tree.ChangeCounter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Runs a backup, and adds to its outcome how many files differ from the last backup of the same sources.
 *
 * @param earlierHeaders the client's backups named in the ticket, in order of preference
 * @param baselines after a failover, the last backups of the machine that this one replaces
 */
record ChangeReporter(ClientKeys keys, List<ChunkId> earlierHeaders, List<Baseline> baselines) {
    /** The comparison may take half the backup's duration, but always at least this long. */
    private static final Duration MIN_TIME_LIMIT = Duration.ofSeconds(30);

    Outcome.Builder run(Method.Transfer backup, JobStorage storage, JobMonitor monitor) throws IOException {
        if (!earlierHeaders.isEmpty()) {
            monitor.encryptedPaths().enable();
        }
        long began = System.nanoTime();
        Outcome.Builder outcome = backup.run(storage, monitor);
        long limitNanos = Math.max(MIN_TIME_LIMIT.toNanos(), (System.nanoTime() - began) / 2);
        try {
            compare(storage, monitor, System.nanoTime() + limitNanos).ifPresent(outcome::setChanges);
        } catch (IOException | RuntimeException e) {
            // The backup is committed; missing statistics must not fail it.
            monitor.say("", "Not compared with the last backup, so not checked for ransomware: " + e.getMessage());
        }
        baselines.stream()
                .filter(baseline -> isUpToDate(baseline, storage, monitor))
                .forEach(baseline -> outcome.addUpToDate(baseline.getSource()));
        return outcome;
    }

    private boolean isUpToDate(Baseline baseline, FrameSource storage, JobMonitor monitor) {
        try (PieceReader older = PieceReader.open(
                        storage,
                        header -> header.open(keys),
                        WireCodec.chunkId(baseline.getPieceHeader()),
                        monitor::checkCancelled);
                PieceReader newer = open(storage, monitor.committedPiece().orElseThrow(), monitor)) {
            return BaselineCheck.isUpToDate(older, newer, baseline.getSource());
        } catch (IOException | RuntimeException e) {
            monitor.say(baseline.getSource(), "not compared with the other machine's last backup: " + e.getMessage());
            return false;
        }
    }

    private Optional<ChangeCounts> compare(FrameSource storage, JobMonitor monitor, long deadlineNanos)
            throws IOException {
        PieceHeader current = monitor.committedPiece().orElse(null);
        PieceHeader last =
                current == null ? null : findPredecessor(storage, current).orElse(null);
        if (current == null || last == null) {
            return Optional.empty();
        }
        Optional<ChangeCounts> known = monitor.changesSince(last.id());
        if (known.isPresent()) {
            return known;
        }
        try (PieceReader older = open(storage, last, monitor);
                PieceReader newer = open(storage, current, monitor)) {
            return Optional.of(ChangeCounter.count(
                    older, newer, monitor.encryptedPaths()::contains, () -> System.nanoTime() - deadlineNanos > 0));
        }
    }

    private Optional<PieceHeader> findPredecessor(FrameSource storage, PieceHeader current) throws IOException {
        for (ChunkId id : earlierHeaders) {
            Optional<PieceHeader> header = readHeader(storage, id).filter(other -> isComparable(other, current));
            if (header.isPresent()) {
                return header;
            }
        }
        return Optional.empty();
    }

    /** Returns empty if the storage lacks the header, as can happen after a failover. */
    private static Optional<PieceHeader> readHeader(FrameSource storage, ChunkId id) throws IOException {
        List<PieceHeader> found = new ArrayList<>();
        try {
            storage.read(List.of(id), (_, frame) -> found.add(PieceHeader.parse(frame)));
        } catch (IOException e) {
            if (PieceReader.damage(e) == null) {
                throw e;
            }
        }
        return found.stream().findFirst();
    }

    private static boolean isComparable(PieceHeader other, PieceHeader current) {
        return !other.part()
                && other.record().hasSameSources(current.record())
                && !other.record().optional().containsKey(CatalogRecord.IMPORTED);
    }

    private PieceReader open(FrameSource storage, PieceHeader piece, JobMonitor monitor) throws IOException {
        return PieceReader.open(storage, header -> header.open(keys), piece, monitor::checkCancelled);
    }
}
