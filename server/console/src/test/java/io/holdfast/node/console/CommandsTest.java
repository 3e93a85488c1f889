package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Caller;
import io.holdfast.node.cli.Invocation;
import io.holdfast.standard.Rights;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Whose a run is, and its bounds. */
class CommandsTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Invocation CHECK =
            Invocation.of("key check", Map.of("passphrase-file", "correct horse"));
    private static final Run.Work ENDLESS =
            (_, _) -> {
                while (!Thread.currentThread().isInterrupted()) {
                    LockSupport.park();
                }
                return Run.State.FAILED;
            };

    private final Commands commands = new Commands();

    @AfterEach
    void stop() {
        commands.stopAll();
    }

    private static Caller person(String name) {
        return Caller.operator(name, Rights.ADMINISTRATOR, null);
    }

    private Run printing(String name, String text) {
        Run run =
                commands.start(
                        person(name),
                        CHECK,
                        LONG,
                        (out, _) -> {
                            out.print(text);
                            return Run.State.DONE;
                        });
        assertThat(run.await(LONG)).isEqualTo(Run.State.DONE);
        return run;
    }

    @Test
    void aRunIsItsOwnersAloneAndKeepsNoSecret() {
        Run run = printing("ada", "x");
        assertThat(commands.of(person("ada"))).containsExactly(run);
        assertThat(commands.of(person("bob"))).isEmpty();
        assertThat(commands.of(Caller.operator("ada", Rights.of(Rights.Role.VIEWER), null)))
                .isEmpty();
        assertThat(run.line() + run.values()).doesNotContain("horse");
    }

    @Test
    void onlySoManyRunOfOnePersonAndOfAll() {
        for (int i = 0; i < Commands.MOST_RUNNING_EACH; i++) {
            commands.start(person("ada"), CHECK, LONG, ENDLESS);
        }
        assertThatThrownBy(() -> printing("ada", "")).hasMessageContaining("3 of them yours");
        for (int i = Commands.MOST_RUNNING_EACH; i < Commands.MOST_RUNNING; i++) {
            commands.start(person("p" + i), CHECK, LONG, ENDLESS);
        }
        assertThatThrownBy(() -> printing("bob", "")).hasMessageContaining("runs 8 commands");
    }

    @Test
    void whatRunsTooLongIsStoppedAndNotCalledFailed() {
        Run run = commands.start(person("ada"), CHECK, Duration.ofMillis(1), ENDLESS);
        assertThat(run.await(LONG)).isEqualTo(Run.State.UNKNOWN);
        assertThat(run.notes()).contains("was stopped");
    }

    @Test
    void oldOutputMakesRoom() {
        Run bobs = printing("bob", "x");
        for (int i = 0; i < 2 * Commands.MOST_KEPT_EACH; i++) {
            printing("ada", "x");
        }
        assertThat(commands.of(person("ada"))).hasSize(Commands.MOST_KEPT_EACH);
        assertThat(commands.of(person("bob"))).containsExactly(bobs);
        for (int i = 0; i < 3; i++) {
            assertThat(printing("ada", "x".repeat(5 << 20)).isCut()).isTrue();
        }
        assertThat(commands.of(person("ada"))).hasSize(2);
    }

    @Test
    void progressIsWrittenOver() {
        assertThat(printing("ada", "one\n\r10 %\u001b[K\r20 %\u001b[K").result())
                .isEqualTo("one\n20 %");
    }
}
