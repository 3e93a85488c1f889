package io.holdfast.node.cli;

import java.io.PrintWriter;
import java.io.StringWriter;

/** Makes and prints findings for tests of other packages. */
public final class TestFindings {
    private TestFindings() {}

    /** For tests of other packages. */
    public static Findings unheard() {
        return new Findings(_ -> {});
    }

    /** What people are shown. */
    public static String text(Findings findings) {
        StringWriter out = new StringWriter();
        findings.print(new Output(new PrintWriter(out), new PrintWriter(out), false));
        return out.toString();
    }
}
