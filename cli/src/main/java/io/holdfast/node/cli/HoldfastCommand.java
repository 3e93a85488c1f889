package io.holdfast.node.cli;

import io.holdfast.common.BuildInfo;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.cli.access.ApprovalCommand;
import io.holdfast.node.cli.access.AuditCommand;
import io.holdfast.node.cli.access.CertificatesCommand;
import io.holdfast.node.cli.access.DownloadsCommand;
import io.holdfast.node.cli.access.OperatorCommand;
import io.holdfast.node.cli.access.OwnerCommand;
import io.holdfast.node.cli.access.PortalCommand;
import io.holdfast.node.cli.access.SsoCommand;
import io.holdfast.node.cli.access.TokenCommand;
import io.holdfast.node.cli.access.UserCommand;
import io.holdfast.node.cli.browse.BackupsCommand;
import io.holdfast.node.cli.browse.CatCommand;
import io.holdfast.node.cli.browse.DiffCommand;
import io.holdfast.node.cli.browse.ExtractCommand;
import io.holdfast.node.cli.browse.FindCommand;
import io.holdfast.node.cli.browse.LsCommand;
import io.holdfast.node.cli.browse.MountCommand;
import io.holdfast.node.cli.browse.RescueCommand;
import io.holdfast.node.cli.browse.VersionsCommand;
import io.holdfast.node.cli.clients.AgentCommand;
import io.holdfast.node.cli.clients.BootstrapCommand;
import io.holdfast.node.cli.clients.ClientCommand;
import io.holdfast.node.cli.cluster.InitCommand;
import io.holdfast.node.cli.cluster.NodeCommand;
import io.holdfast.node.cli.cluster.ReadmitCommand;
import io.holdfast.node.cli.cluster.RecoveryCommands;
import io.holdfast.node.cli.cluster.ServerCommand;
import io.holdfast.node.cli.cluster.SiteCommand;
import io.holdfast.node.cli.cluster.UpgradeCommand;
import io.holdfast.node.cli.dr.AckPolicyCommand;
import io.holdfast.node.cli.dr.AutoFailoverCommand;
import io.holdfast.node.cli.dr.FailoverCommand;
import io.holdfast.node.cli.dr.LossLedgerCommand;
import io.holdfast.node.cli.dr.PlanCommand;
import io.holdfast.node.cli.dr.ReconcileCommand;
import io.holdfast.node.cli.dr.RehearseCommand;
import io.holdfast.node.cli.dr.ReplicationCommand;
import io.holdfast.node.cli.dr.SwitchoverCommand;
import io.holdfast.node.cli.enrolment.InvitationCommand;
import io.holdfast.node.cli.enrolment.JoinCommand;
import io.holdfast.node.cli.imports.ImportCommand;
import io.holdfast.node.cli.jobs.BackupCommand;
import io.holdfast.node.cli.jobs.JobCommand;
import io.holdfast.node.cli.jobs.JobIdentifierCommand;
import io.holdfast.node.cli.jobs.JobsCommand;
import io.holdfast.node.cli.jobs.RestoreCommand;
import io.holdfast.node.cli.jobs.UndoCommand;
import io.holdfast.node.cli.keys.KeyCommand;
import io.holdfast.node.cli.methods.HookCommand;
import io.holdfast.node.cli.methods.MethodCommand;
import io.holdfast.node.cli.monitoring.AlertCommand;
import io.holdfast.node.cli.monitoring.HistoryCommand;
import io.holdfast.node.cli.monitoring.ReportCommand;
import io.holdfast.node.cli.monitoring.StatusCommand;
import io.holdfast.node.cli.monitoring.SupportBundleCommand;
import io.holdfast.node.cli.resources.ApplyCommand;
import io.holdfast.node.cli.resources.ExportCommand;
import io.holdfast.node.cli.resources.ResourceCommandFactory;
import io.holdfast.node.cli.retention.ExpireCommand;
import io.holdfast.node.cli.retention.GcCommand;
import io.holdfast.node.cli.retention.HoldCommand;
import io.holdfast.node.cli.retention.MarkCommand;
import io.holdfast.node.cli.retention.RetentionCommand;
import io.holdfast.node.cli.retention.UndeleteCommand;
import io.holdfast.node.cli.spi.CommandProvider;
import io.holdfast.node.cli.storage.StorageCommand;
import io.holdfast.node.cli.storage.VaultCommand;
import io.holdfast.node.cli.storage.VerifyCommand;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.ShortId;
import io.holdfast.node.cli.support.Terminal;
import io.holdfast.node.cli.support.Verbose;
import io.holdfast.node.client.ApiJson;
import io.holdfast.standard.Release;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code holdfast} command. */
@Command(
        name = "holdfast",
        commandListHeading = "",
        description = "A backup cluster that survives the loss of its site.",
        footer = {
            "",
            "Commands that contact a cluster take --context FILE and --json. Add --verbose for internal details.",
            "Exit codes: 0 done, 1 failed, 2 usage, 3 refused by mode or policy, 4 outcome unknown, or a backup that"
                    + " is not green yet, 5 (status) something needs attention, 6 done, but some items were skipped.",
            "",
            "Example: holdfast status --context /srv/holdfast/operator/context.json"
        })
public final class HoldfastCommand implements Runnable, Terminal.Owner {

    private static final List<Class<?>> COMMANDS = List.of(
            InitCommand.class,
            ServerCommand.class,
            AgentCommand.class,
            ClientCommand.class,
            BootstrapCommand.class,
            MethodCommand.class,
            HookCommand.class,
            ResourceCommandFactory.Groups.class,
            ResourceCommandFactory.Schedules.class,
            ResourceCommandFactory.Devices.class,
            ResourceCommandFactory.Catalogs.class,
            VaultCommand.class,
            AlertCommand.class,
            ExportCommand.class,
            ApplyCommand.class,
            NodeCommand.class,
            OperatorCommand.class,
            UserCommand.class,
            TokenCommand.class,
            SsoCommand.class,
            OwnerCommand.class,
            PortalCommand.class,
            JoinCommand.class,
            InvitationCommand.class,
            KeyCommand.class,
            CertificatesCommand.class,
            AuditCommand.class,
            ReplicationCommand.class,
            BackupCommand.class,
            JobsCommand.class,
            JobCommand.class,
            HistoryCommand.class,
            ReportCommand.class,
            BackupsCommand.class,
            FindCommand.class,
            LsCommand.class,
            VersionsCommand.class,
            RestoreCommand.class,
            UndoCommand.class,
            RescueCommand.class,
            ExtractCommand.class,
            ImportCommand.class,
            DownloadsCommand.class,
            CatCommand.class,
            DiffCommand.class,
            MountCommand.class,
            StatusCommand.class,
            SupportBundleCommand.class,
            FailoverCommand.class,
            SwitchoverCommand.class,
            AutoFailoverCommand.class,
            ResourceCommandFactory.Contacts.class,
            ResourceCommandFactory.Links.class,
            PlanCommand.class,
            AckPolicyCommand.class,
            ReadmitCommand.class,
            RecoveryCommands.Recover.class,
            RecoveryCommands.VerifyMbr.class,
            LossLedgerCommand.class,
            ReconcileCommand.class,
            RehearseCommand.class,
            StorageCommand.class,
            VerifyCommand.class,
            RetentionCommand.class,
            ResourceCommandFactory.Policies.class,
            ExpireCommand.class,
            HoldCommand.class,
            MarkCommand.class,
            UndeleteCommand.class,
            ApprovalCommand.class,
            GcCommand.class,
            SiteCommand.class,
            UpgradeCommand.class,
            JobIdentifierCommand.class,
            CompletionCommand.class,
            ManCommand.class);

    /** A pseudo command name that selects the whole command tree. */
    private static final String ALL_COMMANDS = "*";

    private static final List<String> HELP_OPTIONS = List.of("--help", "-h", "--version", "-V");

    @Spec
    CommandSpec spec = CommandSpec.create();

    @Option(
            names = {"-V", "--version"},
            description = "Show the version of this program; with --verbose, its build.")
    private boolean showVersion;

    private final Supplier<Optional<Terminal>> terminal;

    private HoldfastCommand(Supplier<Optional<Terminal>> terminal) {
        this.terminal = terminal;
    }

    @Override
    public Optional<Terminal> terminal() {
        return terminal.get();
    }

    /** Runs when no subcommand is given: prints the version if requested, or else the usage. */
    @Override
    public void run() {
        if (showVersion) {
            spec.commandLine().getOut().println("holdfast " + Release.CURRENT);
            if (Verbose.isOn()) {
                BuildInfo.current().lines().forEach(spec.commandLine().getOut()::println);
            }
            return;
        }
        throw new CommandLine.ParameterException(spec.commandLine(), "Missing command.");
    }

    /** Runs the command and ends the JVM with its exit code. */
    public static void main(String[] args) {
        if (args.length > 0 && List.of("server", "agent", "portal").contains(args[0])) {
            // Must precede the first logger. Daemons log at INFO; other commands log only problems.
            setDefaultProperty("holdfast.log", "INFO");
        } else if (args.length > 0 && !HELP_OPTIONS.contains(args[args.length - 1])) {
            Thread.ofPlatform().daemon().name("warm-up").start(HoldfastCommand::warmUp);
        }
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
        int code = run(out, err, args);
        // Skip System.exit after help: it scans every jar for a logger, and no thread needs
        // stopping.
        if (code != ExitCode.DONE || !HELP_OPTIONS.contains(args[args.length - 1])) {
            System.exit(code);
        }
    }

    /**
     * Initializes P-256, TLS and JSON while the arguments are parsed. Nearly every command needs them, and the first P-256 key
     * takes as long as the parsing.
     */
    private static void warmUp() {
        try {
            KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
            keys.initialize(new ECGenParameterSpec("secp256r1"));
            var _ = keys.generateKeyPair();
            SSLContext tls = SSLContext.getInstance("TLSv1.3");
            tls.init(new KeyManager[0], new TrustManager[0], null);
            var _ = tls.getDefaultSSLParameters();
            var _ = ApiJson.read("{\"checks\":{}}", HealthView.class);
        } catch (GeneralSecurityException | IOException e) {
            // The command reports the problem if it needs that feature.
        }
    }

    private static void setDefaultProperty(String property, String value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, value);
        }
    }

    /**
     * Runs a command in this process.
     *
     * @param out the result goes here, and with {@code --json} nothing else
     * @param err messages and progress
     * @return one of {@link ExitCode}
     */
    public static int run(PrintWriter out, PrintWriter err, String... args) {
        return run(out, err, Terminal::find, args);
    }

    /** Runs a command with the given terminal for confirmations. */
    static int run(PrintWriter out, PrintWriter err, Supplier<Optional<Terminal>> terminal, String... args) {
        String[] words = Stream.of(args).filter(a -> !a.equals(Verbose.OPTION)).toArray(String[]::new);
        return run(buildCommandLine(terminal, words), out, err, args);
    }

    /** Runs a command in a command tree that the caller has built. */
    public static int run(CommandLine line, PrintWriter out, PrintWriter err, String... args) {
        line.registerConverter(UUID.class, HoldfastCommand::parseUuid);
        line.setOut(out).setErr(err);
        var errors = new CommandErrorPrinter(out, err, List.of(args).contains("--json"));
        line.setParameterExceptionHandler(errors::handleUsageError);
        line.setExecutionExceptionHandler((e, _, _) -> errors.handleFailure(e));
        CommandLine.IExecutionStrategy execution = line.getExecutionStrategy();
        line.setExecutionStrategy(parsed -> execution.execute(rejectUnmatched(parsed)));
        int code = Verbose.run(List.of(args).contains(Verbose.OPTION), () -> line.execute(args));
        out.flush();
        err.flush();
        return code;
    }

    /** Picocli skips this check after an option that waives required ones, as {@code client add --from} does. */
    private static CommandLine.ParseResult rejectUnmatched(CommandLine.ParseResult parsed) {
        List<CommandLine> commands = parsed.asCommandLineList();
        boolean help = commands.stream().anyMatch(CommandLine::isUsageHelpRequested);
        for (CommandLine command : commands) {
            if (!help && !command.getUnmatchedArguments().isEmpty()) {
                throw new CommandLine.UnmatchedArgumentException(command, command.getUnmatchedArguments());
            }
        }
        return parsed;
    }

    /** Builds the whole command tree, including commands from other jars. */
    public static CommandLine line() {
        return buildCommandLine(Terminal::find, ALL_COMMANDS);
    }

    /**
     * Builds only the part of the command tree that the arguments need, since building all of it takes longer than most
     * commands. If they name no command, the tree has just each command's name and description.
     */
    public static CommandLine buildCommandLine(Supplier<Optional<Terminal>> terminal, String... words) {
        CommandLine line = new CommandLine(new HoldfastCommand(terminal));
        Optional<Class<?>> own = findCommand(COMMANDS, words, 0);
        Optional<Class<?>> within =
                own.flatMap(group -> findCommand(List.of(annotationOf(group).subcommands()), words, 1));
        if (within.isPresent()) {
            line.addSubcommand(new CommandLine(stubSpec(annotationOf(own.orElseThrow()))).addSubcommand(within.get()));
        } else if (own.isPresent()) {
            line.addSubcommand(own.get());
        } else {
            addAll(line, words.length == 0 ? "" : words[0]);
        }
        ResourceCommandFactory.addTo(line);
        BootstrapCommand.addFields(line);
        line.registerConverter(ShortId.class, ShortId::parse);
        line.setCaseInsensitiveEnumValuesAllowed(true);

        line.setUsageHelpLongOptionsMaxWidth(30);
        line.setHelpFactory(Usage::new);
        line.getHelpSectionMap().put("commandList", HelpCommandListRenderer::render);
        addStandardOptions(line);
        return line;
    }

    private static Optional<Class<?>> findCommand(List<Class<?>> commands, String[] words, int index) {
        return commands.stream()
                .filter(command -> index < words.length && hasNameOrAlias(annotationOf(command), words[index]))
                .findFirst();
    }

    private static boolean hasNameOrAlias(Command annotation, String word) {
        return annotation.name().equals(word) || List.of(annotation.aliases()).contains(word);
    }

    private static void addAll(CommandLine line, String requested) {
        List<Object> commands = new ArrayList<>(COMMANDS);
        for (CommandProvider contribution : ServiceLoader.load(CommandProvider.class)) {
            commands.addAll(contribution.commands());
        }
        for (Object command : commands) {
            Command annotation = annotationOf(command instanceof Class<?> known ? known : command.getClass());
            if (requested.equals(ALL_COMMANDS) || requested.equals(annotation.name())) {
                line.addSubcommand(command);
            } else {
                line.getCommandSpec().addSubcommand(annotation.name(), stubSpec(annotation));
            }
        }
    }

    private static Command annotationOf(Class<?> command) {
        return Objects.requireNonNull(command.getAnnotation(Command.class));
    }

    private static CommandSpec stubSpec(Command annotation) {
        CommandSpec spec = CommandSpec.create().name(annotation.name());
        spec.usageMessage().description(annotation.description()).hidden(annotation.hidden());
        return spec;
    }

    /** Help whose synopsis also lists the required options. */
    private static final class Usage extends CommandLine.Help {
        Usage(CommandSpec spec, ColorScheme colors) {
            super(spec, colors);
        }

        @Override
        public String abbreviatedSynopsis() {
            StringBuilder required = new StringBuilder();
            for (ArgGroupSpec group : commandSpec().argGroups()) {
                if (group.multiplicity().min() > 0 && !group.requiredArgs().isEmpty()) {
                    required.append(group.synopsis()).append(' ');
                }
            }
            for (OptionSpec option : commandSpec().options()) {
                if (option.required() && option.group() == null) {
                    required.append("%s=%s ".formatted(option.longestName(), option.paramLabel()));
                }
            }
            return super.abbreviatedSynopsis().replace("[OPTIONS]", required + "[OPTIONS]");
        }
    }

    private static UUID parseUuid(String text) {
        String problem = "'" + text + "' is not an id; expected a UUID as shown by 'backups' and 'jobs'";
        return Uuids.parse(text).orElseThrow(() -> new CommandLine.TypeConversionException(problem));
    }

    /** Gives every command {@code --help}, {@code --verbose} and the same layout. */
    private static void addStandardOptions(CommandLine line) {
        if (line.getCommandSpec().findOption("--help") == null) {
            line.getCommandSpec()
                    .addOption(CommandLine.Model.OptionSpec.builder("-h", "--help")
                            .usageHelp(true)
                            .description("Show this help.")
                            .build());
        }
        if (line.getCommandSpec().findOption(Verbose.OPTION) == null) {
            line.getCommandSpec()
                    .addOption(OptionSpec.builder(Verbose.OPTION)
                            .hidden(line.getParent() != null)
                            .description("Show internal details, with any command.")
                            .build());
        }
        line.getCommandSpec().usageMessage().sortOptions(false).abbreviateSynopsis(true);
        line.getHelpSectionMap().put("footer", HoldfastCommand::renderFooter);
        line.getSubcommands().values().forEach(HoldfastCommand::addStandardOptions);
    }

    /** Wraps prose only, because a wrapped example cannot be pasted. */
    private static String renderFooter(CommandLine.Help help) {
        var usage = help.commandSpec().usageMessage();
        StringBuilder text = new StringBuilder();
        for (String line : usage.footer()) {
            boolean isExample = line.startsWith("Example:") || line.startsWith(" ");
            int width = usage.width() + (isExample ? line.length() : 0);
            CommandLine.Help.join(help.ansi(), width, true, new String[] {line}, text);
        }
        return text.toString();
    }
}
