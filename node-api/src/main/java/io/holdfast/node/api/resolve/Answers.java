package io.holdfast.node.api.resolve;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RestorePointApi.Reason;
import io.holdfast.node.api.RestorePointApi.Refusal;
import io.holdfast.node.api.RestorePointApi.Unclean;
import io.holdfast.node.api.RestorePointApi.Wish;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;

/** Words the resolver's notes and refusals, with times in the asker's zone. */
final class Answers {
    private final Wish wish;
    private final DateTimeFormatter timeFormat;

    Answers(Wish wish) {
        this.wish = wish;
        String zone = wish.zone();
        try {
            this.timeFormat = DateTimeFormatter.ofPattern(
                            zone == null ? "uuuu-MM-dd'T'HH:mm:ss'Z'" : "uuuu-MM-dd HH:mm:ss", Locale.ROOT)
                    .withZone(zone == null ? ZoneOffset.UTC : ZoneId.of(zone));
        } catch (DateTimeException e) {
            throw ApiException.usage("Not a time zone: '" + zone + "'", "Write it as Europe/Paris");
        }
    }

    String time(Instant instant) {
        return timeFormat.format(instant);
    }

    private String time(StoredBackup backup) {
        return time(backup.facts().hasStates() ? backup.walEnd() : Micros.toInstant(backup.micros()));
    }

    String skipped(StoredBackup backup, BackupQuery.Objection why) {
        return "The newer backup of %s, id %s, is skipped: %s. To restore from it, name its id."
                .formatted(
                        time(backup),
                        backup.id(),
                        switch (why) {
                            case NOT_CHECKED -> "it was not checked for ransomware";
                            case FUTURE -> "it is dated in the future";
                            case INCOMPLETE -> "it is incomplete";
                            case PARTIAL ->
                                "it is only of "
                                        + String.join(", ", backup.facts().sources());
                            case NOT_CLEAN -> "it is " + backup.facts().label().word();
                            case UNCONFIRMED ->
                                "it is unconfirmed, since its machine (%s) was not in service"
                                        .formatted(backup.facts().machineName());
                            case ENDING -> "it was expired manually";
                        });
    }

    Outcome noBackup() {
        Long micros = wish.micros();
        return refuse(
                Reason.NO_BACKUP,
                "Client %s has no %s%s%s"
                        .formatted(
                                wish.client(),
                                wish.unclean() == Unclean.SKIP ? "clean backup" : "backup",
                                wish.source().isEmpty() ? "" : " of " + wish.source(),
                                micros == null
                                        ? ""
                                        : " until " + time(Moment.of(micros).toInstant())),
                seeBackups());
    }

    private String seeBackups() {
        return "See: holdfast backups --client " + wish.client();
    }

    Outcome noDatabase() {
        return refuse(
                Reason.NO_DATABASE,
                "--until replays database logs, but %s is not a database"
                        .formatted(wish.client() + (wish.source().isEmpty() ? "" : ":" + wish.source())),
                "Name one, as db1:mariadb://shop, or choose a backup with --at");
    }

    Outcome notClean(StoredBackup unclean, Optional<Outcome.Found> lastClean) {
        return new Outcome.Refused(new Refusal(
                Reason.NOT_CLEAN,
                "The backup of %s, id %s, is %s. %s"
                        .formatted(
                                time(unclean),
                                unclean.id(),
                                unclean.facts().label().explained(),
                                lastClean
                                        .map(clean -> "The last clean one is of %s, id %s"
                                                .formatted(
                                                        clean.until()
                                                                .map(this::time)
                                                                .orElseGet(() -> time(clean.backup())),
                                                        clean.backup().id()))
                                        .orElse("There is no clean one")),
                (lastClean.isPresent() ? "Take that with --last-clean. " : "")
                        + "To take the %s one all the same, name its id"
                                .formatted(unclean.facts().label().word()),
                lastClean.map(clean -> clean.backup().id()).orElse(null)));
    }

    Outcome twoHistories(String source, StoredBackup one, StoredBackup other) {
        return refuse(
                Reason.TWO_HISTORIES,
                "%s has two histories, as when a client and its stand-in have both run it. One is in %s. The other is in %s"
                        .formatted(source, describe(one), describe(other)),
                "Restore the right one by its id, in place of the client and its source");
    }

    private String describe(StoredBackup backup) {
        return "backup %s, made while site %s was active, %s"
                .formatted(
                        backup.id(),
                        backup.facts().fields().getOrDefault("epoch", "?").replaceFirst("^\\d+\\.", ""),
                        backup.coverage()
                                .map(span -> "with WAL from %s to %s".formatted(time(span.from()), time(span.until())))
                                .orElse("a base backup of " + time(backup)));
    }

    Outcome unknownMachine(String source, Instant moment) {
        return refuse(
                Reason.TWO_HISTORIES,
                "The other machine took over %s around %s, and the backups do not show which one was in service then"
                        .formatted(source, time(moment)),
                "Restore a backup of the right machine by its id. " + seeBackups());
    }

    Outcome walGap(String source, String gap) {
        return refuse(
                Reason.GAP,
                "The stored WAL of " + source + " " + gap,
                "Choose a moment that it has, or name none for the newest state");
    }

    Outcome logGap(String database, Coverage gap) {
        return refuse(
                Reason.GAP,
                "The stored log of %s has a gap between %s and %s"
                        .formatted(database, time(gap.from()), time(gap.until())),
                "Choose a moment that it has, or name none for the newest state");
    }

    Outcome toCome(Instant moment) {
        return refuse(
                Reason.GAP,
                time(moment) + " is in the future",
                "Check the date and the time zone. For the newest data, name no time");
    }

    Outcome tooEarly(String source, Instant moment, Instant earliest) {
        return refuse(
                Reason.GAP,
                "No log of %s has %s. The earliest possible moment is %s"
                        .formatted(source, time(moment), time(earliest)),
                "Choose a later moment, or a backup with --at");
    }

    Outcome noLogs(String source, Instant moment) {
        String remedy = switch (SourceKind.of(Source.parse(source).method()).orElse(SourceKind.FILES)) {
            case MARIADB ->
                ". For later moments, set log_bin and binlog_format = ROW in [mysqld], restart the server, and back up. The log of a backup names what it lacks";
            case MYSQL -> ". For later moments: holdfast client set %s --continuous".formatted(wish.client());
            default -> "";
        };
        return refuse(
                Reason.GAP,
                "%s was backed up without a log, so %s cannot be restored".formatted(source, time(moment)),
                "Choose a backup with --at" + remedy);
    }

    Outcome noLaterBackup(String source, Instant moment, Optional<String> machine) {
        return refuse(
                Reason.GAP,
                "No backup of %s%s is newer than %s, so none has the logs until then"
                        .formatted(
                                source,
                                machine.map(name -> " on " + name + ", which was in service,")
                                        .orElse(""),
                                time(moment)),
                "If its server still has them, back up now, and repeat this: holdfast backup %s. If the database was dropped, create an empty one first"
                        .formatted(wish.client()));
    }

    Outcome logsPredateService(String source, BackupHistory.Service service, StoredBackup first) {
        return refuse(
                Reason.GAP,
                "The logs of %s have a gap: %s entered service at %s, and its history is known only from its next backup, of %s"
                        .formatted(
                                source,
                                service.machineName(),
                                time(Micros.toInstant(service.sinceMicros())),
                                time(first)),
                "Choose a moment outside that time, or a backup with --at");
    }

    private static Outcome refuse(Reason reason, String message, String next) {
        return new Outcome.Refused(new Refusal(reason, message, next, null));
    }
}
