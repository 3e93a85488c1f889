package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The partially received snapshot that seeds a new lineage. */
final class SeedSnapshotSection extends ClusterStateSection {
    @Nullable
    MultipartLogValue partialSeed;

    SeedSnapshotSection(StateSections sections) {
        super(sections);
    }

    @Override
    void write(State.Builder builder) {
        MultipartLogValue parts = partialSeed;
        if (parts != null) {
            builder.setSeeding(parts.toProto());
        }
    }

    @Override
    void read(State proto) {
        partialSeed = proto.hasSeeding() ? MultipartLogValue.fromProto(proto.getSeeding()) : null;
    }

    CommandReply begin(StateCommand.SeedBegin command) {
        if (sections.site.epoch.n() > 0) {
            return refused(
                    Code.CONFLICT,
                    "Refused a seed: this lineage has its state, in epoch %s.".formatted(sections.site.epoch),
                    "Seed a new lineage.");
        }
        partialSeed = new MultipartLogValue(command.seed(), command.totalBytes(), command.sha256(), List.of());
        return new Done(0);
    }

    CommandReply appendChunk(StateCommand.SeedChunk command) {
        MultipartLogValue seed = partialSeed;
        if (seed == null || !seed.id().equals(command.seed())) {
            return refuseUnknownSeed(command.seed());
        }
        if (command.sequence() < seed.chunks().size()) {
            return new Done(0);
        }
        if (!seed.accepts(command.sequence(), command.data())) {
            return refused(
                    Code.CORRUPT,
                    "Refused piece %s of seed %s: %s was expected, of at most %s bytes and %s in all."
                            .formatted(
                                    command.sequence(),
                                    command.seed(),
                                    seed.chunks().size(),
                                    StateCommand.MAX_CHUNK_BYTES,
                                    seed.totalBytes()),
                    "Begin the seed again.");
        }
        partialSeed = seed.withChunk(command.data());
        return new Done(0);
    }

    private CommandReply refuseUnknownSeed(UUID seed) {
        return refused(
                Code.CONFLICT,
                "Refused: seed " + seed + " was not begun here, or another one has replaced it.",
                "Begin the seed again.");
    }

    CommandReply end(StateCommand.SeedEnd command, long nowMicros, long index, Optional<ClusterState> expectedSeed) {
        MultipartLogValue seed = partialSeed;
        if (seed == null || !seed.id().equals(command.seed())) {
            return refuseUnknownSeed(command.seed());
        }
        ByteString bytes = ByteString.copyFrom(seed.chunks());
        if (bytes.size() != seed.totalBytes() || !ClusterState.sha256(bytes).equals(seed.sha256())) {
            sections.keepChangesOnRefusal = true;
            partialSeed = null;
            return refused(
                    Code.CORRUPT,
                    "Refused seed %s: its %s bytes do not match the announced hash of %s bytes."
                            .formatted(command.seed(), bytes.size(), seed.totalBytes()),
                    "Begin the seed again.");
        }
        ClusterState seedState =
                expectedSeed.filter(k -> k.hash().equals(seed.sha256())).orElseGet(() -> ClusterState.parse(bytes));
        int order = command.change().epoch().compareTo(seedState.epoch());
        boolean completesSwitchover = order == 0
                && !seedState.epochs().isEmpty()
                && seedState
                        .epochs()
                        .getLast()
                        .change()
                        .lineage()
                        .equals(command.change().lineage());
        if (order < 0 || order == 0 && !completesSwitchover) {
            return refused(
                    Code.STALE_EPOCH,
                    "Refused seed %s for epoch %s: its state is in epoch %s."
                            .formatted(command.seed(), command.change().epoch(), seedState.epoch()),
                    "Take a higher epoch.");
        }
        install(seedState, command.change(), nowMicros, index, completesSwitchover);
        return new Done(0);
    }

    private void install(
            ClusterState seedState,
            StateCommand.EpochChange change,
            long nowMicros,
            long index,
            boolean completesSwitchover) {
        PersistentMap<UUID, AuditAndReplySection.CachedReply> own = sections.journal.repliesByOperation;
        sections.replaceWith(seedState);
        partialSeed = null;
        sections.divergence.uploads = PersistentMap.empty();
        // The parent's log indexes mean nothing here, so its cached replies get this entry's index.
        sections.journal.repliesByOperation = PersistentMap.empty();
        sections.journal.operationOrder = PersistentMap.empty();
        seedState
                .sections()
                .journal
                .repliesByOperation
                .forEach(e -> sections.journal.cacheReply(
                        e.getKey(), index, e.getValue().reply()));
        own.forEach(e -> sections.journal.cacheReply(
                e.getKey(), e.getValue().index(), e.getValue().reply()));
        sections.site.replicationStatus = new ReplicationStatus(ReplicationStatus.Mode.ASYNC, nowMicros, 0);
        if (!completesSwitchover && seedState.isSeeded()) {
            sections.site.forcedFailoverMicros =
                    seedState.hasOneSite() ? 0 : nowMicros; // one site: nothing to reconcile
            List<FailoverBaseline> more = new ArrayList<>(sections.resources.baselines);
            more.add(new FailoverBaseline(change.epoch(), PersistentMap.empty()));
            sections.resources.baselines = List.copyOf(more);
            sections.site.interruptJobs(change.epoch(), nowMicros);
        }
        sections.site.beginEpoch(change, nowMicros, completesSwitchover);
    }
}
