package io.holdfast.harness.fault;

import io.holdfast.harness.cluster.Await;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.Requests;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Changes of the active site, each with what the operator then has to do. */
record SiteFaults(RunContext context, Targets targets) {
    /** Long enough for the active site to begin acknowledging writes alone. */
    private static final Duration DIVERGENCE_TIME = Duration.ofSeconds(10);

    /** Kills the active site. Every protected backup must restore before that site is back. */
    Injection siteLoss() throws IOException, InterruptedException {
        List<String> lost = context.machines().all(targets.activeSite());
        context.backend().kill(lost);
        return new Injection(lost, () -> {
            Operation failover = context.operator().failover(targets.status(), false);
            context.backups()
                    .requireRestores(
                            "nemesis",
                            context.backups().liveBackups().stream()
                                    .filter(context.backups()::isProtected)
                                    .toList());
            Thread.sleep(Duration.ofSeconds(2));
            context.backend().start(lost);
            context.operator().reconcile(failover);
            return describeEpochChange(failover);
        });
    }

    /** Kills the active site's servers. The client without a stand-in must be served by the new site, and again after failback. */
    Injection serverLoss() throws IOException, InterruptedException {
        List<String> lost = context.machines().servers(targets.activeSite());
        context.backend().kill(lost);
        return new Injection(lost, () -> {
            Operation failover = context.operator().failover(targets.status(), false);
            context.backups().requireSurvivorServed("nemesis");
            context.backend().start(lost);
            context.operator().reconcile(failover);
            context.operator().awaitRecovery(true);
            context.operator().switchover(targets.activeSite());
            context.backups().requireSurvivorServed("nemesis");
            return describeEpochChange(failover) + ", and both sites served the surviving client";
        });
    }

    Injection forcedFailover(String target) throws IOException {
        List<String> old = context.machines().all(targets.activeSite());
        boolean partitioned = target.equals("partitioned");
        if (partitioned) {
            context.backend().partition(old, targets.allExcept(old));
        }
        return new Injection(old, () -> {
            Operation failover = context.operator().failover(targets.status(), true);
            if (partitioned) {
                Thread.sleep(DIVERGENCE_TIME);
            }
            boolean cut = context.backend().heal() > 0;
            context.operator().reconcile(failover);
            return cut == partitioned ? describeEpochChange(failover) : "";
        });
    }

    private static String describeEpochChange(Operation failover) {
        return "epoch " + failover.text("epoch") + " replaced " + failover.text("fromEpoch");
    }

    Injection switchover() {
        return new Injection(context.machines().servers(targets.activeSite()), () -> {
            String there = context.operator().switchover(targets.passiveSite()).text("epoch");
            context.operator().awaitRecovery(true);
            String back = context.operator().switchover(targets.activeSite()).text("epoch");
            return back.equals(there) ? "" : "epochs " + targets.status().epoch() + ", " + there + ", " + back;
        });
    }

    Injection rehearsal() {
        List<String> nodes = targets.resolve("passive-store");
        return new Injection(nodes, () -> {
            RehearsalView report;
            try {
                report = context.cluster().api(nodes.getFirst()).rehearse(new Requests.Rehearsal(2, null));
            } catch (ApiException e) {
                throw OperationFailed.indeterminate(e.getMessage());
            }
            Await.require(report.productionUntouched(), "the rehearsal has changed production");
            Await.require(
                    report.verdict() != RehearsalView.Verdict.FAILED, "the rehearsal has failed: " + report.problems());
            return report.sandboxEpoch() == null ? "" : "a sandbox opened epoch " + report.sandboxEpoch();
        });
    }
}
