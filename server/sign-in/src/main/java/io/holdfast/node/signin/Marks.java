package io.holdfast.node.signin;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What is used up of one account: sessions that were ended, codes that were typed. A mark says nothing, and cannot be guessed.
 *
 * @param ends of each mark, the second since 1970 at which it may be forgotten
 */
public record Marks(Map<String, Long> ends) {
    /** Nothing is used up. */
    public static final Marks NONE = new Marks(Map.of());

    /** The most that the record keeps of one account. */
    public static final int MOST = 500;

    /** The end of the mark of a spare code. */
    static final Instant NEVER = Instant.ofEpochSecond(99_999_999_999L);

    private static final Pattern ONE = Pattern.compile("([\\w-]{22}):(\\d{1,11})");

    /** Copies the map. */
    public Marks {
        ends = Map.copyOf(ends);
    }

    /** Reads {@link #print}; what is no mark is passed over. */
    public static Marks parse(String text) {
        return new Marks(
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
    public Marks and(Marks others) {
        Map<String, Long> all = new HashMap<>(ends);
        others.ends.forEach((mark, end) -> all.merge(mark, end, Math::max));
        return new Marks(all);
    }

    /** Those that still count at a time. */
    public Marks at(Instant now) {
        return those((_, end) -> end >= now.getEpochSecond());
    }

    Marks without(Marks known) {
        return those((mark, end) -> known.ends.getOrDefault(mark, 0L) < end);
    }

    private Marks those(java.util.function.BiPredicate<String, Long> kept) {
        Map<String, Long> rest = new HashMap<>(ends);
        rest.entrySet().removeIf(e -> !kept.test(e.getKey(), e.getValue()));
        return new Marks(rest);
    }
}
