package io.holdfast.node.api;

import io.holdfast.node.api.Measure.Verdict;
import io.holdfast.node.api.RecoveryEvent.Kind;
import io.holdfast.node.api.RecoveryEvent.Result;
import io.holdfast.standard.Letters;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The words for a {@link RecoveryHistory}, shared by the command line, the console and mail. Pure. */
public final class RecoveryText {
    private static final int MAX_SOURCES_LISTED = 20;
    private static final String UNKNOWN = "unknown";

    private RecoveryText() {}

    /** As in {@code 12 of 14 passed, 1 with warnings; 1 failed, 1 not tested}. A cancelled one has not passed. */
    public static String tally(RecoveryHistory history, Kind kind) {
        List<Result> results = history.events().stream()
                .filter(event -> event.kind() == kind)
                .map(RecoveryEvent::result)
                .toList();
        if (results.isEmpty()) {
            return history.unknown() == null ? "none" : UNKNOWN;
        }
        long warned = results.stream().filter(Result.WARNINGS::equals).count();
        return Stream.concat(
                        Stream.of("%d of %d passed%s"
                                .formatted(
                                        results.stream()
                                                .filter(Result::succeeded)
                                                .count(),
                                        results.size(),
                                        warned == 0 ? "" : " (" + warned + " with warnings)")),
                        Arrays.stream(Result.values())
                                .filter(result -> !result.succeeded() && results.contains(result))
                                .map(result ->
                                        results.stream().filter(result::equals).count() + " " + word(result)))
                .collect(Collectors.joining(", "));
    }

    public static boolean isTrial(RecoveryEvent event) {
        return event.kind() == Kind.TEST || event.kind() == Kind.REHEARSAL;
    }

    /** As in {@code 1 failover, 2 moves; RPO missed in 1}. */
    public static String realEvents(RecoveryHistory history) {
        List<RecoveryEvent> real =
                history.events().stream().filter(event -> !isTrial(event)).toList();
        if (real.isEmpty()) {
            return history.unknown() == null ? "none" : UNKNOWN;
        }
        List<String> parts = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            long count = real.stream().filter(event -> event.kind() == kind).count();
            if (count > 0) {
                parts.add(
                        kind == Kind.RECOVERY
                                ? Counts.of(count, "recovery", "recoveries")
                                : Counts.of(count, word(kind)));
            }
        }
        long unfinished =
                real.stream().filter(event -> !event.result().succeeded()).count();
        long missed = real.stream().filter(RecoveryText::missesTarget).count();
        return String.join(", ", parts)
                + (unfinished == 0 ? "" : "; " + unfinished + " did not complete")
                + (missed == 0 ? "" : "; " + missed + " missed an RPO or RTO");
    }

    public static boolean missesTarget(RecoveryEvent event) {
        return verdict(event.losses()) == Verdict.MISSED || verdict(event.times()) == Verdict.MISSED;
    }

    /** As in {@code met on 28 of 30 measured days}. */
    public static String rpoDays(RecoveryHistory history) {
        List<Verdict> days = history.rpoDays().stream()
                .map(RpoDay::verdict)
                .filter(verdict -> verdict != Verdict.NO_TARGET)
                .toList();
        return !days.isEmpty()
                ? "met by all clients on %d of %s"
                        .formatted(
                                days.stream().filter(Verdict.MET::equals).count(),
                                Counts.of(days.size(), "measured day"))
                : history.rpoDays().isEmpty() ? UNKNOWN : "no client had a target";
    }

    public static String word(Enum<?> value) {
        return Letters.lower(value.name()).replace('_', ' ');
    }

    /** As in {@code move of shop to local}. */
    public static String title(RecoveryEvent event) {
        String where = switch (event.kind()) {
            case FAILOVER, SWITCHOVER, MOVE -> " to ";
            case TEST, REHEARSAL, RECOVERY, REWIND -> " at ";
        };
        return word(event.kind()) + (event.plan() == null ? "" : " of " + event.plan()) + where + event.site();
    }

    public static String result(RecoveryEvent event) {
        String good = isTrial(event) ? "passed" : "complete";
        return switch (event.result()) {
            case COMPLETE -> good;
            case WARNINGS -> good + " with warnings";
            case NOT_TESTED, FAILED, CANCELLED -> word(event.result());
        };
    }

    /** The worst of some verdicts. */
    public static Verdict verdict(List<Measure> measures) {
        return measures.stream()
                .map(Measure::verdict)
                .min(Comparator.naturalOrder())
                .orElse(Verdict.NO_TARGET);
    }

    /** The most that any source has lost. */
    public static String loss(RecoveryEvent event) {
        List<Measure> losses = event.losses();
        if (losses.isEmpty()) {
            // A move fails only by turning back, with the data still on the old machines.
            boolean hasTurnedBack = event.kind() == Kind.MOVE && event.result() == Result.FAILED;
            return hasTurnedBack
                            || event.kind() == Kind.SWITCHOVER
                            || !event.sources().isEmpty()
                    ? "none"
                    : UNKNOWN;
        }
        Optional<Measure> most = losses.stream()
                .filter(loss -> loss.seconds() != null)
                .max(Comparator.comparingDouble(loss -> Objects.requireNonNull(loss.seconds())));
        boolean isPartial = losses.stream().anyMatch(loss -> loss.seconds() == null);
        return most.map(loss -> isPartial ? duration(loss.seconds()) + ", some unknown" : time(loss))
                .orElse(UNKNOWN);
    }

    /** As in {@code 15m met}, for the sources with the worst verdict; a dash if nothing was to be measured. */
    public static String against(List<Measure> measures) {
        Verdict verdict = verdict(measures);
        if (measures.isEmpty() || verdict == Verdict.NO_TARGET) {
            return measures.isEmpty() ? "-" : word(verdict);
        }
        return measures.stream()
                        .filter(measure -> measure.verdict() == verdict)
                        .map(measure -> Objects.requireNonNull(measure.targetSeconds()))
                        .distinct()
                        .sorted()
                        .map(RecoveryText::target)
                        .collect(Collectors.joining(", "))
                + (verdict == Verdict.UNKNOWN ? ", " : " ")
                + word(verdict);
    }

    public static List<Measure> listOf(@Nullable Measure measure) {
        return measure == null ? List.of() : List.of(measure);
    }

    public static String time(@Nullable Measure measure) {
        return measure == null
                ? "-"
                : (measure.atMost() && measure.seconds() != null ? "at most " : "") + duration(measure.seconds());
    }

    /** The targets of a day, as in {@code 6h} or {@code 15m, continuous}. */
    public static String target(RpoDay.Target target) {
        Long seconds = target.targetSeconds();
        return (seconds == null ? "no target" : target(seconds)) + (target.wal() ? ", continuous" : "");
    }

    private static String target(long seconds) {
        return TimeSpan.of(Duration.ofSeconds(seconds));
    }

    /** In two units, rounded up, so that a missed target never reads as met. */
    public static String duration(@Nullable Double seconds) {
        if (seconds == null) {
            return UNKNOWN;
        }
        if (seconds > 0 && seconds < 10) {
            return String.format(Locale.ROOT, "%.1f s", Math.ceil(seconds * 10 - 1e-6) / 10);
        }
        long whole = (long) Math.ceil(seconds);
        if (whole < 3600) {
            return whole < 120 ? whole + " s" : units(whole, 60, "min", "s");
        }
        return whole <= 172_800
                ? units(Math.ceilDiv(whole, 60), 60, "h", "min")
                : units(Math.ceilDiv(whole, 3600), 24, "d", "h");
    }

    private static String units(long small, int perLarge, String largeName, String smallName) {
        return small / perLarge + " " + largeName
                + (small % perLarge == 0 ? "" : " " + small % perLarge + " " + smallName);
    }

    /** What is said of a source's data in place of its moment; empty if that is known. */
    public static Optional<String> withoutMoment(RecoveryEvent.Source source) {
        return switch (source.fate()) {
            case KEPT -> Optional.of("kept its own");
            case NOT_RESTORED -> Optional.of("not restored");
            case RESTORED, BACKED_UP -> Optional.of(UNKNOWN).filter(_ -> source.asOf() == null);
        };
    }

    /** The sources worth reading: those of what really happened and of each plan's newest test, and else those that missed a target. */
    public static List<RecoveryEvent.Source> listedSources(RecoveryHistory history, RecoveryEvent event) {
        boolean isDetailed = !isTrial(event)
                || history.events().stream()
                        .filter(other -> other.kind() == Kind.TEST && Objects.equals(other.plan(), event.plan()))
                        .limit(1)
                        .anyMatch(newest -> newest.id().equals(event.id()));
        return event.sources().stream()
                .filter(source -> isDetailed
                        || verdict(listOf(source.lost())) == Verdict.MISSED
                        || verdict(listOf(source.took())) == Verdict.MISSED)
                .limit(MAX_SOURCES_LISTED)
                .toList();
    }

    /** What a reader must know about an event's figures. */
    public static List<String> notes(RecoveryEvent event, int sourcesListed) {
        List<String> notes = new ArrayList<>();
        int unlisted = event.sources().size() - sourcesListed;
        if (sourcesListed > 0 && unlisted > 0) {
            notes.add("The CSV has " + Counts.of(unlisted, "more source") + ".");
        }
        if (event.sourcesOmitted() > 0) {
            notes.add(Counts.of(event.sourcesOmitted(), "source") + " with a smaller loss are not kept.");
        }
        if (event.kind() == Kind.MOVE && !event.sources().isEmpty()) {
            notes.add(
                    "Its time includes the preparation. That of each source, which the RTO judges, begins with the first stop.");
        }
        Moment contact = event.lastContact();
        if (contact != null) {
            notes.add(
                    "Loss counted until the last contact, %s earlier; a site that was only cut off may have written more."
                            .formatted(duration(Measure.secondsBetween(
                                    contact.micros(), event.started().micros()))));
        }
        return notes;
    }
}
