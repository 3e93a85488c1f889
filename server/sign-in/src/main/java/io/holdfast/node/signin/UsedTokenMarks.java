package io.holdfast.node.signin;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Marks of one account's used-up tokens: ended sessions and entered codes. A mark says nothing, and cannot be guessed.
 *
 * @param ends of each mark, the second since 1970 at which it may be forgotten
 */
public record UsedTokenMarks(Map<String, Long> ends) {
    /** Nothing is used up. */
    public static final UsedTokenMarks NONE = new UsedTokenMarks(Map.of());

    /** The most that the cluster state keeps of one account. */
    public static final int MOST = 500;

    /** The end of the mark of a spare code. */
    static final Instant NEVER = Instant.ofEpochSecond(99_999_999_999L);

    private static final Pattern ONE = Pattern.compile("([\\w-]{22}):(\\d{1,11})");

    /** Copies the map. */
    public UsedTokenMarks {
        ends = Map.copyOf(ends);
    }

    /** Reads {@link #print}; what is no mark is passed over. */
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

    /** {@code MARK:END MARK:END}, sorted. */
    public String print() {
        return ends.entrySet().stream()
                .map(e -> e.getKey() + ":" + e.getValue())
                .sorted()
                .collect(Collectors.joining(" "));
    }

    /** These and others. No mark's time gets shorter. */
    public UsedTokenMarks and(UsedTokenMarks others) {
        Map<String, Long> all = new HashMap<>(ends);
        others.ends.forEach((mark, end) -> all.merge(mark, end, Math::max));
        return new UsedTokenMarks(all);
    }

    /** Those that still count at a time. */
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
