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
    final Function<Endpoint, NodeApi> nodes;
    final InstantSource clock;
    final Site site;
    final NodeStartupFiles files;
    final SiteRoleFile role;
    final NodeStoreBinding ownStore;
    final EpochGuard guard;
    final TlsMaterial tls;
    final RevocationList revocations;
    final UUID cluster;
    final SecurityAlarmLog alarms;
    final MasterBackupRecordFile mbrFile;
    final NodeRpcClients peers;
    final UUID incarnation;
    final PeerMonitor watch;
    final SiteAckSender sender;
    final RaftEventFanout events;
    final RaftHost raft;
    final RaftClusterStateStore log;
    final SiteSwitchSteps actions;

    CoreWiring(NodeParts parts, NodeConfig config, Timing timing, Consumer<String> fatal)
            throws IOException, ConfigException {
        this.config = config;
        this.timing = timing;
        backoff = new IdleBackoff(System::nanoTime, timing);
        authority = new SiteAuthority(parts.late(SiteStateMachineDriver.class));
        clock = timing.clock();
        site = config.site();
        files = new NodeStartupFiles(config);
        role = files.role();
        ownStore = new NodeStoreBinding(config);
        ownStore.requirePresent();
        guard = files.guard(role);
        tls = TlsMaterial.load(config.identity(), clock);
        revocations = RevocationList.open(config.data().resolve("revocations"), tls);
        revocations.current(false);
        tls.obey(revocations);
        cluster = tls.identity().cluster();
        var lateLog = parts.late(RaftClusterStateStore.class);
        alarms =
                new SecurityAlarmLog(
                        clock,
                        subject ->
                                lateLog.ifBound()
                                        .map(known ->
                                                StateQueries.in(known.state()).subject(subject))
                                        .orElse(subject));
        mbrFile = parts.own(MasterBackupRecordFile.open(config.mbr(), config.identity(), cluster));
        peers =
                parts.own(
                        new NodeRpcClients(
                                tls,
                                guard::max,
                                mbrFile::current,
                                alarms,
                                clock,
                                () -> lateLog.get().state()));
        ChannelCache siteChannels = parts.own(new ChannelCache(tls, alarms));

        // Raft and its listeners
        Path raftFolder = config.data().resolve("raft");
        incarnation = RaftStorageIncarnation.readOrCreate(raftFolder, UUID::randomUUID);
        PromotionEligibilityTracker admission = PromotionEligibilityTracker.of(raftFolder);
        var lateRaft = parts.late(RaftHost.class);
        watch =
                new PeerMonitor(
                        config.node(),
                        site,
                        mbrFile::current,
                        guard::max,
                        siteChannels,
                        alarms,
                        clock);
        parts.own(watch::close);
        sender =
                parts.own(
                        new SiteAckSender(
                                config.node(),
                                incarnation,
                                guard.max(),
                                lineage ->
                                        lateRaft.ifBound()
                                                .flatMap(host -> host.leader(lineage))
                                                .filter(id -> !id.equals(config.node()))
                                                .flatMap(mbrFile.current()::node)
                                                .map(watch::channel),
                                answer -> {
                                    if (answer.admitted()) {
                                        admission.admit();
                                    }
                                }));
        events = new RaftEventFanout();
        events.to(new ClusterEventLogger(clock));
        events.to(
                new RaftHostEventListener() {
                    @Override
                    public void leaderReady(UUID lineage, long term) {
                        admission.admit();
                    }
                });
        raft =
                parts.own(
                        RaftHost.start(
                                config.node(),
                                incarnation,
                                raftFolder,
                                config.listen().at(config.listen().raft()),
                                tls,
                                files.settings(),
                                clock,
                                fatal,
                                sender,
                                events));
        lateRaft.bind(raft);
        log =
                new RaftClusterStateStore(
                        raft,
                        role.lineage(),
                        guard::max,
                        authority::higherEpochSeen,
                        alarms,
                        new MixedVersionGuard(watch::versions));
        lateLog.bind(log);
        actions =
                new SiteSwitchSteps(
                        config.node(),
                        site,
                        mbrFile::current,
                        guard,
                        raft,
                        sender,
                        watch,
                        admission,
                        config.roleFile(),
                        config.data().resolve("site"));

        actions.closedState().ifPresent(log::remember);
        var pool = TlsIdentity.pool(tls);
        parts.own(pool::shutdownNow);
        nodes = endpoint -> RestClient.of(pool, new TlsIdentity(tls), endpoint).api();
    }

    InetSocketAddress address(int port) {
        return new InetSocketAddress(BindAddressChooser.host(config.listen().host()), port);
    }
}
