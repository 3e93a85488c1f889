package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.jobs.RansomwareRule.CleanBackup;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.standard.FileChanges;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RansomwareRuleTest {
    private static FileChanges encrypted(long files) {
        return new FileChanges(0, files, 0, 0, files, false);
    }

    private static CleanBackup night(long encrypted) {
        return new CleanBackup(encrypted(encrypted), false);
    }

    private static boolean isSuspect(long encrypted, long files, CleanBackup... history) {
        return RansomwareRule.suspicionReason(
                        encrypted(encrypted), new JobTotals(files, 0, 1000, 0, 0, 0, 0), List.of(history))
                .isPresent();
    }

    @Test
    void theThresholdIsTwoPercentWithinBounds() {
        Map.of(100, 20, 10_000, 200, 1_000_000, 500).forEach((files, least) -> {
            assertThat(isSuspect(least, files)).isTrue();
            assertThat(isSuspect(least - 1, files)).isFalse();
        });
    }

    @Test
    void whatAClientUsuallyDoesIsNotSuspect() {
        assertThat(isSuspect(45, 1000, night(15), night(19), night(0))).isFalse();
        assertThat(isSuspect(46, 1000, night(15), night(19), night(0))).isTrue();
    }

    @Test
    void oneNightBelowTheThresholdDoesNotRaiseIt() {
        assertThat(isSuspect(20, 1000, night(19), night(0))).isTrue();
    }

    @Test
    void aFalseAlarmThatWasMarkedGoodIsNotRepeated() {
        CleanBackup accepted = new CleanBackup(encrypted(100), true);
        assertThat(isSuspect(300, 1000, accepted, night(0), night(0))).isFalse();
        assertThat(isSuspect(301, 1000, accepted, night(0), night(0))).isTrue();
    }

    @Test
    void aLargeFalseAlarmDoesNotHideALaterAttack() {
        CleanBackup accepted = new CleanBackup(encrypted(950), true);
        assertThat(isSuspect(900, 1000, accepted, night(0), night(0))).isTrue();
        assertThat(isSuspect(31, 40, new CleanBackup(encrypted(20), true), night(0), night(0)))
                .isTrue();
    }

    @Test
    void aBusyClientCanStillBeAttacked() {
        assertThat(isSuspect(700, 1000, night(400), night(400))).isFalse();
        assertThat(isSuspect(701, 1000, night(400), night(400))).isTrue();
    }

    @Test
    void aClientThatRewritesEverythingEachNightIsNotSuspect() {
        assertThat(isSuspect(1000, 1000, night(990), night(990))).isFalse();
    }

    @Test
    void manyFilesPackedIntoFewAreNotSuspect() {
        FileChanges packed = new FileChanges(27, 20, 0, 545, 0, false);
        JobTotals totals = new JobTotals(260, 0, 1000, 0, 600, 590, 0);
        assertThat(RansomwareRule.suspicionReason(packed, totals, List.of())).isEmpty();
    }

    @Test
    void mostFilesReplacedAreSuspectOnlyByNewDataThatDoesNotCompress() {
        FileChanges most = new FileChanges(300, 300, 0, 300, 0, false);
        assertThat(RansomwareRule.suspicionReason(most, new JobTotals(1000, 0, 1000, 0, 600, 590, 0), List.of()))
                .contains("600 of 1,000 files were replaced by data that does not compress");
        assertThat(RansomwareRule.suspicionReason(most, new JobTotals(1000, 0, 1000, 0, 600, 300, 0), List.of()))
                .as("an upgrade")
                .isEmpty();
        assertThat(RansomwareRule.suspicionReason(most, new JobTotals(1000, 0, 1000, 0, 10, 10, 0), List.of()))
                .as("a restore")
                .isEmpty();
    }
}
