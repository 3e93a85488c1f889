package io.holdfast.node.cli;

import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.cli.support.CommandOutput;
import java.io.PrintWriter;
import java.io.StringWriter;

/** Makes and prints findings for tests of other packages. */
public final class TestFindings {
    private TestFindings() {}

    /** For tests of other packages. */
    public static RecoveryReport unheard() {
        return new RecoveryReport(_ -> {});
    }

    /** What people are shown. */
    public static String text(RecoveryReport findings) {
        StringWriter out = new StringWriter();
        findings.print(new CommandOutput(new PrintWriter(out), new PrintWriter(out), false));
        return out.toString();
    }
}
