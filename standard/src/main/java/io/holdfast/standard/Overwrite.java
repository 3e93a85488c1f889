package io.holdfast.standard;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** How a restore treats files that already exist in the target. */
public enum Overwrite {
    /** It does not begin: a whole tree needs an empty folder, chosen paths need their names there to be free. */
    REFUSE,

    /** They stay; what is missing is restored. */
    NEVER,

    /** Those that were changed before the backup's are replaced. */
    OLDER,

    /** Those whose content or time differ from the backup's are replaced: so an interrupted restore goes on. */
    CHANGED,

    /** All are replaced. */
    ALWAYS;

    private static final String PARAM = "overwrite";

    /** As people write it. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Whether something may be replaced. */
    public boolean replaces() {
        return this != REFUSE && this != NEVER;
    }

    /** What the output of a restore says; {@link #REFUSE} when nothing. @throws FormatException for what is no way */
    public static Overwrite of(Identifier output) {
        return output.params().contains(new Identifier.Param.Positional(PARAM))
                ? ALWAYS
                : output.param(PARAM).map(Overwrite::ofWord).orElse(REFUSE);
    }

    /** What says so in an output; empty for {@link #REFUSE}. */
    public Optional<Identifier.Param> param() {
        return switch (this) {
            case REFUSE -> Optional.empty();
            case ALWAYS -> Optional.of(new Identifier.Param.Positional(PARAM));
            case NEVER, OLDER, CHANGED -> Optional.of(new Identifier.Param.KeyValue(PARAM, word()));
        };
    }

    /** Reads {@link #word}. @throws FormatException naming those that there are */
    public static Overwrite ofWord(String word) {
        return Arrays.stream(values())
                .filter(one -> one.word().equals(Letters.lower(word)))
                .findFirst()
                .orElseThrow(() ->
                        new FormatException(
                                "what to overwrite",
                                word,
                                0,
                                Arrays.stream(values())
                                        .map(Overwrite::word)
                                        .collect(Collectors.joining(", "))));
    }
}
