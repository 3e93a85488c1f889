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
    private static final String WRITE_CLIENT = "recovery-write";
    private static final String RESTORE_CLIENT = "recovery-restore";

    private final RunContext context;
    private final AtomicLong lastValue = new AtomicLong();
    private String probeBackup = "";

    RecoveryProbe(RunContext context) {
        this.context = context;
    }

    @Override
    public List<Client> start() throws OperationFailed, IOException, InterruptedException {
        probeBackup = context.backups().createProtectedBackup(RESTORE_CLIENT, 1000, 0);
        return List.of(
                new Client(WRITE_CLIENT, Duration.ofMillis(100), _ -> write()),
                new Client(
                        RESTORE_CLIENT,
                        Duration.ofSeconds(2),
                        _ -> context.backups().restore(RESTORE_CLIENT, probeBackup)));
    }

    private boolean write() throws OperationFailed, InterruptedException {
        return context.resources()
                .write(
                        WRITE_CLIENT,
                        context.monitor().activeNode(),
                        "probe",
                        Long.toString(lastValue.incrementAndGet()),
                        ResourceClient.ANY_VERSION)
                .isOk();
    }

    /** Writes and restores once more, so that the last outage has an end even if the clients stopped during it. */
    @Override
    public void finalReads() throws OperationFailed, IOException, InterruptedException {
        Await.until(SiteOperator.RECOVERY_TIMEOUT, this::write, "the probe's write has failed");
        context.backups().requireRestores(RESTORE_CLIENT, List.of(probeBackup));
    }
}
