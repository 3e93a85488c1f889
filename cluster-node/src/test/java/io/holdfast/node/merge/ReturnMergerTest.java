package io.holdfast.node.merge;

import static io.holdfast.node.state.TestCluster.CRIT;
import static io.holdfast.node.state.TestCluster.NONCRIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.raft.SubmitException;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.StateCommand;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ReturnMergerTest {
    private final TestCluster lost = TestCluster.create();
    private final SplitSites sites = SplitSites.after(lost);
    private final TestCluster active = sites.active();

    @Test
    void theNextLeaderFinishesAnInterruptedMerge() throws IOException {
        hold(CRIT);
        hold(NONCRIT);
        Consumer<StateCommand> deposed = command -> {
            if (!active.state().holds().isEmpty()) {
                throw new ApiException(ApiException.Kind.UNAVAILABLE, "Not the leader.", "");
            }
            active.apply(command);
        };

        assertThatThrownBy(() -> handOver("l1", deposed)).isInstanceOf(SubmitException.Unavailable.class);
        assertThat(active.state().holds()).hasSize(1);

        handOver("l1", active::apply);
        assertThat(active.state().holds()).hasSize(2);
    }

    @Test
    void aLateMemberBringsBackNoHoldThatWasReleasedSince() throws IOException {
        hold(CRIT);
        handOver("l1", active::apply);
        active.apply(new StateCommand.HoldRelease(CRIT, "ada", "settled"));

        handOver("l2", active::apply);

        assertThat(active.state().holds()).isEmpty();
    }

    @Test
    void aMemberWithALongerLogIsMergedToo() throws IOException {
        hold(CRIT);
        handOver("l1", active::apply);
        hold(NONCRIT);

        handOver("l2", active::apply);

        assertThat(active.state().holds()).hasSize(2);
    }

    private void hold(UUID client) {
        lost.apply(new StateCommand.HoldAdd(client, Optional.empty(), Optional.of(client), "ada", "lawsuit"));
    }

    /** Each call meets a leader that has just started. */
    private void handOver(String member, Consumer<StateCommand> writer) throws IOException {
        ByteString bytes = sites.report(member).toBytes();
        UUID id = UUID.randomUUID();
        active.apply(new StateCommand.ReportBegin(
                member,
                id,
                bytes.size(),
                ByteString.copyFrom(
                        Hashing.sha256().hashBytes(bytes.toByteArray()).asBytes())));
        active.apply(new StateCommand.ReportChunk(id, 0, bytes));
        StateCommand end = new StateCommand.ReportEnd(id);
        new ReturnMerger(active::state, writer, (_, _, _) -> lost.state(), _ -> false)
                .beforeAccepting(member, new CommandEntry(id, active.state().epoch(), 0, end));
        active.apply(end);
    }
}
