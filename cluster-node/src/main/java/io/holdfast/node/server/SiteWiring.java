package io.holdfast.node.server;

import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.merge.ReturnMerger;
import io.holdfast.node.retention.ClockJumpDetector;
import io.holdfast.node.retention.GcCoordinator;
import io.holdfast.node.site.AppliedStateListener;
import io.holdfast.node.site.NodeSiteRpcHandler;
import io.holdfast.node.site.PostRecoveryFailover;
import io.holdfast.node.site.RaftGroupMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.site.SiteSwitchService;
import io.holdfast.node.site.TopologyManager;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.replication.site.SiteRpcService;
import io.holdfast.standard.Mbr;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Wires the site state machine, the leader's work that it allows, and the RPCs between nodes. */
final class SiteWiring {
    private final NodeSiteRpcHandler handler;
    final TopologyManager topology;
    final LeaderBackgroundTasks leaderTasks;
    final GcCoordinator gc;
    final SiteStateMachineDriver controller;
    final SiteSwitchService switchService;

    SiteWiring(
            NodeParts parts,
            CoreWiring core,
            JobWiring jobs,
            Supplier<ServiceWiring> services,
            Consumer<String> onFatal)
            throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore stateStore = core.stateStore;
        InstantSource clock = core.clock;
        handler = new NodeSiteRpcHandler(
                core.raft,
                core.guard,
                core.ackSender,
                () -> services.get().selfReport.status(),
                core.switchSteps,
                stateStore,
                core.rpcClients,
                core.authority.driver(),
                new ReturnMerger(
                        stateStore::state,
                        stateStore::submit,
                        ReturnMerger.remoteStates(core.peerMonitor, core.mbrFile::current),
                        key -> KeyringSlots.isSigned(key, core.tls.root(), core.revocations)));
        topology = new TopologyManager(
                core.raft,
                stateStore,
                core.peerMonitor,
                () -> core.authority.driver().get().state());
        leaderTasks = parts.own(new LeaderBackgroundTasks(
                core,
                jobs,
                handler,
                topology,
                limit -> services.get().ackWaiter.hasOverdueWrite(limit),
                () -> services.get().leaderTasks));
        gc = new GcCoordinator(
                config.node(),
                core.site,
                stateStore,
                core.peerMonitor,
                core.rpcClients,
                jobs.protectionRecorder::isShownProtected,
                config.collection().interval(),
                config.collection().undelete(),
                config.collection().grace(),
                parts.own(ClockJumpDetector.start(config.data().resolve("clock"), clock)),
                clock);
        controller = parts.own(new SiteStateMachineDriver(
                core.files.machineConfig(core.mbrFile.current()),
                core.cluster,
                config.roleFile(),
                core.guard,
                core.ackSender,
                stateStore,
                core.peerMonitor,
                core.switchSteps,
                leaderTasks,
                core.backoff,
                onFatal));
        core.authority.driver().bind(controller);
        switchService = new SiteSwitchService(
                config.node(),
                config.listen().host(),
                core.site,
                stateStore,
                core.peerMonitor,
                leaderTasks,
                core.mbrFile::current,
                controller);
    }

    /** Joins the cluster. The services must be built, since this node may lead at once. */
    void start(NodeParts parts, CoreWiring core) throws IOException {
        NodeConfig config = core.config;
        Consumer<Mbr> ifListed =
                next -> next.node(config.node()).ifPresent(_ -> core.mbrFile.update(next, core.guard.max()));
        core.events.addListener(new AppliedStateListener(core.stateStore::lineage, controller::post, ifListed));
        core.events.addListener(core.backoff);
        core.events.addListener(leaderTasks);
        RaftGroupMonitor group = parts.own(new RaftGroupMonitor(
                core.raft,
                core.stateStore,
                core.mbrFile::current,
                config.node(),
                controller::state,
                controller::post,
                controller::renewLease));
        core.events.addListener(group);
        parts.own(GrpcServerHost.builder(core.tls)
                .alarms(core.alarms)
                .listen(core.address(config.listen().site()))
                .service(new SiteRpcService(handler, core.incarnation, core.alarms), Set.of(PeerIdentity.NODE_ROLE))
                .start());
        switchService.start(core.role);
        parts.own(PostRecoveryFailover.start(config.data(), controller, switchService, core.peerMonitor));
        core.mbrFile.setWriteListener(
                next -> controller.post(new SiteEvent.SitesChanged(core.files.machineConfig(next))));
        group.start(core.backoff);
    }
}
