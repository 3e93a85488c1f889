package io.holdfast.drill.process;

import io.holdfast.node.cli.HoldfastCommand;
import java.io.PrintWriter;

/** Runs {@code holdfast} commands in this process, to avoid JVM startup. */
public final class InProcessCli implements CliDriver.Holdfast {
    @Override
    public int run(PrintWriter out, PrintWriter err, String... args) {
        return HoldfastCommand.run(out, err, args);
    }
}
