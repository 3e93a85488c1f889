package io.holdfast.agent.piece;

import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.Omission;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StateLinks;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Continuous} job of a source that is stored as states. It asks the source at each moment of its {@link Cadence}, and
 * commits a checkpoint whose root refers to the earlier states. Used once.
 */
public final class StateSeries {

    /** Moments are by this machine's clock, and are compared with the times of the leader and of other machines. */
    private static final Duration MAX_CLOCK_ERROR = Duration.ofMinutes(1);

    private static final int MAX_ATTEMPTS = 4;

    /** A source of states. */
    public interface Follower {

        /**
         * Sends the source as it is at a moment that has just passed.
         *
         * @param writer new for each state, with a monitor of its own
         * @return empty if the source's state at this moment is unknown
         */
        Optional<State> read(Instant moment, PieceWriter writer) throws IOException;

        /** The state that was read last is stored as this piece. */
        void onStored(PieceHeader piece);

        /** The state that was read last is not stored, and no later one may build on these chunks. */
        void onLacking(PieceWriter.Lacking lost);
    }

    /** @param fields any further {@link Continuous#AGENT_FIELDS} */
    public record State(PieceWriter.Tree tree, Map<String, String> fields) {}

    private final PieceWriter.Spec spec;
    private final ClientKeys keys;
    private final JobStorage storage;
    private final JobMonitor monitor;

    /** The first root of each state so far. */
    private final List<StateLinks.Link> states = new ArrayList<>();

    private long maxBytes;
    private long maxFiles;
    private @Nullable Checkpoint last;

    private record Checkpoint(State state, Reference root, Coverage coverage, Instant changed) {}

    public StateSeries(PieceWriter.Spec spec, ClientKeys keys, JobStorage storage, JobMonitor monitor) {
        this.spec = spec;
        this.keys = keys;
        this.storage = storage;
        this.monitor = monitor;
    }

    /** Follows the source until the job is to end, and commits its backup. After a failure, the leader adopts the last checkpoint. */
    public Outcome.Builder run(Duration interval, Follower follower) throws IOException {
        requireRightClock();
        monitor.session(storage);
        monitor.phase("send");
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            ManifestWriter roots = new ManifestWriter((plain, children) -> {
                ChunkSealer.Sealed node = sealer.node(plain, children);
                storage.put(node.frame());
                return node.reference();
            });
            int failures = 0;
            for (Cadence cadence = new Cadence(monitor, interval); cadence.hasNext(); ) {
                Instant moment = cadence.next();
                if (last != null && !fits(moment, last.coverage())) {
                    monitor.warn("The clock of this machine was changed, so the job ends");
                    break;
                }
                failures = store(moment, follower, roots) ? 0 : failures + 1;
                if (failures == MAX_ATTEMPTS) {
                    throw lackingError();
                }
            }
        } catch (CancellationException e) {
            monitor.checkCancelled();
            monitor.say("", "the last state was given up, because it took too long");
        }
        return finish(follower);
    }

    private void requireRightClock() throws JobFailed {
        Duration error = Duration.between(Micros.toInstant(spec.record().backupTimeMicros()), Instant.now());
        if (error.abs().compareTo(MAX_CLOCK_ERROR) > 0) {
            throw new JobFailed(
                    "The clock of this machine is %d s from the leader's, so its states would have wrong times. Set it by NTP"
                            .formatted(error.abs().toSeconds()));
        }
    }

    private static boolean fits(Instant moment, Coverage coverage) {
        return moment.isAfter(coverage.until())
                && moment.isBefore(coverage.from().plusSeconds(Coverage.MAX_SECONDS));
    }

    /** Returns false if the storage lacks chunks. */
    private boolean store(Instant moment, Follower follower, ManifestWriter roots) throws IOException {
        JobMonitor own = monitor.forState();
        PieceWriter writer = newWriter(own);
        Optional<State> read;
        try {
            read = follower.read(moment, writer);
        } finally {
            monitor.count(own);
        }
        if (read.isEmpty()) {
            return true;
        }
        State state = read.get();
        PieceWriter.Contents contents = state.tree().contents();
        boolean isNew = last == null || !isSame(last.state().tree(), state.tree());
        int number = isNew ? states.size() : states.size() - 1;
        Instant since = isNew ? moment : states.getLast().since();
        Reference root = roots.writeRoot(
                contents.top(), state.tree().notes(), Optional.of(new StateLinks(since, moment, linksOf(number))));
        storage.flush();
        storage.awaitDurable();
        maxBytes = Math.max(maxBytes, contents.bytes());
        maxFiles = Math.max(maxFiles, contents.files());
        Checkpoint next = new Checkpoint(
                state,
                root,
                last == null ? Coverage.at(moment) : last.coverage().plus(moment),
                since);
        CatalogRecord record = spec.record();
        switch (commit(
                writer,
                record.withPiece(
                        Continuous.checkpointId(record.piece(), root.id().toString())),
                next)) {
            case PieceWriter.Lacking lost -> {
                follower.onLacking(lost);
                return false;
            }
            case PieceWriter.Committed done -> monitor.recordCheckpoint(done.header());
        }
        monitor.covers(moment);
        if (isNew) {
            states.add(new StateLinks.Link(moment, root));
            warnOfNewOmissions(state);
        }
        last = next;
        follower.onStored(own.committedPiece().orElseThrow());
        return true;
    }

    private PieceWriter newWriter(JobMonitor own) {
        return new PieceWriter(spec, keys, storage, own, PartPieces.Notes.NONE);
    }

    private static boolean isSame(PieceWriter.Tree one, PieceWriter.Tree other) {
        return one.notes().equals(other.notes())
                && one.contents().top().equals(other.contents().top());
    }

    /** The state before, and those whose numbers are its number with the low bits cleared. So a search reads a dozen roots. */
    private List<StateLinks.Link> linksOf(int number) {
        List<StateLinks.Link> links = new ArrayList<>();
        for (int earlier = number - 1; earlier >= 0; earlier = earlier == 0 ? -1 : earlier & (earlier - 1)) {
            links.addFirst(states.get(earlier));
        }
        return links;
    }

    private void warnOfNewOmissions(State state) {
        List<Omission> known =
                last == null ? List.of() : last.state().tree().notes().omissions();
        state.tree().notes().omissions().stream()
                .filter(omission -> !known.contains(omission))
                .forEach(omission -> monitor.warning(omission.pathBytes(), omission.reason()));
    }

    /** The totals are those of the largest state, because they limit a restore of any. */
    private PieceWriter.Result commit(PieceWriter writer, CatalogRecord record, Checkpoint checkpoint)
            throws IOException {
        Map<String, String> fields = new HashMap<>(checkpoint.state().fields());
        fields.put(Coverage.FIELD, checkpoint.coverage().text());
        fields.put(Continuous.CHANGED, Long.toString(checkpoint.changed().getEpochSecond()));
        writer.setContinuousFields(fields);
        return writer.commit(
                record,
                checkpoint.root(),
                new PieceWriter.Contents(checkpoint.state().tree().contents().top(), maxBytes, maxFiles));
    }

    private Outcome.Builder finish(Follower follower) throws IOException {
        if (last == null) {
            return Outcome.newBuilder().setState(Outcome.State.CANCELLED).setMessage("Ended before its first state");
        }
        if (!(commit(newWriter(monitor), spec.record(), last) instanceof PieceWriter.Committed done)) {
            throw lackingError();
        }
        follower.onStored(monitor.committedPiece().orElseThrow());
        int warnings = monitor.warnings();
        return Outcome.newBuilder()
                .setState(warnings > 0 ? Outcome.State.COMPLETED_WITH_WARNINGS : Outcome.State.COMPLETED)
                .setMessage(warnings > 0 ? "The job's log has warnings" : "")
                .setWarnings(warnings)
                .setPieceHeader(WireCodec.bytes(done.header()))
                .setRoot(WireCodec.bytes(done.root()))
                .setSourceBytes(done.bytes())
                .setFilesTotal(done.files());
    }

    private static JobFailed lackingError() {
        return new JobFailed("The storage lacks chunks that it was sent; check its store");
    }
}
