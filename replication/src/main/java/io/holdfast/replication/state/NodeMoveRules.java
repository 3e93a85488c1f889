package io.holdfast.replication.state;

import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.Optional;

/** Decides whether a node may move to another host. Pure. */
public final class NodeMoveRules {
    private static final String KEEP_HOST_ADVICE = "Keep its host; if that is a name, point it at the new address.";

    private NodeMoveRules() {}

    /**
     * A refused move.
     *
     * @param why the reason, as a clause of a sentence
     * @param advice what to do next
     */
    public record Refusal(String why, String advice) {}

    /** Why a node must not move to a host; empty when it may. */
    public static Optional<Refusal> refusal(ClusterState state, String node, String host) {
        return refusal(state.mbr().orElseThrow(), node, host)
                .or(() -> state.resources(Resource.Type.POOL).isEmpty()
                        ? Optional.empty()
                        : refuse("the nodes of a cluster with a pool cannot move", KEEP_HOST_ADVICE));
    }

    /** Runs only the checks that need no more than the MBR. */
    public static Optional<Refusal> refusal(Mbr mbr, String node, String host) {
        if (mbr.node(node).isEmpty()) {
            return refuse("the MBR does not list it", "See: holdfast node list");
        }
        if (mbr.leaving().isPresent()) {
            String site = mbr.leaving().get().word();
            return refuse("site " + site + " is being removed", "First: holdfast site remove " + site);
        }
        if (mbr.sites().values().stream().anyMatch(nodes -> nodes.size() > 1)) {
            return refuse("a node can move only in a cluster with one node per site", KEEP_HOST_ADVICE);
        }
        if (mbr.has(Site.WITNESS)) {
            return refuse(
                    "no node can move while the cluster has a witness",
                    "First: holdfast site remove witness. Add it again afterwards.");
        }
        return mbr.nodeAt(host)
                .map(NodeAddress::id)
                .filter(other -> !other.equals(node))
                .flatMap(other -> refuse(
                        host + " is, or was, the host of node " + other, "Choose another address, or a host name."));
    }

    private static Optional<Refusal> refuse(String why, String advice) {
        return Optional.of(new Refusal(why, advice));
    }
}
