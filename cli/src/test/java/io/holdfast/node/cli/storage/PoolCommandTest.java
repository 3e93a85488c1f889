package io.holdfast.node.cli.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StatusView;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PoolCommandTest {
    private static String text(List<PoolCommand.OpenBackup> open) {
        var member = new PoolCommand.Member(
                "l5",
                "local",
                "l5:7000",
                "leaving",
                0,
                true,
                1,
                1,
                false,
                List.of(new StatusView.Task("scrub", 1, 4), new StatusView.Task("sweep", 0, 0)));
        return PoolCommand.format(
                List.of(new PoolCommand.Shown("l1:7000", "draining", 2, List.of(member), open, List.of())));
    }

    @Test
    void runningTasksShowTheirProgressWhereItIsKnown() {
        assertThat(text(List.of())).contains("scrub 25 %, sweep").doesNotContain("sweep 0");
    }

    @Test
    void aDrainingPoolNamesTheBackupsThatItMayWaitFor() {
        UUID job = new UUID(1, 2);
        assertThat(text(List.of(new PoolCommand.OpenBackup(job, "laptop", Moment.of(0)))))
                .contains(job + "  of laptop, since ", "holdfast jobs ID --cancel");
        assertThat(text(List.of())).contains("leaving").doesNotContain("--cancel");
    }
}
