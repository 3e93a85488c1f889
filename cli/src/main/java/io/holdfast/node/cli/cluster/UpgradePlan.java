package io.holdfast.node.cli.cluster;

import io.holdfast.node.api.StatusView.Member;
import io.holdfast.standard.Release;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The plan of a rolling upgrade: the remaining nodes, and whether the next one can be upgraded now.
 *
 * @param target the version to upgrade to
 * @param nodes all nodes in upgrade order: the log's writer comes after all its readers
 * @param obstacles the reasons not to stop any node now
 * @param next the node to upgrade next; null if all are done, or there is an obstacle
 */
record UpgradePlan(
        String target,
        List<Node> nodes,
        List<String> obstacles,
        @Nullable String next) {
    /** The only release whose status reports no version. */
    private static final Release UNVERSIONED_RELEASE = new Release(0, 1, 0);

    /**
     * A node's upgrade state.
     *
     * @param version the running version; null if unknown
     */
    record Node(String node, String site, @Nullable String version, boolean done) {}

    /**
     * Plans a cluster's upgrade.
     *
     * @param oldest the oldest release that can share a cluster with {@code target}
     * @param replication the replication state from the cluster status
     */
    static UpgradePlan of(
            Release target, Release oldest, List<Member> members, String activeSite, String replication, int openJobs) {
        List<Node> nodes = new ArrayList<>();
        List<String> obstacles = new ArrayList<>();
        Comparator<Member> order = Comparator.comparing((Member m) -> m.site().equals(activeSite))
                .thenComparing(m -> m.site().equals(Site.WITNESS.word()))
                .thenComparing(Member::leader)
                .thenComparing(Member::node);
        for (Member member : members.stream().sorted(order).toList()) {
            Optional<Release> runs = runningRelease(member);
            nodes.add(new Node(
                    member.node(),
                    member.site(),
                    runs.map(Release::toString).orElse(null),
                    runs.equals(Optional.of(target))));
            findObstacle(member, target, oldest).ifPresent(why -> obstacles.add("Node " + member.node() + " " + why));
        }
        Optional<String> next =
                nodes.stream().filter(n -> !n.done()).map(Node::node).findFirst();
        if (next.isPresent()) {
            if (members.stream().noneMatch(Member::leader)) {
                obstacles.add("There is no leader. Wait for one: holdfast status");
            }
            if (!List.of("SYNC", "NONE").contains(replication)) {
                obstacles.add("Replication is " + replication + ". Wait for SYNC: holdfast status");
            }
            if (openJobs > 0) {
                obstacles.add("Jobs are running: " + openJobs + ". Wait for them: holdfast jobs");
            }
        }
        return new UpgradePlan(
                target.toString(),
                List.copyOf(nodes),
                List.copyOf(obstacles),
                obstacles.isEmpty() ? next.orElse(null) : null);
    }

    private static Optional<Release> runningRelease(Member member) {
        if (!member.reachable()) {
            return Optional.empty();
        }
        return member.version() == null ? Optional.of(UNVERSIONED_RELEASE) : Release.parse(member.version());
    }

    private static Optional<String> findObstacle(Member member, Release target, Release oldest) {
        if (!member.reachable()) {
            return Optional.of("does not answer. Start it, or wait for it: holdfast status");
        }
        Release runs = runningRelease(member).orElse(null);
        if (runs == null) {
            return Optional.of("runs a version that this program cannot read. Run the check with that version.");
        }
        if (runs.compareTo(target) > 0) {
            return Optional.of("runs the newer " + runs + ". Run the check with that version.");
        }
        if (runs.compareTo(oldest) < 0) {
            return Optional.of("runs " + runs + ". Upgrade all nodes to " + oldest + " first.");
        }
        return List.of("ACTIVE", "STANDBY", "WITNESS", "STORAGE").contains(member.role())
                ? Optional.empty()
                : Optional.of("is " + member.role() + ". Let it settle: holdfast status");
    }
}
