package io.holdfast.node.service.backups;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.orders.OwnerPermitCrypto;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.LendOrder;
import io.holdfast.agent.proto.v1.ListOrder;
import io.holdfast.agent.proto.v1.Permit;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.SealedPiece;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.DeviceSettingsExecutor;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.JobOrderFactory;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.service.status.CopyMonitor;
import io.holdfast.node.service.status.StatusService;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.node.view.BackupCopies;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.TagRule;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Serves queries about data pieces from the active site's catalogs, storage services and agents. Thread-safe; blocks. */
public final class PieceService implements PieceApi, CatalogApi {
    private static final Duration LIST_DEADLINE = Duration.ofMinutes(2);

    private static final Duration LEND_DEADLINE = Duration.ofSeconds(5);

    /** Grants are stored in the cluster state. A legitimate one is a quarter of this size. */
    private static final int MAX_GRANT_BYTES = 8 << 10;

    private final Supplier<StateQueries> clusterState;
    private final NodeRpcClients rpcClients;
    private final DrProtectionRecorder protectionRecorder;
    private final StatusService status;
    private final CopyMonitor copyMonitor;
    private final FrameFetcher frameFetcher;

    /** A command asks for frames a hundred times a second, and the catalog's answer would cost as much as they do. */
    private final Cache<UUID, CatalogRow> rowsBeingRead = CacheBuilder.newBuilder()
            .maximumSize(16)
            .expireAfterWrite(Duration.ofSeconds(2))
            .build();

    /** @param clusterState throws until this node has the state */
    public PieceService(
            Supplier<StateQueries> clusterState,
            NodeRpcClients rpcClients,
            DrProtectionRecorder protectionRecorder,
            StatusService status,
            CopyMonitor copyMonitor) {
        this.copyMonitor = copyMonitor;
        this.clusterState = clusterState;
        this.rpcClients = rpcClients;
        this.protectionRecorder = protectionRecorder;
        this.status = status;
        this.frameFetcher = new FrameFetcher(rpcClients::storage);
    }

    /** Returns the matching backups, newest first. */
    @Override
    public List<PieceView> pieces(Requests.PieceFilter filter) {
        if (filter.partial()) {
            return listPieces(filter).pieces();
        }
        StateQueries queries = clusterState.get();
        return views(queries, catalogs(queries).newestFromAll(toCatalogFilter(queries, filter), limit(filter)));
    }

    /** Like {@link #pieces}, but names unreachable catalogs and includes what is known of their rows. */
    @Override
    public PieceList listPieces(Requests.PieceFilter filter) {
        StateQueries queries = clusterState.get();
        MergedCatalogReader.Rows known =
                catalogs(queries).newestAvailable(toCatalogFilter(queries, filter), limit(filter));
        return new PieceList(views(queries, known.rows()), known.unreachable());
    }

    private MergedCatalogReader catalogs(StateQueries queries) {
        return new MergedCatalogReader(rpcClients, queries, status.siteToRead(queries));
    }

    private static CatalogFilter toCatalogFilter(StateQueries queries, Requests.PieceFilter filter) {
        String client = filter.client();
        CatalogFilter whose = client == null
                ? CatalogFilter.all()
                : CatalogFilter.all().withClient(queries.client(client).id());
        Long until = filter.until();
        return until == null || until == Long.MAX_VALUE ? whose : whose.between(Long.MIN_VALUE, until + 1);
    }

    private static int limit(Requests.PieceFilter filter) {
        return Math.clamp(filter.limit(), 1, Requests.PieceFilter.MOST);
    }

    private List<PieceView> views(StateQueries queries, List<CatalogRow> rows) {
        BackupCopies copies = copyMonitor.copies(queries);
        return rows.stream().map(row -> view(queries, row, copies)).toList();
    }

    /** A client's backups, newest first. */
    Stream<CatalogRow> history(StateQueries queries, UUID client) {
        return catalogs(queries).history(client);
    }

    /** Whether unexpired backups still depend on the client or catalog. */
    public boolean isNeededByBackups(Resource resource) {
        return resource.type() == Resource.Type.CATALOG
                ? catalogs(clusterState.get()).isNeeded(CatalogResource.of(resource))
                : pieces(new Requests.PieceFilter(resource.id().toString(), 1000)).stream()
                        .anyMatch(p -> !p.state().equals("EXPIRED"));
    }

    private PieceView view(StateQueries queries, CatalogRow row, BackupCopies copies) {
        ClusterState state = queries.state();
        Optional<UUID> job = StateQueries.jobIdOf(row.record());
        boolean isProtected =
                job.filter(id -> protectionRecorder.isShownProtected(state, id)).isPresent();
        PieceView view =
                ApiViewFactory.piece(queries, row, job.flatMap(state::job).orElse(null), isProtected);
        return copies.of(row.record(), view.facts(), isProtected).addTo(view);
    }

    @Override
    public PieceView piece(UUID id) {
        StateQueries queries = clusterState.get();
        return view(queries, catalogRow(queries, id), copyMonitor.copies(queries));
    }

    @Override
    public FrameList frames(FrameRequest request) {
        List<ChunkId> ids = FrameFetcher.parseIds(request.ids());
        StateQueries queries = clusterState.get();
        CatalogRow row = rowsBeingRead.getIfPresent(request.piece());
        if (row == null) {
            row = catalogRow(queries, request.piece());
            rowsBeingRead.put(request.piece(), row);
        }
        Endpoint storage = JobPlanner.physicalInput(queries, row).endpoint();
        try {
            return frameFetcher.fetch(storage, row.header(), ids);
        } catch (RemoteException e) {
            throw toApiException("Storage " + storage + JobPlanner.singleSiteHint(queries, request.piece()), e);
        }
    }

    /** Returns a backup's sealed header and, for a device backup, its sealed contents. */
    @Override
    public SealedPiece sealedPiece(UUID id) {
        StateQueries queries = clusterState.get();
        CatalogRow row = catalogRow(queries, id);
        Endpoint storage = JobPlanner.physicalInput(queries, row).endpoint();
        Base64.Encoder base64 = Base64.getEncoder();
        try {
            if (row.record().optional().containsKey(TagRule.FIELD)) {
                SettingsPiece all = DeviceSettingsExecutor.fetch(rpcClients, queries, row);
                return new SealedPiece(
                        id,
                        base64.encodeToString(all.getHeader().toByteArray()),
                        base64.encodeToString(all.toByteArray()));
            }
            return rpcClients
                    .storage(storage)
                    .findPiece(row.header())
                    .map(stored -> new SealedPiece(
                            id, base64.encodeToString(stored.header().frame()), null))
                    .orElseThrow(() -> ApiException.notFound(
                            "Storage " + storage + " does not have backup " + id, "See: holdfast storage list"));
        } catch (RemoteException e) {
            throw toApiException("Storage " + storage + JobPlanner.singleSiteHint(queries, id), e);
        }
    }

    /**
     * Asks the agent of the backup's client to grant read access to another client, under their owner's permit. Falls back to
     * the stand-in, since a lost machine is a common reason to restore elsewhere.
     *
     * @return the grant, in base64url
     */
    String requestGrant(StateQueries queries, CatalogRow row, Client reader) {
        ClusterState state = queries.state();
        Client own = queries.client(row.record().client().toString());
        byte[] header = Base64.getDecoder().decode(sealedPiece(row.piece()).header());
        LendOrder order = LendOrder.newBuilder()
                .setContext(rpcClients.context())
                .setFrame(ByteString.copyFrom(header))
                .setPermit(state.resource(Resource.Type.OWNER, own.view().owner())
                        .map(owner -> OwnerPermitCrypto.of(owner.resource()))
                        .orElse(Permit.getDefaultInstance()))
                .setReader(WireCodec.bytes(reader.id()))
                .build();
        Optional<Endpoint> local = Optional.of(own.view().address())
                .filter(_ -> state.epoch().site() != Site.DR
                        || StateQueries.of(state).isSurvivor(own));
        for (Endpoint agent :
                Stream.concat(local.stream(), own.view().drAddress().stream()).toList()) {
            try {
                Grant grant = rpcClients.agent(agent, own.id(), LEND_DEADLINE).lend(order);
                if (grant.getSerializedSize() <= MAX_GRANT_BYTES) {
                    return Base64.getUrlEncoder().withoutPadding().encodeToString(grant.toByteArray());
                }
            } catch (StatusRuntimeException e) {
                if (AgentReportTruncator.wrapError(e) instanceof RemoteException.Refused refused) {
                    throw toApiException(
                            "%s does not let %s read its backup".formatted(own.name(), reader.name()), refused);
                }
            }
        }
        throw ApiException.refused(
                "No agent of %s answers, and only these can let another system read its backups".formatted(own.name()),
                "Switch it on. If it is lost, ask the backup team: they can do it with the passphrase");
    }

    /** Lists a backup's files through an agent, because servers cannot decrypt file names. */
    @Override
    public List<EntryView> ls(Requests.Listing request) {
        StateQueries queries = clusterState.get();
        CatalogRow row = catalogRow(queries, request.piece());
        Client via =
                queries.client(request.via() == null ? row.record().client().toString() : request.via());
        queries.suspensionReason(via, queries.activeSite()).ifPresent(why -> {
            throw ApiException.refused(
                    "The agent that could open the backup is not reachable: " + why,
                    "Name another client with --via CLIENT");
        });
        JobPlanner.requireReadable(row.record(), via, request.grant());
        Endpoint agent = queries.agentOf(via);
        Identifier dialled = JobPlanner.physicalInput(queries, row);
        UUID domain = JobPlanner.domainKeyOf(queries, row.record()).domain();
        var ticket = JobOrderFactory.listingTicket(via, domain, List.of(row.header()));
        ListOrder.Builder order = ListOrder.newBuilder()
                .setContext(rpcClients.context())
                .setInput(dialled.toString())
                .setTicket(rpcClients.signTicket(ticket, dialled.endpoint()))
                .setPieceHeader(WireCodec.bytes(row.header()))
                .setPath(request.path())
                .setRecursive(request.recursive());
        if (request.grant() != null) {
            order.setGrant(JobPlanner.parseGrant(request.grant()));
        }
        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        try {
            return BoundedFileListing.of(
                    rpcClients.agent(agent, via.id(), LIST_DEADLINE).list(order.build()),
                    request.path(),
                    request.recursive());
        } catch (StatusRuntimeException e) {
            throw toApiException(
                    "Agent %s did not list it%s".formatted(agent, JobPlanner.singleSiteHint(queries, row.piece())),
                    AgentReportTruncator.wrapError(e));
        } finally {
            call.detach(before);
            call.cancel(null); // or the agent would keep streaming into this node's memory
        }
    }

    CatalogRow catalogRow(StateQueries queries, UUID piece) {
        try {
            return rpcClients.catalogRow(queries, piece);
        } catch (RemoteException e) {
            throw toApiException("The catalog did not answer for backup " + piece, e);
        }
    }

    /** Converts a failed RPC to an API error. */
    static ApiException toApiException(String what, RemoteException e) {
        return switch (e) {
            case RemoteException.Refused refused ->
                new ApiException(
                        switch (refused.code()) {
                            case STALE_EPOCH -> ApiException.Kind.STALE_EPOCH;
                            case NOT_FOUND -> ApiException.Kind.NOT_FOUND;
                            default -> ApiException.Kind.REFUSED;
                        },
                        what + ": " + refused.getMessage(),
                        refused.advice());
            case RemoteException.Unavailable _, RemoteException.Unknown _ ->
                ApiException.unavailable(what + ": " + e.getMessage(), "Try again; see: holdfast status");
        };
    }

    /** Returns the matching rows from the active site's catalogs, or from their replicas. */
    List<CatalogRow> availableRows(StateQueries queries, CatalogFilter filter) {
        return new MergedCatalogReader(rpcClients, queries, queries.activeSite())
                .newestAvailable(filter, Integer.MAX_VALUE)
                .rows();
    }
}
