package io.holdfast.node.cli.support;

import java.io.Console;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** An interactive terminal for prompting the user. */
public interface Terminal {
    /** Prompts for a line; returns null at the end of input. */
    @Nullable
    String readLine(String prompt);

    /** Like {@link #readLine}, without echo. The caller wipes the result. */
    char @Nullable [] readPassword(String prompt);

    /** Returns this process's terminal, if it is interactive. A command that runs inside a server gets a substitute instead. */
    @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null if there is no terminal.
    static Optional<Terminal> find() {
        if (InServerTerminal.CURRENT.isBound()) {
            return Optional.of(InServerTerminal.CURRENT.get());
        }
        Console console = System.console();
        return console != null && console.isTerminal() ? Optional.of(new OfProcess(console)) : Optional.empty();
    }

    /** Returns the terminal that the command's root was given. */
    static Optional<Terminal> of(CommandSpec command) {
        return command.root().userObject() instanceof Owner owner ? owner.terminal() : find();
    }

    /** A root command, which chooses the terminal of its subcommands. */
    interface Owner {
        Optional<Terminal> terminal();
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
