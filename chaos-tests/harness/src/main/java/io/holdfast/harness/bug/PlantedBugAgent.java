package io.holdfast.harness.bug;

import java.io.IOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;
import org.jspecify.annotations.Nullable;

/** A Java agent that loads the patched classes in its jar in place of the product's. The jar holds this class file alone, so it has no nested classes. */
public final class PlantedBugAgent implements ClassFileTransformer {
    /** The jar's folder of patched classes. */
    static final String FOLDER = "patched/";

    private PlantedBugAgent() {}

    /** Called by the JVM before the server's main method. */
    public static void premain(String options, Instrumentation jvm) {
        jvm.addTransformer(new PlantedBugAgent());
    }

    @Override
    public byte @Nullable [] transform(
            ClassLoader loader, @Nullable String name, Class<?> redefined, ProtectionDomain domain, byte[] original) {
        if (name == null || !name.startsWith("io/holdfast/")) {
            return null;
        }
        try (var patched = ClassLoader.getSystemResourceAsStream(FOLDER + name + ".class")) {
            return patched == null ? null : patched.readAllBytes();
        } catch (IOException e) {
            throw new IllegalStateException("Cannot read the patched " + name, e);
        }
    }
}
