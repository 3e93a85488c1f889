package io.holdfast.node.jobs;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.ClientResource;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Limits the space that the reports of one client's agent take in the cluster state. Each report is bounded ({@link AgentReportTruncator}),
 * but every node keeps thousands of them in memory, several times over while it writes a snapshot. Once a client has used up its share, a
 * few lines of each further report are kept, until the cluster state has dropped its older jobs. Pure.
 */
final class AgentReportQuota {
    /** The limit for all jobs of one client together. A typical client uses almost none of it. */
    static final int MAX_CHARS_PER_CLIENT = 4 << 20;

    /** Added to the log of a job whose report was truncated. */
    static final String TRUNCATION_NOTICE =
            "This client's agent has exceeded its report quota, so this report is truncated";

    private static final int TRUNCATED_FIELD_CHARS = 200;

    private AgentReportQuota() {}

    static boolean isUsedUp(ClusterState state, UUID client) {
        return state.jobsOf(client).stream()
                        .mapToLong(AgentReportQuota::reportLength)
                        .sum()
                > MAX_CHARS_PER_CLIENT;
    }

    private static long reportLength(JobRecord job) {
        long chars = job.message().length();
        if (job.row().isPresent()) {
            for (String field : MissingSourceDetector.FIELD_KEYS) {
                chars += job.row().get().optional().getOrDefault(field, "").length();
            }
        }
        return chars;
    }

    /** Truncates {@link MissingSourceDetector#catalogFields} for a client over its quota. An incomplete backup stays marked as such. */
    static Map<String, String> truncateFields(JobRecord job, Map<String, String> fields) {
        Map<String, String> truncated = new TreeMap<>(fields);
        truncated.replaceAll((field, lines) -> {
            if (lines.length() <= TRUNCATED_FIELD_CHARS) {
                return lines;
            }
            return field.equals(JobRecord.MISSING_SOURCES_KEY)
                    ? MissingSourceDetector.sources(job).stream()
                            .filter(source -> lines.lines().anyMatch(path -> ClientResource.isIn(path, source)))
                            .collect(Collectors.joining("\n"))
                    : lines.substring(0, Math.max(0, lines.lastIndexOf('\n', TRUNCATED_FIELD_CHARS)));
        });
        return truncated;
    }
}
