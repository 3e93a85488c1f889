package io.holdfast.node.site;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.VoterLayout;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftMember;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages the members and voters of the active site's Raft group. Runs on the leader, in one thread. */
public record RaftMembershipManager(
        Site site, RaftHost raft, RaftClusterStateStore stateStore, PeerMonitor peerMonitor, Supplier<Mbr> mbr) {
    private static final Logger LOG = LoggerFactory.getLogger(RaftMembershipManager.class);

    /** Adds every ready node to the Raft group, as a voter or listener according to the active site's layout. */
    public void adoptReadyNodes() {
        UUID lineage = stateStore.lineage();
        Epoch epoch = stateStore.state().epoch();
        syncStorageNodes(lineage, epoch);
        // The other site must learn that the witness is leaving, so its adoption does not wait for
        // the witness.
        boolean leaves =
                mbr.get().leaving().isPresent() && !RaftGroupMonitor.isStretched(mbr.get(), raft.members(lineage));
        if (mbr.get().has(Site.WITNESS) && !leaves) {
            adoptStretched(lineage, epoch);
            return;
        }
        for (PeerMonitor.PeerStatus peer : peerMonitor.all()) {
            Optional<NodeDescription> description = peer.description();
            if (!peer.reachable()
                    || peer.node().isStorageNode()
                    || description.filter(d -> d.site() != Site.WITNESS).isEmpty()
                    || !stateStore.isLeader()) {
                continue;
            }
            tryToAdopt(lineage, epoch, peer.node(), description.get());
        }
    }

    /** Keeps each storage node in the group as a listener for as long as the MBR lists it. */
    private void syncStorageNodes(UUID lineage, Epoch epoch) {
        Predicate<RaftMember> stays =
                m -> m.voter() || mbr.get().node(m.nodeId()).isPresent();
        if (stateStore.isLeader() && !raft.members(lineage).stream().allMatch(stays)) {
            try {
                raft.changeMembers(
                        lineage, members -> members.stream().filter(stays).toList());
            } catch (IOException e) {
                LOG.info("A node that was removed still listens: {}", e.getMessage());
            }
        }
        for (PeerMonitor.PeerStatus peer : peerMonitor.all()) {
            if (peer.node().isStorageNode() && peer.reachable() && stateStore.isLeader()) {
                peer.description().ifPresent(description -> tryToAdopt(lineage, epoch, peer.node(), description));
            }
        }
    }

    private void tryToAdopt(UUID lineage, Epoch epoch, NodeAddress node, NodeDescription description) {
        try {
            adopt(lineage, epoch, node, description);
        } catch (RemoteException e) {
            LOG.info("Node {} is not adopted yet: {}", node.id(), e.getMessage());
        } catch (IOException e) {
            LOG.warn("Node {} is not adopted yet: {}", node.id(), e.getMessage());
        }
    }

    private void adopt(UUID lineage, Epoch epoch, NodeAddress node, NodeDescription description) throws IOException {
        List<RaftMember> currentMembers = raft.members(lineage);
        Optional<RaftMember> member = currentMembers.stream()
                .filter(m -> m.nodeId().equals(node.id()))
                .findFirst();
        boolean belongs = member.isPresent() && member.get().incarnation().equals(description.incarnation());
        RaftMember next = membershipFor(mbr.get(), site, currentMembers, node, description);
        if (belongs && node.isStorageNode() && isReady(description, epoch)) {
            reopen(node, description, new RaftGroupSpec(lineage, currentMembers), epoch);
        }
        if (!isReady(description, epoch) || belongs && (member.get().voter() || !next.voter())) {
            return;
        }
        if (member.isPresent() && !belongs) {
            LOG.warn("Node {} lost its storage; it is added again as a new member", node.id());
        }
        List<RaftMember> members = new ArrayList<>(currentMembers);
        members.removeIf(m -> m.nodeId().equals(node.id()));
        members.add(next);
        if (!belongs) {
            peerMonitor.client(node).openLineage(new RaftGroupSpec(lineage, members), epoch, true);
        }
        // Replace a member that lost its storage in one step: removing it first could cost the
        // active site its majority.
        raft.addMember(lineage, next);
        LOG.info("Node {} is adopted as {}", node.id(), next.voter() ? "voter" : "listener");
    }

    private boolean isReady(NodeDescription description, Epoch epoch) {
        boolean ours = description.site() == site;
        boolean stable = description.hasRole(SiteRole.STANDBY, SiteRole.WITNESS)
                || (ours && description.hasRole(SiteRole.ACTIVE, SiteRole.AWAIT_CONFIRM));
        return stable
                && description.admitted()
                && description.promise().filter(p -> p.compareTo(epoch) <= 0).isPresent();
    }

    /**
     * With a witness (P3), adds all missing nodes as voters in one step, so that no site has a majority in between. Until then
     * the group belongs to this site, and the two-site rules (P2) apply.
     */
    private void adoptStretched(UUID lineage, Epoch epoch) {
        List<RaftMember> currentMembers = raft.members(lineage);
        List<RaftMember> missing = new ArrayList<>();
        List<NodeAddress> nodes = new ArrayList<>();
        boolean stretched = RaftGroupMonitor.isStretched(mbr.get(), currentMembers);
        for (PeerMonitor.PeerStatus peer : peerMonitor.all()) {
            if (peer.node().isStorageNode()) {
                continue;
            }
            Optional<NodeDescription> description = peer.description();
            Optional<UUID> incarnation = description.map(NodeDescription::incarnation);
            boolean there = currentMembers.stream()
                    .filter(m -> m.voter() && m.nodeId().equals(peer.node().id()))
                    .anyMatch(m -> incarnation.equals(Optional.of(m.incarnation())));
            if (there) {
                if (peer.reachable() && isReady(description.get(), epoch)) {
                    reopen(peer.node(), description.get(), new RaftGroupSpec(lineage, currentMembers), epoch);
                }
                continue;
            }
            if (peer.reachable() && description.isPresent() && isReady(description.get(), epoch)) {
                missing.add(SiteSwitchSteps.member(
                        peer.node(),
                        description.get(),
                        true,
                        leaderPriority(peer.node(), description.get().site())));
                nodes.add(peer.node());
            } else if (!stretched) {
                return; // all or none
            }
        }
        if (missing.isEmpty() || !stateStore.isLeader()) {
            return;
        }
        List<RaftMember> members = new ArrayList<>(currentMembers);
        missing.forEach(a -> members.removeIf(m -> m.nodeId().equals(a.nodeId())));
        members.addAll(missing);
        try {
            for (NodeAddress node : nodes) {
                peerMonitor.client(node).openLineage(new RaftGroupSpec(lineage, members), epoch, true);
            }
            raft.addMembers(lineage, missing);
            LOG.info("Adopted as voters: {}", missing);
        } catch (RemoteException e) {
            LOG.info("Not adopted yet: {}", e.getMessage());
        } catch (IOException e) {
            LOG.warn("Not adopted yet: {}", e.getMessage());
        }
    }

    /** Reopens the lineage on a node that had left it for a new one. The node continues with the log that it closed. */
    private void reopen(NodeAddress node, NodeDescription description, RaftGroupSpec spec, Epoch epoch) {
        if (description.lineage().equals(Optional.of(spec.lineage()))) {
            return;
        }
        try {
            peerMonitor.client(node).openLineage(spec, epoch, true);
            LOG.info("Node {} is back in lineage {}", node.id(), spec.lineage());
        } catch (RemoteException e) {
            LOG.info("Node {} is not back yet: {}", node.id(), e.getMessage());
        }
    }

    /** Ranks the active site first, then the passive site, then the witness. */
    private int leaderPriority(NodeAddress node, Site nodeSite) {
        if (nodeSite == Site.WITNESS) {
            return 0;
        }
        return nodeSite == site ? 1 + SiteSwitchSteps.leaderPriority(mbr.get().nodes(site), node.id()) : 1;
    }

    /** Returns a node's vote and priority in a two-site (P2) group, given the current members. */
    public static RaftMember membershipFor(
            Mbr mbr, Site site, List<RaftMember> currentMembers, NodeAddress node, NodeDescription description) {
        if (node.isStorageNode()) {
            return SiteSwitchSteps.member(node, description, false, 0);
        }
        if (description.site() == site) {
            return SiteSwitchSteps.member(
                    node, description, true, SiteSwitchSteps.leaderPriority(mbr.nodes(site), node.id()));
        }
        List<RaftMember> others = currentMembers.stream()
                .filter(m -> !m.nodeId().equals(node.id()))
                .toList();
        boolean voter = VoterLayout.passiveMayVote(
                mbr.nodes(site.peer()).size(), countVoters(mbr, site, others), countVoters(mbr, site.peer(), others));
        return SiteSwitchSteps.member(node, description, voter, 0);
    }

    private static int countVoters(Mbr mbr, Site voterSite, List<RaftMember> members) {
        return (int) members.stream()
                .filter(RaftMember::voter)
                .filter(m -> mbr.siteOf(m.nodeId()).equals(Optional.of(voterSite)))
                .count();
    }
}
