package io.holdfast.drill;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.ReconcileView;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The results of a drill, as a table and as JSON. Not thread-safe. */
final class DrillReport {
    private static final int LINE_WIDTH = 92;

    private final String profile;
    private long files;
    private long bytes;
    private final List<Compared> comparisons = new ArrayList<>();
    private final List<Backup> backups = new ArrayList<>();
    private final List<Event> timeline = new ArrayList<>();
    private final Map<String, IdentifierView> rewrittenIdentifiers = new LinkedHashMap<>();
    private final Map<String, Double> rtoSecondsFromKill = new LinkedHashMap<>();
    private final Map<String, Double> rtoSecondsFromCommand = new LinkedHashMap<>();
    private boolean automaticFailover;
    private double rpoSeconds;
    private @Nullable LossLedgerView ledger;
    private @Nullable ReconcileView reconcileReport;
    private long bytesMissing;
    private long bytesMoved;
    private @Nullable String error;

    /** One comparison of a restored tree with its original. */
    record Compared(String what, TreeComparer.Report report) {}

    /** The statistics of one backup. */
    record Backup(
            String what,
            UUID piece,
            long files,
            long filesUnchanged,
            long sourceBytes,
            long bytesRead,
            long bytesNew,
            long bytesStored,
            double seconds,
            @Nullable Double protectedSeconds) {
        double dedupRatio() {
            return sourceBytes / (double) Math.max(1, bytesStored);
        }

        Backup withProtectedSeconds(double after) {
            return new Backup(
                    what, piece, files, filesUnchanged, sourceBytes, bytesRead, bytesNew, bytesStored, seconds, after);
        }
    }

    /** A timeline entry; {@code afterKill} is in seconds since the local site was killed. */
    record Event(double afterKill, String what) {}

    DrillReport(String profile) {
        this.profile = profile;
    }

    void setSourceSize(DrillWorkspace.Size size) {
        files = size.files();
        bytes = size.bytes();
    }

    void addComparison(String what, TreeComparer.Report report) {
        comparisons.add(new Compared(what, report));
    }

    void addBackup(Backup backup) {
        backups.add(backup);
    }

    List<Backup> backups() {
        return List.copyOf(backups);
    }

    /** Records how long an already reported backup took to reach DR. */
    void recordProtection(UUID piece, double seconds) {
        backups.replaceAll(
                b -> b.piece().equals(piece) ? b.withProtectedSeconds(UnitFormat.roundToMillis(seconds)) : b);
    }

    void addEvent(double afterKill, String what) {
        timeline.add(new Event(afterKill, what));
    }

    void recordRto(String milestone, double sinceKill, double sinceCommand) {
        rtoSecondsFromKill.put(milestone, UnitFormat.roundToMillis(sinceKill));
        rtoSecondsFromCommand.put(milestone, UnitFormat.roundToMillis(sinceCommand));
    }

    /** Marks the failover as automatic, so that all times count from the kill. */
    void markAutomatic() {
        automaticFailover = true;
    }

    double secondsFromKill(String milestone) {
        return rtoSecondsFromKill.getOrDefault(milestone, Double.POSITIVE_INFINITY);
    }

    void recordRpo(double seconds) {
        rpoSeconds = UnitFormat.roundToMillis(seconds);
    }

    void setLossLedger(LossLedgerView view) {
        ledger = view;
    }

    void setReconcileReport(ReconcileView view) {
        reconcileReport = view;
    }

    void addRewrittenIdentifier(IdentifierView view) {
        if (view.physical() != null) {
            rewrittenIdentifiers.put(view.logical(), view);
        }
    }

    void recordFailback(long missing, long moved) {
        bytesMissing = missing;
        bytesMoved = moved;
    }

    void recordFailure(String message) {
        error = message;
    }

    /** Returns the number of differences over all comparisons. */
    long mismatches() {
        return comparisons.stream()
                .mapToLong(c -> c.report().differences().size())
                .sum();
    }

    /** Whether no step failed, and comparisons were made and found no difference. */
    boolean hasPassed() {
        return error == null && !comparisons.isEmpty() && mismatches() == 0;
    }

    String toJson(List<DrillProgressPrinter.Phase> phases) {
        Map<String, Object> all = new LinkedHashMap<>();
        all.put("ok", hasPassed());
        all.put("profile", profile);
        all.put("files", files);
        all.put("bytes", bytes);
        all.put("mismatches", mismatches());
        all.put("rpoSeconds", rpoSeconds);
        all.put("automatic", automaticFailover);
        all.put("rtoSeconds", rtoSecondsFromCommand);
        all.put("rtoFromKillSeconds", rtoSecondsFromKill);
        all.put("lossLedger", ledger == null ? List.of() : ledger.entries());
        all.put(
                "lossLedgerUnknownSince",
                ledger == null || ledger.unknownSince() == null
                        ? null
                        : ledger.unknownSince().iso());
        all.put("merged", reconcileReport == null ? List.of() : reconcileReport.merged());
        all.put(
                "rewritten",
                rewrittenIdentifiers.values().stream()
                        .map(v -> {
                            Map<String, Object> pair = new LinkedHashMap<>();
                            pair.put("logical", v.logical());
                            pair.put("physical", v.physical());
                            return pair;
                        })
                        .toList());
        Map<String, Object> failback = new LinkedHashMap<>();
        failback.put("bytesMoved", bytesMoved);
        failback.put("bytesMissing", bytesMissing);
        all.put("failback", failback);
        all.put("speed", speedFigures());
        all.put("backups", backups);
        all.put(
                "comparisons",
                comparisons.stream()
                        .map(c -> {
                            Map<String, Object> one = new LinkedHashMap<>();
                            one.put("what", c.what());
                            one.put("paths", c.report().paths());
                            one.put("bytes", c.report().bytes());
                            one.put("mismatches", c.report().differences().size());
                            one.put(
                                    "firstMismatches",
                                    c.report().differences().stream()
                                            .limit(20)
                                            .map(Object::toString)
                                            .toList());
                            one.put("notCompared", c.report().notCompared());
                            return one;
                        })
                        .toList());
        all.put("timeline", timeline);
        all.put("phases", phases);
        all.put("error", error);
        try {
            return JsonMapper.builder()
                    .enable(SerializationFeature.INDENT_OUTPUT)
                    .build()
                    .writeValueAsString(all);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("a report that is not valid JSON", e);
        }
    }

    /** Returns the figures for {@code ops/bench/drill}: the speed of the first full and of the first unchanged backup. */
    private Map<String, Object> speedFigures() {
        Map<String, Object> speed = new LinkedHashMap<>();
        backups.stream()
                .findFirst()
                .ifPresent(full -> speed.put(
                        "firstFullMegabytesPerSecond",
                        UnitFormat.roundToMillis(full.sourceBytes() / 1e6 / Math.max(full.seconds(), 1e-3))));
        backups.stream()
                .filter(b -> b.files() > 0 && b.bytesRead() == 0)
                .findFirst()
                .ifPresent(unchanged -> speed.put(
                        "unchangedSecondsPer20000Files",
                        UnitFormat.roundToMillis(unchanged.seconds() * 20_000 / unchanged.files())));
        return speed;
    }

    void printTable(PrintWriter out, double seconds) {
        String line = "─".repeat(LINE_WIDTH);
        out.println();
        out.println(line);
        out.printf(
                Locale.ROOT,
                " %s   %s in %s   profile %s   %s%n",
                hasPassed() ? "THE DRILL HELD" : "THE DRILL DID NOT HOLD",
                UnitFormat.bytes(bytes),
                Counts.of(files, "file"),
                profile,
                UnitFormat.seconds(seconds));
        out.println(line);
        printBackups(out);
        printTimeline(out);
        printRecoveryTimes(out);
        printComparisons(out);
        out.println(line);
        out.flush();
    }

    private void printBackups(PrintWriter out) {
        if (backups.isEmpty()) {
            return;
        }
        out.printf(
                Locale.ROOT,
                " %-38s %9s %9s %9s %7s %7s %6s%n",
                "Backups",
                "source",
                "new",
                "stored",
                "dedup",
                "took",
                "at DR");
        for (Backup b : backups) {
            out.printf(
                    Locale.ROOT,
                    "   %-36s %9s %9s %9s %7s %7s %6s%n",
                    b.what(),
                    UnitFormat.bytes(b.sourceBytes()),
                    UnitFormat.bytes(b.bytesNew()),
                    UnitFormat.bytes(b.bytesStored()),
                    b.bytesStored() == 0 ? "all" : formatRatio(b.dedupRatio()),
                    UnitFormat.seconds(b.seconds()),
                    b.protectedSeconds() == null ? "-" : "+" + UnitFormat.seconds(b.protectedSeconds()));
        }
    }

    private static String formatRatio(double ratio) {
        return ratio >= 100
                ? String.format(Locale.ROOT, "%,.0f:1", ratio)
                : String.format(Locale.ROOT, "%.1f:1", ratio);
    }

    private void printTimeline(PrintWriter out) {
        if (timeline.isEmpty()) {
            return;
        }
        out.println(" Timeline, from the loss of the local site");
        for (Event event : timeline) {
            out.printf(Locale.ROOT, "   %+9.1f s   %s%n", event.afterKill(), event.what());
        }
    }

    private void printRecoveryTimes(PrintWriter out) {
        out.printf(
                Locale.ROOT,
                " %-38s %18s %18s%n",
                "Recovery",
                automaticFailover ? "no command" : "from the command",
                "from the kill");
        printRtoRow(out, "RTO  writable", "writable");
        printRtoRow(out, "RTO  first restored byte", "firstRestoreByte");
        printRtoRow(out, "RTO  first critical backup started", "firstCriticalBackup");
        if (rpoSeconds > 0) {
            String lost = reconcileReport == null || reconcileReport.merged().isEmpty()
                    ? ""
                    : "   (" + Counts.of(reconcileReport.merged().size(), "backup") + " came back with the site)";
            out.printf(
                    Locale.ROOT,
                    "   %-36s %18s%s%n",
                    "RPO  oldest unprotected change",
                    UnitFormat.seconds(rpoSeconds),
                    lost);
        }
        if (bytesMissing > 0 || bytesMoved > 0) {
            out.printf(
                    Locale.ROOT,
                    "   %-36s %18s   of %s missing%n",
                    "Catch-up  bytes moved to local",
                    UnitFormat.bytes(bytesMoved),
                    UnitFormat.bytes(bytesMissing));
        }
    }

    private void printRtoRow(PrintWriter out, String title, String key) {
        Double command = rtoSecondsFromCommand.get(key);
        Double kill = rtoSecondsFromKill.get(key);
        if (command != null && kill != null) {
            out.printf(
                    Locale.ROOT,
                    "   %-36s %18s %18s%n",
                    title,
                    automaticFailover ? "" : UnitFormat.seconds(command),
                    UnitFormat.seconds(kill));
        }
    }

    private void printComparisons(PrintWriter out) {
        out.println(" Compared path by path: bytes, modes, owners, times, links, attributes");
        for (Compared c : comparisons) {
            TreeComparer.Report r = c.report();
            out.printf(
                    Locale.ROOT,
                    "   %-52s %8s paths %8s   %s%n",
                    c.what(),
                    UnitFormat.count(r.paths()),
                    UnitFormat.bytes(r.bytes()),
                    r.isIdentical() ? "same" : Counts.of(r.differences().size(), "MISMATCH"));
            r.notCompared().forEach(n -> out.println("      not compared: " + n));
            r.differences().stream().limit(10).forEach(d -> out.println("      " + d));
        }
        if (error != null) {
            out.println(" Failed: " + error.lines().findFirst().orElse(error));
        }
    }
}
