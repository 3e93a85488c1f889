package io.holdfast.storage.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ClientBudgetTest {
    private static final long DISK = 1_000_000;
    private static final PeerIdentity BUSY = peer(PeerIdentity.AGENT_ROLE, "busy");
    private static final PeerIdentity NODE = peer(PeerIdentity.STORAGE_ROLE, "d1");

    private long nanos;
    private long free = DISK;
    private final ClientBudgets budgets = budgets();
    private final List<String> alarms = new ArrayList<>();
    private final List<Long> pauses = new ArrayList<>();
    private final RequestTimeThrottle time =
            new RequestTimeThrottle(budgets, (subject, kind, _) -> alarms.add(kind + " " + subject), pauses::add);

    private static PeerIdentity peer(String role, String id) {
        return new PeerIdentity(new UUID(1, 1), role, id);
    }

    private ClientBudgets budgets() {
        return new ClientBudgets(StorageLimits.DEFAULT, _ -> new FreeSpace(free, DISK), () -> nanos, Instant.EPOCH);
    }

    /** Sends in steps until all is sent, or one is refused. @return the bytes sent */
    private long send(ClientBudget budget, long bytes, long step) {
        long sent = 0;
        while (sent < bytes && budget.tryAcquire(Kind.STORED_BYTES, step)) {
            sent += step;
            free -= step;
        }
        return sent;
    }

    private void pass(Duration duration) {
        nanos += duration.toNanos();
    }

    @Test
    void aFloodLeavesHalfOfTheLastTenthAndTheNextOneHalfOfThat() {
        send(budgets.of("first"), DISK, 100);
        assertThat(free).isEqualTo(50_100);
        send(budgets.of("second"), DISK, 100);
        assertThat(free).isEqualTo(25_100);
    }

    /** As where other files fill the disk: a drill on a laptop. */
    @Test
    void aSmallBackupFitsOnADiskThatIsAlmostFull() {
        free = 10_000;
        assertThat(send(budgets.of("only"), 4_000, 100)).isEqualTo(4_000);
    }

    @Test
    void whatWasTakenCountsForFourteenDays() {
        ClientBudget budget = budgets.of("flood");
        send(budget, DISK, 100);
        pass(Duration.ofDays(13));
        assertThat(send(budget, DISK, 100)).isZero();
        pass(Duration.ofDays(1));
        assertThat(send(budget, DISK, 100)).isEqualTo(25_000);
    }

    @Test
    void inAnyHistoryNobodyIsRefusedAboveTheLastTenthAndNobodyTakesMoreThanHalfOfIt() {
        for (int seed = 0; seed < 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            ClientBudgets all = budgets();
            free = random.nextLong(DISK);
            for (int turn = 0; turn < 30; turn++) {
                long before = free;
                long step = random.nextLong(100, 50_000);
                long wanted = random.nextLong(DISK / 2);
                boolean refused = send(all.of("c" + random.nextInt(3)), wanted, step) < wanted;

                assertThat(free).as("seed " + seed).isGreaterThanOrEqualTo(Math.min(before, DISK / 10) / 2);
                assertThat(refused && free - step > DISK / 10)
                        .as("seed " + seed)
                        .isFalse();
                free = Math.min(DISK, free + random.nextLong(DISK / 5));
                pass(Duration.ofHours(random.nextInt(100)));
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SESSIONS", "WRITE_STREAMS", "READ_STREAMS", "CALLS", "MEMORY", "UNSYNCED_BYTES"})
    void aClientHasItsPartAndANodeWhatIsLeft(Kind resource) {
        long total = StorageLimits.DEFAULT.total(resource);
        long quarter = resource == Kind.SESSIONS || resource == Kind.CALLS ? 64 : total / 4;
        ClientBudget client = budgets.of(BUSY);
        client.acquire(resource, quarter);
        assertThatThrownBy(() -> client.acquire(resource, 1))
                .hasMessageMatching("UNAVAILABLE: No .* left for this client at the storage: .*");
        budgets.of(NODE).acquire(resource, total - quarter);
        assertThat(budgets.of("other").tryAcquire(resource, 4)).isFalse();

        client.release(resource, quarter);
        assertThat(budgets.of("other").tryAcquire(resource, quarter)).isTrue();
        assertThat(budgets.refusals()).containsEntry(resource, 2L);
    }

    private void work(PeerIdentity peer, int calls, Duration each) throws IOException {
        for (int i = 0; i < calls; i++) {
            var _ = time.runCharged(peer, () -> nanos += each.toNanos());
        }
    }

    @Test
    void aClientWithoutTimeIsNamedAndPausesOnlyWhileAnotherHasASession() throws IOException {
        budgets.of(BUSY).acquire(Kind.SESSIONS, 1);
        budgets.of(NODE).acquire(Kind.SESSIONS, 1);
        work(BUSY, 390, Duration.ofSeconds(1));
        assertThat(alarms).isEmpty();
        work(BUSY, 60, Duration.ofSeconds(1));
        assertThat(alarms).containsExactly("busy " + BUSY.uri());
        assertThat(pauses).isEmpty();

        budgets.of("other").acquire(Kind.SESSIONS, 1);
        work(BUSY, 1, Duration.ofSeconds(1));
        assertThat(pauses).containsExactly(Duration.ofSeconds(3).toNanos());

        pass(Duration.ofMinutes(4));
        work(BUSY, 1, Duration.ofSeconds(1));
        assertThat(pauses).hasSize(1);
    }

    @Test
    void longWalksSteadyLookupsAndNodesAreNotNamed() throws IOException {
        work(BUSY, 3, Duration.ofHours(1));
        for (int minute = 0; minute < 600; minute++) {
            work(BUSY, 1, Duration.ofSeconds(14));
            pass(Duration.ofSeconds(46));
        }
        work(NODE, 1_000, Duration.ofSeconds(10));
        assertThat(alarms).isEmpty();
    }

    @Test
    void longWalksWithoutEndAreNamed() throws IOException {
        work(BUSY, 11, Duration.ofMinutes(10));
        assertThat(alarms).containsExactly("busy " + BUSY.uri());
    }

    @Test
    void firstBackupsDoNotHideWhoHasSentMostLately() {
        for (String client : List.of("a", "b", "c")) {
            send(budgets.of(client), 200_000, 1_000);
        }
        pass(Duration.ofDays(3));
        send(budgets.of("flood"), 100_000, 1_000);

        assertThat(budgets.topSenders()).hasSize(3).startsWith(new ClientBudgets.Sender("flood", 100_000, 100_000));
    }
}
