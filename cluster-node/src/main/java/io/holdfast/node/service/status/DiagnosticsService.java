package io.holdfast.node.service.status;

import io.holdfast.common.BuildInfo;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.DiagnosticsApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Describes this node for a support bundle. Each value is listed here by name, so that a new setting leaks nothing. */
public record DiagnosticsService(NodeConfig config, RecentLog recentLog, InstantSource clock)
        implements DiagnosticsApi {

    @Override
    public Diagnostics diagnostics() {
        List<String> problems = new ArrayList<>();
        String threads = dumpThreads();
        String log = "";
        try {
            log = recentLog.read();
            recentLog.gap().ifPresent(reason -> problems.add("its log lacks lines: " + reason));
        } catch (IOException e) {
            problems.add("no log: " + ErrorText.of(e));
        }
        return new Diagnostics(system(), settings(), log, threads, problems);
    }

    /**
     * Asks each platform thread for its stack. Only {@code HotSpotDiagnosticMXBean.dumpThreads} lists virtual threads, and it can
     * crash a JVM of JDK 25 while one is being mounted (JDK-8364343).
     */
    private static String dumpThreads() {
        ThreadGroup root = Objects.requireNonNull(Thread.currentThread().getThreadGroup());
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] threads = new Thread[2 * root.activeCount()];
        StringBuilder dump = new StringBuilder();
        for (Thread thread : Arrays.copyOf(threads, root.enumerate(threads))) {
            dump.append("#%d \"%s\" %s\n".formatted(thread.threadId(), thread.getName(), thread.getState()));
            for (StackTraceElement frame : thread.getStackTrace()) {
                dump.append("    at ").append(frame).append('\n');
            }
            dump.append('\n');
        }
        return dump.toString();
    }

    private Map<String, String> system() {
        Runtime runtime = Runtime.getRuntime();
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("version", Release.CURRENT);
        BuildInfo build = BuildInfo.current();
        values.put("commit", build.commit());
        values.put("modified", build.modified());
        values.put("commitTime", build.commitTime());
        values.put("java", build.java());
        values.put("platform", build.platform());
        values.put("time", clock.instant());
        values.put(
                "started",
                Instant.ofEpochMilli(ManagementFactory.getRuntimeMXBean().getStartTime()));
        values.put("processors", runtime.availableProcessors());
        values.put("load", ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
        values.put("heapUsedBytes", runtime.totalMemory() - runtime.freeMemory());
        values.put("heapMaxBytes", runtime.maxMemory());
        values.put("dataFreeBytes", config.data().toFile().getUsableSpace());
        return asText(values);
    }

    private Map<String, String> settings() {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("file", config.file());
        values.put("site", config.site().word());
        values.put("roles", String.join(", ", config.roles()));
        values.put("data", config.data());
        NodeConfig.Listen listen = config.listen();
        values.put("listen.host", listen.host());
        values.put("listen.rest", listen.rest());
        values.put("listen.raft", listen.raft());
        values.put("listen.site", listen.site());
        listen.catalog().ifPresent(port -> values.put("listen.catalog", port));
        listen.storage().ifPresent(port -> values.put("listen.storage", port));
        values.put("devices", String.join(", ", config.devices()));
        config.streams().ifPresent(streams -> values.put("streams", streams));
        config.catalog().ifPresent(catalog -> {
            values.put("catalog.name", catalog.name());
            // The parameters of a JDBC URL can hold passwords, so the URL is left out.
            values.put("catalog.database", catalog.mariaDb().isEmpty() ? "sqlite" : "mariadb");
        });
        values.put("raft.electionMin", config.raft().electionMin());
        values.put("raft.electionMax", config.raft().electionMax());
        values.put("replication.degrade", config.replication().degradeAfter());
        values.put("replication.stable", config.replication().stableFor());
        values.put("collection.grace", config.collection().grace());
        values.put("collection.every", config.collection().interval());
        values.put("collection.undelete", config.collection().undelete());
        values.put("collection.session", config.collection().sessionIdle());
        values.put("certificates.agent", config.certificates().validity());
        values.put("certificates.every", config.certificates().checkInterval());
        return asText(values);
    }

    private static Map<String, String> asText(Map<String, Object> values) {
        Map<String, String> text = new LinkedHashMap<>();
        values.forEach((key, value) -> text.put(key, String.valueOf(value)));
        return text;
    }
}
