package io.holdfast.replication.pool;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.holdfast.standard.AbsentMember;
import io.holdfast.standard.AbsentMember.State;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.StoreStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Decides when a pool goes on without a member that stays away, and when it takes that member back. Pure.
 *
 * <p>An eviction only changes the pool's goal. The move that follows does not end while a backup lacks a chunk that the absent
 * member may have ({@link FailedFetches}), and nothing on that member's disk is deleted.
 */
public final class PoolRebuildRules {
    /**
     * How long one leader must have seen no obstacle before it evicts. After an outage, machines and links do not all return at
     * once.
     */
    static final Duration CONFIRMATION_PERIOD = Duration.ofMinutes(10);

    private static final int MAX_LISTED_BACKUPS = 10;

    private PoolRebuildRules() {}

    /** Whether the other site can supply a member's share. */
    public enum OtherSite {
        NONE,
        UNREACHABLE,
        /** A failover, switchover or storage failover is not finished. */
        CHANGING,
        /** The other site has known damage, or its own pool is not steady and complete. */
        UNSOUND,
        SOUND
    }

    /** An unexpired backup of the pool that is not known to be at the other site. */
    public record Unreplicated(UUID backup, String client, Instant began) {}

    /**
     * The leader's latest view of the pool.
     *
     * @param answering the members, including evicted ones, that answered the leader
     * @param heardByMembers the members that answered an answering member
     * @param keptOnlyHere how many backups have expired at the other site only
     */
    public record Observation(
            Map<String, StoreStatus> answering,
            Set<String> heardByMembers,
            OtherSite otherSite,
            List<Unreplicated> unreplicated,
            long keptOnlyHere) {
        /** Counts a member whose store has failed as absent, even if it answers. */
        public Observation {
            Set<String> failed =
                    Maps.filterValues(answering, StoreStatus::failed).keySet();
            heardByMembers = Set.copyOf(Sets.difference(heardByMembers, failed));
            answering = Map.copyOf(Maps.filterValues(answering, store -> !store.failed()));
        }
    }

    /**
     * The settings of the pool's device.
     *
     * @param members the configured members at the pool's site
     * @param rebuildAfter empty for never
     */
    public record Settings(List<String> members, Optional<Duration> rebuildAfter) {}

    /**
     * Computes the new list of absent members, sorted by node.
     *
     * @param waited how long this leader has continuously seen each node {@link State#WAITING}
     */
    public static List<AbsentMember> nextAbsentMembers(
            PoolResource pool,
            Settings settings,
            List<AbsentMember> before,
            Observation observation,
            Map<String, Duration> waited,
            Instant now) {
        List<AbsentMember> next = new ArrayList<>();
        boolean anyAnswers = pool.members().stream().anyMatch(one -> observation.answering.containsKey(one.node()));
        for (String node : new TreeSet<>(settings.members)) {
            Optional<AbsentMember> known =
                    before.stream().filter(one -> one.node().equals(node)).findFirst();
            if (known.filter(AbsentMember::isEvicted).isPresent()) {
                updateEvicted(pool, known.get(), observation).ifPresent(next::add);
            } else if (anyAnswers && pool.goal().nodes().contains(node) && isAbsent(node, observation)) {
                // No absence is timed while the whole pool is unreachable.
                Instant since = known.map(AbsentMember::since).orElse(now.truncatedTo(ChronoUnit.SECONDS));
                Optional<String> obstacle = evictionObstacle(pool, settings, since, observation);
                State state = obstacle.isPresent()
                        ? State.BLOCKED
                        : isEvictionDue(
                                        settings.rebuildAfter.orElseThrow(),
                                        Duration.between(since, now),
                                        waited.getOrDefault(node, Duration.ZERO))
                                ? State.EVICTED
                                : State.WAITING;
                next.add(new AbsentMember(node, state, since, obstacle.orElse("")));
            }
        }
        return next;
    }

    /** Returns the pool's target members: the configured ones that are not evicted. Never empty. */
    public static List<PoolMap.Member> targetMembers(
            PoolResource pool, List<PoolMap.Member> configured, List<AbsentMember> absent) {
        List<PoolMap.Member> members = new ArrayList<>(configured);
        absent.stream()
                .filter(AbsentMember::isEvicted)
                .forEach(out -> members.removeIf(member -> member.node().equals(out.node())));
        return members.isEmpty() ? pool.goal().members() : members;
    }

    private static boolean isAbsent(String node, Observation observation) {
        return !observation.answering.containsKey(node) && !observation.heardByMembers.contains(node);
    }

    private static boolean isEvictionDue(Duration after, Duration away, Duration waited) {
        return away.compareTo(after) >= 0
                && waited.compareTo(after.compareTo(CONFIRMATION_PERIOD) < 0 ? after : CONFIRMATION_PERIOD) >= 0;
    }

    /**
     * Until the rebuild ends no garbage is collected, so a returning member can continue with its store. Later that store may have
     * backups that the pool has deleted, and only an empty one joins.
     */
    private static Optional<AbsentMember> updateEvicted(
            PoolResource pool, AbsentMember member, Observation observation) {
        StoreStatus store = observation.answering.get(member.node());
        if (store != null && (pool.member(member.node()).isPresent() || store.frames() == 0)) {
            return Optional.empty();
        }
        State state = store == null ? State.EVICTED : State.RETURNED;
        return Optional.of(new AbsentMember(member.node(), state, member.since(), ""));
    }

    /**
     * Returns why no member may be evicted. The texts contain no fluctuating numbers, because each change is written to the
     * log.
     */
    private static Optional<String> evictionObstacle(
            PoolResource pool, Settings settings, Instant since, Observation observation) {
        if (settings.rebuildAfter.isEmpty()) {
            return Optional.of("its device has --rebuild-after never");
        }
        List<String> holders = pool.members().stream()
                .map(PoolMap.Member::node)
                .filter(node -> !pool.isJoining(node))
                .toList();
        long present =
                holders.stream().filter(observation.answering::containsKey).count();
        // In a pool of two, the other site stands in for the majority: the leader must reach it.
        if (2 * present <= holders.size() && !(holders.size() == 2 && present == 1)) {
            return Optional.of("half of the members or more do not answer");
        }
        return otherSiteObstacle(observation.otherSite)
                .or(() -> onlyCopyObstacle(since, observation))
                .or(() -> capacityObstacle(pool, holders, observation.answering));
    }

    private static Optional<String> otherSiteObstacle(OtherSite site) {
        return switch (site) {
            case NONE -> Optional.of("there is no other site to fetch it from");
            case UNREACHABLE -> Optional.of("a storage of the other site does not answer");
            case CHANGING -> Optional.of("a failover or switchover is not finished");
            case UNSOUND -> Optional.of("the other site's store is damaged or incomplete; see holdfast verify");
            case SOUND -> Optional.empty();
        };
    }

    /** Returns why not to rebuild if the absent member may hold a backup's only copy. Backups begun after it left are safe. */
    private static Optional<String> onlyCopyObstacle(Instant since, Observation observation) {
        List<Unreplicated> older = observation.unreplicated.stream()
                .filter(one -> one.began.isBefore(since.plusSeconds(1)))
                .toList();
        if (!older.isEmpty()) {
            return Optional.of("its disk may have the only copy of %s of client %s. To give up: holdfast expire %s"
                    .formatted(
                            older.size() == 1 ? "a backup" : older.size() + " backups, the first",
                            older.getFirst().client,
                            older.stream()
                                    .limit(MAX_LISTED_BACKUPS)
                                    .map(one -> one.backup.toString())
                                    .collect(Collectors.joining(" "))));
        }
        return observation.keptOnlyHere == 0
                ? Optional.empty()
                : Optional.of(
                        "its disk has part of the backups that only this site keeps; see holdfast retention show");
    }

    /**
     * Objects if the remaining members lack space. Shares are equal, so the average of the reachable members estimates the
     * others. A tenth of each disk must stay free.
     */
    private static Optional<String> capacityObstacle(
            PoolResource pool, List<String> holders, Map<String, StoreStatus> answering) {
        List<String> recipients =
                pool.goal().nodes().stream().filter(answering::containsKey).toList();
        if (recipients.isEmpty()) {
            return Optional.of("no other member is to stay in the pool");
        }
        double growth = (double) pool.map().members().size() / recipients.size();
        double bytes = growth * average(holders, answering, StoreStatus::frameBytes);
        double frames = growth * average(holders, answering, StoreStatus::frames);
        for (Map.Entry<String, StoreStatus> recipient : new TreeMap<>(answering).entrySet()) {
            StoreStatus store = recipient.getValue();
            if (!recipients.contains(recipient.getKey())) {
                continue;
            }
            if (bytes - store.frameBytes() > store.freeBytes() - store.diskBytes() / 10.0) {
                return Optional.of("storage %s has too little free space; enlarge its disk, or add a member"
                        .formatted(recipient.getKey()));
            }
            if (frames - store.frames() > store.freeFrames()) {
                return Optional.of("storage %s has too little memory for more chunks; give it more, or add a member"
                        .formatted(recipient.getKey()));
            }
        }
        return Optional.empty();
    }

    private static double average(
            List<String> nodes, Map<String, StoreStatus> answering, ToLongFunction<StoreStatus> metric) {
        return nodes.stream()
                .filter(answering::containsKey)
                .map(answering::get)
                .mapToLong(metric)
                .average()
                .orElse(0);
    }
}
