package io.holdfast.standard;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A version of Holdfast's programs, as in {@code 0.2} or {@code 0.2.1}. Formats and protocols have
 * numbers of their own.
 */
public record Release(int major, int minor, int patch) implements Comparable<Release> {
    private static final Pattern VERSION_PATTERN = Pattern.compile("([0-9]{1,6})\\.([0-9]{1,6})(?:\\.([0-9]{1,6}))?");

    /** This build's version. Must equal the POMs' {@code revision}; packages, images and charts derive theirs from it. */
    public static final Release CURRENT = new Release(0, 5, 0);

    /** The oldest release that can run in the same cluster as this one. Data stored by older releases is still readable. */
    public static final Release OLDEST_PEER = new Release(0, 4, 0);

    public static Optional<Release> parse(String text) {
        Matcher parts = VERSION_PATTERN.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        return Optional.of(new Release(
                Integer.parseInt(parts.group(1)),
                Integer.parseInt(parts.group(2)),
                parts.group(3) == null ? 0 : Integer.parseInt(parts.group(3))));
    }

    @Override
    public int compareTo(Release other) {
        return Comparator.comparingInt(Release::major)
                .thenComparingInt(Release::minor)
                .thenComparingInt(Release::patch)
                .compare(this, other);
    }

    @Override
    public String toString() {
        return major + "." + minor + (patch == 0 ? "" : "." + patch);
    }
}
