package io.holdfast.node.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.node.RoleTable;
import io.holdfast.replication.proto.site.v1.SiteGrpc;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls every method of every gRPC service that the product has with every role's certificate, and compares
 * with {@code ROLES.md}. A call that is let in is then refused for what it says, which is nothing.
 */
@Tag("slow")
class RolesTest {
    private static final long PATIENCE_SECONDS = 30;

    @TempDir
    Path temp;

    private final Map<String, Optional<TlsMaterial>> certificates = new HashMap<>();

    private enum Outcome {
        LET_IN,
        REFUSED,
        /** The handshake was refused, or the connection cut. */
        CUT,
        NOT_SERVED
    }

    @Test
    void everyMethodIsForWhomTheTableSays() throws Exception {
        RoleTable table = new RoleTable();
        try (ServedCluster cluster = new ServedCluster(temp)) {
            for (Map.Entry<String, ServedCluster.Call> row : rows(cluster).entrySet()) {
                table.found(row.getKey(), cells(cluster, row.getValue()));
            }
            table.found("Raft", raft(cluster));
            certificates.put(
                    "lesser",
                    Optional.of(cluster.pki.operator("lesser", "backup-operator,dr-operator,security-officer")));
            for (ServedCluster.Call request : rows(cluster).values()) {
                for (Endpoint server : cluster.servers()) {
                    assertThat(call(cluster, server, "lesser", request))
                            .as(
                                    "%s for who is no administrator",
                                    request.method().getFullMethodName())
                            .isNotEqualTo(Outcome.LET_IN);
                }
            }
        }
        table.assertPublished(call -> !call.contains(" /"));
    }

    /** The calls; one that has several meanings, several times. */
    private static Map<String, ServedCluster.Call> rows(ServedCluster cluster) throws Exception {
        Map<String, ServedCluster.Call> rows = new TreeMap<>(cluster.calls());
        ServedCluster.Call open = Objects.requireNonNull(rows.remove("Storage.OpenSession"));
        for (Purpose purpose : List.of(Purpose.BACKUP, Purpose.RESTORE, Purpose.REPLICATE)) {
            rows.put("Storage.OpenSession " + purpose, ServedCluster.Call.of(open.method(), session(cluster, purpose)));
        }
        return rows;
    }

    private static OpenSessionRequest session(ServedCluster cluster, Purpose purpose) {
        return OpenSessionRequest.newBuilder()
                .setContext(cluster.context)
                .setPurpose(purpose)
                .setJob(WireCodec.bytes(new UUID(1, 1)))
                .setIdentifier("%s:%d?%s:IP:%s,dedupe?/mtree/backup/x"
                        .formatted(
                                ServedCluster.HOST,
                                ServedCluster.STORAGE,
                                purpose == Purpose.BACKUP ? "WRITE" : "READ",
                                ServedCluster.DEVICE))
                .build();
    }

    private List<String> cells(ServedCluster cluster, ServedCluster.Call request) throws Exception {
        List<String> cells = new ArrayList<>();
        for (String column : RoleTable.COLUMNS) {
            Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
            ServedCluster.Call own = withTicket(cluster, column, request);
            for (Endpoint server : cluster.servers()) {
                long before = cluster.alarmsOfClients();
                Outcome outcome = call(cluster, server, column, own);
                if (outcome == Outcome.CUT && List.of("agent", "stand-in").contains(column)) {
                    // Every five seconds, at a port that is not for agents.
                    outcome = call(cluster, server, column, own);
                }
                outcomes.add(outcome == Outcome.CUT ? Outcome.REFUSED : outcome);
                if (column.equals(PeerIdentity.AGENT_ROLE)
                        && !server.equals(ServedCluster.AGENT)
                        && outcome != Outcome.CUT) {
                    assertThat(cluster.alarmsOfClients() > before)
                            .as("an alarm for %s", request.method().getFullMethodName())
                            .isEqualTo(outcome == Outcome.REFUSED);
                }
            }
            outcomes.remove(Outcome.NOT_SERVED);
            assertThat(outcomes)
                    .as(
                            "%s is served, and everywhere the same to %s",
                            request.method().getFullMethodName(), column)
                    .hasSize(1);
            cells.add(outcomes.contains(Outcome.LET_IN) ? RoleTable.YES : RoleTable.NO);
        }
        return cells;
    }

    /** A session with the ticket that a node would give to whoever asks for it. */
    private static ServedCluster.Call withTicket(ServedCluster cluster, String column, ServedCluster.Call request) {
        if (!(request.message() instanceof OpenSessionRequest open) || open.getPurpose() == Purpose.REPLICATE) {
            return request;
        }
        String who = RoleTable.certificate(cluster.pki, column)
                .map(tls -> tls.identity().id())
                .orElse("nobody");
        TicketBody body = TicketBody.newBuilder()
                .setCluster(cluster.context.getCluster())
                .setEpoch(cluster.context.getEpoch())
                .setStorage("l1")
                .setEndMicros(JobTickets.expiryMicros(InstantSource.system()))
                .setJob(open.getJob())
                .setClient(WireCodec.bytes(new UUID(1, 2)))
                .setAgent(who)
                .setPurpose(open.getPurpose())
                .setDomain(WireCodec.bytes(new UUID(1, 3)))
                .setPiece(WireCodec.bytes(new UUID(1, 4)))
                .setMaxBytes(1)
                .build();
        return ServedCluster.Call.of(
                request.method(),
                open.toBuilder()
                        .setTicket(JobTickets.sign(body, cluster.pki.of(PeerIdentity.NODE_ROLE, "l1")))
                        .build());
    }

    /** Raft's own calls are not ours: who may connect may call them. */
    private List<String> raft(ServedCluster cluster) throws Exception {
        ServedCluster.Call any = ServedCluster.Call.of(
                SiteGrpc.getDescribeMethod(),
                io.holdfast.replication.proto.site.v1.DescribeRequest.getDefaultInstance());
        List<String> cells = new ArrayList<>();
        for (String column : RoleTable.COLUMNS) {
            cells.add(call(cluster, cluster.raft(), column, any) == Outcome.NOT_SERVED ? RoleTable.YES : RoleTable.NO);
        }
        return cells;
    }

    private Outcome call(ServedCluster cluster, Endpoint to, String column, ServedCluster.Call request)
            throws Exception {
        ClientCall<Object, Object> call = cluster.channel(
                        to, certificates.computeIfAbsent(column, c -> RoleTable.certificate(cluster.pki, c)))
                .newCall(request.method(), CallOptions.DEFAULT.withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS));
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(Object message) {
                        outcome.complete(Outcome.LET_IN);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        try {
                            outcome.complete(outcome(status, trailers));
                        } catch (InvalidProtocolBufferException | AssertionError e) {
                            outcome.completeExceptionally(e);
                        }
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(
                column.equals(PeerIdentity.REHEARSAL_ROLE) ? cluster.inDrill(request.message()) : request.message());
        call.halfClose();
        Outcome found = outcome.get(2 * PATIENCE_SECONDS, TimeUnit.SECONDS);
        call.cancel("seen enough", null);
        return found;
    }

    private static Outcome outcome(Status status, Metadata trailers) throws InvalidProtocolBufferException {
        byte[] detail = trailers.get(RpcErrors.DETAIL_KEY);
        if (detail != null) {
            return switch (ErrorDetail.parseFrom(detail).getCode()) {
                case UNAUTHORIZED, REHEARSAL -> Outcome.REFUSED;
                default -> Outcome.LET_IN;
            };
        }
        return switch (status.getCode()) {
            case OK -> Outcome.LET_IN;
            // A handler that does not like it. Only a status that the client made has a cause.
            case UNKNOWN -> status.getCause() instanceof IOException ? Outcome.CUT : Outcome.LET_IN;
            case UNIMPLEMENTED -> Outcome.NOT_SERVED;
            case UNAVAILABLE -> Outcome.CUT;
            default -> throw new AssertionError(status);
        };
    }
}
