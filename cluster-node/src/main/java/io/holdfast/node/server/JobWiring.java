package io.holdfast.node.server;

import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.AgentCertIssuer;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.JobScheduler;
import io.holdfast.node.methods.MethodPushService;
import io.holdfast.node.service.AgentCredentialUpdater;
import io.holdfast.node.service.DialInListener;
import io.holdfast.node.service.NodeApiService;
import io.holdfast.node.service.WalShipping;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.Timing;
import io.holdfast.node.stores.CatalogReplicator;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Supplier;

/** Wires the parts that schedule and run jobs, and that replicate their records. */
final class JobWiring {
    final JobProgressTracker journal;
    final MethodPushService methods;
    final Optional<AgentCertIssuer> issuer;
    final JobRunner runner;
    final DrProtectionRecorder marker;
    final CatalogReplicator catalogs;
    final DialInListener roaming;
    final JobScheduler scheduler;
    final WalShipping wal;

    /** {@link ServiceWiring} owns {@link #methods} and {@link #roaming}, which close before the site state machine. */
    JobWiring(NodeParts parts, CoreWiring core, StorageWiring storage, Supplier<NodeApiService> api)
            throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore log = core.log;
        InstantSource clock = core.clock;
        journal = new JobProgressTracker(config.data().resolve("job-logs"), clock);
        var methodPeers =
                new NodeMethodPeers(config, core.mbrFile, core.watch, core.authority, core.nodes);
        methods =
                new MethodPushService(
                        config, core.mbrFile.current(), log::state, core.peers, methodPeers, clock);
        roaming = new DialInListener(config, core.tls, log::state, core.alarms);
        issuer = core.files.agentIssuer(clock);
        var credentials =
                new AgentCredentialUpdater(
                        config, core.tls, issuer, core.revocations, log::state, clock);
        JobRunner.Preparation preparation =
                (job, lines) -> {
                    roaming.requireAdmitted(job);
                    credentials.renewIfRefused(job, core.peers);
                    methods.prepare(job, lines);
                };
        runner =
                parts.own(
                        new JobRunner(
                                log,
                                core.peers,
                                journal,
                                core.alarms,
                                core.authority::mayCommand,
                                preparation,
                                core.timing.of(Timing.Wait.AGENT_LOST)));
        marker =
                new DrProtectionRecorder(
                        log, core.peers, () -> storage.shipping.isProtectionHurt(core.watch));
        catalogs = new CatalogReplicator(log::state, core.peers, core.timing);
        scheduler =
                new JobScheduler(
                        log::state,
                        clock,
                        backup -> api.get().startScheduled(backup),
                        rehearsal -> api.get().rehearse(rehearsal),
                        runner::isAtWork,
                        runner::isReading,
                        roaming::isConnected,
                        catalogs::silent,
                        runner::capacityOf);
        wal = new WalShipping(log, core.peers, runner, journal, core.authority::serves, clock);
    }
}
