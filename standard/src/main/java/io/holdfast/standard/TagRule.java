package io.holdfast.standard;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Says which devices get the settings of one reference backup in a group restore. A tag is a device's own description
 * of its model: {@code Acme Corp. climate control model: xyz User info: South}. The server and the device choose by the
 * same rules.
 *
 * @param tag the exact tag that a device must have
 * @param pattern whether {@code *} in the tag matches zero or more characters
 * @param reference index of the backup in the list of references, from 0
 */
public record TagRule(String tag, boolean pattern, int reference) {
    /** The free field of a catalog row, and the info field of a client, that holds a tag. */
    public static final String FIELD = "tag";

    /** How many reference backups one group restore may have. */
    public static final int MOST_REFERENCES = 64;

    /** How many rules one group restore may have. */
    public static final int MOST = 128;

    private static final Pattern TAG = Pattern.compile("(?! )[^\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]{1,200}(?<! )");

    public TagRule {
        requireTag(tag);
        if (reference < 0 || reference >= MOST_REFERENCES) {
            throw new FormatException("reference", Integer.toString(reference), "0 to " + (MOST_REFERENCES - 1));
        }
    }

    public static String requireTag(String tag) {
        if (!TAG.matcher(tag).matches()) {
            throw new FormatException("tag", tag, "1 to 200 visible characters in one line, no space at an end");
        }
        return tag;
    }

    /** The first rule that fits a device's tag. */
    public static Optional<TagRule> choose(List<TagRule> rules, String deviceTag) {
        return rules.stream().filter(rule -> rule.fits(deviceTag)).findFirst();
    }

    /** Whether the rule matches a device's tag. Does not backtrack, so a crafted tag cannot make it slow. */
    public boolean fits(String deviceTag) {
        if (!pattern || !tag.contains("*")) {
            return tag.equals(deviceTag);
        }
        String[] parts = tag.split("\\*", -1);
        if (!deviceTag.startsWith(parts[0])) {
            return false;
        }
        int at = parts[0].length();
        for (int i = 1; i < parts.length - 1; i++) {
            at = deviceTag.indexOf(parts[i], at);
            if (at < 0) {
                return false;
            }
            at += parts[i].length();
        }
        String last = parts[parts.length - 1];
        return deviceTag.length() - last.length() >= at && deviceTag.endsWith(last);
    }
}
