package io.holdfast.drill.process;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.cli.support.ExitCode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs the drill's commands in this process, as a user would type them, with {@code --json}. The drill controls the cluster only
 * through these commands.
 */
public class CliDriver {
    protected static final ObjectMapper JSON = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();

    /** The exit codes of success, with or without warnings. */
    private static final Set<Integer> SUCCESS_CODES =
            Set.of(ExitCode.DONE, ExitCode.NEEDS_ATTENTION, ExitCode.INCOMPLETE);

    protected final Holdfast runner;
    protected final Consumer<String> echo;
    protected final Path clusterFolder;
    private final Path contextFile;

    /** The {@code holdfast} command: returns its exit code, and writes as it would to a terminal. */
    public interface Holdfast {
        int run(PrintWriter out, PrintWriter err, String... args);
    }

    public record Result(int exit, String out, String err) {}

    /** Thrown when a command fails. */
    public static final class CommandFailed extends Exception {
        private final int exit;

        public CommandFailed(String command, int exit, String output) {
            super("$ %s\nended with exit code %s%s"
                    .formatted(command, exit, output.isBlank() ? "" : ": " + output.strip()));
            this.exit = exit;
        }

        public int exit() {
            return exit;
        }

        @Override
        public String getMessage() {
            return String.valueOf(super.getMessage());
        }
    }

    /**
     * Creates a driver for one cluster.
     *
     * @param clusterFolder the folder that {@code init} creates, which contains the operator's context
     */
    public CliDriver(Holdfast runner, Consumer<String> echo, Path clusterFolder) {
        this(runner, echo, clusterFolder, clusterFolder.resolve("operator").resolve("context.json"));
    }

    protected CliDriver(Holdfast runner, Consumer<String> echo, Path clusterFolder, Path contextFile) {
        this.contextFile = contextFile;
        this.runner = runner;
        this.echo = echo;
        this.clusterFolder = clusterFolder;
    }

    /** Runs {@code init}, which creates the cluster's files. */
    public void init(String profile, Path passphraseFile, String... extraArgs) throws CommandFailed {
        runEchoed(concat(
                new String[] {
                    "init",
                    clusterFolder.toString(),
                    "--name",
                    "drill",
                    "--profile",
                    profile,
                    "--passphrase-file",
                    passphraseFile.toString()
                },
                extraArgs));
    }

    /** Attaches a bucket to a node's store. {@code bucketArgs} are the bucket's location and connection options. */
    public void attachBucket(String node, List<String> bucketArgs, String... extraArgs) throws CommandFailed {
        String config =
                new ProgramCommandLines(clusterFolder).serverConfig(node).toString();
        runEchoed(concat(concat(storageArgs("attach", bucketArgs), "--config", config), extraArgs));
    }

    /** Rebuilds a store folder from a bucket. */
    public void fetchBucket(List<String> bucketArgs, Path folder) throws CommandFailed {
        runEchoed(concat(storageArgs("fetch", bucketArgs), "--to", folder.toString()));
    }

    private static String[] storageArgs(String command, List<String> bucketArgs) {
        return concat(new String[] {"storage", command}, bucketArgs.toArray(String[]::new));
    }

    /** Adds a client, and creates its agents' folders. */
    public void addClient(String name, Path source, String... extraArgs) throws CommandFailed {
        runEchoed(concat(new String[] {"client", "add", name, "--source", source.toString()}, extraArgs));
    }

    /** Returns the status from the most up-to-date node. */
    public StatusView status() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "status");
    }

    /** Runs a backup, and waits until it is complete at the active site. */
    public JobView backup(String client, boolean full) throws CommandFailed {
        return full
                ? runEchoedJson(new TypeReference<>() {}, "backup", client, "--full", "--wait-for", "local")
                : runEchoedJson(new TypeReference<>() {}, "backup", client, "--wait-for", "local");
    }

    /** Starts a backup without waiting for it. */
    public JobView startBackup(String client, String... extraArgs) throws CommandFailed {
        return runEchoedJson(new TypeReference<>() {}, concat(new String[] {"backup", client, "--no-wait"}, extraArgs));
    }

    /** Starts a restore without waiting for it. */
    public JobView startRestore(UUID piece, String client, Path target, String... extraArgs) throws CommandFailed {
        return runEchoedJson(
                new TypeReference<>() {},
                concat(
                        new String[] {
                            "restore", piece.toString(), "--to", client, "--target", target.toString(), "--no-wait"
                        },
                        extraArgs));
    }

    public JobView job(UUID job) throws CommandFailed {
        return runJson(new TypeReference<>() {}, "jobs", job.toString());
    }

    public List<PieceView> pieces() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "backups");
    }

    public FailoverView failover() throws CommandFailed {
        return runEchoedJson(new TypeReference<>() {}, "failover", "--yes");
    }

    /** Returns the acknowledged work that may not have reached this site before a failover. */
    public LossLedgerView lossLedger() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "loss-ledger");
    }

    public ReconcileView reconcileReport() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "reconcile");
    }

    public ReconcileView signReconcile() throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "reconcile", "sign", "--yes");
    }

    /** Adds a storage node at the local site, and creates its folder. */
    public void addStorageNode(String node, String host, Path passphraseFile) throws CommandFailed {
        runEchoed(
                "node",
                "add",
                node,
                "--role",
                "storage",
                "--host",
                host,
                "--folder",
                "--passphrase-file",
                passphraseFile.toString());
    }

    /** Sets the nodes that store the backups of the default device. */
    public void setStorages(List<String> nodes) throws CommandFailed {
        runEchoed("device", "set", "backup-media", "--storages", String.join(",", nodes), "--yes");
    }

    /** A pool, as {@code storage pool} shows it. */
    public record Pool(String state, List<Member> members) {
        public record Member(String node, int partitions, long bytes) {}

        /** Whether the pool has exactly these members, and is not rebalancing. */
        public boolean isSteadyWith(Set<String> nodes) {
            return state.equals("steady")
                    && members.stream()
                            .map(Member::node)
                            .collect(Collectors.toSet())
                            .equals(nodes);
        }
    }

    /** The pools of both sites. */
    public List<Pool> pools() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "storage", "pool");
    }

    public SwitchoverView switchover(String to, String... extraArgs) throws CommandFailed {
        return runEchoedJson(
                new TypeReference<>() {}, concat(new String[] {"switchover", "--to", to, "--yes"}, extraArgs));
    }

    protected static String[] concat(String[] first, String... extraArgs) {
        List<String> all = new ArrayList<>(List.of(first));
        all.addAll(List.of(extraArgs));
        return all.toArray(String[]::new);
    }

    protected <T> T runEchoedJson(TypeReference<T> type, String... args) throws CommandFailed {
        echo.accept(commandLine(args));
        return runJson(type, args);
    }

    /** Runs a write command, and unwraps its {@code result}. A command that wrote nothing prints a plain list instead. */
    protected <T> T runWrite(TypeReference<T> type, String... args) throws CommandFailed {
        JsonNode output = runEchoedJson(new TypeReference<>() {}, args);
        return JSON.convertValue(output.has("result") ? output.get("result") : output, type);
    }

    /** Echoes and runs a command that must succeed. */
    public void runEchoed(String... args) throws CommandFailed {
        echo.accept(commandLine(args));
        runChecked(args);
    }

    protected <T> T runJson(TypeReference<T> type, String... args) throws CommandFailed {
        String output = runChecked(concat(args, "--json"));
        try {
            return JSON.readValue(output, type);
        } catch (JsonProcessingException e) {
            throw new CommandFailed(commandLine(args), 0, "but it did not print JSON: " + output);
        }
    }

    private String runChecked(String... args) throws CommandFailed {
        Result output = execute(args);
        if (!SUCCESS_CODES.contains(output.exit())) {
            // A failed job gives its reason in the result.
            throw new CommandFailed(
                    commandLine(args), output.exit(), output.err().isBlank() ? output.out() : output.err());
        }
        return output.out();
    }

    /** Runs a command as this operator, and returns its result whatever the exit code. */
    public Result execute(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        List<String> all = new ArrayList<>(List.of(args));
        if (!args[0].equals("init") && !isBucketCommand(all)) {
            all.addAll(List.of("--context", contextFile.toString()));
        }
        int exit = runner.run(new PrintWriter(out, true), new PrintWriter(err, true), all.toArray(String[]::new));
        return new Result(exit, out.toString(), err.toString());
    }

    /** Whether the command works on a bucket directly, and so takes no {@code --context}. */
    private static boolean isBucketCommand(List<String> words) {
        return words.size() > 1
                && words.getFirst().equals("storage")
                && Set.of("attach", "fetch").contains(words.get(1));
    }

    public Path contextFile() {
        return contextFile;
    }

    /** Returns the command line as a user would type it, without {@code --context}. */
    protected static String commandLine(String... args) {
        StringBuilder line = new StringBuilder("holdfast");
        for (String arg : args) {
            line.append(' ').append(shellQuote(arg));
        }
        return line.toString();
    }

    public static String shellQuote(String word) {
        boolean plain = word.matches("[A-Za-z0-9_./:=,@%+-]+");
        return plain ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
