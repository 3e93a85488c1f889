package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.node.api.BrowseApi.ChangeList;
import io.holdfast.node.api.BrowseApi.PathChange;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.plans.RestoreRules.Standing;
import io.holdfast.node.plans.RestoreRules.Verdict;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlanSafetyTest {
    @Test
    void aMachinesOwnFilesAreNeverWarmed() {
        assertThat(List.of("/", "/etc", "/etc/ssh", "/etc/ssh/sshd_config", "/boot"))
                .allMatch(MachineFiles::areIn)
                .noneMatch(SourceRestores::isWarmable);
        assertThat(List.of("/etc/nginx", "/etcetera", "/srv/etc", "sqlite:///etc/a.db"))
                .noneMatch(MachineFiles::areIn);
    }

    @ParameterizedTest
    @CsvSource({
        // mode, source, standing, the backup is this machine's, the other machine runs, verdict
        "RECOVER, /srv, OUTDATED, false, false, RESTORE",
        "RECOVER, /srv, OUTDATED, false, true, OTHER_MACHINE_RUNS",
        "RECOVER, /srv, IN_SERVICE, true, true, KEEP",
        "RECOVER, /etc, OUTDATED, true, false, FOREIGN_FILES",
        "REWIND, /srv, IN_SERVICE, false, true, RESTORE",
        "REWIND, /srv, OUTDATED, false, true, OTHER_MACHINE_RUNS",
        "REWIND, /etc, IN_SERVICE, true, false, RESTORE",
        "REWIND, /etc, IN_SERVICE, false, false, FOREIGN_FILES",
        "REWIND, /etc, REPLICATED, true, false, KEEP_OWN_FILES",
        "MOVE, /srv, OUTDATED, false, true, RESTORE",
        "TEST, /srv, OUTDATED, false, true, RESTORE",
        "TEST, /srv, IN_SERVICE, true, false, UNTESTABLE",
        "TEST, /srv, REPLICATED, true, false, KEEP"
    })
    void eachModeReplacesOnlyWhatItMay(
            RunMode mode, String source, Standing standing, boolean isOwn, boolean otherRuns, Verdict verdict) {
        assertThat(RestoreRules.decide(mode, source, standing, () -> isOwn, () -> otherRuns))
                .isEqualTo(verdict);
    }

    @Test
    void aGuestThatStaysOffForLackOfEvidenceIsAWarning() {
        ActionReply reply =
                ActionReply.newBuilder().setSucceeded(true).setWarns(true).build();
        assertThat(TaskResult.of(reply, Site.DR).state()).isEqualTo(TaskState.WARNING);
    }

    @Test
    void nothingStartsWithoutAWholeMachinesData() {
        assertThat(RestoreRules.refusalOfMachineFiles("db1", "/").state()).isEqualTo(TaskState.FAILED);
        assertThat(RestoreRules.refusalOfMachineFiles("db1", "/etc").state()).isEqualTo(TaskState.WARNING);
    }

    @Test
    void anEarlyWaitDoesNotCountAgainstAFailureAfterTheJob() {
        long max = Micros.of(Outage.MAX);
        Outage outage = new Outage();
        assertThat(outage.isTooLongAt(1)).isFalse();

        outage.onJobEnded();
        assertThat(outage.isTooLongAt(10 * max)).isFalse();

        outage.onJobEnded();
        assertThat(outage.isTooLongAt(11 * max + 1)).isTrue();
    }

    @Test
    void theNotesOfADumpAreNoLateWrites() {
        assertThat(lateWrites("sqlite:///a.db", 0)).isEqualTo(TaskState.DONE);
        assertThat(lateWrites("sqlite:///a.db", 4096)).isEqualTo(TaskState.WARNING);
        assertThat(lateWrites("/srv", 0)).as("an empty file").isEqualTo(TaskState.WARNING);
    }

    @Test
    void theEarlierDumpInADumpIsNoLateWrite() {
        String folder = Source.path("mariadb://before");
        assertThat(lateWrites("mariadb://before", folder + "/before/dump.sql", 9))
                .isEqualTo(TaskState.DONE);
        assertThat(lateWrites("mariadb://before", folder + "/before.sql", 9)).isEqualTo(TaskState.WARNING);
        assertThat(lateWrites("mariadb://before", folder + "/dump.sql", 9)).isEqualTo(TaskState.WARNING);
    }

    private static TaskState lateWrites(String source, long bytes) {
        return lateWrites(source, "/a", bytes);
    }

    private static TaskState lateWrites(String source, String path, long bytes) {
        var changes = new ChangeList(List.of(new PathChange("added", path, false, bytes)), false, List.of());
        return LateWrites.of(source, new UUID(1, 1), new UUID(1, 2), changes).state();
    }
}
