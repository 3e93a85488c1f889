package io.holdfast.standard;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A place in object storage: {@code s3://bucket/prefix}, or {@code azure://account/container/prefix}. It names no server and no key.
 *
 * @param bucket 3 to 63 lower-case letters, digits, dots and hyphens
 * @param prefix words between slashes, with no slash at either end; empty for the whole bucket
 * @param account the storage account of a container in Azure; empty in S3
 */
public record BucketLocation(String bucket, String prefix, String account) {
    public static final String SCHEME = "s3://";

    private static final String AZURE_SCHEME = "azure://";

    private static final Pattern LOCATION_PATTERN =
            Pattern.compile("(?s)(?:s3://|azure://([^/]+)/)([^/]*)(?:/(.*?)/?)?");
    private static final int MAX_PREFIX_LENGTH = 500;
    private static final Pattern BUCKET = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");
    private static final Pattern SEGMENT_PATTERN = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_.-]*");

    public BucketLocation {
        if (!account.isEmpty() && !account.matches("[a-z0-9]{3,24}")) {
            throw new FormatException("storage account", account, "3 to 24 lower-case letters and digits");
        }
        if (!account.isEmpty() && !bucket.matches("(?=.{3,63}$)[a-z0-9]+(-[a-z0-9]+)*")) {
            throw new FormatException("container name", bucket, "3 to 63 lower-case letters, digits and single '-'");
        }
        if (!BUCKET.matcher(bucket).matches()) {
            throw new FormatException("bucket name", bucket, "3 to 63 lower-case letters, digits, '.' and '-'");
        }
        for (String word : prefix.isEmpty() ? new String[0] : prefix.split("/", -1)) {
            if (prefix.length() > MAX_PREFIX_LENGTH
                    || !SEGMENT_PATTERN.matcher(word).matches()) {
                throw new FormatException(
                        "prefix",
                        prefix,
                        "words of letters, digits, '_', '.' and '-' between slashes, at most %s characters"
                                .formatted(MAX_PREFIX_LENGTH));
            }
        }
    }

    /** Whether the text starts with an object storage scheme rather than being a file path. */
    public static boolean isLocation(String text) {
        return text.startsWith(SCHEME) || text.startsWith(AZURE_SCHEME);
    }

    /** Parses an S3 or Azure location. The prefix and a trailing slash are optional. */
    public static BucketLocation parse(String text) {
        Matcher parts = LOCATION_PATTERN.matcher(text);
        if (!parts.matches()) {
            throw new FormatException(
                    "place in object storage", text, "s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX");
        }
        return new BucketLocation(
                parts.group(2),
                Objects.requireNonNullElse(parts.group(3), ""),
                Objects.requireNonNullElse(parts.group(1), ""));
    }

    public boolean isAzure() {
        return !account.isEmpty();
    }

    /** Returns the full object key: the prefix followed by {@code name}. */
    public String key(String name) {
        return prefix.isEmpty() ? name : prefix + "/" + name;
    }

    @Override
    public String toString() {
        return (isAzure() ? AZURE_SCHEME + account + "/" : SCHEME) + bucket + (prefix.isEmpty() ? "" : "/" + prefix);
    }
}
