package io.holdfast.harness.workload;

import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.harness.cluster.BackupClient;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.cluster.SiteOperator;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Two clients back up changing folders, and restore and expire their older backups. Most files come from a small set, so chunks
 * are shared, become garbage, and are needed again while they are being collected.
 */
final class BackupGenerator implements Generator {
    private static final int SHARED_CONTENT_COUNT = 8;
    private static final int BACKUPS_KEPT_PER_CLIENT = 2;

    private final RunContext context;
    private final BackupClient backups;

    BackupGenerator(RunContext context) {
        this.context = context;
        this.backups = context.backups();
    }

    @Override
    public List<Client> start() throws IOException {
        return List.of(
                new Source("backups-0").client(),
                new Source("backups-1").client(),
                new Client("backups-list", Duration.ofMillis(1500), _ -> backups.listProtected("backups-list")));
    }

    private final class Source {
        private final String name;
        private final Deque<String> pieces = new ArrayDeque<>();
        private Path folder;

        Source(String name) throws IOException {
            this.name = name;
            this.folder = backups.newFolder();
        }

        Client client() {
            return new Client(name, Duration.ofSeconds(3), random -> {
                backUp(random);
                // Retire up to two per step, so that a backlog from a fault shrinks.
                for (int i = 0; i < 2 && pieces.size() > BACKUPS_KEPT_PER_CLIENT; i++) {
                    retireOldest();
                }
            });
        }

        private void backUp(RandomGenerator random) throws OperationFailed, IOException, InterruptedException {
            int content = random.nextInt(SHARED_CONTENT_COUNT);
            replaceFile("shared-" + random.nextInt(3), 40_000L * (content + 1), content);
            replaceFile("unique", random.nextLong(1, 50_000), random.nextLong());
            Operation backup = backups.backUp(name, folder);
            if (backup.isOk()) {
                pieces.add(backup.text("piece"));
            } else if (backup.outcome() == Outcome.UNKNOWN) {
                folder = backups.newFolder();
            }
        }

        private void replaceFile(String file, long bytes, long seed) throws IOException {
            Files.deleteIfExists(folder.resolve(file));
            TreeMutator.writeRandom(folder.resolve(file), bytes, seed);
        }

        /** Expires the oldest backup, but only once it is protected and has been restored. */
        private void retireOldest() throws OperationFailed, InterruptedException {
            String oldest = pieces.getFirst();
            if (backups.isProtected(oldest)
                    && backups.restore(name, oldest).isOk()
                    && backups.expire(name, oldest).outcome() != Outcome.FAILED) {
                pieces.removeFirst();
            }
        }
    }

    @Override
    public void finalReads() throws OperationFailed, IOException, InterruptedException {
        // Verify first, because a restore would repair the damage that it finds.
        context.history()
                .invoke("final", OperationType.VERIFY, "", Map.of())
                .perform(SiteOperator.OPERATION_TIMEOUT, () -> Map.of("problems", storeProblems()));
        if (backups.requireRestores("final", List.copyOf(backups.liveBackups()))) {
            backups.awaitProtected("final", backups.liveBackups());
        }
    }

    private List<String> storeProblems() throws OperationFailed, IOException, InterruptedException {
        List<String> problems = new ArrayList<>();
        for (var store : backups.verify(false).stores()) {
            if (!store.whole()) {
                String reason = store.problem() == null ? "" : "; " + store.problem();
                problems.add("store %s has %d damaged or missing chunks%s"
                        .formatted(store.endpoint(), store.left(), reason));
            }
        }
        return problems;
    }
}
