package io.holdfast.chaos.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShortenerTest {
    private static final List<Step> CAUSE = Sequences.parse("add:web split hold:web failover return");
    private static final List<Step> LONG = Sequences.parse(
            "add:app add:web rotate split heal backup:web split write:app hold:web failover restore:app passwd return failback collect");

    private final List<List<Step>> played = new ArrayList<>();

    /** Loses a hold once the steps of the cause have run in order, and always has another violation too. */
    private static List<Violation> violations(List<Step> steps) {
        Violation other = new Violation(1, "default", Client.WEB, "");
        int matched = 0;
        for (int i = 0; i < steps.size(); i++) {
            if (steps.get(i).equals(CAUSE.get(matched)) && ++matched == CAUSE.size()) {
                return List.of(other, new Violation(i + 1, "held", Client.WEB, ""));
            }
        }
        return List.of(other);
    }

    private List<Step> shorten(int maxTries) {
        return Shortener.shorten(LONG, violations(LONG).getLast(), maxTries, steps -> {
            played.add(steps);
            return violations(steps);
        });
    }

    @Test
    void onlyTheCauseRemains() {
        assertThat(shorten(100)).isEqualTo(CAUSE);
        assertThat(played)
                .doesNotHaveDuplicates()
                .allMatch(steps -> Sequences.withoutImpossible(steps).equals(steps));
    }

    @Test
    void theFirstTryDropsTheOtherClients() {
        assertThat(shorten(1)).containsSubsequence(CAUSE).noneMatch(step -> step.client() == Client.APP);
        assertThat(played).hasSize(1);
    }

    @Test
    void withoutTriesTheSequenceEndsAtTheViolation() {
        assertThat(shorten(0)).isEqualTo(LONG.subList(0, LONG.size() - 2));
        assertThat(played).isEmpty();
    }
}
