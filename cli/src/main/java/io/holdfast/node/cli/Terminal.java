package io.holdfast.node.cli;

import java.io.Console;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** An interactive terminal for prompting the user. */
interface Terminal {
    /** Prompts for a line; returns null at the end of input. */
    @Nullable String readLine(String prompt);

    /** Like {@link #readLine}, without echo. The caller wipes the result. */
    char @Nullable [] readPassword(String prompt);

    /** Returns this process's terminal, if it is interactive. A command that runs inside a server gets a substitute instead. */
    @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null if there is no terminal.
    static Optional<Terminal> find() {
        if (InServerCommandRunner.isInServer()) {
            return Optional.of(InServerCommandRunner.terminal());
        }
        Console console = System.console();
        return console != null && console.isTerminal()
                ? Optional.of(new OfProcess(console))
                : Optional.empty();
    }

    /** The terminal of this process. */
    record OfProcess(Console console) implements Terminal {
        @Override
        public @Nullable String readLine(String prompt) {
            return console.readLine("%s", prompt);
        }

        @Override
        public char @Nullable [] readPassword(String prompt) {
            return console.readPassword("%s", prompt);
        }
    }
}
