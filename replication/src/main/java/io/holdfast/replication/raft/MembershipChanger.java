package io.holdfast.replication.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes a lineage's members and leader. Thread-safe; calls block. The contracts are documented in {@link RaftHost}. */
final class MembershipChanger {
    private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

    private final RatisNode ratis;
    private final RaftSettings settings;

    MembershipChanger(RatisNode ratis, RaftSettings settings) {
        this.ratis = ratis;
        this.settings = settings;
    }

    void addMembers(UUID lineage, List<RaftMember> added) throws IOException {
        reconfigure(lineage, current -> {
            List<RaftMember> next = new ArrayList<>(current);
            added.forEach(a -> next.removeIf(m -> m.nodeId().equals(a.nodeId())));
            next.addAll(added);
            return next;
        });
    }

    /** Applies a membership change, retrying if the members or the leader change concurrently. */
    void reconfigure(UUID lineage, UnaryOperator<List<RaftMember>> change) throws IOException {
        long deadline = System.nanoTime() + maxChangeNanos();
        while (true) {
            List<RaftMember> current = ratis.members(lineage);
            List<RaftMember> next = change.apply(current);
            if (current.equals(next.stream()
                    .sorted(Comparator.comparing(RaftMember::nodeId))
                    .toList())) {
                return;
            }
            try {
                RatisNode.requireSuccess(setConfiguration(
                        lineage,
                        SetConfigurationRequest.Arguments.newBuilder()
                                .setServersInCurrentConf(peers(current, true))
                                .setListenersInCurrentConf(peers(current, false))
                                .setServersInNewConf(peers(next, true))
                                .setListenersInNewConf(peers(next, false))
                                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                                .build()));
            } catch (IOException e) {
                LOG.debug("{}: members of {} not changed to {}", ratis.self(), lineage, next, e);
                if (!ratis.isOpen(lineage) || System.nanoTime() - deadline >= 0) {
                    throw new IOException(
                            "The members of lineage %s could not be changed from %s to %s: %s"
                                    .formatted(lineage, current, next, e.getMessage()),
                            e);
                }
            }
            RatisNode.sleepBeforeRetry();
        }
    }

    /** Longer than a joining node may be silent; see {@link RatisProperties}. */
    private long maxChangeNanos() {
        return settings.submitTimeout()
                .plus(settings.electionMax().multipliedBy(3))
                .multipliedBy(2)
                .toNanos();
    }

    /** A leader calls its own server: a client gives up after seconds, and each of its retries is logged as a conflict. */
    private RaftClientReply setConfiguration(UUID lineage, SetConfigurationRequest.Arguments members)
            throws IOException {
        RaftServer.Division own = ratis.division(lineage).orElse(null);
        if (own == null || !own.getInfo().isLeader()) {
            return ratis.client(lineage).admin().setConfiguration(members);
        }
        SetConfigurationRequest request = new SetConfigurationRequest(
                ClientId.randomId(), ratis.self(), own.getMemberId().getGroupId(), 0, members);
        return RaftHost.await(own.getRaftServer()
                .setConfigurationAsync(request)
                .copy()
                .orTimeout(maxChangeNanos(), TimeUnit.NANOSECONDS)
                // As through a client, every failure is an IOException.
                .exceptionallyCompose(e -> CompletableFuture.failedFuture(new IOException(e.toString(), e))));
    }

    private List<RaftPeer> peers(List<RaftMember> members, boolean voters) {
        return members.stream()
                .filter(m -> m.voter() == voters)
                .map(ratis::registerPeer)
                .toList();
    }

    void transferLeadership(UUID lineage, String node, Duration timeout) throws IOException {
        RaftMember target = ratis.members(lineage).stream()
                .filter(m -> m.nodeId().equals(node) && m.voter())
                .findFirst()
                .orElseThrow(() -> new IOException(
                        "Node %s is no voter of lineage %s: %s".formatted(node, lineage, ratis.members(lineage))));
        requireResponsive(lineage, target);
        // Ratis refuses a transfer unless the target has the highest priority; once it has, the
        // leader hands over by itself as soon as the target has caught up.
        reconfigure(lineage, current -> withTopPriority(current, node));
        if (!ratis.leader(lineage).equals(Optional.of(node))) {
            RatisNode.requireSuccess(ratis.client(lineage)
                    .admin()
                    .transferLeadership(RaftPeerId.valueOf(target.memberId()), timeout.toMillis()));
        }
    }

    /** If this node leads, requires that the member has answered within an election timeout. */
    private void requireResponsive(UUID lineage, RaftMember member) throws IOException {
        Optional<RaftProtos.RoleInfoProto> leading = ratis.division(lineage)
                .map(d -> d.getInfo().getRoleInfoProto())
                .filter(RaftProtos.RoleInfoProto::hasLeaderInfo);
        if (leading.isEmpty() || member.memberId().equals(ratis.self().toString())) {
            return;
        }
        Optional<Long> silentMillis = leading.get().getLeaderInfo().getFollowerInfoList().stream()
                .filter(f -> f.getId().getId().toStringUtf8().equals(member.memberId()))
                .map(RaftProtos.ServerRpcProto::getLastRpcElapsedTimeMs)
                .findFirst();
        // Ratis would wait forever on a transfer to a member that has no appender.
        if (silentMillis.isEmpty()
                || silentMillis.get() > settings.electionMin().toMillis()) {
            throw new IOException("Node %s has not answered%s; it is not given the lead of lineage %s"
                    .formatted(
                            member.nodeId(),
                            silentMillis.map(ms -> " for " + ms + " ms").orElse(" yet"),
                            lineage));
        }
    }

    private static List<RaftMember> withTopPriority(List<RaftMember> members, String node) {
        int top = members.stream().mapToInt(RaftMember::priority).max().orElse(0);
        boolean alone = members.stream()
                .filter(m -> m.voter() && m.priority() == top)
                .allMatch(m -> m.nodeId().equals(node));
        if (alone) {
            return members;
        }
        int preferred = Math.max(top, 1);
        return members.stream()
                .map(m -> {
                    if (!m.voter()) {
                        return m;
                    }
                    if (m.nodeId().equals(node)) {
                        return m.asVoter(preferred);
                    }
                    return m.asVoter(Math.min(m.priority(), preferred - 1));
                })
                .collect(Collectors.toCollection(ArrayList::new));
    }
}
