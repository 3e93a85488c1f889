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
 * The handlers that {@link CallPolicies} names for data owners: a few calls, about their own clients. Other owners' objects are reported exactly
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

    Object refuse(Apis.Call call) {
        throw refusal("ask for " + call.route());
    }

    Object pass(Apis.Call call) {
        return call.on(node);
    }

    Object messages(String client) {
        return node.messages(ownedClient(client).id().toString());
    }

    Object writeMessage(OwnerApi.Writing writing) {
        return node.writeMessage(
                new OwnerApi.Writing(ownedClient(writing.client()).id().toString(), writing.text()));
    }

    Object acknowledge(OwnerApi.Acknowledgement acknowledgement) {
        for (UUID client : acknowledgement.ids()) {
            var _ = ownedClient(String.valueOf(client));
        }
        return node.acknowledge(acknowledgement);
    }

    Object verdicts(String client) {
        return node.verdicts(ownedClient(client).id().toString());
    }

    Object pieces(Requests.PieceFilter filter) {
        return node.pieces(restrictToOwned(filter));
    }

    Object changes(BrowseApi.Comparison comparison) {
        var _ = ownedBackup(comparison.piece());
        var _ = ownedBackup(comparison.since());
        return node.changes(comparison);
    }

    Object downloadable(UUID backup) {
        var _ = ownedBackup(backup);
        return node.downloadable(backup);
    }

    Object startDownload(BrowseApi.DownloadRequest request) {
        var _ = ownedBackup(request.piece());
        return node.startDownload(request);
    }

    Object jobCourse(UUID job) {
        var _ = ownedJob(job);
        return node.jobCourse(job);
    }

    Object restoreTest(UUID job) {
        var _ = ownedJob(job);
        return node.restoreTest(job);
    }

    Object judge(OwnerApi.Judgement judgement) {
        var _ = ownedJob(judgement.test().job());
        return node.judge(judgement);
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

    PieceView ownedBackup(UUID id) {
        return fetchOwned("backup", () -> node.piece(id), PieceView::client);
    }

    /**
     * Returns a job of the caller's. For a restore the caller must also own the source client: the log names its files, and
     * ownership may have changed since.
     */
    JobView ownedJob(UUID id) {
        JobView job = fetchOwned("job", () -> node.job(id), JobView::client);
        if (job.jobKind() == JobKind.RESTORE
                && !owns(ClientOwnership.sourceClientOf(Identifier.parse(
                                job.identifiers().getFirst().input().logical()))
                        .orElse(job.client()))) {
            throw notFound("job");
        }
        return job;
    }

    FoundView findVersions(FindApi.Search search) {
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

    HistoryView history(HistoryApi.Period period) {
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
    CatalogApi.PieceList listPieces(Requests.PieceFilter filter) {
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

    List<EntryView> list(Requests.Listing listing) {
        var _ = ownedBackup(listing.piece());
        require(
                !listing.recursive() && listing.via() == null && listing.grant() == null,
                "list more than a folder at a time, by the system's own agent");
        return node.ls(listing);
    }

    JobView cancel(UUID id) {
        var _ = ownedJob(id);
        require(
                state.job(id).filter(ClientOwnership::isOwnerJob).isPresent(),
                "cancel what a schedule or the backup team has started");
        return node.cancelJob(id);
    }

    JobView backUp(Requests.Backup request) {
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
    JobView restore(Requests.Restore request) {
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
    List<UndoApi.Undoable> undoables(@Nullable String id) {
        return node.undoables(Objects.toString(id, "")).stream()
                .filter(copy -> owns(copy.client()) && ClientOwnership.isOwnerJob(copy.id(), copy.client()))
                .toList();
    }

    UndoApi.UndoJobs undo(UndoApi.UndoStart request) {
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
