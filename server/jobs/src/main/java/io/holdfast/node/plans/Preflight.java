package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.api.WarmCopyView;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;

/**
 * The checks of a plan that the cluster state answers. Those that only a machine can answer are the tasks PROBE and PREVIEW, which
 * send the orders of the real run as dry runs. Pure; used once.
 */
final class Preflight {
    private final StateQueries queries;
    private final ClusterState state;
    private final PlanResource plan;
    private final RunMode mode;
    private final Site site;
    private final boolean trusted;
    private final long nowMicros;
    private final List<Finding> findings = new ArrayList<>();

    /** @param blocks whether a run would fail at it; otherwise it is only slow or incomplete */
    record Finding(boolean blocks, String problem, String next) {
        @Override
        public String toString() {
            return next.isEmpty() ? problem : problem + ". " + next;
        }
    }

    /**
     * @param site where the clients are to run
     * @param trusted whether the request has {@code --trusted}
     */
    Preflight(StateQueries queries, PlanResource plan, RunMode mode, Site site, boolean trusted, long nowMicros) {
        this.queries = queries;
        this.state = queries.state();
        this.plan = plan;
        this.mode = mode;
        this.site = site;
        this.trusted = trusted || plan.trusted();
        this.nowMicros = nowMicros;
    }

    List<Finding> findings() {
        if (mode == RunMode.MOVE) {
            checkSites();
        }
        plan.steps().forEach(step -> {
            try {
                Plans.targets(queries, step).forEach(this::check);
            } catch (ApiException e) {
                findings.add(new Finding(true, String.valueOf(e.getMessage()), e.next()));
            }
        });
        return findings.stream().distinct().toList();
    }

    /** @throws ApiException REFUSED, with all that blocks */
    void require() {
        List<Finding> blocking = findings().stream().filter(Finding::blocks).toList();
        if (!blocking.isEmpty()) {
            throw ApiException.refused(
                    blocking.getFirst().problem() + "; nothing was stopped",
                    blocking.getFirst().next()
                            + (blocking.size() > 1 ? ". For what else is in the way: holdfast plan list" : ""));
        }
    }

    private void block(String problem, String next) {
        findings.add(new Finding(true, problem, next));
    }

    private void note(String problem) {
        findings.add(new Finding(false, problem, ""));
    }

    private void checkSites() {
        if (queries.activeSite() != site && state.divergenceReports().stream().anyMatch(DivergenceReport::isOpen)) {
            block(
                    "The report of the returned site is not signed, so the switchover would be refused",
                    "Review and sign it: holdfast reconcile");
        }
        if (state.replicationStatus().mode() != ReplicationStatus.Mode.SYNC) {
            block("A move needs both sites in SYNC", "Wait for that: holdfast status");
        }
    }

    private void check(Plans.Target target) {
        Client client = target.client();
        if (client.view().drAddress().isEmpty()) {
            note(client.name() + " has no stand-in");
            return;
        }
        for (String source : target.sources()) {
            if (!RunPlanner.isInService(state, client, source, site)) {
                check(client, source);
            }
        }
    }

    private void check(Client client, String source) {
        String name = client.name() + ":" + source;
        if (MachineFiles.isWholeMachine(source)) {
            block(
                    "The source / of %s would replace its other machine's system".formatted(client.name()),
                    "Make the folders with data sources of their own: holdfast client set --help");
            return;
        }
        if (MachineFiles.areIn(source)) {
            if (!MachinesInService.of(state, client.id()).isReplicated(source)) {
                note(
                        name
                                + " is not restored onto its other machine, which keeps its own accounts, keys, disks and addresses");
            }
            return;
        }
        if (!SourceRestores.isClean(state, client)) {
            // A move restores a backup that it has yet to make, and which inherits its client's last mark.
            block(
                    "The newest backup of %s is suspect or bad, %s"
                            .formatted(
                                    client.name(),
                                    mode == RunMode.MOVE
                                            ? "and a move would restore the same data"
                                            : "so a run needs --last-clean"),
                    "Judge it first: holdfast backups --client %s, then holdfast mark ID good"
                            .formatted(client.name()));
        }
        if (!trusted
                && SourceRestores.needsTrust(source)
                && !Plans.withOptions(List.of(plan), client, RestoreSpec.to(source))
                        .has(RestoreSpec.Flag.TRUSTED)) {
            block(
                    name + " is loaded on its other machine only if the plan or the run is trusted",
                    "Set 'trusted' in the plan, or add --trusted");
        }
        WarmCopies copies = new WarmCopies(queries, client, nowMicros);
        if (site == Site.DR && copies.sources().contains(source)) {
            WarmCopyView view = copies.view(source);
            if (!client.view().warm()) {
                note(client.name() + " is not warm, so a run must restore all of its data");
            } else if (view.holds() == null && view.state() != WarmCopyView.State.UPDATING) {
                note(name + ": " + view.summary());
            }
        }
    }
}
