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
    @Nullable MultipartLogValue seeding;

    SeedSnapshotSection(StateSections all) {
        super(all);
    }

    @Override
    void write(State.Builder b) {
        MultipartLogValue parts = seeding;
        if (parts != null) {
            b.setSeeding(parts.toProto());
        }
    }

    @Override
    void read(State p) {
        seeding = p.hasSeeding() ? MultipartLogValue.of(p.getSeeding()) : null;
    }

    CommandReply begin(StateCommand.SeedBegin c) {
        if (all.site.epoch.n() > 0) {
            return refused(
                    Code.CONFLICT,
                    "Refused a seed: this lineage has its state, in epoch " + all.site.epoch + ".",
                    "Seed a new lineage.");
        }
        seeding = new MultipartLogValue(c.seed(), c.totalBytes(), c.sha256(), List.of());
        return new Done(0);
    }

    CommandReply chunk(StateCommand.SeedChunk c) {
        MultipartLogValue seed = seeding;
        if (seed == null || !seed.seed().equals(c.seed())) {
            return wrongSeed(c.seed());
        }
        if (c.sequence() < seed.chunks().size()) {
            return new Done(0);
        }
        if (c.sequence() > seed.chunks().size()
                || c.data().size() > StateCommand.MAX_SEED_CHUNK
                || seed.receivedBytes() + c.data().size() > seed.totalBytes()) {
            return refused(
                    Code.CORRUPT,
                    "Refused piece "
                            + c.sequence()
                            + " of seed "
                            + c.seed()
                            + ": "
                            + seed.chunks().size()
                            + " was expected, of at most "
                            + StateCommand.MAX_SEED_CHUNK
                            + " bytes and "
                            + seed.totalBytes()
                            + " in all.",
                    "Begin the seed again.");
        }
        seeding = seed.plus(c.data());
        return new Done(0);
    }

    private CommandReply wrongSeed(UUID seed) {
        return refused(
                Code.CONFLICT,
                "Refused: seed " + seed + " was not begun here, or another one has replaced it.",
                "Begin the seed again.");
    }

    CommandReply end(StateCommand.SeedEnd c, long now, long index, Optional<ClusterState> known) {
        MultipartLogValue seed = seeding;
        if (seed == null || !seed.seed().equals(c.seed())) {
            return wrongSeed(c.seed());
        }
        ByteString bytes = ByteString.copyFrom(seed.chunks());
        if (bytes.size() != seed.totalBytes()
                || !ClusterState.sha256(bytes).equals(seed.sha256())) {
            all.keepsOnRefusal = true;
            seeding = null;
            return refused(
                    Code.CORRUPT,
                    "Refused seed "
                            + c.seed()
                            + ": its "
                            + bytes.size()
                            + " bytes do not match the announced hash of "
                            + seed.totalBytes()
                            + " bytes.",
                    "Begin the seed again.");
        }
        ClusterState planted =
                known.filter(k -> k.hash().equals(seed.sha256()))
                        .orElseGet(() -> ClusterState.parse(bytes));
        int order = c.change().epoch().compareTo(planted.epoch());
        boolean completes =
                order == 0
                        && !planted.epochs().isEmpty()
                        && planted.epochs()
                                .getLast()
                                .change()
                                .lineage()
                                .equals(c.change().lineage());
        if (order < 0 || order == 0 && !completes) {
            return refused(
                    Code.STALE_EPOCH,
                    "Refused seed "
                            + c.seed()
                            + " for epoch "
                            + c.change().epoch()
                            + ": its state is in epoch "
                            + planted.epoch()
                            + ".",
                    "Take a higher epoch.");
        }
        plant(planted, c.change(), now, index, completes);
        return new Done(0);
    }

    private void plant(
            ClusterState planted,
            StateCommand.EpochChange change,
            long now,
            long index,
            boolean completes) {
        PersistentMap<UUID, AuditAndReplySection.CachedReply> own = all.journal.operations;
        all.take(planted);
        seeding = null;
        all.returns.uploads = PersistentMap.empty();
        // The parent's log indexes mean nothing here, so its cached replies get this entry's index.
        all.journal.operations = PersistentMap.empty();
        all.journal.operationOrder = PersistentMap.empty();
        planted.sections()
                .journal
                .operations
                .forEach(e -> all.journal.remember(e.getKey(), index, e.getValue().reply()));
        own.forEach(
                e -> all.journal.remember(e.getKey(), e.getValue().index(), e.getValue().reply()));
        all.site.repl = new ReplicationStatus(ReplicationStatus.Mode.ASYNC, now, 0);
        if (!completes && planted.isSeeded()) {
            all.site.forcedMicros = planted.hasOneSite() ? 0 : now; // one site: nothing to reconcile
            List<FailoverBaseline> more = new ArrayList<>(all.resources.forks);
            more.add(new FailoverBaseline(change.epoch(), PersistentMap.empty()));
            all.resources.forks = List.copyOf(more);
            all.site.interrupt(change.epoch(), now);
        }
        all.site.beginEpoch(change, now, completes);
    }
}
