package io.holdfast.node.methods;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The steps of the push protocol that methods and hooks share, with one agent. Blocks; not thread-safe. */
final class PushConnection {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);

    /** Long, because the agent unpacks up to 1 GB when it receives the last part. */
    private static final Duration INSTALL_TIMEOUT = Duration.ofMinutes(2);

    /** The two calls of the protocol, to one agent. Both throw {@link StatusRuntimeException}. */
    interface Agent {
        QueryReply query(QueryRequest.Builder request);

        PushReply push(PushRequest.Builder request);

        static Agent at(NodeRpcClients rpcClients, Endpoint address, UUID client) {
            return new Agent() {
                @Override
                public QueryReply query(QueryRequest.Builder request) {
                    return rpcClients
                            .agent(address, client, QUERY_TIMEOUT)
                            .query(request.setContext(rpcClients.context()).build());
                }

                @Override
                public PushReply push(PushRequest.Builder request) {
                    return rpcClients
                            .agent(address, client, INSTALL_TIMEOUT)
                            .push(request.setContext(rpcClients.context()).build());
                }
            };
        }
    }

    private final Agent agent;
    private final MethodPackageMirror mirror;
    private final List<String> statementRejections = new ArrayList<>();

    PushConnection(Agent agent, MethodPackageMirror mirror) {
        this.agent = agent;
        this.mirror = mirror;
    }

    /** Whether the same call may succeed later, without anybody's help. */
    static boolean isTransient(RemoteException error) {
        return !(error instanceof RemoteException.Refused no) || no.code() == ErrorDetail.Code.CORRUPT;
    }

    /** Queries the agent, and sends the statements if its digest differs. They may make it remove a package or a hook. */
    QueryReply query(QueryRequest request, MethodStatements statements) {
        QueryReply reply = agent.query(request.toBuilder());
        List<SignedAdminStatement> readable = reply.getTakesHooks() ? statements.all() : statements.aboutMethods();
        if (!reply.getPlatform().isEmpty()
                && !reply.getStatementsDigest().equals(SignedAdminStatement.digest(readable))) {
            for (List<SignedAdminStatement> some : Lists.partition(readable, SignedAdminStatement.MAX_PER_REQUEST)) {
                reply = agent.query(
                        request.toBuilder().addAllStatements(Lists.transform(some, SignedAdminStatement::wire)));
                reply.getRefusedList().stream()
                        .limit(some.size())
                        .map(AgentReportTruncator::truncateLine)
                        .forEach(statementRejections::add);
            }
        }
        return reply;
    }

    /** Returns why the agent rejected an administrator's statement about one of these subjects. */
    Optional<String> statementRejection(List<String> subjects) {
        return statementRejections.stream()
                .filter(why ->
                        subjects.stream().map(SignedAdminStatement::subjectTag).anyMatch(why::contains))
                .findFirst()
                .map(AgentReportTruncator::quoted);
    }

    /**
     * Sends a file about once, whatever the agent replies.
     *
     * @param subject names the method or the hook
     * @param beforePart ends the push by throwing
     */
    PushReply send(PushRequest subject, PackageFileStore.Content content, Path file, Runnable beforePart)
            throws IOException {
        PushReply reply = PushReply.getDefaultInstance();
        long parts = Math.ceilDiv(content.bytes(), PackageFileStore.PART_BYTES);
        try {
            for (long left = parts + 2; left > 0 && !reply.getAcknowledged(); left--) {
                beforePart.run();
                long offset = Math.clamp(reply.getReceived(), 0, content.bytes());
                reply = agent.push(subject.toBuilder()
                        .setSha256(content.sha256())
                        .setOffset(offset)
                        .setArchive(ByteString.copyFrom(PackageFileStore.readPart(file, offset))));
            }
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.DATA_LOSS) {
                mirror.verify(content.sha256());
            }
            throw e;
        }
        return reply;
    }
}
