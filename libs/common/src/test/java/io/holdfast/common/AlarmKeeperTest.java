package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AlarmKeeperTest {
    private static final Instant NOON = Instant.parse("2026-11-22T12:00:00Z");

    private final AtomicReference<Instant> now = new AtomicReference<>(NOON);
    private final AlarmKeeper alarms =
            new AlarmKeeper(now::get, subject -> subject.replace("agent 7", "client victim"));

    @Test
    void repeatedOnesAreCountedAndTheLastIsKept() {
        alarms.raise("agent 7", Alarms.WRONG_IDENTITY, "first");
        now.set(NOON.plusSeconds(5));
        alarms.raise("agent 7", Alarms.WRONG_IDENTITY, "second\nline");
        alarms.raise("node d1", Alarms.WRONG_IDENTITY, "another");

        assertThat(alarms.alarms())
                .containsExactly(
                        new AlarmKeeper.Alarm(
                                "client victim",
                                Alarms.WRONG_IDENTITY,
                                2,
                                NOON.plusSeconds(5),
                                "second line"),
                        new AlarmKeeper.Alarm(
                                "node d1",
                                Alarms.WRONG_IDENTITY,
                                1,
                                NOON.plusSeconds(5),
                                "another"));
    }

    @Test
    void thoseOfSeveralNodesAreSummed() {
        Instant later = NOON.plusSeconds(5);
        var here = new AlarmKeeper.Alarm("client evil", Alarms.TICKET, 2, NOON, "here");
        var there = new AlarmKeeper.Alarm("client evil", Alarms.TICKET, 3, later, "there");
        var other = new AlarmKeeper.Alarm("client evil", Alarms.REQUEST, 1, NOON, "other");

        assertThat(AlarmKeeper.sum(Stream.of(other, there, here)))
                .containsExactly(
                        new AlarmKeeper.Alarm("client evil", Alarms.TICKET, 5, later, "there"),
                        other);
    }

    @Test
    void theirNumberAndLengthAreBounded() {
        for (int i = 0; i <= AlarmKeeper.MAX_ALARMS; i++) {
            now.set(NOON.plusSeconds(i));
            alarms.raise("node " + i, Alarms.TICKET, "x".repeat(10_000));
        }

        assertThat(alarms.alarms())
                .hasSize(AlarmKeeper.MAX_ALARMS)
                .noneMatch(a -> a.subject().equals("node 0"))
                .allMatch(a -> a.message().length() < 600);
    }
}
