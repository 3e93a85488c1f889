package io.holdfast.node.server;

import io.holdfast.common.InputFiles;
import io.holdfast.common.UnreadableFileExplainer;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.init.AgentCertIssuer;
import io.holdfast.node.service.enrolment.CertificateManager;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFormat;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.MissingEpochException;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Loads a node's configuration and the files that it references. */
record NodeStartupFiles(NodeConfig config) {

    /** Reads the persisted role. An unreadable or unmounted data folder is not lost, so its node must not be readmitted. */
    SiteRoleFile readRole() throws IOException, ConfigException {
        Path data = config.data();
        Optional<String> denied = UnreadableFileExplainer.explainUnreadable(data);
        if (denied.isPresent()) {
            throw new ConfigException(denied.get() + "\nNothing is lost: correct the owner, and restart the node.");
        }
        if (Files.exists(config.moveFile())) {
            throw new ConfigException(
                    "The move of node %s was interrupted. Nothing is lost; repeat it: holdfast node move %s --host %s --config %s"
                            .formatted(
                                    config.node(),
                                    config.node(),
                                    Files.readString(config.moveFile()).strip(),
                                    config.file()));
        }
        Optional<SiteRoleFile> role = SiteRoleFile.read(config.roleFile());
        if (role.isEmpty()) {
            String @Nullable [] names = data.toFile().list();
            throw new MissingEpochException("""
                    Node %s has no durable role, and may not act: %s.
                    If a disk belongs there, mount it, and start the node again. Only if what it held is lost for good, \
                    admit the node again: holdfast readmit --config %s\
                    """.formatted(
                            config.node(),
                            names == null
                                    ? "there is no folder " + data
                                    : names.length == 0
                                            ? "its data folder " + data + " is empty"
                                            : config.roleFile() + " is missing",
                            config.file()));
        }
        return role.get();
    }

    EpochGuard openEpochGuard(SiteRoleFile role) throws IOException {
        Path file = config.data().resolve("promise");
        boolean used = Files.exists(config.data().resolve("raft"));
        if (!Files.exists(file) && !used) {
            return EpochGuard.create(file, role.epoch());
        }
        return EpochGuard.open(file);
    }

    RaftSettings raftSettings() {
        RaftSettings base = RaftSettings.LOOPBACK;
        return new RaftSettings(
                config.raft().electionMin(),
                config.raft().electionMax(),
                base.submitTimeout(),
                base.snapshotEntries(),
                base.preservedEntries(),
                base.segmentBytes(),
                base.freeSpaceMinBytes());
    }

    SiteStateMachineConfig machineConfig(Mbr mbr) {
        boolean witness = config.site() == Site.WITNESS;
        if (mbr.siteOf(config.node()).filter(config.site()::equals).isEmpty()) {
            throw new FormatException(
                    "node",
                    config.node(),
                    "one that the MBR lists at site " + config.site().word());
        }
        return new SiteStateMachineConfig(
                config.site(),
                config.node(),
                LeaderBackgroundTasks.nodeIds(mbr, witness ? Site.LOCAL : config.site()),
                LeaderBackgroundTasks.nodeIds(
                        mbr, witness ? Site.DR : config.site().peer()),
                config.replication().degradeAfter().toMillis(),
                Math.max(1, config.replication().stableFor().toMillis()),
                SiteStateMachineConfig.DEFAULT_ATTEMPT_MILLIS,
                mbr.nodes(Site.WITNESS).stream()
                        .findFirst()
                        .map(w -> FailoverProfile.withWitness(w.id()))
                        .orElseGet(FailoverProfile::twoSites),
                mbr.revision(),
                mbr.leaving());
    }

    List<Resource> initialResources() throws IOException {
        if (config.seed().isEmpty()) {
            return List.of();
        }
        Json json = Json.parse(InputFiles.readText(config.seed().get()));
        JsonView view = new JsonView(json, "resources");
        List<JsonView> items = json instanceof Json.Arr ? view.list() : view.list("resources");
        return items.stream().map(ResourceFormat::fromJson).toList();
    }

    Optional<AgentCertIssuer> agentIssuer(InstantSource clock) throws IOException {
        if (config.issuer().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(AgentCertIssuer.load(
                config.issuer().get(), config.certificates().validity(), clock, new SecureRandom()));
    }

    CertificateManager certificateManager(
            Optional<AgentCertIssuer> issuer,
            TlsMaterial tls,
            Optional<TlsMaterial> storageTls,
            RevocationList revocations,
            RaftClusterStateStore stateStore,
            Supplier<SiteRole> role,
            InstantSource clock)
            throws IOException {
        List<TlsMaterial> others = new ArrayList<>(storageTls.stream().toList());
        if (config.rehearsalIdentity().isPresent()) {
            others.add(TlsMaterial.load(config.rehearsalIdentity().get(), clock));
        }
        return new CertificateManager(
                config, tls, others, issuer, revocations, stateStore::state, stateStore::submit, role, clock);
    }
}
