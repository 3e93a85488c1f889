package io.holdfast.harness.fault;

import io.holdfast.chaos.cluster.ClusterBackend;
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
record SiteFaults(RunContext run, Targets targets) {
    /** Long enough for the active site to begin acknowledging writes alone. */
    private static final Duration DIVERGENCE = Duration.ofSeconds(10);

    private ClusterBackend backend() {
        return run.machines().backend();
    }

    /** Kills the active site. Every protected backup must restore before that site is back. */
    Injection siteLoss() throws IOException, InterruptedException {
        List<String> lost = run.machines().all(targets.active());
        backend().kill(lost);
        return new Injection(
                lost,
                () -> {
                    Operation failover = run.operator().failover(targets.status(), false);
                    run.backups()
                            .requireRestores(
                                    "nemesis",
                                    run.backups().live().stream()
                                            .filter(run.backups()::isProtected)
                                            .toList());
                    Thread.sleep(Duration.ofSeconds(2));
                    backend().start(lost);
                    run.operator().reconcile(failover);
                    return change(failover);
                });
    }

    /** Kills the active site's servers. The client without a stand-in must be served by the new site, and again after failback. */
    Injection serverLoss() throws IOException, InterruptedException {
        List<String> lost = run.machines().servers(targets.active());
        backend().kill(lost);
        return new Injection(
                lost,
                () -> {
                    Operation failover = run.operator().failover(targets.status(), false);
                    run.backups().requireSurvivorServed("nemesis");
                    backend().start(lost);
                    run.operator().reconcile(failover);
                    run.operator().awaitRecovery(true);
                    run.operator().switchover(targets.active());
                    run.backups().requireSurvivorServed("nemesis");
                    return change(failover) + ", and both sites served the surviving client";
                });
    }

    Injection forcedFailover(String target) throws IOException {
        List<String> old = run.machines().all(targets.active());
        boolean partitioned = target.equals("partitioned");
        if (partitioned) {
            backend().partition(old, targets.rest(old));
        }
        return new Injection(
                old,
                () -> {
                    Operation failover = run.operator().failover(targets.status(), true);
                    if (partitioned) {
                        Thread.sleep(DIVERGENCE);
                    }
                    boolean cut = backend().heal() > 0;
                    run.operator().reconcile(failover);
                    return cut == partitioned ? change(failover) : "";
                });
    }

    private static String change(Operation failover) {
        return "epoch " + failover.text("epoch") + " replaced " + failover.text("fromEpoch");
    }

    Injection switchover() {
        return new Injection(
                run.machines().servers(targets.active()),
                () -> {
                    String there = run.operator().switchover(targets.passive()).text("epoch");
                    run.operator().awaitRecovery(true);
                    String back = run.operator().switchover(targets.active()).text("epoch");
                    return back.equals(there)
                            ? ""
                            : "epochs " + targets.status().epoch() + ", " + there + ", " + back;
                });
    }

    Injection rehearsal() {
        List<String> nodes = targets.resolve("passive-store");
        return new Injection(
                nodes,
                () -> {
                    RehearsalView report;
                    try {
                        report =
                                run.cluster()
                                        .api(nodes.getFirst())
                                        .rehearse(new Requests.Rehearsal(2, null));
                    } catch (ApiException e) {
                        throw OperationFailed.perhaps(e.getMessage());
                    }
                    Await.require(
                            report.productionUntouched(), "the rehearsal has changed production");
                    Await.require(
                            report.verdict() != RehearsalView.Verdict.FAILED,
                            "the rehearsal has failed: " + report.problems());
                    return report.sandboxEpoch() == null
                            ? ""
                            : "a sandbox opened epoch " + report.sandboxEpoch();
                });
    }
}
