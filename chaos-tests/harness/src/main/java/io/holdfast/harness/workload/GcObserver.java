package io.holdfast.harness.workload;

import io.holdfast.harness.cluster.Await;
import io.holdfast.harness.cluster.RunContext;
import io.holdfast.harness.cluster.SiteOperator;
import io.holdfast.harness.history.OperationFailed;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GcView;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** Records the marks and sweeps that the leader orders by itself, as the backups workload makes garbage. */
final class GcObserver implements Generator {
    private final RunContext context;
    private final Set<UUID> recordedRunIds = new HashSet<>();
    private boolean sweepSeen;

    GcObserver(RunContext context) {
        this.context = context;
    }

    @Override
    public List<Client> start() throws OperationFailed, IOException, InterruptedException {
        // Record earlier marks, since this run may sweep their fossils. Skip earlier sweeps, whose
        // marks may no longer be listed.
        for (GcView.Run earlier : Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, this::fetchGcRuns)) {
            if (earlier.work().equals("SWEEP")) {
                recordedRunIds.add(earlier.id());
            }
        }
        return List.of(new Client("gc", Duration.ofSeconds(2), _ -> poll()));
    }

    /** Waits for a first sweep, without which the run says nothing about collection. */
    @Override
    public void finalReads() throws OperationFailed, IOException, InterruptedException {
        for (String piece : context.backups().liveBackups()) {
            if (!sweepSeen) {
                var _ = context.backups().expire("gc", piece);
            }
        }
        Await.untilSuccess(SiteOperator.RECOVERY_TIMEOUT, () -> {
            poll();
            Await.require(sweepSeen, "no sweep has deleted anything");
            return true;
        });
    }

    private List<GcView.Run> fetchGcRuns() throws OperationFailed {
        try {
            return context.cluster().api(context.monitor().activeNode()).gc().runs();
        } catch (ApiException e) {
            throw OperationFailed.definite(e.getMessage());
        }
    }

    private void poll() throws OperationFailed {
        for (GcView.Run one : fetchGcRuns()) {
            if (one.ended() != null && recordedRunIds.add(one.id())) {
                sweepSeen |= one.work().equals("SWEEP") && one.frames() > 0;
                context.history()
                        .invoke("gc", OperationType.GC_RUN, "", Map.of())
                        .complete(
                                Outcome.OK,
                                Map.of(
                                        "store",
                                        one.site() + "/" + one.storage(),
                                        "epoch",
                                        one.epoch(),
                                        "work",
                                        one.work(),
                                        "result",
                                        one.outcome(),
                                        "frames",
                                        one.frames()));
            }
        }
    }
}
