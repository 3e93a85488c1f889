package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.stream.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A stream whose lines pass through a filter. Each char of a line is one byte, and a long line comes in parts. */
final class LineFilterStream extends BlockInputStream {
    private static final int MOST_BYTES = 1 << 16;

    private final InputStream in;
    private final Filter filter;
    private final byte[] buffer = new byte[MOST_BYTES];
    private int at;
    private int end;
    private boolean begins = true;
    private boolean ended;

    /** Transforms each line. */
    interface Filter {
        /**
         * Returns the replacement text.
         *
         * @param part all or part of a line, including any line break; empty at the end of the stream
         */
        String of(String part, boolean begins) throws IOException;
    }

    LineFilterStream(InputStream in, Filter filter) {
        this.in = in;
        this.filter = filter;
    }

    /** A text's UTF-8 bytes, one in each char. Statements travel in this <em>raw</em> form, because they can be in any character set. */
    static String raw(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** The reverse of {@link #toRaw}. */
    static String text(String raw) {
        return new String(raw.getBytes(ISO_8859_1), UTF_8);
    }

    @Override
    protected byte[] next() throws IOException {
        StringBuilder out = new StringBuilder();
        while (!ended && out.length() < MOST_BYTES) {
            String part = part();
            out.append(filter.of(part, begins));
            begins = part.endsWith("\n");
            ended = part.isEmpty();
        }
        return out.toString().getBytes(ISO_8859_1);
    }

    private String part() throws IOException {
        int stop = lineEnd();
        if (stop < 0) {
            System.arraycopy(buffer, at, buffer, 0, end - at);
            end -= at;
            at = 0;
            end += in.readNBytes(buffer, end, MOST_BYTES - end);
            stop = lineEnd();
        }
        int from = at;
        at = stop < 0 ? end : stop;
        return new String(buffer, from, at - from, ISO_8859_1);
    }

    private int lineEnd() {
        for (int i = at; i < end; i++) {
            if (buffer[i] == '\n') {
                return i + 1;
            }
        }
        return -1;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
