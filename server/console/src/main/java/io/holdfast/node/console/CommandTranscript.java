package io.holdfast.node.console;

import java.io.Writer;

/** A command's output as a terminal would show it, up to a limit. Thread-safe. */
final class CommandTranscript extends Writer {
    private static final String ERASE = "\u001b[K";

    private final int mostChars;
    private final StringBuilder text = new StringBuilder();
    private boolean cut;

    CommandTranscript(int mostChars) {
        this.mostChars = mostChars;
    }

    @Override
    public synchronized void write(char[] chars, int offset, int length) {
        for (int i = offset; i < offset + length && !cut; i++) {
            if (chars[i] == '\r') {
                text.setLength(text.lastIndexOf("\n") + 1);
            } else if (text.length() < mostChars) {
                text.append(chars[i]);
            } else {
                cut = true;
            }
        }
    }

    synchronized boolean isCut() {
        return cut;
    }

    synchronized int length() {
        return text.length();
    }

    @Override
    public synchronized String toString() {
        return text.toString().replace(ERASE, "");
    }

    @Override
    public void flush() {}

    @Override
    public synchronized void close() {
        text.trimToSize();
    }
}
