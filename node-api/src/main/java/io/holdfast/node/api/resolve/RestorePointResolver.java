package io.holdfast.node.api.resolve;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RestorePointApi.Aim;
import io.holdfast.node.api.RestorePointApi.PendingWal;
import io.holdfast.node.api.RestorePointApi.Reason;
import io.holdfast.node.api.RestorePointApi.Resolution;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.node.api.resolve.BackupHistory.Service;
import io.holdfast.node.api.resolve.BackupHistory.Shipper;
import io.holdfast.node.api.resolve.BackupHistory.Shipping;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns a wish into a backup and a moment, or into a refusal. A pure function of its {@link BackupHistory}.
 *
 * <ul>
 *   <li>Without a moment, it gives the newest stored state, continuous backups included.
 *   <li>It follows the machine that was in service, and refuses a gap or two histories.
 *   <li>It refuses a state that is suspect or bad, unless the wish says otherwise.
 * </ul>
 */
public final class RestorePointResolver {
    /** How far the WAL of a job may reach back before the job's start. Ending a job for an older moment only pauses shipping. */
    private static final Duration MAX_WAL_BACKLOG = Duration.ofHours(1);

    private final BackupHistory history;
    private final Wish wish;
    private final long nowMicros;
    private final long limitMicros;
    private final Answers answers;
    private final List<String> notes = new ArrayList<>();
    private @Nullable PendingWal pendingWal;

    private RestorePointResolver(BackupHistory history, Wish wish, long nowMicros) {
        this.history = history;
        this.wish = wish;
        this.nowMicros = nowMicros;
        this.limitMicros =
                wish.aim() == Aim.NEWEST ? Long.MAX_VALUE : Objects.requireNonNullElse(wish.micros(), Long.MAX_VALUE);
        this.answers = new Answers(wish);
    }

    /** @param nowMicros tells which backups are dated in the future */
    public static Resolution resolve(BackupHistory history, Wish wish, long nowMicros) {
        RestorePointResolver resolver = new RestorePointResolver(history, wish, nowMicros);
        return switch (resolver.requireClean(resolver.find())) {
            case Outcome.Found(StoredBackup backup, Optional<Instant> until) ->
                new Resolution(
                        backup.id(), until.map(Moment::at).orElse(null), null, resolver.notes, resolver.pendingWal);
            case Outcome.Refused refused ->
                new Resolution(
                        null,
                        null,
                        refused.refusal(),
                        resolver.notes,
                        // Later WAL neither is cleaner, nor replaces a base backup.
                        refused.refusal().reason() == Reason.GAP ? resolver.pendingWal : null);
        };
    }

    private Outcome find() {
        return switch (wish.aim()) {
            case BACKUP -> withWalHint(lastBackup(wish.source()));
            case WHOLE_BACKUP -> lastBackup(wish.source());
            case STATE ->
                database().filter(named -> !Continuous.hasStates(named)).isPresent()
                        ? withWalHint(lastBackup(wish.source()))
                        : lastState();
            case NEWEST -> server().map(this::newestState).orElseGet(this::lastState);
            case STATE_AT, STATE_FROM -> server().map(this::stateAt).orElseGet(this::lastState);
            case MOMENT ->
                database()
                        .map(database -> explainUnconfirmed(database, atMoment(database)))
                        .orElseGet(answers::noDatabase);
        };
    }

    private Outcome explainUnconfirmed(String database, Outcome outcome) {
        if (outcome instanceof Outcome.Found found
                && found.backup()
                        .facts()
                        .unconfirmed()
                        .contains(found.backup().facts().isContinuous() ? WalSource.of(database) : database)) {
            notes.add("Its machine was in service at the wanted moment, and no later log is replayed.");
        }
        return outcome;
    }

    /** The named source that the wish means, which may be its client's only source. WAL counts as its server. */
    private Optional<String> database() {
        Optional<String> path = wish.source().isEmpty()
                ? choose(query(""), "").backup().map(one -> one.facts().dataPiece())
                : Optional.of(wish.source());
        return path.flatMap(text -> Source.at(BackupQuery.pathOf(text).replaceFirst("/+$", "")))
                .map(WalSource::baseOf);
    }

    private Optional<String> server() {
        return database().filter(WalSource::isBase);
    }

    private BackupQuery query(String source) {
        BackupQuery query = BackupQuery.at(nowMicros).containing(source);
        return wish.aim() == Aim.WHOLE_BACKUP ? query.whole() : query;
    }

    private BackupQuery.Choice<StoredBackup> choose(BackupQuery query, String source) {
        Stream<StoredBackup> backups = history.backups();
        return query.choose(
                WalSource.isWal(source) ? backups.sorted(StoredBackup.NEWEST_FIRST) : backups, StoredBackup::facts);
    }

    private Outcome lastBackup(String source) {
        return chooseAndExplain(source).map(Outcome::whole).orElseGet(answers::noBackup);
    }

    /** The later of the last backup and the last continuous moment, for any source but a PostgreSQL server. */
    private Outcome lastState() {
        Optional<StoredBackup> scheduled = chooseAndExplain(wish.source());
        Outcome plain = scheduled.map(Outcome::whole).orElseGet(answers::noBackup);
        String source = database()
                .or(() -> Optional.of(wish.source()).filter(path -> !path.isEmpty()))
                .or(() -> scheduled
                        .map(one -> one.facts().sources())
                        .filter(all -> all.size() == 1)
                        .map(List::getFirst))
                .orElse("/");
        // The files of a dump are only in a scheduled backup.
        if (!Continuous.isPossible(source) || Source.isInFolder(source)) {
            return plain;
        }
        ContinuousPoints points = new ContinuousPoints(history, source, wish.unclean() == Unclean.SKIP, nowMicros);
        Optional<ContinuousPoints.Point> last = points.lastUpTo(limitMicros, scheduled);
        if (wish.aim() == Aim.STATE_FROM) {
            Optional<ContinuousPoints.Point> before = last;
            last = last.flatMap(point -> points.firstFrom(Micros.toInstant(limitMicros), point))
                    .or(() -> before);
        }
        // After a suspect state, a running job has none that is clean.
        boolean endsAtMark = wish.unclean() == Unclean.SKIP
                && last.filter(point -> !point.backup().facts().isClean()).isPresent();
        if (!endsAtMark && !points.reachesBeyond(limitMicros)) {
            Shipping shipping = history.shipping(source);
            notePending(
                    shipping,
                    Micros.toInstant(limitMicros),
                    Continuous.hasStates(source) ? Duration.ZERO : MAX_WAL_BACKLOG);
            shipping.problem()
                    .ifPresent(problem -> notes.add(
                            "Continuous protection has stopped, so the source may have later changes: " + problem));
        }
        if (last.isEmpty()) {
            scheduled.ifPresent(backup -> noteFollowedParts(source, backup));
        }
        return last.map(ContinuousPoints.Point::toOutcome).orElse(plain);
    }

    /** A restore has one backup, and each continuous source has backups of its own. */
    private void noteFollowedParts(String folder, StoredBackup backup) {
        backup.facts().sources().stream()
                .filter(part -> !part.equals(folder)
                        && !Source.isNamed(folder)
                        && ClientResource.isIn(Source.path(part), folder))
                .filter(part -> !history.shipping(part).jobs().isEmpty()
                        || new ContinuousPoints(history, part, false, nowMicros)
                                .lastUpTo(limitMicros, Optional.of(backup))
                                .isPresent())
                .forEach(
                        part -> notes.add("%s has continuous backups. For its later changes, restore %s:%1$s by itself."
                                .formatted(part, wish.client())));
    }

    /** The last backup up to the wish's time. Notes which newer ones it passes over. */
    private Optional<StoredBackup> chooseAndExplain(String source) {
        boolean cleanOnly = wish.unclean() == Unclean.SKIP;
        BackupQuery query = (cleanOnly ? query(source).clean() : query(source)).until(limitMicros);
        BackupQuery.Choice<StoredBackup> choice = choose(query, source);
        if (cleanOnly && choice.backup().filter(one -> !one.facts().isChecked()).isPresent()) {
            notes.add("That backup is " + BackupLabel.NOT_CHECKED.explained() + ".");
        }
        choice.skipped().forEach((why, newer) -> notes.add(answers.skipped(newer, why)));
        Set<String> folders = new HashSet<>();
        choice.backup()
                .ifPresent(chosen -> history.backups()
                        .takeWhile(other -> other.micros() > chosen.micros())
                        .filter(other -> query.allowsForPart(other.facts())
                                && folders.add(other.facts().dataPiece()))
                        .forEach(newer -> notes.add(answers.skipped(newer, BackupQuery.Objection.PARTIAL))));
        return choice.backup();
    }

    /** Tells whoever restores a base backup by its time that the moment itself is stored too. */
    private Outcome withWalHint(Outcome outcome) {
        if (wish.micros() != null
                && wish.unclean() == Unclean.REFUSE
                && outcome instanceof Outcome.Found found
                && !found.backup().facts().isContinuous()) {
            server().map(server -> new ShippedWal(history, answers, server, nowMicros))
                    .filter(wal -> !wal.endsBefore(found.backup()))
                    .ifPresent(_ -> notes.add(
                            "The WAL after that backup is not replayed. For the moment itself, use --until."));
            database()
                    .filter(named -> !WalSource.isBase(named)
                            && !Continuous.hasStates(named)
                            && new ContinuousPoints(history, named, false, nowMicros).isFollowedAfter(found.backup()))
                    .ifPresent(_ -> notes.add(
                            "The log after that backup is not replayed. For the moment itself, use --until."));
        }
        return outcome;
    }

    private Outcome newestState(String server) {
        ShippedWal wal = new ShippedWal(history, answers, server, nowMicros);
        Optional<StoredBackup> base = chooseAndExplain(server);
        boolean cleanOnly = wish.unclean() == Unclean.SKIP;
        if (cleanOnly && base.filter(wal::mayHaveDamageAfter).isPresent()) {
            notes.add(
                    "The WAL after that backup is not replayed, since it leads to the damage. For a moment before that, use --until.");
            return Outcome.whole(base.orElseThrow());
        }
        Shipping shipping = history.shipping(server);
        notePendingWal(shipping, Instant.MAX);
        shipping.problem()
                .ifPresent(problem ->
                        notes.add("No WAL is being shipped, so the server may have later commits: " + problem));
        return wal.newest(base, cleanOnly).orElseGet(answers::noBackup);
    }

    /** A server whose WAL was not shipped around that time has only its backups, like any other source. */
    private Outcome stateAt(String server) {
        ShippedWal wal = new ShippedWal(history, answers, server, nowMicros);
        Instant moment = Micros.toInstant(limitMicros);
        if (wish.unclean() == Unclean.SKIP
                && choose(query(server).clean().until(limitMicros), server)
                        .backup()
                        .filter(wal::mayHaveDamageAfter)
                        .isPresent()) {
            return lastBackup(server);
        }
        boolean hasOnlyBackups = !wal.beginsBefore(moment)
                || choose(query(server).until(limitMicros), server)
                        .backup()
                        .filter(wal::endsBefore)
                        .isPresent();
        if (!hasOnlyBackups) {
            return atMoment(server);
        }
        if (!wal.isLaterThan(moment)) {
            notePendingWal(history.shipping(server), moment);
        }
        return lastBackup(server);
    }

    private Outcome atMoment(String database) {
        Instant moment = Micros.toInstant(limitMicros);
        Optional<Service> service = history.serviceAt(database, limitMicros).or(() -> inferService(database));
        if (service.isEmpty()) {
            return answers.unknownMachine(database, moment);
        }
        if (Moment.isToCome(limitMicros, nowMicros)) {
            return answers.toCome(moment);
        }
        KeptLogs kept = new KeptLogs(history, answers, database);
        if (!WalSource.isBase(database)) {
            ContinuousPoints points = new ContinuousPoints(history, database, false, nowMicros);
            if (Continuous.hasStates(database)) {
                return answers.noDatabase();
            }
            return points.covering(moment, service.get()).orElseGet(() -> {
                if (!points.reachesBeyond(limitMicros)) {
                    notePendingWal(history.shipping(database), moment);
                }
                return kept.find(
                        moment,
                        service.get(),
                        points.gapAround(moment, service.get()).map(gap -> answers.logGap(database, gap)));
            });
        }
        ShippedWal wal = new ShippedWal(history, answers, database, nowMicros);
        return wal.covering(moment, service.get()).orElseGet(() -> {
            if (!wal.isLaterThan(moment)) {
                notePendingWal(history.shipping(database), moment);
            }
            return kept.find(moment, service.get(), wal.gapAround(moment, service.get()));
        });
    }

    /** Reads the machine in service from the confirmed backups around the moment; empty if the machine changes there. */
    private Optional<Service> inferService(String database) {
        BackupQuery dumps = query(database);
        BackupQuery wal = query(WalSource.of(database)).continuous();
        List<StoredBackup> confirmed = history.backups()
                .filter(one -> dumps.allows(one.facts()) || wal.allows(one.facts()))
                .filter(one -> one.facts().fields().containsKey(BackupFacts.MACHINE))
                .toList();
        List<StoredBackup> before =
                confirmed.stream().filter(one -> one.micros() < limitMicros).toList();
        Optional<StoredBackup> last = before.stream().findFirst();
        Optional<StoredBackup> next = confirmed.reversed().stream()
                .filter(one -> one.micros() >= limitMicros)
                .findFirst()
                .filter(_ -> last.filter(one -> Micros.of(one.walEnd()) >= limitMicros)
                        .isEmpty());
        List<Site> machines = Stream.concat(last.stream(), next.stream())
                .flatMap(one -> one.facts().machine().stream())
                .distinct()
                .toList();
        if (machines.size() > 1) {
            return Optional.empty();
        }
        Service any = new Service(machines.isEmpty() ? Site.LOCAL : machines.getFirst(), 0);
        List<StoredBackup> run = before.stream().takeWhile(any::hasMade).toList();
        return Optional.of(
                run.size() == before.size()
                        ? any
                        : new Service(any.machine(), run.getLast().micros()));
    }

    private void notePendingWal(Shipping shipping, Instant moment) {
        notePending(shipping, moment, MAX_WAL_BACKLOG);
    }

    private void notePending(Shipping shipping, Instant moment, Duration backlog) {
        List<UUID> jobs = shipping.jobs().stream()
                .filter(job ->
                        !Micros.toInstant(job.startedMicros()).minus(backlog).isAfter(moment))
                .map(Shipper::job)
                .toList();
        pendingWal = jobs.isEmpty() && !shipping.isListing() ? null : new PendingWal(jobs, shipping.isListing());
    }

    /**
     * Refuses a suspect or bad state. A WAL backup has the label of its job's start, so the last base backup before the wanted
     * state counts too.
     */
    private Outcome requireClean(Outcome outcome) {
        if (wish.unclean() == Unclean.TAKE || !(outcome instanceof Outcome.Found found)) {
            return outcome;
        }
        StoredBackup backup = found.backup();
        if (backup.facts().hasStates()) {
            return backup.facts().isCleanAt(found.until()) ? outcome : answers.notClean(backup, lastClean());
        }
        String source =
                backup.facts().isContinuous() ? WalSource.baseOf(backup.facts().dataPiece()) : wish.source();
        long stateMicros = found.until().map(Micros::of).orElse(Micros.of(backup.walEnd()));
        Optional<StoredBackup> base = backup.facts().isContinuous()
                ? choose(query(source).until(stateMicros), source).backup()
                : Optional.empty();
        return Stream.concat(base.stream(), Stream.of(backup))
                .filter(one -> !one.facts().isClean())
                .findFirst()
                .map(unclean -> answers.notClean(unclean, lastClean()))
                .orElse(outcome);
    }

    /** What the same wish gives if it skips what is not clean; for a moment, the last clean backup before it. */
    private Optional<Outcome.Found> lastClean() {
        Aim aim = List.of(Aim.MOMENT, Aim.STATE_AT, Aim.STATE_FROM).contains(wish.aim()) ? Aim.STATE : wish.aim();
        Wish clean = new Wish(wish.client(), wish.source(), aim, wish.micros(), Unclean.SKIP, null);
        return new RestorePointResolver(history, clean, nowMicros).find() instanceof Outcome.Found found
                ? Optional.of(found)
                : Optional.empty();
    }
}
