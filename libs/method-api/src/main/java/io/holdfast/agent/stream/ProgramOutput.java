package io.holdfast.agent.stream;

import io.holdfast.common.LogSanitizer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A program's messages, truncated to fit a job's log. One thread reads the stream; any thread may get the last lines. */
public final class ProgramOutput {
    private static final Logger LOG = LoggerFactory.getLogger(ProgramOutput.class);
    private static final int MAX_LOGGED_LINES = 100;
    private static final int MAX_LINE_CHARS = 500;
    private static final int TAIL_LINES = 3;

    /** Stands for what a message had, but nodes must not read. */
    public static final String WITHHELD = "[the rest is in the agent's log]";

    private final Consumer<String> log;
    private final UnaryOperator<String> filter;
    private final Deque<String> tail = new ArrayDeque<>();
    private long lineCount;
    private long withheldCount;

    /** @param log gets the first hundred lines */
    public ProgramOutput(Consumer<String> log) {
        this(log, UnaryOperator.identity());
    }

    /** @param filter returns what nodes may read of each line in turn, which may be nothing. The agent's own log gets a line that it cuts. */
    public ProgramOutput(Consumer<String> log, UnaryOperator<String> filter) {
        this.log = log;
        this.filter = filter;
    }

    /** Puts a message into the agent's own log if nodes get less of it. Returns what they get. */
    public static String withhold(String message, String shown) {
        if (!shown.equals(message)) {
            LOG.warn("{}", LogSanitizer.of(message, 2 * MAX_LINE_CHARS));
        }
        return shown;
    }

    public void read(InputStream stream) throws IOException {
        read(stream, _ -> {});
    }

    /** Receives each line; throws to stop the reading. */
    public interface Listener {
        void onLine(String line) throws IOException;
    }

    /** Reads the stream to its end, and also passes each non-empty line to the listener. */
    public void read(InputStream stream, Listener listener) throws IOException {
        Reader in = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
        StringBuilder line = new StringBuilder();
        int c;
        do {
            c = in.read();
            if (c >= 0 && c != '\n') {
                if (line.length() < MAX_LINE_CHARS) {
                    line.append((char) c);
                }
            } else if (!line.isEmpty()) {
                String whole = line.toString();
                String shown = RowDataFilter.apply(filter.apply(whole));
                if (!shown.equals(whole) && withheldCount++ < MAX_LOGGED_LINES) {
                    var _ = withhold(whole, shown);
                }
                if (!shown.isEmpty()) {
                    recordLine(shown);
                    listener.onLine(shown);
                }
                line.setLength(0);
            }
        } while (c >= 0);
    }

    private synchronized void recordLine(String line) {
        if (tail.size() == TAIL_LINES) {
            tail.removeFirst();
        }
        tail.add(line);
        if (lineCount++ < MAX_LOGGED_LINES) {
            log.accept(line);
        }
    }

    /** The last line; empty when there was none. */
    public synchronized String lastLine() {
        return tail.isEmpty() ? "" : tail.getLast();
    }

    /** Returns the last few lines joined, since an error is often followed by a detail and a hint. */
    public synchronized String lastLines() {
        return String.join(" ", tail.stream().map(String::strip).toList());
    }
}
