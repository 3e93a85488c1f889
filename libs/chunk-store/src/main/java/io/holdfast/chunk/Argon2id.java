package io.holdfast.chunk;

import io.holdfast.standard.FormatException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import org.bouncycastle.crypto.generators.Argon2BytesGenerator;
import org.bouncycastle.crypto.params.Argon2Parameters;

/** Argon2id by Bouncy Castle: the one class here that needs it, loaded only for passphrases. */
public final class Argon2id {
    /** Enough for one derivation at the default cost and a cheaper one in parallel. */
    private static final int MEMORY_BUDGET_KIB = 96 << 10;

    private static final Semaphore MEMORY_PERMITS = new Semaphore(MEMORY_BUDGET_KIB, true);

    private Argon2id() {}

    /**
     * The cost parameters of one derivation.
     *
     * @param memoryKib 8 per lane to 256 MiB
     * @param iterations 1 to 16
     * @param lanes 1 to 16
     */
    public record Cost(int memoryKib, int iterations, int lanes) {
        /** RFC 9106, second recommendation: fits an agent's heap. */
        public static final Cost DEFAULT = new Cost(64 << 10, 3, 4);

        /** For a random master secret, which cannot be guessed. */
        public static final Cost MINIMAL = new Cost(8, 1, 1);

        public Cost {
            if (lanes < 1
                    || lanes > 16
                    || iterations < 1
                    || iterations > 16
                    || memoryKib < 8 * lanes
                    || memoryKib > 256 << 10) {
                throw new FormatException(
                        "Argon2id cost",
                        memoryKib + " KiB, " + iterations + " iterations, " + lanes + " lanes",
                        "at most 262144 KiB, 16 iterations, 16 lanes");
            }
        }
    }

    /**
     * Derives a key of {@code keyBytes} bytes. The caller wipes the passphrase and the key. Blocks while the memory budget is
     * in use, so that concurrent calls cannot exhaust the heap.
     *
     * @throws FormatException if the memory cost exceeds both the budget and a third of the heap
     */
    public static byte[] derive(char[] passphrase, byte[] salt, Cost cost, int keyBytes) {
        long maxKib = Math.max(MEMORY_BUDGET_KIB, Runtime.getRuntime().maxMemory() / 3 / 1024);
        if (cost.memoryKib() > maxKib) {
            throw new FormatException(
                    "Argon2id cost", cost.memoryKib() + " KiB", "at most " + maxKib + " KiB with this heap");
        }
        int permits = Math.min(cost.memoryKib(), MEMORY_BUDGET_KIB);
        MEMORY_PERMITS.acquireUninterruptibly(permits);
        try {
            return compute(passphrase, salt, cost, keyBytes);
        } finally {
            MEMORY_PERMITS.release(permits);
        }
    }

    private static byte[] compute(char[] passphrase, byte[] salt, Cost cost, int keyBytes) {
        byte[] space = new byte[3 * passphrase.length];
        ByteBuffer utf8 = ByteBuffer.wrap(space);
        StandardCharsets.UTF_8
                .newEncoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .encode(CharBuffer.wrap(passphrase), utf8, true);
        byte[] secret = Arrays.copyOf(space, utf8.position());
        try {
            Argon2BytesGenerator generator = new Argon2BytesGenerator();
            generator.init(new Argon2Parameters.Builder(Argon2Parameters.ARGON2_id)
                    .withVersion(Argon2Parameters.ARGON2_VERSION_13)
                    .withMemoryAsKB(cost.memoryKib())
                    .withIterations(cost.iterations())
                    .withParallelism(cost.lanes())
                    .withSalt(salt)
                    .build());
            byte[] derived = new byte[keyBytes];
            generator.generateBytes(secret, derived);
            return derived;
        } finally {
            Arrays.fill(secret, (byte) 0);
            Arrays.fill(space, (byte) 0);
        }
    }
}
