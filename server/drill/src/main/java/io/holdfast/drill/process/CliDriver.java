package io.holdfast.drill.process;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.FailoverView;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.ReconcileView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StorageView;
import io.holdfast.node.api.SwitchoverView;
import io.holdfast.node.cli.support.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs the drill's commands in this process, as a user would type them, with {@code --json}. The drill controls the cluster only
 * through these commands.
 */
public final class CliDriver {
    private static final ObjectMapper JSON =
            JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

    /** The exit codes of success, with or without warnings. */
    private static final Set<Integer> SUCCESS_CODES =
            Set.of(ExitCode.DONE, ExitCode.NEEDS_ATTENTION, ExitCode.INCOMPLETE);

    private final Holdfast runner;
    private final Consumer<String> echo;
    private final Path clusterFolder;
    private final Path contextFile;

    /** The {@code holdfast} command: returns its exit code, and writes as it would to a terminal. */
    public interface Holdfast {
        int run(PrintWriter out, PrintWriter err, String... args);
    }

    public record Result(int exit, String out, String err) {}

    /** Thrown when a command fails. */
    public static final class CommandFailed extends Exception {
        private final int exit;

        CommandFailed(String command, int exit, String output) {
            super(
                    "$ %s\nended with exit code %s%s"
                            .formatted(
                                    command, exit, output.isBlank() ? "" : ": " + output.strip()));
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
        this(
                runner,
                echo,
                clusterFolder,
                clusterFolder.resolve("operator").resolve("context.json"));
    }

    private CliDriver(
            Holdfast runner, Consumer<String> echo, Path clusterFolder, Path contextFile) {
        this.contextFile = contextFile;
        this.runner = runner;
        this.echo = echo;
        this.clusterFolder = clusterFolder;
    }

    /** Runs {@code init}, which creates the cluster's files. */
    public void init(String profile, Path passphraseFile, String... extraArgs)
            throws CommandFailed {
        runEchoed(
                concat(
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
    public void attachBucket(String node, List<String> bucketArgs, String... extraArgs)
            throws CommandFailed {
        String config = new ProgramCommandLines(clusterFolder).serverConfig(node).toString();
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
        runEchoed(
                concat(
                        new String[] {"client", "add", name, "--source", source.toString()},
                        extraArgs));
    }

    /** Returns the status from the most up-to-date node. */
    public StatusView status() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "status");
    }

    /** Runs a backup, and waits until it is complete at the active site. */
    public JobView backup(String client, boolean full) throws CommandFailed {
        return full
                ? runEchoedJson(
                        new TypeReference<>() {}, "backup", client, "--full", "--wait-for", "local")
                : runEchoedJson(new TypeReference<>() {}, "backup", client, "--wait-for", "local");
    }

    /** Starts a backup without waiting for it. */
    public JobView startBackup(String client, String... extraArgs) throws CommandFailed {
        return runEchoedJson(
                new TypeReference<>() {},
                concat(new String[] {"backup", client, "--no-wait"}, extraArgs));
    }

    /** Starts a restore without waiting for it. */
    public JobView startRestore(UUID piece, String client, Path target, String... extraArgs)
            throws CommandFailed {
        return runEchoedJson(
                new TypeReference<>() {},
                concat(
                        new String[] {
                            "restore",
                            piece.toString(),
                            "--to",
                            client,
                            "--target",
                            target.toString(),
                            "--no-wait"
                        },
                        extraArgs));
    }

    public JobView job(UUID job) throws CommandFailed {
        return runJson(new TypeReference<>() {}, "jobs", job.toString());
    }

    public List<JobView> jobs() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "jobs");
    }

    public List<PieceView> pieces() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "pieces");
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

    /** Applies all additions that only the returned site had. */
    public List<ReconcileView.Setting> applyAdditive() throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "reconcile", "apply", "--additive");
    }

    /** Applies one change that only the returned site had. */
    public List<ReconcileView.Setting> applyReconcileItem(String item) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "reconcile", "apply", item);
    }

    /** Returns the result of {@code failover --dry-run}, even if the failover would be refused. */
    public PreflightView preflight() throws CommandFailed {
        String[] command = {"failover", "--dry-run", "--json"};
        Result output = execute(command);
        try {
            return JSON.readValue(output.out(), PreflightView.class);
        } catch (JsonProcessingException e) {
            throw new CommandFailed(commandLine(command), output.exit(), output.err());
        }
    }

    /** Writes a Replication row, or replaces the one of the same local address. */
    public void addReplication(String local, String remote) throws CommandFailed {
        runEchoed("replication", "add", local, remote, "--replace");
    }

    public List<ResourceView> replicationRows() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "replication", "list");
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
                    && members.stream().map(Member::node).collect(Collectors.toSet()).equals(nodes);
        }
    }

    /** The pools of both sites. */
    public List<Pool> pools() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "storage", "pool");
    }

    /** Lists the storage services. */
    public List<StorageView> storages() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "storage", "list");
    }

    /** Redirects a lost storage's jobs to the other site's store. */
    public StorageView storageFailover(String storage, String... extraArgs) throws CommandFailed {
        return runWrite(
                new TypeReference<>() {},
                concat(new String[] {"storage", "failover", storage, "--yes"}, extraArgs));
    }

    /** Returns jobs to a repaired storage. */
    public StorageView storageFailback(String storage) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "storage", "failback", storage);
    }

    public List<ExpiryView> expire(UUID... pieces) throws CommandFailed {
        String[] names = Arrays.stream(pieces).map(UUID::toString).toArray(String[]::new);
        return runWrite(new TypeReference<>() {}, concat(new String[] {"expire", "--yes"}, names));
    }

    public HoldView addHold(UUID piece) throws CommandFailed {
        return runWrite(
                new TypeReference<>() {},
                "hold",
                "add",
                "--piece",
                piece.toString(),
                "--reason",
                "case 4711");
    }

    public HoldView releaseHold(UUID hold) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "hold", "release", hold.toString(), "--yes");
    }

    public RetentionView retention() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "retention", "show");
    }

    /** Changes the retention of a policy. */
    public ResourceView setRetention(String policy, String retention) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "retention", "set", policy, retention, "--yes");
    }

    /** Changes the retentions of a policy at local and at DR. */
    public ResourceView setRetention(String policy, String retention, String dr)
            throws CommandFailed {
        return runWrite(
                new TypeReference<>() {},
                "retention",
                "set",
                policy,
                retention,
                "--dr",
                dr,
                "--yes");
    }

    /** Runs a DR rehearsal, and returns its report. */
    public RehearsalView rehearse() throws CommandFailed {
        return runEchoedJson(new TypeReference<>() {}, "rehearse");
    }

    /** The reports of all rehearsals that are kept, newest first. */
    public List<RehearsalView> rehearsals() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "rehearse", "list");
    }

    public RehearsalView rehearsal(UUID report) throws CommandFailed {
        return runJson(new TypeReference<>() {}, "rehearse", "show", report.toString());
    }

    public GcView gcStatus() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "gc", "status");
    }

    public GcView runGc() throws CommandFailed {
        return runEchoedJson(new TypeReference<>() {}, "gc");
    }

    /** Returns the result of {@code gc --dry-run}. */
    public GcPlanView gcPlan() throws CommandFailed {
        return runJson(new TypeReference<>() {}, "gc", "--dry-run");
    }

    /** Declares a site permanently lost. */
    public GcView abandonSite(String site) throws CommandFailed {
        return runWrite(new TypeReference<>() {}, "site", "abandon", site, "--yes");
    }

    public SwitchoverView switchover(String to, String... extraArgs) throws CommandFailed {
        return runEchoedJson(
                new TypeReference<>() {},
                concat(new String[] {"switchover", "--to", to, "--yes"}, extraArgs));
    }

    private static String[] concat(String[] first, String... extraArgs) {
        List<String> all = new ArrayList<>(List.of(first));
        all.addAll(List.of(extraArgs));
        return all.toArray(String[]::new);
    }

    private <T> T runEchoedJson(TypeReference<T> type, String... args) throws CommandFailed {
        echo.accept(commandLine(args));
        return runJson(type, args);
    }

    /** Runs a write command, and unwraps its {@code result}. A command that wrote nothing prints a plain list instead. */
    private <T> T runWrite(TypeReference<T> type, String... args) throws CommandFailed {
        JsonNode output = runEchoedJson(new TypeReference<>() {}, args);
        return JSON.convertValue(output.has("result") ? output.get("result") : output, type);
    }

    /** Echoes and runs a command that must succeed. */
    public void runEchoed(String... args) throws CommandFailed {
        echo.accept(commandLine(args));
        runChecked(args);
    }

    private <T> T runJson(TypeReference<T> type, String... args) throws CommandFailed {
        String output = runChecked(concat(args, new String[] {"--json"}));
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
                    commandLine(args),
                    output.exit(),
                    output.err().isBlank() ? output.out() : output.err());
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
        int exit =
                runner.run(
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        all.toArray(String[]::new));
        return new Result(exit, out.toString(), err.toString());
    }

    /** Whether the command works on a bucket directly, and so takes no {@code --context}. */
    private static boolean isBucketCommand(List<String> words) {
        return words.size() > 1
                && words.getFirst().equals("storage")
                && Set.of("attach", "fetch").contains(words.get(1));
    }

    /** Returns a driver whose context lists only these nodes. */
    public CliDriver restrictedTo(String... nodes) throws IOException {
        ObjectNode narrow = (ObjectNode) JSON.readTree(Files.readString(contextFile));
        ((ArrayNode) narrow.get("nodes"))
                .removeIf(node -> !List.of(nodes).contains(node.get("id").asText()));
        Path file = contextFile.resolveSibling("asking-" + String.join("-", nodes) + ".json");
        Files.writeString(file, narrow.toString());
        return new CliDriver(runner, echo, clusterFolder, file);
    }

    /** Returns a driver that contacts only the witness, which no operator's context lists. */
    public CliDriver restrictedToWitness() throws IOException {
        ObjectNode narrow = (ObjectNode) JSON.readTree(Files.readString(contextFile));
        narrow.putArray("nodes")
                .addObject()
                .put("id", "w1")
                .put("rest", ClusterLayout.WITNESS_HOST + ":8443")
                .put("site", "witness");
        Path file = contextFile.resolveSibling("asking-w1.json");
        Files.writeString(file, narrow.toString());
        return new CliDriver(runner, echo, clusterFolder, file);
    }

    /** Returns a driver for the same cluster that runs its commands through {@code other}. */
    public CliDriver withRunner(Holdfast other) {
        return new CliDriver(other, echo, clusterFolder, contextFile);
    }

    public Path contextFile() {
        return contextFile;
    }

    /** Returns the command line as a user would type it, without {@code --context}. */
    private static String commandLine(String... args) {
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
