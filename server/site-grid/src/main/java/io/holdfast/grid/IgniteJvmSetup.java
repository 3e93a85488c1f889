package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.io.ObjectInputFilter;
import java.util.Map;

/** Prepares the JVM for Ignite, before the first of its classes is used. Its {@code --add-opens} are in {@code ops/jvm/server.options}. */
final class IgniteJvmSetup {
    private static final Map<String, String> PROPERTIES = Map.of(
            "IGNITE_UPDATE_NOTIFIER", "false",
            "IGNITE_MBEANS_DISABLED", "true",
            "IGNITE_NO_SHUTDOWN_HOOK", "true",
            "IGNITE_NO_ASCII", "true",
            "IGNITE_QUIET", "false",
            "IGNITE_PERFORMANCE_SUGGESTIONS_DISABLED", "true",
            "IGNITE_JVM_PAUSE_DETECTOR_DISABLED", "true",
            "IGNITE_DUMP_THREADS_ON_FAILURE", "false",
            "IGNITE_MARSHALLER_WHITELIST", "io/holdfast/grid/readable.txt",
            // Otherwise the allow list would apply to the whole JVM, and Ratis could not
            // read remote exceptions.
            "IGNITE_ENABLE_OBJECT_INPUT_FILTER_AUTOCONFIGURATION", "false");

    private static boolean initialized;

    private IgniteJvmSetup() {}

    static synchronized void ensureInitialized() {
        if (initialized) {
            return;
        }
        PROPERTIES.forEach(System::setProperty);
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(
                    ObjectInputFilter.Config.createFilter("maxdepth=64;maxrefs=200000;maxarray=%d;maxbytes=%d"
                            .formatted(ComputeGrid.MAX_MESSAGE_BYTES, 2 * ComputeGrid.MAX_MESSAGE_BYTES)));
        }
        initialized = true;
    }
}
