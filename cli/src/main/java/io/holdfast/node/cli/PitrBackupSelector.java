package io.holdfast.node.cli;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the database backup that covers a point in time. Each backup contains the previous dump and the logs since, so this is the
 * first one that ended after that time.
 */
final class PitrBackupSelector {
    /** The name by which a dump tells when it ended. */
    private static final Pattern TAKEN = Pattern.compile("(?:.*/)?taken=([0-9T:-]{19}Z)");

    private PitrBackupSelector() {}

    /**
     * @param text as for {@link BackupSelection}; a piece that is named by its id is taken as it is
     * @param until empty for the newest moment of shipped WAL
     */
    static BackupSelection find(
            ClusterClient cluster, String text, Optional<Instant> until, boolean dryRun)
            throws InterruptedException {
        BackupSelection newest = BackupSelection.find(cluster, text, null);
        Source source =
                newest.named()
                        .orElseThrow(() ->
                                new CliException(
                                        ExitCode.USAGE,
                                        "--until replays database logs, but "
                                                + text
                                                + " is not a database.",
                                        "Name one, as db1:mariadb://shop, or choose a backup with --at."));
        if (!newest.isNamedByClient(text)) {
            return newest;
        }
        Optional<WalBackupSelector> wal =
                Optional.of(source.toString())
                        .filter(WalSource::isBase)
                        .map(base ->
                                new WalBackupSelector(
                                        cluster, newest.piece().client(), base, dryRun));
        Optional<BackupSelection> shipped =
                wal.isEmpty() ? Optional.empty() : wal.get().find(until);
        if (until.isEmpty()) {
            BackupSelection latest = latest(shipped, newest);
            if (latest.equals(newest)) {
                cluster.note(
                        "No shipped WAL follows the newest backup, so that is restored alone.");
            }
            return latest;
        }
        if (shipped.isPresent()) {
            return shipped.get();
        }
        Instant moment = until.get();
        Optional<Instant> walEnd =
                wal.flatMap(WalBackupSelector::newest)
                        .flatMap(WalBackupSelector::coverage)
                        .map(WalSource.Coverage::until);
        if (walEnd.filter(moment::isAfter)
                .filter(at -> at.toEpochMilli() * 1000 > newest.piece().backupTime().micros())
                .isPresent()) {
            throw new CliException(
                    ExitCode.FAILED,
                    "The stored WAL of %s ends at %s; nothing was restored."
                            .formatted(source, CliFormat.time(Moment.at(walEnd.get()))),
                    "To restore all of it, give --until latest.");
        }
        wal.flatMap(WalBackupSelector::earliest)
                .filter(moment::isBefore)
                .ifPresent(first ->
                        cluster.note(
                                "The shipped WAL restores nothing before "
                                        + CliFormat.time(Moment.at(first))
                                        + "."));
        long micros = ChronoUnit.MICROS.between(Instant.EPOCH, moment);
        List<BackupSelection> all =
                BackupSelection.having(cluster, newest.piece().client(), source.toString());
        Optional<BackupSelection> running =
                all.stream()
                        .filter(c -> c.piece().backupTime().micros() < micros)
                        .findFirst()
                        .filter(c ->
                                taken(cluster, c).filter(end -> !end.isBefore(moment)).isPresent());
        List<BackupSelection> later =
                all.reversed().stream()
                        .filter(c -> c.piece().backupTime().micros() >= micros)
                        .toList();
        // A dump that has failed is in no backup; one that has shrunk is just what is looked for.
        return running.or(() ->
                        later.stream()
                                .filter(c ->
                                        !c.piece().lacks().contains(source.toString())
                                                || taken(cluster, c).isPresent())
                                .findFirst())
                .or(() -> later.stream().findFirst())
                .orElseThrow(() ->
                        new CliException(
                                ExitCode.FAILED,
                                "No backup of %s is newer than %s, so none has the logs until then."
                                        .formatted(source, CliFormat.time(Moment.of(micros))),
                                "If its server still has them, back up now, and repeat this: holdfast backup "
                                        + newest.piece().clientName()
                                        + ". If the database was dropped, create an empty one first."));
    }

    /** A base backup that began after the shipped WAL has ended is the later one. */
    private static BackupSelection latest(
            Optional<BackupSelection> shipped, BackupSelection newest) {
        long began = newest.piece().backupTime().micros();
        return shipped.filter(wal ->
                        WalBackupSelector.coverage(wal)
                                .filter(c -> c.until().toEpochMilli() * 1000 >= began)
                                .isPresent())
                .orElse(newest);
    }

    /** When its dump ended; empty when it has none, or its agent does not say. */
    private static Optional<Instant> taken(ClusterClient cluster, BackupSelection choice) {
        var listing =
                new Requests.Listing(choice.piece().piece(), choice.path(), false, null, null);
        try {
            return cluster.read(api -> api.ls(listing)).stream()
                    .map(entry -> TAKEN.matcher(entry.path()))
                    .filter(Matcher::matches)
                    .map(found ->
                            TimeOptions.parse(
                                    found.group(1), Instant.EPOCH, java.time.ZoneOffset.UTC))
                    .findFirst();
        } catch (ApiException | CliException e) {
            return Optional.empty(); // the agent that restores checks the moment, too
        }
    }
}
