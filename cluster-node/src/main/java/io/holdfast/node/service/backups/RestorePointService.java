package io.holdfast.node.service.backups;

import io.holdfast.node.api.BackupPages;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.Requests.PieceFilter;
import io.holdfast.node.api.RestorePointApi;
import io.holdfast.node.api.resolve.RestorePointResolver;
import io.holdfast.node.api.resolve.StoredBackup;
import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.standard.Micros;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Serves the {@link RestorePointResolver} with this node's catalogs and cluster state. Thread-safe; blocks. */
public record RestorePointService(
        Supplier<StateQueries> queries,
        Function<PieceFilter, CatalogApi.PieceList> listPieces,
        Function<Requests.Listing, List<EntryView>> ls,
        Function<Client, List<ClientView.Wal>> continuousStatus,
        InstantSource clock)
        implements RestorePointApi {
    @Override
    public Resolution restorePoint(Wish wish) {
        StateQueries current = queries.get();
        Client client = current.client(wish.client());
        List<ClientView.Wal> status = continuousStatus.apply(client);
        Set<String> notes = new LinkedHashSet<>();
        List<StoredBackup> backups = BackupPages.from(
                        new PieceFilter(client.id().toString(), PieceFilter.MOST), page -> {
                            CatalogApi.PieceList list = listPieces.apply(page);
                            list.silent().forEach(catalog -> notes.add(catalog.message()));
                            return list.pieces();
                        })
                .map(StoredBackup::of)
                .toList();
        Resolution answer = RestorePointResolver.resolve(
                new ClusterHistory(current.state(), client.id(), backups::stream, ls, status), wish, Micros.now(clock));
        notes.addAll(answer.notes());
        return new Resolution(
                answer.backup(), answer.until(), answer.refusal(), List.copyOf(notes), answer.pendingWal());
    }
}
