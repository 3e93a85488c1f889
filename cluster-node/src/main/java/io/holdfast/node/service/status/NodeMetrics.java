package io.holdfast.node.service.status;

import io.holdfast.chunk.bucket.BucketSyncStatus;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.MetricsView;
import io.holdfast.node.api.MetricsView.Kind;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RpoAtRisk;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.SiteAckProgress;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.WriteAckWaiter;
import io.holdfast.node.stores.StoreReplicationService;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.GcRun;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.ClientBudgets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The metrics of this node: its state, its log, its own store. Makes no remote calls, so it can be scraped every few seconds.
 * Leader-only metrics are absent on other nodes.
 *
 * @param isProtected whether a job's backup may be shown as DR_PROTECTED
 */
public record NodeMetrics(
        String nodeId,
        Site site,
        RaftClusterStateStore stateStore,
        SiteStateMachineDriver controller,
        WriteAckWaiter ackWaiter,
        StoreReplicationService shipping,
        Optional<FolderChunkStore> store,
        Predicate<JobRecord> isProtected,
        HealthCollector healthCollector,
        SecurityAlarmLog alarms,
        InstantSource clock,
        Supplier<List<CertificateView>> certificates,
        Optional<ClientBudgets> budgets,
        Supplier<List<VaultView>> vaults) {

    public MetricsView view() {
        SampleCollector samples = new SampleCollector();
        ClusterState state = stateStore.state();
        boolean isLeader = controller.isServing();
        addSiteMetrics(samples, state, isLeader);
        addRaftMetrics(samples, isLeader);
        if (isLeader) {
            addRpoMetrics(samples, ackWaiter.atRisk(), Micros.now(clock));
            vaults.get().forEach(vault -> addVaultMetrics(samples, vault, Micros.now(clock)));
        }
        addBackupMetrics(samples, state);
        for (WriteAckWaiter.Outcome outcome : WriteAckWaiter.Outcome.values()) {
            samples.counter(
                    "holdfast_writes",
                    "Writes of operators that this process answered, by level.",
                    Map.of("level", outcome.name().toLowerCase(Locale.ROOT)),
                    ackWaiter.count(outcome));
        }
        addJobMetrics(samples, state);
        // Problems with equal labels, such as two disks of one node, yield one sample.
        healthCollector.needs().stream()
                .map(n -> Map.of("kind", n.kind(), "subject", n.subject()))
                .distinct()
                .forEach(labels ->
                        samples.gauge("holdfast_needs_somebody", "1 for each problem that status reports.", labels, 1));
        BackupFreshness.backupAgeSeconds(StateQueries.of(state), clock.instant())
                .forEach((client, seconds) -> samples.gauge(
                        "holdfast_last_success_age_seconds",
                        "Seconds since the newest good backup of a client began; if it has none, since it was added.",
                        Map.of("client", client),
                        seconds));
        shipping.status().ifPresent(s -> addShippingMetrics(samples, s));
        store.ifPresent(s -> addStoreMetrics(samples, s));
        store.flatMap(FolderChunkStore::bucketUploader).ifPresent(b -> addBucketMetrics(samples, b.status()));
        budgets.ifPresent(b -> addRefusalMetrics(samples, b));
        addGcMetrics(samples, state);
        alarms.alarms()
                .forEach(a -> samples.counter(
                        "holdfast_alarms",
                        "Refused requests that indicate an attack or a faulty program.",
                        Map.of("kind", a.kind(), "subject", a.subject()),
                        a.count()));
        for (CertificateView certificate : certificates.get()) {
            if (certificate.until() != null) {
                samples.gauge(
                        "holdfast_certificate_expiry_seconds",
                        "When a certificate expires, in seconds since 1970; of agents, those of this site.",
                        Map.of("identity", certificate.identity()),
                        certificate.until().micros() / 1e6);
            }
        }
        return samples.view();
    }

    private void addSiteMetrics(SampleCollector samples, ClusterState state, boolean isLeader) {
        samples.gauge(
                "holdfast_site",
                "Always 1; the labels describe this node.",
                Map.of(
                        "node",
                        nodeId,
                        "site",
                        site.word(),
                        "role",
                        controller.role().name(),
                        "mode",
                        controller.epoch().site() == Site.DR ? "DR" : "NORMAL",
                        "epoch",
                        controller.epoch().toString(),
                        "active_site",
                        controller.epoch().site().word()),
                1);
        samples.gauge(
                "holdfast_epoch",
                "Number of the newest epoch that this node obeys.",
                Map.of("site", controller.epoch().site().word()),
                controller.epoch().n());
        for (ReplicationStatus.Mode mode : ReplicationStatus.Mode.values()) {
            boolean now = isLeader
                    ? controller.state().replication().name().equals(mode.name())
                    : state.replicationStatus().mode() == mode;
            samples.gauge(
                    "holdfast_replication",
                    "1 for the state of replication to the other site; on followers, as last recorded.",
                    Map.of("state", mode.name()),
                    now ? 1 : 0);
        }
        samples.gauge(
                "holdfast_ack_policy",
                "1 for the cluster's ack policy; binds says whether it holds now.",
                Map.of(
                        "policy",
                        state.ackPolicy().word(),
                        "binds",
                        Boolean.toString(state.ackPolicy() == state.effectiveAckPolicy())),
                1);
    }

    private void addRaftMetrics(SampleCollector samples, boolean isLeader) {
        samples.gauge("holdfast_raft_leader", "1 if this node is the leader.", stateStore.isLeader() ? 1 : 0);
        long applied = stateStore.appliedIndex();
        samples.gauge("holdfast_raft_applied_index", "Newest log entry applied here.", applied);
        if (isLeader) {
            SiteAckProgress known = stateStore.ackProgress();
            String name = "holdfast_acknowledged_index";
            String help = "Newest log entry that a quorum of a site has; -1 for none.";
            samples.gauge(name, help, Map.of("site", site.word()), known.ownSiteIndex(applied));
            samples.gauge(name, help, Map.of("site", site.peer().word()), known.otherSiteIndex());
            samples.gauge(
                    "holdfast_protected_index",
                    "Newest log entry that a quorum of both sites has; -1 for none.",
                    known.protectedIndex());
        }
    }

    private static void addRpoMetrics(SampleCollector samples, RpoAtRisk risk, long nowMicros) {
        boolean none = risk.changes() == 0 && risk.bytes() == 0;
        samples.gauge(
                "holdfast_rpo_at_risk_seconds",
                "Age of the oldest change that a loss of this site would cost; 0 for none.",
                Map.of(),
                none ? 0.0 : Math.max(0.0, (nowMicros - risk.since().micros()) / 1e6));
        samples.gauge(
                "holdfast_rpo_at_risk_changes",
                "Log entries that the other site is not known to have.",
                risk.changes());
        samples.gauge(
                "holdfast_rpo_at_risk_bytes", "Stored bytes of the backups that are not DR_PROTECTED.", risk.bytes());
    }

    private static void addBackupMetrics(SampleCollector samples, ClusterState state) {
        samples.gauge(
                "holdfast_unprotected_pieces",
                "Backups that are not DR_PROTECTED.",
                state.unprotectedPieces().size());
    }

    /** The labels of the jobs metric. */
    private record Kinds(String kind, String state, String level, boolean green) {}

    private Kinds jobLabels(StateQueries queries, JobRecord job) {
        boolean protectedNow = isProtected.test(job);
        boolean recorded = protectedNow || stateStore.ackProgress().isJobReplicated(job, stateStore::appliedIndex);
        JobView.Safety safety =
                ApiViewFactory.safety(queries, job, protectedNow, recorded, ackWaiter.isOtherSiteAway(), null);
        return new Kinds(job.kind(), job.state().name(), safety.reached(), safety.green());
    }

    private void addJobMetrics(SampleCollector samples, ClusterState state) {
        StateQueries queries = StateQueries.of(state);
        Map<Kinds, Long> counts = new TreeMap<>(Comparator.comparing(Kinds::toString));
        state.jobs().forEach(job -> counts.merge(jobLabels(queries, job), 1L, Long::sum));
        counts.forEach((key, count) -> samples.gauge(
                "holdfast_jobs",
                "Jobs in the cluster state, by outcome, and of backups by the level reached.",
                Map.of(
                        "kind",
                        key.kind(),
                        "state",
                        key.state(),
                        "level",
                        key.level(),
                        "green",
                        Boolean.toString(key.green())),
                count));
    }

    private static void addShippingMetrics(SampleCollector samples, ShipStatus s) {
        samples.gauge(
                "holdfast_shipping_backlog_bytes",
                "Bytes of frames in this node's store that the other site's store may lack.",
                s.lagBytes());
        samples.gauge(
                "holdfast_shipping_backlog_chunks",
                "Frames in this node's store that the other site's store may lack.",
                s.lagFrames());
        samples.counter("holdfast_shipped_bytes", "Bytes of frames moved to the other site's store.", s.bytesMoved());
        samples.gauge(
                "holdfast_shipping",
                "1; its label says what the shipper is doing.",
                Map.of("state", s.state().name()),
                1);
    }

    private static void addStoreMetrics(SampleCollector samples, CollectableStore store) {
        var usage = store.usage();
        samples.gauge("holdfast_store_bytes", "Bytes of frames in this node's store.", usage.frameBytes());
        samples.gauge("holdfast_store_chunks", "Frames in this node's store.", usage.frames());
        samples.gauge(
                "holdfast_store_free_bytes",
                "Free bytes of the file system below this node's store.",
                usage.freeBytes());
        var collected = store.gcStatus();
        samples.gauge(
                "holdfast_store_damaged_chunks",
                "Frames in this node's store that are known to be damaged, and not repaired yet.",
                collected.damagedFrames());
        samples.gauge(
                "holdfast_gc_fossil_bytes",
                "Bytes of this node's store marked as unused.",
                collected.fossils().values().stream().mapToLong(c -> c.bytes()).sum());
        samples.counter(
                "holdfast_gc_deleted_bytes",
                "Bytes deleted from this node's store since the process began.",
                collected.deletedBytes());
    }

    private static void addRefusalMetrics(SampleCollector samples, ClientBudgets budgets) {
        budgets.refusals()
                .forEach((resource, count) -> samples.counter(
                        "holdfast_budget_refusals",
                        "Requests that this node's storage refused or slowed because a client's budget was used up.",
                        Map.of("resource", resource.label()),
                        count));
    }

    private static void addBucketMetrics(SampleCollector samples, BucketSyncStatus report) {
        samples.gauge(
                "holdfast_bucket_up",
                "0 while uploads to this node's bucket fail or lag.",
                report.trouble().isEmpty() ? 1 : 0);
        samples.gauge(
                "holdfast_bucket_waiting_bytes",
                "Bytes of this node's store that its bucket does not have yet.",
                report.waitingBytes());
        samples.gauge(
                "holdfast_bucket_bytes", "Bytes of the objects that hold this node's store.", report.storedBytes());
        samples.counter(
                "holdfast_bucket_requests",
                "Requests to the bucket, each try counted.",
                report.traffic().requests());
        samples.counter(
                "holdfast_bucket_failures",
                "Failed requests to the bucket.",
                report.traffic().failures());
        samples.counter(
                "holdfast_bucket_written_bytes",
                "Bytes sent to the bucket.",
                report.traffic().bytesWritten());
        samples.counter(
                "holdfast_bucket_read_bytes",
                "Bytes read from the bucket.",
                report.traffic().bytesRead());
    }

    private static void addVaultMetrics(SampleCollector samples, VaultView vault, long nowMicros) {
        samples.gauge(
                "holdfast_vault",
                "Always 1; the labels say what a vault does, and whether it locks.",
                Map.of(
                        "vault",
                        vault.name(),
                        "state",
                        vault.state().name(),
                        "locks",
                        Objects.toString(vault.locks(), "unknown")),
                1);
        if (vault.state() == VaultView.State.UNKNOWN) {
            return;
        }
        Map<String, String> labels = Map.of("vault", vault.name());
        Moment oldest = vault.waitingSince();
        samples.gauge(
                "holdfast_vault_waiting_backups", "Backups that a vault has yet to get.", labels, vault.waiting());
        samples.gauge(
                "holdfast_vault_behind_seconds",
                "Age of the oldest backup that a vault has yet to get; 0 for none.",
                labels,
                oldest == null ? 0.0 : Math.max(0.0, (nowMicros - oldest.micros()) / 1e6));
        samples.counter(
                "holdfast_vault_sent_bytes", "Bytes that this leader has sent to a vault.", labels, vault.sentBytes());
        vault.lastWritten()
                .ifPresent(at -> samples.gauge(
                        "holdfast_vault_written_seconds",
                        "When a vault last got a backup, in seconds since 1970.",
                        labels,
                        at.micros() / 1e6));
        vault.lastChecked()
                .ifPresent(at -> samples.gauge(
                        "holdfast_vault_checked_seconds",
                        "When a vault was last found intact, in seconds since 1970.",
                        labels,
                        at.micros() / 1e6));
        vault.disks().stream()
                .filter(VaultView.Disk::present)
                .findFirst()
                .ifPresent(disk -> samples.gauge(
                        "holdfast_vault_bytes",
                        "Bytes of the packs in a vault, or on its mounted disk.",
                        labels,
                        disk.bytes()));
    }

    /** Adds the newest GC run of each kind, and whether it is still running. */
    private static void addGcMetrics(SampleCollector samples, ClusterState state) {
        Map<String, GcRun> newest = new TreeMap<>();
        state.gcRuns().forEach(r -> newest.put(r.site() + "/" + r.storage() + "/" + r.work(), r));
        for (GcRun run : newest.values()) {
            boolean open = run.endedMicros() == 0;
            Map<String, String> labels = Map.of(
                    "site",
                    run.site().word(),
                    "storage",
                    run.storage().toString(),
                    "work",
                    run.work().name(),
                    "outcome",
                    open ? "RUNNING" : run.outcome());
            samples.gauge(
                    "holdfast_gc_last_run_seconds",
                    "When the newest run of garbage collection ended, or began while it continues, in seconds since 1970.",
                    labels,
                    (open ? run.beganMicros() : run.endedMicros()) / 1e6);
        }
    }

    /** Groups samples by metric, in insertion order. */
    private static final class SampleCollector {
        private final Map<String, Rows> metrics = new LinkedHashMap<>();

        private record Rows(String help, Kind kind, List<MetricsView.Sample> samples) {}

        void gauge(String name, String help, long value) {
            gauge(name, help, Map.of(), value);
        }

        void gauge(String name, String help, Map<String, String> labels, long value) {
            add(name, help, Kind.GAUGE, labels, (double) value);
        }

        void gauge(String name, String help, Map<String, String> labels, double value) {
            add(name, help, Kind.GAUGE, labels, value);
        }

        void counter(String name, String help, long value) {
            counter(name, help, Map.of(), value);
        }

        void counter(String name, String help, Map<String, String> labels, long value) {
            add(name, help, Kind.COUNTER, labels, (double) value);
        }

        private void add(String name, String help, Kind kind, Map<String, String> labels, double value) {
            metrics.computeIfAbsent(name, _ -> new Rows(help, kind, new ArrayList<>()))
                    .samples()
                    .add(new MetricsView.Sample(labels, value));
        }

        MetricsView view() {
            List<MetricsView.Metric> all = new ArrayList<>();
            metrics.forEach((name, rows) -> all.add(new MetricsView.Metric(name, rows.help, rows.kind, rows.samples)));
            return new MetricsView(all);
        }
    }
}
