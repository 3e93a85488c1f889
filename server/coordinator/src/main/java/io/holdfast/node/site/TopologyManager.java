package io.holdfast.node.site;

import io.holdfast.modeswitch.SiteState;
import io.holdfast.modeswitch.TopologyChangeSteps;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.init.ClusterPlan;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftMember;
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
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds and removes sites and storage nodes, and moves nodes, by the steps of {@link TopologyChangeSteps}. Runs on the leader of the active site; blocks. */
public final class TopologyManager {
    private static final Logger LOG = LoggerFactory.getLogger(TopologyManager.class);

    /** Shorter than the REST caller's timeout. */
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final RaftHost raft;
    private final RaftClusterStateStore log;
    private final PeerMonitor watch;
    private final Supplier<SiteState> machine;

    public TopologyManager(
            RaftHost raft,
            RaftClusterStateStore log,
            PeerMonitor watch,
            Supplier<SiteState> machine) {
        this.raft = raft;
        this.log = log;
        this.watch = watch;
        this.machine = machine;
    }

    /** Implements {@link SiteApi#changeSite}, and returns the new MBR as JSON. */
    public String change(SiteApi.SiteChange request) {
        Site site = Site.ofWord(request.site());
        String operator = Caller.current().map(Caller::id).orElse("operator");
        String node = request.node();
        if (Boolean.TRUE.equals(request.move())) {
            if (node == null || request.hosts().size() != 1) {
                throw new ApiException(
                        ApiException.Kind.USAGE,
                        "A move names one node and one host",
                        "See: holdfast node move --help");
            }
            String host = Endpoint.ofHost(request.hosts().getFirst()).host();
            return MbrFormat.toJson(move(node, host, operator)).print();
        }
        if (node != null) {
            return MbrFormat.toJson(
                            request.hosts().isEmpty()
                                    ? removeStorageNode(site, node, operator)
                                    : addStorageNode(site, node, request.hosts(), operator))
                    .print();
        }
        if (site == Site.LOCAL) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "Site local cannot be added or removed: every cluster has it",
                    "Name dr or witness");
        }
        return MbrFormat.toJson(
                        request.hosts().isEmpty()
                                ? remove(site, operator)
                                : add(site, request.hosts(), operator))
                .print();
    }

    private Mbr mbr() {
        return StateQueries.in(log.state()).mbr();
    }

    /**
     * Adds a site to the MBR, and returns when its nodes may get keys. Idempotent until one of them has joined.
     *
     * @throws ApiException UNKNOWN if the site was added, but not all nodes know of it yet
     */
    private Mbr add(Site site, List<String> hosts, String operator) {
        Mbr now = mbr();
        List<NodeAddress> nodes = ClusterPlan.nodes(site, hosts);
        if (now.leaving().isPresent()) {
            throw stillLeaves(now);
        }
        if (!now.has(site)) {
            requireHosts(now, site, hosts);
            revise(now.withSite(site, nodes), true, operator, "added site " + site.word());
        } else if (!now.nodes(site).equals(nodes) || hasJoined(nodes)) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Cluster "
                            + now.name()
                            + " has site "
                            + site.word()
                            + " already, at "
                            + String.join(
                                    ", ", now.nodes(site).stream().map(NodeAddress::host).toList()),
                    "To put it elsewhere, first: holdfast site remove " + site.word());
        }
        await(() -> mbr().has(site), site != Site.DR, "Site " + site.word() + " is listed");
        return mbr();
    }

    /** Does not wait for the moved node, which is given the new MBR before it starts. Idempotent. */
    private Mbr move(String id, String host, String operator) {
        Mbr now = mbr();
        if (now.node(id).filter(node -> node.host().equals(host)).isPresent()) {
            return now;
        }
        NodeMoveRules.refusal(log.state(), id, host)
                .ifPresent(no -> {
                    throw new ApiException(
                            ApiException.Kind.REFUSED,
                            "Node " + id + " is not moved: " + no.why(),
                            no.advice());
                });
        if (now.siteOf(id).equals(Optional.of(now.activeSite()))
                || watch.round().stream()
                        .anyMatch(seen -> seen.reachable() && seen.node().id().equals(id))) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Node " + id + " is not moved: it is running",
                    "Stop it first; see: holdfast node move --help");
        }
        revise(now.withHost(id, host), false, operator, "moved node " + id + " to " + host);
        return mbr();
    }

    /** Idempotent until the node has joined. */
    private Mbr addStorageNode(Site site, String id, List<String> hosts, String operator) {
        Mbr now = mbr();
        if (site == Site.WITNESS || !now.has(site) || hosts.size() != 1) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "A storage node has one host, at site local, or at dr where there is one",
                    "See: holdfast node add --help");
        }
        NodeAddress node = now.nodes(site).getFirst().storageBeside(id, hosts.getFirst());
        if (!now.allNodes(site).contains(node) || hasJoined(List.of(node))) {
            requireFree(now, node);
            List<NodeAddress> nodes = new ArrayList<>(now.allNodes(site));
            nodes.add(node);
            revise(now.withSite(site, nodes), asksOtherSite(), operator, "added node " + id);
        }
        await(() -> mbr().node(id).isPresent(), asksOtherSite(), "Node " + id + " is listed");
        return mbr();
    }

    private static void requireFree(Mbr now, NodeAddress node) {
        if (now.leaving().isPresent()) {
            throw stillLeaves(now);
        }
        requireNotFormer(now, node.host());
        Optional<NodeAddress> taken = now.node(node.id()).or(() -> now.nodeAt(node.host()));
        if (taken.isPresent()) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "There is a node " + taken.get().id() + " at " + taken.get().host(),
                    "Choose another name and another machine; for new keys: holdfast node enrol "
                            + taken.get().id());
        }
        for (Site later : List.of(Site.DR, Site.WITNESS)) {
            int count = now.has(later) ? 0 : later == Site.DR ? now.nodes(Site.LOCAL).size() : 1;
            if (IntStream.rangeClosed(1, count)
                    .anyMatch(n -> ClusterPlan.nodeId(later, n).equals(node.id()))) {
                throw new ApiException(
                        ApiException.Kind.USAGE,
                        "The name " + node.id() + " is reserved for site " + later.word(),
                        "Choose another one, such as l4");
            }
        }
    }

    private Mbr removeStorageNode(Site site, String id, String operator) {
        Mbr now = mbr();
        List<NodeAddress> nodes = new ArrayList<>(now.allNodes(site));
        if (!nodes.removeIf(node -> node.id().equals(id) && node.isStorageNode())) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Site " + site.word() + " has no storage node " + id,
                    "Any other node is replaced, not removed: holdfast node enrol " + id);
        }
        if (now.leaving().isPresent()) {
            throw stillLeaves(now);
        }
        revise(now.withSite(site, nodes), asksOtherSite(), operator, "removed node " + id);
        return mbr();
    }

    private static void requireNotFormer(Mbr now, String host) {
        Optional<NodeAddress> moved = now.nodeAt(host).filter(node -> !node.host().equals(host));
        if (moved.isPresent()) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Node "
                            + moved.get().id()
                            + " has moved from "
                            + host
                            + ", which still stands for it in the settings and in backups",
                    "Choose another address, or a host name");
        }
    }

    private boolean hasJoined(List<NodeAddress> nodes) {
        return raft.members(log.lineage()).stream()
                .anyMatch(m -> nodes.stream().anyMatch(n -> n.id().equals(m.nodeId())));
    }

    private void requireHosts(Mbr now, Site site, List<String> hosts) {
        int wanted = site == Site.WITNESS ? 1 : now.nodes(Site.LOCAL).size();
        if (hosts.size() != wanted || Set.copyOf(hosts).size() != wanted) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "Site "
                            + site.word()
                            + " needs "
                            + (wanted == 1 ? "one host" : wanted + " different hosts")
                            + (site == Site.DR ? ", as site local has" : ""),
                    "See: holdfast site add --help");
        }
        List<DeviceResource> devices = StateQueries.in(log.state()).devices();
        for (String host : hosts) {
            requireNotFormer(now, host);
            if (now.nodeAt(host).isPresent()
                    || devices.stream().anyMatch(d -> d.ip().equals(host))) {
                throw new ApiException(
                        ApiException.Kind.USAGE,
                        "Host " + host + " belongs to another site of this cluster",
                        "Name a machine at another place");
            }
        }
    }

    /**
     * Removes a site, and returns when no node lists it any more. Idempotent.
     *
     * @throws ApiException UNKNOWN if the removal has begun but is not complete
     */
    private Mbr remove(Site site, String operator) {
        Mbr now = mbr();
        if (!now.has(site)) {
            if (now.revision() > 1) {
                return now; // succeed, because an interrupted command still has to revoke the site's nodes
            }
            throw new ApiException(
                    ApiException.Kind.NOT_FOUND,
                    "Cluster " + now.name() + " has no site " + site.word(),
                    "See: holdfast node list");
        }
        if (now.leaving().isEmpty()) {
            revise(now.withLeaving(site), asksOtherSite(), operator, "removes site " + site.word());
        } else if (now.leaving().get() != site) {
            throw stillLeaves(now);
        }
        await(() -> !mbr().has(site), asksOtherSite(), "Site " + site.word() + " is being removed");
        return mbr();
    }

    private boolean asksOtherSite() {
        return !log.state().isAbandoned(mbr().activeSite().peer());
    }

    private static ApiException stillLeaves(Mbr now) {
        String site = now.leaving().orElseThrow().word();
        return new ApiException(
                ApiException.Kind.REFUSED,
                "Site " + site + " is being removed, and sites change one at a time",
                "See what that waits for: holdfast site remove " + site);
    }

    private void revise(Mbr next, boolean otherSiteToo, String operator, String what) {
        watch.round();
        Set<String> behind = behind(next.revision() - 1, otherSiteToo);
        if (!behind.isEmpty()) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Refused to change the sites: every node has to take part, and "
                            + silent(behind),
                    next.leaving().isPresent() && next.activeSite() == Site.LOCAL
                            ? "Start or upgrade them. If site dr is permanently lost, or never started, first: holdfast site abandon dr"
                            : "Start or upgrade them; see: holdfast node list");
        }
        log.submit(new StateCommand.PutMbr(next));
        log.submit(new StateCommand.AuditNote(operator, what, "revision " + next.revision()));
    }

    private static String silent(Set<String> behind) {
        return "these are unreachable, behind, or of an older version: "
                + String.join(", ", behind);
    }

    private Set<String> behind(long revision, boolean otherSiteToo) {
        Map<String, TopologyChangeSteps.MemberReport> heard = new HashMap<>();
        for (PeerMonitor.PeerStatus seen : watch.all()) {
            seen.description()
                    .filter(_ -> seen.reachable())
                    .ifPresent(d ->
                            d.promise()
                                    .ifPresent(p ->
                                            heard.put(
                                                    d.node(),
                                                    new TopologyChangeSteps.MemberReport(
                                                            d.mbrRevision(), p))));
        }
        return TopologyChangeSteps.behind(machine.get(), revision, heard, otherSiteToo);
    }

    private void await(BooleanSupplier written, boolean otherSiteToo, String soFar) {
        long began = System.nanoTime();
        while (true) {
            boolean stands = written.getAsBoolean();
            Set<String> behind = behind(mbr().revision(), otherSiteToo);
            if (stands && behind.isEmpty()) {
                return;
            }
            if (System.nanoTime() - began > PATIENCE.toNanos()
                    || Thread.currentThread().isInterrupted()) {
                throw new ApiException(
                        ApiException.Kind.UNKNOWN,
                        soFar
                                + ", and the change is not complete"
                                + (behind.isEmpty() ? "" : "; of the nodes, " + silent(behind)),
                        "Run the same command again; see: holdfast node list");
            }
            LockSupport.parkNanos(SiteStateMachineDriver.ROUND.toNanos());
        }
    }

    /** Completes a site's removal (step S4) once every node knows of it. Call from the thread that adopts members. */
    public void finishRemoval() {
        Mbr now = mbr();
        Optional<Site> leaving = now.leaving();
        if (leaving.isEmpty() || !behind(now.revision(), asksOtherSite()).isEmpty()) {
            return;
        }
        Mbr next = now.withSite(leaving.get(), List.of());
        try {
            raft.changeMembers(log.lineage(), members -> staying(next, members));
            log.submitWhileLeading(new StateCommand.PutMbr(next), UUID.randomUUID());
        } catch (IOException | ApiException e) {
            LOG.info("Site {} is not removed yet: {}", leaving.get().word(), e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Without a witness the active site needs the majority, so the other site's nodes become listeners until adopted again. */
    private static List<RaftMember> staying(Mbr next, List<RaftMember> members) {
        return members.stream()
                .filter(m -> next.node(m.nodeId()).isPresent())
                .map(m ->
                        next.siteOf(m.nodeId()).equals(Optional.of(next.activeSite()))
                                ? m
                                : new RaftMember(m.nodeId(), m.incarnation(), m.raft(), false, 0))
                .toList();
    }
}
