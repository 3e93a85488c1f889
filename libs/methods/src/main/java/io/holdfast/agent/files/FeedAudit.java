package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.TreeDiff;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.PathBytes;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Compares a scheduled backup, which has walked, with the state that a feed has led to. Whatever differs is read again. Used once. */
final class FeedAudit implements TreeDiff.Sink {

    private static final int MAX_NAMED = 20;

    private final ChangeFeed feed;
    private final byte[] source;
    private final JobMonitor monitor;

    /** What changed before this second, both the backup and the state should have. */
    private final long settledSecond;

    private long missed;

    private FeedAudit(ChangeFeed feed, byte[] source, JobMonitor monitor, long settledSecond) {
        this.feed = feed;
        this.source = source;
        this.monitor = monitor;
        this.settledSecond = settledSecond;
    }

    /**
     * Returns how many changed files the feed has missed, and names some in the backup's log.
     *
     * @param began a time before the backup read or froze anything
     */
    static long run(
            FollowedFolder folder,
            PieceHeader backup,
            Instant began,
            ClientKeys keys,
            JobStorage storage,
            JobMonitor monitor)
            throws IOException {
        Optional<ChangeFeed> feed = folder.feed();
        FollowedFolder.Stored state = folder.stored().orElse(null);
        if (feed.isEmpty() || state == null) {
            return 0;
        }
        String source = state.piece().record().dataPiece();
        try (PieceReader walked =
                PieceReader.open(storage, header -> header.open(keys), backup, monitor::checkCancelled)) {
            Optional<ManifestEntry> top =
                    entryOf(walked, source).filter(entry -> entry.subtree().isPresent());
            if (top.isEmpty()
                    || !TreeDiff.haveComparableChunks(backup, state.piece())
                    || storage.knows(List.of(state.piece().id())).isEmpty()) {
                return 0;
            }
            long settled = Math.min(state.moment().getEpochSecond(), began.getEpochSecond()) - 1;
            FeedAudit audit = new FeedAudit(feed.get(), RestoreFolderManager.utf8(source), monitor, settled);
            // A session may read what a piece refers to only after the piece itself.
            try (PieceReader fed = PieceReader.open(
                    storage, header -> header.open(keys), state.piece().id(), monitor::checkCancelled)) {
                TreeDiff.compareManifests(fed, fed.root(), walked, top.get(), audit);
            }
            return audit.missed;
        }
    }

    /** Returns a source's entry in a backup that has all of it. */
    static Optional<ManifestEntry> entryOf(PieceReader piece, String source) throws IOException {
        CatalogRecord backup = piece.header().record();
        boolean hasAll = backup.optional()
                .getOrDefault(CatalogRecord.SOURCES, backup.dataPiece())
                .lines()
                .anyMatch(part -> ClientResource.isIn(source, part));
        if (!hasAll) {
            return Optional.empty();
        }
        ManifestEntry root = piece.root();
        return piece.steps(
                        root,
                        RestoreFolderManager.utf8(
                                source.substring(backup.dataPiece().length())))
                .map(steps -> steps.isEmpty() ? root : steps.getLast());
    }

    @Override
    public void accept(TreeDiff.Change change) {
        String path = new String(change.path(), ISO_8859_1);
        boolean isFolder = change.entry().type() == ManifestEntry.Type.DIRECTORY;
        feed.hint(dirty -> {
            if (isFolder && change.kind() == TreeDiff.Kind.METADATA) {
                dirty.addFolder(path);
            } else {
                dirty.addWhole(path);
            }
        });
        if (!isFolder && isSettled(change) && missed++ < MAX_NAMED) {
            monitor.info(
                    PathBytes.join(source, change.path()),
                    "has changed unseen by continuous protection, which now stores it");
        }
    }

    /** A file may have come or gone with any folder above it. */
    private boolean isSettled(TreeDiff.Change change) {
        byte[] path = PathBytes.join(source, change.path());
        boolean isOnBothSides = change.before() != null && change.after() != null;
        do {
            try {
                if (Posix.stat(Posix.AT_FDCWD, path).changed().seconds() >= settledSecond) {
                    return false;
                }
            } catch (Posix.Failure e) {
                isOnBothSides = false;
            }
            path = RestoreFolderManager.parent(path);
        } while (!isOnBothSides && path.length >= source.length && path.length > 1);
        return true;
    }

    @Override
    public void onDamaged(byte[] path, String reason) {
        feed.hint(dirty -> dirty.addWhole(new String(path, ISO_8859_1)));
    }
}
