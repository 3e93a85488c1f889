package io.holdfast.agent.stream;

import com.google.common.io.Closer;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.agent.proto.v1.Outcome;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** Takes and removes the snapshots of a job's files and dumps together, so that one pair of hooks encloses them all. */
record JobSnapshots(Method.Transfer transfer, Optional<Method.FromSnapshot> files, List<StreamMethod.Dumper> dumpers)
        implements Method.FromSnapshot {

    /** Returns the transfer itself if no source is read from a snapshot. */
    static Method.Transfer around(
            Method.Transfer transfer, Optional<Method.FromSnapshot> files, Collection<StreamMethod.Dumper> dumpers) {
        JobSnapshots snapshots = new JobSnapshots(transfer, files, List.copyOf(dumpers));
        return files.isEmpty() && snapshots.snapshotDumpers().isEmpty() ? transfer : snapshots;
    }

    private List<StreamMethod.SnapshotDumper> snapshotDumpers() {
        return dumpers.stream()
                .filter(StreamMethod.SnapshotDumper.class::isInstance)
                .map(StreamMethod.SnapshotDumper.class::cast)
                .toList();
    }

    @Override
    public void prepare(JobMonitor monitor) {
        dumpers.forEach(dumper -> dumper.prepare(monitor));
    }

    @Override
    public void take(JobMonitor monitor) throws IOException {
        if (files.isPresent()) {
            files.get().take(monitor);
        }
        for (StreamMethod.SnapshotDumper dumper : snapshotDumpers()) {
            dumper.take(monitor);
        }
    }

    @Override
    public Outcome.Builder run(JobStorage storage, JobMonitor monitor) throws IOException {
        return transfer.run(storage, monitor);
    }

    @Override
    public void remove() throws IOException {
        try (Closer all = Closer.create()) {
            files.ifPresent(snapshot -> all.register(snapshot::remove));
            snapshotDumpers().forEach(dumper -> all.register(dumper::remove));
        }
    }
}
