package io.holdfast.node.vaults;

import io.holdfast.catalog.CatalogPiece;
import io.holdfast.chunk.folder.VaultBackup;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.VaultView;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.retention.RetentionService;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.VaultResource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/** The backups that the catalogs list for one vault. A client's are read again when its jobs change. For one thread. */
final class ListedBackups {
    private final NodeRpcClients rpcClients;
    private final Map<UUID, Listed> byClient = new HashMap<>();

    private record Listed(List<UUID> ofJobs, List<VaultBackup> backups) {}

    ListedBackups(NodeRpcClients rpcClients) {
        this.rpcClients = rpcClients;
    }

    /** Makes the next {@link #of} read all, since old backups expire without a change of the jobs. */
    void forget() {
        byClient.clear();
    }

    /** @throws ApiException if a catalog does not answer */
    List<VaultBackup> of(StateQueries queries, VaultResource vault) {
        ClusterState state = queries.state();
        List<VaultBackup> all = new ArrayList<>();
        BiPredicate<UUID, Long> isRevoked = state.revokedSince();
        for (StateQueries.Client client : queries.clients()) {
            if (vault.takes(client.view().group())) {
                BackupMarks marks = BackupMarks.of(state, client.id());
                backupsOf(queries, client.id()).stream()
                        .filter(backup -> !isRevoked.test(client.id(), Micros.of(backup.time())))
                        .filter(backup -> state.expiry(backup.id())
                                .filter(expiry -> expiry.isExpiredAt(queries.activeSite()))
                                .isEmpty())
                        // Suspect and bad backups displace no clean one.
                        .map(backup -> marks.isCleanAt(Micros.of(backup.time()))
                                ? backup
                                : backup.withSeries(backup.series() + " unclean"))
                        .forEach(all::add);
            }
        }
        return all;
    }

    /** Finds what a vault has from a lost site: backups that no catalog here lists, although they have not expired. Pure. */
    static Optional<VaultView.Rescued> rescued(
            ClusterState state, VaultResource vault, List<VaultBackup> listed, List<VaultBackup> kept) {
        Set<UUID> known = listed.stream().map(VaultBackup::id).collect(Collectors.toSet());
        long historyStart = state.jobHistoryStart().map(JobRecord::openedMicros).orElse(0L);
        StateQueries queries = StateQueries.of(state);
        BiPredicate<UUID, Long> isRevoked = state.revokedSince();
        List<VaultBackup> found = kept.stream()
                .filter(backup -> !known.contains(backup.id())
                        && Micros.of(backup.time()) >= historyStart
                        && state.expiry(backup.id()).isEmpty())
                .filter(backup -> JobPlanner.findBackupJob(state, backup.id())
                        .map(job -> job.isUnprotectedPiece()
                                && !isRevoked.test(backup.client(), Micros.of(backup.time()))
                                && queries.client(backup.client())
                                        .filter(client ->
                                                vault.takes(client.view().group()))
                                        .isPresent())
                        .orElse(true))
                .toList();
        return found.stream()
                .max(Comparator.comparing(VaultBackup::time))
                .map(newest -> new VaultView.Rescued(found.size(), newest.id(), Moment.at(newest.time())));
    }

    /** A catalog lists only what its site has. The row of a job from the other site may arrive later, so then it is asked again. */
    private List<VaultBackup> backupsOf(StateQueries queries, UUID client) {
        List<UUID> ofJobs = queries.state().jobsOf(client).stream()
                .filter(job -> !job.isExpired())
                .flatMap(job -> job.row().stream())
                .filter(row -> !UndoCopy.is(row))
                .map(CatalogRecord::piece)
                .toList();
        Listed known = byClient.get(client);
        if (known != null && known.ofJobs().equals(ofJobs)) {
            return known.backups();
        }
        List<VaultBackup> backups = read(queries, client);
        if (backups.stream().map(VaultBackup::id).collect(Collectors.toSet()).containsAll(ofJobs)) {
            byClient.put(client, new Listed(ofJobs, backups));
        }
        return backups;
    }

    /** A row is written before its job ends. */
    private List<VaultBackup> read(StateQueries queries, UUID client) {
        ClusterState state = queries.state();
        Set<UUID> lost = state.lostPieces();
        return CatalogResponses.pieces(rpcClients, queries, client).requireAll().stream()
                .map(CatalogPiece::row)
                .filter(row -> !UndoCopy.is(row.record()))
                .filter(row -> StateQueries.jobIdOf(row.record())
                        .filter(id -> lost.contains(id)
                                || state.job(id)
                                        .filter(job -> job.state() == JobState.OPEN)
                                        .isPresent())
                        .isEmpty())
                .map(row -> VaultBackup.of(row.header(), row.record(), RetentionService.seriesKey(row.record())))
                .toList();
    }
}
