package io.holdfast.node.jobs;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Site;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Finds the confirmed backups that a machine's entry into service would supersede. */
final class ConfirmedBackups {
    private record Backup(ChunkId header, BackupFacts facts) {}

    /** The last confirmed backup of a source, or of a folder in it. */
    record Baseline(String path, ChunkId header, BackupFacts facts) {}

    private final List<Backup> newestFirst;
    private final MachinesInService machines;

    ConfirmedBackups(ClusterState state, UUID client, Stream<CatalogRow> rows) {
        machines = MachinesInService.of(state, client);
        newestFirst = rows.map(row -> new Backup(row.header(), BackupFactsReader.of(state, row.record())))
                .filter(backup ->
                        !backup.facts().isContinuous() && !backup.facts().isEnding())
                .sorted(Comparator.comparingLong(backup -> -backup.facts().timeMicros()))
                .toList();
    }

    /**
     * Reads the catalogs, and the cluster state for rows that have not left the lost site. Blocks.
     *
     * @throws ApiException if no catalog can tell
     */
    static ConfirmedBackups read(StateQueries queries, NodeRpcClients rpcClients, UUID client) {
        MergedCatalogReader catalogs = new MergedCatalogReader(rpcClients, queries, queries.activeSite());
        return new ConfirmedBackups(
                queries.state(),
                client,
                Stream.concat(
                        catalogs.history(client),
                        catalogs.rowsFromClusterState(CatalogFilter.all().withClient(client))));
    }

    /** Returns the parts of a source whose last confirmed backup came from the client's other machine, or from one that this has replaced. */
    List<Baseline> otherMachineBaselines(String source, Site machine) {
        return baselines(source).values().stream()
                .filter(last -> !last.facts().isOf(machine)
                        || machines.firstReplacement(
                                        last.path(), machine, last.facts().timeMicros())
                                != Long.MAX_VALUE)
                .toList();
    }

    private Map<String, Baseline> baselines(String source) {
        Map<String, Baseline> found = new TreeMap<>();
        Set<String> complete = new HashSet<>();
        for (Backup backup : newestFirst) {
            BackupFacts facts = backup.facts();
            for (String stored : facts.sources()) {
                String part = ClientResource.isIn(source, stored) ? source : stored;
                if (!ClientResource.isIn(part, source)
                        || isInAny(part, complete)
                        || isInAny(part, facts.unconfirmedFor(part))
                        || !BackupQuery.UNDATED.containing(part).matches(facts)) {
                    continue;
                }
                Baseline baseline = new Baseline(part, backup.header(), facts);
                if (isInAny(part, facts.lacks())) {
                    found.putIfAbsent(part, baseline);
                    continue;
                }
                found.put(part, baseline);
                complete.add(part);
                facts.unconfirmed().stream()
                        .filter(folder -> ClientResource.isIn(folder, part))
                        .forEach(folder -> found.putAll(baselines(folder)));
            }
            if (complete.contains(source)) {
                break;
            }
        }
        return found;
    }

    private static boolean isInAny(String path, Collection<String> folders) {
        return folders.stream().anyMatch(folder -> ClientResource.isIn(path, folder));
    }
}
