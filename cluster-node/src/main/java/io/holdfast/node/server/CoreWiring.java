package io.holdfast.node.server;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SiteSwitchSteps;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.MasterBackupRecordFile;
import io.holdfast.node.state.MixedVersionGuard;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.raft.PromotionEligibilityTracker;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/** Wires what every other part of a node builds on: its identity, the clients of its peers, Raft and the cluster state. */
final class CoreWiring {
    final NodeConfig config;
    final Timing timing;
    final IdleBackoff backoff;
    final SiteAuthority authority;
    final Function<Endpoint, NodeApi> restClients;
    final InstantSource clock;
    final Site site;
    final NodeStartupFiles files;
    final SiteRoleFile role;
    final NodeStoreBinding storeBinding;
    final EpochGuard guard;
    final TlsMaterial tls;
    final RevocationList revocations;
    final UUID cluster;
    final SecurityAlarmLog alarms;
    final MasterBackupRecordFile mbrFile;
    final NodeRpcClients rpcClients;
    final UUID incarnation;
    final PeerMonitor peerMonitor;
    final SiteAckSender ackSender;
    final RaftEventFanout events;
    final RaftHost raft;
    final RaftClusterStateStore stateStore;
    final SiteSwitchSteps switchSteps;

    CoreWiring(NodeParts parts, NodeConfig config, Timing timing, Consumer<String> onFatal)
            throws IOException, ConfigException {
        this.config = config;
        this.timing = timing;
        backoff = new IdleBackoff(System::nanoTime, timing);
        authority = new SiteAuthority(parts.lateReference(SiteStateMachineDriver.class));
        clock = timing.clock();
        site = config.site();
        files = new NodeStartupFiles(config);
        role = files.readRole();
        storeBinding = new NodeStoreBinding(config);
        storeBinding.requirePresent();
        guard = files.openEpochGuard(role);
        tls = TlsMaterial.load(config.identity(), clock);
        revocations = RevocationList.open(config.data().resolve("revocations"), tls);
        revocations.setCurrent(false);
        tls.setRevocations(revocations);
        cluster = tls.identity().cluster();
        var lateStateStore = parts.lateReference(RaftClusterStateStore.class);
        alarms = new SecurityAlarmLog(
                clock,
                subject -> lateStateStore
                        .ifBound()
                        .map(known -> StateQueries.of(known.state()).displayName(subject))
                        .orElse(subject));
        mbrFile = parts.own(MasterBackupRecordFile.open(config.mbr(), config.identity(), cluster));
        rpcClients = parts.own(new NodeRpcClients(
                tls,
                guard::max,
                mbrFile::current,
                alarms,
                clock,
                () -> lateStateStore.get().state()));
        ChannelCache siteChannels = parts.own(new ChannelCache(tls, alarms));

        // Raft and its listeners
        Path raftFolder = config.data().resolve("raft");
        incarnation = RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID);
        PromotionEligibilityTracker admission = PromotionEligibilityTracker.of(raftFolder);
        var lateRaft = parts.lateReference(RaftHost.class);
        peerMonitor = new PeerMonitor(config.node(), site, mbrFile::current, guard::max, siteChannels, alarms, clock);
        parts.own(peerMonitor::close);
        ackSender = parts.own(new SiteAckSender(
                config.node(),
                incarnation,
                guard.max(),
                lineage -> lateRaft.ifBound()
                        .flatMap(host -> host.leader(lineage))
                        .filter(id -> !id.equals(config.node()))
                        .flatMap(mbrFile.current()::node)
                        .map(peerMonitor::channel),
                answer -> {
                    if (answer.admitted()) {
                        admission.admit();
                    }
                }));
        events = new RaftEventFanout();
        events.addListener(new ClusterEventLogger(clock));
        events.addListener(new RaftHostEventListener() {
            @Override
            public void leaderReady(UUID lineage, long term) {
                admission.admit();
            }
        });
        raft = parts.own(RaftHost.start(
                config.node(),
                incarnation,
                raftFolder,
                config.listen().endpointAt(config.listen().raft()),
                tls,
                files.raftSettings(),
                clock,
                onFatal,
                ackSender,
                events));
        lateRaft.bind(raft);
        stateStore = new RaftClusterStateStore(
                raft,
                role.lineage(),
                guard::max,
                authority::higherEpochSeen,
                alarms,
                new MixedVersionGuard(peerMonitor::versions));
        lateStateStore.bind(stateStore);
        switchSteps = new SiteSwitchSteps(
                config.node(),
                site,
                mbrFile::current,
                guard,
                raft,
                ackSender,
                peerMonitor,
                admission,
                config.roleFile(),
                config.data().resolve("site"));

        switchSteps.stateOfLastClosedLineage().ifPresent(stateStore::setLastKnownState);
        var pool = TlsIdentity.newHttpClient(tls);
        parts.own(pool::shutdownNow);
        restClients =
                endpoint -> RestClient.of(pool, new TlsIdentity(tls), endpoint).api();
    }

    InetSocketAddress address(int port) {
        return new InetSocketAddress(BindAddressChooser.bindHost(config.listen().host()), port);
    }
}
