package io.holdfast.standard;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The options for backing up a client's sources: exclusions, snapshot, hooks and limits.
 *
 * @param exclude patterns of what is excluded, such as {@code *.tmp} or {@code /var/cache}; one that begins with an exclamation
 *     mark includes it again
 * @param oneFileSystem whether file systems that are mounted below the source are excluded
 * @param excludeCaches whether folders that hold a CACHEDIR.TAG are excluded
 * @param excludeLarger larger files are excluded, in bytes
 * @param snapshot whether the sources are read from a snapshot
 * @param runBefore name of a program in the agent's folder {@code hooks} that must succeed before the backup starts
 * @param runAfter name of a hook that runs after the backup, whatever its outcome
 * @param runLimit the timeout of each hook
 * @param bandwidth bytes that the agent may send in a second
 * @param quota bytes that the agent may send within 30 days; overrides the policy's quota
 * @param system whether all local file systems and a rescue image are backed up besides the sources
 */
public record BackupRules(
        List<String> exclude,
        boolean oneFileSystem,
        boolean excludeCaches,
        Optional<Long> excludeLarger,
        Snapshots snapshot,
        Optional<String> runBefore,
        Optional<String> runAfter,
        Duration runLimit,
        Optional<Long> bandwidth,
        Optional<Long> quota,
        boolean system) {

    /** Whether files are read from a snapshot. */
    public enum Snapshots {
        WHERE_POSSIBLE,
        REQUIRED,
        NEVER
    }

    public static final String SYSTEM_KEY = "system";

    /** The default timeout of a hook. */
    public static final Duration RUN_LIMIT = Duration.ofHours(1);

    private static final int MAX_PATTERNS = 500;
    private static final Pattern PROGRAM_NAME_PATTERN = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,99}");
    private static final Duration MAX_RUN_LIMIT = Duration.ofDays(1);

    private static final String EXCLUDE_KEY = "exclude";
    private static final String ONE_FILE_SYSTEM = "oneFileSystem";
    private static final String EXCLUDE_CACHES = "excludeCaches";
    private static final String EXCLUDE_LARGER = "excludeLarger";
    private static final String SNAPSHOT_KEY = "snapshot";
    private static final String RUN_BEFORE = "runBefore";
    private static final String RUN_AFTER = "runAfter";
    private static final String RUN_LIMIT_KEY = "runLimit";
    private static final String BANDWIDTH_KEY = "bandwidth";

    /** The resource fields that hold the rules. */
    static final List<String> FIELDS = List.of(
            EXCLUDE_KEY,
            ONE_FILE_SYSTEM,
            EXCLUDE_CACHES,
            EXCLUDE_LARGER,
            SNAPSHOT_KEY,
            SYSTEM_KEY,
            RUN_BEFORE,
            RUN_AFTER,
            RUN_LIMIT_KEY,
            BANDWIDTH_KEY,
            PolicyResource.QUOTA);

    /** The defaults: no exclusions, hooks or limits. */
    public static final BackupRules NONE = new BackupRules(
            List.of(),
            false,
            false,
            Optional.empty(),
            Snapshots.WHERE_POSSIBLE,
            Optional.empty(),
            Optional.empty(),
            RUN_LIMIT,
            Optional.empty(),
            Optional.empty(),
            false);

    public BackupRules {
        exclude = List.copyOf(exclude);
        requirePatterns("client exclude", exclude);
        if (excludeLarger.isPresent() && excludeLarger.get() < 1000) {
            throw new FormatException(
                    "client excludeLarger",
                    excludeLarger.get().toString(),
                    "at least 1kB; a size with its unit, such as 10MB");
        }
        if (system && oneFileSystem) {
            throw new FormatException("client system", "true", "no oneFileSystem, which would omit all disks but one");
        }
        runBefore.ifPresent(BackupRules::requireProgram);
        runAfter.ifPresent(BackupRules::requireProgram);
        if (!runLimit.isPositive() || runLimit.compareTo(MAX_RUN_LIMIT) > 0) {
            throw new FormatException("client runLimit", runLimit.toString(), "1s to 24h");
        }
        if (bandwidth.isPresent() && bandwidth.get() < 1000) {
            throw new FormatException("client bandwidth", bandwidth.get().toString(), "at least 1kB in a second");
        }
    }

    /** Throws a {@link FormatException} unless {@code name} is a bare file name, without path or arguments. */
    public static void requireProgram(String name) {
        if (!PROGRAM_NAME_PATTERN.matcher(name).matches()) {
            throw new FormatException(
                    "client program",
                    name,
                    "the name of a program in the agent's folder 'hooks', not a path or a command");
        }
    }

    static BackupRules of(ResourceInfo info) {
        return new BackupRules(
                info.optional(EXCLUDE_KEY).map(text -> text.lines().toList()).orElse(List.of()),
                parseFlag(info, ONE_FILE_SYSTEM),
                parseFlag(info, EXCLUDE_CACHES),
                info.optional(EXCLUDE_LARGER).map(text -> info.parse(EXCLUDE_LARGER, text, ByteSize::parse)),
                info.optional(SNAPSHOT_KEY)
                        .map(_ -> parseFlag(info, SNAPSHOT_KEY) ? Snapshots.REQUIRED : Snapshots.NEVER)
                        .orElse(Snapshots.WHERE_POSSIBLE),
                info.optional(RUN_BEFORE),
                info.optional(RUN_AFTER),
                info.optional(RUN_LIMIT_KEY)
                        .map(text -> info.parse(RUN_LIMIT_KEY, text, TimeSpan::parse))
                        .orElse(RUN_LIMIT),
                info.optional(BANDWIDTH_KEY).map(text -> info.parse(BANDWIDTH_KEY, text, ByteSize::parseRate)),
                PolicyResource.parseQuota(info),
                parseFlag(info, SYSTEM_KEY));
    }

    static boolean parseFlag(ResourceInfo info, String key) {
        return info.parse(key, info.optional(key).orElse("false"), BooleanParser::parse);
    }

    void write(Map<String, String> info) {
        if (!exclude.isEmpty()) {
            info.put(EXCLUDE_KEY, String.join("\n", exclude));
        }
        if (oneFileSystem) {
            info.put(ONE_FILE_SYSTEM, "true");
        }
        if (excludeCaches) {
            info.put(EXCLUDE_CACHES, "true");
        }
        excludeLarger.ifPresent(bytes -> info.put(EXCLUDE_LARGER, ByteSize.of(bytes)));
        if (snapshot != Snapshots.WHERE_POSSIBLE) {
            info.put(SNAPSHOT_KEY, Boolean.toString(snapshot == Snapshots.REQUIRED));
        }
        if (system) {
            info.put(SYSTEM_KEY, "true");
        }
        runBefore.ifPresent(name -> info.put(RUN_BEFORE, name));
        runAfter.ifPresent(name -> info.put(RUN_AFTER, name));
        if (!runLimit.equals(RUN_LIMIT)) {
            info.put(RUN_LIMIT_KEY, TimeSpan.of(runLimit));
        }
        bandwidth.ifPresent(bytes -> info.put(BANDWIDTH_KEY, ByteSize.of(bytes)));
        quota.ifPresent(bytes -> info.put(PolicyResource.QUOTA, PolicyResource.formatQuota(bytes)));
    }

    /** Returns the exclude pattern that matches only this path. */
    public static String literalPattern(String path) {
        return path.replaceAll("[\\\\*?\\[\\]{}]", "\\\\$0");
    }

    static void requirePatterns(String field, List<String> patterns) {
        if (patterns.size() > MAX_PATTERNS) {
            throw new FormatException(field, patterns.size() + " patterns", "at most " + MAX_PATTERNS);
        }
        patterns.forEach(pattern -> ResourceInfo.requireText(field, pattern));
    }
}
