package io.holdfast.agent;

import java.io.PrintStream;
import java.util.ServiceLoader;

/**
 * The agent's entry point: {@code java -Xmx256m -jar holdfast-agent.jar --config agent.json}. Prints one line to standard
 * output when ready, and logs to standard error. Like {@code holdfast server}, exits with 1 if it cannot start, 2 for invalid
 * arguments or configuration, and 143 after a graceful shutdown on SIGTERM.
 */
public final class AgentMain {
    /** The agent's implementation. Loaded as a service to avoid a cycle: methods depend on this package for {@link MethodHost}. */
    public interface Program {
        int run(String[] args, PrintStream out, PrintStream err);
    }

    private AgentMain() {}

    public static void main(String[] args) {
        int code = run(args, System.out, System.err);
        if (code != 0) {
            System.exit(code);
        }
    }

    /** Runs the program until SIGTERM, in the calling thread; returns the exit code. */
    public static int run(String[] args, PrintStream out, PrintStream err) {
        return ServiceLoader.load(Program.class).findFirst().orElseThrow().run(args, out, err);
    }
}
