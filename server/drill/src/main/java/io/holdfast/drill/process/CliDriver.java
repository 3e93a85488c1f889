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
    private static final Set<Integer> ANSWERED =
            Set.of(ExitCode.DONE, ExitCode.NEEDS_ATTENTION, ExitCode.INCOMPLETE);

    private final Holdfast holdfast;
    private final Consumer<String> shown;
    private final Path cluster;
    private final Path context;

    /** The {@code holdfast} command: returns its exit code, and writes as it would to a terminal. */
    public interface Holdfast {
        int run(PrintWriter out, PrintWriter err, String... args);
    }

    public record Result(int exit, String out, String err) {}

    /** Thrown when a command fails. */
    public static final class CommandFailed extends Exception {
        private final int exit;

        CommandFailed(String command, int exit, String said) {
            super(
                    "$ "
                            + command
                            + "\nended with exit code "
                            + exit
                            + (said.isBlank() ? "" : ": " + said.strip()));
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
    public CliDriver(Holdfast holdfast, Consumer<String> shown, Path cluster) {
        this(holdfast, shown, cluster, cluster.resolve("operator").resolve("context.json"));
    }

    private CliDriver(Holdfast holdfast, Consumer<String> shown, Path cluster, Path context) {
        this.context = context;
        this.holdfast = holdfast;
        this.shown = shown;
        this.cluster = cluster;
    }

    /** Runs {@code init}, which creates the cluster's files. */
    public void init(String profile, Path passphraseFile, String... more) throws CommandFailed {
        shown(
                with(
                        new String[] {
                            "init",
                            cluster.toString(),
                            "--name",
                            "drill",
                            "--profile",
                            profile,
                            "--passphrase-file",
                            passphraseFile.toString()
                        },
                        more));
    }

    /** Attaches a bucket to a node's store. {@code bucketArgs} are the bucket's location and connection options. */
    public void attach(String node, List<String> place, String... more) throws CommandFailed {
        String config = new ProgramCommandLines(cluster).serverConfig(node).toString();
        shown(with(with(storage("attach", place), "--config", config), more));
    }

    /** Rebuilds a store folder from a bucket. */
    public void fetch(List<String> place, Path folder) throws CommandFailed {
        shown(with(storage("fetch", place), "--to", folder.toString()));
    }

    private static String[] storage(String command, List<String> place) {
        return with(new String[] {"storage", command}, place.toArray(String[]::new));
    }

    /** Adds a client, and creates its agents' folders. */
    public void addClient(String name, Path source, String... more) throws CommandFailed {
        shown(with(new String[] {"client", "add", name, "--source", source.toString()}, more));
    }

    /** Returns the status from the most up-to-date node. */
    public StatusView status() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "status");
    }

    /** Runs a backup, and waits until it is complete at the active site. */
    public JobView backup(String client, boolean full) throws CommandFailed {
        return full
                ? shown(new TypeReference<>() {}, "backup", client, "--full", "--wait-for", "local")
                : shown(new TypeReference<>() {}, "backup", client, "--wait-for", "local");
    }

    /** Starts a backup without waiting for it. */
    public JobView startBackup(String client, String... more) throws CommandFailed {
        return shown(
                new TypeReference<>() {}, with(new String[] {"backup", client, "--no-wait"}, more));
    }

    /** Starts a restore without waiting for it. */
    public JobView startRestore(UUID piece, String client, Path target, String... more)
            throws CommandFailed {
        return shown(
                new TypeReference<>() {},
                with(
                        new String[] {
                            "restore",
                            piece.toString(),
                            "--to",
                            client,
                            "--target",
                            target.toString(),
                            "--no-wait"
                        },
                        more));
    }

    public JobView job(UUID job) throws CommandFailed {
        return quiet(new TypeReference<>() {}, "jobs", job.toString());
    }

    public List<JobView> jobs() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "jobs");
    }

    public List<PieceView> pieces() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "pieces");
    }

    public FailoverView failover() throws CommandFailed {
        return shown(new TypeReference<>() {}, "failover", "--yes");
    }

    /** Returns the acknowledged work that may not have reached this site before a failover. */
    public LossLedgerView lossLedger() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "loss-ledger");
    }

    public ReconcileView reconcile() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "reconcile");
    }

    public ReconcileView signReconcile() throws CommandFailed {
        return saved(new TypeReference<>() {}, "reconcile", "sign", "--yes");
    }

    /** Applies all additions that only the returned site had. */
    public List<ReconcileView.Setting> applyAdditive() throws CommandFailed {
        return saved(new TypeReference<>() {}, "reconcile", "apply", "--additive");
    }

    /** Applies one change that only the returned site had. */
    public List<ReconcileView.Setting> apply(String item) throws CommandFailed {
        return saved(new TypeReference<>() {}, "reconcile", "apply", item);
    }

    /** Returns the result of {@code failover --dry-run}, even if the failover would be refused. */
    public PreflightView preflight() throws CommandFailed {
        String[] command = {"failover", "--dry-run", "--json"};
        Result said = say(command);
        try {
            return JSON.readValue(said.out(), PreflightView.class);
        } catch (JsonProcessingException e) {
            throw new CommandFailed(line(command), said.exit(), said.err());
        }
    }

    /** Writes a Replication row, or replaces the one of the same local address. */
    public void addReplication(String local, String remote) throws CommandFailed {
        shown("replication", "add", local, remote, "--replace");
    }

    public List<ResourceView> replication() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "replication", "list");
    }

    /** Adds a storage node at the local site, and creates its folder. */
    public void addStorageNode(String node, String host, Path passphraseFile) throws CommandFailed {
        shown(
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
        shown("device", "set", "backup-media", "--storages", String.join(",", nodes), "--yes");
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
        return quiet(new TypeReference<>() {}, "storage", "pool");
    }

    /** Lists the storage services. */
    public List<StorageView> storages() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "storage", "list");
    }

    /** Redirects a lost storage's jobs to the other site's store. */
    public StorageView storageFailover(String storage, String... more) throws CommandFailed {
        return saved(
                new TypeReference<>() {},
                with(new String[] {"storage", "failover", storage, "--yes"}, more));
    }

    /** Returns jobs to a repaired storage. */
    public StorageView storageFailback(String storage) throws CommandFailed {
        return saved(new TypeReference<>() {}, "storage", "failback", storage);
    }

    public List<ExpiryView> expire(UUID... pieces) throws CommandFailed {
        String[] names = Arrays.stream(pieces).map(UUID::toString).toArray(String[]::new);
        return saved(new TypeReference<>() {}, with(new String[] {"expire", "--yes"}, names));
    }

    public HoldView hold(UUID piece) throws CommandFailed {
        return saved(
                new TypeReference<>() {},
                "hold",
                "add",
                "--piece",
                piece.toString(),
                "--reason",
                "case 4711");
    }

    public HoldView release(UUID hold) throws CommandFailed {
        return saved(new TypeReference<>() {}, "hold", "release", hold.toString(), "--yes");
    }

    public RetentionView retention() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "retention", "show");
    }

    /** Changes the retention of a policy. */
    public ResourceView setRetention(String policy, String retention) throws CommandFailed {
        return saved(new TypeReference<>() {}, "retention", "set", policy, retention, "--yes");
    }

    /** Changes the retentions of a policy at local and at DR. */
    public ResourceView setRetention(String policy, String retention, String dr)
            throws CommandFailed {
        return saved(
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
        return shown(new TypeReference<>() {}, "rehearse");
    }

    /** The reports of all rehearsals that are kept, newest first. */
    public List<RehearsalView> rehearsals() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "rehearse", "list");
    }

    public RehearsalView rehearsal(UUID report) throws CommandFailed {
        return quiet(new TypeReference<>() {}, "rehearse", "show", report.toString());
    }

    public GcView gcStatus() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "gc", "status");
    }

    public GcView gc() throws CommandFailed {
        return shown(new TypeReference<>() {}, "gc");
    }

    /** Returns the result of {@code gc --dry-run}. */
    public GcPlanView gcPlan() throws CommandFailed {
        return quiet(new TypeReference<>() {}, "gc", "--dry-run");
    }

    /** Declares a site permanently lost. */
    public GcView abandon(String site) throws CommandFailed {
        return saved(new TypeReference<>() {}, "site", "abandon", site, "--yes");
    }

    public SwitchoverView switchover(String to, String... more) throws CommandFailed {
        return shown(
                new TypeReference<>() {},
                with(new String[] {"switchover", "--to", to, "--yes"}, more));
    }

    private static String[] with(String[] first, String... more) {
        List<String> all = new ArrayList<>(List.of(first));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    private <T> T shown(TypeReference<T> type, String... args) throws CommandFailed {
        shown.accept(line(args));
        return quiet(type, args);
    }

    /** Runs a write command, and unwraps its {@code result}. A command that wrote nothing prints a plain list instead. */
    private <T> T saved(TypeReference<T> type, String... args) throws CommandFailed {
        JsonNode said = shown(new TypeReference<>() {}, args);
        return JSON.convertValue(said.has("result") ? said.get("result") : said, type);
    }

    /** Echoes and runs a command that must succeed. */
    public void shown(String... args) throws CommandFailed {
        shown.accept(line(args));
        run(args);
    }

    private <T> T quiet(TypeReference<T> type, String... args) throws CommandFailed {
        String said = run(with(args, new String[] {"--json"}));
        try {
            return JSON.readValue(said, type);
        } catch (JsonProcessingException e) {
            throw new CommandFailed(line(args), 0, "but it did not print JSON: " + said);
        }
    }

    private String run(String... args) throws CommandFailed {
        Result said = say(args);
        if (!ANSWERED.contains(said.exit())) {
            // A failed job gives its reason in the result.
            throw new CommandFailed(
                    line(args), said.exit(), said.err().isBlank() ? said.out() : said.err());
        }
        return said.out();
    }

    /** Runs a command as this operator, and returns its result whatever the exit code. */
    public Result say(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        List<String> all = new ArrayList<>(List.of(args));
        if (!args[0].equals("init") && !isAtBucket(all)) {
            all.addAll(List.of("--context", context.toString()));
        }
        int exit =
                holdfast.run(
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        all.toArray(String[]::new));
        return new Result(exit, out.toString(), err.toString());
    }

    /** Whether the command works on a bucket directly, and so takes no {@code --context}. */
    private static boolean isAtBucket(List<String> words) {
        return words.size() > 1
                && words.getFirst().equals("storage")
                && Set.of("attach", "fetch").contains(words.get(1));
    }

    /** Returns a driver whose context lists only these nodes. */
    public CliDriver asking(String... nodes) throws IOException {
        ObjectNode narrow = (ObjectNode) JSON.readTree(Files.readString(context));
        ((ArrayNode) narrow.get("nodes"))
                .removeIf(node -> !List.of(nodes).contains(node.get("id").asText()));
        Path file = context.resolveSibling("asking-" + String.join("-", nodes) + ".json");
        Files.writeString(file, narrow.toString());
        return new CliDriver(holdfast, shown, cluster, file);
    }

    /** Returns a driver that contacts only the witness, which no operator's context lists. */
    public CliDriver askingWitness() throws IOException {
        ObjectNode narrow = (ObjectNode) JSON.readTree(Files.readString(context));
        narrow.putArray("nodes")
                .addObject()
                .put("id", "w1")
                .put("rest", ClusterLayout.WITNESS_HOST + ":8443")
                .put("site", "witness");
        Path file = context.resolveSibling("asking-w1.json");
        Files.writeString(file, narrow.toString());
        return new CliDriver(holdfast, shown, cluster, file);
    }

    /** Returns a driver for the same cluster that runs its commands through {@code other}. */
    public CliDriver from(Holdfast other) {
        return new CliDriver(other, shown, cluster, context);
    }

    public Path context() {
        return context;
    }

    /** Returns the command line as a user would type it, without {@code --context}. */
    private static String line(String... args) {
        StringBuilder line = new StringBuilder("holdfast");
        for (String arg : args) {
            line.append(' ').append(quoted(arg));
        }
        return line.toString();
    }

    public static String quoted(String word) {
        boolean plain = word.matches("[A-Za-z0-9_./:=,@%+-]+");
        return plain ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}
