package io.holdfast.node.api;

import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Decides which of a client's backups is meant when nobody names one. Commands, pages, mounts and rehearsals all ask this. Pure.
 *
 * <p>A backup that is gone, ending or unconfirmed is never chosen, and a continuous one only on request. A backup that is incomplete or dated in
 * the future is chosen only if there is no better one.
 */
public final class BackupQuery {
    /** Why a backup is passed over, from the weakest reason to the strongest. */
    public enum Objection {
        /** A clean backup was requested, and this one was not checked for ransomware. */
        NOT_CHECKED,
        /** It is dated in the future. */
        FUTURE,
        /** The backup lacks the requested path or source. */
        INCOMPLETE,
        /** The backup covers only some of the client's sources. */
        PARTIAL,
        /** A clean backup was requested, and this one is marked suspect or bad. */
        NOT_CLEAN,
        /** Its machine was not in service. */
        UNCONFIRMED,
        /** The backup has a pending expiry. */
        ENDING;

        private boolean isDisqualifying() {
            return compareTo(NOT_CLEAN) >= 0;
        }
    }

    /**
     * The answer to a query.
     *
     * @param skipped for each objection, the newest backup that was passed over for it
     */
    public record Choice<T>(Optional<T> backup, Map<Objection, T> skipped) {}

    /** An unrestricted query for callers without a clock: no backup counts as dated in the future. */
    public static final BackupQuery UNDATED = at(Long.MAX_VALUE / 2);

    private final long nowMicros;
    private final String requestedPath;
    private final long untilMicros;
    private final boolean cleanOnly;
    private final boolean preferWhole;
    private final boolean wantsContinuous;

    private BackupQuery(
            long nowMicros,
            String requestedPath,
            long untilMicros,
            boolean cleanOnly,
            boolean preferWhole,
            boolean wantsContinuous) {
        this.wantsContinuous = wantsContinuous;
        this.nowMicros = nowMicros;
        this.requestedPath = requestedPath;
        this.untilMicros = untilMicros;
        this.cleanOnly = cleanOnly;
        this.preferWhole = preferWhole;
    }

    /** Returns an unrestricted query. {@code now} is used to detect backups dated in the future. */
    public static BackupQuery at(Instant now) {
        return at(Moment.at(now).micros());
    }

    /** As {@link #at(Instant)}, in epoch microseconds. */
    public static BackupQuery at(long nowMicros) {
        return new BackupQuery(nowMicros, "", Long.MAX_VALUE, false, false, false);
    }

    /** Restricts the query to an absolute path or a named source; an empty string means everything. */
    public BackupQuery containing(String pathOrSource) {
        return new BackupQuery(nowMicros, pathOrSource, untilMicros, cleanOnly, preferWhole, wantsContinuous);
    }

    /** Leaves out the backups that began after a time, in epoch microseconds. */
    public BackupQuery until(long micros) {
        return new BackupQuery(nowMicros, requestedPath, micros, cleanOnly, preferWhole, wantsContinuous);
    }

    /** Leaves out suspect and bad backups, and prefers those that were checked. */
    public BackupQuery clean() {
        return new BackupQuery(nowMicros, requestedPath, untilMicros, true, preferWhole, wantsContinuous);
    }

    /** Prefers a backup that lacks no source, for a reader who chooses the path afterwards. */
    public BackupQuery whole() {
        return new BackupQuery(nowMicros, requestedPath, untilMicros, cleanOnly, true, wantsContinuous);
    }

    /** Takes the continuous backups, and only those. A path of WAL does that by itself. */
    public BackupQuery continuous() {
        return new BackupQuery(nowMicros, requestedPath, untilMicros, cleanOnly, preferWhole, true);
    }

    /** The place of a path or named source in a backup's tree. */
    public static String pathOf(String pathOrSource) {
        return Source.isNamed(pathOrSource)
                ? Source.path(Source.parse(pathOrSource).toString())
                : pathOrSource;
    }

    /** Whether the backup covers the requested path and time, regardless of its label. */
    public boolean matches(BackupFacts backup) {
        return !backup.isGone()
                && !backup.isUndoCopy()
                && backup.timeMicros() <= untilMicros
                && (backup.isContinuous() == wantsContinuous || WalSource.isWal(requestedPath))
                && (requestedPath.isEmpty()
                        || ClientResource.isIn(pathOf(requestedPath), Source.path(backup.dataPiece())))
                && backup.sources().stream().anyMatch(this::overlaps);
    }

    /** Whether a backup matches, and may be chosen. */
    public boolean allows(BackupFacts backup) {
        return matches(backup)
                && strongestObjection(backup).filter(Objection::isDisqualifying).isEmpty();
    }

    /** Whether the backup covers only a subfolder of the requested path, and may be chosen for that subfolder. */
    public boolean allowsForPart(BackupFacts backup) {
        return !matches(backup)
                && !backup.isUndoCopy()
                && !backup.isContinuous()
                && !requestedPath.isEmpty()
                && backup.sources().stream().anyMatch(this::overlaps)
                && containing(backup.dataPiece()).allows(backup);
    }

    /** Whether any of the backup's unconfirmed sources overlaps the requested path. */
    public boolean isUnconfirmed(BackupFacts backup) {
        return backup.unconfirmedFor(requestedPath).stream().anyMatch(this::overlaps);
    }

    /** Whether the source overlaps the requested path. A file source, even {@code /}, never contains a named source. */
    private boolean overlaps(String source) {
        String path = pathOf(requestedPath);
        return ClientResource.isIn(Source.path(source), path)
                || (ClientResource.isIn(path, Source.path(source))
                        && (Source.isNamed(source) || !Source.isInFolder(path)));
    }

    private Optional<Objection> strongestObjection(BackupFacts backup) {
        String path = requestedPath.isEmpty() ? Source.path(backup.dataPiece()) : pathOf(requestedPath);
        return Stream.of(Objection.values())
                .filter(objection -> switch (objection) {
                    case ENDING -> backup.isEnding();
                    case UNCONFIRMED -> isUnconfirmed(backup);
                    case NOT_CLEAN -> cleanOnly && !backup.isClean();
                    case PARTIAL -> requestedPath.isEmpty() && backup.isPartial();
                    case INCOMPLETE ->
                        backup.lacks().stream()
                                .anyMatch(source -> preferWhole
                                        ? overlaps(source)
                                        : ClientResource.isIn(path, Source.path(source)));
                    case FUTURE -> Moment.isToCome(backup.timeMicros(), nowMicros);
                    case NOT_CHECKED -> cleanOnly && !backup.isChecked();
                })
                .max(Comparator.naturalOrder());
    }

    /** Returns the best match among backups sorted newest first. */
    public Optional<PieceView> newest(Stream<PieceView> backups) {
        return choose(backups, BackupFacts::of).backup();
    }

    /** Chooses among backups sorted newest first, stopping at the first one without an objection. */
    public <T> Choice<T> choose(Stream<T> backups, Function<T, BackupFacts> factsOf) {
        Map<Objection, T> skipped = new EnumMap<>(Objection.class);
        NavigableMap<Objection, Choice<T>> fallbacks = new TreeMap<>();
        for (Iterator<T> rest = backups.iterator(); rest.hasNext(); ) {
            T backup = rest.next();
            BackupFacts facts = factsOf.apply(backup);
            if (!matches(facts)) {
                continue;
            }
            Optional<Objection> objection = strongestObjection(facts);
            if (objection.isEmpty()) {
                return new Choice<>(Optional.of(backup), skipped);
            }
            if (!objection.get().isDisqualifying()) {
                fallbacks.putIfAbsent(objection.get(), new Choice<>(Optional.of(backup), new TreeMap<>(skipped)));
            }
            skipped.putIfAbsent(objection.get(), backup);
        }
        return fallbacks.isEmpty()
                ? new Choice<>(Optional.empty(), skipped)
                : fallbacks.firstEntry().getValue();
    }

    /** The backups that together show a client's state: the allowed ones, newest first, down to the first whole one. */
    public <T> List<T> downToWhole(List<T> backups, Function<T, BackupFacts> factsOf) {
        List<T> allowed =
                backups.stream().filter(backup -> allows(factsOf.apply(backup))).toList();
        long incomplete = allowed.stream()
                .map(factsOf)
                .takeWhile(backup -> !backup.isWhole())
                .count();
        return allowed.stream().limit(incomplete + 1).toList();
    }
}
