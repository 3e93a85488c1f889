package io.holdfast.standard;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How long data pieces of one source are kept. A piece is kept while at least one clause keeps it.
 * Text form: clauses with commas between, {@code P30D, last 3, daily 7, weekly 4, monthly 12, yearly
 * 5}, each at most once; or {@code forever}.
 *
 * @param keepFor kept this long after the backup, positive; empty when no clause says so
 * @param last how many of the newest are kept
 * @param daily keeps the newest backup of each of this many most recent days that have one, in the schedule's zone
 * @param weekly the same for ISO weeks
 * @param monthly the same for months
 * @param yearly the same for years
 */
public record Retention(Optional<Duration> keepFor, int last, int daily, int weekly, int monthly, int yearly) {
    /** Nothing expires. */
    public static final Retention FOREVER = new Retention(Optional.empty(), 0, 0, 0, 0, 0);

    /** Largest count of a clause. */
    public static final int MAX_COUNT = 100_000;

    /** Longest {@code keepFor}: about 300 years, so that microseconds fit. */
    public static final Duration MAX_KEEP = Duration.ofDays(110_000);

    private static final String EXPECTED_FORMAT =
            "clauses such as 'P30D, last 3, daily 7, weekly 4, monthly 12, yearly 5', or 'forever'";

    public Retention {
        if (keepFor.isPresent() && (!keepFor.get().isPositive() || keepFor.get().compareTo(MAX_KEEP) > 0)) {
            throw invalid(keepFor.get().toString(), "a positive duration of at most " + MAX_KEEP);
        }
        for (int count : new int[] {last, daily, weekly, monthly, yearly}) {
            if (count < 0 || count > MAX_COUNT) {
                throw invalid(Integer.toString(count), "a count of 0 to " + MAX_COUNT);
            }
        }
    }

    public static Retention of(Duration keepFor) {
        return new Retention(Optional.of(keepFor), 0, 0, 0, 0, 0);
    }

    /** Whether nothing ever expires. */
    public boolean forever() {
        return equals(FOREVER);
    }

    /** Whether any count clause is set, which may keep a backup longer than {@link #keepFor}. */
    public boolean counts() {
        return last + daily + weekly + monthly + yearly > 0;
    }

    /** Returns the fixed lifetime of a backup; empty if count clauses apply or nothing expires. */
    public Optional<Duration> certainly() {
        return counts() ? Optional.empty() : keepFor;
    }

    /** Whether this certainly expires a backup that {@code other} keeps. False if that depends on count clauses. */
    public boolean isSurelyShorterThan(Retention other) {
        if (other.forever()) {
            return !forever();
        }
        return certainly()
                .flatMap(own -> other.keepFor().map(theirs -> own.compareTo(theirs) < 0))
                .orElse(false);
    }

    /** Whether every clause is at least as large as in {@code other}, so that this keeps all that {@code other} keeps. */
    public boolean keepsAllOf(Retention other) {
        if (forever() || other.forever()) {
            return forever();
        }
        return keepFor.orElse(Duration.ZERO).compareTo(other.keepFor.orElse(Duration.ZERO)) >= 0
                && last >= other.last
                && daily >= other.daily
                && weekly >= other.weekly
                && monthly >= other.monthly
                && yearly >= other.yearly;
    }

    /** Reads the text form. @throws FormatException naming the clause */
    public static Retention parse(String text) {
        if (ParserSupport.trim(text).equalsIgnoreCase("forever")) {
            return FOREVER;
        }
        Optional<Duration> keepFor = Optional.empty();
        int[] counts = new int[COUNT_KEYWORDS.size()];
        for (String part : SEPARATOR.split(ParserSupport.trim(text), -1)) {
            String clause = part.strip();
            Matcher counted = COUNT_CLAUSE_PATTERN.matcher(Letters.lower(clause));
            if (!counted.matches()) {
                if (keepFor.isPresent()) {
                    throw invalid(clause, clause.isEmpty() ? "a clause after each comma" : "one duration only");
                }
                keepFor = Optional.of(parseDuration(clause));
                continue;
            }
            int word = COUNT_KEYWORDS.indexOf(counted.group(1));
            if (word < 0) {
                throw invalid(clause, EXPECTED_FORMAT);
            }
            if (counts[word] > 0) {
                throw invalid(clause, "'" + COUNT_KEYWORDS.get(word) + "' only once");
            }
            counts[word] = parseCount(clause, counted.group(2));
        }
        return new Retention(keepFor, counts[0], counts[1], counts[2], counts[3], counts[4]);
    }

    private static final List<String> COUNT_KEYWORDS = List.of("last", "daily", "weekly", "monthly", "yearly");

    private static final Pattern SEPARATOR =
            Pattern.compile("(?i)[,;] ?| (?=(?:" + String.join("|", COUNT_KEYWORDS) + ")[ :=])");
    private static final Pattern COUNT_CLAUSE_PATTERN = Pattern.compile("([a-z]{3,})[ :=]+(.*)");

    private static Duration parseDuration(String clause) {
        Duration duration;
        try {
            duration = DurationParser.parseRetention(clause);
        } catch (FormatException e) {
            throw invalid(clause, EXPECTED_FORMAT + "; as the duration, " + e.expected());
        }
        if (!duration.isPositive() || duration.compareTo(MAX_KEEP) > 0) {
            throw invalid(clause, EXPECTED_FORMAT);
        }
        return duration;
    }

    private static int parseCount(String clause, String digits) {
        if (digits.matches("[1-9][0-9]{0,5}") && Integer.parseInt(digits) <= MAX_COUNT) {
            return Integer.parseInt(digits);
        }
        throw invalid(clause, "a count of 1 to " + MAX_COUNT);
    }

    private static FormatException invalid(String text, String expected) {
        return new FormatException("retention", text, expected);
    }

    @Override
    public String toString() {
        if (forever()) {
            return "forever";
        }
        List<String> clauses = new ArrayList<>();
        keepFor.ifPresent(
                d -> clauses.add(d.equals(Duration.ofDays(d.toDays())) ? "P" + d.toDays() + "D" : d.toString()));
        int[] counts = {last, daily, weekly, monthly, yearly};
        for (int i = 0; i < counts.length; i++) {
            if (counts[i] > 0) {
                clauses.add(COUNT_KEYWORDS.get(i) + " " + counts[i]);
            }
        }
        return String.join(", ", clauses);
    }
}
