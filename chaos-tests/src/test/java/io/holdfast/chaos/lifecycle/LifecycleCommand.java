package io.holdfast.chaos.lifecycle;

import ch.qos.logback.classic.Logger;
import com.google.common.base.Joiner;
import com.google.common.base.Preconditions;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of {@code ops/chaos --workload lifecycle}. */
@Command(
        name = "ops/chaos",
        sortOptions = false,
        usageHelpWidth = 100,
        description =
                "Plays a sequence of operations and disasters, and compares the cluster with a model after each step. Needs root. See docs/dev/chaos.md.",
        footer = {
            "",
            "Exit code: 0 valid, 1 invalid, 2 usage, 3 unknown.",
            "",
            "Example: ops/chaos --workload lifecycle --seed 7 --runs 20",
            "         ops/chaos --workload lifecycle --replay 'add:web split hold:web failover return'"
        })
public final class LifecycleCommand implements Callable<Integer> {
    private static final int INVALID = 1;
    private static final int UNKNOWN = 3;

    /** A run stays within the addresses of its network and one page of the list of backups. */
    private static final int MAX_STEPS = 500;

    private static final int MAX_RUNS = 1000;

    @Option(names = "--workload", paramLabel = "lifecycle", description = "This workload, which runs alone.")
    private String workload = "lifecycle";

    @Option(names = "--list", description = "List the operations and clients.")
    private boolean list;

    @Option(names = "--seed", paramLabel = "N", description = "Decides the sequence. Default: random.")
    private long seed = ThreadLocalRandom.current().nextInt(1_000_000);

    @Option(names = "--steps", paramLabel = "N", description = "How many steps to draw. Default: 40.")
    private int steps = 40;

    @Option(
            names = "--runs",
            paramLabel = "N",
            description = "How many rising seeds to play, each on a new cluster. Default: 1.")
    private int runs = 1;

    @Option(names = "--without", paramLabel = "OPERATION", split = ",", description = "Operations that are not drawn.")
    private List<String> without = new ArrayList<>();

    @Option(
            names = "--replay",
            paramLabel = "STEPS",
            description = "Play a printed or written sequence. May be repeated.")
    private List<String> replays = new ArrayList<>();

    @Option(
            names = "--shorten",
            paramLabel = "N",
            description = "Shorten a run to its first violation with at most N further runs. Default: 10.")
    private int shorten = 10;

    @Option(names = "--dry-run", description = "Only print the sequences.")
    private boolean dryRun;

    @Option(
            names = "--out",
            paramLabel = "FOLDER",
            description = "Where each run leaves a folder. Default: target/chaos.")
    private Path results = Path.of(System.getProperty("holdfast.sources", "."), "target", "chaos");

    /** Lets ops/chaos report a usage error before it asks for root. */
    @Option(names = "--check-usage", hidden = true)
    private boolean checkUsage;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    boolean help;

    private final CommandLine line = new CommandLine(this);

    private LifecycleCommand() {
        line.setExitCodeExceptionMapper(_ -> UNKNOWN);
        line.setParameterExceptionHandler((error, _) -> {
            line.getErr().println("ops/chaos: " + error.getMessage() + "\nSee: ops/chaos --workload lifecycle --help");
            return CommandLine.ExitCode.USAGE;
        });
    }

    public static void main(String[] args) {
        // The embedded programs log to their files.
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).detachAndStopAllAppenders();
        System.exit(commandLine().execute(args));
    }

    static CommandLine commandLine() {
        return new LifecycleCommand().line;
    }

    @Override
    public Integer call() {
        Map<String, List<Step>> sequences;
        try {
            sequences = sequences();
        } catch (IllegalArgumentException e) {
            throw new CommandLine.ParameterException(line, e.getMessage(), e);
        }
        if (list) {
            for (Operation operation : Operations.ALL) {
                line.getOut()
                        .printf(
                                "%-16s %s%n",
                                operation.name() + (operation.scope() == Operation.Scope.CLIENT ? ":CLIENT" : ""),
                                operation.description());
            }
            line.getOut().println("\nClients: " + Joiner.on(", ").join(Client.values()));
        } else if (dryRun) {
            sequences.forEach((name, sequence) -> line.getOut().println(name + ": " + Sequences.print(sequence)));
        } else if (!checkUsage) {
            List<Integer> exits = new ArrayList<>();
            sequences.forEach((name, sequence) -> exits.add(judge(name, sequence)));
            line.getOut().printf("lifecycle: %d of %d valid%n", Collections.frequency(exits, 0), exits.size());
            return exits.contains(INVALID) ? INVALID : Collections.max(exits);
        }
        return 0;
    }

    private Map<String, List<Step>> sequences() {
        Preconditions.checkArgument(workload.equals("lifecycle"), "lifecycle cannot be combined with other workloads");
        Preconditions.checkArgument(steps > 0 && steps <= MAX_STEPS, "--steps must be from 1 to %s", MAX_STEPS);
        Preconditions.checkArgument(runs > 0 && runs <= MAX_RUNS, "--runs must be from 1 to %s", MAX_RUNS);
        Preconditions.checkArgument(shorten >= 0, "--shorten must be 0 or more");
        Map<String, List<Step>> sequences = new LinkedHashMap<>();
        if (replays.isEmpty()) {
            List<Operation> operations = new ArrayList<>(Operations.ALL);
            without.forEach(name -> operations.remove(Operations.named(name)));
            for (int i = 0; i < runs; i++) {
                sequences.put("seed-" + (seed + i), Sequences.draw(seed + i, steps, operations));
            }
        } else {
            for (String option : List.of("--seed", "--steps", "--runs", "--without")) {
                Preconditions.checkArgument(
                        !line.getParseResult().hasMatchedOption(option), "--replay cannot be combined with %s", option);
            }
            replays.forEach(text -> sequences.put("replay-" + (sequences.size() + 1), Sequences.parse(text)));
        }
        return sequences;
    }

    private int judge(String name, List<Step> sequence) {
        PrintWriter out = line.getOut();
        LifecycleRun.Outcome outcome = play(name, sequence);
        if (outcome.violations().isEmpty()) {
            out.println(name
                    + ": "
                    + outcome.harnessFailure().map(why -> "unknown: " + why).orElse("valid"));
            return outcome.harnessFailure().isPresent() ? UNKNOWN : 0;
        }
        out.println(name + ": invalid: " + Sequences.print(sequence));
        outcome.violations().forEach(violation -> out.println("  " + violation));
        List<Step> shortest = Shortener.shorten(
                sequence,
                outcome.violations().getFirst(),
                shorten,
                shorter -> play(name + "-shorter", shorter).violations());
        out.printf(
                "  Repeat the first: ops/chaos --workload lifecycle --shorten 0 --replay '%s'%n",
                Sequences.print(shortest));
        return INVALID;
    }

    private LifecycleRun.Outcome play(String name, List<Step> sequence) {
        Path folder = results.resolve("lifecycle-" + name + "-" + System.currentTimeMillis());
        line.getErr().printf("%s: %s%nLogs: %s%n", name, Sequences.print(sequence), folder);
        try {
            return LifecycleRun.play(sequence, folder, line.getErr()::println);
        } catch (IOException e) {
            return new LifecycleRun.Outcome(List.of(), Optional.of(e.toString()));
        }
    }
}
