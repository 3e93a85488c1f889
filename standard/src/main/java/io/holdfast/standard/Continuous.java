package io.holdfast.standard;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Continuous protection. A job follows one source for up to an hour, and commits a whole piece, a <em>checkpoint</em>, every few
 * seconds. Each has all that the earlier ones have, so only the last one is catalogued.
 *
 * <p>A database's piece has a dump and the <em>log</em> since. A piece of files or of a guest is an ordinary backup of the newest
 * <em>state</em>, whose root also refers to the job's earlier states.
 */
public final class Continuous {

    /** The level of continuous jobs, and the suffix of their backups' type. */
    public static final String LEVEL = "log";

    /** The level in an agent's order for any source but WAL. An agent of 0.4 refuses it, and would take {@link #LEVEL} for a backup. */
    public static final String ORDER_LEVEL = "continuous";

    /** How long a job runs. */
    public static final Duration JOB_DURATION = Duration.ofHours(1);

    /** The time between two checkpoints. Jobs take them at its multiples, so that different sources have the same moments. */
    public static final Duration INTERVAL = Duration.ofSeconds(3);

    /** The field with the policy's lock, which holds for the pieces that {@link #isLockable} names. */
    public static final String LOCK = "logLock";

    /** The field with the second, since 1970, of the last checkpoint that brought a change. */
    public static final String CHANGED = "changed";

    /** The field with the second, since 1970, of the last state before files began to look encrypted. */
    public static final String UNHARMED = "unharmed";

    /** The optional fields that the agent adds to a piece. */
    public static final List<String> AGENT_FIELDS = List.of(Coverage.FIELD, CHANGED, UNHARMED, FileChanges.FIELD);

    /** Orders the checkpoints of one job, which share a backup time. The size of each is that of its largest state. */
    public static final Comparator<CatalogRecord> BY_EXTENT =
            Comparator.comparingLong(CatalogRecord::sizeBytes).thenComparing(piece -> coveredUntil(piece.optional()));

    private static final long LOCKED_CHECKPOINT_PERIOD_SECONDS = 300;

    /** Longer than the time between two checkpoints. */
    private static final long LOCKED_CHECKPOINT_WINDOW_SECONDS = 10;

    private Continuous() {}

    /** Whether a client's source can be protected continuously. */
    public static boolean isPossible(String source) {
        return hasStates(source)
                || List.of(SourceKind.PGBASE, SourceKind.MARIADB, SourceKind.MYSQL).stream()
                        .anyMatch(kind -> source.startsWith(kind.method() + "://"));
    }

    /** Whether a source is stored as single states, and not as a log. */
    public static boolean hasStates(String source) {
        return !Source.isNamed(source) || source.startsWith(SourceKind.LIBVIRT.method() + "://");
    }

    /** The last multiple of {@link #INTERVAL} up to a moment. A plan may have to go back to it, for the sake of its other sources. */
    public static Instant sharedMoment(Instant moment) {
        return Instant.ofEpochSecond(moment.getEpochSecond() / INTERVAL.toSeconds() * INTERVAL.toSeconds());
    }

    /** Whether a backup is continuous, and has single states. */
    public static boolean hasStates(CatalogRecord piece) {
        return isOf(piece) && hasStates(piece.dataPiece());
    }

    /** Whether a backup is continuous, and has a database's log. */
    public static boolean isLog(CatalogRecord piece) {
        return isOf(piece) && !hasStates(piece);
    }

    /** Whether a continuous job has made the backup. */
    public static boolean isOf(CatalogRecord piece) {
        return isType(piece.type());
    }

    /** Whether this is a catalog type of continuous backups. */
    public static boolean isType(String type) {
        return type.endsWith("/" + LEVEL);
    }

    /** Returns the latest time to which a backup with these optional fields can restore; 1970 if it is not continuous. */
    public static Instant coveredUntil(Map<String, String> fields) {
        return Coverage.of(fields).map(Coverage::until).orElse(Instant.EPOCH);
    }

    /** Returns the time from which a backup's source was as in its last moment. */
    public static Instant lastChange(Map<String, String> fields) {
        return second(fields, CHANGED).orElseGet(() -> coveredUntil(fields));
    }

    /** Reads {@link #CHANGED} or {@link #UNHARMED}; empty if it is absent or malformed. */
    public static Optional<Instant> second(Map<String, String> fields, String key) {
        return Optional.ofNullable(fields.get(key))
                .filter(text -> text.matches("\\d{1,11}"))
                .map(text -> Instant.ofEpochSecond(Long.parseLong(text)));
    }

    /** Whether a piece's field is one of {@link #AGENT_FIELDS}, and well formed. */
    public static boolean isValidField(Map<String, String> fields, String key) {
        return switch (key) {
            case Coverage.FIELD -> Coverage.of(fields).isPresent();
            case CHANGED, UNHARMED -> second(fields, key).isPresent();
            case FileChanges.FIELD ->
                FileChanges.of(fields).map(FileChanges::text).equals(Optional.ofNullable(fields.get(key)));
            default -> false;
        };
    }

    /**
     * Whether {@link #LOCK} holds for a piece: for a job's backup, and for a checkpoint every five minutes, in case the job never ends.
     * Locking all would keep 30,000 pieces a day. A backup's location names its own id, and a checkpoint's does not.
     */
    static boolean isLockable(CatalogRecord piece) {
        return piece.location().contains("piece:" + piece.piece())
                || coveredUntil(piece.optional()).getEpochSecond() % LOCKED_CHECKPOINT_PERIOD_SECONDS
                        < LOCKED_CHECKPOINT_WINDOW_SECONDS;
    }

    /**
     * The id of a checkpoint. Each has its own, because two disconnected sites may catalogue different ones of one job. An agent
     * cannot choose it, and so cannot take another backup's.
     *
     * @param piece the id that the job's last piece is to have
     * @param root the id of the checkpoint's root frame, in hex
     */
    public static UUID checkpointId(UUID piece, String root) {
        UUID hash = UUID.nameUUIDFromBytes((piece + "/" + root).getBytes(StandardCharsets.UTF_8));
        return Uuid7.of(Uuid7.epochMillis(piece), hash.getMostSignificantBits(), hash.getLeastSignificantBits());
    }
}
