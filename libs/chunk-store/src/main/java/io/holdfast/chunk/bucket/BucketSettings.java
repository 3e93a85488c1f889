package io.holdfast.chunk.bucket;

import io.holdfast.standard.BucketLocation;
import io.holdfast.standard.FormatException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The settings of the bucket that holds a store's sealed packs. As text, it is the file {@code BUCKET} of the store's folder: one
 * line {@code NAME VALUE} for each field. It holds no secret.
 *
 * @param endpoint of the server; empty for Amazon's own in that region
 * @param credentials a file with the access key, read again when it changes; empty: those of the machine
 * @param authorities a PEM file with the certificates to trust; empty: those of the Java runtime
 * @param tail how long an acknowledged frame may wait for its pack to fill before it goes to the bucket
 * @param cacheBytes how much of the newest packs stays on disk after upload
 * @param scrub how often all data is read back from the bucket
 * @param acceptsUnlocked whether an operator has accepted that the bucket may not enforce the policies' locks
 */
public record BucketSettings(
        BucketLocation location,
        Optional<URI> endpoint,
        String region,
        Optional<Path> credentials,
        Optional<Path> authorities,
        Duration tail,
        long cacheBytes,
        Duration scrub,
        boolean acceptsUnlocked) {
    public static final long DEFAULT_CACHE_BYTES = 2_000_000_000L;

    private static final String FIRST_LINE = "holdfastBucket 1";
    private static final Pattern REGION_PATTERN = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final Pattern ENDPOINT_PATTERN =
            Pattern.compile("https?://([A-Za-z0-9.-]+|\\[[0-9a-fA-F:]+])(:[0-9]{1,5})?/?");

    public BucketSettings {
        endpoint.ifPresent(uri -> parseEndpoint(uri.toString()));
        if (!REGION_PATTERN.matcher(region).matches()) {
            throw new FormatException("region", region, "a name such as eu-central-1");
        }
        requireInRange("time for the tail", tail.toSeconds(), 1, 86_400, "seconds");
        requireInRange("size of the cache", cacheBytes, 0, 1L << 50, "bytes");
        requireInRange("time between two scrubs", scrub.toDays(), 1, 3_660, "days");
    }

    /** The settings for reaching a bucket that is not a running store's. */
    public static BucketSettings forAccess(
            BucketLocation location,
            Optional<String> endpoint,
            String region,
            Optional<Path> credentials,
            Optional<Path> authorities) {
        return new BucketSettings(
                location,
                endpoint.map(BucketSettings::parseEndpoint),
                region,
                credentials,
                authorities,
                Duration.ofMinutes(5),
                DEFAULT_CACHE_BYTES,
                Duration.ofDays(90),
                false);
    }

    private static void requireInRange(String what, long value, long min, long max, String unit) {
        if (value < min || value > max) {
            throw new FormatException(what, "" + value, min + " to " + max + " " + unit);
        }
    }

    /** Parses a server address. The error message omits anything that may be a password. */
    public static URI parseEndpoint(String text) {
        try {
            if (ENDPOINT_PATTERN.matcher(text).matches()) {
                return new URI(text).parseServerAuthority();
            }
        } catch (URISyntaxException _) {
            // Reported below.
        }
        throw new FormatException(
                "endpoint",
                text.replaceFirst("(?s)^.*@", "...@"),
                "https://HOST[:PORT] or http://HOST[:PORT], without a bucket or a key in it");
    }

    /** Returns the content of the {@code BUCKET} file. */
    public String text() {
        return String.join(
                        "\n",
                        FIRST_LINE,
                        "location " + location,
                        "region " + region,
                        "tailSeconds " + tail.toSeconds(),
                        "cacheBytes " + cacheBytes,
                        "scrubDays " + scrub.toDays())
                + endpoint.map(uri -> "\nendpoint " + uri).orElse("")
                + credentials.map(file -> "\ncredentials " + file).orElse("")
                + authorities.map(file -> "\nauthorities " + file).orElse("")
                + (acceptsUnlocked ? "\nacceptsUnlocked yes" : "")
                + "\n";
    }

    /** Reads what {@link #text} made. @throws FormatException that names what is wrong */
    public static BucketSettings parse(String text) {
        if (!text.startsWith(FIRST_LINE + "\n")) {
            throw invalid("", "'" + FIRST_LINE + "' first");
        }
        Map<String, String> lines = new HashMap<>();
        text.lines()
                .skip(1)
                .map(line -> line.split(" ", 2))
                .forEach(line -> lines.put(line[0], line.length == 1 ? "" : line[1]));
        BucketSettings settings = new BucketSettings(
                BucketLocation.parse(takeRequired(lines, "location")),
                Optional.ofNullable(lines.remove("endpoint")).map(BucketSettings::parseEndpoint),
                takeRequired(lines, "region"),
                Optional.ofNullable(lines.remove("credentials")).map(BucketSettings::parsePath),
                Optional.ofNullable(lines.remove("authorities")).map(BucketSettings::parsePath),
                Duration.ofSeconds(takeNumber(lines, "tailSeconds", 9)),
                takeNumber(lines, "cacheBytes", 18),
                Duration.ofDays(takeNumber(lines, "scrubDays", 9)),
                lines.remove("acceptsUnlocked", "yes"));
        if (!lines.isEmpty()) {
            throw invalid("", "no line that is unknown here");
        }
        return settings;
    }

    private static String takeRequired(Map<String, String> lines, String name) {
        return Optional.ofNullable(lines.remove(name)).orElseThrow(() -> invalid("", "a line " + name));
    }

    private static long takeNumber(Map<String, String> lines, String name, int digits) {
        String text = takeRequired(lines, name);
        if (!text.matches("[0-9]{1," + digits + "}")) {
            throw invalid(text, "a number for " + name);
        }
        return Long.parseLong(text);
    }

    private static Path parsePath(String text) {
        try {
            return Path.of(text);
        } catch (InvalidPathException e) {
            throw invalid(text, "a path");
        }
    }

    private static FormatException invalid(String text, String expected) {
        return new FormatException("setting of a bucket", text, expected);
    }
}
