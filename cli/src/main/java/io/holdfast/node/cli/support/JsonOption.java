package io.holdfast.node.cli.support;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The option {@code --json} of the commands that need no operator's context. */
public final class JsonOption {
    @Option(names = "--json", description = "Print one JSON value on stdout.")
    private boolean json;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command = CommandSpec.create();

    public CommandOutput output() {
        return CommandOutput.of(command, json);
    }
}
