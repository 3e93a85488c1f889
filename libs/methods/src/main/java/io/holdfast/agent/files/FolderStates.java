package io.holdfast.agent.files;

import com.google.common.collect.Comparators;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PartPieces;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.StateSeries;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.tree.ChangeWindow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.RootNotes;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Reads the states of a folder for one continuous job: by a {@link TreePatch} where the feed allows it, and else by a walk. */
final class FolderStates implements StateSeries.Follower, AutoCloseable {

    private final FollowedFolder folder;
    private final BackupJob.Spec spec;
    private final PieceWriter.Spec pieceSpec;
    private final BackupOrder order;
    private final ClientKeys keys;
    private final JobStorage storage;
    private final JobMonitor monitor;
    private final FrameSource nodes;
    private final ChangeWindow window;
    private final Set<ChunkId> lostChunks = new HashSet<>();
    private FileCacheLookup cache = FileCacheLookup.NONE;
    private String lastReasonToWalk = "";
    private long pauseEndNanos = System.nanoTime();

    /** The state that was read last, until it is stored. */
    private Optional<Read> pending = Optional.empty();

    /** A walk's tree that is no state, with any piece by which to read it. The next state builds on it. */
    private Optional<FollowedFolder.Stored> walked = Optional.empty();

    private boolean wasWalked;

    private record Read(PieceWriter.Tree tree, Instant moment) {}

    FolderStates(
            FollowedFolder folder, BackupJob.Spec spec, Method.Backup backup, JobStorage storage, JobMonitor monitor)
            throws IOException {
        this.folder = folder;
        this.spec = spec;
        this.pieceSpec = backup.piece();
        this.order = backup.order();
        this.keys = backup.keys();
        this.storage = storage;
        this.monitor = monitor;
        this.nodes = new RecentNodes(storage);
        this.window = folder.windowSince(order.getJudgedMicros());
        Optional<FollowedFolder.Stored> stored = folder.stored();
        if (stored.isPresent()
                && storage.knows(List.of(stored.get().piece().id())).isEmpty()) {
            folder.forget();
        }
    }

    @Override
    public Optional<StateSeries.State> read(Instant moment, PieceWriter writer) throws IOException {
        long began = System.nanoTime();
        if (began - pauseEndNanos < 0 && !monitor.isFinishing()) {
            return Optional.empty();
        }
        writer.monitor().encryptedPaths().enable();
        Path source = BackupJob.resolveSource(spec, writer.monitor());
        folder.watch(source);
        DirtyTree dirty = folder.takeChanges(moment);
        Optional<PieceWriter.Tree> tree;
        if (dirty.reasonToWalk().isPresent()) {
            tree = folder.mayWalk() ? walk(source, dirty.reasonToWalk().get(), moment, writer) : Optional.empty();
        } else if (dirty.isEmpty()) {
            tree = base().map(FollowedFolder.Stored::tree);
            wasWalked = false;
        } else {
            tree = patch(source, dirty, moment, writer);
            wasWalked &= tree.isEmpty();
            // A huge file that is always written must leave the machine some time.
            long took = System.nanoTime() - began;
            pauseEndNanos = began + (took > Continuous.INTERVAL.toNanos() ? 2 * took : 0);
        }
        if (tree.isPresent()) {
            requireMostFiles(tree.get().contents().files());
        }
        pending = tree.map(read -> new Read(read, moment));
        return tree.map(read -> new StateSeries.State(read, window.fields()));
    }

    private Optional<FollowedFolder.Stored> base() {
        return walked.or(folder::stored);
    }

    /** The newest state is what a failover restores, so it must not be that of a lost disk or of an {@code rm -r}. */
    private void requireMostFiles(long files) throws JobFailed {
        if (files < order.getMinFiles()) {
            throw missingData(
                    "The number of files has fallen to %d, far below that of the last backup".formatted(files));
        }
    }

    private JobFailed missingData(String what) {
        return new JobFailed(
                "%s. Earlier states are kept. If this is intended, accept it with: holdfast backup %s --accept-missing"
                        .formatted(what, spec.record().clientName()));
    }

    /** Returns empty if the tree waits for the next moment. */
    private Optional<PieceWriter.Tree> walk(Path source, String reason, Instant moment, PieceWriter writer)
            throws IOException {
        if (!reason.equals(lastReasonToWalk)) {
            monitor.say("", "all files are examined, because " + reason);
            lastReasonToWalk = reason;
        }
        long began = System.nanoTime();
        Duration usedBefore = processorTime();
        try {
            openCache(source);
            BackupTreeReader reader =
                    reader(spec, source, BackupJob.Selection.ALL, new FileScanner(spec.rules()), writer);
            PieceWriter.Tree tree = writer.send(reader);
            if (!reader.unmounted().isEmpty()) {
                throw missingData("The disk at %s is no longer mounted"
                        .formatted(reader.unmounted().getFirst()));
            }
            return settle(tree, source, moment, writer.monitor());
        } finally {
            // The process may be busy with other jobs too.
            Duration most = Duration.ofNanos(System.nanoTime() - began).multipliedBy(spec.workers());
            folder.chargeWalk(began, Comparators.min(most, processorTime().minus(usedBefore)));
        }
    }

    private static Duration processorTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    /** Takes the cache of the scheduled backups, and leaves it as it is. */
    private void openCache(Path source) throws IOException {
        cache.close();
        cache = FileCacheLookup.NONE;
        if (lostChunks.isEmpty()) {
            cache = FileCacheLookup.openCovering(source, spec, keys, storage);
        }
    }

    private BackupTreeReader reader(
            BackupJob.Spec how, Path source, BackupJob.Selection selection, FileScanner scanner, PieceWriter writer)
            throws IOException {
        BackupJob.Pass pass = new BackupJob.Pass(
                how,
                source,
                storage.incarnation(),
                SnapshotView.NONE,
                lostChunks,
                writer.monitor(),
                InstantSource.system(),
                selection,
                BackupJob.Hook.NONE);
        return new BackupTreeReader(pass, scanner, cache, Optional.empty());
    }

    /** Returns empty if only a walk can give this state. */
    private Optional<PieceWriter.Tree> patch(Path source, DirtyTree dirty, Instant moment, PieceWriter writer)
            throws IOException {
        if (cache.equals(FileCacheLookup.NONE)) {
            openCache(source); // it spares a large file's unchanged chunks their encryption
        }
        FollowedFolder.Stored before = base().orElseThrow();
        PieceWriter.Contents was = before.tree().contents();
        try (PieceReader piece = open(before.piece(), writer.monitor())) {
            TreePatch patch = new TreePatch(dirty, piece, was.top(), moment);
            ChangeFeed feed = folder.feed().orElseThrow();
            PieceWriter.Tree read =
                    writer.send(reader(spec.rereading(), source, patch, feed.scannerAt(moment), writer));
            RootNotes notes = patch.notes(before.tree().notes(), read.notes());
            folder.removeWithNextState(patch.keptPaths(), moment);
            patch.reasonToWalk().ifPresent(folder::requireWalk);
            if (patch.reasonToWalk().isPresent()) {
                return Optional.empty();
            }
            ManifestEntry top = read.contents().top();
            return window.add(
                            new ChangeWindow.Side(piece, was.top(), before.moment()),
                            new ChangeWindow.Side(piece, top, moment),
                            writer.monitor().encryptedPaths()::contains)
                    .map(growth -> new PieceWriter.Tree(
                            new PieceWriter.Contents(top, was.bytes() + growth.bytes(), was.files() + growth.files()),
                            notes));
        }
    }

    /**
     * Compares a walk's tree with the state before, or else with the source's newest backup. The tree lacks the files that were removed
     * while it was read. So it waits for the feed's changes at the next moment where it can, and else gets those files back.
     */
    private Optional<PieceWriter.Tree> settle(PieceWriter.Tree read, Path source, Instant moment, JobMonitor own)
            throws IOException {
        ChangeFeed.Removals removals =
                folder.feed().map(feed -> feed.removalsSince(moment)).orElse(ChangeFeed.Removals.UNKNOWN);
        boolean waits = removals == ChangeFeed.Removals.KNOWN && !wasWalked && !monitor.isFinishing();
        wasWalked = true;
        Optional<PieceHeader> base = base().isPresent() ? base().map(FollowedFolder.Stored::piece) : newestBackup();
        if (base.isEmpty()) {
            return Optional.of(read);
        }
        PieceWriter.Tree tree = read;
        Set<String> keptPaths = Set.of();
        try (PieceReader piece = open(base.get(), own)) {
            Optional<ManifestEntry> before = walked.isPresent()
                    ? walked.map(kept -> kept.tree().contents().top())
                    : FeedAudit.entryOf(piece, spec.record().dataPiece());
            if (before.isPresent() && !waits && removals != ChangeFeed.Removals.NONE) {
                RemovedDuringWalk removed =
                        new RemovedDuringWalk(piece, before.get(), read.contents(), source, moment, folder.keptPaths());
                PieceWriter writer =
                        new PieceWriter(pieceSpec, keys, storage, monitor.forState(), PartPieces.Notes.NONE);
                tree = new PieceWriter.Tree(writer.send(removed).contents(), read.notes());
                keptPaths = removed.keptPaths();
            }
            if (before.isPresent()) {
                var _ = window.add(
                        new ChangeWindow.Side(piece, before.get(), timeOf(base.get())),
                        new ChangeWindow.Side(piece, tree.contents().top(), moment),
                        own.encryptedPaths()::contains);
            }
        }
        folder.removeWithNextState(keptPaths, moment);
        if (waits) {
            walked = Optional.of(new FollowedFolder.Stored(base.get(), tree, moment));
            folder.onKept();
        }
        return Optional.of(tree).filter(_ -> !waits);
    }

    private Optional<PieceHeader> newestBackup() throws IOException {
        List<ChunkId> named = WireCodec.chunkIds(order.getBefore(), ClientResource.MOST_SOURCES);
        List<PieceHeader> found = new ArrayList<>();
        if (!named.isEmpty()) {
            for (ChunkId id : storage.knows(named)) {
                storage.read(List.of(id), (_, frame) -> found.add(PieceHeader.parse(frame)));
            }
        }
        return found.stream()
                .filter(piece ->
                        piece.domain().equals(keys.domain()) && piece.chunking().equals(spec.chunking()))
                .max(Comparator.comparing(FolderStates::timeOf));
    }

    private static Instant timeOf(PieceHeader piece) {
        return Coverage.of(piece.record().optional())
                .map(Coverage::until)
                .orElse(Micros.toInstant(piece.record().backupTimeMicros()));
    }

    private PieceReader open(PieceHeader piece, JobMonitor own) throws IOException {
        return PieceReader.open(nodes, header -> header.open(keys), piece, own::checkCancelled);
    }

    @Override
    public void onStored(PieceHeader piece) {
        pending.ifPresentOrElse(
                read -> folder.onStored(new FollowedFolder.Stored(piece, read.tree(), read.moment())),
                () -> folder.onCommitted(piece));
        walked = walked.filter(_ -> pending.isEmpty());
        pending = Optional.empty();
    }

    @Override
    public void onLacking(PieceWriter.Lacking lost) {
        pending = Optional.empty();
        walked = Optional.empty();
        lostChunks.addAll(lost.chunks());
        folder.requireWalk("the storage has lost chunks");
    }

    @Override
    public void close() throws IOException {
        walked.ifPresent(_ -> folder.requireWalk("a state was not stored"));
        cache.close();
    }
}
