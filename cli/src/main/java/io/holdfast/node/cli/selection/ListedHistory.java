package io.holdfast.node.cli.selection;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.resolve.BackupHistory;
import io.holdfast.node.api.resolve.DumpNotes;
import io.holdfast.node.api.resolve.StoredBackup;
import io.holdfast.node.cli.support.PagedPieceFetcher;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A client's past as a leader of release 0.4 lists it, for a command that meets one during an upgrade. */
record ListedHistory(NodeApi api, String client, List<StoredBackup> listed) implements BackupHistory {
    private static final int MAX_OPEN_JOBS = 200;

    /** @param client its name */
    static ListedHistory fetch(NodeApi api, String client, Consumer<String> note) {
        return new ListedHistory(
                api,
                client,
                PagedPieceFetcher.stream(client, page -> PagedPieceFetcher.fetchAvailable(api, page, note))
                        .map(StoredBackup::of)
                        .toList());
    }

    @Override
    public Stream<StoredBackup> backups() {
        return listed.stream();
    }

    @Override
    public DumpNotes notes(StoredBackup backup, String folder) {
        return DumpNotes.list(api::ls, backup.id(), folder);
    }

    @Override
    public Shipping shipping(String server) {
        return Shipping.of(
                api.jobs(new Requests.JobFilter(client, JobView.State.OPEN, MAX_OPEN_JOBS)).stream()
                        .filter(job -> shipsWalOf(job, server))
                        .map(job -> new Shipper(job.id(), job.started().micros()))
                        .toList(),
                api.clients().stream()
                        .filter(view -> view.name().equals(client))
                        .flatMap(view -> Stream.ofNullable(view.wal()).flatMap(List::stream))
                        .filter(wal -> wal.source().equals(server))
                        .findFirst());
    }

    private static boolean shipsWalOf(JobView job, String server) {
        return job.jobKind() == JobKind.CONTINUOUS
                && Source.place(Identifier.parse(
                                job.identifiers().getFirst().input().logical()))
                        .equals(WalSource.of(server));
    }
}
