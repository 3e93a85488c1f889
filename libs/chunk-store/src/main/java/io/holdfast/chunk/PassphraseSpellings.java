package io.holdfast.chunk;

import java.nio.CharBuffer;
import java.util.Arrays;

/**
 * A passphrase array may hold several spellings of one passphrase, with a line feed between them. Release 0.2
 * read every passphrase file as UTF-8, so its keys may be sealed with a byte order mark or with misread letters.
 * Any spelling opens a key; the first one seals.
 */
public final class PassphraseSpellings {
    private static final char SEPARATOR = '\n';

    private PassphraseSpellings() {}

    /** Attempts a decryption with one spelling. */
    public interface Opener<T, E extends Exception> {
        T open(char[] spelling) throws WrongPassphrase, E;
    }

    /** {@link Argon2id#derive} of the first spelling. */
    public static byte[] deriveKey(char[] passphrase, byte[] salt, Argon2id.Cost cost, int bytes) {
        char[] spelling = firstSpelling(passphrase);
        try {
            return Argon2id.derive(spelling, salt, cost, bytes);
        } finally {
            Arrays.fill(spelling, '\0');
        }
    }

    private static char[] firstSpelling(char[] passphrase) {
        int end = 0;
        while (end < passphrase.length && passphrase[end] != SEPARATOR) {
            end++;
        }
        return Arrays.copyOf(passphrase, end);
    }

    /**
     * Tries each spelling in turn. The one that fits is left first in {@code passphrase}, so that new keys of
     * the cluster are sealed like its old ones.
     */
    public static <T, E extends Exception> T open(char[] passphrase, Opener<T, E> opener) throws WrongPassphrase, E {
        long others =
                CharBuffer.wrap(passphrase).chars().filter(c -> c == SEPARATOR).count();
        while (true) {
            char[] spelling = firstSpelling(passphrase);
            try {
                return opener.open(spelling);
            } catch (WrongPassphrase e) {
                moveToEnd(passphrase, spelling);
                if (others-- == 0) {
                    throw e;
                }
            } finally {
                Arrays.fill(spelling, '\0');
            }
        }
    }

    private static void moveToEnd(char[] passphrase, char[] first) {
        int rest = passphrase.length - first.length - 1;
        if (rest >= 0) {
            System.arraycopy(passphrase, first.length + 1, passphrase, 0, rest);
            passphrase[rest] = SEPARATOR;
            System.arraycopy(first, 0, passphrase, rest + 1, first.length);
        }
    }
}
