package io.holdfast.node.cli.support;

import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options shared by all commands that call a cluster. */
public final class CommonOptions {
    @Option(
            names = "--context",
            paramLabel = "FILE",
            description = "The operator's connection file (default:"
                    + " $HOLDFAST_CONTEXT, then ~/.config/holdfast/context.json).")
    private @Nullable Path context;

    @Option(names = "--json", description = "Print only one JSON value on stdout.")
    private boolean json;

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command = CommandSpec.create();

    public CommandOutput output() {
        return CommandOutput.of(command, json);
    }

    /** Returns the context file from {@code --context}, else {@code $HOLDFAST_CONTEXT}, else the default folder. */
    Path contextFile() {
        if (context != null) {
            return context;
        }
        String environment = System.getenv("HOLDFAST_CONTEXT");
        return environment != null && !environment.isBlank()
                ? Path.of(environment)
                : defaultFolder().resolve("context.json");
    }

    public static Path defaultFolder() {
        return UnreadableFileExplainer.home().resolve(".config/holdfast");
    }

    /** Returns a first command to try with a new context. */
    public static String usageHint(Path file) {
        String exportPrefix =
                file.equals(new CommonOptions().contextFile()) ? "" : "export HOLDFAST_CONTEXT=" + file + " ; ";
        return "Try it: " + exportPrefix + "holdfast status";
    }

    boolean hasContext() {
        return Files.isRegularFile(contextFile());
    }

    /**
     * Reads the context.
     *
     * @throws CliException if it is missing or invalid
     */
    public OperatorContext context() throws IOException {
        Path file = contextFile();
        UnreadableFileExplainer.requireReadable(file);
        if (!hasContext()) {
            throw CliException.usage(
                    "There is no operator's context at " + file + ".",
                    (context == null && !UnreadableFileExplainer.isRoot()
                                    ? "If root has one, as after init, try with sudo. "
                                    : "")
                            + "Use the one that init wrote: --context DIR/operator/context.json. For another machine,"
                            + " get a join command with 'holdfast operator add NAME'. If all contexts are lost,"
                            + " run on a node, with the passphrase: holdfast operator recover NAME --config FILE");
        }
        try {
            return OperatorContext.read(file);
        } catch (FormatException e) {
            throw CliException.usage("Context " + file + ": " + e.getMessage(), "Correct the file.");
        }
    }
}
