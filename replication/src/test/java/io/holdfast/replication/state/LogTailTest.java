package io.holdfast.replication.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LogTailTest {
    private static LogTail.LogEntry entry(long term, long index, StateCommand command) {
        return new LogTail.LogEntry(
                term, index, new CommandEntry(new UUID(7, index), Samples.FIRST, index, command).toBytes());
    }

    private static LogTail tail(long term, LogTail.LogEntry... entries) {
        return new LogTail(
                Samples.LINEAGE,
                1,
                0,
                ClusterState.empty()
                        .apply(
                                new CommandEntry(
                                        Samples.id(1),
                                        Samples.FIRST,
                                        0,
                                        StateCommand.EpochChange.first(Samples.FIRST, Samples.LINEAGE, "init")),
                                0)
                        .state()
                        .toBytes(),
                List.of(entries),
                term,
                entries.length);
    }

    @Test
    void uncommittedEntriesAreTakenOver() {
        LogTail tail = tail(
                2,
                entry(1, 1, Samples.opened(20)),
                new LogTail.LogEntry(2, 2, ByteString.EMPTY),
                entry(2, 3, Samples.completed(20)));
        ClusterState state = tail.materialize();
        assertThat(state.unprotectedPieces()).hasSize(1);
        StateCommand.EpochChange fork = tail.seed(
                        Samples.SECOND, Samples.id(3), EpochChangeKind.FORCED, "failover", "alice", 0)
                .change();
        assertThat(fork.forkTerm()).isEqualTo(2);
        assertThat(fork.forkIndex()).isEqualTo(3);
        assertThat(fork.forkHash()).isEqualTo(seedState(tail, Samples.SECOND).hash());
    }

    /** The write would otherwise replace changes that its author has never read. */
    @Test
    void aVersionReadAtTheOtherSideOfAForkIsRefused() {
        Resource client = Samples.client(10, "web1");
        StateCommand put = new StateCommand.PutResource(client, StateCommand.ANY_VERSION);
        LogTail shared = tail(1, entry(1, 1, put));
        ClusterState old = tail(1, entry(1, 1, put), entry(1, 2, put)).materialize();
        ClusterState forked = apply(seedState(shared, Samples.SECOND), put).state();
        ClusterState rival =
                apply(seedState(shared, new Epoch(2, Site.LOCAL)), put).state();

        for (ClusterState other : List.of(old, rival)) {
            long read = other.resource(client.id()).orElseThrow().version();
            assertThat(apply(forked, new StateCommand.PutResource(client, read)).reply())
                    .isInstanceOfSatisfying(
                            CommandReply.Refused.class,
                            refused -> assertThat(refused.code()).isEqualTo(CommandReply.Code.VERSION_MISMATCH));
        }
    }

    @Test
    void aSwitchoverKeepsTheVersions() {
        StateCommand put = new StateCommand.PutResource(Samples.client(10, "web1"), StateCommand.ANY_VERSION);
        LogTail drained = tail(1, entry(1, 1, put));

        assertThat(seedState(drained, drained.materialize().epoch())).isEqualTo(drained.materialize());
    }

    private static ClusterState seedState(LogTail tail, Epoch epoch) {
        return ClusterState.parse(tail.seed(epoch, Samples.id(3), EpochChangeKind.FORCED, "", "alice", 0)
                .bytes());
    }

    private static LogEntryResult apply(ClusterState state, StateCommand command) {
        return state.apply(new CommandEntry(UUID.randomUUID(), state.epoch(), 9, command), 9);
    }

    @Test
    void inOneLineageTheHighestTermThenIndexIsTheNewest() {
        LogTail shorter = tail(2, entry(2, 1, Samples.opened(20)));
        LogTail longer = tail(1, entry(1, 1, Samples.opened(20)), entry(1, 2, Samples.opened(21)));
        assertThat(LogTail.newest(List.of(longer, shorter))).contains(shorter);
        assertThat(LogTail.newest(List.of())).isEmpty();
    }

    /** What is protected in the newer lineage is in no log of the older one, however long that is. */
    @Test
    void aWholeLogOfANewerLineageWinsOverALongerOneOfAnOlder() {
        LogTail old = tail(7, entry(7, 1, Samples.opened(20)), entry(7, 2, Samples.opened(21)));
        LogTail next = seeded(Samples.SECOND, Samples.id(3));
        assertThat(LogTail.newest(List.of(old, next))).contains(next);
    }

    /** P3: a fork failed, and the lineage that it had left went on in a newer epoch. */
    @Test
    void aLineageThatWentOnWinsOverAForkThatFailed() {
        LogTail old = tail(2, entry(2, 1, Samples.opened(20)));
        LogTail fork = seeded(Samples.SECOND, Samples.id(3));
        assertThat(LogTail.newest(List.of(old, fork))).contains(fork);
        LogTail returned = old.withJoinedEpoch(new Epoch(4, Samples.FIRST.site()));
        assertThat(LogTail.newest(List.of(returned, fork))).contains(returned);
        assertThat(returned.rank().orElseThrow().lineage()).isEqualTo(Samples.FIRST);
    }

    /** A member that has joined and waits for its seed counts with the log of the lineage before. */
    @Test
    void aLogWithoutItsSeedIsNotWhole() {
        LogTail joined = new LogTail(Samples.id(3), 0, -1, ClusterState.empty().toBytes(), List.of(), 0, -1);
        LogTail old = tail(1, entry(1, 1, Samples.opened(20)));
        assertThat(joined.rank()).isEmpty();
        assertThat(LogTail.newest(List.of(joined, old))).contains(old);
        // A planned move names the next lineage in the old one's log; that does not open it there.
        assertThat(old.rank().orElseThrow().lineage()).isEqualTo(Samples.FIRST);
    }

    private static LogTail seeded(Epoch epoch, UUID lineage) {
        ClusterState state = ClusterState.empty()
                .apply(
                        new CommandEntry(
                                Samples.id(9), epoch, 0, StateCommand.EpochChange.first(epoch, lineage, "init")),
                        0)
                .state();
        return new LogTail(lineage, 1, 0, state.toBytes(), List.of(), 1, 0);
    }

    @Test
    void gapIsRefused() {
        assertThatThrownBy(() -> tail(1, entry(1, 1, Samples.opened(20)), entry(1, 3, Samples.opened(21))))
                .hasMessageContaining("expected entry 2");
    }
}
