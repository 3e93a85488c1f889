package io.holdfast.node.health;

import static io.holdfast.node.health.HealthChecks.micros;
import static io.holdfast.node.health.HealthChecks.span;
import static io.holdfast.node.health.HealthChecks.time;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.health.HealthChecks.Run;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.util.Optional;

/** The {@link HealthChecks} for one client's backups. Pure. */
final class ClientHealthChecks {
    /** Long enough for a client's machine to reboot. */
    private static final Duration REBOOT = Duration.ofMinutes(2);

    private ClientHealthChecks() {}

    static Optional<Need> silent(Fact.AgentSilent f, long nowMicros) {
        if (f.neverReached()) {
            return Optional.of(
                    new Need(
                            "agent-silent",
                            "client " + f.client(),
                            "Client "
                                    + f.client()
                                    + " has no backup, and its agent at "
                                    + f.address()
                                    + " has not answered yet. Install and start it, or correct the address",
                            "holdfast client show " + f.client()));
        }
        if (nowMicros - f.sinceMicros() < micros(REBOOT)) {
            return Optional.empty();
        }
        return Optional.of(
                new Need(
                        "agent-silent",
                        "client " + f.client(),
                        "The agent of client "
                                + f.client()
                                + " at "
                                + f.address()
                                + " has not answered since "
                                + time(f.sinceMicros())
                                + ": its next backup will fail. Start it, or its machine",
                        "holdfast client show " + f.client()));
    }

    static Optional<Need> backup(Fact.Backup f) {
        boolean goesOn = f.openMicros().filter(began -> began >= f.dueMicros()).isPresent();
        if (goesOn || f.goodMicros() >= f.dueMicros()) {
            return Optional.empty();
        }
        Optional<String> before =
                f.openMicros()
                        .map(began ->
                                "was skipped: the one started at "
                                        + time(began)
                                        + " is still running");
        return Optional.of(
                new Need(
                        f.run().isEmpty() ? "missed-backup" : "failed-backup",
                        "client " + f.client(),
                        hasNone(f.client(), f.goodMicros())
                                + ": the backup scheduled for "
                                + time(f.dueMicros())
                                + " "
                                + f.run().map(Run::words).or(() -> before).orElse("was missed"),
                        f.openMicros().isPresent()
                                ? "holdfast jobs"
                                : f.run()
                                        .map(run -> "holdfast jobs " + run.job())
                                        .orElse("holdfast backup " + f.client()),
                        f.run().map(run -> run.reason().word()).orElse(null)));
    }

    static Need away(ClientResource roaming, long goodMicros, boolean revoked) {
        if (revoked) {
            return new Need(
                    "missed-backup",
                    "client " + roaming.name(),
                    hasNone(roaming.name(), goodMicros)
                            + ": it is revoked. Enrol it again, or retire it",
                    "holdfast client enrol " + roaming.name());
        }
        return new Need(
                "missed-backup",
                "client " + roaming.name(),
                hasNone(roaming.name(), goodMicros)
                        + ": it roams, and its limit of "
                        + TimeSpan.of(roaming.awayLimit())
                        + " has passed. Connect it to the network, or raise --away-limit",
                "holdfast client show " + roaming.name());
    }

    static Need ofFuture(Fact.OfFuture f) {
        return new Need(
                "future-backup",
                "client " + f.client(),
                "Client "
                        + f.client()
                        + " has a backup dated "
                        + time(f.beganMicros())
                        + ", in the future: a clock was wrong. It does not"
                        + " count as recent; expire it once there is another",
                "holdfast backups --client " + f.client());
    }

    static Need suspended(Fact.Suspended f) {
        return new Need(
                "suspended",
                "client " + f.client(),
                hasNone(f.client(), f.goodMicros())
                        + ", and gets none while site "
                        + f.active().word()
                        + " is active: it has no stand-in, and DR does not use its own agent. Start that, give it a stand-in (--dr-address), or fail back",
                "holdfast switchover --to " + f.active().peer().word());
    }

    static Need notGood(Fact.NotGood f) {
        return new Need(
                "failed-backup",
                "client " + f.client(),
                hasNone(f.client(), f.goodMicros())
                        + ": the backup of "
                        + time(f.beganMicros())
                        + " "
                        + f.run().words(),
                "holdfast jobs " + f.run().job(),
                f.run().reason().word());
    }

    static Need leftOut(Fact.LeftOut f) {
        return new Need(
                "incomplete-backup",
                "client " + f.client(),
                "The backup of client "
                        + f.client()
                        + " of "
                        + time(f.beganMicros())
                        + " lacks "
                        + f.count()
                        + (f.count() == 1 ? " file or folder" : " files or folders")
                        + " that its agent could not read. Grant it access, or exclude them",
                "holdfast jobs " + f.job());
    }

    static Need warned(String client, Run run) {
        return new Need(
                "warned-backup",
                "client " + client,
                "The newest backup of client " + client + " is " + run.words(),
                "holdfast jobs " + run.job());
    }

    static Need rpo(Fact.Rpo f) {
        return new Need(
                "rpo",
                "client " + f.client(),
                "Client "
                        + f.client()
                        + " would lose "
                        + span(f.losesMicros())
                        + " of changes; the policy of group "
                        + f.group()
                        + " allows "
                        + TimeSpan.of(f.target())
                        + (f.tooSlow()
                                ? ". Its backups take "
                                        + span(micros(f.takes()))
                                        + ", so the RPO cannot be met: raise it, or back up less"
                                : ""),
                "holdfast jobs --client " + f.client());
    }

    static Need rto(Fact.Rto f) {
        return new Need(
                "rto",
                "client " + f.client(),
                "A restore of client "
                        + f.client()
                        + " would take "
                        + span(micros(f.takes()))
                        + ", based on the restore of "
                        + time(f.atMicros())
                        + "; the policy of group "
                        + f.group()
                        + " allows "
                        + TimeSpan.of(f.target())
                        + ". Raise the RTO, or split the client",
                "holdfast client show " + f.client());
    }

    static Need stranded(Fact.Stranded f) {
        return new Need(
                "stranded-backup",
                "client " + f.client(),
                "The newest backup of client "
                        + f.client()
                        + ", of "
                        + time(f.beganMicros())
                        + ", was made at the lost site and is not known to be here",
                "holdfast loss-ledger");
    }

    static Need empty(Fact.Empty f) {
        return new Need(
                "empty-backup",
                "client " + f.client(),
                "The newest backup of client "
                        + f.client()
                        + " contains no files. Correct its sources or excludes, or retire it",
                "holdfast jobs " + f.job());
    }

    static Need afterFailed(Fact.AfterFailed f) {
        return new Need(
                "program-failed",
                "client " + f.client(),
                "The post-backup hook of client "
                        + f.client()
                        + " failed: services stopped for the backup may still be down",
                "holdfast jobs " + f.job());
    }

    private static String hasNone(String client, long goodMicros) {
        return "Client "
                + client
                + " has no good backup"
                + (goodMicros == 0 ? "" : " since " + time(goodMicros));
    }
}
