package io.holdfast.node.cli;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Finds the shipped WAL that covers a point in time. What a running job has stored becomes a backup when the job ends. */
final class WalBackupSelector {
    /** A job whose agent is gone ends 25 s after it was told to. */
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    /** For the leader to catalogue the last checkpoint of such a job. */
    private static final Duration ADOPTION = Duration.ofSeconds(10);

    private static final Duration POLL = Duration.ofMillis(300);

    private final ClusterClient cluster;
    private final UUID client;
    private final String source;
    private final boolean dryRun;

    /** @param base as {@code pgbase://main} */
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

    /** @param moment empty for the newest one */
    Optional<BackupSelection> find(Optional<Instant> moment) throws InterruptedException {
        Optional<BackupSelection> found = moment.flatMap(this::covering);
        if (found.isPresent()) {
            return found;
        }
        finishNewestJob(moment);
        return moment.isPresent() ? covering(moment.get()) : newest();
    }

    Optional<BackupSelection> newest() {
        return all().stream().findFirst();
    }

    /** The earliest moment of all listed backups. */
    Optional<Instant> earliest() {
        return all().stream()
                .flatMap(backup -> coverage(backup).stream())
                .map(WalSource.Coverage::from)
                .min(Instant::compareTo);
    }

    private List<BackupSelection> all() {
        return BackupSelection.having(cluster, client, source).stream()
                .filter(backup -> !backup.piece().ending())
                .toList();
    }

    private Optional<BackupSelection> covering(Instant moment) {
        return all().stream()
                .filter(backup -> coverage(backup).filter(c -> c.has(moment)).isPresent())
                .findFirst();
    }

    private void finishNewestJob(Optional<Instant> moment) throws InterruptedException {
        Optional<JobView> newest =
                cluster
                        .read(api -> api.jobs(new Requests.JobFilter(client.toString(), null, 200)))
                        .stream()
                        .filter(this::shipsSource)
                        .findFirst();
        if (newest.isEmpty()) {
            return;
        }
        JobView job = newest.get();
        // Ending it pauses the shipping, so that is not done for a moment long before it.
        Instant oldest = instant(job.started()).minus(Duration.ofHours(1));
        if (job.state() == JobView.State.OPEN && moment.filter(oldest::isAfter).isEmpty()) {
            if (dryRun) {
                String real =
                        "A real restore first ends job "
                                + job.id()
                                + ", to get the WAL that it has stored.";
                if (moment.isPresent() || newest().isEmpty()) {
                    throw new CliException(
                            ExitCode.FAILED,
                            "No listed backup has that moment yet, so it cannot be previewed.",
                            real);
                }
                cluster.note(real);
                return;
            }
            cluster.note("Ending job " + job.id() + ", to restore the WAL that it has stored.");
            var _ = cluster.write(api -> api.cancelJob(job.id()));
            awaitAdoption(awaitEnd(job));
        } else {
            awaitAdoption(job);
        }
    }

    private JobView awaitEnd(JobView job) throws InterruptedException {
        long began = System.nanoTime();
        JobView now = job;
        while (now.state() == JobView.State.OPEN) {
            if (System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new CliException(
                        ExitCode.FAILED,
                        "Job " + job.id() + " has not ended; nothing was restored.",
                        "See why, then repeat this: holdfast jobs " + job.id());
            }
            Thread.sleep(POLL);
            now = cluster.read(api -> api.job(job.id()));
        }
        return now;
    }

    private void awaitAdoption(JobView job) throws InterruptedException {
        long began = System.nanoTime();
        boolean mayFollow =
                job.ended() != null && instant(job.ended()).isAfter(Instant.now().minusSeconds(60));
        while (mayFollow
                && newest().filter(b -> b.piece().backupTime().micros() >= job.started().micros())
                        .isEmpty()
                && System.nanoTime() - began < ADOPTION.toNanos()) {
            Thread.sleep(POLL);
        }
    }

    private boolean shipsSource(JobView job) {
        return WalSource.LEVEL.equals(job.level())
                && Source.place(Identifier.parse(job.identifiers().getFirst().input().logical()))
                        .equals(source);
    }

    private static Instant instant(Moment moment) {
        return Instant.ofEpochMilli(moment.micros() / 1000);
    }
}
