package io.holdfast.node.recovery;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.catalog.CatalogStatus;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.chunk.folder.StoreReader;
import io.holdfast.chunk.folder.VaultMarker;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.node.rehearsal.StandaloneSandbox;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Runs the real recovery code in a temporary folder: keys, cluster state, catalog, takeover and first write. A store is only read.
 * No key is written to a disk, and the sandbox uses a rehearsal identity, which production refuses. Single use.
 */
final class RecoveryDryRun {
    private static final int PROGRESS_STEP_BYTES = 8 << 20;

    private final UnlockedMbr keys;
    private final RecoveryReport report;
    private final InstantSource clock;
    private final SecureRandom random;
    private long openedBackups;
    private long bytesRead;

    private record Sample(CatalogRow row, Reference root) {}

    RecoveryDryRun(UnlockedMbr keys, RecoveryReport report, InstantSource clock, SecureRandom random) {
        this.keys = keys;
        this.report = report;
        this.clock = clock;
        this.random = random;
    }

    void run(Optional<Path> store, int samples) throws IOException, InterruptedException {
        report.addResult(
                "The passphrase opens the keys in the MBR of cluster "
                        + keys.mbr().name() + ".",
                Map.of("cluster", keys.mbr().name()));
        Path sandbox = Files.createTempDirectory("holdfast-verify-mbr-");
        try {
            LogTail tail = store.isPresent() ? readStateFromStore(store.get(), samples, sandbox) : readStateFromNodes();
            Mbr now = tail.materialize().mbr().orElseThrow();
            if (keys.mbr().isOlderThan(now) && !keys.mbr().sites().equals(now.sites())) {
                report.addProblem(
                        "The cluster's nodes are %s now, and this MBR lists others. Keep a new copy of a node's mbr.json."
                                .formatted(MbrNodeBootstrap.describeNodes(now.others(""))));
            }
            report.progress("Taking over in the sandbox");
            String node = now.nodes(now.activeSite()).getFirst().id();
            Epoch epoch = StandaloneSandbox.takeOver(
                    sandbox,
                    tail,
                    RecoveryPlan.leapEpoch(now.epoch(), now.activeSite(), random),
                    keys.temporaryIdentity(PeerIdentity.REHEARSAL_ROLE, node, clock.instant()),
                    clock,
                    random);
            report.addResult(
                    "With a new certificate, a sandbox took over from that state and committed a write.",
                    Map.of("sandboxEpoch", epoch.toString()));
        } finally {
            ClusterFolderLayout.deleteRecursively(sandbox);
        }
        report.addResult(report.isClean() ? "PASSED" : "FAILED", Map.of("passed", report.isClean()));
    }

    private LogTail readStateFromNodes() throws IOException {
        List<NodeAddress> nodes = keys.mbr().others("");
        report.progress("Asking the nodes");
        try (SurvivingNodeClient survivors =
                new SurvivingNodeClient(keys, nodes.getFirst().id(), clock)) {
            List<NodeDescription> answers = survivors.describeRunning(nodes);
            NodeDescription newest = answers.stream()
                    .filter(d -> d.epoch().isPresent())
                    .max(Comparator.<NodeDescription, Epoch>comparing(
                                    d -> d.epoch().orElseThrow())
                            .thenComparing(NodeDescription::leader))
                    .orElseThrow(() -> ApiException.unavailable(
                            "None of " + MbrNodeBootstrap.describeNodes(nodes) + " answers with the cluster state.",
                            "Name a store with --store."));
            LogTail tail = survivors.readState(newest);
            StateQueries queries = StateQueries.of(tail.materialize());
            if (!queries.mbr().has(Site.DR)) {
                throw ApiException.usage(
                        "Cluster %s has one site: when that is lost, it can only be recovered from a store."
                                .formatted(queries.mbr().name()),
                        "Name it with --store.");
            }
            report.addResult(
                    NodeRecovery.summary("The cluster state of node " + newest.node(), queries.state()),
                    NodeRecovery.counts(queries.state()));
            var _ = NodeRecovery.unlockDomains(keys, queries.state(), report);
            Map<String, Long> listed = new TreeMap<>();
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                for (Endpoint at : NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), site)) {
                    catalogStatus(survivors, answers, at)
                            .ifPresent(status -> listed.put(at.toString(), status.pieces()));
                }
            }
            listed.forEach((at, pieces) ->
                    report.addResult("Catalog " + at + " opens, and lists " + pieces + " backups.", Map.of()));
            report.addResult("No backup was read: that needs --store.", Map.of("catalogs", listed));
            return tail;
        }
    }

    private Optional<CatalogStatus> catalogStatus(
            SurvivingNodeClient survivors, List<NodeDescription> answers, Endpoint at) {
        String why = "its node does not answer";
        for (NodeDescription answer : answers) {
            try {
                if (survivors.address(answer).host().equals(at.host())) {
                    return Optional.of(survivors.catalogStatus(answer, at));
                }
            } catch (RemoteException e) {
                why = String.valueOf(e.getMessage());
            }
        }
        report.addProblem("Catalog " + at + " does not open: " + why);
        return Optional.empty();
    }

    private LogTail readStateFromStore(Path folder, int samples, Path sandbox) throws IOException {
        StateBackupFile copy = NodeRecovery.readStateBackup(folder, keys, report);
        ClusterState state = copy.tail().materialize();
        RecoveryCertIssuer.requireCurrentCa(keys, state, clock);
        report.addResult(
                NodeRecovery.summary("The cluster state of " + copy.written(), state), NodeRecovery.counts(state));
        Map<UUID, UnlockedDomainKeys> domains = NodeRecovery.unlockDomains(keys, state, report);
        StateRollForward rollForward =
                new StateRollForward(copy.tail(), clock.instant(), UUID::randomUUID, report::addProblem);
        Deque<Sample> newest = new ArrayDeque<>();
        report.progress("Reading the indexes of " + folder);
        try (StoreReader store = new StoreReader(folder);
                CatalogDatabase catalog = CatalogDatabase.open(CatalogDatabaseConfig.embedded(sandbox))) {
            Optional<VaultBackups> vault = VaultMarker.isIn(folder)
                    ? Optional.of(new VaultBackups(folder, state, copy.written(), report))
                    : Optional.empty();
            new CatalogRebuild(store, copy.node(), state, report)
                    .withVault(vault)
                    .rebuildInto(catalog, _ -> true, found -> {
                        Optional.ofNullable(domains.get(found.header().domain()))
                                .flatMap(domain -> open(found, domain))
                                .ifPresent(newest::add);
                        if (newest.size() > samples) {
                            newest.removeFirst();
                        }
                        return rollForward.addBackup(found);
                    });
            int read = 0;
            for (Sample sample : newest) {
                read += read(store, sample) ? 1 : 0;
            }
            report.addResult(
                    "The passphrase opens %s of them; %s were read in full (%s)."
                            .formatted(openedBackups, read, Sizes.of(bytesRead)),
                    Map.of(
                            "recordOf",
                            copy.written().toString(),
                            "opened",
                            openedBackups,
                            "read",
                            read,
                            "bytesRead",
                            bytesRead));
        }
        return rollForward.tail();
    }

    private Optional<Sample> open(CatalogRowBuilder.Found found, UnlockedDomainKeys domain) {
        try {
            Reference root = found.header().recover(domain.recoveryKey().privateKey());
            openedBackups++;
            return Optional.of(new Sample(found.row(), root));
        } catch (WrongKey | FormatException e) {
            report.addProblem(CatalogRebuild.describe(found.row()) + " does not open: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** Reads and decrypts every chunk of a backup. */
    private boolean read(StoreReader store, Sample sample) {
        try {
            store.decryptAll(sample.root(), more -> {
                if (bytesRead / PROGRESS_STEP_BYTES != (bytesRead + more) / PROGRESS_STEP_BYTES) {
                    report.progress(
                            "Reading backup %s: %s".formatted(sample.row().piece(), Sizes.of(bytesRead)));
                }
                bytesRead += more;
            });
            return true;
        } catch (IOException | FormatException e) {
            report.addProblem(CatalogRebuild.describe(sample.row()) + " cannot be read: " + ErrorText.of(e));
            return false;
        }
    }
}
