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
public record UsedTokenMarks(Map<String, Long> expiryByMark) {
    public static final UsedTokenMarks NONE = new UsedTokenMarks(Map.of());

    /** The maximum number of marks per account in the cluster state. */
    public static final int MAX_PER_ACCOUNT = 500;

    /** The expiry of a spare code's mark. */
    static final Instant NEVER_EXPIRES = Instant.ofEpochSecond(99_999_999_999L);

    private static final Pattern ENTRY_PATTERN = Pattern.compile("([\\w-]{22}):(\\d{1,11})");

    public UsedTokenMarks {
        expiryByMark = Map.copyOf(expiryByMark);
    }

    /** Parses the output of {@link #print}, skipping malformed entries. */
    public static UsedTokenMarks parse(String text) {
        return new UsedTokenMarks(ENTRY_PATTERN
                .matcher(text)
                .results()
                .collect(Collectors.toMap(m -> m.group(1), m -> Long.parseLong(m.group(2)), Math::max)));
    }

    /** Formats the marks as {@code MARK:EXPIRY MARK:EXPIRY}, sorted. */
    public String print() {
        return expiryByMark.entrySet().stream()
                .map(e -> e.getKey() + ":" + e.getValue())
                .sorted()
                .collect(Collectors.joining(" "));
    }

    /** Returns the union of both sets, with the later expiry of each mark. */
    public UsedTokenMarks merge(UsedTokenMarks others) {
        Map<String, Long> all = new HashMap<>(expiryByMark);
        others.expiryByMark.forEach((mark, expiry) -> all.merge(mark, expiry, Math::max));
        return new UsedTokenMarks(all);
    }

    public UsedTokenMarks unexpiredAt(Instant now) {
        return filter((_, expiry) -> expiry >= now.getEpochSecond());
    }

    UsedTokenMarks without(UsedTokenMarks known) {
        return filter((mark, expiry) -> known.expiryByMark.getOrDefault(mark, 0L) < expiry);
    }

    private UsedTokenMarks filter(java.util.function.BiPredicate<String, Long> predicate) {
        Map<String, Long> rest = new HashMap<>(expiryByMark);
        rest.entrySet().removeIf(e -> !predicate.test(e.getKey(), e.getValue()));
        return new UsedTokenMarks(rest);
    }
}
