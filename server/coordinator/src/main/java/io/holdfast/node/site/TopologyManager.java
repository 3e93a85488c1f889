package io.holdfast.node.site;

import io.holdfast.common.Retry;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.modeswitch.TopologyChangeSteps;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftMember;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.NodeMoveRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds and removes sites and storage nodes, and moves nodes, by the steps of {@link TopologyChangeSteps}. Runs on the leader of the active site; blocks. */
public record TopologyManager(
        RaftHost raft, RaftClusterStateStore stateStore, PeerMonitor peerMonitor, Supplier<SiteState> siteState) {
    private static final Logger LOG = LoggerFactory.getLogger(TopologyManager.class);

    /** Shorter than the REST caller's timeout. */
    private static final Duration PROPAGATION_TIMEOUT = Duration.ofSeconds(20);

    /** Implements {@link SiteApi#changeSite}, and returns the new MBR as JSON. */
    public String change(SiteApi.SiteChange request) {
        Site site = Site.ofWord(request.site());
        String operator = Caller.current().map(Caller::id).orElse("operator");
        String node = request.node();
        if (Boolean.TRUE.equals(request.move())) {
            if (node == null || request.hosts().size() != 1) {
                throw ApiException.usage("A move names one node and one host", "See: holdfast node move --help");
            }
            String host = Endpoint.ofHost(request.hosts().getFirst()).host();
            return MbrFormat.toJson(moveNode(node, host, operator)).print();
        }
        if (node != null) {
            return MbrFormat.toJson(
                            request.hosts().isEmpty()
                                    ? removeStorageNode(site, node, operator)
                                    : addStorageNode(site, node, request.hosts(), operator))
                    .print();
        }
        if (site == Site.LOCAL) {
            throw ApiException.usage(
                    "Site local cannot be added or removed: every cluster has it", "Name dr or witness");
        }
        return MbrFormat.toJson(
                        request.hosts().isEmpty()
                                ? removeSite(site, operator)
                                : addSite(site, request.hosts(), operator))
                .print();
    }

    private Mbr mbr() {
        return stateStore.queries().mbr();
    }

    /**
     * Adds a site to the MBR, and returns when its nodes may get keys. Idempotent until one of them has joined.
     *
     * @throws ApiException UNKNOWN if the site was added, but not all nodes know of it yet
     */
    private Mbr addSite(Site site, List<String> hosts, String operator) {
        Mbr current = mbr();
        List<NodeAddress> nodes = ClusterPlan.nodes(site, hosts);
        if (current.leaving().isPresent()) {
            throw removalInProgress(current);
        }
        if (!current.has(site)) {
            requireHosts(current, site, hosts);
            commitMbr(current.withSite(site, nodes), true, operator, "added site " + site.word());
        } else if (!current.nodes(site).equals(nodes) || hasJoined(nodes)) {
            String currentHosts = String.join(
                    ", ", current.nodes(site).stream().map(NodeAddress::host).toList());
            throw ApiException.refused(
                    "Cluster %s has site %s already, at %s".formatted(current.name(), site.word(), currentHosts),
                    "To put it elsewhere, first: holdfast site remove " + site.word());
        }
        awaitPropagation(() -> mbr().has(site), site != Site.DR, "Site " + site.word() + " is listed");
        return mbr();
    }

    /** Does not wait for the moved node, which is given the new MBR before it starts. Idempotent. */
    private Mbr moveNode(String id, String host, String operator) {
        Mbr current = mbr();
        if (current.node(id).filter(node -> node.host().equals(host)).isPresent()) {
            return current;
        }
        NodeMoveRules.refusal(stateStore.state(), id, host).ifPresent(no -> {
            throw ApiException.refused("Node " + id + " is not moved: " + no.why(), no.advice());
        });
        if (current.siteOf(id).equals(Optional.of(current.activeSite()))
                || peerMonitor.pollAll().stream()
                        .anyMatch(seen -> seen.reachable() && seen.node().id().equals(id))) {
            throw ApiException.refused(
                    "Node " + id + " is not moved: it is running", "Stop it first; see: holdfast node move --help");
        }
        commitMbr(current.withHost(id, host), false, operator, "moved node " + id + " to " + host);
        return mbr();
    }

    /** Idempotent until the node has joined. */
    private Mbr addStorageNode(Site site, String id, List<String> hosts, String operator) {
        Mbr current = mbr();
        if (site == Site.WITNESS || !current.has(site) || hosts.size() != 1) {
            throw ApiException.usage(
                    "A storage node has one host, at site local, or at dr where there is one",
                    "See: holdfast node add --help");
        }
        NodeAddress node = current.nodes(site).getFirst().storageBeside(id, hosts.getFirst());
        if (!current.allNodes(site).contains(node) || hasJoined(List.of(node))) {
            requireUnusedNameAndHost(current, node);
            List<NodeAddress> nodes = new ArrayList<>(current.allNodes(site));
            nodes.add(node);
            commitMbr(current.withSite(site, nodes), needsOtherSite(), operator, "added node " + id);
        }
        awaitPropagation(() -> mbr().node(id).isPresent(), needsOtherSite(), "Node " + id + " is listed");
        return mbr();
    }

    private static void requireUnusedNameAndHost(Mbr current, NodeAddress node) {
        if (current.leaving().isPresent()) {
            throw removalInProgress(current);
        }
        requireNotFormerHost(current, node.host());
        Optional<NodeAddress> taken = current.node(node.id()).or(() -> current.nodeAt(node.host()));
        if (taken.isPresent()) {
            throw ApiException.refused(
                    "There is a node " + taken.get().id() + " at " + taken.get().host(),
                    "Choose another name and another machine; for new keys: holdfast node enrol "
                            + taken.get().id());
        }
        for (Site later : List.of(Site.DR, Site.WITNESS)) {
            int count = current.has(later)
                    ? 0
                    : later == Site.DR ? current.nodes(Site.LOCAL).size() : 1;
            if (IntStream.rangeClosed(1, count)
                    .anyMatch(n -> ClusterPlan.nodeId(later, n).equals(node.id()))) {
                throw ApiException.usage(
                        "The name " + node.id() + " is reserved for site " + later.word(),
                        "Choose another one, such as l4");
            }
        }
    }

    private Mbr removeStorageNode(Site site, String id, String operator) {
        Mbr current = mbr();
        List<NodeAddress> nodes = new ArrayList<>(current.allNodes(site));
        if (!nodes.removeIf(node -> node.id().equals(id) && node.isStorageNode())) {
            throw ApiException.refused(
                    "Site " + site.word() + " has no storage node " + id,
                    "Any other node is replaced, not removed: holdfast node enrol " + id);
        }
        if (current.leaving().isPresent()) {
            throw removalInProgress(current);
        }
        commitMbr(current.withSite(site, nodes), needsOtherSite(), operator, "removed node " + id);
        return mbr();
    }

    private static void requireNotFormerHost(Mbr current, String host) {
        Optional<NodeAddress> moved =
                current.nodeAt(host).filter(node -> !node.host().equals(host));
        if (moved.isPresent()) {
            throw ApiException.refused(
                    "Node %s has moved from %s, which still stands for it in the settings and in backups"
                            .formatted(moved.get().id(), host),
                    "Choose another address, or a host name");
        }
    }

    private boolean hasJoined(List<NodeAddress> nodes) {
        return raft.members(stateStore.lineage()).stream()
                .anyMatch(m -> nodes.stream().anyMatch(n -> n.id().equals(m.nodeId())));
    }

    private void requireHosts(Mbr current, Site site, List<String> hosts) {
        int wanted = site == Site.WITNESS ? 1 : current.nodes(Site.LOCAL).size();
        if (hosts.size() != wanted || Set.copyOf(hosts).size() != wanted) {
            String hostCount = wanted == 1 ? "one host" : wanted + " different hosts";
            String likeLocalNote = site == Site.DR ? ", as site local has" : "";
            throw ApiException.usage(
                    "Site %s needs %s%s".formatted(site.word(), hostCount, likeLocalNote),
                    "See: holdfast site add --help");
        }
        List<DeviceResource> devices = stateStore.queries().devices();
        for (String host : hosts) {
            requireNotFormerHost(current, host);
            if (current.nodeAt(host).isPresent() || devices.stream().anyMatch(d -> d.ip().equals(host))) {
                throw ApiException.usage(
                        "Host " + host + " belongs to another site of this cluster", "Name a machine at another place");
            }
        }
    }

    /**
     * Removes a site, and returns when no node lists it any more. Idempotent.
     *
     * @throws ApiException UNKNOWN if the removal has begun but is not complete
     */
    private Mbr removeSite(Site site, String operator) {
        Mbr current = mbr();
        if (!current.has(site)) {
            if (current.revision() > 1) {
                return current; // succeed, because an interrupted command still has to revoke the
                // site's nodes
            }
            throw ApiException.notFound(
                    "Cluster " + current.name() + " has no site " + site.word(), "See: holdfast node list");
        }
        if (current.leaving().isEmpty()) {
            commitMbr(current.withLeaving(site), needsOtherSite(), operator, "removes site " + site.word());
        } else if (current.leaving().get() != site) {
            throw removalInProgress(current);
        }
        awaitPropagation(() -> !mbr().has(site), needsOtherSite(), "Site " + site.word() + " is being removed");
        return mbr();
    }

    private boolean needsOtherSite() {
        return !stateStore.state().isAbandoned(mbr().activeSite().peer());
    }

    private static ApiException removalInProgress(Mbr current) {
        String site = current.leaving().orElseThrow().word();
        return ApiException.refused(
                "Site " + site + " is being removed, and sites change one at a time",
                "See what that waits for: holdfast site remove " + site);
    }

    private void commitMbr(Mbr next, boolean includeOtherSite, String operator, String auditAction) {
        peerMonitor.pollAll();
        Set<String> lagging = laggingNodes(next.revision() - 1, includeOtherSite);
        if (!lagging.isEmpty()) {
            throw ApiException.refused(
                    "Refused to change the sites: every node has to take part, and " + describeLagging(lagging),
                    next.leaving().isPresent() && next.activeSite() == Site.LOCAL
                            ? "Start or upgrade them. If site dr is permanently lost, or never started, first: holdfast site abandon dr"
                            : "Start or upgrade them; see: holdfast node list");
        }
        stateStore.submit(new StateCommand.PutMbr(next));
        stateStore.submit(new StateCommand.AuditNote(operator, auditAction, "revision " + next.revision()));
    }

    private static String describeLagging(Set<String> lagging) {
        return "these are unreachable, behind, or of an older version: " + String.join(", ", lagging);
    }

    private Set<String> laggingNodes(long revision, boolean includeOtherSite) {
        Map<String, TopologyChangeSteps.MemberReport> reports = new HashMap<>();
        for (PeerMonitor.PeerStatus seen : peerMonitor.all()) {
            NodeDescription node = seen.description().orElse(null);
            if (seen.reachable() && node != null && node.promise().isPresent()) {
                reports.put(
                        node.node(),
                        new TopologyChangeSteps.MemberReport(
                                node.mbrRevision(), node.promise().get()));
            }
        }
        return TopologyChangeSteps.laggingMembers(siteState.get(), revision, reports, includeOtherSite);
    }

    private void awaitPropagation(BooleanSupplier written, boolean includeOtherSite, String progressMessage) {
        Retry retry = Retry.upTo(PROPAGATION_TIMEOUT, SiteStateMachineDriver.POLL_INTERVAL);
        while (true) {
            boolean stands = written.getAsBoolean();
            Set<String> lagging = laggingNodes(mbr().revision(), includeOtherSite);
            if (stands && lagging.isEmpty()) {
                return;
            }
            if (!retry.tryPause()) {
                String laggingNote = lagging.isEmpty() ? "" : "; of the nodes, " + describeLagging(lagging);
                throw ApiException.unknown(
                        "%s, and the change is not complete%s".formatted(progressMessage, laggingNote),
                        "Run the same command again; see: holdfast node list");
            }
        }
    }

    /** Completes a site's removal (S4 in {@link TopologyChangeSteps}) once all nodes know. Call on the member adoption thread. */
    public void finishSiteRemoval() {
        Mbr current = mbr();
        Optional<Site> leaving = current.leaving();
        if (leaving.isEmpty()
                || !laggingNodes(current.revision(), needsOtherSite()).isEmpty()) {
            return;
        }
        Mbr next = current.withSite(leaving.get(), List.of());
        try {
            raft.changeMembers(stateStore.lineage(), members -> remainingMembers(next, members));
            stateStore.submitWhileLeading(new StateCommand.PutMbr(next), UUID.randomUUID());
        } catch (IOException | ApiException e) {
            LOG.info("Site {} is not removed yet: {}", leaving.get().word(), e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Without a witness the active site needs the majority, so the other site's nodes become listeners until adopted again. */
    private static List<RaftMember> remainingMembers(Mbr next, List<RaftMember> members) {
        return members.stream()
                .filter(m -> next.node(m.nodeId()).isPresent())
                .map(m -> next.siteOf(m.nodeId()).equals(Optional.of(next.activeSite()))
                        ? m
                        : new RaftMember(m.nodeId(), m.incarnation(), m.raft(), false, 0))
                .toList();
    }
}
