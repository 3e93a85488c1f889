package io.holdfast.modeswitch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The protocol holds over fixed seeds, and everything that can go wrong goes wrong
 * in them. A seed that breaks it prints what happened in it, and the command that replays it.
 * More seeds: {@code ops/bench/simulate}.
 */
@Tag("slow")
class SimulationTest {
    /** Over the four profiles whose sites stay. */
    private static final int SEEDS = Integer.getInteger("seeds", 20_000);

    private static final long FIRST = Long.getLong("first", 1);

    private static SimCounts run(SimProfile profile, long from, long seeds) {
        SimCounts all = new SimCounts();
        for (long seed = from; seed < from + seeds; seed++) {
            all.add(Simulation.run(seed, profile, EnabledProtocolRules.ALL));
        }
        System.out.println(profile.word() + " seeds " + from + "+" + seeds + ": " + all);
        return all;
    }

    @ParameterizedTest
    @EnumSource(names = {"SITES", "SITES_SMALL"})
    void invariantsHoldWhileSitesAreAddedAndRemoved(SimProfile profile) {
        int seeds = SEEDS / 4;
        SimCounts all = run(profile, FIRST, seeds);
        assertThat(all.sitesAdded).as("sites added").isGreaterThan(seeds / 10);
        assertThat(all.sitesRemoved).as("sites removed").isGreaterThan(seeds / 10);
        assertThat(all.promotions).as("promotions").isGreaterThan(seeds / 4);
    }

    @ParameterizedTest
    @EnumSource(names = {"P2", "P2_SMALL", "P3", "P3_SMALL"})
    void noSeedBreaksAnInvariant(SimProfile profile) {
        int seeds = SEEDS / 4;
        SimCounts all = run(profile, FIRST, seeds);
        assertThat(all.partitions).as("partitions").isGreaterThan(seeds);
        assertThat(all.isolations).as("members cut off").isGreaterThan(seeds);
        assertThat(all.stops).as("processes stopped").isGreaterThan(seeds);
        assertThat(all.crashes).as("crashes").isGreaterThan(seeds / 2);
        assertThat(all.failedEffects).as("effects that failed").isGreaterThan(seeds / 50);
        assertThat(all.lostWrites).as("writes lost in a crash").isGreaterThan(seeds / 20);
        assertThat(all.wipes).as("storages lost").isGreaterThan(seeds / 20);
        assertThat(all.readmissions).as("storages admitted again").isGreaterThan(seeds / 20);
        assertThat(all.agentCrashes).as("agents crashed").isGreaterThan(seeds);
        assertThat(all.forcedFailovers).as("forced failovers").isGreaterThan(seeds / 4);
        assertThat(all.forcedBesideActive).as("forced beside active").isGreaterThan(seeds / 100);
        assertThat(all.promotions).as("promotions").isGreaterThan(seeds / 4);
        assertThat(all.switchovers).as("planned moves").isGreaterThan(seeds / 100);
        assertThat(all.lies).as("lies of agents").isGreaterThan(seeds / 2);
        assertThat(all.strikes).as("deaths amid a planned move").isGreaterThan(seeds / 200);
        if (!profile.witness) {
            assertThat(all.takenBack).as("moves taken back").isGreaterThan(seeds / 1000);
        }
        assertThat(all.fencings).as("fencings").isGreaterThan(seeds / 10);
        assertThat(all.reconciled).as("reconciled").isGreaterThan(seeds / 2);
        assertThat(all.divergentEntries).as("entries reported").isGreaterThan(seeds);
        assertThat(all.protectedAcks).as("protected acknowledgements").isGreaterThan(5L * seeds);
        assertThat(all.unprotectedAcks).as("unprotected ones").isGreaterThan(2L * seeds);
        assertThat(all.commandsRefused).as("stale commands refused").isGreaterThan(seeds / 200);
        assertThat(all.refusedCommands).as("operators refused").isGreaterThan(seeds);
        if (!profile.word().endsWith("-small")) {
            assertThat(all.missedLogs).as("logs that were not read").isGreaterThan(seeds / 500);
        }
        if (profile.witness) {
            assertThat(all.autoFailovers).as("automatic failovers").isGreaterThan(seeds / 100);
            assertThat(all.operatorTakeovers).as("takeovers").isGreaterThan(seeds / 50);
            assertThat(all.selfFences).as("leaders fenced themselves").isGreaterThan(seeds / 10);
        }
    }

    /**
     * A member crashes between JoinLineage and PersistRole on its way back from a fork that failed: Raft
     * has the old lineage again, and the disk still names the fork. It must not take an epoch of the one
     * for an epoch of the other, or its acknowledgements stay closed.
     */
    @ParameterizedTest
    @ValueSource(longs = {321_558, 376_354})
    void aCrashOnTheWayBackFromAForkIsNoEnd(long seed) {
        assertThat(Simulation.run(seed, SimProfile.P3, EnabledProtocolRules.ALL).seeds)
                .isEqualTo(1);
    }

    /** DR takes a move back and dies; local goes on in a lower epoch; then a site is removed. */
    @ParameterizedTest
    @ValueSource(longs = {107_132, 403_235, 480_693})
    void anMbrOfAnEpochThatHasLostIsReplaced(long seed) {
        assertThat(Simulation.run(seed, SimProfile.SITES_SMALL, EnabledProtocolRules.ALL).seeds)
                .isEqualTo(1);
    }

    @ParameterizedTest(name = "{2}")
    @CsvSource({
        "P2, 329596, the mover is down while its site promotes itself again",
        "P2, 609321, a member of the target stands by in an old epoch",
        "P2, 890491, only the passive site has the entry that takes a move back",
        "SITES, 318020, the first member has not heard that DR is listed",
        "SITES, 353713, a member that joins a fork is active before its opener",
        "SITES, 585484, a takeover is lost with its leader's disk beside a fork",
        "SITES, 557362, a fork is confirmed by members that have not applied their takeover",
        "SITES, 758726, the old lineage truncates what only its fork has acknowledged"
    })
    void whatAMillionSeedsHaveFoundHolds(SimProfile profile, long seed, String what) {
        assertThat(Simulation.run(seed, profile, EnabledProtocolRules.ALL).seeds)
                .as(what)
                .isEqualTo(1);
    }

    /** Both came back from a failed fork to the lineage that had gone on, and were promoted again. */
    @Test
    void aLineageThatWentOnIsNewerThanAForkThatFailed() {
        assertThat(Simulation.run(623_128, SimProfile.P3, EnabledProtocolRules.ALL).seeds)
                .isEqualTo(1);
    }

    /** A member has granted, and its storage is lost before the epoch that it granted is active. */
    @Test
    void aPromiseCountsThoughItsStorageIsLostSince() {
        assertThat(Simulation.run(640_636, SimProfile.P2, EnabledProtocolRules.ALL).seeds)
                .isEqualTo(1);
    }

    /**
     * The target of a planned move crashed between its promise and its role, and nobody was active any more.
     * Only an operator's force helped, which came so soon in every run that nobody missed the site.
     */
    @ParameterizedTest
    @EnumSource(names = {"P2", "P2_SMALL"})
    void aPlannedMoveEndsByItselfWhoeverCrashes(SimProfile profile) {
        long struck = 0;
        for (long seed = 1; seed <= 400; seed++) {
            struck += Simulation.run(seed, profile, EnabledProtocolRules.ALL).strikes;
        }
        assertThat(struck).isGreaterThan(5);
    }

    /** The node that works at a switchover fails to save a higher promise, and must go on with the one that it has. */
    @ParameterizedTest
    @CsvSource({"P2_SMALL, 1016099", "P2, 1056169"})
    void aFailedPromiseEndsNoSwitchover(SimProfile profile, long seed) {
        assertThat(Simulation.run(seed, profile, EnabledProtocolRules.ALL).failedEffects)
                .isPositive();
    }

    @Test
    void goingOnAfterAFailedEffectGrantsAnUnsavedPromise() {
        var rules = new EnabledProtocolRules(EnumSet.of(ProtocolRule.STOP_AT_FAILED_EFFECT));
        SimViolation broken = catchThrowableOfType(SimViolation.class, () -> {
            for (long seed = 1; seed <= 200; seed++) {
                var _ = Simulation.run(seed, SimProfile.P2, rules);
            }
        });
        assertThat(broken.invariant()).isEqualTo("I13");
    }

    /** What a failing seed prints: the violation, how it came to it, and the command that shows all. */
    @Test
    void aViolationEndsWithItsTraceAndTheCommand() {
        EnabledProtocolRules rules = new EnabledProtocolRules(EnumSet.of(ProtocolRule.CONFIRM_ASKS_OWN));
        long seed = 448;
        SimViolation broken =
                catchThrowableOfType(SimViolation.class, () -> Simulation.run(seed, SimProfile.P2, rules));
        List<String> lines = String.valueOf(broken.getMessage()).lines().toList();
        assertThat(broken.invariant()).isEqualTo("I6");
        assertThat(lines.getLast())
                .isEqualTo("  seed 448; replay: ops/bench/simulate --profile p2 --seed 448 --trace"
                        + " --without CONFIRM_ASKS_OWN");
        List<String> trace = Simulation.replay(seed, SimProfile.P2, rules);
        int told = Math.min(trace.size(), Simulation.TOLD_LINES);
        assertThat(trace.getLast()).isEqualTo("VIOLATION " + lines.getFirst());
        assertThat(lines.subList(lines.size() - 1 - told, lines.size() - 1))
                .allSatisfy(line -> assertThat(line).hasSizeLessThan(250))
                .zipSatisfy(
                        trace.subList(trace.size() - told, trace.size()),
                        (line, traced) -> assertThat("  " + traced).startsWith(line.replaceAll("[.]{3}$", "")))
                .anyMatch(line -> line.matches(" +[0-9]+ [ld][123] .*-> SEALING.*OperatorFailover.*"))
                .anyMatch(line -> line.matches(" +[0-9]+ [ld][123] .*-> ACTIVE, epoch.*PeerReport.*"))
                .anyMatch(line -> line.matches(" +[0-9]+ [ld][123] +crashes"));
    }

    @Test
    void aSeedDeterminesItsRun() {
        for (SimProfile profile : SimProfile.values()) {
            assertThat(Simulation.replay(7, profile, EnabledProtocolRules.ALL))
                    .isEqualTo(Simulation.replay(7, profile, EnabledProtocolRules.ALL));
        }
    }
}
