package io.holdfast.node.recovery;

import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.retention.RetentionService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.UndoCopy;
import io.holdfast.standard.VaultResource;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Decides which backups of a cluster state its vault was to have: those of its groups that are within its duration, or newer than
 * all that it has of their sources. No I/O.
 */
final class VaultDuty {
    private final StateQueries queries;
    private final Instant written;

    /** Several if the vault is read at another location, since nothing in it names its resource. */
    private final List<VaultResource> candidates;

    private final Map<String, Long> newestMicrosBySeries = new HashMap<>();
    private final Set<UUID> clients = new HashSet<>();

    /** @param written when the vault got that state */
    VaultDuty(ClusterState state, String location, Instant written) {
        this.queries = StateQueries.of(state);
        this.written = written;
        List<VaultResource> all = StateResources.all(state, Resource.Type.VAULT)
                .map(VaultResource::of)
                .toList();
        List<VaultResource> here =
                all.stream().filter(vault -> vault.location().equals(location)).toList();
        this.candidates = here.isEmpty() ? all : here;
    }

    /** Takes in a backup that the vault has. Its job's row has the leader's findings, which decide the series. */
    void addKept(CatalogRecord header) {
        CatalogRecord row = JobPlanner.findBackupJob(queries.state(), header.piece())
                .flatMap(JobRecord::row)
                .orElse(header);
        newestMicrosBySeries.merge(RetentionService.seriesKey(row), row.backupTimeMicros(), Math::max);
        clients.add(row.client());
    }

    boolean includes(CatalogRecord row) {
        if (UndoCopy.is(row) || queries.state().revokedSince().test(row.client(), row.backupTimeMicros())) {
            return false;
        }
        boolean isNewest = row.backupTimeMicros()
                > newestMicrosBySeries.getOrDefault(RetentionService.seriesKey(row), Long.MIN_VALUE);
        Predicate<VaultResource> takes = vault -> queries.client(row.client())
                .filter(client -> vault.takes(client.view().group()))
                .isPresent();
        // A vault with backups of this client is one of those that take it.
        List<VaultResource> possible = clients.contains(row.client())
                ? candidates.stream().filter(takes).toList()
                : candidates;
        return !possible.isEmpty()
                && possible.stream().allMatch(takes.and(vault -> isNewest || isWithin(vault.keep(), row)));
    }

    private boolean isWithin(Retention keep, CatalogRecord row) {
        return keep.forever()
                || keep.keepFor()
                        .map(Micros.toInstant(row.backupTimeMicros())::plus)
                        .filter(written::isBefore)
                        .isPresent();
    }
}
