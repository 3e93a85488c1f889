package io.holdfast.node.cli;

import picocli.CommandLine.Option;

/** The options shared by all commands that call a cluster and print a result. */
final class CommonOptions extends ContextOption {
    @Option(names = "--json", description = "Print only one JSON value on stdout.")
    private boolean json;

    boolean json() {
        return json;
    }
}
