package io.holdfast.node.health;

import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.config.NodeStartHint;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.node.state.ClientNames;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Derives the problems that need attention from known facts. Pure. Each kind of {@link Fact} has its rule here, and nowhere else:
 * status, its exit code and the metrics say the same.
 */
public final class HealthChecks {
    /** A scheduled backup starts within this time, even if a new leader has to take over first. */
    public static final Duration BACKUP_START_GRACE = Duration.ofMinutes(5);

    /** Synchronized clocks agree within a second, and an operator's signature is valid for five minutes. */
    static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);

    /** A disk that is forecast to fill within this time is reported. */
    static final Duration DISK_FULL_HORIZON = Duration.ofDays(7);

    /** Long enough for a node to restart. */
    static final Duration OUTAGE_GRACE = Duration.ofMinutes(1);

    /** Longer than a brief outage of the WAN link. */
    static final Duration LINK_OUTAGE_GRACE = Duration.ofSeconds(10);

    /** Chunks are replicated as they are written, so a backup should be at both sites this long after its end. */
    static final Duration MAX_REPLICATION_LAG = Duration.ofMinutes(10);

    /** A long first backup may legitimately block deletion for this long. */
    static final Duration MAX_DELETION_DELAY = Duration.ofDays(3);

    private static final int MAX_MESSAGE_CHARS = 120;

    private HealthChecks() {}

    /**
     * The outcome of a backup job.
     *
     * @param job the job's id
     * @param message untrusted: the client may have written it
     */
    record Run(String job, String state, EndReason reason, String message) {
        /** Returns one short line. The client's text is quoted, so that it cannot pass for the server's advice. */
        String summary() {
            String text = message.replaceAll("[\\s\"]+", " ").strip();
            return text.isEmpty() ? state : state + ", \"" + shorten(text) + "\"";
        }

        /** Cuts a long message after a sentence, if one ends near the limit. */
        private static String shorten(String text) {
            int end = text.lastIndexOf(". ", MAX_MESSAGE_CHARS);
            return text.length() > MAX_MESSAGE_CHARS && end > MAX_MESSAGE_CHARS / 2
                    ? text.substring(0, end)
                    : LogSanitizer.of(text, MAX_MESSAGE_CHARS);
        }
    }

    /** An observation that may need attention. */
    public sealed interface Fact {
        /**
         * A formerly active site that awaits confirmation that it still is.
         *
         * @param others the nodes that could confirm it
         * @param isNew whether the cluster has never started, in which case the site cannot continue alone
         */
        record UnconfirmedSite(Site site, List<String> others, boolean isNew) implements Fact {}

        /**
         * No node of the active site responds to this node, which is at another site.
         *
         * @param sinceMicros when one last responded
         * @param automatic whether failover happens automatically once the witness agrees
         */
        record ActiveSilent(Site active, long sinceMicros, boolean automatic, boolean wasHeard) implements Fact {}

        /**
         * Changes and data that are at the active site only.
         *
         * @param silent the other site, when none of its nodes answers
         */
        record AtRisk(
                String replication,
                long sinceMicros,
                long changes,
                int pieces,
                long bytes,
                boolean refusesWrites,
                Optional<Site> silent)
                implements Fact {}

        /** A site that a failover has replaced, and that must reconcile with the active site. */
        record Fenced(Site site, String epoch, Site active) implements Fact {}

        /** A site that is being removed. {@code own} is true if the reporting node belongs to it. */
        record Leaving(Site site, boolean own) implements Fact {}

        /** A step of the site state machine that is failing on a node. */
        record Stuck(String node, String problem) implements Fact {}

        /** A lost storage whose jobs use the other site's store. */
        record StorageLost(String storage, long sinceMicros, Site servedAt) implements Fact {}

        /** A returned site's changes that no operator has signed off yet. */
        record Returned(Site site, int resources) implements Fact {}

        /**
         * A client that misses its RPO, or cannot meet it.
         *
         * @param exposureMicros the span of changes that would be lost now
         * @param backupDuration how long its backups take
         * @param tooSlow whether they take longer than the target
         */
        record Rpo(
                String client,
                String group,
                Duration target,
                long exposureMicros,
                Duration backupDuration,
                boolean tooSlow)
                implements Fact {}

        /**
         * A storage or a catalog in use that does not answer the leader.
         *
         * @param type {@code storage} or {@code catalog}
         * @param endpoint where it is dialled
         */
        record Unanswered(String type, Endpoint endpoint, Site site, long sinceMicros) implements Fact {}

        /**
         * Backups that have not reached the other site, although its nodes respond. Time and client are those of the oldest.
         *
         * @param awaited false if only revoked clients' backups remain; until then those are omitted, so that they hide no
         *     others
         */
        record NotShipped(int pieces, long endedMicros, String client, boolean awaited) implements Fact {
            public static Optional<NotShipped> of(ClusterState state) {
                List<JobRecord> awaited = state.awaitedPieces();
                List<JobRecord> behind = awaited.isEmpty() ? state.unprotectedPieces() : awaited;
                return behind.stream()
                        .min(Comparator.comparingLong(JobRecord::endedMicros))
                        .map(oldest -> new NotShipped(
                                behind.size(),
                                oldest.endedMicros(),
                                ClientNames.currentName(state, oldest.row().orElseThrow()),
                                !awaited.isEmpty()));
            }
        }

        /** A leader whose clock has jumped ahead, and how much longer expiry is suspended. */
        record ClockJumped(String node, long pauseMicros) implements Fact {}

        /** A store whose newest mark or sweep has failed, and why. */
        record CollectionFailed(Endpoint storage, Site site, String why) implements Fact {}

        /** A description of damage in a site's stores. */
        record Damage(Site site, String what) implements Fact {}

        /** A description of a catalog row that could not be replicated. */
        record SetAside(String what) implements Fact {}

        /** A node that cannot write its store's copy of the cluster state. */
        record RecordNotCopied(String node, String why) implements Fact {}

        /** A node that cannot write the audit log. */
        record AuditNotKept(String node, String why) implements Fact {}

        /**
         * A node that did not respond to the latest poll.
         *
         * @param lastSeenMicros when it last responded; 0 for never
         */
        record UnreachableNode(String node, Site site, long lastSeenMicros) implements Fact {}

        /** A node's disk. For a store's disk, also whether it refuses backups, and the clients that have uploaded most. */
        record Disk(
                String node, HostHealthReport.Disk disk, boolean refuses, List<SpaceHealthChecks.HeavySender> senders)
                implements Fact {}

        /** A store's bucket, if any, with the devices that the store serves and the clients that have uploaded most. */
        record BucketState(
                String node,
                Optional<HostHealthReport.BucketState> bucket,
                List<DeviceResource> devices,
                List<SpaceHealthChecks.HeavySender> senders)
                implements Fact {}

        /** The number of chunks in a store's index, and how many more fit in its memory. */
        record Index(String node, long chunks, long free) implements Fact {}

        /** The offset of each node's clock from that of one reference node. */
        record Clocks(Map<String, Long> offsetMicrosByNode) implements Fact {}

        /** A web console that has fallen back to the node's own certificate ({@code runs}), or has not started. */
        record Console(String node, boolean runs, String why) implements Fact {}

        /** A flood on a node's port, and the client at its source address, if there is exactly one. */
        record Flooded(String node, Flood flood, Optional<String> client) implements Fact {}

        /** A client whose agent's address accepts no connections. */
        record AgentSilent(String client, Endpoint address, long sinceMicros, boolean neverReached) implements Fact {}

        /** A problem that is already worded for display. */
        record Stated(Need need) implements Fact {}

        /** Returns an observation that is always a problem, and so needs no rule. */
        static Fact stated(String kind, String subject, String what, String next) {
            return new Stated(new Need(kind, subject, what, next));
        }

        /** An alert that a node cannot send. */
        record UnsentAlert(String node, HostHealthReport.UnsentAlert failure) implements Fact {}

        /** A certificate that expires soon. */
        record Certificate(HostHealthReport.ExpiringCertificate certificate) implements Fact {}

        /**
         * A client that is backed up by schedule.
         *
         * @param goodMicros when its newest good backup began; 0 for never
         * @param dueMicros its last scheduled start that is at least {@link #BACKUP_START_GRACE} ago
         * @param run the outcome of that start; empty if no job was opened
         * @param openMicros when its running backup began, if there is one
         */
        record Backup(String client, long goodMicros, long dueMicros, Optional<Run> run, Optional<Long> openMicros)
                implements Fact {}

        /**
         * A client that has missed a scheduled backup because the active site cannot reach it.
         *
         * @param goodMicros when its newest good backup began; 0 for never
         */
        record Suspended(String client, long goodMicros, Site active) implements Fact {}

        /**
         * A client whose newest backup failed or lacks a source.
         *
         * @param goodMicros when its newest good backup began; 0 for never
         * @param beganMicros when the failed backup began
         */
        record NotGood(String client, long goodMicros, long beganMicros, Run run) implements Fact {}

        /**
         * Expired data that a storage cannot delete, because older jobs are still running.
         *
         * @param sinceMicros when it could otherwise have been deleted
         * @param clients the clients of those jobs
         */
        record Undeletable(String storage, Site site, long sinceMicros, List<String> clients) implements Fact {}

        /** A request that awaits a second approver. {@code what} completes the phrase "asks to". */
        record PendingApproval(UUID request, String by, String what) implements Fact {}

        /** A data-owner issue with the named client, owner or portal. */
        record OfOwners(OwnerHealthChecks.Topic topic, String name, long micros) implements Fact {}

        /** A security alarm. */
        record Alarm(String subject, boolean ofDevice, String kind, long count, long lastMicros, String message)
                implements Fact {}
    }

    /** One line for each thing that needs attention, in the order of the facts. */
    public static List<Need> evaluate(List<Fact> facts, long nowMicros) {
        List<Need> needs = new ArrayList<>();
        for (Fact fact : facts) {
            switch (fact) {
                case Fact.UnconfirmedSite f -> needs.add(awaitingConfirmation(f));
                case Fact.ActiveSilent f -> activeSiteUnreachable(f, nowMicros).ifPresent(needs::add);
                case Fact.Leaving f -> needs.add(siteLeaving(f));
                case Fact.AtRisk f -> needs.add(rpoAtRisk(f));
                case Fact.Fenced f ->
                    needs.add(new Need(
                            "fenced",
                            "site " + f.site().word(),
                            "Site %s was fenced by failover %s: it takes no backups until it has reconciled with site %s"
                                    .formatted(
                                            f.site().word(),
                                            f.epoch(),
                                            f.active().word()),
                            "holdfast reconcile"));
                case Fact.Stuck f ->
                    needs.add(new Need(
                            "stuck",
                            "node " + f.node(),
                            "Node " + f.node() + " is stuck: " + f.problem(),
                            "holdfast reconcile"));
                case Fact.StorageLost f ->
                    needs.add(new Need(
                            "storage-lost",
                            "storage " + f.storage(),
                            "Storage %s has been lost since %s: its jobs use the store of site %s; fail back once it is repaired"
                                    .formatted(
                                            f.storage(),
                                            formatTime(f.sinceMicros()),
                                            f.servedAt().word()),
                            "holdfast storage failback " + f.storage()));
                case Fact.Returned f ->
                    needs.add(new Need(
                            "returned",
                            "site " + f.site().word(),
                            "Site %s returned with %s; before failback, review them (holdfast reconcile) and sign"
                                    .formatted(f.site().word(), Counts.of(f.resources(), "changed resource")),
                            "holdfast reconcile sign"));
                case Fact.Damage f ->
                    needs.add(new Need(
                            "damage",
                            "store of site " + f.site().word(),
                            "Store of site " + f.site().word() + ": " + f.what(),
                            "holdfast verify"));
                case Fact.SetAside f ->
                    needs.add(new Need("row-set-aside", "catalog", f.what(), "holdfast storage list"));
                case Fact.RecordNotCopied f -> needs.add(NodeHealthChecks.stateNotCopied(f));
                case Fact.AuditNotKept f -> needs.add(NodeHealthChecks.auditNotWritten(f));
                case Fact.UnreachableNode f -> nodeUnreachable(f, nowMicros).ifPresent(needs::add);
                case Fact.Unanswered f -> serviceUnreachable(f, nowMicros).ifPresent(needs::add);
                case Fact.NotShipped f -> notReplicated(f, nowMicros).ifPresent(needs::add);
                case Fact.CollectionFailed f -> needs.add(collectionFailed(f));
                case Fact.Disk f -> SpaceHealthChecks.checkDisk(f, nowMicros).ifPresent(needs::add);
                case Fact.UnsentAlert f -> needs.add(alertUnsent(f));
                case Fact.BucketState f -> needs.addAll(BucketHealthChecks.check(f, nowMicros));
                case Fact.Index f -> indexNearlyFull(f).ifPresent(needs::add);
                case Fact.ClockJumped f -> needs.add(NodeHealthChecks.clockJumped(f));
                case Fact.Clocks f -> needs.addAll(NodeHealthChecks.skewedClocks(f));
                case Fact.Flooded f -> needs.add(NodeHealthChecks.portFlooded(f));
                case Fact.Stated f -> needs.add(f.need());
                case Fact.Console f -> needs.add(NodeHealthChecks.consoleProblem(f));
                case Fact.AgentSilent f ->
                    ClientHealthChecks.agentUnreachable(f, nowMicros).ifPresent(needs::add);
                case Fact.Certificate f -> needs.add(certificateExpiring(f.certificate(), nowMicros));
                case Fact.Backup f ->
                    ClientHealthChecks.scheduledBackupMissing(f).ifPresent(needs::add);
                case Fact.Suspended f -> needs.add(ClientHealthChecks.suspended(f));
                case Fact.NotGood f -> needs.add(ClientHealthChecks.failedBackup(f));
                case Fact.Rpo f -> needs.add(ClientHealthChecks.rpoMissed(f));
                case Fact.PendingApproval f -> needs.add(pendingApproval(f));
                case Fact.OfOwners f -> needs.add(OwnerHealthChecks.check(f, nowMicros));
                case Fact.Undeletable f -> deletionBlocked(f, nowMicros).ifPresent(needs::add);
                case Fact.Alarm f -> AlarmHealthChecks.check(f, nowMicros).ifPresent(needs::add);
            }
        }
        return List.copyOf(needs);
    }

    private static Need awaitingConfirmation(Fact.UnconfirmedSite f) {
        String site = f.site().word();
        if (f.isNew()) {
            return new Need(
                    "waits",
                    "site " + site,
                    "Site %s accepts no writes yet: a new cluster begins when both sites have started, and this one waits for %s; start it there"
                            .formatted(site, String.join(" or ", f.others())),
                    NodeStartHint.startCommand(f.others().getFirst()));
        }
        return new Need(
                "waits",
                "site " + site,
                "Site %s accepts no writes yet: it waits to hear from %s that the other site has not taken over. Start one of them; only when that site is lost, continue alone"
                        .formatted(site, String.join(" or ", f.others())),
                "holdfast failover --site " + site);
    }

    private static Optional<Need> activeSiteUnreachable(Fact.ActiveSilent f, long nowMicros) {
        if (nowMicros - f.sinceMicros() < Micros.of(LINK_OUTAGE_GRACE)) {
            return Optional.empty();
        }
        String site = f.active().word();
        String automaticNote = f.automatic() ? " (this happens automatically once the witness confirms the loss)" : "";
        return Optional.of(new Need(
                "active-silent",
                "site " + site,
                "Site %s, which is active, has not answered since %s: its state is unknown, and backups may have stopped. Start it again; if it is lost, take over%s"
                        .formatted(
                                site,
                                formatTime(f.sinceMicros())
                                        + (f.wasHeard() ? "" : ", when this node started, or earlier"),
                                automaticNote),
                "holdfast failover"));
    }

    private static Need siteLeaving(Fact.Leaving f) {
        String site = f.site().word();
        String ownSiteNote = f.own() ? ", or has been: this node does not know the cluster's state" : "";
        return new Need(
                "site-leaves",
                "site " + site,
                "Site %s is being removed%s".formatted(site, ownSiteNote),
                "holdfast site remove " + site);
    }

    private static Need rpoAtRisk(Fact.AtRisk f) {
        String refusalNote = f.refusesWrites() ? "; ack policy protection: writes are refused" : "";
        String silenceNote = f.silent()
                .map(s -> "; no node of site " + s.word() + " answers")
                .orElse("");
        return new Need(
                "rpo-at-risk",
                "replication",
                "RPO AT RISK since %s: replication is %s, %s and %s with %s are at one site only%s%s"
                        .formatted(
                                formatTime(f.sinceMicros()),
                                f.replication(),
                                Counts.of(f.changes(), "change"),
                                Counts.of(f.pieces(), "backup"),
                                Sizes.of(f.bytes()),
                                refusalNote,
                                silenceNote),
                f.refusesWrites()
                        ? "holdfast ack-policy availability"
                        : f.silent().isPresent()
                                ? NodeStartHint.startCommand(
                                        ClusterPlan.nodeId(f.silent().get(), 1))
                                : "holdfast storage list");
    }

    private static Optional<Need> nodeUnreachable(Fact.UnreachableNode f, long nowMicros) {
        if (nowMicros - f.lastSeenMicros() < Micros.of(OUTAGE_GRACE)) {
            return Optional.empty();
        }
        String sinceWhen = f.lastSeenMicros() == 0 ? "yet" : "since " + formatTime(f.lastSeenMicros());
        return Optional.of(new Need(
                "no-answer",
                "node " + f.node(),
                "Node %s of site %s has not answered %s; start it there"
                        .formatted(f.node(), f.site().word(), sinceWhen),
                NodeStartHint.startCommand(f.node())));
    }

    private static Optional<Need> serviceUnreachable(Fact.Unanswered f, long nowMicros) {
        if (nowMicros - f.sinceMicros() < Micros.of(LINK_OUTAGE_GRACE)) {
            return Optional.empty();
        }
        String subject = f.type() + " " + f.endpoint();
        return Optional.of(new Need(
                "unreachable",
                subject,
                "The %s of site %s has not answered since %s: no backup gets there."
                                .formatted(subject, f.site().word(), formatTime(f.sinceMicros()))
                        + " Check its address, and that no firewall closes its port",
                f.site() == Site.DR
                        ? "holdfast replication list"
                        : f.type().equals("catalog") ? "holdfast catalog list" : "holdfast device list"));
    }

    private static Optional<Need> notReplicated(Fact.NotShipped f, long nowMicros) {
        if (nowMicros - f.endedMicros() < Micros.of(MAX_REPLICATION_LAG)) {
            return Optional.empty();
        }
        String advice = f.awaited()
                ? ". If that client is compromised, revoke it to stop waiting for them"
                : ", which was revoked: replication does not wait for them. Expire them to discard them; those that are not listed: holdfast expire --client "
                        + f.client();
        return Optional.of(new Need(
                "not-shipped",
                "replication",
                "RPO AT RISK since %s: %s not reached the other site, though its nodes answer; the oldest is of client %s%s"
                        .formatted(
                                formatTime(f.endedMicros()),
                                Counts.of(f.pieces(), "backup has", "backups have"),
                                f.client(),
                                advice),
                "holdfast storage list"));
    }

    private static Need collectionFailed(Fact.CollectionFailed f) {
        String store = f.storage() + " at site " + f.site().word();
        return new Need(
                "deletion-fails",
                "storage " + store,
                "Storage " + store + " cannot delete what has expired: " + f.why(),
                "holdfast gc status");
    }

    private static Need alertUnsent(Fact.UnsentAlert f) {
        String alert = f.failure().alert();
        return new Need(
                "alert-fails",
                "alert " + alert + " at node " + f.node(),
                "Node " + f.node() + " cannot send alert " + alert + ": "
                        + f.failure().why(),
                "holdfast alert test " + alert);
    }

    private static Optional<Need> indexNearlyFull(Fact.Index f) {
        if (f.free() > (f.chunks() + f.free()) / 10) {
            return Optional.empty();
        }
        return Optional.of(new Need(
                "index",
                "node " + f.node(),
                ("The store of node %s has %s chunks, and memory for %s more; then clients are refused."
                                + " Give its server more memory (-Xmx in HOLDFAST_JAVA_OPTS), and start it again. Check which clients sent them")
                        .formatted(f.node(), f.chunks(), f.free()),
                "holdfast jobs"));
    }

    private static Need certificateExpiring(HostHealthReport.ExpiringCertificate certificate, long nowMicros) {
        boolean ofAgent = certificate.identity().startsWith("agent/");
        String verb = certificate.untilMicros() <= nowMicros ? "expired" : "expires";
        String problem = certificate.problem().isEmpty() ? "renewal is late" : certificate.problem();
        String renewalNote = ofAgent ? ": " + problem : "";
        return new Need(
                "certificate",
                certificate.identity(),
                "The certificate of %s %s at %s%s"
                        .formatted(certificate.name(), verb, formatTime(certificate.untilMicros()), renewalNote),
                ofAgent ? "holdfast certificates" : "holdfast certificates renew");
    }

    private static Optional<Need> deletionBlocked(Fact.Undeletable f, long nowMicros) {
        if (nowMicros - f.sinceMicros() < Micros.of(MAX_DELETION_DELAY)) {
            return Optional.empty();
        }
        String clientsNote = f.clients().isEmpty() ? "" : ", of client " + String.join(", ", f.clients());
        return Optional.of(new Need(
                "deletion-waits",
                "storage " + f.storage(),
                "Storage %s at site %s has deleted nothing since %s: it waits for jobs that began before%s. Cancel any that are stuck"
                        .formatted(f.storage(), f.site().word(), formatTime(f.sinceMicros()), clientsNote),
                "holdfast jobs"));
    }

    /** Formats a time in UTC, to the second. */
    static String formatTime(long micros) {
        return Micros.toInstant(micros).truncatedTo(ChronoUnit.SECONDS).toString();
    }

    static String formatDuration(long micros) {
        Duration d = Duration.ofSeconds(Math.round(micros / 1e6));
        return d.toDays() > 1
                ? d.toDays() + " days"
                : d.toHours() > 1 ? d.toHours() + " hours" : d.toSeconds() + " seconds";
    }

    private static Need pendingApproval(Fact.PendingApproval f) {
        return new Need(
                "approval",
                "request " + f.request(),
                "A request waits for a second person: " + f.by() + " asks to " + f.what(),
                "holdfast approval show " + f.request());
    }
}
