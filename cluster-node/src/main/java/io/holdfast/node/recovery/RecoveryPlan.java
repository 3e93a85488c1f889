package io.holdfast.node.recovery;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Decides how to recover a lost node, based on which other nodes respond. Pure. The first row that applies:
 *
 * <pre>
 * a node leads an active site                        JOIN       as a new member; the cluster keeps its state
 * a majority of a site has the state                 FAIL_OVER  that site takes over first
 * a node of this site waits with a recovered state   FOLLOW     with the same state, to form a majority
 * anything else                                      ALONE      from a store's copy, in an epoch far above
 * </pre>
 *
 * @param peer the running node to recover from; empty for ALONE
 */
record RecoveryPlan(Strategy strategy, Optional<NodeDescription> peer) {
    /**
     * The minimum epoch increase when a node recovers alone. Its copy may have missed changes of the active site, each using
     * one or two epoch numbers. Agents reject an increase above {@link Epoch#MAX_LEAP}.
     */
    static final int MIN_EPOCH_LEAP = 100;

    enum Strategy {
        JOIN,
        FAIL_OVER,
        FOLLOW,
        ALONE
    }

    /**
     * Plans a node's recovery.
     *
     * @param answers the responses of the other nodes
     * @param lost other nodes of its site whose disks are lost
     * @throws ApiException if no strategy is currently safe
     */
    static RecoveryPlan of(Mbr mbr, String nodeId, List<NodeDescription> answers, Set<String> lost) {
        Site site = mbr.siteOf(nodeId).orElseThrow();
        Set<String> silent = mbr.nodes(site).stream()
                .map(NodeAddress::id)
                .filter(id -> !id.equals(nodeId))
                .collect(Collectors.toCollection(TreeSet::new));
        answers.forEach(answer -> silent.remove(answer.node()));
        if (!silent.containsAll(lost)) {
            throw ApiException.usage(
                    "--lost names %s; the other nodes of site %s that do not answer are %s."
                            .formatted(lost, site.word(), silent),
                    "Name only those.");
        }
        silent.removeAll(lost);
        RecoveryPlan plan = choose(mbr, site, answers);
        if (!silent.isEmpty() && (plan.strategy == Strategy.JOIN || plan.strategy == Strategy.FAIL_OVER)) {
            throw refusal(
                    nodeId,
                    String.join(", ", silent)
                            + " of its site does not answer, and may have counted its lost vote in a failover",
                    "Start it first; or, if it is lost, too, add --lost %s."
                            .formatted(String.join(" --lost ", silent)));
        }
        if (plan.strategy == Strategy.FAIL_OVER
                && !plan.peer.orElseThrow().hasRole(SiteRole.STANDBY, SiteRole.AWAIT_CONFIRM)) {
            NodeDescription other = plan.peer.orElseThrow();
            throw refusal(
                    nodeId,
                    "there is no leader, and node " + other.node() + " is " + other.state(),
                    "Repeat it in a minute. If it stays so, stop that site, and recover from a store.");
        }
        if (plan.strategy != Strategy.JOIN
                && mbr.node(nodeId).filter(NodeAddress::isStorageNode).isPresent()) {
            throw refusal(
                    nodeId, "it is a storage node, and no site is active", "Recover the first node of a site first.");
        }
        if (plan.strategy == Strategy.ALONE && site == Site.WITNESS) {
            throw refusal(nodeId, "it is the witness, and no site is active", "Recover a node with a store first.");
        }
        return plan;
    }

    private static RecoveryPlan choose(Mbr mbr, Site site, List<NodeDescription> answers) {
        Comparator<NodeDescription> newest = Comparator.<NodeDescription, Epoch>comparing(
                        d -> d.epoch().orElseThrow())
                .thenComparing(d -> !d.hasRole(SiteRole.STANDBY));
        List<NodeDescription> knowing = answers.stream()
                .filter(d -> d.site() != Site.WITNESS && d.epoch().isPresent())
                .filter(d ->
                        mbr.node(d.node()).filter(NodeAddress::isStorageNode).isEmpty())
                .toList();
        Optional<NodeDescription> leader = knowing.stream()
                .filter(d -> d.leader() && d.hasRole(SiteRole.ACTIVE))
                .max(newest);
        if (leader.isPresent()) {
            return new RecoveryPlan(Strategy.JOIN, leader);
        }
        Optional<NodeDescription> able = knowing.stream()
                .filter(d -> knowing.stream().filter(o -> o.site() == d.site()).count()
                        > mbr.nodes(d.site()).size() / 2)
                .max(newest);
        if (able.isPresent()) {
            return new RecoveryPlan(Strategy.FAIL_OVER, able);
        }
        Optional<NodeDescription> waiting = answers.stream()
                .filter(d -> d.site() == site
                        && d.hasRole(SiteRole.STANDBY)
                        && d.epoch().isEmpty())
                .filter(d -> d.promise()
                        .filter(p -> p.n() > MIN_EPOCH_LEAP && p.site() == site)
                        .isPresent())
                .findFirst();
        return new RecoveryPlan(waiting.isPresent() ? Strategy.FOLLOW : Strategy.ALONE, waiting);
    }

    /**
     * Returns the epoch to promise when recovering alone. It is randomized so that two recoveries from copies of one store
     * differ.
     */
    static Epoch leapEpoch(Epoch highest, Site site, RandomGenerator random) {
        return new Epoch(highest.n() + MIN_EPOCH_LEAP + random.nextInt(MIN_EPOCH_LEAP), site);
    }

    static ApiException refusal(String node, String reason, String hint) {
        return ApiException.refused("Node " + node + " is not recovered: " + reason + ".", hint);
    }
}
