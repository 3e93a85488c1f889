package io.holdfast.standard;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How many files of a backup differ from the one before, as its agent has counted.
 *
 * @param encrypted changed files, and added ones in the place of deleted ones, that look encrypted
 * @param partial whether the comparison ended early, so that there may be more
 */
public record FileChanges(long added, long changed, long renamed, long deleted, long encrypted, boolean partial) {
    /** The optional field of a catalog row that has the {@link #text}. */
    public static final String FIELD = "changes";

    private static final String FORMAT = "added=%d changed=%d renamed=%d deleted=%d encrypted=%d";
    private static final Pattern TEXT_PATTERN = Pattern.compile(FORMAT.replace("%d", "([0-9]{1,16})") + "( partial)?");

    /** Parses the counts from a catalog row's optional fields; empty if the backup was not compared. */
    public static Optional<FileChanges> of(Map<String, String> optional) {
        return Optional.of(TEXT_PATTERN.matcher(optional.getOrDefault(FIELD, "")))
                .filter(Matcher::lookingAt)
                .map(text -> new FileChanges(
                        Long.parseLong(text.group(1)),
                        Long.parseLong(text.group(2)),
                        Long.parseLong(text.group(3)),
                        Long.parseLong(text.group(4)),
                        Long.parseLong(text.group(5)),
                        text.group(6) != null));
    }

    /** Returns the form that is stored in the catalog row. */
    public String text() {
        return String.format(Locale.ROOT, FORMAT, added, changed, renamed, deleted, encrypted)
                + (partial ? " partial" : "");
    }

    /** For display: {@code 3 added, 1,200 changed}. */
    public String words() {
        StringJoiner words =
                new StringJoiner(", ", partial ? "at least " : "", "").setEmptyValue(partial ? "unknown" : "none");
        addIfPositive(words, added, "added");
        addIfPositive(words, changed, "changed");
        addIfPositive(words, renamed, "renamed");
        addIfPositive(words, deleted, "deleted");
        return words.toString();
    }

    private static void addIfPositive(StringJoiner words, long count, String label) {
        if (count > 0) {
            words.add(String.format(Locale.ROOT, "%,d %s", count, label));
        }
    }
}
