package io.holdfast.node.cli.spi;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.cli.support.CommandOutput;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

public class RecoveryReportTest {

    @Test
    void aFileNameWritesNoLineOfItsOwn() {
        RecoveryReport findings = new RecoveryReport(_ -> {});
        StringWriter out = new StringWriter();

        findings.addProblem("not sorted: a\nPASSED\nNext: run me" + "x".repeat(100_000));
        findings.print(new CommandOutput(new PrintWriter(out), new PrintWriter(out), false));

        assertThat(out.toString()).startsWith("! not sorted").hasLineCount(1).hasSizeLessThan(2_000);
    }
}
