package io.holdfast.node.cli;

import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.Saved;
import io.holdfast.node.client.ApiJson;
import java.io.PrintWriter;
import java.util.function.BooleanSupplier;

/** Prints a command's result, as JSON or as text. */
final class CommandOutput {
    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean json;
    private BooleanSupplier oneSite = () -> false;

    CommandOutput(PrintWriter out, PrintWriter err, boolean json) {
        this.out = out;
        this.err = err;
        this.json = json;
    }

    /** Sets how to find out, after a write, that the cluster has no second site. */
    CommandOutput withOneSite(BooleanSupplier oneSite) {
        this.oneSite = oneSite;
        return this;
    }

    boolean isJson() {
        return json;
    }

    /** The result: one JSON value, or the text. */
    void result(Object value, String text) {
        String shown = json ? ApiJson.pretty(value) : TerminalEscaper.harmless(text);
        out.print(shown.endsWith("\n") ? shown : shown + "\n");
        out.flush();
    }

    /** One line of a long result in text, which {@link #result} ends. */
    void line(String text) {
        out.print(TerminalEscaper.harmless(text) + "\n");
    }

    /** The result of a write: one JSON object, or the text and a line that says how safe it is. */
    void saved(Saved<?> saved, String text) {
        result(saved, (text.endsWith("\n") ? text : text + "\n") + line(saved));
    }

    /** {@code Saved. PROTECTED}, or {@code Saved. UNPROTECTED: RPO at risk since ..., ...}. */
    String line(Saved<?> saved) {
        return saved.rpoAtRisk() != null && oneSite.getAsBoolean()
                ? "Saved. UNPROTECTED: at this site only, there is no second site yet.\n"
                : "Saved. " + saved.level() + CliFormat.atRisk(saved.rpoAtRisk()) + "\n";
    }

    /** A line for people, on stderr; never part of the result. */
    void note(String line) {
        err.println(TerminalEscaper.harmless(line));
        err.flush();
    }

    /** A line that the next one replaces, on a terminal only. */
    Progress progress() {
        return new Progress(err, Terminal.find().isPresent());
    }

    /** One line on a terminal that is written over; nothing elsewhere. */
    static final class Progress implements AutoCloseable {
        private static final int WIDTH = 110;
        private final PrintWriter err;
        private final boolean terminal;
        private boolean shown;

        Progress(PrintWriter err, boolean terminal) {
            this.err = err;
            this.terminal = terminal;
        }

        synchronized void show(String line) {
            if (terminal) {
                String cut = line.length() > WIDTH ? line.substring(0, WIDTH) : line;
                err.print("\r" + TerminalEscaper.harmless(cut) + "\u001b[K");
                err.flush();
                shown = true;
            }
        }

        /** A line that stays, in place of the one that is shown. */
        synchronized void note(String line) {
            close();
            err.println(TerminalEscaper.harmless(line));
            err.flush();
        }

        /** Takes the shown line away. */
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
