package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the WAL that follows the start of a base backup, up to a target time, and collects what its replay needs to know. */
final class PgWalScan {
    /** The backup label is the first file of a base backup's archive, and its first line lies within these bytes. */
    static final int LABEL_BYTES = 1024;

    private static final Pattern LABEL_PATTERN = Pattern.compile("START WAL LOCATION: (" + PgWalRange.LSN_REGEX + ")");

    /** Recognises the record from which on a replay may stop. */
    private final BiPredicate<PgWalRecord, PgWalFingerprint> isOrigin;

    private final long firstLsn;
    private final Instant until;
    private final PgWalParser parser = new PgWalParser(this::accept);
    private final List<PgWalRecord> newTablespaces = new ArrayList<>();
    private Optional<PgWalPosition> origin = Optional.empty();
    private Optional<PgWalPosition> target = Optional.empty();
    private Optional<Instant> lastTransaction = Optional.empty();
    private Instant newestTime = Instant.MIN;
    private Optional<String> fault = Optional.empty();
    private PgServerLimits limits = PgServerLimits.DEFAULTS;
    private boolean needsExtension;
    private boolean followsCheckpoints;
    private boolean endsAtCheckpoint;
    private boolean passedTargetTime;

    PgWalScan(long backupStart, Instant until) {
        this(
                backupStart,
                until,
                (record, _) -> record.kind() == PgWalRecord.Kind.BACKUP_END && record.backupStart() == backupStart);
    }

    /** A scan of the WAL after a record that was replayed earlier. */
    PgWalScan(PgWalPosition replayed, Instant until) {
        this(replayed.start(), until, (_, fingerprint) -> fingerprint.equals(replayed.fingerprint()));
    }

    private PgWalScan(long firstLsn, Instant until, BiPredicate<PgWalRecord, PgWalFingerprint> isOrigin) {
        this.firstLsn = firstLsn;
        this.until = until;
        this.isOrigin = isOrigin;
    }

    /** Lets a checkpoint be the target, too. A stopped replay starts again at the last checkpoint that it has passed. */
    void followCheckpoints() {
        followsCheckpoints = true;
    }

    /** The position at which a base backup begins, from the first bytes of its archive. */
    static long backupStart(byte[] archive) throws JobFailed {
        Matcher label = LABEL_PATTERN.matcher(new String(archive, StandardCharsets.ISO_8859_1));
        if (!label.find()) {
            throw new JobFailed("The base backup does not begin with a backup label, so pg_basebackup has not made it");
        }
        return PgWalRange.parseLsn(label.group(1));
    }

    /** Reads and closes the next part of the WAL. Reads nothing once the target time or a fault is reached. */
    void read(InputStream wal) throws IOException {
        try (wal) {
            if (!passedTargetTime && fault.isEmpty()) {
                wal.transferTo(parser);
            }
        } catch (PgWalParser.InvalidWal e) {
            fault = Optional.ofNullable(e.getMessage()).filter(_ -> !passedTargetTime);
        }
    }

    /** Called after the last part of shipped WAL. */
    void finish() throws IOException {
        if (!passedTargetTime && fault.isEmpty()) {
            parser.finish();
        }
    }

    private void accept(PgWalRecord record) {
        if (passedTargetTime || record.start() < firstLsn) {
            return;
        }
        if (origin.isEmpty() && isOrigin.test(record, parser.fingerprint())) {
            advanceTo(record);
            origin = target;
            return;
        }
        switch (record.kind()) {
            case TRANSACTION_END, PREPARE -> {
                passedTargetTime = origin.isPresent() && !record.time().isBefore(until);
                if (origin.isPresent() && !passedTargetTime) {
                    advanceTo(record);
                    lastTransaction = Optional.of(record.time());
                    newestTime = record.time().isAfter(newestTime) ? record.time() : newestTime;
                }
            }
            case CHECKPOINT -> {
                if (origin.isPresent() && followsCheckpoints && record.isOnlineCheckpoint()) {
                    advanceTo(record);
                }
            }
            case TABLESPACE_CREATE -> newTablespaces.add(record);
            case PARAMETER_CHANGE -> limits = limits.max(record.limits());
            case EXTENSION -> needsExtension = true;
            case BACKUP_END, SWITCH, OTHER -> {}
        }
    }

    private void advanceTo(PgWalRecord record) {
        target = Optional.of(new PgWalPosition(record.start(), record.end(), parser.fingerprint()));
        endsAtCheckpoint = origin.isPresent() && record.kind() == PgWalRecord.Kind.CHECKPOINT;
    }

    /** Returns the base backup's end, or the record that was replayed earlier; empty if the WAL lacks it, as a standby's does. */
    Optional<PgWalPosition> origin() {
        return origin;
    }

    /** Returns the WAL fingerprint at the {@link #origin}. */
    Optional<PgWalFingerprint> backupEnd() {
        return origin.map(PgWalPosition::fingerprint);
    }

    /**
     * The last record to replay: the last end of a transaction before the moment, or else the {@link #origin}. PostgreSQL's own
     * time target goes on until the next commit, and DROP DATABASE destroys its database before it commits.
     */
    Optional<PgWalPosition> target() {
        return target;
    }

    boolean endsAtCheckpoint() {
        return endsAtCheckpoint;
    }

    /** The time of the last transaction between origin and target. */
    Optional<Instant> lastTransaction() {
        return lastTransaction;
    }

    /** The latest time of those transactions. Times of commit do not always rise. */
    Instant newestTime() {
        return newestTime;
    }

    /** Describes any invalid WAL found before the target time. */
    Optional<String> fault() {
        return fault;
    }

    /** The records that create a tablespace before a target; all of them without one. */
    List<PgWalRecord> newTablespaces(Optional<PgWalPosition> before) {
        return newTablespaces.stream()
                .filter(record ->
                        before.isEmpty() || record.start() < before.get().start())
                .toList();
    }

    PgServerLimits limits() {
        return limits;
    }

    boolean needsExtension() {
        return needsExtension;
    }
}
