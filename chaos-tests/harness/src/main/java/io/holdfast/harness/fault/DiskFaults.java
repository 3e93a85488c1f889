package io.holdfast.harness.fault;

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
record DiskFaults(RunContext context, Targets targets) {
    private static final String CLIENT_NAME = "nemesis";
    private static final int BIT_ROT_BACKUP_BYTES = 6 << 20;
    private static final int CANARY_BYTES = 4096;

    /** A failed fallocate keeps the blocks it allocated; only a real write takes the last free blocks. */
    private static final String FILL_DISK_SCRIPT = "fallocate -l "
            + ClusterMachines.DISK_MEGABYTES
            + "M \"$0/ballast\"; head -c 64M /dev/zero >>\"$0/ballast-rest\"; true";

    private Path dataFolder(String node) {
        return context.machines().disk(node).folder();
    }

    Injection fullDisk(String target) throws IOException, InterruptedException {
        String node = targets.resolve(target).getFirst();
        boolean refused = ClusterMachines.run(
                                "env",
                                "LC_ALL=C",
                                "sh",
                                "-c",
                                FILL_DISK_SCRIPT,
                                dataFolder(node).toString())
                        .lines()
                        .filter(line -> line.contains("No space left"))
                        .count()
                == 2;
        return new Injection(List.of(node), () -> {
            Files.deleteIfExists(dataFolder(node).resolve("ballast"));
            Files.deleteIfExists(dataFolder(node).resolve("ballast-rest"));
            return refused ? "a write to the disk failed with ENOSPC" : "";
        });
    }

    Injection powerLoss(String target) throws IOException, InterruptedException {
        List<String> victims = targets.resolve(target);
        context.backend().kill(victims);
        for (String node : victims) {
            Files.write(dataFolder(node).resolve("canary"), new byte[CANARY_BYTES]);
            context.machines().disk(node).cutPower();
        }
        return new Injection(victims, () -> {
            boolean lost = true;
            for (String node : victims) {
                context.machines().disk(node).restorePower();
                Path canary = dataFolder(node).resolve("canary");
                lost &= Files.notExists(canary) || Files.size(canary) < CANARY_BYTES;
                Files.deleteIfExists(canary);
            }
            context.backend().start(victims);
            return lost ? "a file that was written without fsync was lost" : "";
        });
    }

    /** Damages a new protected backup: other bytes of a pack may be garbage, or not yet at the other site. */
    Injection bitRot(String target) throws OperationFailed, IOException, InterruptedException {
        String node = targets.resolve(target).getFirst();
        Map<Path, Long> before = packSizes(node);
        String piece = context.backups()
                .createProtectedBackup(
                        CLIENT_NAME, BIT_ROT_BACKUP_BYTES, targets.random().nextLong() ^ System.nanoTime());
        Map<Path, Long> growth = packSizes(node);
        growth.replaceAll((pack, size) -> size - before.getOrDefault(pack, 0L));
        Map.Entry<Path, Long> grown = growth.entrySet().stream()
                .max(Comparator.comparing(Map.Entry::getValue))
                .orElseThrow();
        FileCorruptor.flipBit(
                grown.getKey(),
                before.getOrDefault(grown.getKey(), 0L) + grown.getValue() / 2,
                targets.random().nextInt(8));
        return new Injection(List.of(node), () -> {
            long found = context.backups().verify(false).stores().stream()
                    .mapToLong(VerificationView.Store::found)
                    .sum();
            context.backups().requireRestores(CLIENT_NAME, List.of(piece));
            var _ = context.backups().verify(true);
            return found > 0 ? "a verification found " + found + " damaged chunks" : "";
        });
    }

    private Map<Path, Long> packSizes(String node) throws IOException {
        Map<Path, Long> sizes = new HashMap<>();
        try (Stream<Path> files = Files.list(dataFolder(node).resolve("store/packs"))) {
            files.filter(file -> file.toString().endsWith(".pack"))
                    .forEach(pack -> sizes.put(pack, pack.toFile().length()));
        }
        return sizes;
    }

    /** Spares the active site's stores, which have the only copy of the newest backups. */
    Injection wipe(String target) throws IOException, InterruptedException {
        List<String> candidates = Targets.except(
                Targets.except(context.cluster().apiNodes(), targets.resolve("active-store")),
                targets.resolve("leader"));
        List<String> victims = target.equals("other") ? targets.pickOne(candidates) : targets.resolve(target);
        String node = victims.getFirst();
        context.backend().kill(victims);
        context.backend().wipeDisk(node);
        return new Injection(victims, () -> {
            String output = Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> readmit(node));
            context.backend().start(victims);
            return output.contains("as a new member") ? "the node was readmitted as a new member" : "";
        });
    }

    private String readmit(String node) throws OperationFailed {
        String config = context.machines().programs().serverConfig(node).toString();
        CliDriver.Result result = context.cli().execute("readmit", "--config", config);
        Await.require(result.exit() == 0, result.err());
        return result.out();
    }
}
