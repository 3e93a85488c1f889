package io.holdfast.standard;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** How a restore treats files that already exist in the target. */
public enum Overwrite {
    /** Refuses to start unless the target folder is empty or, for selected paths, none of them exists there. */
    REFUSE,

    /** Keeps existing files and restores only missing ones. */
    NEVER,

    /** Replaces files that are older than the backed-up version. */
    OLDER,

    /** Replaces files whose content or time differs from the backup, which resumes an interrupted restore. */
    CHANGED,

    /** Replaces all existing files. */
    ALWAYS;

    private static final String PARAM_NAME = "overwrite";

    /** Returns the lower-case name used in commands. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Whether this mode may replace existing files. */
    public boolean replaces() {
        return this != REFUSE && this != NEVER;
    }

    /** Reads the mode from a restore's output identifier; {@link #REFUSE} if it has none. */
    public static Overwrite of(Identifier output) {
        return of(output.params());
    }

    static Overwrite of(List<Identifier.Param> params) {
        if (params.contains(new Identifier.Param.Positional(PARAM_NAME))) {
            return ALWAYS;
        }
        return params.stream()
                .filter(p ->
                        p instanceof Identifier.Param.KeyValue kv && kv.key().equals(PARAM_NAME))
                .findFirst()
                .map(param -> ofWord(param.value()))
                .orElse(REFUSE);
    }

    /** Returns the identifier parameter that selects this mode; empty for {@link #REFUSE}. */
    public Optional<Identifier.Param> param() {
        return switch (this) {
            case REFUSE -> Optional.empty();
            case ALWAYS -> Optional.of(new Identifier.Param.Positional(PARAM_NAME));
            case NEVER, OLDER, CHANGED -> Optional.of(new Identifier.Param.KeyValue(PARAM_NAME, word()));
        };
    }

    /**
     * Parses a mode name, ignoring case.
     *
     * @throws FormatException listing the valid names
     */
    public static Overwrite ofWord(String word) {
        return Arrays.stream(values())
                .filter(one -> one.word().equals(Letters.lower(word)))
                .findFirst()
                .orElseThrow(() -> new FormatException(
                        "what to overwrite",
                        word,
                        Arrays.stream(values()).map(Overwrite::word).collect(Collectors.joining(", "))));
    }
}
