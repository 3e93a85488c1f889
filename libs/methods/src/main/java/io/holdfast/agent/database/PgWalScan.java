package io.holdfast.agent.database;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the WAL that follows the start of a base backup, up to a target time, and collects what its replay needs to know. */
final class PgWalScan {
    /** The backup label is the first file of a base backup's archive, and its first line lies within these bytes. */
    static final int LABEL_BYTES = 1024;

    private static final Pattern LABEL_PATTERN =
            Pattern.compile("START WAL LOCATION: (" + PgWalRange.LSN_REGEX + ")");

    private final long backupStart;
    private final Instant until;
    private final PgWalParser parser = new PgWalParser(this::accept);
    private final List<PgWalRecord> newTablespaces = new ArrayList<>();
    private Optional<PgWalFingerprint> backupEnd = Optional.empty();
    private Optional<PgWalRecord> target = Optional.empty();
    private Optional<String> fault = Optional.empty();
    private PgServerLimits limits = PgServerLimits.DEFAULTS;
    private boolean needsExtension;
    private boolean passedTargetTime;

    PgWalScan(long backupStart, Instant until) {
        this.backupStart = backupStart;
        this.until = until;
    }

    /** The position at which a base backup begins, from the first bytes of its archive. */
    static long backupStart(byte[] archive) throws JobFailed {
        Matcher label = LABEL_PATTERN.matcher(new String(archive, StandardCharsets.ISO_8859_1));
        if (!label.find()) {
            throw new JobFailed(
                    "The base backup does not begin with a backup label, so pg_basebackup has not made it");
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
        if (passedTargetTime || record.start() < backupStart) {
            return;
        }
        switch (record.kind()) {
            case BACKUP_END -> {
                if (record.backupStart() == backupStart) {
                    backupEnd = Optional.of(parser.fingerprint());
                    target = Optional.of(record);
                }
            }
            case TRANSACTION_END, PREPARE -> {
                if (backupEnd.isPresent()) {
                    passedTargetTime = !record.time().isBefore(until);
                    target = passedTargetTime ? target : Optional.of(record);
                }
            }
            case TABLESPACE_CREATE -> newTablespaces.add(record);
            case PARAMETER_CHANGE -> limits = limits.max(record.limits());
            case EXTENSION -> needsExtension = true;
            case CHECKPOINT, SWITCH, OTHER -> {}
        }
    }

    /** Returns the WAL fingerprint at the base backup's end; empty if the WAL lacks that end, as a standby's does. */
    Optional<PgWalFingerprint> backupEnd() {
        return backupEnd;
    }

    /**
     * The last record to replay: the last end of a transaction before the moment, or else the end of the base backup. PostgreSQL's own
     * time target goes on until the next commit, and DROP DATABASE destroys its database before it commits.
     */
    Optional<PgWalRecord> target() {
        return target;
    }

    /** The time of the {@link #target}, if that is a transaction. */
    Optional<Instant> lastTransaction() {
        return target.filter(record -> record.kind() != PgWalRecord.Kind.BACKUP_END)
                .map(PgWalRecord::time);
    }

    /** Describes any invalid WAL found before the target time. */
    Optional<String> fault() {
        return fault;
    }

    List<PgWalRecord> newTablespaces() {
        return newTablespaces;
    }

    PgServerLimits limits() {
        return limits;
    }

    boolean needsExtension() {
        return needsExtension;
    }
}
