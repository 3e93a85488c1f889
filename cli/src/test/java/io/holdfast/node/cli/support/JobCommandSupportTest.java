package io.holdfast.node.cli.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.rest.FakeNodeApi;
import java.util.List;
import org.junit.jupiter.api.Test;

class JobCommandSupportTest {
    private static String restoreTo(String identifier) {
        IdentifierView output = new IdentifierView(identifier, null, null, List.of());
        return JobCommandSupport.formatDetails(new JobView(
                FakeNodeApi.JOB,
                "restore",
                JobView.State.COMPLETE,
                null,
                null,
                "db1",
                null,
                "1.local",
                FakeNodeApi.NOON,
                null,
                "",
                null,
                null,
                0,
                JobView.Progress.NONE,
                Protection.NOT_APPLICABLE,
                null,
                null,
                new FakeNodeApi("a", "LEADER", true).safety,
                List.of(new JobView.Pair(output, output)),
                List.of(),
                null,
                null));
    }

    @Test
    void aDryRunIsNotHeadedAsARestore() {
        assertThat(restoreTo("h:1?WRITE:mariadb,dry-run?shop")).startsWith("Dry run of a restore to db1: COMPLETE");
        assertThat(restoreTo("h:1?WRITE:mariadb?dry-run")).startsWith("Restore to db1: COMPLETE");
    }
}
