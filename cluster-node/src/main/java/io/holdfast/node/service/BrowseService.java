package io.holdfast.node.service;

import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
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
import io.holdfast.node.jobs.JobPlanner;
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
final class BrowseService implements BrowseApi {
    private static final Duration COMPARE_DEADLINE = Duration.ofMinutes(4);
    private static final List<String> KINDS =
            List.of("added", "removed", "changed", "metadata", "damaged");
    private static final int MOST_PATH_BYTES = 8 << 10;

    private final Supplier<StateQueries> state;
    private final LeaderRouter router;
    private final NodeRpcClients peers;
    private final PieceService pieces;
    private final OpenDownloads downloads = new OpenDownloads();

    BrowseService(
            Supplier<StateQueries> state,
            LeaderRouter router,
            NodeRpcClients peers,
            PieceService pieces) {
        this.state = state;
        this.router = router;
        this.peers = peers;
        this.pieces = pieces;
    }

    @Override
    public ChangeList changes(Comparison request) {
        return router.read(leader -> leader.changes(request), () -> compare(request));
    }

    private ChangeList compare(Comparison request) {
        StateQueries lookup = state.get();
        CatalogRow newer = pieces.row(lookup, request.piece());
        CatalogRow older = pieces.row(lookup, request.since());
        if (!older.record().client().equals(newer.record().client())) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "These backups are of two clients",
                    "Choose two of one client");
        }
        Client client = lookup.client(newer.record().client().toString());
        String path = request.path().isEmpty() ? newer.record().root() : request.path();
        CompareOrder order =
                CompareOrder.newBuilder()
                        .setContext(peers.context())
                        .setOlder(access(lookup, client, older))
                        .setNewer(access(lookup, client, newer))
                        .setOlderPath(below(older, path))
                        .setNewerPath(below(newer, path))
                        .setSkip(Math.max(0, request.skip()))
                        .setLimit(ChangeList.MOST + 1)
                        .build();
        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        try {
            return page(
                    peers.agent(agent(lookup, client), client.id(), COMPARE_DEADLINE)
                            .compare(order),
                    path);
        } catch (StatusRuntimeException e) {
            throw failure(
                    "The agent of " + client.view().name() + " did not compare the backups", e);
        } finally {
            call.detach(before);
            call.cancel(null);
        }
    }

    private static String below(CatalogRow backup, String path) {
        String root = backup.record().root();
        if (!ClientResource.isIn(path, root)) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "One of these backups has only " + root,
                    "Compare a folder that both have");
        }
        return path.substring(root.length());
    }

    /** Reads one page, and no more replies than a well-behaved agent sends. */
    private static ChangeList page(Iterator<CompareReply> replies, String top) {
        List<PathChange> changes = new ArrayList<>();
        List<ChangeTotal> totals = new ArrayList<>();
        for (int i = 0; i <= ChangeList.MOST + KINDS.size() && replies.hasNext(); i++) {
            CompareReply reply = replies.next();
            String kind = KINDS.contains(reply.getKind()) ? reply.getKind() : "changed";
            long bytes = AgentReportTruncator.count(reply.getBytes());
            if (reply.getCount() != 0) {
                totals.add(
                        new ChangeTotal(kind, AgentReportTruncator.count(reply.getCount()), bytes));
                continue;
            }
            String name =
                    PathEscaper.of(
                            reply.getPath()
                                    .substring(0, Math.min(MOST_PATH_BYTES, reply.getPath().size()))
                                    .toByteArray());
            changes.add(
                    new PathChange(
                            kind,
                            top + (name.isEmpty() || top.endsWith("/") ? "" : "/") + name,
                            reply.getFolder(),
                            bytes));
        }
        totals.sort(Comparator.comparingInt(total -> KINDS.indexOf(total.kind())));
        return new ChangeList(
                changes.subList(0, Math.min(ChangeList.MOST, changes.size())),
                changes.size() > ChangeList.MOST,
                totals);
    }

    @Override
    public Downloadable downloadable(UUID id) {
        UUID client = router.read(leader -> leader.piece(id), () -> pieces.piece(id)).client();
        return new Downloadable(consent(state.get(), client).isPresent());
    }

    private static Optional<SignedStatement> consent(StateQueries lookup, UUID client) {
        return lookup.state()
                .resource(client)
                .flatMap(stored -> DownloadPermit.consentOf(stored.resource()));
    }

    @Override
    public Download startDownload(DownloadRequest request) {
        return router.write(leader -> leader.startDownload(request), () -> begin(request));
    }

    private Download begin(DownloadRequest request) {
        Caller caller = Caller.current().orElseThrow();
        if (!(caller.signed() instanceof SignedRequest signed)) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "A download needs a signed request",
                    "Sign it as docs/api.md describes");
        }
        StateQueries lookup = state.get();
        CatalogRow row = pieces.row(lookup, request.piece());
        Client client = lookup.client(row.record().client().toString());
        String name = client.view().name();
        SignedStatement consent =
                consent(lookup, client.id())
                        .orElseThrow(() ->
                                new ApiException(
                                        ApiException.Kind.REFUSED,
                                        "Downloads are off for " + name,
                                        "An administrator turns them on with: holdfast downloads on "
                                                + name));
        DownloadOrder order =
                DownloadOrder.newBuilder()
                        .setContext(peers.context())
                        .setPiece(access(lookup, client, row))
                        .setConsent(consent)
                        .setPermit(permit(signed, lookup.mbr().cluster()))
                        .setRequest(ByteString.copyFrom(signed.body()))
                        .build();
        OpenDownloads.Transfer transfer = downloads.add(caller.id());
        try {
            DownloadReply head =
                    transfer.begin(
                            () -> peers.agent(agent(lookup, client), client.id()).download(order));
            String file =
                    Iterables.getLast(
                            Splitter.on('/')
                                    .omitEmptyStrings()
                                    .split(
                                            name
                                                    + "/"
                                                    + row.record().root()
                                                    + "/"
                                                    + request.path()));
            return head.getZip()
                    ? new Download(transfer.id, file + ".zip", null)
                    : new Download(transfer.id, file, AgentReportTruncator.count(head.getSize()));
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
                .addAllChain(
                        Splitter.on(',')
                                .splitToStream(headers.getOrDefault(SignedRequest.CERTIFICATES, ""))
                                .map(decoded)
                                .toList())
                .build();
    }

    @Override
    public Block readDownload(BlockRequest request) {
        try {
            return router.read(
                    leader -> leader.readDownload(request),
                    () -> downloads.read(request, Caller.current().orElseThrow()));
        } catch (StatusRuntimeException e) {
            throw failure("The agent broke the download off", e);
        }
    }

    private static Endpoint agent(StateQueries lookup, Client client) {
        JobService.requireNotSuspended(lookup, client);
        return lookup.physical(new Identifier(client.view().address(), "READ", List.of(), ""))
                .endpoint();
    }

    /** Returns the location and ticket with which the agent reads a backup. */
    private FindStore access(StateQueries lookup, Client client, CatalogRow row) {
        Identifier input =
                lookup.physicalToRead(
                        JobPlanner.readOf(Identifier.parse(row.record().location()), row.piece()),
                        row.piece());
        return FindStore.newBuilder()
                .setInput(input.toString())
                .setTicket(
                        peers.ticket(
                                JobPlanner.readTicket(
                                        UUID.randomUUID(),
                                        client,
                                        lookup.key(client).domain(),
                                        row.header()),
                                input.endpoint()))
                .build();
    }

    private static ApiException failure(String what, StatusRuntimeException e) {
        return e.getStatus().getCode() == Status.Code.UNIMPLEMENTED
                ? new ApiException(
                        ApiException.Kind.REFUSED,
                        what + ": it cannot do that",
                        "Upgrade it to 0.3")
                : PieceService.unavailable(what, AgentReportTruncator.refusal(e));
    }
}
