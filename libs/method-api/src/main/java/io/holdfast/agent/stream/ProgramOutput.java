package io.holdfast.agent.stream;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/** A program's messages, truncated to fit a job's log. One thread reads the stream; any thread may get the last lines. */
public final class ProgramOutput {
    private static final int MOST_LINES = 100;
    private static final int MOST_CHARS = 500;
    private static final int KEPT_LINES = 3;

    private final Consumer<String> log;
    private final Deque<String> last = new ArrayDeque<>();
    private long lines;

    /** @param log gets the first hundred lines */
    public ProgramOutput(Consumer<String> log) {
        this.log = log;
    }

    public void read(InputStream stream) throws IOException {
        read(stream, _ -> {});
    }

    /** Receives each line; throws to stop the reading. */
    public interface Listener {
        void line(String line) throws IOException;
    }

    /** Reads the stream to its end, and also passes each non-empty line to the listener. */
    public void read(InputStream stream, Listener listener) throws IOException {
        Reader in = new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
        StringBuilder line = new StringBuilder();
        int c;
        do {
            c = in.read();
            if (c >= 0 && c != '\n') {
                if (line.length() < MOST_CHARS) {
                    line.append((char) c);
                }
            } else if (!line.isEmpty()) {
                heard(line.toString());
                listener.line(line.toString());
                line.setLength(0);
            }
        } while (c >= 0);
    }

    private synchronized void heard(String line) {
        if (last.size() == KEPT_LINES) {
            last.removeFirst();
        }
        last.add(line);
        if (lines++ < MOST_LINES) {
            log.accept(line);
        }
    }

    /** The last line; empty when there was none. */
    public synchronized String lastLine() {
        return last.isEmpty() ? "" : last.getLast();
    }

    /** Returns the last few lines joined, since an error is often followed by a detail and a hint. */
    public synchronized String lastLines() {
        return String.join(" ", last.stream().map(String::strip).toList());
    }
}
