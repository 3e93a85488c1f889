package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class AnswerCacheTest {
    private static final Duration FRESH = Duration.ofSeconds(5);
    private static final Duration LONG = Duration.ofMinutes(1);

    private volatile Instant now = Instant.EPOCH;
    private final AnswerCache recent = new AnswerCache(() -> now);

    private String get(String person, Supplier<String> answer) {
        return recent.get(person, "status", FRESH, LONG, answer).value();
    }

    @Test
    void anAnswerIsOnePersonsUntilItIsOldOrSheChangesSomething() {
        assertThat(get("ada", () -> "first")).isEqualTo("first");
        assertThat(get("ada", () -> "unasked")).isEqualTo("first");
        assertThat(get("bob", () -> "his own")).isEqualTo("his own");
        now = now.plus(FRESH);
        assertThat(get("ada", () -> "second")).isEqualTo("second");
        recent.invalidate("ada");
        assertThat(get("ada", () -> "third")).isEqualTo("third");
    }

    @Test
    void whileASiteHangsTheLastAnswerComesWithItsAgeAndOneQuestionIsUnderWay() {
        get("ada", () -> "old");
        now = now.plus(FRESH);
        CompletableFuture<String> hangs = new CompletableFuture<>();
        assertThat(recent.get("ada", "status", FRESH, Duration.ZERO, hangs::join))
                .isEqualTo(new CachedAnswer<>("old", Instant.EPOCH));
        assertThat(recent.get("ada", "status", FRESH, Duration.ofMillis(50), () -> "unasked")
                        .value())
                .isEqualTo("old");
        hangs.complete("new");
        assertThat(get("ada", hangs::join)).isEqualTo("new");
    }

    @Test
    void aRefusalIsNotHiddenBehindAnOldAnswer() {
        get("ada", () -> "old");
        now = now.plus(FRESH);
        assertThatThrownBy(() -> get("ada", () -> {
                    throw new ApiException(ApiException.Kind.REFUSED, "no", "");
                }))
                .isInstanceOf(ApiException.class);
    }

    private String kept(int record, boolean urgent, String answer) {
        Duration fresh =
                recent.requiredFreshness("ada", "history", record, urgent).maxAge();
        return recent.get("ada", "history", fresh, LONG, () -> {
                    now = now.plusMillis(100);
                    return answer;
                })
                .value();
    }

    @Test
    void anAnswerStandsWhileTheRecordDoesOnceTheCatalogsHaveHeardOfIt() {
        assertThat(kept(1, false, "first")).isEqualTo("first");
        now = now.plus(AnswerCache.CATALOG_DELAY);
        assertThat(kept(1, false, "settled")).isEqualTo("settled");
        now = now.plus(AnswerCache.UNCHANGED_TTL).minusSeconds(1);
        assertThat(kept(1, true, "unasked")).isEqualTo("settled");
        now = now.plusSeconds(1);
        assertThat(kept(1, false, "a minute later")).isEqualTo("a minute later");
    }

    @Test
    void afterAChangeAPersonGetsANewAnswerAndAnOpenPageWaitsThreeHundredTimesItsCost() {
        kept(1, false, "first");
        assertThat(kept(2, true, "second")).isEqualTo("second");
        Instant changed = now;
        assertThat(kept(3, false, "unasked")).isEqualTo("second");
        now = now.plusSeconds(30);
        assertThat(recent.requiredFreshness("ada", "history", 3, false).changedAt())
                .isEqualTo(changed);
        assertThat(kept(3, false, "third")).isEqualTo("third");
    }
}
