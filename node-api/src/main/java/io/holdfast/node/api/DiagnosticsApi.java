package io.holdfast.node.api;

import java.util.List;
import java.util.Map;

/** The part of {@link NodeApi} for a support bundle. */
public interface DiagnosticsApi {
    /** Returns what only this node's process knows. Available in every mode. */
    @Route("GET /diagnostics")
    Diagnostics diagnostics();

    /**
     * The state of one node's process.
     *
     * @param system its build, Java runtime, operating system and memory; never its environment or JVM options
     * @param settings the values of its {@code node.yml} that cannot hold a secret
     * @param log the end of what it has logged, also before its last start
     * @param threads a dump of its platform threads
     * @param problems what is missing here, and why
     */
    record Diagnostics(
            Map<String, String> system,
            Map<String, String> settings,
            String log,
            String threads,
            List<String> problems) {}
}
