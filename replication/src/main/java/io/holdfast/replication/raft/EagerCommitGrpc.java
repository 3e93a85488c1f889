package io.holdfast.replication.raft;

import io.holdfast.transport.tls.TlsMaterial;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.grpc.client.GrpcClientRpc;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' gRPC transport, modified so that the leader notifies followers of each commit immediately.
 *
 * <p>A follower applies an entry, and can acknowledge it to the other site, when it hears that it is
 * committed. Ratis (3.3.0) tells that with the next entry or heartbeat; the entry may be one that it logs
 * after each commit for nothing else ({@code log-metadata}), which every member has to flush before it
 * hears. That entry is switched off ({@link RaftHost}). Its appenders wake when something was committed,
 * find nothing to append, and send nothing: here they send an empty request, once for each commit.
 *
 * <p>Like any append, the empty request names the preceding entry, even while others are in flight; the stream preserves order, so
 * the follower has that entry by then. If it has not flushed it yet, it ignores the commit, and is notified again after
 * acknowledging. Ratis instantiates this class by name.
 */
public final class EagerCommitGrpc implements RpcType {
    /** The parameter with this member's own {@link TlsMaterial}. */
    static final String IDENTITY_KEY = "holdfast.identity";

    private static final Duration IDLE_THRESHOLD = Duration.ofSeconds(30);
    private static final long IDLE_HEARTBEAT_MILLIS = 4_000;

    @Override
    public String name() {
        return EagerCommitGrpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        TlsMaterial tls = parameters.getNonNull(IDENTITY_KEY, TlsMaterial.class);
        GrpcTlsConfig config = GrpcConfigKeys.TLS.conf(parameters);
        return new GrpcFactory(parameters) {
            @Override
            public GrpcServices newRaftServerRpc(RaftServer server) {
                SslContext serving = GrpcUtil.buildSslContextForServer(config);
                return GrpcServicesImpl.newBuilder()
                        .setServer(FollowerAppendOrder.wrap(server))
                        .setCustomizer(GrpcConfigKeys.Server.servicesCustomizer(parameters))
                        .setAdminSslContext(serving)
                        .setClientSslContext(serving)
                        .setServerSslContextForServer(serving)
                        .setServerSslContextForClient(RaftConnectionLimiter.clientSslContext(config))
                        .build();
            }

            @Override
            public GrpcClientRpc newRaftClientRpc(ClientId id, RaftProperties properties) {
                SslContext dialling = RaftConnectionLimiter.clientSslContext(config);
                return GrpcClientRpc.create(id, properties, dialling, dialling);
            }

            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState state, FollowerInfo follower) {
                return new Appender(server, state, follower, tls);
            }
        };
    }

    /** How far the leader has committed, and the follower flushed. */
    private record Progress(long committed, long flushed) {
        static final Progress NONE = new Progress(-1, -1);

        /** Returns the highest index that the follower can commit. */
        long committable() {
            return Math.min(committed, flushed);
        }
    }

    /** Confined to the appender's thread, except for the constructor and {@link #triggerHeartbeat}. */
    private static final class Appender extends GrpcLogAppender {
        /** The highest commit index sent to the follower. If it is lost, the next heartbeat repeats it. */
        private long sentCommit = -1;

        /** The highest commit index sent after the follower had flushed it. */
        private long sentFlushedCommit = -1;

        /** The progress at the last attempt to build a request. */
        private Progress lastProgress = Progress.NONE;

        /** The last observed end of the log. Its growth and a requested heartbeat both count as activity. */
        private long logEnd = -1;

        private volatile long lastActivityNanos = System.nanoTime();

        private final TlsMaterial tls;
        private final String subject;
        private Optional<Instant> revokedUntil;
        private boolean listenerCaughtUp;

        Appender(RaftServer.Division server, LeaderState state, FollowerInfo follower, TlsMaterial tls) {
            super(server, state, follower);
            this.tls = tls;
            this.subject = tls.identity().role() + "/" + RatisNode.nodeOf(follower.getId());
            this.revokedUntil = tls.revocations().revokedUntil(subject);
        }

        /** Reconnects when the follower was revoked, so that the handshake refuses its old certificate. */
        private void reconnectIfRevoked() {
            Optional<Instant> now = tls.revocations().revokedUntil(subject);
            if (!now.equals(revokedUntil)) {
                revokedUntil = now;
                getServerRpc().getProxies().resetProxy(getFollowerId());
            }
        }

        /**
         * Ratis (3.3.0) treats a listener that this leader has added as still catching up, forever. When a later membership
         * change fails, it stops sending to all such listeners, and an unreachable one makes every change fail. No public API
         * clears that state.
         */
        private void markListenerCaughtUp() {
            if (listenerCaughtUp || getServer().getRaftConf().getPeer(getFollowerId(), RaftPeerRole.LISTENER) == null) {
                return;
            }
            listenerCaughtUp = true;
            try {
                Method catchUp = getFollower().getClass().getDeclaredMethod("catchUp");
                catchUp.setAccessible(true);
                catchUp.invoke(getFollower());
            } catch (ReflectiveOperationException e) {
                throw new LinkageError("Unsupported release of Ratis", e);
            }
        }

        private Progress progress() {
            return new Progress(
                    getRaftLog().getLastCommittedIndex(), getFollower().getMatchIndex());
        }

        private boolean hasUnsentCommit(Progress now) {
            return now.committed() > sentCommit
                    || now.committable()
                            > Math.max(sentFlushedCommit, getFollower().getCommitIndex());
        }

        @Override
        public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
                throws RaftLogIOException {
            reconnectIfRevoked();
            markListenerCaughtUp();
            Progress now = progress();
            lastProgress = now;
            AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
            if (request == null && hasUnsentCommit(now)) {
                TermIndex previous = getPrevious(getFollower().getNextIndex());
                if (previous != null) {
                    request = getLeaderState().newAppendEntriesRequestProto(getFollower(), List.of(), previous, callId);
                }
            }
            if (request != null) {
                sentCommit = Math.max(sentCommit, request.getLeaderCommit());
                sentFlushedCommit = Math.max(sentFlushedCommit, Math.min(request.getLeaderCommit(), now.flushed()));
            }
            return request;
        }

        @Override
        public void triggerHeartbeat() {
            lastActivityNanos = System.nanoTime();
            super.triggerHeartbeat();
        }

        /** A listener starts no elections, so it needs few heartbeats while it answers and the log is idle. */
        @Override
        public long getHeartbeatWaitTimeMs() {
            long usual = super.getHeartbeatWaitTimeMs();
            long end = getRaftLog().getNextIndex();
            if (end != logEnd) {
                logEnd = end;
                lastActivityNanos = System.nanoTime();
            }
            boolean idle = System.nanoTime() - lastActivityNanos > IDLE_THRESHOLD.toNanos()
                    && getFollower().getCommitIndex() == end - 1
                    && getServer().getRaftConf().getPeer(getFollowerId(), RaftPeerRole.LISTENER) != null;
            long answered = getFollower().getLastRpcResponseTime().elapsedTimeMs();
            return idle ? Math.max(usual, IDLE_HEARTBEAT_MILLIS - answered) : usual;
        }

        /** Checks for new commits before sleeping, because the appender is not signalled for those that occur while it is awake. */
        @Override
        public long getWaitTimeMs() {
            Progress now = progress();
            return hasUnsentCommit(now) && !now.equals(lastProgress) ? 0 : super.getWaitTimeMs();
        }
    }
}
