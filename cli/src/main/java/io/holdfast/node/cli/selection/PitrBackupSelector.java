package io.holdfast.node.cli.selection;

import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Finds the database backup that covers a point in time. Each backup contains the previous dump and the logs since, so this is the
 * first one that ended after that time.
 */
public final class PitrBackupSelector {

    private PitrBackupSelector() {}

    /**
     * @param text as for {@link BackupSelection}; a backup given by id is used as is
     * @param until empty for the end of the shipped WAL
     */
    public static BackupSelection find(
            ClusterClient cluster, String text, Optional<Instant> until, boolean dryRun)
            throws InterruptedException {
        BackupSelection newest = BackupSelection.find(cluster, text, null);
        Source source =
                newest.namedSource()
                        .orElseThrow(() ->
                                CliException.usage(
                                        "--until replays database logs, but %s is not a database."
                                                .formatted(text),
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
        if (shipped.isPresent()) {
            newest.remarks().forEach(cluster::note);
        }
        if (until.isEmpty()) {
            BackupSelection latest =
                    shipped.map(found -> wal.orElseThrow().laterOf(found, newest)).orElse(newest);
            wal.flatMap(WalBackupSelector::shippingStatus)
                    .map(ClientView.Wal::problem)
                    .ifPresent(problem ->
                            cluster.note(
                                    "No WAL is being shipped, so the server may have later commits: "
                                            + problem));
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
        long micros = Micros.of(moment);
        List<BackupSelection> all =
                BackupSelection.eligibleBackups(
                        cluster, newest.piece().client(), source.toString());
        Optional<BackupSelection> running =
                all.stream()
                        .filter(c -> c.piece().backupTime().micros() < micros)
                        .findFirst()
                        .filter(c ->
                                DumpNotes.of(cluster, c)
                                        .takenAt()
                                        .filter(end -> !end.isBefore(moment))
                                        .isPresent());
        List<BackupSelection> later =
                all.reversed().stream()
                        .filter(c -> c.piece().backupTime().micros() >= micros)
                        .toList();
        // Skip failed dumps, but not shrunken ones: those may cover the very loss to be undone.
        Optional<BackupSelection> next =
                running.or(() ->
                                later.stream()
                                        .filter(c ->
                                                !c.piece().lacks().contains(source.toString())
                                                        || DumpNotes.of(cluster, c)
                                                                .takenAt()
                                                                .isPresent())
                                        .findFirst())
                        .or(() -> later.stream().findFirst());
        Optional<String> gap = wal.flatMap(selector -> selector.describeGap(moment));
        if (gap.isPresent() && next.filter(c -> DumpNotes.of(cluster, c).mayHaveLogs()).isEmpty()) {
            throw CliException.failed(
                    gap.get() + "; nothing was restored.",
                    "Choose a moment that it has, or give --until latest.");
        }
        return next.orElseThrow(() ->
                CliException.failed(
                        "No backup of %s is newer than %s, so none has the logs until then."
                                .formatted(source, CliFormat.time(Moment.of(micros))),
                        "If its server still has them, back up now, and repeat this: holdfast backup "
                                + newest.piece().clientName()
                                + ". If the database was dropped, create an empty one first."));
    }
}
