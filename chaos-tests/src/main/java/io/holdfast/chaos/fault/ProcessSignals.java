package io.holdfast.chaos.fault;

import java.io.IOException;

/** Sends signals to processes that the caller has started. */
public final class ProcessSignals {
    private ProcessSignals() {}

    /** SIGSTOP: the process stands still; its sockets stay open. */
    public static void pause(long pid) throws IOException {
        send("STOP", pid);
    }

    /** SIGCONT: the process goes on. */
    public static void resume(long pid) throws IOException {
        send("CONT", pid);
    }

    private static void send(String signal, long pid) throws IOException {
        SystemCommand.must("kill", "-" + signal, Long.toString(pid));
    }
}
