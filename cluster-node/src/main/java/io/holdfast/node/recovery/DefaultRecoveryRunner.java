package io.holdfast.node.recovery;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.cli.spi.RecoveryRunner;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.ClientNames;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Resource;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/** The {@link RecoveryRunner} that uses the system's clock and random source. */
public final class DefaultRecoveryRunner implements RecoveryRunner {
    private final InstantSource clock = InstantSource.system();
    private final SecureRandom random = new SecureRandom();

    /** Required by {@code ServiceLoader}. */
    public DefaultRecoveryRunner() {}

    @Override
    public void recover(
            UnlockedMbr mbr, RecoveryRunner.Request request, Consumer<String> confirm, RecoveryReport report)
            throws IOException, ConfigException, InterruptedException {
        new NodeRecovery(mbr, request, report, clock, random).run(confirm);
    }

    @Override
    public void moveNode(UnlockedMbr mbr, NodeConfig node, String host, RecoveryReport report)
            throws IOException, ConfigException {
        new NodeMove(mbr, node, host, report, clock, random).run();
    }

    @Override
    public void verify(UnlockedMbr mbr, Optional<Path> store, int samples, RecoveryReport report)
            throws IOException, InterruptedException {
        new RecoveryDryRun(mbr, report, clock, random).run(store, samples);
    }

    @Override
    public List<DomainKeyResource> domainKeys(UnlockedMbr mbr, Path store, Consumer<String> onUnreadable) {
        return StateBackupFile.read(store, mbr.clusterKey().getPrivate(), onUnreadable).stream()
                .flatMap(copy -> copy.tail().materialize().resources(Resource.Type.DOMAIN_KEY).stream())
                .map(key -> DomainKeyResource.of(key.resource()))
                .toList();
    }

    @Override
    public Optional<Function<CatalogRecord, StoredFacts>> backupFacts(
            UnlockedMbr mbr, List<Path> stores, Consumer<String> onUnreadable) {
        return stores.stream()
                .flatMap(store -> StateBackupFile.read(store, mbr.clusterKey().getPrivate(), onUnreadable).stream())
                .max(Comparator.comparing(StateBackupFile::promise)
                        .thenComparingLong(copy -> copy.tail().lastIndex()))
                .map(copy -> copy.tail().materialize())
                .map(state -> header -> factsOf(state, header));
    }

    /** Prefers the job's row to the header, because it includes the leader's findings, such as a missing source. */
    private static StoredFacts factsOf(ClusterState state, CatalogRecord header) {
        CatalogRecord row = JobPlanner.findBackupJob(state, header.piece())
                .flatMap(JobRecord::row)
                .orElse(header);
        return new StoredFacts(
                ClientNames.currentName(state, row),
                BackupFactsReader.of(state, row),
                state.lastGoodBackupMicros(row.client()).orElse(0L));
    }

    @Override
    public void rebuildCatalog(NodeConfig node, Path store, boolean fromScratch, RecoveryReport report)
            throws IOException {
        try (OfflineCatalog catalog = new OfflineCatalog(node, report, clock)) {
            catalog.rebuild(store, fromScratch);
        }
    }

    @Override
    public void moveCatalog(NodeConfig node, Optional<NodeConfig.MariaDb> to, RecoveryReport report)
            throws IOException, ConfigException {
        try (OfflineCatalog catalog = new OfflineCatalog(node, report, clock)) {
            catalog.move(to);
        }
    }
}
