package io.holdfast.node.service.status;

import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.NeedSeverity;
import io.holdfast.node.api.StatusView.Member;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.standard.Release;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adds what the leader knows to a node's own list of what needs attention. */
final class LeaderNeeds {
    /** The leader's status itself waits for silent nodes and stores. */
    private static final long TIMEOUT_SECONDS = 8;

    /** An earlier leader refuses a node's question, and raises an alarm. */
    private static final Release ADMITS_NODES = new Release(0, 5, 0);

    private LeaderNeeds() {}

    /** Whether a node is the active site's leader, and will answer. */
    static boolean canBeAsked(Member node) {
        return node.leader()
                && node.role().equals(SiteRole.ACTIVE.name())
                && Optional.ofNullable(node.version())
                        .flatMap(Release::parse)
                        .filter(runs -> runs.compareTo(ADMITS_NODES) >= 0)
                        .isPresent();
    }

    /** Returns both lists as one, worst first. Without the leader's answer, an entry says that the list is incomplete. */
    static List<Need> addTo(List<Need> own, String leader, Future<List<Need>> answer) {
        Set<List<String>> known = own.stream().map(LeaderNeeds::key).collect(Collectors.toSet());
        return Stream.concat(own.stream(), await(leader, answer).stream().filter(need -> !known.contains(key(need))))
                .sorted(NeedSeverity.WORST_FIRST)
                .toList();
    }

    private static List<String> key(Need need) {
        return List.of(need.kind(), need.subject());
    }

    private static List<Need> await(String leader, Future<List<Need>> answer) {
        try {
            return answer.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return unknown(leader);
        } catch (ExecutionException | TimeoutException e) {
            return unknown(leader);
        } finally {
            answer.cancel(true);
        }
    }

    private static List<Need> unknown(String leader) {
        return List.of(new Need(
                "no-answer",
                "node " + leader,
                "Node %s, the leader, has not sent its status, so this node cannot know what else needs attention"
                        .formatted(leader),
                "holdfast node show " + leader));
    }
}
