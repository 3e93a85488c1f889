package io.holdfast.node.service.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.StatusView.Member;
import io.holdfast.node.api.StatusView.Need;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LeaderNeedsTest {
    private static final Need DISK = new Need("disk", "node d1", "97 % full", "holdfast gc");

    @Test
    void theLeadersProblemsAreAddedOnceAndTheWorstComesFirst() {
        Need stopped = new Need("plan-stopped", "plan shop", "It has stopped", "holdfast plan runs");
        Need sameDisk = new Need("disk", "node d1", "96 % full", "holdfast gc");

        assertThat(LeaderNeeds.addTo(
                        List.of(DISK), "l1", CompletableFuture.completedFuture(List.of(sameDisk, stopped))))
                .containsExactly(stopped, DISK);
    }

    @Test
    void withoutAnAnswerTheListSaysThatItIsIncomplete() {
        assertThat(LeaderNeeds.addTo(List.of(), "l1", CompletableFuture.failedFuture(new IOException("reset"))))
                .singleElement()
                .satisfies(need -> assertThat(need.what()).contains("l1", "cannot know"));
    }

    @Test
    void onlyAnActiveLeaderThatAdmitsNodesIsAsked() {
        assertThat(LeaderNeeds.canBeAsked(leader("ACTIVE", "0.5"))).isTrue();
        assertThat(LeaderNeeds.canBeAsked(leader("ACTIVE", "0.4"))).isFalse();
        assertThat(LeaderNeeds.canBeAsked(leader("UNKNOWN", "0.5"))).isFalse();
    }

    private static Member leader(String role, String version) {
        return new Member("l1", "local", "", true, role, true, null, 1, null, version);
    }
}
