package io.holdfast.node.api.resolve;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.resolve.BackupHistory.Service;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Finds a state of a PostgreSQL server in its shipped WAL. Each WAL backup has a base backup and all WAL since. */
final class ShippedWal {
    private final BackupHistory history;
    private final Answers answers;
    private final String server;
    private final BackupQuery walQuery;
    private final Map<UUID, DumpNotes> notesById = new HashMap<>();

    /** Newest first, with those of a machine that was not in service when their job began. */
    private final List<StoredBackup> wal;

    /** The base backups that may be chosen, newest first. */
    private final List<StoredBackup> bases;

    /** @param server such as {@code pgbase://main} */
    ShippedWal(BackupHistory history, Answers answers, String server, long nowMicros) {
        this.history = history;
        this.answers = answers;
        this.server = server;
        this.walQuery = BackupQuery.at(nowMicros).containing(WalSource.of(server));
        BackupQuery baseQuery = walQuery.containing(server);
        List<StoredBackup> all = history.backups()
                .sorted(Comparator.comparing((StoredBackup backup) -> Moment.isToCome(backup.micros(), nowMicros))
                        .thenComparing(StoredBackup.NEWEST_FIRST))
                .toList();
        this.wal = all.stream()
                .filter(one -> walQuery.matches(one.facts()) && !one.facts().isEnding())
                .toList();
        this.bases = all.stream()
                .filter(one -> baseQuery.allows(one.facts()) && !one.lacks(server))
                .toList();
    }

    private Stream<StoredBackup> confirmed() {
        return wal.stream().filter(one -> walQuery.allows(one.facts()));
    }

    /** Whether any WAL begins before a moment, so that a restore can be expected to reach it. */
    boolean beginsBefore(Instant moment) {
        return confirmed()
                .flatMap(one -> one.coverage().stream())
                .anyMatch(span -> !span.from().isAfter(moment));
    }

    /** Whether shipping had ended for good before a backup began. */
    boolean endsBefore(StoredBackup base) {
        return confirmed().allMatch(one -> Micros.of(one.walEnd()) < base.micros());
    }

    /** Whether a moment precedes the newest WAL, to which a running job can only add. */
    boolean isLaterThan(Instant moment) {
        return confirmed()
                .limit(1)
                .flatMap(one -> one.coverage().stream())
                .anyMatch(span -> moment.isBefore(span.from()));
    }

    /**
     * Whether the damage was first seen in a base backup after this one. It then happened at an unknown time in between, so the
     * WAL of that time may have it, whatever its label.
     */
    boolean mayHaveDamageAfter(StoredBackup clean) {
        return Stream.concat(confirmed(), bases.stream())
                .filter(one -> one.micros() > clean.micros() && !one.facts().isClean())
                .min(Comparator.comparingLong(StoredBackup::micros))
                .filter(first -> !first.facts().isContinuous())
                .isPresent();
    }

    /** The later of a base backup and the newest WAL; empty if there is neither. */
    Optional<Outcome> newest(Optional<StoredBackup> base, boolean cleanOnly) {
        List<StoredBackup> candidates =
                confirmed().filter(one -> !cleanOnly || one.facts().isClean()).toList();
        // The last confirmed backup names the machine. Its predecessor may have kept shipping after
        // the takeover, as at a site that was cut off.
        Optional<Service> last = Stream.concat(
                        candidates.stream().limit(1), base.filter(one -> !one.lacks(server)).stream())
                .min(StoredBackup.NEWEST_FIRST)
                .filter(one -> one.facts().fields().containsKey(BackupFacts.MACHINE))
                .flatMap(one -> one.facts().machine())
                .map(machine -> new Service(machine, 0));
        List<StoredBackup> own = candidates.stream()
                .filter(one -> last.isEmpty() || last.get().hasMade(one))
                .toList();
        if (own.isEmpty()) {
            return base.map(Outcome::whole);
        }
        return Optional.of(base.filter(one -> !one.lacks(server))
                .map(one -> laterOf(own, one))
                .orElseGet(() -> Outcome.whole(own.getFirst())));
    }

    /** WAL is later than a base backup if it passes through that backup's end. */
    private Outcome laterOf(List<StoredBackup> own, StoredBackup base) {
        StoredBackup newest = own.getFirst();
        boolean beganLater = newest.micros() >= base.micros();
        if (beganLater
                && newest.coverage()
                        .filter(span -> Micros.of(span.from()) >= base.micros())
                        .isPresent()) {
            return Outcome.whole(newest); // the usual case, which needs no agent
        }
        DumpNotes baseNotes = notes(base);
        List<String> passed = notes(newest).backupEnds();
        // A job with other sources may have ended long after its base backup.
        Instant baseEnd = baseNotes
                .takenAt()
                .or(() ->
                        history.jobEnd(base).filter(_ -> base.facts().sources().size() == 1))
                .orElse(Micros.toInstant(base.micros()));
        if (baseNotes.backupEnds().isEmpty() || passed.isEmpty()) {
            // No agent answers, or release 0.3 made them, so only the times are known.
            return Outcome.whole(beganLater || !newest.walEnd().isBefore(baseEnd) ? newest : base);
        }
        // The WAL's own base backup may be a newer one that is not chosen, because it has shrunk or
        // expired.
        if (passed.containsAll(baseNotes.backupEnds())
                || newest.coverage()
                        .filter(span -> span.from().isAfter(baseEnd))
                        .isPresent()) {
            return Outcome.whole(newest);
        }
        List<StoredBackup> afterBase =
                own.stream().filter(one -> !one.walEnd().isBefore(baseEnd)).toList();
        if (afterBase.isEmpty()) {
            return Outcome.whole(base);
        }
        return answers.twoHistories(
                server,
                newest,
                afterBase.stream()
                        .filter(one -> notes(one).backupEnds().containsAll(baseNotes.backupEnds()))
                        .findFirst()
                        .orElse(base));
    }

    /**
     * The WAL that has a moment; empty if there is none. It may be unconfirmed: a machine that has left service goes on storing
     * its earlier WAL. Refuses if other WAL of that moment, or the last base backup before it, has a different history.
     */
    Optional<Outcome> covering(Instant moment, Service service) {
        SequencedMap<Instant, StoredBackup> byBaseEnd = new LinkedHashMap<>();
        wal.stream()
                .filter(service::hasMade)
                .sorted(Comparator.comparing((StoredBackup one) -> !one.facts().isClean())
                        .thenComparing(one -> !walQuery.allows(one.facts())))
                .forEach(one -> one.coverage()
                        .filter(span -> span.has(moment))
                        .ifPresent(span -> byBaseEnd.putIfAbsent(span.from(), one)));
        if (byBaseEnd.isEmpty()) {
            return Optional.empty();
        }
        Map.Entry<Instant, StoredBackup> chosen = byBaseEnd.pollFirstEntry();
        List<StoredBackup> others = new ArrayList<>(byBaseEnd.values());
        bases.stream()
                .filter(base -> base.micros() < Micros.of(moment))
                .limit(1)
                .filter(base -> notes(base)
                        .takenAt()
                        .filter(end -> end.isAfter(chosen.getKey()) && !end.isAfter(moment))
                        .isPresent())
                .forEach(others::add);
        return Optional.of(others.stream()
                .filter(other -> notes(other).hasDivergedFrom(notes(chosen.getValue())))
                .findFirst()
                .map(other -> answers.twoHistories(server, chosen.getValue(), other))
                .orElse(new Outcome.Found(chosen.getValue(), Optional.of(moment))));
    }

    /** The refusal for a moment that no WAL of the machine in service has; empty if no WAL was shipped. */
    Optional<Outcome> gapAround(Instant moment, Service service) {
        List<Coverage> spans = wal.stream()
                .filter(one -> service.hasMade(one) || walQuery.allows(one.facts()))
                .flatMap(one -> one.coverage().stream())
                .toList();
        // The other machine's WAL counts only until this one entered service.
        Instant since = Micros.toInstant(service.sinceMicros());
        Optional<String> ends = spans.stream()
                .filter(span -> !span.from().isAfter(moment))
                .map(span -> span.has(moment) ? since : span.until())
                .max(Instant::compareTo)
                .map(answers::time);
        Optional<String> begins = spans.stream()
                .map(Coverage::from)
                .filter(moment::isBefore)
                .min(Instant::compareTo)
                .map(answers::time);
        return ends.map(end -> begins.map(next -> "has a gap between " + end + " and " + next)
                        .orElse("ends at " + end))
                .or(() -> begins.map(first -> "restores nothing before " + first))
                .map(gap -> answers.walGap(server, gap));
    }

    private DumpNotes notes(StoredBackup backup) {
        return notesById.computeIfAbsent(backup.id(), _ -> history.notes(backup, backup.folderOf(server)));
    }
}
