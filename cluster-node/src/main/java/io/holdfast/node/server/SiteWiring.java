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
    final TopologyManager roster;
    final LeaderBackgroundTasks leader;
    final GcCoordinator gc;
    final SiteStateMachineDriver controller;

    SiteWiring(NodeParts parts, CoreWiring core, JobWiring jobs, Supplier<ServiceWiring> services)
            throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore log = core.log;
        InstantSource clock = core.clock;
        handler =
                new NodeSiteRpcHandler(
                        core.raft,
                        core.guard,
                        core.sender,
                        () -> services.get().selfReport.status(),
                        core.actions,
                        log,
                        core.peers,
                        core.authority.driver(),
                        new ReturnMerger(
                                log::state,
                                log::submit,
                                ReturnMerger.through(core.watch, core.mbrFile::current),
                                key ->
                                        KeyringSlots.isSigned(
                                                key, core.tls.root(), core.revocations)));
        roster =
                new TopologyManager(
                        core.raft, log, core.watch, () -> core.authority.driver().get().state());
        leader =
                parts.own(
                        new LeaderBackgroundTasks(
                                core,
                                jobs,
                                handler,
                                roster,
                                limit -> services.get().acks.isOverdue(limit),
                                () -> services.get().leaderTasks));
        gc =
                new GcCoordinator(
                        config.node(),
                        core.site,
                        log,
                        core.watch,
                        core.peers,
                        jobs.marker::isShown,
                        config.collection().every(),
                        config.collection().undelete(),
                        config.collection().grace(),
                        parts.own(ClockJumpDetector.start(config.data().resolve("clock"), clock)),
                        clock);
        SiteSwitchService operations =
                new SiteSwitchService(
                        config.node(),
                        config.listen().host(),
                        core.site,
                        log,
                        core.watch,
                        core.actions,
                        leader,
                        core.mbrFile::current,
                        core.authority.driver());
        controller =
                parts.own(
                        new SiteStateMachineDriver(
                                core.files.machineConfig(core.mbrFile.current()),
                                core.cluster,
                                config.roleFile(),
                                core.guard,
                                core.sender,
                                log,
                                core.watch,
                                core.actions,
                                leader,
                                operations,
                                core.backoff));
        core.authority.driver().bind(controller);
    }

    /** Joins the cluster. The services must be built, since this node may lead at once. */
    void start(NodeParts parts, CoreWiring core) throws IOException {
        NodeConfig config = core.config;
        Consumer<Mbr> ifListed =
                next ->
                        next.node(config.node())
                                .ifPresent(_ -> core.mbrFile.update(next, core.guard.max()));
        core.events.to(new AppliedStateListener(core.log::lineage, controller::post, ifListed));
        core.events.to(core.backoff);
        core.events.to(leader);
        RaftGroupMonitor group =
                parts.own(
                        new RaftGroupMonitor(
                                core.raft,
                                core.log,
                                core.mbrFile::current,
                                config.node(),
                                controller::state,
                                controller::post,
                                controller::majorityAt));
        core.events.to(group);
        parts.own(
                GrpcServerHost.builder(core.tls)
                        .alarms(core.alarms)
                        .listen(core.address(config.listen().site()))
                        .service(
                                new SiteRpcService(handler, core.incarnation, core.alarms),
                                Set.of(PeerIdentity.NODE))
                        .start());
        controller.start(core.role);
        parts.own(PostRecoveryFailover.begin(config.data(), controller, core.watch));
        core.mbrFile.whenWritten(next ->
                controller.post(new SiteEvent.SitesChanged(core.files.machineConfig(next))));
        group.start(core.backoff);
    }
}
