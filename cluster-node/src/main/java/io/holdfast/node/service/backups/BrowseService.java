package io.holdfast.node.service.backups;

import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.orders.DownloadPermit;
import io.holdfast.agent.proto.v1.CompareOrder;
import io.holdfast.agent.proto.v1.CompareReply;
import io.holdfast.agent.proto.v1.DownloadOrder;
import io.holdfast.agent.proto.v1.DownloadReply;
import io.holdfast.agent.proto.v1.FindStore;
import io.holdfast.agent.proto.v1.SignedStatement;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.common.PathEscaper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.Caller;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.JobOrderFactory;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/** Has a client's agent compare its backups, or decrypt a part of one for a download. Thread-safe; blocks. */
public final class BrowseService implements BrowseApi {
    private static final Duration COMPARE_DEADLINE = Duration.ofMinutes(4);
    private static final List<String> CHANGE_KINDS = List.of("added", "removed", "changed", "metadata", "damaged");
    private static final int MAX_PATH_BYTES = 8 << 10;

    private final Supplier<StateQueries> state;
    private final LeaderRouter router;
    private final NodeRpcClients rpcClients;
    private final PieceService pieces;
    private final OpenDownloads downloads = new OpenDownloads();

    public BrowseService(
            Supplier<StateQueries> state, LeaderRouter router, NodeRpcClients rpcClients, PieceService pieces) {
        this.state = state;
        this.router = router;
        this.rpcClients = rpcClients;
        this.pieces = pieces;
    }

    @Override
    public ChangeList changes(Comparison request) {
        StateQueries queries = state.get();
        CatalogRow newer = pieces.catalogRow(queries, request.piece());
        CatalogRow older = pieces.catalogRow(queries, request.since());
        if (!older.record().client().equals(newer.record().client())) {
            throw ApiException.usage("These backups are of two clients", "Choose two of one client");
        }
        Client client = queries.client(newer.record().client().toString());
        String path = request.path().isEmpty() ? newer.record().root() : request.path();
        CompareOrder order = CompareOrder.newBuilder()
                .setContext(rpcClients.context())
                .setOlder(readAccess(queries, client, older))
                .setNewer(readAccess(queries, client, newer))
                .setOlderPath(relativePath(older, path))
                .setNewerPath(relativePath(newer, path))
                .setSkip(Math.max(0, request.skip()))
                .setLimit(ChangeList.MOST + 1)
                .build();
        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        try {
            return readPage(
                    rpcClients
                            .agent(agentEndpoint(queries, client), client.id(), COMPARE_DEADLINE)
                            .compare(order),
                    path);
        } catch (StatusRuntimeException e) {
            throw failure("The agent of " + client.name() + " did not compare the backups", e);
        } finally {
            call.detach(before);
            call.cancel(null);
        }
    }

    private static String relativePath(CatalogRow backup, String path) {
        String root = backup.record().root();
        if (!ClientResource.isIn(path, root)) {
            throw ApiException.usage("One of these backups has only " + root, "Compare a folder that both have");
        }
        return path.substring(root.length());
    }

    /** Reads one page, and no more replies than a well-behaved agent sends. */
    private static ChangeList readPage(Iterator<CompareReply> replies, String basePath) {
        List<PathChange> changes = new ArrayList<>();
        List<ChangeTotal> totals = new ArrayList<>();
        for (int i = 0; i <= ChangeList.MOST + CHANGE_KINDS.size() && replies.hasNext(); i++) {
            CompareReply reply = replies.next();
            String kind = CHANGE_KINDS.contains(reply.getKind()) ? reply.getKind() : "changed";
            long bytes = AgentReportTruncator.clampCount(reply.getBytes());
            if (reply.getCount() != 0) {
                totals.add(new ChangeTotal(kind, AgentReportTruncator.clampCount(reply.getCount()), bytes));
                continue;
            }
            String name = PathEscaper.of(reply.getPath()
                    .substring(0, Math.min(MAX_PATH_BYTES, reply.getPath().size()))
                    .toByteArray());
            changes.add(new PathChange(
                    kind,
                    basePath + (name.isEmpty() || basePath.endsWith("/") ? "" : "/") + name,
                    reply.getFolder(),
                    bytes));
        }
        totals.sort(Comparator.comparingInt(total -> CHANGE_KINDS.indexOf(total.kind())));
        return new ChangeList(
                changes.subList(0, Math.min(ChangeList.MOST, changes.size())),
                changes.size() > ChangeList.MOST,
                totals);
    }

    @Override
    public Downloadable downloadable(UUID id) {
        UUID client =
                router.read(leader -> leader.piece(id), () -> pieces.piece(id)).client();
        return new Downloadable(consent(state.get(), client).isPresent());
    }

    private static Optional<SignedStatement> consent(StateQueries queries, UUID client) {
        return queries.state().resource(client).flatMap(stored -> DownloadPermit.consentOf(stored.resource()));
    }

    @Override
    public Download startDownload(DownloadRequest request) {
        Caller caller = Caller.current().orElseThrow();
        if (!(caller.signed() instanceof SignedRequest signed)) {
            throw ApiException.usage("A download needs a signed request", "Sign it as docs/automation.md describes");
        }
        StateQueries queries = state.get();
        CatalogRow row = pieces.catalogRow(queries, request.piece());
        Client client = queries.client(row.record().client().toString());
        String name = client.name();
        SignedStatement consent = consent(queries, client.id())
                .orElseThrow(() -> ApiException.refused(
                        "Downloads are off for " + name,
                        "An administrator turns them on with: holdfast downloads on " + name));
        DownloadOrder order = DownloadOrder.newBuilder()
                .setContext(rpcClients.context())
                .setPiece(readAccess(queries, client, row))
                .setConsent(consent)
                .setPermit(permit(signed, queries.mbr().cluster()))
                .setRequest(ByteString.copyFrom(signed.body()))
                .build();
        OpenDownloads.Transfer transfer = downloads.add(caller.id());
        try {
            DownloadReply head = transfer.begin(() -> rpcClients
                    .agent(agentEndpoint(queries, client), client.id())
                    .download(order));
            String file = Iterables.getLast(Splitter.on('/')
                    .omitEmptyStrings()
                    .split(name + "/" + row.record().root() + "/" + request.path()));
            return head.getZip()
                    ? new Download(transfer.id, file + ".zip", null)
                    : new Download(transfer.id, file, AgentReportTruncator.clampCount(head.getSize()));
        } catch (StatusRuntimeException e) {
            throw failure("The agent of " + name + " did not begin the download", e);
        }
    }

    private static SignedStatement permit(SignedRequest signed, UUID cluster) {
        Map<String, String> headers = signed.headers();
        Function<String, ByteString> decoded =
                text -> ByteString.copyFrom(Base64.getDecoder().decode(text));
        return SignedStatement.newBuilder()
                .setBody(ByteString.copyFromUtf8(signed.text(cluster)))
                .setSignature(decoded.apply(headers.getOrDefault(SignedRequest.SIGNATURE, "")))
                .addAllChain(Splitter.on(',')
                        .splitToStream(headers.getOrDefault(SignedRequest.CERTIFICATES, ""))
                        .map(decoded)
                        .toList())
                .build();
    }

    @Override
    public Block readDownload(BlockRequest request) {
        try {
            return downloads.read(request, Caller.current().orElseThrow());
        } catch (StatusRuntimeException e) {
            throw failure("The agent broke the download off", e);
        }
    }

    private static Endpoint agentEndpoint(StateQueries queries, Client client) {
        JobService.requireNotSuspended(queries, client);
        return queries.agentOf(client);
    }

    /** Returns the location and ticket with which the agent reads a backup. */
    private FindStore readAccess(StateQueries queries, Client client, CatalogRow row) {
        Identifier input = JobPlanner.physicalInput(queries, row);
        UUID domain = queries.domainKey(client).domain();
        var ticket = JobOrderFactory.readTicket(UUID.randomUUID(), client, domain, row.header());
        return FindStore.newBuilder()
                .setInput(input.toString())
                .setTicket(rpcClients.signTicket(ticket, input.endpoint()))
                .build();
    }

    private static ApiException failure(String what, StatusRuntimeException e) {
        return PieceService.toApiException(what, AgentReportTruncator.wrapError(e));
    }
}
