package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TaskResultTest {
    private static final UUID JOB = new UUID(1, 2);

    @Test
    void aLongMessageEndsWithASentenceAndNamesItsJob() {
        String sentence = "The former content is kept in /var/lib/postgresql/15/main.holdfast-old. ";

        assertThat(TaskResult.shorten(sentence.repeat(9), Optional.of(JOB)))
                .isEqualTo(sentence.repeat(5) + "The rest: holdfast jobs " + JOB);
        assertThat(TaskResult.shorten(sentence, Optional.of(JOB))).isEqualTo(sentence);
    }

    @Test
    void oneEndlessSentenceIsCut() {
        assertThat(TaskResult.shorten("x".repeat(999), Optional.empty())).isEqualTo("x".repeat(400) + "...");
    }
}
