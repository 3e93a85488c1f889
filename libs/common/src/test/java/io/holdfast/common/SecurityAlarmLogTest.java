package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SecurityAlarmLogTest {
    private static final Instant NOON = Instant.parse("2026-11-22T12:00:00Z");

    private final AtomicReference<Instant> now = new AtomicReference<>(NOON);
    private final SecurityAlarmLog alarms =
            new SecurityAlarmLog(now::get, subject -> subject.replace("agent 7", "client victim"));

    @Test
    void repeatedOnesAreCountedAndTheLastIsKept() {
        alarms.raise("agent 7", SecurityAlarmSink.WRONG_IDENTITY, "first");
        now.set(NOON.plusSeconds(5));
        alarms.raise("agent 7", SecurityAlarmSink.WRONG_IDENTITY, "second\nline");
        alarms.raise("node d1", SecurityAlarmSink.WRONG_IDENTITY, "another");

        assertThat(alarms.alarms())
                .containsExactly(
                        new SecurityAlarmLog.Alarm(
                                "client victim",
                                SecurityAlarmSink.WRONG_IDENTITY,
                                2,
                                NOON.plusSeconds(5),
                                "second line"),
                        new SecurityAlarmLog.Alarm(
                                "node d1", SecurityAlarmSink.WRONG_IDENTITY, 1, NOON.plusSeconds(5), "another"));
    }

    @Test
    void alarmsOfSeveralNodesAreSummed() {
        Instant later = NOON.plusSeconds(5);
        var here = new SecurityAlarmLog.Alarm("client evil", SecurityAlarmSink.TICKET, 2, NOON, "here");
        var there = new SecurityAlarmLog.Alarm("client evil", SecurityAlarmSink.TICKET, 3, later, "there");
        var other = new SecurityAlarmLog.Alarm("client evil", SecurityAlarmSink.REQUEST, 1, NOON, "other");

        assertThat(SecurityAlarmLog.merge(Stream.of(other, there, here)))
                .containsExactly(
                        new SecurityAlarmLog.Alarm("client evil", SecurityAlarmSink.TICKET, 5, later, "there"), other);
    }

    @Test
    void theirNumberAndLengthAreBounded() {
        for (int i = 0; i <= SecurityAlarmLog.MAX_ALARMS; i++) {
            now.set(NOON.plusSeconds(i));
            alarms.raise("node " + i, SecurityAlarmSink.TICKET, "x".repeat(10_000));
        }

        assertThat(alarms.alarms())
                .hasSize(SecurityAlarmLog.MAX_ALARMS)
                .noneMatch(a -> a.subject().equals("node 0"))
                .allMatch(a -> a.message().length() < 600);
    }
}
