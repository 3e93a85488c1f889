package io.holdfast.node.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Caller;
import io.holdfast.node.cli.forms.FilledCommandForm;
import io.holdfast.standard.Rights;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Whose a run is, and its bounds. */
class CommandRunnerTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final FilledCommandForm CHECK =
            FilledCommandForm.of("key check", Map.of("passphrase-file", "correct horse"));
    private static final CommandRun.Work ENDLESS = (_, _) -> {
        while (!Thread.currentThread().isInterrupted()) {
            LockSupport.park();
        }
        return CommandRun.State.FAILED;
    };

    private final CommandRunner commands = new CommandRunner();

    @AfterEach
    void stop() {
        commands.stopAll();
    }

    private static Caller person(String name) {
        return Caller.operator(name, Rights.ADMINISTRATOR, null);
    }

    private CommandRun printing(String name, String text) {
        CommandRun run = commands.start(person(name), CHECK, LONG, (out, _) -> {
            out.print(text);
            return CommandRun.State.DONE;
        });
        assertThat(run.await(LONG)).isEqualTo(CommandRun.State.DONE);
        return run;
    }

    @Test
    void aRunIsItsOwnersAloneAndKeepsNoSecret() {
        CommandRun run = printing("ada", "x");
        assertThat(commands.runsOf(person("ada"))).containsExactly(run);
        assertThat(commands.runsOf(person("bob"))).isEmpty();
        assertThat(commands.runsOf(Caller.operator("ada", Rights.of(Rights.Role.VIEWER), null)))
                .isEmpty();
        assertThat(run.commandLine() + run.formValues()).doesNotContain("horse");
    }

    @Test
    void onlySoManyRunOfOnePersonAndOfAll() {
        for (int i = 0; i < CommandRunner.MAX_RUNNING_PER_USER; i++) {
            commands.start(person("ada"), CHECK, LONG, ENDLESS);
        }
        assertThatThrownBy(() -> printing("ada", "")).hasMessageContaining("3 of them yours");
        for (int i = CommandRunner.MAX_RUNNING_PER_USER; i < CommandRunner.MAX_RUNNING; i++) {
            commands.start(person("p" + i), CHECK, LONG, ENDLESS);
        }
        assertThatThrownBy(() -> printing("bob", "")).hasMessageContaining("runs 8 commands");
    }

    @Test
    void whatRunsTooLongIsStoppedAndNotCalledFailed() {
        CommandRun run = commands.start(person("ada"), CHECK, Duration.ofMillis(1), ENDLESS);
        assertThat(run.await(LONG)).isEqualTo(CommandRun.State.UNKNOWN);
        assertThat(run.stderr()).contains("was stopped");
    }

    @Test
    void oldOutputMakesRoom() {
        CommandRun bobs = printing("bob", "x");
        for (int i = 0; i < 2 * CommandRunner.MAX_RETAINED_PER_USER; i++) {
            printing("ada", "x");
        }
        assertThat(commands.runsOf(person("ada"))).hasSize(CommandRunner.MAX_RETAINED_PER_USER);
        assertThat(commands.runsOf(person("bob"))).containsExactly(bobs);
        for (int i = 0; i < 3; i++) {
            assertThat(printing("ada", "x".repeat(5 << 20)).isTruncated()).isTrue();
        }
        assertThat(commands.runsOf(person("ada"))).hasSize(2);
    }

    @Test
    void progressIsWrittenOver() {
        assertThat(printing("ada", "one\n\r10 %\u001b[K\r20 %\u001b[K").stdout())
                .isEqualTo("one\n20 %");
    }
}
