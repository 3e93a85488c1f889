package io.holdfast.node.access;

import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.BrowseApi;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.UndoApi;
import io.holdfast.node.jobs.OwnerRestoreParams;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.OwnerJobLimits;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Resource;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Authorizer}'s rules for data owners: a few calls, about their own clients. Other owners' objects are reported exactly
 * like nonexistent ones. One instance per call.
 */
final class OwnerAccessRules {
    private static final int MAX_LISTED_BACKUPS = 500;
    private static final int MAX_HISTORY_DAYS = 31;

    private final Caller caller;
    private final ClusterState state;
    private final NodeApi node;
    private final Instant now;

    OwnerAccessRules(Caller caller, ClusterState state, NodeApi node, Instant now) {
        this.caller = caller;
        this.state = state;
        this.node = node;
        this.now = now;
    }

    /** Makes the call if a data owner is allowed to. */
    Object invoke(Apis.Call call) {
        return switch (call.name()) {
            // These calls reveal no client, or only the caller's own.
            case "standing", "systems", "changeOwnAccount", "settings", "changeSettings", "readDownload" ->
                call.on(node);
            case "messages" ->
                node.messages(ownedClient(argument(call, String.class)).id().toString());
            case "writeMessage" -> {
                OwnerApi.Writing writing = argument(call, OwnerApi.Writing.class);
                yield node.writeMessage(
                        new OwnerApi.Writing(ownedClient(writing.client()).id().toString(), writing.text()));
            }
            case "acknowledge" -> {
                argument(call, OwnerApi.Acknowledgement.class).ids().forEach(id -> {
                    var _ = ownedClient(String.valueOf(id));
                });
                yield call.on(node);
            }
            case "find" -> findVersions(argument(call, FindApi.Search.class));
            case "history" -> history(argument(call, HistoryApi.Period.class));
            case "verdicts" ->
                node.verdicts(ownedClient(argument(call, String.class)).id().toString());
            case "pieces" -> node.pieces(restrictToOwned(argument(call, Requests.PieceFilter.class)));
            case "listPieces" -> listPieces(argument(call, Requests.PieceFilter.class));
            case "piece" -> ownedBackup(argument(call, UUID.class));
            case "ls" -> list(argument(call, Requests.Listing.class));
            case "changes" -> {
                var both = argument(call, BrowseApi.Comparison.class);
                yield invokeIfOwned(call, both.piece(), both.since());
            }
            case "downloadable" -> invokeIfOwned(call, argument(call, UUID.class));
            case "startDownload" ->
                invokeIfOwned(
                        call, argument(call, BrowseApi.DownloadRequest.class).piece());
            case "job" -> ownedJob(argument(call, UUID.class));
            case "jobCourse", "restoreTest" -> {
                var _ = ownedJob(argument(call, UUID.class));
                yield call.on(node);
            }
            case "judge" -> {
                var _ = ownedJob(argument(call, OwnerApi.Judgement.class).test().job());
                yield call.on(node);
            }
            case "cancelJob" -> cancel(argument(call, UUID.class));
            case "startBackup" -> backUp(argument(call, Requests.Backup.class));
            case "startRestore" -> restore(argument(call, Requests.Restore.class));
            case "undoables" -> undoables(Objects.toString(call.argument(), ""));
            case "startUndo" -> undo(argument(call, UndoApi.UndoStart.class));
            default -> throw refusal("ask for " + call.route());
        };
    }

    private static <A> A argument(Apis.Call call, Class<A> type) {
        return type.cast(Objects.requireNonNull(call.argument(), call.name()));
    }

    private boolean owns(@Nullable UUID client) {
        return client != null && ClientOwnership.owns(state, caller, client);
    }

    private Resource ownedClient(@Nullable String nameOrId) {
        String key = Objects.toString(nameOrId, "");
        return Stream.of(Uuids.parse(key).flatMap(state::resource), state.resource(Resource.Type.CLIENT, key))
                .flatMap(Optional::stream)
                .map(VersionedResource::resource)
                .filter(client -> owns(client.id()))
                .findFirst()
                .orElseThrow(() -> notFound("system"));
    }

    /** Makes a call if these backups are the caller's. */
    private Object invokeIfOwned(Apis.Call call, UUID... backups) {
        for (UUID id : backups) {
            var _ = ownedBackup(id);
        }
        return call.on(node);
    }

    private PieceView ownedBackup(UUID id) {
        return fetchOwned("backup", () -> node.piece(id), PieceView::client);
    }

    /**
     * Returns a job of the caller's. For a restore the caller must also own the source client: the log names its files, and
     * ownership may have changed since.
     */
    private JobView ownedJob(UUID id) {
        JobView job = fetchOwned("job", () -> node.job(id), JobView::client);
        if (job.jobKind() == JobKind.RESTORE
                && !owns(ClientOwnership.sourceClientOf(Identifier.parse(
                                job.identifiers().getFirst().input().logical()))
                        .orElse(job.client()))) {
            throw notFound("job");
        }
        return job;
    }

    private FoundView findVersions(FindApi.Search search) {
        Resource client = ownedClient(search.client());
        return node.find(new FindApi.Search(search.pattern(), true, client.id().toString(), null, 1));
    }

    private <T> T fetchOwned(String what, Supplier<T> fetch, Function<T, @Nullable UUID> client) {
        T thing;
        try {
            thing = fetch.get();
        } catch (ApiException e) {
            throw e.kind() == ApiException.Kind.NOT_FOUND ? notFound(what) : e;
        }
        if (!owns(client.apply(thing))) {
            throw notFound(what);
        }
        return thing;
    }

    private HistoryView history(HistoryApi.Period period) {
        require(period.days() <= MAX_HISTORY_DAYS, "ask a node for more than a month: the portal has the statistics");
        return node.history(
                period.client() == null
                        ? period
                        : new HistoryApi.Period(
                                ownedClient(period.client()).id().toString(), period.days()));
    }

    private Requests.PieceFilter restrictToOwned(Requests.PieceFilter filter) {
        return new Requests.PieceFilter(
                ownedClient(filter.client()).id().toString(),
                Math.min(filter.limit(), MAX_LISTED_BACKUPS),
                false,
                filter.until());
    }

    /** Tells an owner that the list may be incomplete without naming the cluster's machines. */
    private CatalogApi.PieceList listPieces(Requests.PieceFilter filter) {
        CatalogApi.PieceList list = node.listPieces(restrictToOwned(filter));
        return new CatalogApi.PieceList(
                list.pieces(),
                list.silent().isEmpty()
                        ? List.of()
                        : List.of(
                                new CatalogApi.Silent(
                                        "",
                                        "",
                                        null,
                                        "A part of the backup system does not answer. Those that are listed can be restored.")));
    }

    private List<EntryView> list(Requests.Listing listing) {
        var _ = ownedBackup(listing.piece());
        require(
                !listing.recursive() && listing.via() == null && listing.grant() == null,
                "list more than a folder at a time, by the system's own agent");
        return node.ls(listing);
    }

    private JobView cancel(UUID id) {
        var _ = ownedJob(id);
        require(
                state.job(id).filter(ClientOwnership::isOwnerJob).isPresent(),
                "cancel what a schedule or the backup team has started");
        return node.cancelJob(id);
    }

    private JobView backUp(Requests.Backup request) {
        Resource client = ownedClient(request.client());
        require(
                request.source() == null && !request.snapshot() && !request.acceptMissing(),
                "choose what is backed up, or how");
        var backup = new Requests.Backup(
                client.id().toString(), null, request.level(), admitJob(client, "backup", request.operation()));
        RecordGrowthLimit.check(state, backup);
        return node.startBackup(backup);
    }

    /**
     * Agents write as root, so an owner can restore only to the original location or to a new folder in the test folder. A
     * different target client must have the same owner, not just the same user, because other people have access to it.
     */
    private JobView restore(Requests.Restore request) {
        PieceView piece = ownedBackup(request.piece());
        Resource client = ownedClient(request.targetClient());
        Resource source = ownedClient(piece.client().toString());
        boolean isOwn = client.equals(source);
        require(
                request.grant() == null
                        && ClientOwnership.ownerOf(state, client).equals(ClientOwnership.ownerOf(state, source)),
                "restore one owner's backup to another owner's system");
        require(
                isOwn
                        || (OwnerRestoreParams.isCoveredByPermit(state, source)
                                && OwnerRestoreParams.isCoveredByPermit(state, client)),
                "restore one system's backup to another without a permit for both");
        String target = request.targetPath();
        boolean isCopy = ClientOwnership.ownerOf(state, client)
                        .flatMap(owner -> OwnerRestoreParams.copyName(owner, target))
                        .isPresent()
                && Objects.toString(request.overwrite(), "refuse").equals("refuse");
        require(
                (isCopy || (isOwn && target.equals(piece.root())))
                        && Objects.toString(request.from(), "").isEmpty()
                        && !request.numericOwners(),
                "restore to any place but where the files were, or a new folder in the test folder");
        var restore = new Requests.Restore(
                piece.piece(),
                client.id().toString(),
                target,
                null,
                request.include(),
                request.overwrite(),
                request.dryRun(),
                false,
                admitJob(client, "restore", request.operation()),
                null);
        RecordGrowthLimit.check(state, restore);
        return node.startRestore(restore);
    }

    /** An owner sees only the undo copies of restores that owners have started. */
    private List<UndoApi.Undoable> undoables(String id) {
        return node.undoables(id).stream()
                .filter(copy -> owns(copy.client()) && ClientOwnership.isOwnerJob(copy.id(), copy.client()))
                .toList();
    }

    private UndoApi.UndoJobs undo(UndoApi.UndoStart request) {
        List<UndoApi.Undoable> copies = undoables(request.id());
        require(!copies.isEmpty() && !request.noUndo(), "undo anything but an owner's restore that has replaced files");
        Resource client = ownedClient(copies.getFirst().client().toString());
        var undo = new UndoApi.UndoStart(
                request.id(),
                request.dryRun(),
                false,
                admitJob(client, "restore", request.operation()),
                request.reason());
        RecordGrowthLimit.check(state, undo);
        return node.startUndo(undo);
    }

    /** Checks the client's job limits and returns the id for a new job. */
    private UUID admitJob(Resource client, String kind, @Nullable UUID requestedId) {
        require(requestedId == null, "choose the id of a job");
        UUID id = ClientOwnership.jobId(
                Caller.operation().orElseThrow(() -> refusal("start a job without a signature")), client.id());
        List<JobRecord> others = state.jobsOf(client.id()).stream()
                .filter(job -> !job.id().equals(id))
                .toList();
        OwnerJobLimits.refusal(client.name(), others, kind, now).ifPresent(refusal -> {
            throw refusal;
        });
        return id;
    }

    private void require(boolean allowed, String action) {
        if (!allowed) {
            throw refusal(action);
        }
    }

    private static ApiException refusal(String action) {
        return ApiException.forbidden("Refused: a data owner may not " + action, "Ask the backup team for it");
    }

    private static ApiException notFound(String what) {
        return ApiException.notFound("You have no such " + what, "If it should be yours, tell the backup team");
    }
}
