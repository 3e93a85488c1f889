package io.holdfast.node.api;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A rehearsal's report as one page of text. Pure. */
public final class RehearsalText {
    private static final int MAX_LIST_ITEMS = 12;

    private RehearsalText() {}

    public static String of(RehearsalView view) {
        StringBuilder page = new StringBuilder();
        appendLine(page, "REHEARSAL %s   %s", view.verdict(), view.id());
        appendLine(
                page,
                "  at node %s of site %s, %s, %s",
                view.node(),
                view.site(),
                view.started().iso(),
                formatSeconds(view.seconds()));
        appendLine(page, "  production: %s", view.productionUntouched() ? "untouched" : "CHANGED MEANWHILE");
        RehearsalView.Snapshot snapshot = view.snapshot();
        appendLine(
                page,
                "  snapshot: log entry %d, replication %s, %d resources,"
                        + " %d backups catalogued, %d protected, %d jobs at risk",
                snapshot.entries(),
                snapshot.replication(),
                snapshot.resources(),
                snapshot.pieces(),
                snapshot.protectedPieces(),
                snapshot.atRisk());
        appendLine(
                page, "  site %s: %s", view.site(), RehearsalCoverage.of(view).text());
        appendLine(page, "Recovery time, from the command");
        appendLine(
                page,
                "  writable                     %s",
                formatMillis(view.rto().writable()));
        appendLine(
                page,
                "  first critical backup ready  %s",
                formatMillis(view.rto().firstCritical()));
        appendLine(
                page,
                "  first restored byte          %s",
                formatMillis(view.rto().firstByte()));
        appendLine(
                page,
                "  all samples compared         %s",
                formatMillis(view.rto().samples()));
        appendClients(page, view.clients());
        appendSamples(page, view.samples());
        appendList(page, "Problems", view.problems());
        appendList(page, "Gaps", view.gaps());
        appendLine(page, "Steps");
        view.steps()
                .forEach(s -> appendLine(
                        page, "  %-16s %8s  %s", s.name(), formatMillis(s.millis()), abbreviate(s.detail())));
        if (view.notStored() != null) {
            appendLine(page, "This report is NOT in the configuration: %s", view.notStored());
        }
        return page.toString();
    }

    private static void appendClients(StringBuilder page, List<RehearsalView.Client> clients) {
        appendLine(page, "Clients");
        for (RehearsalView.Client c : clients.stream().limit(MAX_LIST_ITEMS).toList()) {
            appendLine(
                    page,
                    "  %-20s %-12s %-9s %s",
                    c.name(),
                    c.critical() ? "critical" : "non-critical",
                    c.fate(),
                    c.reason().isEmpty()
                            ? "agent " + orDash(c.agent()) + (c.agentAnswers() ? " answers" : " does not answer")
                            : oneLine(c.reason()));
            for (var i : c.identifiers()) {
                appendLine(
                        page,
                        "      %s -> %s",
                        i.logical(),
                        i.physical() == null ? "REFUSED: " + oneLine(orDash(i.refusal())) : i.physical());
            }
        }
        appendOmittedCount(page, clients.size());
    }

    private static void appendSamples(StringBuilder page, List<RehearsalView.Sample> samples) {
        appendLine(page, "Sample restores");
        if (samples.isEmpty()) {
            appendLine(page, "  none: there is no protected backup yet");
        }
        for (RehearsalView.Sample s : samples.stream().limit(MAX_LIST_ITEMS).toList()) {
            appendLine(
                    page,
                    "  %s %-12s %s",
                    s.problems().isEmpty() ? "intact " : "BROKEN ",
                    s.client(),
                    abbreviate(s.dataPiece()));
            appendLine(
                    page,
                    "          %s; %d bytes, %d hashes verified, %s",
                    s.how().equals("RESTORED")
                            ? "restored by agent %s, %s files read back and discarded"
                                    .formatted(orDash(s.agent()), s.files())
                            : "no agent with its key: encrypted chunks and manifest checked",
                    s.bytes(),
                    s.hashes(),
                    formatMillis(s.millis()));
            Objects.requireNonNullElse(s.databases(), List.<RehearsalView.Database>of())
                    .forEach(d -> appendLine(page, "          %s: %s", abbreviate(d.source()), describeResult(d)));
            s.problems().forEach(p -> appendLine(page, "          ! %s", oneLine(p)));
        }
        appendOmittedCount(page, samples.size());
    }

    private static String describeResult(RehearsalView.Database database) {
        return switch (database.result()) {
            case "LOADED" -> "loaded into a scratch server";
            case "LOADED_IN_PART" -> "loaded into a scratch server, without some objects";
            case "HOST_FITS" -> "disks compared, and the host has what the guest needs";
            case "FAILED" -> "does not load into a scratch server";
            default -> "bytes compared, not loaded into a server";
        };
    }

    private static void appendList(StringBuilder page, String title, List<String> items) {
        if (items.isEmpty()) {
            appendLine(page, "%s: none", title);
            return;
        }
        appendLine(page, "%s", title);
        items.stream().limit(MAX_LIST_ITEMS).forEach(i -> appendLine(page, "  - %s", oneLine(i)));
        appendOmittedCount(page, items.size());
    }

    private static void appendOmittedCount(StringBuilder page, int size) {
        if (size > MAX_LIST_ITEMS) {
            appendLine(page, "  ... and %d more: see --json", size - MAX_LIST_ITEMS);
        }
    }

    private static String oneLine(String text) {
        return text.replace('\n', ' ');
    }

    /** Not for reasons and problems, which end with what to do. */
    private static String abbreviate(String text) {
        String one = oneLine(text);
        return one.length() <= 160 ? one : one.substring(0, 159) + "…";
    }

    private static String orDash(@Nullable Object value) {
        return value == null ? "-" : value.toString();
    }

    private static String formatMillis(@Nullable Long millis) {
        return millis == null ? "never" : millis < 1000 ? millis + " ms" : formatSeconds(millis / 1000.0);
    }

    private static String formatSeconds(double seconds) {
        return String.format(Locale.ROOT, "%.1f s", seconds);
    }

    @SuppressWarnings("AnnotateFormatMethod") // all format strings are in this class
    private static void appendLine(StringBuilder page, String format, Object... values) {
        page.append(String.format(Locale.ROOT, format, values).stripTrailing()).append('\n');
    }
}
