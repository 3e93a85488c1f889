package io.holdfast.standard;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The catalog fields of an <em>undo copy</em>: a backup of what one restore has replaced or removed. It is never a restore's
 * default, and does not count as a backup of its client.
 *
 * @param restore the job that it was made for
 * @param undoId what {@code holdfast undo} takes: that job's id, or that of the plan's run or the undo to which the job belongs
 */
public record UndoCopy(UUID restore, UUID undoId) {
    /** The level of the job that makes one. */
    public static final String LEVEL = "undo";

    /** How long a restore can be undone. */
    public static final Duration KEEP = Duration.ofDays(7);

    /** How many hexadecimal digits a short id has. */
    public static final int SHORT_ID_DIGITS = 6;

    private static final String RESTORE_FIELD = "undoOf";
    private static final String ID_FIELD = "undoId";

    /** Empty for any other backup. */
    public static Optional<UndoCopy> of(CatalogRecord backup) {
        return is(backup) ? Optional.of(of(backup.optional())) : Optional.empty();
    }

    /** Reads the optional fields of a backup that is an undo copy. */
    public static UndoCopy of(Map<String, String> fields) {
        return new UndoCopy(
                UUID.fromString(fields.getOrDefault(RESTORE_FIELD, "")),
                UUID.fromString(fields.getOrDefault(ID_FIELD, "")));
    }

    public static boolean is(CatalogRecord backup) {
        return isType(backup.type());
    }

    /** The type decides, since an agent can add optional fields to its backup, and cannot change that. */
    public static boolean isType(String type) {
        return type.endsWith("/" + LEVEL);
    }

    /** The end of an id. Its start is a time, which many ids share. */
    public static String shortId(UUID id) {
        String text = id.toString();
        return text.substring(text.length() - SHORT_ID_DIGITS);
    }

    /** The sentence, without its full stop, that ends the report of what can be undone. */
    public static String hint(UUID undoId) {
        return "To take this back within %d days: holdfast undo %s".formatted(KEEP.toDays(), shortId(undoId));
    }

    public Map<String, String> fields() {
        return Map.of(RESTORE_FIELD, restore.toString(), ID_FIELD, undoId.toString());
    }
}
