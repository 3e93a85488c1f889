package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class RecentTest {
    private static final Duration FRESH = Duration.ofSeconds(5);
    private static final Duration LONG = Duration.ofMinutes(1);

    private volatile Instant now = Instant.EPOCH;
    private final Recent recent = new Recent(() -> now);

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
        recent.forget("ada");
        assertThat(get("ada", () -> "third")).isEqualTo("third");
    }

    @Test
    void whileASiteHangsTheLastAnswerComesWithItsAgeAndOneQuestionIsUnderWay() {
        get("ada", () -> "old");
        now = now.plus(FRESH);
        CompletableFuture<String> hangs = new CompletableFuture<>();
        assertThat(recent.get("ada", "status", FRESH, Duration.ZERO, hangs::join))
                .isEqualTo(new Aged<>("old", Instant.EPOCH));
        assertThat(
                        recent.get("ada", "status", FRESH, Duration.ofMillis(50), () -> "unasked")
                                .value())
                .isEqualTo("old");
        hangs.complete("new");
        assertThat(get("ada", hangs::join)).isEqualTo("new");
    }

    @Test
    void aRefusalIsNotHiddenBehindAnOldAnswer() {
        get("ada", () -> "old");
        now = now.plus(FRESH);
        assertThatThrownBy(() ->
                        get(
                                "ada",
                                () -> {
                                    throw new ApiException(ApiException.Kind.REFUSED, "no", "");
                                }))
                .isInstanceOf(ApiException.class);
    }
}
