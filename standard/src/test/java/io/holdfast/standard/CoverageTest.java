package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class CoverageTest {

    private static Optional<Coverage> parse(String text) {
        return Coverage.of(Map.of(Coverage.FIELD, text));
    }

    @Test
    void singleMomentsSurviveTheirText_andAreFoundFromBothSides() {
        Random random = new Random(1);
        Instant first = Instant.ofEpochSecond(1_800_000_000);
        TreeSet<Instant> moments = new TreeSet<>(List.of(first));
        Coverage coverage = Coverage.at(first);
        for (int second = 1; second < Coverage.MAX_SECONDS; second += 1 + random.nextInt(20)) {
            moments.add(first.plusSeconds(second));
            coverage = parse(coverage.plus(moments.last()).text()).orElseThrow();
        }

        for (int second = -3; second < Coverage.MAX_SECONDS + 3; second++) {
            Instant asked = first.plusSeconds(second);
            assertThat(coverage.lastUpTo(asked.plusMillis(999))).isEqualTo(Optional.ofNullable(moments.floor(asked)));
            assertThat(coverage.firstFrom(asked)).isEqualTo(Optional.ofNullable(moments.ceiling(asked)));
        }
    }

    @Test
    void aLogHasEverySecond() {
        Coverage log = parse("100-200").orElseThrow();

        assertThat(log.lastUpTo(Instant.ofEpochMilli(150_500))).contains(Instant.ofEpochSecond(150));
        assertThat(log.text()).isEqualTo("100-200");
    }

    @Test
    void momentsThatDoNotFitTheirRangeAreMalformed() {
        assertThat(parse("100-103 CQ")).isPresent();
        assertThat(List.of(
                        "100-104 CQ",
                        "100-103 CA",
                        "100-103 CQAAA",
                        "100-103 C Q",
                        "100-103 " + "A".repeat(2000),
                        "100"))
                .allMatch(text -> parse(text).isEmpty());
    }
}
