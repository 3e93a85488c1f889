package io.holdfast.node.console.admin;

import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.AuditView;
import io.holdfast.node.api.Counts;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Micros;
import io.holdfast.web.page.PageLinks;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** The model of the audit log page. */
public record AuditLogPage(Filters filters, AuditApi.AuditPage results) {
    /**
     * The filters from the URL; an empty one is not set.
     *
     * @param days how many days to search back
     * @param before lists only entries below this number
     */
    public record Filters(String who, String text, String result, String days, String before) {
        /** Ignores values of {@code days} and {@code before} that are not numbers. */
        public Filters {
            days = days.matches("[1-9][0-9]{0,3}") ? days : "";
            before = before.matches("[0-9]{1,18}") ? before : "";
        }

        AuditApi.AuditFilter toAuditFilter(Instant now) {
            return new AuditApi.AuditFilter(
                    who.isEmpty() ? null : who,
                    text,
                    result.isEmpty() ? null : result,
                    days.isEmpty() ? null : Micros.of(now.minus(Duration.ofDays(Long.parseLong(days)))),
                    before.isEmpty() ? null : Long.valueOf(before),
                    ListSlice.PAGE_SIZE);
        }

        public boolean isEmpty() {
            return (who + text + result + days + before).isEmpty();
        }

        /** Returns the URL of the entries before the given one, with the same filters. */
        public String linkBefore(Object entry) {
            return PageLinks.to("/audit", "who", who, "text", text, "result", result, "days", days, "before", entry);
        }

        /** Returns the equivalent {@code holdfast} command. */
        public String command() {
            Stream<String> options = Stream.of(
                            List.of("--who", who),
                            List.of("--text", text),
                            List.of("--result", result),
                            List.of("--since", days.isEmpty() ? "" : days + "d"),
                            List.of("--before", before))
                    .filter(o -> !o.getLast().isEmpty())
                    .flatMap(List::stream);
            return PageLinks.command(
                    Stream.concat(Stream.of("audit", "list"), options).toArray(String[]::new));
        }
    }

    public String title() {
        return (results.size() == 0
                        ? "The audit log is empty"
                        : "The audit log has " + Counts.of(results.size(), "entry", "entries"))
                + (results.waiting() == 0
                        ? ""
                        : "; " + Counts.of(results.waiting(), "waits", "wait") + " to be written");
    }

    /** Returns the entries that are waiting to be written, then the written ones; newest first. */
    public List<AuditView> rows() {
        return Stream.concat(results.noted().stream(), results.entries().stream())
                .toList();
    }

    public static String badgeTone(AuditView entry) {
        return switch (Deed.Result.ofWord(entry.result())) {
            case DONE, WAITS -> "";
            case UNKNOWN -> "warn";
            case REFUSED, FAILED -> "bad";
        };
    }

    public static String verificationSummary(List<AuditApi.AuditProof> proofs) {
        long answered = proofs.stream().filter(AuditApi.AuditProof::answered).count();
        return proofs.stream().anyMatch(p -> p.answered() && !p.problems().isEmpty())
                ? "The audit log is not intact"
                : answered == proofs.size()
                        ? "The audit log is intact at every node"
                        : "The audit log is intact at %s of %s nodes; the rest is unknown"
                                .formatted(answered, proofs.size());
    }
}
