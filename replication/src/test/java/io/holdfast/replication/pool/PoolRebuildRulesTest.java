package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.LogPosition;
import io.holdfast.replication.pool.PoolRebuildRules.Observation;
import io.holdfast.replication.pool.PoolRebuildRules.OtherSite;
import io.holdfast.replication.pool.PoolRebuildRules.Unreplicated;
import io.holdfast.standard.AbsentMember;
import io.holdfast.standard.AbsentMember.State;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.StoreStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** At first the pool has a, b and c, and c has just stopped answering. */
class PoolRebuildRulesTest {
    private static final Instant GONE = Instant.parse("2026-03-01T10:00:00Z");
    private static final Duration DAY = Duration.ofDays(1);

    private final Map<String, StoreStatus> answering = new HashMap<>();
    private final Map<String, Instant> waitingSince = new HashMap<>();
    private final List<Unreplicated> unreplicated = new ArrayList<>();
    private List<String> named = List.of();
    private PoolResource pool = PoolResource.of(member("a"));
    private List<AbsentMember> absent = List.of();
    private Optional<Duration> after = Optional.of(DAY);
    private Set<String> heard = Set.of();
    private OtherSite otherSite = OtherSite.SOUND;
    private long keptOnlyHere;
    private Instant now = GONE;

    @BeforeEach
    void start() {
        steady("a", "b", "c");
        answering.remove("c");
    }

    private static PoolMap.Member member(String node) {
        return new PoolMap.Member(node, Endpoint.parse(node + ".example:1"));
    }

    private List<PoolMap.Member> members() {
        return named.stream().map(PoolRebuildRulesTest::member).toList();
    }

    /** On a disk of 1,000 bytes, with a frame for each byte. */
    private static StoreStatus store(long bytes, long free, long freeFrames) {
        return new StoreStatus(
                new UUID(1, 1), bytes, bytes, 1, free, 1000, free, freeFrames, 1, 16, LogPosition.START, false);
    }

    private void answers(String node) {
        answering.put(node, store(400, 600, 1000));
    }

    private void steady(String... nodes) {
        named = List.of(nodes);
        pool = pool.wish(members(), PoolMap.RENDEZVOUS).switched().drained();
        answering.clear();
        named.forEach(this::answers);
    }

    /** One round of the leader, so much later. */
    private void round(Duration later) {
        now = now.plus(later);
        Map<String, Duration> waited = new HashMap<>();
        waitingSince.forEach((node, since) -> waited.put(node, Duration.between(since, now)));
        absent = PoolRebuildRules.nextAbsentMembers(
                pool,
                new PoolRebuildRules.Settings(named, after),
                absent,
                new Observation(answering, heard, otherSite, unreplicated, keptOnlyHere),
                waited,
                now);
        List<String> waiting = absent.stream()
                .filter(one -> one.state() == State.WAITING)
                .map(AbsentMember::node)
                .toList();
        waitingSince.keySet().retainAll(waiting);
        waiting.forEach(node -> waitingSince.putIfAbsent(node, now));
        pool = pool.wish(PoolRebuildRules.targetMembers(pool, members(), absent), PoolMap.RENDEZVOUS);
    }

    private void twoDays() {
        round(Duration.ZERO);
        round(DAY);
        round(DAY);
    }

    private void assertBlocked(String... words) {
        twoDays();
        assertThat(pool.goal().nodes()).isEqualTo(named);
        assertThat(absent).isNotEmpty().allSatisfy(one -> {
            assertThat(one.state()).isEqualTo(State.BLOCKED);
            assertThat(one.obstacle()).contains(words);
        });
    }

    private void assertEvictedLeaving(String... nodes) {
        twoDays();
        assertThat(pool.goal().nodes()).containsExactly(nodes);
    }

    private void rebuilt() {
        assertEvictedLeaving("a", "b");
        pool = pool.switched().drained();
    }

    @Test
    void aMemberWhoseStoreHasFailedIsEvictedAndStaysOut() {
        answering.put("c", new StoreStatus(new UUID(1, 1), 0, 0, 0, 0, 0, 0, 0, 1, 16, LogPosition.START, true));
        heard = Set.of("a", "b", "c");
        rebuilt();
        twoDays();
        assertThat(absent).containsExactly(new AbsentMember("c", State.EVICTED, GONE, ""));
    }

    @Test
    void aMemberIsEvictedWhenItsTimeIsUp() {
        round(Duration.ZERO);
        round(DAY.minusSeconds(1));
        assertThat(absent).containsExactly(new AbsentMember("c", State.WAITING, GONE, ""));
        assertThat(pool.state()).isEqualTo("steady");
        round(Duration.ofSeconds(1));
        assertThat(absent).containsExactly(new AbsentMember("c", State.EVICTED, GONE, ""));
        assertThat(pool.goal().nodes()).containsExactly("a", "b");
    }

    @Test
    void aReturnStartsTheTimeAgain() {
        round(Duration.ZERO);
        answers("c");
        round(DAY.minusHours(1));
        assertThat(absent).isEmpty();
        answering.remove("c");
        round(Duration.ZERO);
        round(Duration.ofHours(23));
        assertThat(pool.state()).isEqualTo("steady");
    }

    @Test
    void aNewLeaderKeepsTheTimeAndConfirmsTheAbsenceItself() {
        round(Duration.ZERO);
        waitingSince.clear();
        round(DAY.multipliedBy(3));
        round(PoolRebuildRules.CONFIRMATION_PERIOD.minusSeconds(1));
        assertThat(pool.state()).isEqualTo("steady");
        round(Duration.ofSeconds(1));
        assertThat(pool.goal().nodes()).containsExactly("a", "b");
    }

    @Test
    void neverMeansNever() {
        after = Optional.empty();
        assertBlocked("never");
    }

    @Test
    void aMemberThatOnlyTheLeaderCannotReachIsNotAway() {
        heard = Set.of("a", "b", "c");
        twoDays();
        assertThat(absent).isEmpty();
    }

    @Test
    void aSplitGridEvictsNobodyWhomTheLeaderReaches() {
        answers("c");
        heard = Set.of("a");
        twoDays();
        assertThat(absent).isEmpty();
    }

    @Test
    void aMinorityEvictsNobody() {
        answering.remove("b");
        assertBlocked("half of the members");
    }

    @Test
    void oneHalfDoesNotEvictTheOther() {
        steady("a", "b", "c", "d");
        answering.keySet().removeAll(Set.of("c", "d"));
        assertBlocked("half of the members");
    }

    @Test
    void newMembersMakeNoMajority() {
        steady("a");
        named = List.of("a", "b", "c");
        named.forEach(this::answers);
        round(Duration.ZERO);
        answering.remove("a");
        assertBlocked("half of the members");
    }

    @Test
    void aPoolOfTwoGoesOnWithOne() {
        steady("a", "b");
        answering.put("a", store(300, 700, 1000));
        answering.remove("b");
        assertEvictedLeaving("a");
    }

    @Test
    void theOutageOfAWholeSiteDoesNotCountForItsSlowestMember() {
        round(Duration.ZERO);
        answering.clear();
        twoDays();
        assertThat(absent).isEmpty();
        answers("a");
        answers("b");
        round(Duration.ZERO);
        round(Duration.ofHours(23));
        assertThat(pool.state()).isEqualTo("steady");
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "SOUND")
    void withoutASoundOtherSiteNobodyIsEvicted(OtherSite site) {
        otherSite = site;
        assertBlocked(site == OtherSite.CHANGING ? "failover" : "other site");
    }

    @Test
    void aLeaderThatWasCutOffWaitsForTheMemberAfterItHasTheOtherSiteBack() {
        otherSite = OtherSite.UNREACHABLE;
        twoDays();
        otherSite = OtherSite.SOUND;
        round(Duration.ofMinutes(1));
        round(Duration.ofMinutes(1));
        assertThat(absent).containsExactly(new AbsentMember("c", State.WAITING, GONE, ""));
    }

    @Test
    void aBackupThatTheOtherSiteLacksKeepsTheMemberUnlessItBeganLater() {
        UUID earlier = new UUID(7, 1);
        unreplicated.add(new Unreplicated(new UUID(7, 2), "www", GONE.plusSeconds(60)));
        unreplicated.add(new Unreplicated(earlier, "db1", GONE.plusMillis(500)));
        assertBlocked("a backup of client db1");
        assertThat(absent.getFirst().obstacle()).endsWith("holdfast expire " + earlier);
        unreplicated.removeLast();
        assertEvictedLeaving("a", "b");
    }

    @Test
    void backupsThatOnlyThisSiteKeepsKeepTheMember() {
        keptOnlyHere = 1;
        assertBlocked("only this site keeps");
    }

    @Test
    void everyOtherMemberMustKeepATenthOfItsDiskFree() {
        answering.put("b", store(400, 299, 1000));
        assertBlocked("storage b has too little free space");
        answering.put("b", store(400, 300, 199));
        assertBlocked("storage b has too little memory");
        answering.put("b", store(400, 300, 200));
        assertEvictedLeaving("a", "b");
    }

    @Test
    void aReplacementMakesTheRoom() {
        answering.put("b", store(400, 100, 1000));
        assertBlocked("free space");
        named = List.of("a", "b", "c", "d");
        answering.put("d", store(0, 1000, 1000));
        assertEvictedLeaving("a", "b", "d");
    }

    @Test
    void aMemberThatReturnsDuringTheRebuildStaysWithItsStore() {
        assertEvictedLeaving("a", "b");
        pool = pool.switched();
        answers("c");
        round(Duration.ZERO);
        assertThat(absent).isEmpty();
        assertThat(pool.goal().nodes()).containsExactly("a", "b", "c");
        assertThat(pool.isJoining("c")).isFalse();
    }

    @Test
    void afterTheRebuildOnlyAnEmptyStoreJoins() {
        rebuilt();
        answers("c");
        twoDays();
        assertThat(absent).containsExactly(new AbsentMember("c", State.RETURNED, GONE, ""));
        assertThat(pool.state()).isEqualTo("steady");
        answering.put("c", store(0, 1000, 1000));
        round(Duration.ZERO);
        assertThat(absent).isEmpty();
        assertThat(pool.isJoining("c")).isTrue();
    }

    @Test
    void theDeviceDoesNotBringAnEvictedMemberBack() {
        rebuilt();
        PoolResource before = pool;
        after = Optional.empty();
        twoDays();
        assertThat(pool).isEqualTo(before);

        named = List.of("c");
        round(Duration.ZERO);
        assertThat(pool).as("a pool of nobody").isEqualTo(before);

        named = List.of("a", "b");
        round(Duration.ZERO);
        assertThat(absent).isEmpty();
        assertThat(pool).isEqualTo(before);
    }
}
