package io.holdfast.node.cli.selection;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Finds the shipped WAL that covers a point in time. The WAL of a running job becomes a backup only when the job ends. */
final class WalBackupSelector {
    /** Backups of one job share their time; see {@link WalSource#BY_EXTENT}. */
    static final Comparator<PieceView> NEWEST_FIRST =
            Comparator.comparingLong((PieceView piece) -> piece.backupTime().micros())
                    .thenComparingLong(PieceView::sizeBytes)
                    .thenComparing(piece -> WalSource.coveredUntil(piece.optional()))
                    .reversed();

    /** Must exceed the 25 s that a cancelled job takes to end if its agent is gone. */
    private static final Duration JOB_END_TIMEOUT = Duration.ofSeconds(90);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    private final ClusterClient cluster;
    private final UUID client;
    private final String source;
    private final boolean dryRun;

    /** @param base the base backup's source, such as {@code pgbase://main} */
    WalBackupSelector(ClusterClient cluster, UUID client, String base, boolean dryRun) {
        this.dryRun = dryRun;
        this.cluster = cluster;
        this.client = client;
        this.source = WalSource.of(base);
    }

    static Optional<WalSource.Coverage> coverage(BackupSelection backup) {
        return WalSource.Coverage.parse(
                backup.piece().optional().getOrDefault(WalSource.COVERS, ""));
    }

    /** @param moment the time to cover; empty for the newest WAL */
    Optional<BackupSelection> find(Optional<Instant> moment) throws InterruptedException {
        Optional<BackupSelection> found = moment.flatMap(this::findCovering);
        // A running job only adds later WAL, so do not end it for an earlier gap.
        if (found.isPresent()
                || moment.flatMap(at ->
                                newest().flatMap(WalBackupSelector::coverage)
                                        .map(WalSource.Coverage::from)
                                        .filter(at::isBefore))
                        .isPresent()) {
            return found;
        }
        finishJobs(moment);
        return moment.isPresent() ? findCovering(moment.get()) : newest();
    }

    Optional<BackupSelection> newest() {
        return walInServiceAt(Instant.MAX).stream().findFirst();
    }

    /**
     * Returns the WAL of the machine that made the last confirmed backup before a time. Its predecessor may have kept shipping
     * after the takeover, as at a site that was cut off.
     */
    private List<BackupSelection> walInServiceAt(Instant moment) {
        List<BackupSelection> all = walBackups();
        Optional<Site> machine =
                Stream.concat(
                                all.stream(),
                                BackupSelection.eligibleBackups(
                                        cluster, client, WalSource.baseOf(source))
                                        .stream())
                        .map(BackupSelection::piece)
                        .filter(backup ->
                                instant(backup.backupTime()).isBefore(moment)
                                        && !backup.lacks().contains(WalSource.baseOf(source)))
                        .min(NEWEST_FIRST)
                        .filter(backup -> backup.optional().containsKey(BackupFacts.MACHINE))
                        .flatMap(backup -> backup.facts().machine());
        return all.stream()
                .filter(wal -> machine.isEmpty() || wal.piece().facts().machine().equals(machine))
                .toList();
    }

    /** Describes the gap in the listed WAL around a time; empty if there is no WAL. */
    Optional<String> describeGap(Instant moment) {
        List<WalSource.Coverage> spans =
                walBackups().stream().flatMap(backup -> coverage(backup).stream()).toList();
        Optional<String> ends =
                spans.stream()
                        .map(WalSource.Coverage::until)
                        .filter(moment::isAfter)
                        .max(Instant::compareTo)
                        .map(Moment::at)
                        .map(CliFormat::time);
        Optional<String> begins =
                spans.stream()
                        .map(WalSource.Coverage::from)
                        .filter(moment::isBefore)
                        .min(Instant::compareTo)
                        .map(Moment::at)
                        .map(CliFormat::time);
        return ends.map(end ->
                        begins.map(next -> "has a gap between " + end + " and " + next)
                                .orElse("ends at " + end))
                .or(() -> begins.map(first -> "restores nothing before " + first))
                .map(what -> "The stored WAL of " + WalSource.baseOf(source) + " " + what);
    }

    /** The later of the newest WAL and the newest base backup. WAL is later if it passes through the end of that backup. */
    BackupSelection laterOf(BackupSelection wal, BackupSelection base) {
        DumpNotes baseNotes = DumpNotes.of(cluster, base);
        List<String> passed = DumpNotes.of(cluster, wal).backupEnds();
        Instant walEnd = WalSource.coveredUntil(wal.piece().optional());
        if (baseNotes.backupEnds().isEmpty() || passed.isEmpty()) {
            // Release 0.3 did not record backup ends, so compare the times.
            Moment began = base.piece().backupTime();
            return wal.piece().backupTime().micros() >= began.micros()
                            || !walEnd.isBefore(instant(began))
                    ? wal
                    : base;
        }
        Instant baseEnd = baseNotes.takenAt().orElse(Instant.MIN);
        // The WAL's own base backup may be a newer one that is not chosen, because it has shrunk or
        // expired.
        if (passed.containsAll(baseNotes.backupEnds())
                || coverage(wal).filter(span -> span.from().isAfter(baseEnd)).isPresent()) {
            return wal;
        }
        List<BackupSelection> afterBase =
                walInServiceAt(Instant.MAX).stream()
                        .filter(one ->
                                !WalSource.coveredUntil(one.piece().optional()).isBefore(baseEnd))
                        .toList();
        if (afterBase.isEmpty()) {
            return base;
        }
        BackupSelection other =
                afterBase.stream()
                        .filter(one ->
                                DumpNotes.of(cluster, one)
                                        .backupEnds()
                                        .containsAll(baseNotes.backupEnds()))
                        .findFirst()
                        .orElse(base);
        throw divergedHistoryError(wal, other);
    }

    private CliException divergedHistoryError(BackupSelection one, BackupSelection other) {
        return CliException.failed(
                "%s has two histories, as when a client and its stand-in have both run it; nothing was restored. One is in %s. The other is in %s."
                        .formatted(WalSource.baseOf(source), describe(one), describe(other)),
                "Give the id of the right one in place of the client and its source.");
    }

    private static String describe(BackupSelection backup) {
        PieceView piece = backup.piece();
        return "backup %s, made while site %s was active, %s"
                .formatted(
                        piece.piece(),
                        piece.optional().getOrDefault("epoch", "?").replaceFirst("^\\d+\\.", ""),
                        coverage(backup)
                                .map(span ->
                                        "with WAL from "
                                                + CliFormat.time(Moment.at(span.from()))
                                                + " to "
                                                + CliFormat.time(Moment.at(span.until())))
                                .orElse("a base backup of " + CliFormat.time(piece.backupTime())));
    }

    /** Returns the status of WAL shipping; empty if it is turned off. */
    Optional<ClientView.Wal> shippingStatus() {
        return cluster.read(api -> api.clients()).stream()
                .filter(view -> view.id().equals(client))
                .flatMap(view -> Stream.ofNullable(view.wal()).flatMap(List::stream))
                .filter(wal -> WalSource.of(wal.source()).equals(source))
                .findFirst();
    }

    private List<BackupSelection> walBackups() {
        return BackupSelection.eligibleBackups(cluster, client, source);
    }

    /**
     * Returns the newest WAL that covers a time. Fails if other WAL for that time, or the last base backup before it, has a
     * different history.
     */
    private Optional<BackupSelection> findCovering(Instant moment) {
        SequencedMap<Instant, BackupSelection> byBaseEnd = new LinkedHashMap<>();
        walInServiceAt(moment)
                .forEach(backup ->
                        coverage(backup)
                                .filter(span -> span.has(moment))
                                .ifPresent(span -> byBaseEnd.putIfAbsent(span.from(), backup)));
        if (byBaseEnd.isEmpty()) {
            return Optional.empty();
        }
        Map.Entry<Instant, BackupSelection> chosen = byBaseEnd.pollFirstEntry();
        List<BackupSelection> others = new ArrayList<>(byBaseEnd.values());
        BackupSelection.eligibleBackups(cluster, client, WalSource.baseOf(source)).stream()
                .filter(base -> instant(base.piece().backupTime()).isBefore(moment))
                .limit(1)
                .filter(base ->
                        DumpNotes.of(cluster, base)
                                .takenAt()
                                .filter(end -> end.isAfter(chosen.getKey()) && !end.isAfter(moment))
                                .isPresent())
                .forEach(others::add);
        for (BackupSelection other : others) {
            if (DumpNotes.of(cluster, other)
                    .hasDivergedFrom(DumpNotes.of(cluster, chosen.getValue()))) {
                throw divergedHistoryError(chosen.getValue(), other);
            }
        }
        return Optional.of(chosen.getValue());
    }

    private void finishJobs(Optional<Instant> moment) throws InterruptedException {
        List<JobView> jobs =
                cluster
                        .read(api -> api.jobs(new Requests.JobFilter(client.toString(), null, 200)))
                        .stream()
                        .filter(this::shipsSource)
                        .toList();
        // Both of the client's machines may be shipping.
        List<JobView> open =
                jobs.stream().filter(job -> job.state() == JobView.State.OPEN).toList();
        for (JobView job : open.isEmpty() ? jobs.stream().limit(1).toList() : open) {
            finishJob(job, moment);
        }
    }

    private void finishJob(JobView job, Optional<Instant> moment) throws InterruptedException {
        // Ending the job pauses WAL shipping, so skip that for a time long before the job began.
        Instant oldest = instant(job.started()).minus(Duration.ofHours(1));
        if (job.state() == JobView.State.OPEN && moment.filter(oldest::isAfter).isEmpty()) {
            if (dryRun) {
                String real =
                        "A real restore first ends job %s, to get the WAL that it has stored."
                                .formatted(job.id());
                if (moment.isPresent() || newest().isEmpty()) {
                    throw CliException.failed(
                            "No listed backup has that moment yet, so it cannot be previewed.",
                            real);
                }
                cluster.note(real);
                return;
            }
            cluster.note("Ending job " + job.id() + ", to restore the WAL that it has stored.");
            var _ = cluster.write(api -> api.cancelJob(job.id()));
            awaitEnd(job);
        }
        awaitListed();
    }

    private void awaitEnd(JobView job) throws InterruptedException {
        long began = System.nanoTime();
        JobView now = job;
        while (now.state() == JobView.State.OPEN) {
            if (System.nanoTime() - began > JOB_END_TIMEOUT.toNanos()) {
                throw CliException.failed(
                        "Job " + job.id() + " has not ended; nothing was restored.",
                        "See why, then repeat this: holdfast jobs " + job.id());
            }
            Thread.sleep(POLL_INTERVAL);
            now = cluster.read(api -> api.job(job.id()));
        }
    }

    private void awaitListed() throws InterruptedException {
        long began = System.nanoTime();
        Optional<Boolean> listing = shippingStatus().map(ClientView.Wal::listing);
        while (listing.orElse(false)) {
            if (System.nanoTime() - began > JOB_END_TIMEOUT.toNanos()) {
                throw CliException.failed(
                        "The WAL of an interrupted job is not listed yet; nothing was restored.",
                        "See whether the storage answers: holdfast status. To do without that WAL, name a backup by its id.");
            }
            Thread.sleep(POLL_INTERVAL);
            listing = shippingStatus().map(ClientView.Wal::listing);
        }
    }

    private boolean shipsSource(JobView job) {
        return job.jobKind() == JobKind.LOG
                && Source.place(Identifier.parse(job.identifiers().getFirst().input().logical()))
                        .equals(source);
    }

    private static Instant instant(Moment moment) {
        return Instant.ofEpochMilli(moment.micros() / 1000);
    }
}
