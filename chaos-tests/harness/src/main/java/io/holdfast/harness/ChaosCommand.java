package io.holdfast.harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.holdfast.harness.bug.PlantedBug;
import io.holdfast.harness.checker.Verdict;
import io.holdfast.harness.cluster.ClusterSpec.Backend;
import io.holdfast.harness.cluster.Layout;
import io.holdfast.harness.fault.Fault;
import io.holdfast.harness.fault.FaultChoice;
import io.holdfast.harness.history.EnumNames;
import io.holdfast.harness.workload.Workload;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The command line of {@code ops/chaos}. */
@Command(
        name = "ops/chaos",
        sortOptions = false,
        usageHelpWidth = 100,
        description =
                "Runs workloads against a real cluster under faults, and checks the history. Needs root. See docs/dev/chaos.md.",
        footer = {
            "",
            "Exit code: 0 valid, 1 invalid, 2 usage, 3 unknown.",
            "",
            "Example: ops/chaos --workload register --fault partition,kill --seed 7 --minutes 5",
            "         ops/chaos --suite matrix --layout witness --backend containers",
            "         ops/chaos --soak 8h",
            "         ops/chaos --workload lifecycle --help"
        })
public final class ChaosCommand implements Callable<Integer> {
    /** The length of each separately checked run of a soak test, so that a history fits in memory and on a page. */
    private static final double SOAK_RUN_MINUTES = 10;

    private static final double MAX_MINUTES = 60;

    @Option(names = "--list", description = "List the workloads, faults, layouts, suites and planted bugs.")
    private boolean list;

    @Option(
            names = "--workload",
            paramLabel = "NAME,...",
            description =
                    "Workloads that run together. Default: all but lifecycle, which runs alone and has its own --help.")
    private String workloads = "all";

    @Option(
            names = "--fault",
            paramLabel = "NAME[:TARGET],...",
            description = "Faults that take turns, or none. Default: all.")
    private String faults = "all";

    @Option(
            names = "--seed",
            paramLabel = "N",
            description = "Decides the faults and the operations. Default: random; 1 for a suite.")
    private @Nullable Long seed;

    @Option(
            names = "--minutes",
            paramLabel = "N",
            description = "How long to inject faults, at most 60; longer until each has had its turn. Default: 2.")
    private double minutes = 2;

    @Option(names = "--layout", paramLabel = "NAME", description = "two-nodes (default), six-nodes, witness or pool.")
    private Layout layout = Layout.TWO_NODES;

    @Option(
            names = "--backend",
            paramLabel = "NAME",
            description = "namespaces (default), or containers of the shipped images.")
    private Backend backend = Backend.NAMESPACES;

    @Option(names = "--plant", paramLabel = "BUG", description = "Plant a bug in the servers.")
    private @Nullable PlantedBug bug;

    @Option(names = "--suite", paramLabel = "NAME", description = "A fixed list of runs: ci, layouts, matrix or bugs.")
    private @Nullable Suite suite;

    @Option(
            names = "--soak",
            paramLabel = "TIME",
            description =
                    "Ten-minute runs with rising seeds on one cluster, for as long as 90m or 8h, or until one is not valid.")
    private @Nullable Duration soak;

    @Option(
            names = "--out",
            paramLabel = "FOLDER",
            description = "Where each run leaves a folder. Default: target/chaos.")
    private Path resultsFolder = Path.of(System.getProperty("holdfast.sources", "."), "target", "chaos");

    @Option(names = "--json", description = "Print one JSON line for each run. Progress goes to standard error.")
    private boolean json;

    /** Lets ops/chaos report a usage error before it spends minutes on images. */
    @Option(names = "--check-usage", hidden = true)
    private boolean checkUsage;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    boolean help;

    private final CommandLine commandLine = new CommandLine(this);

    private ChaosCommand() {
        registerConverter(Layout.class, name -> EnumNames.parse(Layout.class, name));
        registerConverter(Backend.class, name -> EnumNames.parse(Backend.class, name));
        registerConverter(PlantedBug.class, name -> EnumNames.parse(PlantedBug.class, name));
        registerConverter(Suite.class, name -> EnumNames.parse(Suite.class, name));
        registerConverter(Duration.class, ChaosCommand::parseDuration);
        commandLine.setOverwrittenOptionsAllowed(false).setExitCodeExceptionMapper(_ -> exitCode(Verdict.UNKNOWN));
        commandLine.setParameterExceptionHandler((error, _) -> {
            commandLine.getErr().println("ops/chaos: " + error.getMessage() + "\nSee: ops/chaos --help");
            return CommandLine.ExitCode.USAGE;
        });
    }

    public static void main(String[] args) {
        System.exit(commandLine().execute(args));
    }

    static CommandLine commandLine() {
        return new ChaosCommand().commandLine;
    }

    private <T> void registerConverter(Class<T> type, Function<String, T> parser) {
        commandLine.registerConverter(type, text -> {
            try {
                return parser.apply(text);
            } catch (IllegalArgumentException e) {
                throw new CommandLine.TypeConversionException(e.getMessage());
            }
        });
    }

    private static Duration parseDuration(String text) {
        if (!text.matches("[1-9][0-9]{0,4}[mh]")) {
            throw new IllegalArgumentException("'" + text + "' is no time such as 90m or 8h");
        }
        return Duration.parse("PT" + text);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintWriter out = commandLine.getOut();
        if (list) {
            out.print(json ? new ObjectMapper().writeValueAsString(OptionListing.json()) + "\n" : OptionListing.text());
            out.flush();
            return 0;
        }
        Iterator<RunSpec> runs = planRuns();
        if (checkUsage) {
            return 0;
        }
        long end = soak == null ? Long.MAX_VALUE : System.currentTimeMillis() + soak.toMillis();
        Verdict worst = Verdict.VALID;
        int passed = 0;
        int failed = 0;
        try (RunSeries series = new RunSeries(resultsFolder, commandLine.getErr()::println)) {
            RunSpec spec = runs.next();
            while (spec != null) {
                RunSpec next = runs.hasNext() ? runs.next() : null;
                RunResult result =
                        series.execute(spec, Optional.ofNullable(next).map(RunSpec::cluster));
                out.print(json ? new ObjectMapper().writeValueAsString(result.toJson()) + "\n" : result.toText());
                Verdict verdict = result.verdict();
                if (suite == Suite.BUGS) {
                    verdict = result.foundPlantedBug() ? Verdict.VALID : Verdict.INVALID;
                    commandLine
                            .getErr()
                            .println(
                                    result.foundPlantedBug()
                                            ? "The planted bug was found."
                                            : "The planted bug was NOT found.");
                }
                out.flush();
                worst = verdict.compareTo(worst) > 0 ? verdict : worst;
                passed += verdict == Verdict.VALID ? 1 : 0;
                failed += verdict == Verdict.VALID ? 0 : 1;
                spec = soak != null && (failed > 0 || System.currentTimeMillis() >= end) ? null : next;
            }
        }
        commandLine.getErr().println("chaos: " + passed + " passed, " + failed + " failed");
        return exitCode(worst);
    }

    private static int exitCode(Verdict verdict) {
        return switch (verdict) {
            case VALID -> 0;
            case INVALID -> 1;
            case UNKNOWN -> 3;
        };
    }

    private Iterator<RunSpec> planRuns() {
        List<FaultChoice> choices = switch (faults) {
            case "none" -> List.of();
            case "all" ->
                Arrays.stream(Fault.values())
                        .filter(fault -> layout == Layout.POOL || !fault.needsPool())
                        .map(fault -> new FaultChoice(fault, Optional.empty()))
                        .toList();
            default -> parseList("--fault", faults, FaultChoice::parse);
        };
        if (layout != Layout.POOL
                && choices.stream().anyMatch(choice -> choice.fault().needsPool())) {
            throw new ParameterException(commandLine, "task-kill and task-partition need --layout pool");
        }
        if (suite != null) {
            rejectCombination("--suite", "--workload", "--minutes", "--plant", "--soak");
            if (suite != Suite.MATRIX) {
                rejectCombination("--suite " + EnumNames.of(suite), "--fault");
            } else if (choices.isEmpty()) {
                throw new ParameterException(commandLine, "--suite matrix needs at least one fault");
            }
            if (suite == Suite.LAYOUTS || suite == Suite.POOL || suite == Suite.BUGS) {
                rejectCombination("--suite " + EnumNames.of(suite), "--layout");
            }
            return suite.runs(layout, backend, choices, seed == null ? 1 : seed).iterator();
        }
        if (!(minutes > 0 && minutes <= MAX_MINUTES)) {
            throw new ParameterException(
                    commandLine, "--minutes must be above 0 and at most 60; for longer, use --soak");
        }
        if (soak != null) {
            rejectCombination("--soak", "--minutes");
        }
        double length = soak == null ? minutes : Math.min(SOAK_RUN_MINUTES, (double) soak.toMinutes());
        long first = seed == null ? ThreadLocalRandom.current().nextInt(1_000_000) : seed;
        Set<Workload> chosen = workloads.equals("all")
                ? EnumSet.allOf(Workload.class)
                : Set.copyOf(parseList("--workload", workloads, name -> EnumNames.parse(Workload.class, name)));
        return LongStream.iterate(first, n -> n + 1)
                .limit(soak == null ? 1 : Long.MAX_VALUE)
                .mapToObj(n -> new RunSpec(layout, backend, Optional.ofNullable(bug), chosen, choices, n, length))
                .iterator();
    }

    private <T> List<T> parseList(String option, String names, Function<String, T> parser) {
        try {
            return Arrays.stream(names.split(",", -1))
                    .map(String::strip)
                    .map(parser)
                    .distinct()
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    commandLine, "Invalid value for option '" + option + "': " + e.getMessage(), e);
        }
    }

    private void rejectCombination(String option, String... others) {
        String given = Arrays.stream(others)
                .filter(commandLine.getParseResult()::hasMatchedOption)
                .collect(Collectors.joining(", "));
        if (!given.isEmpty()) {
            throw new ParameterException(commandLine, option + " cannot be combined with " + given);
        }
    }
}
