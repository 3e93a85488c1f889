package io.holdfast.node.service;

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
import io.holdfast.node.jobs.DeviceSettingsJobRunner;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.view.ApiViewFactory;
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
final class PieceService {
    private static final Duration LIST_DEADLINE = Duration.ofMinutes(2);

    private static final Duration LEND_DEADLINE = Duration.ofSeconds(5);

    /** Grants are stored in the cluster state. A legitimate one is a quarter of this size. */
    private static final int MOST_GRANT_BYTES = 8 << 10;

    private final Supplier<StateQueries> record;
    private final NodeRpcClients peers;
    private final DrProtectionRecorder marker;
    private final StatusService status;
    private final FrameFetcher frameFetcher;

    /** @param clusterState throws until this node has the state */
    PieceService(
            Supplier<StateQueries> record,
            NodeRpcClients peers,
            DrProtectionRecorder marker,
            StatusService status) {
        this.record = record;
        this.peers = peers;
        this.marker = marker;
        this.status = status;
        this.frameFetcher = new FrameFetcher(peers::storage);
    }

    /** Returns the matching backups, newest first. */
    List<PieceView> pieces(Requests.PieceFilter filter) {
        if (filter.partial()) {
            return list(filter).pieces();
        }
        StateQueries lookup = record.get();
        return views(lookup, catalogs(lookup).whole(wanted(lookup, filter), limit(filter)));
    }

    /** Like {@link #pieces}, but names unreachable catalogs and includes what is known of their rows. */
    CatalogApi.PieceList list(Requests.PieceFilter filter) {
        StateQueries lookup = record.get();
        MergedCatalogReader.Rows known =
                catalogs(lookup).known(wanted(lookup, filter), limit(filter));
        return new CatalogApi.PieceList(views(lookup, known.rows()), known.silent());
    }

    private MergedCatalogReader catalogs(StateQueries lookup) {
        return new MergedCatalogReader(peers, lookup, status.siteToRead(lookup));
    }

    private static CatalogFilter wanted(StateQueries lookup, Requests.PieceFilter filter) {
        String client = filter.client();
        CatalogFilter whose =
                client == null
                        ? CatalogFilter.all()
                        : CatalogFilter.all().ofClient(lookup.client(client).id());
        Long until = filter.until();
        return until == null || until == Long.MAX_VALUE
                ? whose
                : whose.between(Long.MIN_VALUE, until + 1);
    }

    private static int limit(Requests.PieceFilter filter) {
        return Math.clamp(filter.limit(), 1, Requests.PieceFilter.MOST);
    }

    private List<PieceView> views(StateQueries lookup, List<CatalogRow> rows) {
        return rows.stream().map(row -> view(lookup, row)).toList();
    }

    /** A client's backups, newest first. */
    Stream<CatalogRow> history(StateQueries lookup, UUID client) {
        return catalogs(lookup).history(client);
    }

    /** Whether unexpired backups still depend on the client or catalog. */
    boolean need(Resource resource) {
        return resource.type() == Resource.Type.CATALOG
                ? catalogs(record.get()).isNeeded(CatalogResource.of(resource))
                : pieces(new Requests.PieceFilter(resource.id().toString(), 1000)).stream()
                        .anyMatch(p -> !p.state().equals("EXPIRED"));
    }

    private PieceView view(StateQueries lookup, CatalogRow row) {
        ClusterState state = lookup.state();
        Optional<UUID> job =
                Optional.ofNullable(row.record().optional().get("job")).flatMap(StateQueries::uuid);
        return ApiViewFactory.piece(
                lookup,
                row,
                job.flatMap(state::job).orElse(null),
                job.filter(id -> marker.isShown(state, id)).isPresent());
    }

    PieceView piece(UUID id) {
        StateQueries lookup = record.get();
        return view(lookup, row(lookup, id));
    }

    private static Endpoint storageOf(StateQueries lookup, CatalogRow row) {
        Identifier input =
                JobPlanner.readOf(Identifier.parse(row.record().location()), row.piece());
        return lookup.physicalToRead(input, row.piece()).endpoint();
    }

    PieceApi.FrameList frames(PieceApi.FrameRequest request) {
        List<ChunkId> ids = FrameFetcher.ids(request.ids());
        StateQueries lookup = record.get();
        CatalogRow row = row(lookup, request.piece());
        Endpoint storage = storageOf(lookup, row);
        try {
            return frameFetcher.fetch(storage, row.header(), ids);
        } catch (RemoteException e) {
            throw unavailable(
                    "Storage " + storage + JobPlanner.keptOnly(lookup, request.piece()), e);
        }
    }

    /** Returns a backup's sealed header and, for a device backup, its sealed contents. */
    SealedPiece sealedPiece(UUID id) {
        StateQueries lookup = record.get();
        CatalogRow row = row(lookup, id);
        Endpoint storage = storageOf(lookup, row);
        Base64.Encoder base64 = Base64.getEncoder();
        try {
            if (row.record().optional().containsKey(TagRule.FIELD)) {
                SettingsPiece all = DeviceSettingsJobRunner.fetch(peers, lookup, row);
                return new SealedPiece(
                        id,
                        base64.encodeToString(all.getHeader().toByteArray()),
                        base64.encodeToString(all.toByteArray()));
            }
            return peers.storage(storage)
                    .piece(row.header())
                    .map(stored ->
                            new SealedPiece(
                                    id, base64.encodeToString(stored.header().frame()), null))
                    .orElseThrow(() ->
                            new ApiException(
                                    ApiException.Kind.NOT_FOUND,
                                    "Storage " + storage + " does not have backup " + id,
                                    "See: holdfast storage list"));
        } catch (RemoteException e) {
            throw unavailable("Storage " + storage + JobPlanner.keptOnly(lookup, id), e);
        }
    }

    /**
     * Asks the agent of the backup's client to grant read access to another client, under their owner's permit. Falls back to
     * the stand-in, since a lost machine is a common reason to restore elsewhere.
     *
     * @return the grant, in base64url
     */
    String lend(StateQueries lookup, CatalogRow row, Client reader) {
        ClusterState state = lookup.state();
        Client own = lookup.client(row.record().client().toString());
        LendOrder order =
                LendOrder.newBuilder()
                        .setContext(peers.context())
                        .setFrame(
                                ByteString.copyFrom(
                                        Base64.getDecoder()
                                                .decode(sealedPiece(row.piece()).header())))
                        .setPermit(
                                state.resource(Resource.Type.OWNER, own.view().owner())
                                        .map(owner -> OwnerPermitCrypto.of(owner.resource()))
                                        .orElse(Permit.getDefaultInstance()))
                        .setReader(WireCodec.bytes(reader.id()))
                        .build();
        Optional<Endpoint> local =
                Optional.of(own.view().address())
                        .filter(_ ->
                                state.epoch().site() != Site.DR
                                        || StateQueries.in(state).isSurvivor(own));
        for (Endpoint agent :
                Stream.concat(local.stream(), own.view().drAddress().stream()).toList()) {
            try {
                Grant grant = peers.agent(agent, own.id(), LEND_DEADLINE).lend(order);
                if (grant.getSerializedSize() <= MOST_GRANT_BYTES) {
                    return Base64.getUrlEncoder()
                            .withoutPadding()
                            .encodeToString(grant.toByteArray());
                }
            } catch (StatusRuntimeException e) {
                if (AgentReportTruncator.refusal(e) instanceof RemoteException.Refused refused) {
                    throw unavailable(
                            own.view().name()
                                    + " does not let "
                                    + reader.view().name()
                                    + " read its backup",
                            refused);
                }
            }
        }
        throw new ApiException(
                ApiException.Kind.REFUSED,
                "No agent of "
                        + own.view().name()
                        + " answers, and only these can let another system read its backups",
                "Switch it on. If it is lost, ask the backup team: they can do it with the passphrase");
    }

    /** Lists a backup's files through an agent, because servers cannot decrypt file names. */
    List<EntryView> ls(Requests.Listing request) {
        StateQueries lookup = record.get();
        CatalogRow row = row(lookup, request.piece());
        Client via =
                lookup.client(
                        request.via() == null ? row.record().client().toString() : request.via());
        lookup.suspension(via, lookup.state().epoch().site())
                .ifPresent(why -> {
                    throw new ApiException(
                            ApiException.Kind.REFUSED,
                            "The agent that could open the backup is not reachable: " + why,
                            "Name another client with --via CLIENT");
                });
        JobPlanner.requireReadable(row.record(), via, request.grant());
        Endpoint agent =
                lookup.physical(new Identifier(via.view().address(), "READ", List.of(), ""))
                        .endpoint();
        Identifier input =
                JobPlanner.readOf(Identifier.parse(row.record().location()), row.piece());
        Identifier dialled = lookup.physicalToRead(input, row.piece());
        ListOrder.Builder order =
                ListOrder.newBuilder()
                        .setContext(peers.context())
                        .setInput(dialled.toString())
                        .setTicket(
                                peers.ticket(
                                        JobPlanner.namesTicket(
                                                via,
                                                JobPlanner.keyOf(lookup, row.record()).domain(),
                                                List.of(row.header())),
                                        dialled.endpoint()))
                        .setPieceHeader(WireCodec.bytes(row.header()))
                        .setPath(request.path())
                        .setRecursive(request.recursive());
        if (request.grant() != null) {
            order.setGrant(JobPlanner.grant(request.grant()));
        }
        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        try {
            return BoundedFileListing.of(
                    peers.agent(agent, via.id(), LIST_DEADLINE).list(order.build()),
                    request.path(),
                    request.recursive());
        } catch (StatusRuntimeException e) {
            throw unavailable(
                    "Agent "
                            + agent
                            + " did not list it"
                            + JobPlanner.keptOnly(lookup, row.piece()),
                    AgentReportTruncator.refusal(e));
        } finally {
            call.detach(before);
            call.cancel(null); // or the agent would keep streaming into this node's memory
        }
    }

    CatalogRow row(StateQueries lookup, UUID piece) {
        try {
            return peers.catalogRow(lookup, piece);
        } catch (RemoteException e) {
            throw unavailable("The catalog did not answer for backup " + piece, e);
        }
    }

    /** Converts a failed RPC to an API error. */
    static ApiException unavailable(String what, RemoteException e) {
        return switch (e) {
            case RemoteException.Refused refused ->
                    new ApiException(
                            switch (refused.code()) {
                                case STALE_EPOCH -> ApiException.Kind.STALE_EPOCH;
                                case NOT_FOUND -> ApiException.Kind.NOT_FOUND;
                                default -> ApiException.Kind.REFUSED;
                            },
                            what + ": " + refused.getMessage(),
                            refused.next());
            case RemoteException.Unavailable _, RemoteException.Unknown _ ->
                    new ApiException(
                            ApiException.Kind.UNAVAILABLE,
                            what + ": " + e.getMessage(),
                            "Try again; see: holdfast status");
        };
    }

    /** Returns the matching rows from the active site's catalogs, or from their replicas. */
    List<CatalogRow> known(StateQueries lookup, CatalogFilter filter) {
        return new MergedCatalogReader(peers, lookup, lookup.state().epoch().site())
                .known(filter, Integer.MAX_VALUE)
                .rows();
    }
}
