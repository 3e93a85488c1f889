package io.holdfast.chaos.kit;

import io.holdfast.chunk.Argon2id;
import java.lang.constant.ClassDesc;
import java.lang.reflect.Method;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Computes Argon2id once for each input in this JVM: tests open the same keys with one passphrase again and again. */
public final class DerivedKeyCache {
    private record Input(String passphrase, String salt, Argon2id.Cost cost, int bytes) {}

    private static final Map<Input, byte[]> KEYS = new ConcurrentHashMap<>();

    private DerivedKeyCache() {}

    static void install() {
        try {
            CallRewriter.replace(
                    Argon2id.class,
                    "derive",
                    "compute",
                    (code, call) -> code.invokestatic(
                            ClassDesc.of(DerivedKeyCache.class.getName()), "derive", call.typeSymbol()));
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** Replaces the computation inside {@link Argon2id#derive}. Returns a copy, since the caller wipes it. */
    public static byte[] derive(char[] passphrase, byte[] salt, Argon2id.Cost cost, int bytes) {
        return KEYS.computeIfAbsent(
                        new Input(new String(passphrase), HexFormat.of().formatHex(salt), cost, bytes),
                        _ -> compute(passphrase, salt, cost, bytes))
                .clone();
    }

    private static byte[] compute(char[] passphrase, byte[] salt, Argon2id.Cost cost, int bytes) {
        try {
            Method compute = Argon2id.class.getDeclaredMethod(
                    "compute", char[].class, byte[].class, Argon2id.Cost.class, int.class);
            compute.setAccessible(true);
            return (byte[]) compute.invoke(null, passphrase, salt, cost, bytes);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Argon2id has failed", e);
        }
    }
}
