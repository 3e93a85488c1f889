package io.holdfast.node.fuzz;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.holdfast.agent.proto.v1.DialInGrpc;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.server.ServedCluster;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/**
 * What the servers take from their peers: the request of every gRPC method, from somebody who may call it,
 * and the bodies of REST. A server must say what it does not like; an answer without a reason is a finding.
 */
final class RequestTargets {
    private static final long PATIENCE_SECONDS = 30;
    private static final Set<Integer> REASONS = Set.of(503, 504);
    private static final String ID = "01980f2c-0000-7000-8000-000000000001";

    /** This call lasts as long as its agent runs, so its first event is its answer. */
    private static final String STAYS_OPEN = DialInGrpc.getAttachMethod().getFullMethodName();

    /** All fields that any body has. */
    private static final String BODY = """
            {"client":"crit","source":"/data","level":"full","operation":"%1$s","piece":"%1$s",\
            "targetClient":"crit","targetPath":"/restore","include":["a"],"overwrite":"older","dryRun":true,\
            "pieces":["%1$s"],"reason":"why","hold":"%1$s","item":"%1$s","oursVersion":1,\
            "device":"none","force":false,"id":"%1$s","version":1,"domain":"main","category":"",\
            "name":"month","type":"policy","info":{"retention":"P30D"},"optional":{}}\
            """.formatted(ID);

    private static final List<String> WRITES = List.of(
            "POST /backups",
            "POST /restores",
            "POST /expiries",
            "POST /expiries/take-back",
            "POST /holds",
            "POST /holds/release",
            "POST /reconcile/apply",
            "POST /storages/failover",
            "PUT /resources/" + ID);

    private RequestTargets() {}

    /** All of them. */
    static List<Target> all(ServedCluster cluster, HttpClient operator) throws Exception {
        List<Target> targets = new ArrayList<>();
        for (Map.Entry<String, ServedCluster.Call> call : cluster.calls().entrySet()) {
            targets.add(request(cluster, call.getKey(), call.getValue()));
        }
        targets.add(new Target(
                "rest-body",
                List.of(BODY.getBytes(StandardCharsets.UTF_8)),
                Optional.empty(),
                body -> rest(cluster.rest(), operator, body),
                Set.of()));
        return targets;
    }

    private static void rest(Endpoint node, HttpClient operator, byte[] body) throws Exception {
        for (String write : WRITES) {
            String[] words = write.split(" ");
            HttpResponse<String> answer = operator.send(
                    HttpRequest.newBuilder(URI.create("https://" + node + "/api/v1" + words[1]))
                            .timeout(Duration.ofSeconds(PATIENCE_SECONDS))
                            .header("Content-Type", "application/json")
                            .method(words[0], HttpRequest.BodyPublishers.ofByteArray(body))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() >= 500 && !REASONS.contains(answer.statusCode())) {
                throw new AssertionError(write + ": " + answer.statusCode() + " " + answer.body());
            }
        }
    }

    /** The operator's connections. */
    static HttpClient operator(ServedCluster cluster) {
        return TestPki.patient(cluster.pki.of(PeerIdentity.OPERATOR_ROLE, "ada"));
    }

    private record Answer(Status status, Optional<ErrorDetail.Code> reason) {
        boolean refusesRole() {
            return reason.filter(r -> r == ErrorDetail.Code.UNAUTHORIZED || r == ErrorDetail.Code.REHEARSAL)
                            .isPresent()
                    || isNotServed()
                    || isCut();
        }

        /** A port closes the connection of a role that it does not admit, possibly during a call. */
        boolean isCut() {
            return reason.isEmpty()
                    && (status.getCode() == Status.Code.UNAVAILABLE || status.getCause() instanceof IOException);
        }

        boolean isNotServed() {
            return reason.isEmpty() && status.getCode() == Status.Code.UNIMPLEMENTED;
        }
    }

    private static Target request(ServedCluster cluster, String name, ServedCluster.Call call) throws Exception {
        for (String role : List.of("agent", "node", "rehearsal", "operator", "storage")) {
            Optional<TlsMaterial> peer = Optional.of(cluster.pki.of(role, "client"));
            UnaryOperator<Message> context =
                    role.equals(PeerIdentity.REHEARSAL_ROLE) ? cluster::inDrill : cluster::inContext;
            for (Endpoint server : cluster.servers()) {
                Message first = context.apply(call.message());
                if (!send(cluster, server, peer, call, first).refusesRole()) {
                    Message prototype = call.message().getDefaultInstanceForType();
                    return new Target(
                            "request-" + name,
                            List.of(call.message().toByteArray()),
                            Optional.of(prototype),
                            bytes -> {
                                Message request = context.apply(
                                        prototype.getParserForType().parseFrom(bytes));
                                Answer answer = send(cluster, server, peer, call, request);
                                if (!answer.status().isOk() && answer.reason().isEmpty()) {
                                    throw new AssertionError(name + ": " + answer.status());
                                }
                            },
                            Set.of(com.google.protobuf.InvalidProtocolBufferException.class));
                }
            }
        }
        throw new AssertionError("nobody may call " + name);
    }

    private static Answer send(
            ServedCluster cluster,
            Endpoint server,
            Optional<TlsMaterial> peer,
            ServedCluster.Call call,
            Message request)
            throws Exception {
        ClientCall<Object, Object> sent = cluster.channel(server, peer)
                .newCall(call.method(), CallOptions.DEFAULT.withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS));
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        sent.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(Object message) {
                        if (call.method().getFullMethodName().equals(STAYS_OPEN)) {
                            answer.complete(new Answer(Status.OK, Optional.empty()));
                            sent.cancel("answered", null);
                        } else {
                            sent.request(1);
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        byte[] detail = trailers.get(RpcErrors.DETAIL_KEY);
                        try {
                            answer.complete(new Answer(
                                    status,
                                    detail == null
                                            ? Optional.empty()
                                            : Optional.of(ErrorDetail.parseFrom(detail)
                                                    .getCode())));
                        } catch (com.google.protobuf.InvalidProtocolBufferException e) {
                            answer.completeExceptionally(e);
                        }
                    }
                },
                new Metadata());
        sent.request(1);
        sent.sendMessage(request);
        sent.halfClose();
        return answer.get(2 * PATIENCE_SECONDS, TimeUnit.SECONDS);
    }
}
