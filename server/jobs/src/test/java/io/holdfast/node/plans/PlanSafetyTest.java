package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.BrowseApi.ChangeList;
import io.holdfast.node.api.BrowseApi.PathChange;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.standard.Micros;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PlanSafetyTest {
    @Test
    void aMachinesOwnFilesAreNeverWarmed() {
        assertThat(List.of("/", "/etc", "/etc/ssh", "/etc/ssh/sshd_config", "/boot"))
                .allMatch(MachineFiles::areIn)
                .noneMatch(SourceRestores::isWarmable);
        assertThat(List.of("/etc/nginx", "/etcetera", "/srv/etc", "sqlite:///etc/a.db"))
                .noneMatch(MachineFiles::areIn);
    }

    @Test
    void nothingStartsWithoutAWholeMachinesData() {
        assertThat(MachineFiles.refusal("db1", "/").state()).isEqualTo(TaskState.FAILED);
        assertThat(MachineFiles.refusal("db1", "/etc").state()).isEqualTo(TaskState.WARNING);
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

    private static TaskState lateWrites(String source, long bytes) {
        var changes =
                new ChangeList(
                        List.of(new PathChange("added", "/a", false, bytes)), false, List.of());
        return LateWrites.of(source, new UUID(1, 1), new UUID(1, 2), changes).state();
    }
}
