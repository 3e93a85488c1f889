package io.holdfast.chunk.gc;

import io.holdfast.standard.Micros;
import io.holdfast.standard.Retention;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.IsoFields;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;

/**
 * Decides which data pieces expire, with a reason for each. Pure. All times are the active leader's; a client's clock is not among
 * the arguments.
 *
 * <table>
 * <caption>The first line that fits a piece decides</caption>
 * <tr><th>#</th><th>piece</th><th>verdict</th></tr>
 * <tr><td>1</td><td>expired before</td><td>GONE</td></tr>
 * <tr><td>2</td><td>a legal hold names it (G6)</td><td>KEEP</td></tr>
 * <tr><td>3</td><td>the leader's clock is not to be trusted, or the piece is from its future</td><td>KEEP</td></tr>
 * <tr><td>4</td><td>the policy says forever</td><td>KEEP</td></tr>
 * <tr><td>5</td><td>younger than the policy's duration</td><td>KEEP</td></tr>
 * <tr><td>6</td><td>chosen by a count of the policy</td><td>KEEP</td></tr>
 * <tr><td>7</td><td>the newest restorable one of its source</td><td>KEEP</td></tr>
 * <tr><td>8</td><td>any other</td><td>EXPIRE</td></tr>
 * </table>
 *
 * <p>Line 7 goes beyond the protocol: when backups of a source fail for longer than its retention, the
 * last good one must not go by itself. An operator may expire it by name.
 *
 * <p>The numbered G rules are defined in libs/chunk-store/GC.md.
 */
public record RetentionPlan(List<Verdict> verdicts) {
    private static final Comparator<Piece> NEWEST_FIRST =
            Comparator.comparingLong(Piece::timeMicros).thenComparing(Piece::id).reversed();

    private static final Comparator<Piece> LONGEST_LOCK_FIRST = Comparator.comparingLong(
                    (Piece p) -> p.counting().lockedUntilMicros())
            .reversed()
            .thenComparing(NEWEST_FIRST);

    /** The 23 hours of the day on which summer time begins, less a margin for a late start. */
    private static final Duration SHORTEST_DAY = Duration.ofHours(23).minusMinutes(10);

    public RetentionPlan {
        verdicts = List.copyOf(verdicts);
    }

    /** What is to happen with a piece. */
    public enum Action {
        /** It stays. */
        KEEP,
        /** It is to expire now. */
        EXPIRE,
        /** It has expired before. */
        GONE
    }

    /**
     * A data piece, as far as retention asks.
     *
     * @param id its identity
     * @param source what it is a backup of, for example client and path; pieces of one source are counted together
     * @param timeMicros leader's time at the start of its job, epoch microseconds
     * @param retention of the policy in force for its source
     * @param held whether a legal hold names it
     * @param restorable whether its job ended whole, so that it can stand for its source
     * @param expired whether it has expired before
     * @param counting how the counts of the policy take it
     */
    public record Piece(
            UUID id,
            String source,
            long timeMicros,
            Retention retention,
            boolean held,
            boolean restorable,
            boolean expired,
            Counting counting) {
        /** A piece without a schedule, which counts for its own source only. */
        public Piece(
                UUID id,
                String source,
                long timeMicros,
                Retention retention,
                boolean held,
                boolean restorable,
                boolean expired) {
            this(id, source, timeMicros, retention, held, restorable, expired, Counting.PLAIN);
        }
    }

    /**
     * How a piece is counted.
     *
     * @param zone of its schedule, in which days, weeks, months and years begin; UTC when there is none
     * @param alsoFor other sources that it holds completely, and among whose pieces it is counted too
     * @param lockedUntilMicros of the pieces of one period, the one that is locked longest is kept; 0 where the newest is
     */
    public record Counting(Optional<ZoneId> zone, Set<String> alsoFor, long lockedUntilMicros) {
        /** No schedule and no other source. */
        public static final Counting PLAIN = new Counting(Optional.empty(), Set.of());

        public Counting {
            alsoFor = Set.copyOf(alsoFor);
        }

        /** Of a piece whose lock does not decide. */
        public Counting(Optional<ZoneId> zone, Set<String> alsoFor) {
            this(zone, alsoFor, 0);
        }
    }

    /**
     * One piece's fate and why, in words for people.
     *
     * @param reason with what is particular to it, such as a date
     * @param kind the same in words that many pieces share
     */
    public record Verdict(Piece piece, Action action, String reason, String kind) {}

    /**
     * Plans for all pieces at once; verdicts are sorted by source, then newest first.
     *
     * @param nowMicros the leader's time
     * @param clockTrusted false when the clocks of the cluster disagree: nothing expires then
     */
    public static RetentionPlan of(List<Piece> pieces, long nowMicros, boolean clockTrusted) {
        Map<String, List<Piece>> sources = new TreeMap<>();
        Map<String, List<Piece>> successors = new HashMap<>();
        for (Piece piece : pieces) {
            sources.computeIfAbsent(piece.source(), s -> new ArrayList<>()).add(piece);
            for (String other : piece.counting().alsoFor()) {
                successors.computeIfAbsent(other, _ -> new ArrayList<>()).add(piece);
            }
        }
        List<Verdict> verdicts = new ArrayList<>();
        for (List<Piece> source : sources.values()) {
            source.sort(NEWEST_FIRST);
            List<Piece> all = new ArrayList<>(source);
            all.addAll(successors.getOrDefault(source.getFirst().source(), List.of()));
            all.sort(NEWEST_FIRST);
            Map<UUID, Counted> counted = keptByCount(all, nowMicros);
            for (Piece piece : source) {
                verdicts.add(verdict(piece, counted.get(piece.id()), nowMicros, clockTrusted));
            }
        }
        return new RetentionPlan(verdicts);
    }

    /** Those that expire now. */
    public List<Verdict> expiring() {
        return verdicts.stream().filter(v -> v.action() == Action.EXPIRE).toList();
    }

    private static Verdict verdict(
            Piece piece, @org.jspecify.annotations.Nullable Counted counted, long nowMicros, boolean clockTrusted) {
        Retention retention = piece.retention();
        if (piece.expired()) {
            return new Verdict(piece, Action.GONE, "expired before", "expired");
        }
        if (piece.held()) {
            return keep(piece, "legal hold");
        }
        if (!clockTrusted) {
            return keep(
                    piece,
                    "the clocks of the cluster are not known to agree and to be right; nothing expires until they are");
        }
        if (piece.timeMicros() > nowMicros) {
            return keep(
                    piece,
                    "its time " + formatTime(piece.timeMicros()) + " is in the leader's future",
                    "from the leader's future");
        }
        if (retention.forever()) {
            return keep(piece, "the policy keeps forever");
        }
        if (retention.keepFor().isPresent()) {
            String kept = "kept for " + Retention.of(retention.keepFor().get());
            long until = piece.timeMicros() + Micros.of(retention.keepFor().get());
            if (nowMicros < until) {
                return keep(piece, kept + ", until " + formatTime(until), kept);
            }
        }
        if (counted != null) {
            return keep(piece, counted.reason(), counted.kind());
        }
        return new Verdict(piece, Action.EXPIRE, "no clause of '" + retention + "' keeps it", "expires now");
    }

    private static Verdict keep(Piece piece, String reason) {
        return keep(piece, reason, reason);
    }

    private static Verdict keep(Piece piece, String reason, String kind) {
        return new Verdict(piece, Action.KEEP, reason, kind);
    }

    private record Counted(String reason, String kind) {}

    /** Returns the pieces of one source that the policy's counts keep, each with the reason. */
    private static Map<UUID, Counted> keptByCount(List<Piece> newestFirst, long nowMicros) {
        List<Piece> candidates = newestFirst.stream()
                .filter(p -> p.restorable() && !p.expired() && p.timeMicros() <= nowMicros)
                .toList();
        Map<UUID, Counted> reasons = new HashMap<>();
        if (candidates.isEmpty()) {
            return reasons;
        }
        Retention retention = candidates.getFirst().retention();
        String last = "one of the last " + retention.last();
        for (int i = 0; i < Math.min(retention.last(), candidates.size()); i++) {
            reasons.putIfAbsent(candidates.get(i).id(), new Counted(last, last));
        }
        keepPerPeriod(candidates, retention.daily(), "day", LocalDate::toString, reasons);
        keepPerPeriod(candidates, retention.weekly(), "week", RetentionPlan::isoWeek, reasons);
        keepPerPeriod(
                candidates,
                retention.monthly(),
                "month",
                d -> "%04d-%02d".formatted(d.getYear(), d.getMonthValue()),
                reasons);
        keepPerPeriod(candidates, retention.yearly(), "year", d -> Integer.toString(d.getYear()), reasons);
        String newest = "the newest restorable backup of its source";
        reasons.putIfAbsent(
                candidates.getFirst().id(), new Counted(newest + "; expire it by name if it shall go", newest));
        return reasons;
    }

    private static String isoWeek(LocalDate day) {
        return "%04d-W%02d".formatted(day.get(IsoFields.WEEK_BASED_YEAR), day.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR));
    }

    /** Keeps one piece from each of the newest {@code count} non-empty periods: the longest locked, or else the newest. */
    private static void keepPerPeriod(
            List<Piece> newestFirst,
            int count,
            String unit,
            Function<LocalDate, String> periodOf,
            Map<UUID, Counted> reasons) {
        if (count == 0) {
            return;
        }
        List<LocalDate> days = effectiveDays(newestFirst);
        Map<String, List<Piece>> periods = new LinkedHashMap<>();
        for (int i = 0; i < newestFirst.size(); i++) {
            String period = periodOf.apply(days.get(i));
            if (periods.size() == count && !periods.containsKey(period)) {
                break;
            }
            periods.computeIfAbsent(period, _ -> new ArrayList<>()).add(newestFirst.get(i));
        }
        periods.forEach((period, pieces) -> {
            Piece kept = Collections.min(pieces, LONGEST_LOCK_FIRST);
            String which = kept.equals(pieces.getFirst()) ? "the newest of " : "the locked backup of ";
            reasons.putIfAbsent(kept.id(), new Counted(which + unit + " " + period, which + "a " + unit));
        });
    }

    /**
     * The day that each piece counts for. Without a schedule the zone is unknown, and two successive nightly backups can fall on one UTC
     * day when summer time begins. The later one, and those that follow it nightly, then count for the next day.
     */
    private static List<LocalDate> effectiveDays(List<Piece> newestFirst) {
        List<LocalDate> days = new ArrayList<>();
        long before = 0;
        for (Piece piece : newestFirst.reversed()) {
            Optional<ZoneId> zone = piece.counting().zone();
            LocalDate day = LocalDate.ofInstant(Micros.toInstant(piece.timeMicros()), zone.orElse(ZoneOffset.UTC));
            boolean nextNight = zone.isEmpty()
                    && !days.isEmpty()
                    && day.equals(days.getLast())
                    && piece.timeMicros() - before >= Micros.of(SHORTEST_DAY);
            days.add(nextNight ? day.plusDays(1) : day);
            before = piece.timeMicros();
        }
        return days.reversed();
    }

    private static String formatTime(long micros) {
        return Micros.toInstant(micros).toString();
    }
}
