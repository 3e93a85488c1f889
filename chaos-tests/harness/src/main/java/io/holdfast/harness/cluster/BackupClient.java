package io.holdfast.harness.cluster;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.harness.history.History;
import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Protection;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.VerificationView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Backs up, restores, expires and verifies at the active site, and records each of these. Thread-safe. */
public final class BackupClient {
    private static final Duration JOB_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(8);
    private static final Duration PROTECTION_TIMEOUT = Duration.ofSeconds(60);

    /** A first job can fail on a connection that a fault has broken. */
    private static final int REQUIRED_RESTORE_ATTEMPTS = 4;

    private final ClusterUnderTest cluster;
    private final History history;
    private final NodeMonitor monitor;
    private final Path workFolder;
    private final Set<String> liveBackups = ConcurrentHashMap.newKeySet();
    private final Map<String, String> machineByPiece = new ConcurrentHashMap<>();
    private final Set<String> protectedBackups = ConcurrentHashMap.newKeySet();

    BackupClient(ClusterUnderTest cluster, History history, NodeMonitor monitor, Path workFolder) {
        this.cluster = cluster;
        this.history = history;
        this.monitor = monitor;
        this.workFolder = workFolder;
    }

    /** Creates an empty folder on the client. */
    public Path newFolder() throws IOException {
        return Files.createTempDirectory(workFolder, "folder");
    }

    /** Backs up a folder without subfolders. After an unknown outcome, a job may still read it. */
    public Operation backUp(String client, Path source) throws OperationFailed, IOException, InterruptedException {
        return backUp(client, ClusterUnderTest.CLIENT, source);
    }

    private Operation backUp(String client, String machine, Path source)
            throws OperationFailed, IOException, InterruptedException {
        String node = monitor.activeNode();
        long bytes = 0;
        for (Path file : listFiles(source)) {
            bytes += Files.size(file);
        }
        Operation op = history.invoke(
                        client, OperationType.BACKUP, node, Map.of("content", hashFolder(source), "bytes", bytes))
                .perform(JOB_TIMEOUT, () -> backUpAt(node, machine, source));
        if (op.isOk()) {
            machineByPiece.put(op.text("piece"), machine);
            liveBackups.add(op.text("piece"));
        }
        return op;
    }

    private Map<String, Object> backUpAt(String node, String machine, Path source)
            throws OperationFailed, IOException, InterruptedException {
        var request = new Requests.Backup(machine, source.toString(), "incremental", null);
        JobView job = awaitEnd(cluster.api(node).startBackup(request));
        if (job.state() != JobView.State.COMPLETE) {
            // A checkpointed job is continued, and one that a failover
            // cancelled may complete at the old site.
            throw OperationFailed.indeterminate(job.state() + ": " + job.message());
        }
        return Map.of("piece", Objects.requireNonNull(job.piece()).toString(), "epoch", job.epoch());
    }

    /** Backs up one new file of random bytes, and returns the piece once it is DR_PROTECTED. */
    public String createProtectedBackup(String client, long bytes, long seed)
            throws OperationFailed, IOException, InterruptedException {
        Path source = newFolder();
        TreeMutator.writeRandom(source.resolve("file"), bytes, seed);
        String piece = requireBackup(client, ClusterUnderTest.CLIENT, source);
        awaitProtected(client, Set.of(piece));
        return piece;
    }

    /** Backs up and restores the client without a stand-in. Its backup is then expired, since a later site loss suspends that client. */
    public void requireSurvivorServed(String client) throws OperationFailed, IOException, InterruptedException {
        Path source = newFolder();
        TreeMutator.writeRandom(source.resolve("file"), 100_000, liveBackups.size());
        String piece = requireBackup(client, ClusterUnderTest.SURVIVOR_CLIENT, source);
        Await.require(requireRestores(client, List.of(piece)), "the surviving client was not restored");
        Await.require(expire(client, piece).outcome() != Outcome.FAILED, "its backup was not expired");
    }

    private String requireBackup(String client, String machine, Path source)
            throws OperationFailed, IOException, InterruptedException {
        return Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            Operation backup = backUp(client, machine, source);
            Await.require(backup.isOk(), backup.text("error"));
            return backup.text("piece");
        });
    }

    /** Records the backups that are newly shown as DR_PROTECTED. */
    public void listProtected(String client) throws OperationFailed, InterruptedException {
        String node = monitor.activeNode();
        Operation list = history.invoke(client, OperationType.LIST_PROTECTED, node, Map.of())
                .perform(CALL_TIMEOUT, () -> Map.of("pieces", newlyProtected(node)));
        protectedBackups.addAll(list.list("pieces"));
    }

    private List<String> newlyProtected(String node) {
        return listPieces(node).stream()
                .filter(piece -> piece.protection() == Protection.DR_PROTECTED)
                .map(piece -> piece.piece().toString())
                .filter(piece -> liveBackups.contains(piece) && !protectedBackups.contains(piece))
                .toList();
    }

    private List<PieceView> listPieces(String node) {
        return cluster.api(node).pieces(new Requests.PieceFilter(null, Requests.PieceFilter.MOST));
    }

    /** Waits until these backups are shown as DR_PROTECTED. */
    public void awaitProtected(String client, Set<String> pieces)
            throws OperationFailed, IOException, InterruptedException {
        Await.untilSuccess(PROTECTION_TIMEOUT, () -> {
            listProtected(client);
            Await.require(protectedBackups.containsAll(pieces), "not all backups are DR_PROTECTED");
            return true;
        });
    }

    /** The acknowledged backups that no client has begun to expire. */
    public Set<String> liveBackups() {
        return Set.copyOf(liveBackups);
    }

    /** Whether a backup has been shown as DR_PROTECTED. */
    public boolean isProtected(String piece) {
        return protectedBackups.contains(piece);
    }

    /** Attempts a restore, which is allowed to fail under a fault. */
    public Operation restore(String client, String piece) throws OperationFailed, InterruptedException {
        String node = monitor.activeNode();
        return history.invoke(client, OperationType.RESTORE, node, Map.of("piece", piece))
                .perform(JOB_TIMEOUT, () -> restoreAt(node, piece));
    }

    /** Restores backups that must be restorable now, and returns false at the first that is not. */
    public boolean requireRestores(String client, List<String> pieces) throws InterruptedException {
        for (String piece : pieces) {
            Operation op = history.invoke(client, OperationType.RESTORE, "", Map.of("piece", piece, "required", true))
                    .perform(SiteOperator.OPERATION_TIMEOUT, () -> restoreWithRetries(piece));
            if (!op.isOk() && liveBackups.contains(piece)) {
                return false;
            }
        }
        return true;
    }

    private Map<String, Object> restoreWithRetries(String piece)
            throws OperationFailed, IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return restoreAt(Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, monitor::activeNode), piece);
            } catch (OperationFailed | ApiException e) {
                if (attempt == REQUIRED_RESTORE_ATTEMPTS || !liveBackups.contains(piece)) {
                    throw OperationFailed.definite(String.valueOf(e.getMessage()));
                }
                Thread.sleep(Duration.ofSeconds(2L * attempt));
            }
        }
    }

    private Map<String, Object> restoreAt(String node, String piece)
            throws OperationFailed, IOException, InterruptedException {
        Path target = workFolder.resolve("restored-" + UUID.randomUUID());
        var request = new Requests.Restore(
                UUID.fromString(piece),
                Objects.requireNonNull(machineByPiece.get(piece)),
                target.toString(),
                null,
                List.of(),
                null,
                false,
                false,
                null,
                null);
        JobView job = awaitEnd(cluster.api(node).startRestore(request));
        Await.require(job.state() == JobView.State.COMPLETE, job.state() + ": " + job.message());
        if (!Files.isDirectory(target)) {
            return Map.of("content", "nothing");
        }
        String content = hashFolder(target);
        MoreFiles.deleteRecursively(target);
        return Map.of("content", content);
    }

    private JobView awaitEnd(JobView started) throws OperationFailed, IOException, InterruptedException {
        return Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            JobView job = cluster.api(monitor.activeNode()).job(started.id());
            Await.require(job.state() != JobView.State.OPEN, "job " + job.id() + " is open");
            return job;
        });
    }

    public Operation expire(String client, String piece) throws OperationFailed, InterruptedException {
        String node = monitor.activeNode();
        History.Pending pending = history.invoke(client, OperationType.EXPIRE, node, Map.of("piece", piece));
        liveBackups.remove(piece);
        var request = new Requests.Expire(List.of(UUID.fromString(piece)), null, "chaos drill", null);
        Operation op = pending.perform(
                CALL_TIMEOUT,
                () -> Map.of("level", cluster.api(node).expire(request).level().name()));
        if (op.outcome() == Outcome.FAILED) {
            liveBackups.add(piece);
        }
        return op;
    }

    /** Expires all backups without recording it in the history, so that the next run starts with none. */
    public void expireAll() throws OperationFailed, IOException, InterruptedException {
        Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            String node = monitor.activeNode();
            List<UUID> pieces = listPieces(node).stream()
                    .filter(piece -> !piece.keptAt().isEmpty() && !piece.ending())
                    .map(PieceView::piece)
                    .limit(Requests.MAX_EXPIRING)
                    .toList();
            return pieces.isEmpty()
                    ? pieces
                    : cluster.api(node).expire(new Requests.Expire(pieces, null, "chaos drill", null));
        });
        ClusterMachines.run("rm", "-rf", workFolder.toString());
    }

    /** Verifies all stores completely, without recording it in the history. */
    public VerificationView verify(boolean heal) throws OperationFailed, IOException, InterruptedException {
        return verify(new Requests.Verify(UUID.randomUUID(), null, heal));
    }

    /** Starts or resumes the given verification, and waits for its end. */
    public VerificationView verify(Requests.Verify request) throws OperationFailed, IOException, InterruptedException {
        return Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            VerificationView view = cluster.api(monitor.activeNode()).verify(request);
            Await.require(
                    view.stores().stream().allMatch(store -> store.ended() || store.problem() != null),
                    "the verification has not ended");
            return view;
        });
    }

    private static List<Path> listFiles(Path folder) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.sorted().toList();
        }
    }

    /** Hashes the names and contents of a folder's files. */
    private static String hashFolder(Path folder) throws IOException {
        Hasher hasher = Hashing.sha256().newHasher();
        for (Path file : listFiles(folder)) {
            hasher.putString(file.getFileName() + "/" + Files.size(file) + "/", StandardCharsets.UTF_8)
                    .putBytes(Files.readAllBytes(file));
        }
        return hasher.hash().toString();
    }
}
