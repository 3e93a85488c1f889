package io.holdfast.chaos.bench;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.chaos.vm.PrivateLibvirt;
import io.holdfast.drill.process.AotTraining;
import io.holdfast.drill.process.ClusterProcesses;
import io.holdfast.drill.process.ProgramLauncher;
import io.holdfast.node.api.JobView;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The second backup of a guest's disk, beside restic on its image: see {@code ops/bench/vm}. */
@Command(name = "ops/bench/vm")
public final class VmBench implements Callable<Integer> {
    private static final int EXTENT = 1 << 20;
    private static final String RESTIC = "RESTIC_PASSWORD=bench restic -q -r restic --cache-dir cache ";

    @Option(names = "--gb")
    private int gigabytes = 10;

    @Option(names = "--json")
    private boolean json;

    private VmBench() {}

    /** Runs it. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new VmBench()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        if (gigabytes < 1 || gigabytes > 1_000) {
            System.err.println("Expected 1 to 1000 GB; see --help.");
            return CommandLine.ExitCode.USAGE;
        }
        AotTraining.prepare(System.err::println);
        List<BenchResultRow> rows;
        try (BenchCluster cluster = BenchCluster.start("p2-small", null);
                ClusterProcesses agents = new ClusterProcesses(cluster.folder().resolve("agent-logs"), () -> {});
                PrivateLibvirt host = new PrivateLibvirt(cluster.folder().resolve("host"))) {
            var _ = cluster.awaitWell(Site.LOCAL);
            cluster.commands()
                    .runEchoed("client", "add", "host1", "--address", "127.73.1.22:3456", "--source", "libvirt://vm");
            ProgramLauncher launch =
                    new ProgramLauncher(agents, cluster.folder().resolve("cluster"));
            host.serve(launch.programs().agentConfig("host1-local"));
            launch.startAgent("host1-local");
            rows = measure(cluster, host);
        }
        boolean ok = rows.stream().allMatch(BenchResultRow::ok);
        BenchResultRow.print(
                rows,
                ok,
                json,
                "a qcow2 disk with "
                        + gigabytes
                        + " GB of random data, of which 1 % is overwritten in extents of 1 MiB at random 4 KiB offsets",
                Map.of("gigabytes", gigabytes));
        return ok ? CommandLine.ExitCode.OK : 1;
    }

    private List<BenchResultRow> measure(BenchCluster cluster, PrivateLibvirt host) throws Exception {
        TestCliDriver holdfast = cluster.commands();
        long bytes = gigabytes * 1_000_000_000L;
        System.err.println("Writing the disk");
        host.sh("""
                openssl enc -aes-128-ctr -K 01 -iv 01 </dev/zero 2>/dev/null | head -c %d >vm.raw
                qemu-img convert -O qcow2 vm.raw vm.qcow2; rm vm.raw\
                """.formatted(bytes));
        host.define("vm", "", "vm.qcow2");
        host.sh("virsh start --paused vm; " + RESTIC + "init");
        String backup = "%s/holdfast backup host1 --context %s"
                .formatted(System.getProperty("holdfast.home"), holdfast.contextFile());
        System.err.println("The first backups");
        double ourFirst = seconds(host, backup);
        var _ = cluster.await("the copy at DR", status -> status.unprotectedPieces() == 0);
        double theirFirst = seconds(host, RESTIC + "backup vm.qcow2");

        Random random = new Random(1);
        for (long changed = 0; changed < bytes / 100; changed += EXTENT) {
            long offset = random.nextLong((bytes - EXTENT) / 4096) * 4096;
            host.sh("head -c %d /dev/urandom >extent\n".formatted(EXTENT)
                    + PrivateLibvirt.io(
                            "vm", 0, "write -s %s %d %d".formatted(host.folder().resolve("extent"), offset, EXTENT)));
        }
        host.sh(PrivateLibvirt.io("vm", 0, "flush"));
        System.err.println("The second backups");
        double ours = seconds(host, backup);
        JobView job = holdfast.jobs().getFirst();
        var _ = cluster.await("the copy at DR", status -> status.unprotectedPieces() == 0);
        double theirs = seconds(host, RESTIC + "backup vm.qcow2");

        System.err.println("Restoring the disk, to compare it");
        Path restored = host.folder().resolve("restored.raw");
        host.sh("rm -r restic");
        holdfast.runEchoed("restore", "host1:libvirt://vm", "--target", "disk://" + restored);
        host.sh("qemu-img compare -U -f raw restored.raw vm.qcow2");
        long read = job.progress().bytesRead();
        return List.of(
                new BenchResultRow(
                        "share of the disk that is read",
                        100.0 * read / bytes,
                        2,
                        "%",
                        read < bytes / 110 ? "NOT CHANGED" : "",
                        List.of("the restored disk equals the guest's")),
                new BenchResultRow(
                        "time, as a share of restic's",
                        100 * ours / theirs,
                        20,
                        "%",
                        "",
                        List.of(String.format(
                                Locale.ROOT,
                                "whole commands: %.1f s against %.1f s of %s; the first backups took %.0f s and %.0f s",
                                ours,
                                theirs,
                                host.sh("restic version | cut -d' ' -f1,2"),
                                ourFirst,
                                theirFirst))));
    }

    private static double seconds(PrivateLibvirt host, String command) throws IOException {
        host.sh("sync");
        long from = System.nanoTime();
        host.sh(command);
        return (System.nanoTime() - from) / 1e9;
    }
}
