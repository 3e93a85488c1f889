package io.holdfast.harness.cluster;

import io.holdfast.harness.history.History;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/** Does what the runbooks tell an operator to do, and records it. Each method throws if the cluster does not get there in time. */
public final class SiteOperator {
    /** How long the cluster may take to recover, or to carry out an order. */
    public static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);

    /** The timeout of an operation that retries its calls for {@link #RECOVERY_TIMEOUT}. */
    public static final Duration OPERATION_TIMEOUT = RECOVERY_TIMEOUT.plusSeconds(40);

    private static final String OPERATOR_NAME = "operator";
    private static final Set<String> STEADY_ROLES = Set.of("ACTIVE", "STANDBY", "WITNESS", "STORAGE");

    private final ClusterUnderTest cluster;
    private final History history;
    private final NodeMonitor monitor;
    private final ResourceClient resources;

    SiteOperator(ClusterUnderTest cluster, History history, NodeMonitor monitor, ResourceClient resources) {
        this.cluster = cluster;
        this.history = history;
        this.monitor = monitor;
        this.resources = resources;
    }

    /** The status at the active site. */
    public StatusView status() throws OperationFailed, IOException, InterruptedException {
        return Await.untilSuccess(RECOVERY_TIMEOUT, this::activeStatus);
    }

    private StatusView activeStatus() throws OperationFailed {
        StatusView status = cluster.api(monitor.activeNode()).status();
        Await.require(status.role().equals("ACTIVE") && status.leader() != null, "no leader is known");
        return status;
    }

    /** Waits until a site is active and every node and store answers; with {@code inSync}, also for replication. */
    public void awaitRecovery(boolean inSync) throws OperationFailed, InterruptedException {
        perform(OperationType.RECOVER, Map.of("inSync", inSync), () -> {
            StatusView status = activeStatus();
            for (StatusView.Member member : status.members()) {
                Await.require(
                        member.reachable() && STEADY_ROLES.contains(member.role()),
                        "node " + member.node() + " is " + member.role());
            }
            for (String node : cluster.machines().servers()) {
                Await.require(cluster.api(node).health().status().equals("UP"), "node " + node + " is DOWN");
            }
            Await.require(status.stores().stream().allMatch(StatusView.Store::reachable), "a store does not answer");
            Await.require(
                    !inSync || status.replication().equals("SYNC"),
                    "replication is " + status.replication() + ": " + status.needs());
            return Map.of("epoch", status.epoch());
        });
    }

    /**
     * Makes the passive site active.
     *
     * @param before the status before the fault
     * @param oldSiteAlive whether the active site still runs, which requires a forced failover
     */
    public Operation failover(StatusView before, boolean oldSiteAlive) throws OperationFailed, InterruptedException {
        NodeApi survivor = cluster.api(cluster.machines()
                .servers(otherSite(Site.ofWord(before.activeSite())))
                .getFirst());
        boolean automatic = !oldSiteAlive && cluster.spec().layout() == Layout.WITNESS;
        return perform(
                OperationType.FAILOVER,
                Map.of(
                        "fromEpoch",
                        before.epoch(),
                        "fromLineage",
                        before.lineage().toString(),
                        "alive",
                        oldSiteAlive),
                () -> {
                    if (!automatic && !survivor.health().role().equals("ACTIVE")) {
                        var _ = survivor.failover(
                                new Requests.Failover(oldSiteAlive, OPERATOR_NAME, "chaos drill", null));
                    }
                    Await.require(
                            survivor.health().writable()
                                    && survivor.health().role().equals("ACTIVE"),
                            "the other site is not active");
                    StatusView after = survivor.status();
                    Await.require(!after.epoch().equals(before.epoch()), "the epoch is unchanged");
                    return Map.of(
                            "epoch", after.epoch(), "lineage", after.lineage().toString());
                });
    }

    /** Waits for the old site to return after a failover, then records and signs its reconcile report. */
    public void reconcile(Operation failover) throws OperationFailed, InterruptedException {
        awaitRecovery(false);
        String lineage = failover.text("fromLineage");
        if (lineage.equals(failover.text("lineage"))) {
            return; // with a witness, both sites stay in one log
        }
        perform(OperationType.RECONCILE, Map.of("lineage", lineage), () -> {
            NodeApi api = cluster.api(monitor.activeNode());
            ReconcileView report = api.reconcileReport();
            Await.require(
                    report.state().equals("DONE")
                            && Objects.toString(report.forkLineage()).equals(lineage),
                    "the report is " + report.state());
            Map<String, String> theirs = new TreeMap<>();
            for (ReconcileView.Setting setting : report.settings()) {
                String value = ResourceClient.valueOf(setting.theirs());
                resources.keyOf(setting.resource()).ifPresent(key -> theirs.put(key, value));
            }
            if (report.needsSignature()) {
                var _ = api.reconcileSign(new Requests.Sign(OPERATOR_NAME, "chaos drill", false));
            }
            return Map.of("forkIndex", report.forkIndex(), "theirs", theirs);
        });
    }

    /** Makes a site active by a planned switchover, unless it already is. */
    public Operation switchover(Site to) throws OperationFailed, InterruptedException {
        return perform(OperationType.SWITCHOVER, Map.of("to", to.word()), () -> {
            StatusView status = activeStatus();
            if (status.activeSite().equals(to.word())) {
                return Map.of("epoch", status.epoch());
            }
            var request = new Requests.Switchover(to.word(), OPERATOR_NAME, "chaos drill", null, 5, 30);
            return Map.of(
                    "epoch", cluster.api(status.node()).switchover(request).epoch());
        });
    }

    private Operation perform(
            OperationType type, Map<String, Object> arguments, Await.Attempt<Map<String, Object>> attempt)
            throws OperationFailed, InterruptedException {
        Operation op = history.invoke(OPERATOR_NAME, type, "", arguments)
                .perform(OPERATION_TIMEOUT, () -> Await.untilSuccess(RECOVERY_TIMEOUT, attempt));
        Await.require(op.isOk(), op + ": " + op.text("error"));
        return op;
    }

    public static Site otherSite(Site site) {
        return site == Site.LOCAL ? Site.DR : Site.LOCAL;
    }
}
