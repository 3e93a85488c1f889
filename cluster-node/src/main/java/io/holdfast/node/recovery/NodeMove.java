package io.holdfast.node.recovery;

import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.DurableFile;
import io.holdfast.common.ErrorText;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.SitesView;
import io.holdfast.node.cli.spi.RecoveryReport;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.config.NodeYamlEditor;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.init.RaftFolderArchiver;
import io.holdfast.node.init.UnlockedMbr;
import io.holdfast.node.site.PostRecoveryFailover;
import io.holdfast.replication.raft.PromotionEligibilityTracker;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LogTail;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.StaleEpochException;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Moves a stopped node to another host, in its own folder. It keeps its keys, store and catalog, and becomes a new Raft member (ADR
 * 42). {@link NodeConfig#moveFile} keeps it from starting between the first change and the last. Single use.
 */
final class NodeMove {
    private static final String OPERATOR_NAME = "recovery";

    private final UnlockedMbr keys;
    private final NodeConfig config;
    private final String host;
    private final HostChange hostChange;
    private final RecoveryReport report;
    private final InstantSource clock;
    private final SecureRandom random;
    private final Path raftFolder;

    NodeMove(
            UnlockedMbr keys,
            NodeConfig config,
            String host,
            RecoveryReport report,
            InstantSource clock,
            SecureRandom random) {
        this.keys = keys;
        this.config = config;
        this.host = host;
        this.hostChange = new HostChange(config.node(), host, report);
        this.report = report;
        this.clock = clock;
        this.random = random;
        this.raftFolder = config.data().resolve("raft");
    }

    void run() throws IOException, ConfigException {
        if (hostChange.isDone(keys.mbr())
                && config.listen().host().equals(host)
                && Files.notExists(config.moveFile())) {
            report.addResult(
                    "Node " + config.node() + " is at " + host + " already.",
                    Map.of("node", config.node(), "host", host));
            return;
        }
        hostChange.requirePossible(keys.mbr());
        requireStopped();
        byte[] yaml = updatedYaml();
        SiteRoleFile role = SiteRoleFile.read(config.roleFile())
                .orElseThrow(() -> hostChange.refused(
                        config.roleFile() + " is missing",
                        "Mount its data folder. If that is lost: holdfast recover --help"));
        EpochGuard guard = Files.exists(raftFolder)
                ? EpochGuard.open(promiseFile())
                : EpochGuard.openOrCreate(promiseFile(), role.epoch());

        ClusterState moved = keys.mbr().has(Site.DR) ? rejoin(role, guard) : takeOver(guard);

        Mbr mbr = moved.mbr().orElseThrow();
        reissueCertificate(PeerIdentity.NODE_ROLE, Optional.of(config.identity()));
        reissueCertificate(PeerIdentity.STORAGE_ROLE, config.storageIdentity());
        reissueCertificate(PeerIdentity.REHEARSAL_ROLE, config.rehearsalIdentity());
        String sealed = MbrFormat.keys(InputFiles.readText(config.mbr()))
                .map(MbrFormat::keysLine)
                .orElseThrow();
        DurableFile.writePrivate(
                config.mbr(), utf8(MbrFormat.print(mbr, keys.clusterKey().getPrivate()) + sealed));
        DurableFile.write(config.file(), yaml);
        updateContext(mbr);
        Files.delete(config.moveFile());
        DurableFile.syncFolder(config.data());

        report.addNextStep(
                "systemctl start holdfast-server@" + config.node() + ", or: holdfast server --config " + config.file());
        hostChange.report(moved);
    }

    private Path promiseFile() {
        return config.data().resolve("promise");
    }

    /** Checks the old host as well, because this folder may be a copy. */
    private void requireStopped() throws IOException, ConfigException {
        NodeAddress listed = keys.mbr().node(config.node()).orElseThrow();
        for (NodeAddress at : List.of(listed, listed.movedTo(host))) {
            if (SurvivingNodeClient.isListening(at)) {
                throw hostChange.refused(
                        "something listens at " + at.site(),
                        "Stop the node first: systemctl stop holdfast-server@" + config.node());
            }
        }
        NodeStoreBinding store = new NodeStoreBinding(config);
        store.requirePresent();
        if (Files.isDirectory(store.storeFolder())) {
            FolderChunkStore.requireUnused(store.storeFolder());
        }
    }

    /** Returns the new {@code node.yml}, after checking that it parses to the new host. */
    private byte[] updatedYaml() throws IOException, ConfigException {
        byte[] text = utf8(NodeYamlEditor.withHost(InputFiles.readText(config.file()), host));
        Path draft = config.file().resolveSibling("node.yml.moving");
        try {
            Files.write(draft, text);
            if (!NodeConfig.load(draft).listen().host().equals(host)) {
                throw hostChange.refused(
                        "the host in " + config.file() + " is not on a line of its own",
                        "Set listen.host to " + host + " there, and repeat this.");
            }
        } finally {
            Files.deleteIfExists(draft);
        }
        return text;
    }

    /** With two sites: the active one records the move, and this node returns to it as after a failover. */
    private ClusterState rejoin(SiteRoleFile role, EpochGuard guard) throws IOException {
        try (SurvivingNodeClient others = new SurvivingNodeClient(keys, config.node(), clock)) {
            NodeAddress peer = keys.mbr().others(config.node()).getFirst();
            report.progress("Asking node " + peer.id());
            List<NodeDescription> answers = others.describeRunning(List.of(peer));
            if (answers.isEmpty()) {
                throw hostChange.refused(
                        "node %s does not answer at %s, and must record the move".formatted(peer.id(), peer.site()),
                        "Start it, and open its ports to this machine. If it is lost, recover from this node's store: holdfast recover --help");
            }
            NodeDescription leader = answers.getFirst();
            if (!leader.leader()
                    || !leader.hasRole(SiteRole.ACTIVE)
                    || leader.epoch()
                            .filter(e -> e.compareTo(role.epoch()) >= 0)
                            .isEmpty()) {
                throw hostChange.refused(
                        "the other site must be active, and node %s is %s".formatted(peer.id(), leader.state()),
                        "Start this node at its old address, and run: holdfast switchover --to %s. If that address is gone: holdfast failover"
                                .formatted(leader.site().word()));
            }
            ClusterState before = others.readState(leader).materialize();
            RecoveryCertIssuer issuer =
                    new RecoveryCertIssuer(keys, before, OPERATOR_NAME, Set.of(config.node()), clock);
            hostChange.record(before, issuer, peer);
            LogTail active = others.readState(leader);

            writeMoveMarker();
            for (LogTail own : readRaftLogs()) {
                if (!own.lineage().equals(active.lineage())) {
                    // This log may hold entries that the other site never received.
                    PostRecoveryFailover.saveTail(config.data(), own);
                }
            }
            setRaftAside();
            raisePromise(guard, leader.promise().orElseThrow());
            new SiteRoleFile(SiteRole.FENCED, role.epoch(), role.lineage()).write(config.roleFile());
            return active.materialize();
        }
    }

    /** With one site: the move is added to this node's own state, from which it takes over in a new epoch. */
    private ClusterState takeOver(EpochGuard guard) throws IOException {
        List<LogTail> logs = Stream.concat(
                        readRaftLogs().stream(), PostRecoveryFailover.readSavedTails(config.data()).stream())
                .toList();
        LogTail newest = LogTail.newest(logs)
                .orElseThrow(
                        () -> hostChange.refused(
                                "it has no cluster state",
                                "If it has never run, repeat holdfast init with the new host. Otherwise: holdfast recover --help"));
        if (newest.materialize().mbr().orElseThrow().has(Site.DR)) {
            throw hostChange.refused(
                    config.mbr() + " is older than the cluster state, which has a site dr",
                    "Start the node once at its old address.");
        }
        StateRollForward rollForward =
                new StateRollForward(newest, clock.instant(), () -> Uuid7.of(clock.millis(), random), why -> {
                    throw hostChange.refused(why, "See: holdfast node move --help");
                });
        hostChange.record(rollForward);
        ClusterState moved = rollForward.state();

        writeMoveMarker();
        PostRecoveryFailover.saveTail(config.data(), rollForward.completeTail());
        setRaftAside();
        PromotionEligibilityTracker.of(raftFolder).admit();
        raisePromise(guard, moved.epoch());
        new SiteRoleFile(SiteRole.STANDBY, moved.epoch(), newest.lineage()).write(config.roleFile());
        PostRecoveryFailover.writeOrder(
                config.data(), guard.max(), OPERATOR_NAME, "move of node " + config.node() + " to " + host);
        return moved;
    }

    private void writeMoveMarker() throws IOException {
        DurableFile.write(config.moveFile(), utf8(host + "\n"));
    }

    /** Reads the complete logs in the Raft folder. This needs a temporary Raft server. */
    private List<LogTail> readRaftLogs() throws IOException {
        List<LogTail> logs = new ArrayList<>();
        if (Files.notExists(raftFolder)) {
            return logs;
        }
        AtomicReference<String> broken = new AtomicReference<>("");
        try (RaftHost server = RaftHost.start(
                config.node(),
                RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID),
                raftFolder,
                Endpoint.of(host, config.listen().raft()),
                TlsMaterial.load(config.identity()),
                RaftSettings.LOOPBACK,
                clock,
                broken::set)) {
            for (UUID lineage : server.openLineages()) {
                logs.add(server.readTail(lineage));
            }
        }
        if (!broken.get().isEmpty()) {
            throw new IOException("The Raft log in " + raftFolder + " cannot be read: " + broken.get());
        }
        return logs;
    }

    private void setRaftAside() throws IOException {
        if (Files.exists(raftFolder)) {
            var _ = RaftFolderArchiver.setAside(raftFolder, "raft-before-move-" + clock.millis());
        }
        var _ = RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID);
    }

    private static void raisePromise(EpochGuard guard, Epoch epoch) throws IOException {
        if (epoch.compareTo(guard.max()) > 0) {
            try {
                guard.promise(epoch);
            } catch (StaleEpochException e) {
                throw new IllegalStateException("it is the highest", e);
            }
        }
    }

    /**
     * Reissues a certificate for the new host. Keeps the key, for which secrets are sealed, and the validity dates, so that
     * revocations still apply.
     */
    private void reissueCertificate(String role, Optional<Path> folder) throws IOException {
        if (folder.isPresent()) {
            Path file = folder.get().resolve("cert.pem");
            X509Certificate old = Pem.readCertificates(file).getFirst();
            Pem.writeCertificates(
                    file,
                    keys.memberCa()
                            .issue(
                                    role,
                                    config.node(),
                                    old.getPublicKey(),
                                    old.getNotBefore().toInstant(),
                                    old.getNotAfter().toInstant(),
                                    List.of(host)));
        }
    }

    /** Updates the operator context that {@code init} or {@code recover} created next to the node's folder. */
    private void updateContext(Mbr mbr) {
        Path file = config.file().resolveSibling("../../operator/context.json").normalize();
        if (Files.notExists(file)) {
            return;
        }
        try {
            OperatorContext context = OperatorContext.read(file);
            if (context.cluster().equals(mbr.cluster())) {
                context.withNodes(SitesView.of(mbr)).save();
                report.addResult("The context " + file + " has the new address.", Map.of("context", file.toString()));
            }
        } catch (IOException | FormatException e) {
            report.addResult("The context " + file + " is not updated: " + ErrorText.of(e), Map.of());
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
