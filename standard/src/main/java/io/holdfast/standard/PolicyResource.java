package io.holdfast.standard;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code policy}: how long data is kept, and what a job needs
 * before it is shown green.
 *
 * <table>
 * <caption>Its keys</caption>
 * <tr><th>key</th><th>value</th><th></th></tr>
 * <tr><td>{@code retention}</td><td>the text form of {@link Retention}</td><td>required</td></tr>
 * <tr><td>{@code retentionDr}</td><td>the same, for the DR site</td><td>absent: as {@code retention}</td></tr>
 * <tr><td>{@code drMayExpireFirst}</td><td>{@code true} or {@code false}</td><td>absent: {@code false}</td></tr>
 * <tr><td>{@code lock}</td><td>a duration such as {@code P30D}, or {@code until-expiry}</td><td>absent: none</td></tr>
 * <tr><td>{@code rpo}</td><td>a time such as {@code 3h}</td><td>absent: none</td></tr>
 * <tr><td>{@code criticalRpo}</td><td>the same</td><td>absent: none</td></tr>
 * <tr><td>{@code rto}</td><td>the same</td><td>absent: none</td></tr>
 * <tr><td>{@code maxShrink}</td><td>percent, 1 to 100</td><td>absent: 50</td></tr>
 * <tr><td>{@code quota}</td><td>a size such as {@code 500GB}, or {@code none}</td><td>absent: none</td></tr>
 * <tr><td>{@code copies}</td><td>1 to 9</td><td>absent: any number</td></tr>
 * <tr><td>{@code greenAt}</td><td>{@code local}, {@code dr-log} or {@code dr-data}</td><td>required</td></tr>
 * </table>
 *
 * <p>DR keeps a piece at least as long as local does, unless {@code drMayExpireFirst} is true. A {@code retentionDr} that is
 * evidently shorter is refused without it; where counts decide, retention enforces this for each piece.
 *
 * @param name unique among policies
 * @param retention how long data pieces are kept, at local and, without {@code retentionDr}, at DR
 * @param retentionDr how long DR keeps them; empty: as long as local
 * @param drMayExpireFirst whether DR may expire a piece that local still keeps
 * @param greenAt what makes a job green
 * @param lock how long a piece is immutable, even for operators: each store counts it by its own clock from the piece's commit.
 *     Zero: not at all. It can be made longer, never shorter
 * @param rpo the recovery point objective; clients are backed up often enough to meet it
 * @param rto the recovery time objective, against which restores are measured
 * @param maxShrink a backup warns, and displaces no good one, when a source has lost more than this percentage of its files
 * @param quota bytes that each of its clients may send within 30 days
 * @param lockUntilExpiry whether each piece is locked for as long as {@code retention} is known to keep it. {@code lock} is then
 *     the duration in {@code retention}, which every piece gets; those that a count keeps get more
 * @param criticalRpo the objective of critical clients, if there is no {@code rpo}
 * @param copies how many sites and vaults should have each backup; fewer need attention
 */
public record PolicyResource(
        String name,
        Retention retention,
        Optional<Retention> retentionDr,
        boolean drMayExpireFirst,
        GreenAt greenAt,
        Duration lock,
        Optional<Duration> rpo,
        Optional<Duration> rto,
        int maxShrink,
        Optional<Long> quota,
        boolean lockUntilExpiry,
        Optional<Duration> criticalRpo,
        Optional<Integer> copies) {
    /** The default {@link #maxShrink}, in percent. */
    public static final int USUAL_SHRINK = 50;

    private static final String MAX_SHRINK_KEY = "maxShrink";

    public static final String RETENTION = "retention";
    public static final String RETENTION_DR = "retentionDr";
    public static final String DR_MAY_EXPIRE_FIRST = "drMayExpireFirst";

    /** The key of the lock duration, both in a policy and in the optional fields of its backups. */
    public static final String LOCK = "lock";

    /** The lock value that locks backups until they expire. Only for policies: a backup's lock is always a duration. */
    public static final String UNTIL_EXPIRY = "until-expiry";

    /** Key of the quota, in a policy and in a client. */
    public static final String QUOTA = "quota";

    /** The value of quota {@code none}, which exempts a client from its policy's quota. */
    public static final long NO_QUOTA = Long.MAX_VALUE;

    private static final String NO_QUOTA_TEXT = "none";

    public static final String RPO = "rpo";
    public static final String CRITICAL_RPO = "criticalRpo";
    public static final String RTO = "rto";
    public static final String COPIES = "copies";

    /** More frequent backups would overload a client. */
    private static final Duration MIN_RPO = Duration.ofMinutes(5);

    private static final Duration MIN_RTO = Duration.ofMinutes(1);
    private static final Duration MAX_RECOVERY_OBJECTIVE = Duration.ofDays(366);

    /** Ten years, so that a typo cannot lock up disk space for a century. */
    public static final Duration MAX_LOCK = Duration.ofDays(3660);

    /** The protection level at which a backup is shown green. Each level includes the previous one. */
    public enum GreenAt {
        /** The backup is complete at the active site and recorded in the cluster state. */
        LOCAL("local"),
        /** The other site has also acknowledged the backup's record, but may not have its data yet. */
        DR_LOG("dr-log"),
        /** The backup is DR_PROTECTED: it can be restored at the other site. */
        DR_DATA("dr-data");

        private final String word;

        GreenAt(String word) {
            this.word = word;
        }

        /** Returns the name that is stored and displayed, such as {@code dr-log}. */
        public String word() {
            return word;
        }

        public static GreenAt ofWord(String word) {
            for (GreenAt value : values()) {
                if (value.word.equals(word)) {
                    return value;
                }
            }
            throw new FormatException("greenAt", word, "local, dr-log or dr-data");
        }
    }

    public PolicyResource {
        ResourceInfo.requireText("policy name", name);
        rpo.ifPresent(time -> requireInRange(name, RPO, time, MIN_RPO));
        criticalRpo.ifPresent(time -> requireInRange(name, CRITICAL_RPO, time, MIN_RPO));
        rto.ifPresent(time -> requireInRange(name, RTO, time, MIN_RTO));
        if (lockUntilExpiry) {
            requireKnownExpiry(name, retention, drMayExpireFirst);
            Duration kept = retention.keepFor().orElse(Duration.ZERO);
            lock = kept.compareTo(MAX_LOCK) < 0 ? kept : MAX_LOCK;
        }
        if (!drMayExpireFirst
                && retentionDr.filter(dr -> dr.isSurelyShorterThan(retention)).isPresent()) {
            throw new FormatException(
                    "policy '" + name + "', info '" + RETENTION_DR + "'",
                    retentionDr.get().toString(),
                    "at least as long as '%s' at local, or '%s' set to true (--dr-may-expire-first)"
                            .formatted(retention, DR_MAY_EXPIRE_FIRST));
        }
    }

    private static void requireKnownExpiry(String name, Retention retention, boolean drFirst) {
        String what = "policy '" + name + "' with the lock " + UNTIL_EXPIRY;
        if (retention.equals(new Retention(Optional.empty(), retention.last(), 0, 0, 0, 0))) {
            throw new FormatException(
                    what,
                    retention.toString(),
                    "a retention that says when a backup expires, as 'P35D, monthly 12' does");
        }
        if (drFirst) {
            throw new FormatException(
                    what, DR_MAY_EXPIRE_FIRST, "DR to keep backups as long as local does: a lock holds at both sites");
        }
    }

    private static void requireInRange(String name, String key, Duration time, Duration min) {
        if (time.compareTo(min) < 0 || time.compareTo(MAX_RECOVERY_OBJECTIVE) > 0) {
            throw new FormatException(
                    "policy '" + name + "', info '" + key + "'",
                    TimeSpan.of(time),
                    TimeSpan.of(min) + " to " + TimeSpan.of(MAX_RECOVERY_OBJECTIVE));
        }
    }

    public PolicyResource(String name, Retention retention, GreenAt greenAt) {
        this(
                name,
                retention,
                Optional.empty(),
                false,
                greenAt,
                Duration.ZERO,
                Optional.empty(),
                Optional.empty(),
                USUAL_SHRINK,
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.empty());
    }

    /**
     * Parses the {@value #LOCK} field; zero if it is absent.
     *
     * @throws FormatException unless it is a duration of at most {@link #MAX_LOCK}
     */
    public static Duration lock(Map<String, String> fields) {
        String text = fields.getOrDefault(LOCK, "");
        if (text.isEmpty()) {
            return Duration.ZERO;
        }
        try {
            Retention kept = Retention.parse(text);
            Optional<Duration> lock = kept.keepFor();
            if (lock.isPresent()
                    && kept.equals(Retention.of(lock.get()))
                    && lock.get().compareTo(MAX_LOCK) <= 0) {
                return lock.get();
            }
        } catch (FormatException _) {
            // Reported below: the parser's message describes retention clauses, which a lock does
            // not accept.
        }
        throw new FormatException("lock", text, "a duration such as P30D, at most P3660D; or " + UNTIL_EXPIRY);
    }

    /** Whether the fields of a policy have the lock {@value #UNTIL_EXPIRY}. */
    public static boolean isLockUntilExpiry(Map<String, String> fields) {
        return ParserSupport.trim(fields.getOrDefault(LOCK, ""))
                .replace(' ', '-')
                .equalsIgnoreCase(UNTIL_EXPIRY);
    }

    /** Whether the policy applies a retention lock to its backups. */
    public boolean locks() {
        return lockUntilExpiry || !lock.isZero();
    }

    /** Describes the lock for messages, such as {@code for P30D}. Valid only if {@link #locks} is true. */
    public String lockText() {
        return lockUntilExpiry ? "until expiry (" + retention + ")" : "for " + Retention.of(lock);
    }

    /** Whether this policy is certain to lock every new backup at least as long as {@code other} does. */
    public boolean locksAllOf(PolicyResource other) {
        return other.lockUntilExpiry
                ? lockUntilExpiry && withoutLastClause(retention).keepsAllOf(withoutLastClause(other.retention))
                : lock.compareTo(other.lock) >= 0;
    }

    /** Drops the {@code last} clause, which has no known expiry and so locks nothing. */
    private static Retention withoutLastClause(Retention all) {
        return new Retention(all.keepFor(), 0, all.daily(), all.weekly(), all.monthly(), all.yearly());
    }

    /** The recovery point objective of a client. */
    public Optional<Duration> rpoOf(boolean critical) {
        return rpo.or(() -> criticalRpo.filter(_ -> critical));
    }

    public Retention retentionAt(Site site) {
        return site == Site.DR ? retentionDr.orElse(retention) : retention;
    }

    public static PolicyResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.POLICY);
        boolean untilExpiry = isLockUntilExpiry(resource.info());
        return new PolicyResource(
                resource.name(),
                info.parse(RETENTION, Retention::parse),
                info.optional(RETENTION_DR).map(text -> info.parse(RETENTION_DR, text, Retention::parse)),
                info.optional(DR_MAY_EXPIRE_FIRST)
                        .map(text -> info.parse(DR_MAY_EXPIRE_FIRST, text, BooleanParser::parse))
                        .orElse(false),
                info.parse("greenAt", GreenAt::ofWord),
                info.optional(LOCK)
                        .filter(_ -> !untilExpiry)
                        .map(text -> info.parse(LOCK, text, t -> lock(Map.of(LOCK, t))))
                        .orElse(Duration.ZERO),
                info.optional(RPO).map(text -> info.parse(RPO, text, TimeSpan::parse)),
                info.optional(RTO).map(text -> info.parse(RTO, text, TimeSpan::parse)),
                info.optional(MAX_SHRINK_KEY)
                        .map(text -> info.parse(MAX_SHRINK_KEY, text, PolicyResource::parsePercent))
                        .orElse(USUAL_SHRINK),
                parseQuota(info),
                untilExpiry,
                info.optional(CRITICAL_RPO).map(text -> info.parse(CRITICAL_RPO, text, TimeSpan::parse)),
                info.optional(COPIES).map(text -> info.parse(COPIES, text, PolicyResource::parseCopies)));
    }

    static Optional<Long> parseQuota(ResourceInfo info) {
        return info.optional(QUOTA).map(text -> info.parse(QUOTA, text, PolicyResource::parseQuota));
    }

    /** Rejects quotas below 1 MB: a forgotten unit would stop all backups. */
    private static long parseQuota(String text) {
        long bytes = ParserSupport.trim(text).equalsIgnoreCase(NO_QUOTA_TEXT) ? NO_QUOTA : ByteSize.parse(text);
        if (bytes < 1_000_000) {
            throw new FormatException(QUOTA, text, "at least 1MB; a size with its unit, such as 500GB; or none");
        }
        return bytes;
    }

    static String formatQuota(long bytes) {
        return bytes == NO_QUOTA ? NO_QUOTA_TEXT : ByteSize.of(bytes);
    }

    private static int parseCopies(String text) {
        String number = ParserSupport.trim(text);
        if (!number.matches("[1-9]")) {
            throw new FormatException("number of copies", text, "1 to 9");
        }
        return Integer.parseInt(number);
    }

    private static int parsePercent(String text) {
        String number = ParserSupport.trim(text).replaceFirst(" ?%$", "");
        if (!number.matches("100|[1-9][0-9]?")) {
            throw new FormatException("percentage", text, "1 to 100");
        }
        return Integer.parseInt(number);
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>();
        info.put(RETENTION, retention.toString());
        info.put("greenAt", greenAt.word());
        retentionDr.ifPresent(dr -> info.put(RETENTION_DR, dr.toString()));
        if (locks()) {
            info.put(LOCK, lockUntilExpiry ? UNTIL_EXPIRY : Retention.of(lock).toString());
        }
        rpo.ifPresent(time -> info.put(RPO, TimeSpan.of(time)));
        criticalRpo.ifPresent(time -> info.put(CRITICAL_RPO, TimeSpan.of(time)));
        rto.ifPresent(time -> info.put(RTO, TimeSpan.of(time)));
        quota.ifPresent(bytes -> info.put(QUOTA, formatQuota(bytes)));
        copies.ifPresent(number -> info.put(COPIES, number.toString()));
        if (maxShrink != USUAL_SHRINK) {
            info.put(MAX_SHRINK_KEY, Integer.toString(maxShrink));
        }
        if (drMayExpireFirst) {
            info.put(DR_MAY_EXPIRE_FIRST, "true");
        }
        return ResourceInfo.newResource(id, Resource.Type.POLICY, name, info);
    }
}
