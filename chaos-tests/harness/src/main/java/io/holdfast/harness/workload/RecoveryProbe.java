package io.holdfast.harness.workload;

import io.holdfast.harness.cluster.Await;
import io.holdfast.harness.cluster.ResourceClient;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.cluster.SiteOperator;
import io.holdfast.harness.history.OperationFailed;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Writes about every 100 ms and restores about every 2 s, at whichever node is active, to time each outage. */
final class RecoveryProbe implements Generator {
    private static final String WRITER = "recovery-write";
    private static final String RESTORER = "recovery-restore";

    private final RunContext run;
    private final AtomicLong values = new AtomicLong();
    private String piece = "";

    RecoveryProbe(RunContext run) {
        this.run = run;
    }

    @Override
    public List<Client> start() throws OperationFailed, IOException, InterruptedException {
        piece = run.backups().protectedBackup(RESTORER, 1000, 0);
        return List.of(
                new Client(WRITER, Duration.ofMillis(100), _ -> write()),
                new Client(
                        RESTORER,
                        Duration.ofSeconds(2),
                        _ -> run.backups().restore(RESTORER, piece)));
    }

    private boolean write() throws OperationFailed, InterruptedException {
        return run.resources()
                .write(
                        WRITER,
                        run.monitor().activeNode(),
                        "probe",
                        Long.toString(values.incrementAndGet()),
                        ResourceClient.ANY_VERSION)
                .isOk();
    }

    /** Writes and restores once more, so that the last outage has an end even if the clients stopped during it. */
    @Override
    public void finalReads() throws OperationFailed, IOException, InterruptedException {
        Await.result(
                SiteOperator.PATIENCE,
                () -> {
                    Await.require(write(), "the probe's write has failed");
                    return true;
                });
        run.backups().requireRestores(RESTORER, List.of(piece));
    }
}
