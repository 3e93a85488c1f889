package io.holdfast.node.cli.support;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.Saved;
import io.holdfast.node.client.ApiJson;
import java.io.PrintWriter;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Model.CommandSpec;

/** Prints a command's result, as JSON or as text. */
public final class CommandOutput {
    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean json;
    private BooleanSupplier hasOneSite = () -> false;

    public CommandOutput(PrintWriter out, PrintWriter err, boolean json) {
        this.out = out;
        this.err = err;
        this.json = json;
    }

    public static CommandOutput of(CommandSpec spec, boolean json) {
        return new CommandOutput(spec.commandLine().getOut(), spec.commandLine().getErr(), json);
    }

    /** Sets the check, evaluated after a write, for whether the cluster has only one site. */
    public CommandOutput withOneSite(BooleanSupplier hasOneSite) {
        this.hasOneSite = hasOneSite;
        return this;
    }

    public boolean isJson() {
        return json;
    }

    /** Prints the result: {@code value} as JSON, or else {@code text}. */
    public void result(Object value, String text) {
        String shown = json ? ApiJson.pretty(value) : TerminalEscaper.escape(text);
        out.print(shown.endsWith("\n") ? shown : shown + "\n");
        out.flush();
    }

    /** Prints one line of a long text result. Finish with {@link #result}. */
    public void printLine(String text) {
        out.print(TerminalEscaper.escape(text) + "\n");
    }

    /** Prints the result of a write: as JSON, or as the text followed by its protection level. */
    public void printSaved(Saved<?> saved, String text) {
        result(saved, (text.endsWith("\n") ? text : text + "\n") + protectionLine(saved));
    }

    /** Returns {@code Saved. PROTECTED} or {@code Saved. UNPROTECTED: RPO at risk since ...}. */
    public String protectionLine(Saved<?> saved) {
        return saved.rpoAtRisk() != null && hasOneSite.getAsBoolean()
                ? "Saved. UNPROTECTED: at this site only, there is no second site yet.\n"
                : "Saved. " + saved.level() + CliFormat.rpoRiskSuffix(saved.rpoAtRisk()) + "\n";
    }

    /** Prints a message for the user to stderr. */
    public void note(String line) {
        err.println(TerminalEscaper.escape(line));
        err.flush();
    }

    /** Starts a progress line, which is shown only on a terminal. */
    public Progress progress() {
        return new Progress(err, Terminal.find().isPresent());
    }

    /** A status line that each update overwrites. Shown only on a terminal. */
    public static final class Progress implements AutoCloseable {
        private static final int MAX_WIDTH = 110;
        private final PrintWriter err;
        private final boolean isTerminal;
        private boolean shown;

        public Progress(PrintWriter err, boolean isTerminal) {
            this.err = err;
            this.isTerminal = isTerminal;
        }

        public synchronized void show(String line) {
            if (isTerminal) {
                String cut = line.length() > MAX_WIDTH ? line.substring(0, MAX_WIDTH) : line;
                err.print("\r" + TerminalEscaper.escape(cut) + "\u001b[K");
                err.flush();
                shown = true;
            }
        }

        /** Replaces the progress line with a permanent message. */
        public synchronized void note(String line) {
            close();
            err.println(TerminalEscaper.escape(line));
            err.flush();
        }

        /** Erases the progress line. */
        @Override
        public synchronized void close() {
            if (shown) {
                err.print("\r\u001b[K");
                err.flush();
                shown = false;
            }
        }
    }
}
