package io.holdfast.node.api;

import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Formats an {@link AdminReport} for the command line, the console and mail. Includes no text supplied by a client. */
public final class AdminReportText {
    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("d MMM uuuu, HH:mm", Locale.ENGLISH).withZone(ZoneOffset.UTC);

    private AdminReportText() {}

    /** Summarizes the report in one sentence, without a full stop. */
    public static String headline(AdminReport report) {
        Outcomes total = report.total();
        long marked = report.count(c -> c.mark() != null);
        String backups = total.due() == 0
                ? "No backup was due"
                : "%s of %s succeeded".formatted(total.percent(), Counts.of(total.due(), "backup"));
        return marked == 0
                ? backups
                : backups + ", but " + Counts.of(marked, "client has", "clients have") + " a suspect or bad backup";
    }

    public static String period(AdminReport report) {
        return formatTime(report.from()) + " to " + formatTime(report.until()) + " UTC";
    }

    private static String formatTime(Moment at) {
        return TIME_FORMAT.format(at.toInstant());
    }

    /** What is wrong with a client; empty when nothing is. */
    public static List<String> findings(AdminReport.Client client) {
        List<String> found = new ArrayList<>();
        if (client.mark() != null) {
            found.add(client.mark() == BackupMark.SUSPECT ? "suspect backup, may be ransomware" : "backup marked bad");
        }
        Outcomes outcomes = client.outcomes();
        if (outcomes.good() < outcomes.due()) {
            found.add(losses(outcomes) + " of " + Counts.of(outcomes.due(), "backup"));
        }
        if (client.newest() == null) {
            found.add("no good backup");
        }
        if (client.missesRpo()) {
            found.add("RPO of " + client.rpo() + " not met");
        }
        if (client.certification() == OwnerApi.Certification.NOT_CERTIFIED) {
            found.add("its owner rejected a restore test");
        }
        return found;
    }

    /** The backups that were not good: {@code 2 failed, 1 missed}. */
    public static String losses(Outcomes outcomes) {
        List<String> parts = new ArrayList<>();
        if (outcomes.failed() > 0) {
            parts.add(formatCount(outcomes.failed()) + " failed");
        }
        if (outcomes.missed() > 0) {
            parts.add(formatCount(outcomes.missed()) + " missed");
        }
        if (outcomes.cancelled() > 0) {
            parts.add(formatCount(outcomes.cancelled()) + " cancelled");
        }
        return parts.isEmpty() ? "none failed or missed" : String.join(", ", parts);
    }

    private static String formatCount(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }

    /** Summarizes the data owners' verdicts, and how many clients they or a plan have tested. */
    public static String restoreTests(AdminReport report) {
        Map<String, Moment> byPlans = report.planTests();
        long tested = report.count(c -> byPlans.containsKey(c.name())
                || (c.tested() != null && c.tested().micros() >= report.from().micros()));
        RecoveryHistory recoveries = report.recoveries();
        return "%s of %s certified by a restore test, %s rejected; %s tested %s in this period"
                .formatted(
                        formatCount(countWithCertification(report, OwnerApi.Certification.CERTIFIED)),
                        Counts.of(report.clients().size(), "client"),
                        formatCount(countWithCertification(report, OwnerApi.Certification.NOT_CERTIFIED)),
                        formatCount(tested),
                        recoveries == null || recoveries.unknown() != null ? "by an owner" : "by an owner or a plan");
    }

    private static long countWithCertification(AdminReport report, OwnerApi.Certification certification) {
        return report.count(c -> c.certification() == certification);
    }

    /** A rehearsal's result, without its findings. */
    public static String rehearsal(OutlookView.Rehearsal rehearsal) {
        Moment started = rehearsal.started();
        RehearsalCoverage coverage = rehearsal.coverage();
        if (started == null || coverage == null) {
            return "its report cannot be read";
        }
        String verdict = switch (rehearsal.verdict()) {
            case PASSED -> "passed";
            case GAPS -> "passed with gaps";
            case FAILED -> "failed";
        };
        return formatTime(started) + " UTC, " + verdict + " at DR: " + coverage.text();
    }

    /** Formats the deduplication ratio, as in {@code 12.5 to 1}; a dash if it is unknown. */
    public static String ratio(AdminReport.Cluster cluster) {
        return cluster.dedupRatio() == null ? "-" : String.format(Locale.ROOT, "%.1f to 1", cluster.dedupRatio());
    }

    /** Describes the size of all backups compared with the disk space that they use. */
    public static String savings(AdminReport.Cluster cluster) {
        Long backups = cluster.backupBytes();
        Long disk = cluster.diskBytes();
        return backups == null || disk == null
                ? "unknown, since a catalog or store does not answer"
                : "backups of %s take %s at %s".formatted(Sizes.of(backups), Sizes.of(disk), cluster.site());
    }

    /** Formats the whole report, listing at most {@code maxClients} clients with problems. */
    public static List<String> lines(AdminReport report, int maxClients) {
        Outcomes total = report.total();
        List<String> lines = new ArrayList<>();
        lines.add(headline(report) + ".");
        lines.add("Period: %s, %s."
                .formatted(period(report), Counts.of(report.clients().size(), "client")));
        lines.add("Backups: %s good (%s at both sites, %s with warnings); %s."
                .formatted(
                        formatCount(total.good()),
                        formatCount(total.atBoth()),
                        formatCount(total.warned()),
                        losses(total)));
        long targets = report.count(c -> c.rpo() != null);
        lines.add(
                targets == 0
                        ? "RPO: no client has a target."
                        : "RPO: met now by %s of %s with a target."
                                .formatted(
                                        formatCount(targets - report.count(AdminReport.Client::missesRpo)),
                                        Counts.of(targets, "client")));
        lines.add("Restore tests: " + restoreTests(report) + ".");
        Optional.ofNullable(report.recoveries()).ifPresent(history -> lines.addAll(recoveryLines(history)));
        AdminReport.Cluster cluster = report.cluster();
        if (cluster != null) {
            lines.add("Last rehearsal: "
                    + report.lastRehearsal().map(AdminReportText::rehearsal).orElse("never")
                    + ".");
        }
        lines.add("Uploaded: " + Sizes.of(total.storedBytes()) + ".");
        if (cluster != null) {
            cluster.stores().forEach(store -> lines.add(storeLine(store)));
            cluster.vaults().forEach(vault -> lines.add("Vault %s: %s.".formatted(vault.name(), vault(report, vault))));
            lines.add("Dedup ratio: "
                    + (cluster.dedupRatio() == null ? "" : ratio(cluster) + " with compression; ")
                    + savings(cluster)
                    + ".");
        }
        lines.add(problemsLine(report));
        lines.addAll(problemClientLines(report, maxClients));
        return lines;
    }

    private static List<String> recoveryLines(RecoveryHistory history) {
        List<String> lines = new ArrayList<>();
        if (history.unknown() != null) {
            lines.add("Tests and recoveries may be missing. " + history.unknown() + ".");
        }
        lines.add("Plan tests: " + RecoveryText.tally(history, RecoveryEvent.Kind.TEST) + ".");
        lines.add("Rehearsals: " + RecoveryText.tally(history, RecoveryEvent.Kind.REHEARSAL) + ".");
        lines.add("Failovers and recoveries: " + RecoveryText.realEvents(history) + ".");
        if (!history.rpoDays().isEmpty()) {
            lines.add("RPO by day: " + RecoveryText.rpoDays(history) + ".");
        }
        return lines;
    }

    /** A vault's state at the end of the report's period. */
    public static String vault(AdminReport report, VaultView vault) {
        return VaultText.summary(vault, report.until().toInstant()) + "; "
                + vault.lastChecked()
                        .map(at -> "found intact " + formatTime(at) + " UTC")
                        .orElse("no check is known");
    }

    private static String storeLine(StoreForecast store) {
        return "Store %s at %s: %s%s."
                .formatted(
                        store.endpoint(),
                        store.site(),
                        store.usedBytes() < 0 ? "" : Sizes.of(store.usedBytes()) + " used. ",
                        store.sentence());
    }

    private static String problemsLine(AdminReport report) {
        Map<String, Long> kinds = report.problems().stream()
                .collect(Collectors.groupingBy(StatusView.Need::kind, TreeMap::new, Collectors.counting()));
        return kinds.isEmpty()
                ? "Open problems: none."
                : kinds.entrySet().stream()
                        .map(kind -> formatCount(kind.getValue()) + " " + kind.getKey())
                        .collect(Collectors.joining(", ", "Open problems: ", ". See: holdfast status"));
    }

    private static List<String> problemClientLines(AdminReport report, int maxClients) {
        List<AdminReport.Client> troubled =
                report.clients().stream().filter(c -> !findings(c).isEmpty()).toList();
        List<String> lines = new ArrayList<>();
        troubled.stream()
                .limit(maxClients)
                .forEach(c -> lines.add("Client %s: %s.".formatted(c.name(), String.join("; ", findings(c)))));
        if (troubled.size() > maxClients) {
            lines.add("And %s more. See: holdfast report".formatted(formatCount(troubled.size() - (long) maxClients)));
        }
        return lines;
    }
}
