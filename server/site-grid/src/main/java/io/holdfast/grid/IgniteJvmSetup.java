package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.io.ObjectInputFilter;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;

/** Prepares the JVM for Ignite, before the first of its classes is used. */
final class IgniteJvmSetup {
    private static final List<String> OPENED =
            List.of(
                    "java.io",
                    "java.lang",
                    "java.lang.invoke",
                    "java.net",
                    "java.nio",
                    "java.util",
                    "java.util.concurrent",
                    "jdk.internal.access",
                    "jdk.internal.misc",
                    "sun.nio.ch");

    private static final Map<String, String> PROPERTIES =
            Map.of(
                    "IGNITE_UPDATE_NOTIFIER", "false",
                    "IGNITE_MBEANS_DISABLED", "true",
                    "IGNITE_NO_SHUTDOWN_HOOK", "true",
                    "IGNITE_NO_ASCII", "true",
                    "IGNITE_QUIET", "false",
                    "IGNITE_PERFORMANCE_SUGGESTIONS_DISABLED", "true",
                    "IGNITE_JVM_PAUSE_DETECTOR_DISABLED", "true",
                    "IGNITE_DUMP_THREADS_ON_FAILURE", "false",
                    "IGNITE_MARSHALLER_WHITELIST", "io/holdfast/grid/readable.txt",
                    // It would make that list the whole process's, and Ratis could read no refusal.
                    "IGNITE_ENABLE_OBJECT_INPUT_FILTER_AUTOCONFIGURATION", "false");

    private static boolean done;

    private IgniteJvmSetup() {}

    static synchronized void once() {
        if (done) {
            return;
        }
        open();
        PROPERTIES.forEach(System::setProperty);
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(
                    ObjectInputFilter.Config.createFilter(
                            "maxdepth=64;maxrefs=200000;maxarray=%d;maxbytes=%d"
                                    .formatted(ComputeGrid.MAX_BYTES, 2 * ComputeGrid.MAX_BYTES)));
        }
        done = true;
    }

    /**
     * What {@code --add-opens} does, but now, and for the grid's jars alone. The option would open the JDK to every library of
     * every server, and a storage would have to be started again to join a pool. It rests on {@code sun.misc.Unsafe}, as Ignite
     * does.
     */
    private static void open() {
        try {
            Class<?> type = Class.forName("sun.misc.Unsafe");
            Field instance = type.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            Object unsafe = instance.get(null);
            Field trusted = MethodHandles.Lookup.class.getDeclaredField("IMPL_LOOKUP");
            Object lookup =
                    type.getMethod("getObject", Object.class, long.class)
                            .invoke(
                                    unsafe,
                                    type.getMethod("staticFieldBase", Field.class)
                                            .invoke(unsafe, trusted),
                                    type.getMethod("staticFieldOffset", Field.class)
                                            .invoke(unsafe, trusted));
            MethodHandle opens =
                    ((MethodHandles.Lookup) lookup)
                            .findVirtual(
                                    Module.class,
                                    "implAddOpens",
                                    MethodType.methodType(void.class, String.class, Module.class));
            for (String name : OPENED) {
                opens.invoke(Object.class.getModule(), name, IgniteJvmSetup.class.getModule());
            }
        } catch (Throwable e) {
            throw new IllegalStateException(
                    "This JVM does not let Apache Ignite run. Use a JDK 25, with --sun-misc-unsafe-memory-access=allow",
                    e);
        }
    }
}
