package io.holdfast.agent.method;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.piece.OmissionReport;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import java.io.IOException;
import java.util.List;

/** Runs any method's restore or dry run, and warns where the backup of the restored paths is incomplete. */
public final class OmissionReportingRestore implements Method.Transfer {
    private final Method.Restore restore;
    private final Method.Transfer transfer;

    /** Validates the job order through {@link Method#target}. */
    public OmissionReportingRestore(Method method, Method.Restore restore) {
        this.restore = restore;
        this.transfer = method.target(restore);
    }

    @Override
    public Outcome.Builder run(JobStorage storage, JobMonitor monitor) throws IOException {
        RestoreOrder order = restore.order();
        OmissionReport report;
        try (PieceReader piece = PieceReader.open(storage, restore.key(), restore.header(), monitor::checkCancelled)) {
            report = OmissionReport.of(
                    piece, order.getIncludeCount() > 0 ? order.getIncludeList() : List.of(order.getFrom()));
        }
        List<String> lines = report.lines();
        lines.forEach(monitor::warn); // first, since an omission may be why the restore fails
        Outcome.Builder outcome = transfer.run(storage, monitor).setLeftOut(report.totalCount());
        if (lines.isEmpty()) {
            return outcome;
        }
        if (outcome.getState() == Outcome.State.COMPLETED) {
            outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS);
        }
        return outcome.setWarnings(monitor.warnings())
                .setMessage((outcome.getMessage().isEmpty() ? "" : outcome.getMessage() + ". ")
                        + lines.getFirst()
                        + (lines.size() == 1 ? "" : ". The job's log names " + (lines.size() - 1) + " more"));
    }
}
