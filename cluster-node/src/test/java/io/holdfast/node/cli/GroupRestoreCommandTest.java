package io.holdfast.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.TagRule;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupRestoreCommandTest {
    private static final List<String> MODELS = List.of("north", "south");

    @Test
    void typedRulesComeBeforeEqualTags() {
        assertThat(GroupRestoreCommand.rules(MODELS, List.of("N*", "S"), List.of("v=2 *=south")))
                .containsExactly(
                        new TagRule("v=2 *", true, 1),
                        new TagRule("N*", false, 0),
                        new TagRule("S", false, 1));
    }

    @Test
    void aReferenceThatClaimsAnothersTagStopsTheJobUntilSomebodyChooses() {
        assertThatThrownBy(() -> GroupRestoreCommand.rules(MODELS, List.of("S", "S"), List.of()))
                .hasMessageContaining("north and south both have the tag 'S'");
        assertThat(GroupRestoreCommand.rules(MODELS, List.of("S", "S"), List.of("S=south")))
                .containsExactly(new TagRule("S", true, 1));
    }

    @Test
    void aRuleNamesAReference() {
        for (String wrong : List.of("south", "=south", "*=east")) {
            assertThatThrownBy(() ->
                            GroupRestoreCommand.rules(MODELS, List.of("N", "S"), List.of(wrong)))
                    .hasMessageContaining("is no rule");
        }
    }

    @Test
    void nobodyIsToldToBackUpYesterday() {
        assertThat(GroupRestoreCommand.noBackup("south", null).next())
                .contains("holdfast backup south");
        assertThat(GroupRestoreCommand.noBackup("south", "yesterday").next())
                .contains("leave out --at", "holdfast pieces --client south");
    }
}
