package io.holdfast.node.health;

import static io.holdfast.node.health.HealthChecks.formatDuration;
import static io.holdfast.node.health.HealthChecks.formatTime;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.health.HealthChecks.Run;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.util.Optional;

/** The {@link HealthChecks} for one client's backups. Pure. */
final class ClientHealthChecks {
    /** Long enough for a client's machine to reboot. */
    private static final Duration AGENT_UNREACHABLE_GRACE = Duration.ofMinutes(2);

    private ClientHealthChecks() {}

    static Optional<Need> agentUnreachable(Fact.AgentSilent f, long nowMicros) {
        if (f.neverReached()) {
            return Optional.of(new Need(
                    "agent-silent",
                    "client " + f.client(),
                    "Client %s has no backup, and its agent at %s has not answered yet. Install and start it, or correct the address"
                            .formatted(f.client(), f.address()),
                    "holdfast client show " + f.client()));
        }
        if (nowMicros - f.sinceMicros() < Micros.of(AGENT_UNREACHABLE_GRACE)) {
            return Optional.empty();
        }
        return Optional.of(new Need(
                "agent-silent",
                "client " + f.client(),
                "The agent of client %s at %s has not answered since %s: its next backup will fail. Start it, or its machine"
                        .formatted(f.client(), f.address(), formatTime(f.sinceMicros())),
                "holdfast client show " + f.client()));
    }

    static Optional<Need> scheduledBackupMissing(Fact.Backup f) {
        boolean running = f.openMicros().filter(began -> began >= f.dueMicros()).isPresent();
        if (running || f.goodMicros() >= f.dueMicros()) {
            return Optional.empty();
        }
        Optional<String> before = f.openMicros()
                .map(began -> "was skipped: the one started at %s is still running".formatted(formatTime(began)));
        String outcome = f.run().map(Run::summary).or(() -> before).orElse("was missed");
        return Optional.of(new Need(
                f.run().isEmpty() ? "missed-backup" : "failed-backup",
                "client " + f.client(),
                "%s: the backup scheduled for %s %s"
                        .formatted(noGoodBackupMessage(f.client(), f.goodMicros()), formatTime(f.dueMicros()), outcome),
                f.openMicros().isPresent()
                        ? "holdfast jobs"
                        : f.run().map(run -> "holdfast jobs " + run.job()).orElse("holdfast backup " + f.client()),
                f.run().map(run -> run.reason().word()).orElse(null)));
    }

    static Fact roamingTooLong(ClientResource roaming, long goodMicros, boolean revoked) {
        String why = revoked
                ? "it is revoked. Enrol it again, or retire it"
                : "it roams, and its limit of "
                        + TimeSpan.of(roaming.awayLimit())
                        + " has passed. Connect it to the network, or raise --away-limit";
        return Fact.stated(
                "missed-backup",
                "client " + roaming.name(),
                noGoodBackupMessage(roaming.name(), goodMicros) + ": " + why,
                (revoked ? "holdfast client enrol " : "holdfast client show ") + roaming.name());
    }

    /** A client with backups dated in the future, and the time of the newest. */
    static Fact futureBackup(String client, long beganMicros) {
        return Fact.stated(
                "future-backup",
                "client " + client,
                "Client %s has a backup dated %s, in the future: a clock was wrong. It does not count as recent; expire it once there is another"
                        .formatted(client, formatTime(beganMicros)),
                "holdfast backups --client " + client);
    }

    static Need suspended(Fact.Suspended f) {
        return new Need(
                "suspended",
                "client " + f.client(),
                noGoodBackupMessage(f.client(), f.goodMicros())
                        + ", and gets none while site "
                        + f.active().word()
                        + " is active: it has no stand-in, and DR does not use its own agent. Start that, give it a stand-in (--dr-address), or fail back",
                "holdfast switchover --to " + f.active().peer().word());
    }

    static Need failedBackup(Fact.NotGood f) {
        return new Need(
                "failed-backup",
                "client " + f.client(),
                "%s: the backup of %s %s"
                        .formatted(
                                noGoodBackupMessage(f.client(), f.goodMicros()),
                                formatTime(f.beganMicros()),
                                f.run().summary()),
                "holdfast jobs " + f.run().job(),
                f.run().reason().word());
    }

    /** A client whose newest backup is good, except for {@code count} files and folders that its agent could not read. */
    static Fact unreadableFiles(String client, long count, long beganMicros, String job) {
        return Fact.stated(
                "incomplete-backup",
                "client " + client,
                "The backup of client %s of %s lacks %s that its agent could not read, or found in use by a database. Its job says which, and what to do"
                        .formatted(
                                client,
                                formatTime(beganMicros),
                                Counts.of(count, "file or folder", "files or folders")),
                "holdfast jobs " + job);
    }

    static Need backupWithWarnings(String client, Run run) {
        return new Need(
                "warned-backup",
                "client " + client,
                "The newest backup of client " + client + " is " + run.summary(),
                "holdfast jobs " + run.job());
    }

    static Need rpoMissed(Fact.Rpo f) {
        String tooSlowNote = f.tooSlow()
                ? ". Its backups take %s, so the RPO cannot be met: raise it, or back up less"
                        .formatted(formatDuration(Micros.of(f.backupDuration())))
                : "";
        return new Need(
                "rpo",
                "client " + f.client(),
                "Client %s would lose %s of changes; the policy of group %s allows %s%s"
                        .formatted(
                                f.client(),
                                formatDuration(f.exposureMicros()),
                                f.group(),
                                TimeSpan.of(f.target()),
                                tooSlowNote),
                "holdfast jobs --client " + f.client());
    }

    /**
     * A client whose estimated restore time exceeds its RTO.
     *
     * @param atMicros when the restore began on which the estimate is based
     */
    static Fact rtoMissed(String client, String group, Duration target, Duration restoreDuration, long atMicros) {
        return Fact.stated(
                "rto",
                "client " + client,
                "A restore of client %s would take %s, based on the restore of %s; the policy of group %s allows %s. Raise the RTO, or split the client"
                        .formatted(
                                client,
                                formatDuration(Micros.of(restoreDuration)),
                                formatTime(atMicros),
                                group,
                                TimeSpan.of(target)),
                "holdfast client show " + client);
    }

    /** A client whose newest good backup only a lost site is known to have. */
    static Fact strandedBackup(String client, long beganMicros) {
        return Fact.stated(
                "stranded-backup",
                "client " + client,
                "The newest backup of client %s, of %s, was made at the lost site and is not known to be here"
                        .formatted(client, formatTime(beganMicros)),
                "holdfast loss-ledger");
    }

    /** A client whose newest backup has no file at all. */
    static Fact emptyBackup(String client, String job) {
        return Fact.stated(
                "empty-backup",
                "client " + client,
                "The newest backup of client %s contains no files. Correct its sources or excludes, or retire it"
                        .formatted(client),
                "holdfast jobs " + job);
    }

    /** A client whose post-backup hook failed in its newest backup. */
    static Fact postHookFailed(String client, String job) {
        return Fact.stated(
                "program-failed",
                "client " + client,
                "The post-backup hook of client %s failed: services stopped for the backup may still be down"
                        .formatted(client),
                "holdfast jobs " + job);
    }

    private static String noGoodBackupMessage(String client, long goodMicros) {
        return "Client %s has no good backup%s"
                .formatted(client, goodMicros == 0 ? "" : " since " + formatTime(goodMicros));
    }
}
