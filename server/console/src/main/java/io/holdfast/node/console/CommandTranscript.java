package io.holdfast.node.console;

import java.io.Writer;

/** A command's output as a terminal would show it, up to a limit. Thread-safe. */
final class CommandTranscript extends Writer {
    private static final String ANSI_ERASE_LINE = "\u001b[K";

    private final int maxChars;
    private final StringBuilder text = new StringBuilder();
    private boolean truncated;

    CommandTranscript(int maxChars) {
        this.maxChars = maxChars;
    }

    @Override
    public synchronized void write(char[] chars, int offset, int length) {
        for (int i = offset; i < offset + length && !truncated; i++) {
            if (chars[i] == '\r') {
                text.setLength(text.lastIndexOf("\n") + 1);
            } else if (text.length() < maxChars) {
                text.append(chars[i]);
            } else {
                truncated = true;
            }
        }
    }

    synchronized boolean isTruncated() {
        return truncated;
    }

    synchronized int length() {
        return text.length();
    }

    @Override
    public synchronized String toString() {
        return text.toString().replace(ANSI_ERASE_LINE, "");
    }

    @Override
    public void flush() {}

    @Override
    public synchronized void close() {
        text.trimToSize();
    }
}
