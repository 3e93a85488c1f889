package io.holdfast.agent.database;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.holdfast.agent.stream.BlockInputStream;
import java.io.IOException;
import java.io.InputStream;

/** A stream whose lines pass through a filter. Each char of a line is one byte, and a long line comes in parts. */
final class LineFilterStream extends BlockInputStream {
    private static final int BUFFER_BYTES = 1 << 16;

    private final InputStream in;
    private final Filter filter;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private boolean startsLine = true;
    private boolean ended;

    /** Transforms each line. */
    interface Filter {
        /**
         * Returns the replacement text.
         *
         * @param part all or part of a line, including any line break; empty at the end of the stream
         */
        String apply(String part, boolean startsLine) throws IOException;
    }

    LineFilterStream(InputStream in, Filter filter) {
        this.in = in;
        this.filter = filter;
    }

    /** A text's UTF-8 bytes, one in each char. Statements travel in this <em>raw</em> form, because they can be in any character set. */
    static String toRaw(String text) {
        return new String(text.getBytes(UTF_8), ISO_8859_1);
    }

    /** The reverse of {@link #toRaw}. */
    static String fromRaw(String raw) {
        return new String(raw.getBytes(ISO_8859_1), UTF_8);
    }

    @Override
    protected byte[] nextBlock() throws IOException {
        StringBuilder out = new StringBuilder();
        while (!ended && out.length() < BUFFER_BYTES) {
            String part = readPart();
            out.append(filter.apply(part, startsLine));
            startsLine = part.endsWith("\n");
            ended = part.isEmpty();
        }
        return out.toString().getBytes(ISO_8859_1);
    }

    private String readPart() throws IOException {
        int stop = lineEnd();
        if (stop < 0) {
            System.arraycopy(buffer, position, buffer, 0, limit - position);
            limit -= position;
            position = 0;
            limit += in.readNBytes(buffer, limit, BUFFER_BYTES - limit);
            stop = lineEnd();
        }
        int from = position;
        position = stop < 0 ? limit : stop;
        return new String(buffer, from, position - from, ISO_8859_1);
    }

    private int lineEnd() {
        for (int i = position; i < limit; i++) {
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
