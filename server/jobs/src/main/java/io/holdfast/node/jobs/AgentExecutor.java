package io.holdfast.node.jobs;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.DescribeReply;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends a job's order to its agent, and follows the agent's events. Blocks; thread-safe. */
record AgentExecutor(RaftClusterStateStore stateStore, NodeRpcClients rpcClients, JobProgressTracker progressTracker)
        implements JobExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(AgentExecutor.class);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    @Override
    public Attempt attempt(JobRecord job, JobFollower follower) throws RemoteException, InterruptedException {
        StateQueries queries = stateStore.queries();
        JobOrder order = JobOrderFactory.create(rpcClients, queries, job);
        Endpoint endpoint = JobPlanner.agentOf(queries, job);
        progressTracker.attach(job.id(), order.getInput(), order.getOutput());
        boolean responded = false;
        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        follower.call = call;
        try {
            follower.timeouts.recordContact(System.nanoTime());
            Iterator<JobEvent> events = rpcClients.agent(endpoint, job.client()).run(order);
            JobEventRateLimiter rateLimiter = new JobEventRateLimiter();
            while (events.hasNext()) {
                JobEvent event = events.next();
                rateLimiter.throttle(event);
                responded = true;
                follower.timeouts.recordContact(System.nanoTime());
                switch (event.getEventCase()) {
                    case PROGRESS -> {
                        Progress progress = event.getProgress();
                        follower.reading = progress.getFiles() > 0 || progress.getBytesRead() > 0;
                        progressTracker.recordProgress(job.id(), AgentReportTruncator.truncate(progress));
                    }
                    case LOG -> progressTracker.appendLog(job.id(), AgentReportTruncator.truncate(event.getLog()));
                    case OUTCOME -> {
                        Outcome outcome = AgentReportTruncator.truncate(event.getOutcome());
                        progressTracker.recordProgress(job.id(), outcome.getTotals());
                        return new Attempt.Ended(outcome);
                    }
                    case EVENT_NOT_SET -> LOG.debug("Job {}: {} sent an unknown event", job.id(), endpoint);
                }
            }
            throw new RemoteException.Unknown(
                    "Agent %s ended the stream of job %s without outcome".formatted(endpoint, job.id()), null);
        } catch (StatusRuntimeException e) {
            RemoteException remote = AgentReportTruncator.wrapError(e);
            if (remote instanceof RemoteException.Refused refused && refused.isStaleEpoch()) {
                return new Attempt.HigherEpoch(refused);
            }
            if (responded && !(remote instanceof RemoteException.Refused)) {
                return new Attempt.Disconnected();
            }
            throw remote;
        } finally {
            follower.timeouts.recordDisconnect();
            follower.call = null;
            call.detach(before);
            call.cancel(null);
        }
    }

    void sendStopRequest(JobRecord job, CancelRequest.Reason reason) throws RemoteException {
        Endpoint agent = JobPlanner.agentOf(stateStore.queries(), job);
        CancelRequest.Builder request = CancelRequest.newBuilder().setContext(rpcClients.context());
        request.setJob(WireCodec.bytes(job.id())).setReason(reason);
        try {
            rpcClients.agent(agent, job.client(), CALL_TIMEOUT).cancel(request.build());
        } catch (StatusRuntimeException e) {
            throw AgentReportTruncator.wrapError(e);
        }
    }

    /** Throws if the agent is unreachable. A refusal is an answer, and is reported when the job order is sent. */
    Optional<DescribeReply> describe(JobRecord job) throws RemoteException {
        Endpoint agent = JobPlanner.agentOf(stateStore.queries(), job);
        try {
            return Optional.of(rpcClients
                    .agent(agent, job.client(), CALL_TIMEOUT)
                    .describe(DescribeRequest.newBuilder()
                            .setContext(rpcClients.context())
                            .build()));
        } catch (StatusRuntimeException e) {
            RemoteException remote = AgentReportTruncator.wrapError(e);
            if (!(remote instanceof RemoteException.Refused)) {
                throw remote;
            }
            return Optional.empty();
        }
    }
}
