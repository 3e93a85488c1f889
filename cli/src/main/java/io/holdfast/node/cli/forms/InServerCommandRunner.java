package io.holdfast.node.cli.forms;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.InServerTerminal;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.OperatorFolder;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Runs one command inside a server for a user, isolated from that server's own resources.
 *
 * <table>
 * <caption>What a command can reach</caption>
 * <tr><td>files</td><td>every path is in a file system in memory, with a copy of the person's folder and what was pasted</td></tr>
 * <tr><td>arguments</td><td>no {@code @FILE}, no variable; it runs only if exactly the intended options were parsed</td></tr>
 * <tr><td>terminal</td><td>knows the typed confirmation, and nothing else</td></tr>
 * <tr><td>cluster</td><td>by REST with the person's certificate, as from any other machine; answers are bounded</td></tr>
 * </table>
 */
public final class InServerCommandRunner implements AutoCloseable {

    private static final int SCRATCH_BYTES = 8 << 20;
    private static final Set<String> RUNNER_OPTIONS = Set.of("context", "json", "invite", "check");

    private final FilledCommandForm form;
    private final String typedConfirmation;
    private final FileSystem scratchFileSystem = OperatorFolder.newInMemoryFileSystem(SCRATCH_BYTES);
    private final Path context;
    private final String clusterName;
    private boolean unconfirmed;
    private boolean awaitingApproval;

    /**
     * Copies the user's context, so the original folder is not needed afterwards.
     *
     * @param contextFile the user's {@code context.json}, in any file system
     * @param typedConfirmation the confirmation that the user typed; empty for none
     */
    public InServerCommandRunner(FilledCommandForm form, Path contextFile, String typedConfirmation)
            throws IOException {
        this.form = form;
        this.typedConfirmation = typedConfirmation;
        OperatorContext person = OperatorContext.read(contextFile);
        this.clusterName = person.name();
        this.context = OperatorFolder.copy(person, scratchFileSystem.getPath("/operator"));
        for (Map.Entry<String, String> file : form.files().entrySet()) {
            Files.write(
                    scratchFileSystem.getPath(file.getKey()), file.getValue().getBytes(StandardCharsets.UTF_8));
        }
    }

    /**
     * Runs the command in the calling thread until it ends or is interrupted.
     *
     * @param err receives progress like a terminal: a carriage return restarts the line
     * @return one of {@link ExitCode}
     */
    public int run(PrintWriter out, PrintWriter err, boolean json) {
        List<String> more = new ArrayList<>();
        if (form.spec().hasOption("--context")) {
            more.add("--context=" + context);
        }
        if (json) {
            more.add("--json");
        }
        String[] args = form.arguments(more, false).toArray(String[]::new);
        CommandLine line = HoldfastCommand.buildCommandLine(Terminal::find, args[0]);
        line.setExpandAtFiles(false).setInterpolateVariables(false).setTrimQuotes(false);
        line.registerConverter(Path.class, name -> scratchFileSystem.getPath(name));
        line.setExecutionStrategy(parsed -> {
            requireMatchesForm(parsed);
            try {
                return new CommandLine.RunLast().execute(parsed);
            } catch (CommandLine.ExecutionException e) {
                awaitingApproval = e.getCause() instanceof ApiException refusal && refusal.isWaiting();
                throw e;
            }
        });
        return ScopedValue.where(InServerTerminal.CURRENT, new FormTerminal())
                .call(() -> HoldfastCommand.run(line, out, err, args));
    }

    /**
     * Rejects any parse that differs from the form. If an option's value is optional, the parser may mistake it for another
     * option.
     */
    private void requireMatchesForm(ParseResult root) {
        ParseResult parsed = root;
        while (parsed.hasSubcommand()) {
            parsed = parsed.subcommand();
        }
        Set<String> found = parsed.matchedArgs().stream()
                .map(FormFieldFactory::key)
                .filter(key -> !RUNNER_OPTIONS.contains(key))
                .collect(Collectors.toSet());
        OptionSpec named = parsed.matchedOption("--context");
        if (!found.equals(form.filledKeys())
                || (named != null && !context.equals(named.getValue()))
                || !parsed.commandSpec()
                        .qualifiedName()
                        .equals("holdfast " + form.spec().commandName())) {
            throw new CommandLine.ParameterException(
                    parsed.commandSpec().commandLine(), "A value is not valid for its field; nothing was done.");
        }
    }

    /** Whether the command stopped because the user has not typed the cluster's name to confirm. */
    public boolean isUnconfirmed() {
        return unconfirmed;
    }

    /** Whether the command left a request that awaits a second approver. */
    public boolean isAwaitingApproval() {
        return awaitingApproval;
    }

    /** Discards the in-memory files. */
    @Override
    public void close() throws IOException {
        scratchFileSystem.close();
    }

    private final class FormTerminal implements InServerTerminal {
        @Override
        public void markAwaitingApproval() {
            awaitingApproval = true;
        }

        @Override
        public String readLine(String prompt) {
            if (!typedConfirmation.strip().equalsIgnoreCase(clusterName)) {
                unconfirmed = true;
                throw CliException.failed("Nothing was done yet.", "");
            }
            return clusterName;
        }

        @Override
        public char[] readPassword(String prompt) {
            throw CliException.usage(prompt.strip() + " it is needed for this.", "Fill in its field, and try again.");
        }
    }
}
