package io.holdfast.node.cli.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.GroupRestoreApi.DeviceResult;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.api.GroupRestoreApi.ReferenceBackup;
import io.holdfast.node.api.Moment;
import io.holdfast.standard.TagRule;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupRestoreCommandTest {
    private static final List<String> MODELS = List.of("north", "south");

    @Test
    void typedRulesComeBeforeEqualTags() {
        assertThat(GroupRestoreCommand.buildRules(MODELS, List.of("N*", "S"), List.of("v=2 *=south")))
                .containsExactly(
                        new TagRule("v=2 *", true, 1), new TagRule("N*", false, 0), new TagRule("S", false, 1));
    }

    @Test
    void aReferenceThatClaimsAnothersTagStopsTheJobUntilSomebodyChooses() {
        assertThatThrownBy(() -> GroupRestoreCommand.buildRules(MODELS, List.of("S", "S"), List.of()))
                .hasMessageContaining("north and south both have the tag 'S'");
        assertThat(GroupRestoreCommand.buildRules(MODELS, List.of("S", "S"), List.of("S=south")))
                .containsExactly(new TagRule("S", true, 1));
    }

    @Test
    void aRuleNamesAReference() {
        for (String wrong : List.of("south", "=south", "*=east")) {
            assertThatThrownBy(() -> GroupRestoreCommand.buildRules(MODELS, List.of("N", "S"), List.of(wrong)))
                    .hasMessageContaining("is not a valid rule");
        }
    }

    private static GroupRestore job(int piece, String to, GroupState state, boolean dryRun, DeviceResult result) {
        ReferenceBackup south = new ReferenceBackup(new UUID(0, piece), "south", "S", Moment.of(0), false);
        return new GroupRestore(
                new UUID(1, piece),
                state,
                dryRun,
                "models",
                to,
                "ada",
                Moment.of(0),
                null,
                List.of(south),
                List.of(),
                Map.of(result, 1),
                List.of());
    }

    @Test
    void onlyWhatThisGroupWasReallyGivenCountsAsChosen() {
        List<GroupRestore> jobs = List.of(
                job(1, "houses", GroupState.COMPLETE, true, DeviceResult.WOULD_RESTORE),
                job(2, "houses", GroupState.PREPARED, false, DeviceResult.WAITING),
                job(3, "houses", GroupState.CANCELLED, false, DeviceResult.RESTORED),
                job(4, "trial", GroupState.COMPLETE, false, DeviceResult.RESTORED),
                job(5, "houses", GroupState.INCOMPLETE, false, DeviceResult.RESTORED),
                job(6, "houses", GroupState.COMPLETE, false, DeviceResult.RESTORED));
        assertThat(GroupRestoreCommand.lastRestoredBackup(jobs, "houses", "south"))
                .contains(new UUID(0, 5));
        assertThat(GroupRestoreCommand.lastRestoredBackup(jobs, "houses", "north"))
                .isEmpty();
    }

    @Test
    void nobodyIsToldToBackUpYesterday() {
        assertThat(GroupRestoreCommand.noBackupError("south", null).nextStep()).contains("holdfast backup south");
        assertThat(GroupRestoreCommand.noBackupError("south", "yesterday").nextStep())
                .contains("omit --at", "holdfast backups --client south");
    }
}
