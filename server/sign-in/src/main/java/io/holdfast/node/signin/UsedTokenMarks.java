package io.holdfast.node.signin;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Marks of one account's used tokens: ended sessions and entered codes. A mark is opaque, and cannot be guessed.
 *
 * @param expiryByMark the epoch second after which each mark may be dropped
 */
public record UsedTokenMarks(Map<String, Long> ends) {
    public static final UsedTokenMarks NONE = new UsedTokenMarks(Map.of());

    /** The maximum number of marks per account in the cluster state. */
    public static final int MOST = 500;

    /** The expiry of a spare code's mark. */
    static final Instant NEVER = Instant.ofEpochSecond(99_999_999_999L);

    private static final Pattern ONE = Pattern.compile("([\\w-]{22}):(\\d{1,11})");

    public UsedTokenMarks {
        ends = Map.copyOf(ends);
    }

    /** Parses the output of {@link #print}, skipping malformed entries. */
    public static UsedTokenMarks parse(String text) {
        return new UsedTokenMarks(
                ONE.matcher(text)
                        .results()
                        .collect(
                                Collectors.toMap(
                                        m -> m.group(1),
                                        m -> Long.parseLong(m.group(2)),
                                        Math::max)));
    }

    /** Formats the marks as {@code MARK:EXPIRY MARK:EXPIRY}, sorted. */
    public String print() {
        return ends.entrySet().stream()
                .map(e -> e.getKey() + ":" + e.getValue())
                .sorted()
                .collect(Collectors.joining(" "));
    }

    /** Returns the union of both sets, with the later expiry of each mark. */
    public UsedTokenMarks and(UsedTokenMarks others) {
        Map<String, Long> all = new HashMap<>(ends);
        others.ends.forEach((mark, end) -> all.merge(mark, end, Math::max));
        return new UsedTokenMarks(all);
    }

    public UsedTokenMarks at(Instant now) {
        return those((_, end) -> end >= now.getEpochSecond());
    }

    UsedTokenMarks without(UsedTokenMarks known) {
        return those((mark, end) -> known.ends.getOrDefault(mark, 0L) < end);
    }

    private UsedTokenMarks those(java.util.function.BiPredicate<String, Long> kept) {
        Map<String, Long> rest = new HashMap<>(ends);
        rest.entrySet().removeIf(e -> !kept.test(e.getKey(), e.getValue()));
        return new UsedTokenMarks(rest);
    }
}
