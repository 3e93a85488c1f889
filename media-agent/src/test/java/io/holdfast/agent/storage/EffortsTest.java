package io.holdfast.agent.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.tls.PeerIdentity;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class EffortsTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private volatile long now;
    private long rested;
    private final List<String> named = new ArrayList<>();
    private final Efforts efforts =
            new Efforts(
                    (subject, _, _) -> named.add(subject),
                    1 << 20,
                    () -> now,
                    nanos -> {
                        rested += nanos;
                        now += nanos;
                    });
    private final Efforts.Effort one = of(PeerIdentity.AGENT, "one");

    private Efforts.Effort of(String role, String id) {
        return efforts.of(new PeerIdentity(new UUID(1, 1), role, id));
    }

    private void works(Efforts.Effort effort, int calls, long nanos) throws IOException {
        for (int i = 0; i < calls; i++) {
            var _ = effort.counted(() -> now += nanos);
        }
    }

    @Test
    void whoHasUsedUpHisTimeIsNamedAndRestsOnlyWhileAnotherIsServed() throws IOException {
        works(one, 299, SECOND);
        assertThat(named).isEmpty();
        works(one, 20, SECOND);
        assertThat(named).singleElement().asString().endsWith("/agent/one");
        assertThat(rested).isZero();

        Efforts.Effort other = of(PeerIdentity.AGENT, "other");
        works(other, 10, 0);
        assertThat(rested).isZero();
        works(one, 1, SECOND);
        assertThat(rested).isEqualTo(4 * SECOND);

        now += Duration.ofMinutes(10).toNanos();
        other.sent(1);
        works(one, 2, SECOND);
        assertThat(rested).as("half is back").isEqualTo(4 * SECOND);
    }

    @Test
    void heIsServedOneCallAtATime() throws Exception {
        works(one, 300, SECOND);
        FutureTask<Boolean> second = new FutureTask<>(() -> one.counted(() -> true));
        boolean overtaken =
                one.counted(() -> {
                    Thread thread = Thread.ofPlatform().start(second);
                    while (thread.isAlive() && thread.getState() != Thread.State.WAITING) {
                        Thread.yield();
                    }
                    return second.isDone();
                });
        assertThat(overtaken).isFalse();
        assertThat(second.get()).isTrue();
    }

    @Test
    void longWalksLongBackupsLongRestoresAndNodesAreNotNamed() throws IOException {
        works(one, 5, Duration.ofHours(1).toNanos());
        for (int i = 0; i < 1_000; i++) {
            works(one, 1, SECOND);
            one.sent(50_000_000);
            now += 2 * SECOND;
        }
        for (int i = 0; i < 1_000; i++) {
            var _ = one.lent(() -> now += SECOND);
        }
        works(of(PeerIdentity.STORAGE, "d1"), 1_000, SECOND);
        assertThat(named).isEmpty();
    }

    @Test
    void aSlowDiskIsLeftAloneAsLongAsASyncTookWhileAnotherRestores() throws IOException {
        one.writes.sync(() -> now += SECOND);
        var _ = one.lent(() -> {});
        one.writes.sync(() -> now += SECOND);
        assertThat(rested).as("nobody else restores").isZero();

        Efforts.Effort other = of(PeerIdentity.AGENT, "other");
        var _ = other.lent(() -> {});
        one.writes.sync(() -> now += 2 * AnswerTimes.PAUSE_NANOS);
        long afterSlowOne = rested;
        assertThat(afterSlowOne).isEqualTo(SECOND - 2 * AnswerTimes.PAUSE_NANOS);

        var _ = other.lent(() -> {});
        one.writes.sync(() -> {});
        assertThat(rested).as("a fast disk needs no rest").isEqualTo(afterSlowOne);
    }

    @Test
    void shortSyncsThatOverlapCountAsOne() throws IOException {
        long each = AnswerTimes.PAUSE_NANOS;
        one.writes.sync(() -> {
            now += 2 * each;
            one.writes.sync(() -> now += each);
        });
        var _ = of(PeerIdentity.AGENT, "other").lent(() -> {});
        one.writes.sync(() -> {});
        assertThat(rested).isEqualTo(each);
    }

    @Test
    void readsOfARestoreThatFailCount() {
        for (int i = 0; i < 20; i++) {
            assertThatThrownBy(() ->
                            one.lent(() -> {
                                now += 30 * SECOND;
                                throw new IOException("not here");
                            }))
                    .hasMessage("not here");
        }
        assertThat(named).isNotEmpty();
    }
}
