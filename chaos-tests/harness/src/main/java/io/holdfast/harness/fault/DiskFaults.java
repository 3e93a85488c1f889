package io.holdfast.harness.fault;

import io.holdfast.chaos.cluster.ClusterBackend;
import io.holdfast.chaos.fault.FileCorruptor;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.harness.cluster.Await;
import io.holdfast.harness.cluster.ClusterMachines;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.cluster.SiteOperator;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.node.api.VerificationView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Faults of a server's disk. */
record DiskFaults(RunContext run, Targets targets) {
    private static final String CLIENT = "nemesis";
    private static final int ROTTING_BYTES = 6 << 20;
    private static final int CANARY_BYTES = 4096;

    /** A failed fallocate keeps the blocks it allocated; only a real write takes the last free blocks. */
    private static final String FILL =
            "fallocate -l "
                    + ClusterMachines.DISK_MEGABYTES
                    + "M \"$0/ballast\"; head -c 64M /dev/zero >>\"$0/ballast-rest\"; true";

    private ClusterBackend backend() {
        return run.machines().backend();
    }

    private Path data(String node) {
        return run.machines().disk(node).folder();
    }

    Injection fullDisk(String target) throws IOException, InterruptedException {
        String node = targets.resolve(target).getFirst();
        boolean refused =
                ClusterMachines.run("env", "LC_ALL=C", "sh", "-c", FILL, data(node).toString())
                                .lines()
                                .filter(line -> line.contains("No space left"))
                                .count()
                        == 2;
        return new Injection(
                List.of(node),
                () -> {
                    Files.deleteIfExists(data(node).resolve("ballast"));
                    Files.deleteIfExists(data(node).resolve("ballast-rest"));
                    return refused ? "a write to the disk failed with ENOSPC" : "";
                });
    }

    Injection powerLoss(String target) throws IOException, InterruptedException {
        List<String> victims = targets.resolve(target);
        backend().kill(victims);
        for (String node : victims) {
            Files.write(data(node).resolve("canary"), new byte[CANARY_BYTES]);
            run.machines().disk(node).cut();
        }
        return new Injection(
                victims,
                () -> {
                    boolean lost = true;
                    for (String node : victims) {
                        run.machines().disk(node).restore();
                        Path canary = data(node).resolve("canary");
                        lost &= Files.notExists(canary) || Files.size(canary) < CANARY_BYTES;
                        Files.deleteIfExists(canary);
                    }
                    backend().start(victims);
                    return lost ? "a file that was written without fsync was lost" : "";
                });
    }

    /** Damages a new protected backup: other bytes of a pack may be garbage, or not yet at the other site. */
    Injection bitRot(String target) throws OperationFailed, IOException, InterruptedException {
        String node = targets.resolve(target).getFirst();
        Map<Path, Long> before = packSizes(node);
        String piece =
                run.backups()
                        .protectedBackup(
                                CLIENT,
                                ROTTING_BYTES,
                                targets.random().nextLong() ^ System.nanoTime());
        Map<Path, Long> growth = packSizes(node);
        growth.replaceAll((pack, size) -> size - before.getOrDefault(pack, 0L));
        Map.Entry<Path, Long> grown =
                growth.entrySet().stream()
                        .max(Comparator.comparing(Map.Entry::getValue))
                        .orElseThrow();
        FileCorruptor.flip(
                grown.getKey(),
                before.getOrDefault(grown.getKey(), 0L) + grown.getValue() / 2,
                targets.random().nextInt(8));
        return new Injection(
                List.of(node),
                () -> {
                    long found =
                            run.backups().verify(false).stores().stream()
                                    .mapToLong(VerificationView.Store::found)
                                    .sum();
                    run.backups().requireRestores(CLIENT, List.of(piece));
                    var _ = run.backups().verify(true);
                    return found > 0 ? "a verification found " + found + " damaged chunks" : "";
                });
    }

    private Map<Path, Long> packSizes(String node) throws IOException {
        Map<Path, Long> sizes = new HashMap<>();
        try (Stream<Path> files = Files.list(data(node).resolve("store/packs"))) {
            files.filter(file -> file.toString().endsWith(".pack"))
                    .forEach(pack -> sizes.put(pack, pack.toFile().length()));
        }
        return sizes;
    }

    /** Spares the active site's stores, which have the only copy of the newest backups. */
    Injection wipe(String target) throws IOException, InterruptedException {
        List<String> candidates =
                Targets.except(
                        Targets.except(run.cluster().apiNodes(), targets.resolve("active-store")),
                        targets.resolve("leader"));
        List<String> victims =
                target.equals("other") ? targets.anyOf(candidates) : targets.resolve(target);
        String node = victims.getFirst();
        backend().kill(victims);
        backend().wipe(node);
        return new Injection(
                victims,
                () -> {
                    String said =
                            Await.result(
                                    SiteOperator.PATIENCE,
                                    () -> {
                                        CliDriver.Result result =
                                                run.cluster()
                                                        .cli()
                                                        .say(
                                                                "readmit",
                                                                "--config",
                                                                run.machines()
                                                                        .programs()
                                                                        .serverConfig(node)
                                                                        .toString());
                                        Await.require(result.exit() == 0, result.err());
                                        return result.out();
                                    });
                    backend().start(victims);
                    return said.contains("as a new member")
                            ? "the node was readmitted as a new member"
                            : "";
                });
    }
}
