package io.holdfast.node.cli.support;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A passphrase that is wiped from memory when it is closed. */
public final class Passphrase implements AutoCloseable {
    private final char[] chars;

    /** Takes over the array. */
    public Passphrase(char[] chars) {
        this.chars = chars;
    }

    /** Reads a current passphrase from a file or, for null, from a prompt. */
    public static Passphrase read(@Nullable Path file) throws IOException {
        return new Passphrase(PassphraseReader.read(file, false));
    }

    public char[] chars() {
        return chars;
    }

    @Override
    public void close() {
        Arrays.fill(chars, '\0');
    }
}
