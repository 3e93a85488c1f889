package io.holdfast.harness.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.harness.checker.CheckResult;
import io.holdfast.harness.checker.Verdict;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReportPageTest {
    @Test
    void aServersMessageStaysTextAndThePageNeedsNoOtherFile() {
        String hostile = "<script>x</script>";
        Operation write =
                new Operation(1, "c", OperationType.WRITE, "l1", 0, 9, Outcome.FAILED, Map.of("error", hostile));
        String page = ReportPage.render(
                "ops/chaos",
                List.of(new CheckResult("register", Verdict.INVALID, "", List.of(hostile))),
                List.of("l1"),
                List.of(write));
        assertThat(page)
                .contains("<title>Chaos run: invalid", "&lt;script&gt;")
                .doesNotContain("<script", "src=", "href=");
    }
}
