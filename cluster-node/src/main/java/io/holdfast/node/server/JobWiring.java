package io.holdfast.node.server;

import io.holdfast.node.api.NodeApi;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.continuous.ContinuousJobs;
import io.holdfast.node.init.AgentCertIssuer;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.GuestDiscovery;
import io.holdfast.node.jobs.JobProgressTracker;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.methods.MethodPushService;
import io.holdfast.node.roaming.DialInListener;
import io.holdfast.node.schedule.JobScheduler;
import io.holdfast.node.service.backups.JobApiService;
import io.holdfast.node.service.enrolment.AgentCredentialUpdater;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.Timing;
import io.holdfast.node.stores.CatalogReplicator;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Supplier;

/** Wires the parts that schedule and run jobs, and that replicate their records. */
final class JobWiring {
    final JobProgressTracker progressTracker;
    final MethodPushService methodPush;
    final Optional<AgentCertIssuer> issuer;
    final JobRunner runner;
    final DrProtectionRecorder protectionRecorder;
    final CatalogReplicator catalogReplicator;
    final DialInListener dialInListener;
    final JobScheduler scheduler;
    final ContinuousJobs continuous;

    /** {@link ServiceWiring} owns {@link #methodPush} and {@link #dialInListener}, which close before the site state machine. */
    JobWiring(
            NodeParts parts,
            CoreWiring core,
            StorageWiring storage,
            Supplier<JobApiService> jobApi,
            Supplier<NodeApi> api)
            throws IOException {
        NodeConfig config = core.config;
        RaftClusterStateStore stateStore = core.stateStore;
        InstantSource clock = core.clock;
        progressTracker = new JobProgressTracker(config.data().resolve("job-logs"), clock);
        var methodPeers = new NodeMethodPeers(config, core.mbrFile, core.peerMonitor, core.authority, core.restClients);
        methodPush = new MethodPushService(
                config, core.mbrFile.current(), stateStore::state, core.rpcClients, methodPeers, clock);
        dialInListener = new DialInListener(config, core.tls, stateStore::state, core.alarms);
        issuer = core.files.agentIssuer(clock);
        var credentials =
                new AgentCredentialUpdater(config, core.tls, issuer, core.revocations, stateStore::state, clock);
        JobRunner.Preparation preparation = (job, lines) -> {
            // Until then, the storage of a node that has just started refuses every agent.
            core.revocations.awaitCurrent(Duration.ofSeconds(5));
            dialInListener.requireAgentNotRefused(job);
            credentials.renewIfRefused(job, core.rpcClients);
            methodPush.prepare(job, lines);
            new GuestDiscovery(stateStore, core.rpcClients).prepare(job, lines);
        };
        runner = parts.own(new JobRunner(
                stateStore,
                core.rpcClients,
                progressTracker,
                core.alarms,
                core.authority::mayCommand,
                preparation,
                core.timing.durationOf(Timing.Wait.AGENT_LOST)));
        protectionRecorder = new DrProtectionRecorder(
                stateStore, core.rpcClients, () -> storage.shipping.isReplicaDamaged(core.peerMonitor));
        catalogReplicator = new CatalogReplicator(stateStore::state, core.rpcClients, core.timing);
        scheduler = new JobScheduler(
                stateStore::state,
                clock,
                backup -> jobApi.get().startScheduled(backup),
                rehearsal -> api.get().rehearse(rehearsal),
                runner::isAgentActive,
                runner::isReading,
                dialInListener::isConnected,
                catalogReplicator::unreachableCatalogs,
                runner::capacityOf);
        continuous = new ContinuousJobs(
                stateStore, core.rpcClients, runner, progressTracker, core.authority::serves, config.site(), clock);
    }
}
