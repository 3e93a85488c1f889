package io.holdfast.node.cli.jobs;

import picocli.CommandLine.Option;

/** The option of every command that restores over existing data. */
public final class UndoOption {
    @Option(names = "--no-undo", description = "Do not save what is replaced or removed. It cannot be brought back.")
    private boolean givenUp;

    public boolean isGivenUp() {
        return givenUp;
    }
}
