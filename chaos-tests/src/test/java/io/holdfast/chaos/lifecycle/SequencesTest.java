package io.holdfast.chaos.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
@Tag("gate")
class SequencesTest {
    private static List<Step> draw(long seed) {
        return Sequences.draw(seed, 40, Operations.ALL);
    }

    @Test
    void aSeedFixesASequenceThatCanBeReplayed() {
        for (int seed = 0; seed < 50; seed++) {
            assertThat(Sequences.parse(Sequences.print(draw(seed))))
                    .isEqualTo(draw(seed))
                    .isNotEqualTo(draw(seed + 1L));
        }
    }

    @Test
    void everyOperationIsDrawnAndTheDefaultRestoreNeverHasTwoAnswers() {
        Set<Operation> drawn = new HashSet<>();
        for (int seed = 0; seed < 200; seed++) {
            Model model = new Model();
            for (Step step : draw(seed)) {
                drawn.add(step.operation());
                step.applyTo(model);
                assertThat(model.clients())
                        .as("seed %d, %s", seed, step)
                        .allMatch(client ->
                                client.latest().anyOf().size() <= 1 && (client.isRestorable() || client.wasAttacked()));
            }
        }
        assertThat(drawn).containsAll(Operations.ALL);
    }

    @Test
    void theSeedOfTheGateRunsATestedPlan() {
        assertThat(Sequences.print(draw(101))).containsSubsequence("test:db", "failover", "plan:db");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--replay failovr | is no operation; choose from",
                "--replay backup | backup:web",
                "--replay split:web | is no step",
                "--replay return | is not possible",
                "--replay split --seed 1 | cannot be combined with --seed",
                "--without rotat | is no operation",
                "--steps 0 | from 1 to",
                "--workload lifecycle,gc | other workloads"
            })
    void badInputIsRefused(String words, String message) {
        StringWriter errors = new StringWriter();
        assertThat(LifecycleCommand.commandLine()
                        .setErr(new PrintWriter(errors, true))
                        .execute((words + " --check-usage").split(" ")))
                .isEqualTo(2);
        assertThat(errors.toString()).contains(message);
    }
}
