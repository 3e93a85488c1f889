package io.holdfast.agent;

import java.io.PrintStream;
import java.util.ServiceLoader;

/**
 * The agent as a program: {@code java -Xmx256m -jar holdfast-agent.jar --config agent.json}. It prints
 * one line when it is ready, on standard output; logs go to standard error. Exit code 1 when it
 * could not start, 2 for wrong arguments or a configuration that cannot be used, as of {@code holdfast
 * server}; SIGTERM ends it in order, and the JVM then answers 143.
 */
public final class AgentMain {
    /** Loaded as a service: methods depend on this package for {@link MethodHost}, so it must not depend on them. */
    public interface Program {
        int run(String[] args, PrintStream out, PrintStream err);
    }

    private AgentMain() {}

    /** Runs the program and ends the JVM. */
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
