package io.holdfast.node.recovery;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.NodeMoveRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Records a node's new host in the cluster state, for {@code node move} and {@code recover --host}. Each step can be repeated. */
record HostChange(String node, String host, RecoveryReport findings) {
    /** Throws if the MBR rules out the move. */
    void requirePossible(Mbr mbr) {
        if (!isDone(mbr)) {
            NodeMoveRules.refusal(mbr, node, host).ifPresent(this::refuse);
        }
    }

    void requirePossible(ClusterState state) {
        if (!isDone(state.mbr().orElseThrow())) {
            NodeMoveRules.refusal(state, node, host).ifPresent(this::refuse);
        }
    }

    boolean isDone(Mbr mbr) {
        return mbr.node(node).filter(listed -> listed.host().equals(host)).isPresent();
    }

    /** Records the move through the leader of the active site. */
    void record(ClusterState state, RecoveryCertIssuer issuer, NodeAddress leader) {
        requirePossible(state);
        String site = state.mbr().flatMap(mbr -> mbr.siteOf(node)).orElseThrow().word();
        SiteApi.SiteChange change = new SiteApi.SiteChange(site, List.of(host), node, true);
        var _ = issuer.callAsOperator(leader, api -> api.changeSite(change));
    }

    /** Records the move in the state from which the node will take over. */
    void record(StateRollForward rollForward) {
        requirePossible(rollForward.state());
        Mbr mbr = rollForward.state().mbr().orElseThrow();
        if (!isDone(mbr)) {
            rollForward.apply(new StateCommand.PutMbr(mbr.withHost(node, host)));
            rollForward.apply(new StateCommand.AuditNote(
                    "recovery", "moved node " + node + " to " + host, "revision " + (mbr.revision() + 1)));
        }
    }

    /** Reports the move, and the settings that the operator must update manually. */
    void report(ClusterState moved) {
        StateQueries queries = StateQueries.of(moved);
        NodeAddress now = queries.mbr().node(node).orElseThrow();
        findings.addResult(
                "Node " + node + " is at " + host + ".",
                Map.of("node", node, "host", host, "formerHosts", now.formerHosts()));
        if (now.formerHosts().isEmpty()) {
            return;
        }
        findings.addNextStep("once it runs, put a new copy of its mbr.json into the safe");
        String otherSiteNote = queries.mbr().has(Site.DR)
                ? "operators' contexts learn the address from the other site; without it, "
                : "";
        findings.addNextStep("%sin each other operator's context.json, set node %s's \"rest\": \"%s\""
                .formatted(otherSiteNote, node, now.rest()));
        findings.addNextStep("change the address in portal.yml, monitoring and single sign-on, if you use them");
        String formerHost = now.formerHosts().getLast();
        queries.clients().stream()
                .map(StateQueries.Client::view)
                .filter(client -> !client.retired())
                .filter(client -> Stream.concat(Stream.of(client.address()), client.drAddress().stream())
                        .anyMatch(at -> at.host().equals(formerHost)))
                .forEach(client -> findings.addNextStep(
                        "client %s is still dialled at %s; if it has moved too: holdfast client enrol --help"
                                .formatted(client.name(), formerHost)));
    }

    private void refuse(NodeMoveRules.Refusal refusal) {
        throw refused(refusal.why(), refusal.advice());
    }

    ApiException refused(String reason, String hint) {
        return ApiException.refused("Node " + node + " is not moved: " + reason + ".", hint);
    }
}
