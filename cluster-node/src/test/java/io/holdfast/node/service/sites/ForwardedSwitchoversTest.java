package io.holdfast.node.service.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StepView;
import io.holdfast.node.rest.FakeNodeApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ForwardedSwitchoversTest {
    private final ForwardedSwitchovers sent = new ForwardedSwitchovers();
    private final FakeNodeApi leader = new FakeNodeApi("l2", "ACTIVE", true);
    private final UUID operation = new UUID(5, 5);

    @Test
    void theLeaderTellsOfAMoveUntilItHasAnswered() {
        leader.steps = () -> List.of(new StepView("drain", 5, ""));
        List<Optional<MoveView>> seen = new ArrayList<>();
        leader.meanwhile = () -> {
            seen.add(sent.progress(operation));
            seen.add(sent.progress(new UUID(5, 6)));
        };
        Requests.Switchover move = new Requests.Switchover("dr", "ada", "", operation, null, null);
        assertThat(sent.forward(operation, Apis.of(leader), () -> leader.switchover(move))
                        .to())
                .isEqualTo("dr");
        assertThat(seen.get(0).map(MoveView::steps)).contains(leader.steps.get());
        assertThat(seen.get(1)).isEmpty();
        assertThat(sent.progress(operation)).isEmpty();
    }

    @Test
    void aSwitchoverIsForgottenWhenTheLeaderRefuses() {
        assertThatThrownBy(() -> sent.forward(operation, Apis.of(leader), () -> {
                    throw new IllegalStateException("refused");
                }))
                .hasMessage("refused");
        assertThat(sent.progress(operation)).isEmpty();
        assertThat(sent.forward(null, Apis.of(leader), () -> "done")).isEqualTo("done");
    }
}
