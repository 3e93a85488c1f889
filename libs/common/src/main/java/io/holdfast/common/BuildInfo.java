package io.holdfast.common;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * The build and platform of a program, as text for people. The launchers pass the stamp of {@code ops/packaging/stamp} as
 * system properties; a value that is missing is {@code unknown}.
 *
 * @param modified {@code yes} if the checkout had uncommitted changes, {@code no} if not
 * @param commitTime in ISO 8601, UTC
 */
public record BuildInfo(String commit, String modified, String commitTime, String java, String platform) {
    private static final String UNKNOWN = "unknown";

    /** Returns the build of this process. */
    public static BuildInfo current() {
        return of(System.getProperties());
    }

    static BuildInfo of(Properties properties) {
        return new BuildInfo(
                properties.getProperty("holdfast.build.commit", UNKNOWN),
                switch (properties.getProperty("holdfast.build.modified", "")) {
                    case "true" -> "yes";
                    case "false" -> "no";
                    default -> UNKNOWN;
                },
                Optional.ofNullable(properties.getProperty("holdfast.build.time"))
                        .filter(seconds -> seconds.matches("[0-9]{1,12}"))
                        .map(seconds ->
                                Instant.ofEpochSecond(Long.parseLong(seconds)).toString())
                        .orElse(UNKNOWN),
                join(properties, "java.runtime.version", "java.vendor"),
                join(properties, "os.name", "os.version", "os.arch"));
    }

    /** Returns the lines that {@code --version --verbose} prints below the version. */
    public List<String> lines() {
        return List.of(
                "Commit:      " + commit,
                "Modified:    " + modified,
                "Commit time: " + commitTime,
                "Java:        " + java,
                "Platform:    " + platform);
    }

    private static String join(Properties properties, String... keys) {
        return String.join(
                " ",
                Stream.of(keys).map(k -> properties.getProperty(k, UNKNOWN)).toList());
    }
}
