package io.holdfast.chaos.bench;

import io.holdfast.chaos.fault.FaultUnavailable;
import io.holdfast.chaos.fault.LoopbackDelay;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.bucket.Bucket;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.folder.BucketRecovery;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.CliDriver.CommandFailed;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramCommandLines;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.PreflightView;
import io.holdfast.node.api.VaultView;
import io.holdfast.objectstore.S3Server;
import io.holdfast.standard.BucketLocation;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Copies into a vault beside {@code restic copy}. {@code ops/bench/vault} describes it. */
@Command(name = "ops/bench/vault")
public final class VaultBench implements Callable<Integer> {
    private static final Duration ONE_WAY = Duration.ofMillis(40);
    private static final String CLIENT = "files";
    private static final int FILES_PER_MEGABYTE = 20;
    private static final int NIGHTS = 3;

    @Option(names = "--megabytes")
    private int megabytes = 1000;

    @Option(names = "--json")
    private boolean json;

    private final List<BenchResultRow> rows = new ArrayList<>();
    private final List<String> figures = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom();

    private VaultBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new VaultBench()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        if (megabytes < 500) {
            System.err.println("Expected at least 500 megabytes; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(PlanOperator::tell);
        try (BenchCluster cluster = BenchCluster.start("p2-small", null);
                S3Server minio =
                        S3Server.minio(Files.createDirectory(cluster.folder().resolve("minio")));
                LoopbackDelay _ = new LoopbackDelay(URI.create(minio.endpoint()).getPort(), ONE_WAY);
                ResourceWriter rest = new ResourceWriter(cluster.context());
                ClusterProcesses agents = new ClusterProcesses(cluster.folder().resolve("agent-logs"), () -> {})) {
            Run run = new Run(new PlanOperator(cluster, figures), minio, rest);
            var _ = run.operator.explained(() -> run.measure(agents));
        } catch (BenchFailed | CommandFailed | FaultUnavailable | IOException e) {
            System.err.println("FAILED: " + e.getMessage());
            return 3;
        }
        boolean ok = rows.stream().allMatch(BenchResultRow::ok);
        BenchResultRow.print(
                rows,
                ok,
                json,
                megabytes + " MB, MinIO " + ONE_WAY.toMillis() + " ms away in each direction",
                Map.of("megabytes", megabytes, "figures", figures));
        figures.forEach(json ? System.err::println : System.out::println);
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    private final class Run {
        private final PlanOperator operator;
        private final S3Server minio;
        private final ResourceWriter rest;
        private final Path tree;
        private final ProgramCommandLines programs;

        Run(PlanOperator operator, S3Server minio, ResourceWriter rest) {
            this.rest = rest;
            this.operator = operator;
            this.minio = minio;
            this.tree = operator.cluster.folder().resolve("tree");
            this.programs = new ProgramCommandLines(operator.cluster.folder().resolve("cluster"));
        }

        /** Writes random bytes: a fifth in files of 10 kB, the rest in files of 4 MB. */
        private void write(String folder, int size) throws IOException {
            for (int n = 0; n < size * FILES_PER_MEGABYTE; n++) {
                Path file = tree.resolve(folder + "/" + n / 100 + "/" + n % 100);
                Files.createDirectories(file.getParent());
                TreeMutator.writeRandom(file, n % 100 == 0 ? 4_000_000 : 10_000, random.nextLong());
            }
        }

        private void restic(String words) throws IOException {
            operator.sh(
                    "export RESTIC_PASSWORD=bench RESTIC_FROM_PASSWORD=bench AWS_SHARED_CREDENTIALS_FILE=%s; restic -q --cache-dir cache %s"
                            .formatted(minio.keyFile(), words));
        }

        private double timeRestic() throws IOException {
            restic("-r repository backup tree");
            operator.startClock();
            restic("-r s3:%s/backups/restic copy --from-repo repository".formatted(minio.endpoint()));
            return operator.seconds();
        }

        private void addVault(String name) throws BenchFailed {
            operator.holdfast(
                    "vault",
                    "add",
                    name,
                    "s3://backups/" + name,
                    "--endpoint",
                    minio.endpoint(),
                    "--credentials",
                    minio.keyFile().toString());
        }

        /** Over one connection: a command for each poll would take a third of the processors for its handshakes. */
        private VaultView view(String node, String vault) {
            return rest.api(node).vaults().stream()
                    .filter(view -> view.name().equals(vault))
                    .findFirst()
                    .orElseThrow();
        }

        private double awaitBackups(String node, String vault, int count) throws Exception {
            return operator.timeOf(
                    "the copy", () -> view(node, vault).disks().stream().anyMatch(disk -> disk.backups() == count));
        }

        private void compare(String name, double holdfast, double restic) {
            operator.figure("%s: %.2f s, restic %.2f s", name, holdfast, restic);
            rows.add(new BenchResultRow(
                    name + ", as a share of restic's time", 100 * holdfast / restic, 50, "%", "", List.of()));
        }

        boolean measure(ClusterProcesses agents) throws Exception {
            write("first", megabytes);
            operator.commands.addClient(CLIENT, tree, "--address", "127.10.11.22:3456");
            agents.start("agent", programs.agent(CLIENT + "-local"), operator.cluster.folder());
            operator.await(
                    "the agent", () -> agents.logTail("agent", 100).toString().contains("listens on"));
            operator.backUp(List.of(CLIENT));
            restic("-r repository init");
            restic("-r s3:%s/backups/restic init --from-repo repository --copy-chunker-params"
                    .formatted(minio.endpoint()));
            ProcessHandle leader = NodeMemory.server(programs, "l1");
            double heapBefore = NodeMemory.heapMegabytes(leader);

            double restic = timeRestic();
            operator.startClock();
            addVault("offsite");
            operator.figure("'vault add', which tests and marks the bucket: %.2f s", operator.seconds());
            compare("the first copy", awaitBackups("l1", "offsite", 1), restic);
            operator.holdfast("vault", "wait", "offsite");
            operator.figure(
                    "the leader's live heap: %.0f MB before, %.0f MB after; %.0f MB resident at its peak",
                    heapBefore, NodeMemory.heapMegabytes(leader), NodeMemory.peakMegabytes(leader));

            List<Double> ours = new ArrayList<>();
            List<Double> theirs = new ArrayList<>();
            for (int night = 1; night <= NIGHTS; night++) {
                write("night" + night, megabytes / 50);
                theirs.add(timeRestic());
                operator.startClock();
                UUID job = operator.commands.startBackup(CLIENT).id();
                double ended = operator.timeOf(
                        "the backup", () -> rest.api("l1").job(job).state().succeeded());
                ours.add(awaitBackups("l1", "offsite", night + 1) - ended);
            }
            compare("a nightly copy", Percentile.of(ours, 50), Percentile.of(theirs, 50));
            failOverWhileCopying();
            return true;
        }

        private void failOverWhileCopying() throws Exception {
            operator.await("protection", () -> operator.commands.status().unprotectedPieces() == 0);
            addVault("second");
            var _ = operator.timeOf(
                    "half of the copy", () -> view("l1", "second").sentBytes() > megabytes * 500_000L);
            long atLocal = view("l1", "second").sentBytes();
            operator.cluster.kill(operator.cluster.nodes(Site.LOCAL));
            var _ = operator.timeOf(
                    "the pre-flight", () -> operator.commands.preflight().verdict() == PreflightView.Verdict.ALLOWED);
            operator.commands.failover();
            var _ = awaitBackups("d1", "second", NIGHTS + 1);
            long atDr = view("d1", "second").sentBytes();
            Path fetched = operator.cluster.folder().resolve("fetched");
            var _ = BucketRecovery.fetchInto(
                    fetched,
                    BucketSettings.forAccess(
                            BucketLocation.parse("s3://backups/second"),
                            Optional.of(minio.endpoint()),
                            "us-east-1",
                            Optional.of(minio.keyFile()),
                            Optional.empty()),
                    Instant.MAX,
                    Bucket.Opener.INSTALLED);
            List<ChunkStore.TailEntry> frames = FolderChunkStore.readInventory(fetched);
            long twice = frames.size()
                    - frames.stream().map(ChunkStore.TailEntry::id).distinct().count();
            rows.add(new BenchResultRow(
                    "chunks that have arrived twice across a failover", twice, 0, "", "", List.of()));
            operator.figure(
                    "across the failover: local had begun to send %.0f MB, DR has sent %.0f MB, and the vault has %.0f MB",
                    atLocal / 1e6,
                    atDr / 1e6,
                    frames.stream().mapToLong(ChunkStore.TailEntry::frameBytes).sum() / 1e6);
        }
    }
}
