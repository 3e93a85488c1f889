package io.holdfast.node.api.resolve;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.resolve.BackupHistory.Service;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Finds a moment in the continuous backups of files, of a guest or of a binary log. {@link ShippedWal} does that for WAL. */
final class ContinuousPoints {

    /** A moment that a backup restores. */
    record Point(StoredBackup backup, Instant moment) {

        Outcome toOutcome() {
            return new Outcome.Found(backup, Optional.of(moment).filter(backup.walEnd()::isAfter));
        }

        /** Two machines are never in service at once, so between their backups the start decides, however long a job went on. */
        boolean isLaterThan(StoredBackup other) {
            return backup.facts().machine().equals(other.facts().machine())
                    ? Micros.of(moment) > other.micros()
                    : backup.micros() > other.micros();
        }
    }

    private final BackupHistory history;
    private final String source;
    private final BackupQuery query;
    private final boolean cleanOnly;
    private final long nowMicros;

    /** @param source a named source, or a path in a folder */
    ContinuousPoints(BackupHistory history, String source, boolean cleanOnly, long nowMicros) {
        this.history = history;
        this.source = source;
        this.query = BackupQuery.at(nowMicros).containing(source).continuous();
        this.cleanOnly = cleanOnly;
        this.nowMicros = nowMicros;
    }

    /** The backups that may reach beyond a time, newest first. */
    private Stream<StoredBackup> reaching(long micros) {
        return history.backups()
                .takeWhile(one -> one.micros() + TimeUnit.SECONDS.toMicros(Coverage.MAX_SECONDS) > micros)
                .filter(one -> query.allows(one.facts())
                        && one.coverage().isPresent()
                        && !Moment.isToCome(one.micros(), nowMicros))
                .sorted(StoredBackup.NEWEST_FIRST);
    }

    /** The last moment up to a limit, if that is later than a scheduled backup. */
    Optional<Point> lastUpTo(long limitMicros, Optional<StoredBackup> scheduled) {
        Optional<Service> service = history.serviceAt(source, limitMicros);
        return reaching(scheduled.map(StoredBackup::micros).orElse(Long.MIN_VALUE))
                .flatMap(one -> pointIn(
                        one,
                        // A machine that was cut off goes on after the other one has taken over.
                        service.filter(serving -> !serving.hasMade(one) && serving.sinceMicros() > one.micros())
                                .map(Service::sinceMicros)
                                .orElse(limitMicros))
                        .stream())
                .findFirst()
                .filter(point -> scheduled.map(point::isLaterThan).orElse(true));
    }

    private Optional<Point> pointIn(StoredBackup backup, long limitMicros) {
        Coverage coverage = backup.coverage().orElseThrow();
        BackupFacts facts = backup.facts();
        return coverage.lastUpTo(Micros.toInstant(limitMicros))
                .flatMap(moment -> !cleanOnly || facts.isCleanAt(Optional.of(moment))
                        ? Optional.of(moment)
                        : facts.uncleanStates()
                                .flatMap(range -> coverage.lastUpTo(range.from().minusSeconds(1))))
                .map(moment -> new Point(backup, moment));
    }

    /** The first moment from a whole second on, of the machine that has the point before. */
    Optional<Point> firstFrom(Instant second, Point before) {
        return reaching(before.backup().micros())
                .filter(one ->
                        one.facts().machine().equals(before.backup().facts().machine()))
                .flatMap(one ->
                        one.coverage().orElseThrow().firstFrom(second).map(moment -> new Point(one, moment)).stream())
                .min(Comparator.comparing(Point::moment))
                .filter(point -> point.backup().facts().isCleanAt(Optional.of(point.moment())));
    }

    /** The log that has a moment. It may be unconfirmed, as in {@link ShippedWal#covering}. */
    Optional<Outcome> covering(Instant moment, Service service) {
        return history.backups()
                .filter(one -> query.matches(one.facts()) && !one.facts().isEnding() && service.hasMade(one))
                .filter(one -> one.coverage().filter(span -> span.has(moment)).isPresent())
                .min(Comparator.comparing((StoredBackup one) -> !one.facts().isClean())
                        .thenComparing(StoredBackup.NEWEST_FIRST))
                .map(one -> new Outcome.Found(one, Optional.of(moment)));
    }

    /** The time between two logs in which a moment lies, from the last stored second to the next. */
    Optional<Coverage> gapAround(Instant moment, Service service) {
        List<Coverage> spans = history.backups()
                .filter(one -> query.matches(one.facts()) && !one.facts().isEnding() && service.hasMade(one))
                .flatMap(one -> one.coverage().stream())
                .toList();
        return spans.stream()
                .map(Coverage::until)
                .filter(moment::isAfter)
                .max(Comparator.naturalOrder())
                .flatMap(end -> spans.stream()
                        .map(Coverage::from)
                        .filter(moment::isBefore)
                        .min(Comparator.naturalOrder())
                        .map(next -> new Coverage(end, next)));
    }

    /** Whether a listed or running job has anything after a scheduled backup. */
    boolean isFollowedAfter(StoredBackup scheduled) {
        return reachesBeyond(scheduled.micros())
                || !history.shipping(source).jobs().isEmpty();
    }

    /** Whether a listed backup has a later moment, so that a running job can add nothing up to this one. */
    boolean reachesBeyond(long micros) {
        return reaching(micros).anyMatch(one -> Micros.of(one.walEnd()) >= micros);
    }
}
