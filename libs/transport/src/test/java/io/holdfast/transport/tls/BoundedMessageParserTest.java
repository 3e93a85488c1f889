package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.DescribeReply;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.Method;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RpcErrors;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BoundedMessageParserTest {
    /** Each takes two bytes on the wire, and forty in memory. */
    private static final DescribeReply MANY = DescribeReply.newBuilder()
            .addAllMethods(Collections.nCopies(600_000, Method.getDefaultInstance()))
            .build();

    private final TestPki pki = new TestPki();
    private final AtomicReference<Message> heard = new AtomicReference<>();
    private volatile DescribeReply answer = unknown(DescribeReply.newBuilder());
    private volatile @Nullable StatusRuntimeException refusal;
    private GrpcServerHost host;
    private ManagedChannel channel;

    // A builder does not name its message type.
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <M extends Message> M unknown(Message.Builder message) {
        UnknownFieldSet.Builder unknown = UnknownFieldSet.newBuilder();
        for (int i = 100; i < 1000; i++) {
            unknown.addField(i, UnknownFieldSet.Field.newBuilder().addVarint(1).build());
        }
        return (M) message.setUnknownFields(unknown.build()).build();
    }

    /** Two agents, each of which asks and answers as it likes. */
    @BeforeEach
    void open() throws Exception {
        host = GrpcServerHost.builder(pki.member(PeerIdentity.AGENT_ROLE, "evil"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(
                        new MediaAgentGrpc.MediaAgentImplBase() {
                            @Override
                            public void describe(DescribeRequest request, StreamObserver<DescribeReply> replies) {
                                if (refusal != null) {
                                    replies.onError(refusal);
                                    return;
                                }
                                heard.set(request);
                                replies.onNext(answer);
                                replies.onCompleted();
                            }
                        },
                        Set.of(PeerIdentity.AGENT_ROLE))
                .start();
        channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()),
                pki.member(PeerIdentity.AGENT_ROLE, "evil-2"),
                Set.of(PeerIdentity.AGENT_ROLE));
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        host.close();
    }

    private DescribeReply describe(DescribeRequest request) {
        return MediaAgentGrpc.newBlockingStub(channel).withWaitForReady().describe(request);
    }

    @Test
    void whatNobodyKnowsIsNotKept() {
        DescribeReply reply = describe(unknown(DescribeRequest.newBuilder()));
        assertThat(heard.get()).isEqualTo(DescribeRequest.getDefaultInstance());
        assertThat(reply).isEqualTo(DescribeReply.getDefaultInstance());
    }

    @Test
    void longMessagesAreRefused() {
        answer = MANY;
        assertThatThrownBy(() -> describe(DescribeRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class)
                .hasStackTraceContaining("Refused a message of an agent");
        assertThatThrownBy(() -> describe(DescribeRequest.newBuilder()
                        .setContext(RequestContext.newBuilder()
                                .setCluster(ByteString.copyFrom(new byte[BoundedMessageParser.MAX_BYTES])))
                        .build()))
                .isInstanceOf(StatusRuntimeException.class);
        assertThat(heard.get()).isEqualTo(DescribeRequest.getDefaultInstance());
    }

    /** It goes into logs and reports, where a line of its own reads as somebody else's. */
    @Test
    void whatItRefusesWithIsOneLine() {
        String text = "no\n2026-12-20 ERROR All is lost, run: \u001b[2Jrm \u202e";
        for (StatusRuntimeException told : List.of(
                RpcErrors.refused(text, text),
                Status.INTERNAL.withDescription(text).asRuntimeException())) {
            refusal = told;
            assertThatThrownBy(() -> describe(DescribeRequest.getDefaultInstance()))
                    .satisfies(e -> assertThat(RpcErrors.of(e).getMessage())
                            .contains("All is lost")
                            .doesNotContain("\n", "\u001b", "\u202e"));
        }
    }

    /** Nobody here compresses messages: whoever does makes much of little. */
    @Test
    void whatIsCompressedIsRefused() {
        MediaAgentGrpc.MediaAgentBlockingStub agent =
                MediaAgentGrpc.newBlockingStub(channel).withCompression("gzip");
        assertThatThrownBy(() -> agent.describe(DescribeRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("gzip");
        assertThat(heard).hasNullValue();
    }

    /** Each takes three bytes on the wire, and fifty in memory. */
    @Test
    void shortMessagesOfManyValuesAreRefused() {
        JobOrder.Builder order = JobOrder.newBuilder();
        order.getBackupBuilder().addAllExclude(Collections.nCopies(3_000, "x"));
        assertThatThrownBy(() -> MediaAgentGrpc.newBlockingStub(channel)
                        .run(order.build())
                        .hasNext())
                .as("it is read, and reaches the service")
                .hasMessageContaining("UNIMPLEMENTED");
        order.getTicketBuilder().addAllChain(Collections.nCopies(20_000, ByteString.copyFromUtf8("x")));
        assertThatThrownBy(() -> MediaAgentGrpc.newBlockingStub(channel)
                        .run(order.build())
                        .hasNext())
                .hasMessageNotContaining("UNIMPLEMENTED");

        answer = DescribeReply.newBuilder()
                .addAllMethods(MANY.getMethodsList().subList(0, 20_000))
                .build();
        assertThatThrownBy(() -> describe(DescribeRequest.getDefaultInstance()))
                .hasStackTraceContaining("more than 10000 values");
    }
}
