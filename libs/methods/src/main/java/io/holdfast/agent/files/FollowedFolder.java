package io.holdfast.agent.files;

import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.tree.ChangeWindow;
import io.holdfast.chunk.PieceHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What an agent knows of one continuously protected folder. It outlasts a job, so that the next one need not walk. Used by one job
 * at a time; {@link #stored} and {@link #feed} also by others.
 */
final class FollowedFolder implements AutoCloseable {

    /** Walks take a tenth of a core. */
    private static final int WALK_COST_FACTOR = 10;

    /** With a feed, walks are rare, but a burst needs several in a row. One may begin at once if that share was kept over this time. */
    private static final Duration WALK_CREDIT = Duration.ofHours(1);

    /** A state that the storage has, and the last moment at which the source was so. */
    record Stored(PieceHeader piece, PieceWriter.Tree tree, Instant moment) {}

    private final FileScanner.Rules rules;
    private final OpenForWriting.Watch openFiles;
    private ChangeFeed.@Nullable Place place;
    private volatile Optional<ChangeFeed> feed = Optional.empty();
    private volatile Optional<Stored> stored = Optional.empty();
    private String lackOfFeed = "";
    private long walksPaidNanos = System.nanoTime() - WALK_CREDIT.toNanos();
    private ChangeWindow window = new ChangeWindow();
    private long judgedMicros;
    private Set<String> keptPaths = Set.of();

    /** Why the feed does not lead from the stored state to the present. */
    private Optional<String> reasonToWalk = Optional.empty();

    FollowedFolder(FileScanner.Rules rules, OpenForWriting openForWriting) {
        this.rules = rules;
        this.openFiles = openForWriting.new Watch();
    }

    /** Makes the feed fit the source as it is now. */
    void watch(Path source) throws IOException {
        ChangeFeed.Place now = ChangeFeed.Place.of(source, rules);
        if (now.equals(place)) {
            return;
        }
        close();
        reasonToWalk = Optional.of(
                place == null
                        ? "changes were not followed until now"
                        : "the source was replaced, or a mount has changed");
        place = now;
        try {
            feed = Optional.of(new ChangeFeed(now, rules));
        } catch (IOException e) {
            lackOfFeed = "the kernel cannot report its changes (" + e.getMessage() + ")";
        }
    }

    /** Returns what has changed since the stored state, and asks for a walk until {@link #onStored} is called. */
    DirtyTree takeChanges(Instant moment) {
        feed.ifPresent(present -> openFiles.hint(present, moment));
        DirtyTree dirty = feed.map(ChangeFeed::take).orElseGet(DirtyTree::new);
        (feed.isEmpty() ? Optional.of(lackOfFeed) : reasonToWalk).ifPresent(dirty::requireWalk);
        reasonToWalk = dirty.reasonToWalk().or(() -> Optional.of("a state was not stored"));
        return dirty;
    }

    /** Says why the changes that were taken last gave no state. */
    void requireWalk(String reason) {
        reasonToWalk = Optional.of(reason);
    }

    /** The changes that were taken last are in a tree that the job keeps, and on which it builds the next state. */
    void onKept() {
        reasonToWalk = Optional.empty();
    }

    /** Notes the names that the state of a moment has although they were not found. */
    void removeWithNextState(Set<String> paths, Instant moment) {
        keptPaths = paths;
        feed.ifPresent(present -> present.hint(next -> paths.forEach(path -> next.addRemoved(path, moment))));
    }

    Set<String> keptPaths() {
        return keptPaths;
    }

    void onStored(Stored state) {
        stored = Optional.of(state);
        reasonToWalk = Optional.empty();
    }

    /** The stored state is now also another piece. */
    void onCommitted(PieceHeader piece) {
        stored = stored.map(state -> new Stored(piece, state.tree(), state.moment()));
    }

    /** The next state must not build on the stored one. */
    void forget() {
        stored = Optional.empty();
        requireWalk("the storage lacks the last state");
    }

    boolean mayWalk() {
        return System.nanoTime() - walksPaidNanos >= 0;
    }

    /** Charges the processor time of a walk that has just ended. */
    void chargeWalk(long beganNanos, Duration processorTime) {
        long earliest = beganNanos - (feed.isPresent() ? WALK_CREDIT.toNanos() : 0);
        walksPaidNanos = earliest + Math.max(0, walksPaidNanos - earliest) + WALK_COST_FACTOR * processorTime.toNanos();
    }

    /** Returns the changes since a scheduled backup or a mark, which a new one of these begins anew. */
    ChangeWindow windowSince(long micros) {
        if (micros != judgedMicros) {
            judgedMicros = micros;
            window = window.next();
        }
        return window;
    }

    Optional<Stored> stored() {
        return stored;
    }

    Optional<ChangeFeed> feed() {
        return feed;
    }

    @Override
    public void close() {
        feed.ifPresent(ChangeFeed::close);
        feed = Optional.empty();
    }
}
