package io.holdfast.drill.process;

import java.io.IOException;

/** Sends signals to processes that the caller has started. */
public final class ProcessSignals {
    private ProcessSignals() {}

    /** Sends SIGSTOP. The process's sockets stay open. */
    public static void pause(long pid) throws IOException {
        send("STOP", pid);
    }

    /** Sends SIGCONT. */
    public static void resume(long pid) throws IOException {
        send("CONT", pid);
    }

    private static void send(String signal, long pid) throws IOException {
        SystemCommand.runChecked("kill", "-" + signal, Long.toString(pid));
    }
}
