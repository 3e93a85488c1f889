package io.holdfast.replication.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random histories; a failure names its seed. */
@Tag("slow")
class ClusterStateProperties {
    @Test
    void snapshotAtAnyPointAndReplayGiveTheSameState() {
        for (long seed = 1; seed <= 40; seed++) {
            Random random = new Random(seed);
            List<CommandEntry> log = history(random, 120);
            ClusterState straight = ClusterState.empty();
            ClusterState reloaded = ClusterState.empty();
            for (int i = 0; i < log.size(); i++) {
                CommandEntry entry = CommandEntry.parse(log.get(i).toBytes());
                assertThat(entry).as("seed %d entry %d", seed, i).isEqualTo(log.get(i));
                LogEntryResult a = straight.apply(entry, i);
                LogEntryResult b = reloaded.apply(entry, i);
                assertThat(b.reply()).as("seed %d entry %d", seed, i).isEqualTo(a.reply());
                assertThat(b.firstIndex()).isEqualTo(a.firstIndex());
                straight = a.state();
                reloaded = random.nextInt(5) == 0 ? ClusterState.parse(b.state().toBytes()) : b.state();
            }
            assertThat(reloaded.toBytes()).as("seed %d", seed).isEqualTo(straight.toBytes());
        }
    }

    @Test
    void repeatingEntriesChangesNothing() {
        for (long seed = 1; seed <= 40; seed++) {
            Random random = new Random(seed);
            List<CommandEntry> log = history(random, 100);
            ClusterState once = ClusterState.empty();
            ClusterState often = ClusterState.empty();
            long index = 0;
            for (int i = 0; i < log.size(); i++) {
                once = once.apply(log.get(i), i).state();
                often = often.apply(log.get(i), index++).state();
                while (random.nextInt(3) == 0) {
                    often = often.apply(log.get(random.nextInt(i + 1)), index++).state();
                }
            }
            assertThat(often.jobs()).as("seed %d", seed).isEqualTo(once.jobs());
            assertThat(often.resources()).as("seed %d", seed).isEqualTo(once.resources());
            assertThat(often.epochs()).as("seed %d", seed).isEqualTo(once.epochs());
        }
    }

    @Test
    void whatIsListedByClientOrTypeIsWhatTheStateHas() {
        for (long seed = 1; seed <= 20; seed++) {
            ClusterState state = ClusterState.empty();
            long index = 0;
            for (CommandEntry entry : history(new Random(seed), 150)) {
                state = state.apply(entry, index++).state();
                assertListed(state);
            }
            assertListed(ClusterState.parse(state.toBytes()));
        }
    }

    static void assertListed(ClusterState state) {
        state.jobs().stream()
                .sorted(Comparator.comparingLong(JobRecord::openedMicros))
                .collect(Collectors.groupingBy(JobRecord::client))
                .forEach((client, jobs) -> assertThat(state.jobsOf(client)).isEqualTo(jobs.reversed()));
        assertThat(state.resources(Resource.Type.CLIENT))
                .containsExactlyInAnyOrderElementsOf(state.resources().stream()
                        .filter(r -> r.resource().type() == Resource.Type.CLIENT)
                        .toList());
    }

    @Test
    void epochsOnlyRise() {
        for (long seed = 1; seed <= 40; seed++) {
            Random random = new Random(seed);
            ClusterState state = ClusterState.empty();
            long index = 0;
            for (CommandEntry entry : history(random, 150)) {
                ClusterState next = state.apply(entry, index++).state();
                assertThat(next.epoch().compareTo(state.epoch()))
                        .as("seed %d", seed)
                        .isGreaterThanOrEqualTo(0);
                state = next;
            }
            List<Epoch> epochs =
                    state.epochs().stream().map(e -> e.change().epoch()).toList();
            assertThat(epochs).as("seed %d", seed).isSorted().doesNotHaveDuplicates();
        }
    }

    @Test
    void nothingThatIsHeldEverExpires() {
        int expired = 0;
        int held = 0;
        for (long seed = 1; seed <= 60; seed++) {
            ClusterState state = ClusterState.empty();
            long index = 0;
            for (CommandEntry entry : history(new Random(seed), 250)) {
                ClusterState next = state.apply(entry, index++).state();
                for (ExpiredPiece expiry : next.expiries()) {
                    if (!state.expiry(expiry.piece()).equals(Optional.of(expiry))) {
                        expired++;
                        expiry.onlyAt()
                                .ifPresent(_ -> assertThat(expiry.job().flatMap(next::job))
                                        .as("kept by the other site alone")
                                        .matches(j -> j.isEmpty() || j.get().isProtected()));
                        assertThat(state.holdOn(expiry.piece(), expiry.client()))
                                .as("seed %d entry %d", seed, index)
                                .isEmpty();
                    }
                }
                held += next.holds().size();
                state = next;
            }
        }
        assertThat(expired).isGreaterThan(60);
        assertThat(held).isGreaterThan(60);
    }

    private static List<CommandEntry> history(Random random, int length) {
        List<CommandEntry> log = new ArrayList<>();
        Epoch epoch = Samples.FIRST;
        log.add(new CommandEntry(
                uuid(random), epoch, 1, StateCommand.EpochChange.first(epoch, Samples.LINEAGE, "init")));
        for (int i = 1; i < length; i++) {
            long n = 20L + random.nextInt(8);
            StateCommand command = switch (random.nextInt(16)) {
                case 0 -> new StateCommand.PutMbr(Samples.mbr());
                case 1, 2 ->
                    new StateCommand.PutResource(Samples.client(n, "c" + random.nextInt(4)), random.nextInt(4) - 1);
                case 3 -> new StateCommand.DeleteResource(Samples.id(n), -1);
                case 4, 5 -> random.nextInt(4) == 0 ? Samples.continuing(n, 20 + random.nextInt(8)) : Samples.opened(n);
                case 6, 7 -> random.nextInt(4) == 0 ? Samples.checkpointed(n) : Samples.completed(n);
                case 8 -> new StateCommand.ProtectedMark(Samples.id(n));
                case 9 -> new StateCommand.PieceRecovered(Samples.recovered(n), Samples.LINEAGE);
                case 11 ->
                    switch (random.nextInt(3)) {
                        case 0 -> Samples.expireAt(n, Site.LOCAL);
                        case 1 -> Samples.expireAt(n, Site.DR);
                        default -> Samples.expire(n);
                    };
                case 12 ->
                    switch (random.nextInt(4)) {
                        case 0 -> Samples.hold(70 + random.nextInt(4), n + 1000);
                        case 1 -> new StateCommand.HoldRelease(Samples.id(70 + random.nextInt(4)), "o", "r");
                        case 2 -> new StateCommand.EndLater(Samples.expire(n).pieces(), Optional.empty(), i, "o", "r");
                        default -> new StateCommand.TakeBack(List.of(Samples.id(n + 1000)), "o", "r");
                    };
                case 13 ->
                    random.nextBoolean()
                            ? Samples.gcBegin(80 + random.nextInt(4))
                            : new StateCommand.GcEnd(Samples.id(80 + random.nextInt(4)), "DONE", List.of("r"), 1, 2);
                case 14 ->
                    switch (random.nextInt(3)) {
                        case 0 -> new StateCommand.ExpirySettled(List.of(Samples.id(n + 1000)));
                        case 1 -> new StateCommand.AbandonSite(Site.DR, "o", "r");
                        default ->
                            new StateCommand.ReplStateChange(new ReplicationStatus(
                                    random.nextBoolean() ? ReplicationStatus.Mode.SYNC : ReplicationStatus.Mode.ASYNC,
                                    i,
                                    i));
                    };
                case 10 ->
                    random.nextBoolean()
                            ? new StateCommand.SwitchPrepare(Site.DR, "r", "o", 0)
                            : new StateCommand.SwitchAbort("r");
                default -> {
                    if (random.nextInt(4) == 0) {
                        epoch = epoch.successor(random.nextBoolean() ? Site.DR : Site.LOCAL);
                        yield new StateCommand.EpochChange(
                                epoch,
                                // The same lineage takes it; another only when drained.
                                random.nextInt(4) == 0 ? Samples.id(epoch.n()) : Samples.LINEAGE,
                                Optional.empty(),
                                0,
                                0,
                                com.google.protobuf.ByteString.EMPTY,
                                EpochChangeKind.PLANNED,
                                "r",
                                "o");
                    }
                    yield new StateCommand.AuditNote("a", "b", "c");
                }
            };
            Epoch proposer = random.nextInt(10) == 0 ? Samples.FIRST : epoch;
            log.add(new CommandEntry(uuid(random), proposer, 10L * i, command));
        }
        return log;
    }

    private static UUID uuid(Random random) {
        return new UUID(random.nextLong(), random.nextLong());
    }
}
