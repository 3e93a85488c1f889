package io.holdfast.agent.plan;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.agent.proto.v1.IsolateOrder;
import io.holdfast.common.ErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The {@link Isolation}s of an agent, by their tests. Thread-safe. */
public final class Isolations {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final Path folder;
    private final Map<UUID, Isolation> byRun = new ConcurrentHashMap<>();

    /** Removes what a crash of the machine has left. */
    public Isolations(Path home) throws IOException {
        this.folder = home.resolve("isolation").toAbsolutePath();
        if (Files.isDirectory(folder)) {
            try (Stream<Path> leftovers = Files.list(folder)) {
                for (Path leftover : leftovers.toList()) {
                    if (leftover.getFileName().toString().matches("\\d+")) {
                        remove(leftover);
                    }
                }
            }
        }
    }

    /** In the background, and never beyond a mount that a copy has left. */
    private static void remove(Path copy) throws IOException {
        new ProcessBuilder("rm", "-rf", "--one-file-system", copy.toString()).start();
    }

    /** Makes a copy, tells the caller, and keeps it until the monitor is cancelled. */
    public void hold(IsolateOrder order, JobMonitor monitor, Consumer<ActionReply> replies)
            throws IOException, InterruptedException {
        Path copy = Files.createTempDirectory(Files.createDirectories(folder), "");
        Isolation isolation;
        try {
            isolation = Isolation.start(copy, order);
        } catch (IOException e) {
            remove(copy);
            replies.accept(ActionReply.newBuilder().setMessage(ErrorText.of(e)).build());
            return;
        }
        try (isolation) {
            byRun.put(isolation.run(), isolation);
            replies.accept(ActionReply.newBuilder().setSucceeded(true).build());
            while (!monitor.isCancelled()) {
                Thread.sleep(POLL_INTERVAL);
            }
        } finally {
            byRun.remove(isolation.run(), isolation);
        }
    }

    public Isolation require(UUID run) throws JobFailed {
        Isolation isolation = byRun.get(run);
        if (isolation == null) {
            throw new JobFailed("The test's copy of this machine has ended; test again");
        }
        return isolation;
    }
}
