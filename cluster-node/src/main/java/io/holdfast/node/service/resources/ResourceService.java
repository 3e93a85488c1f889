package io.holdfast.node.service.resources;

import io.holdfast.agent.files.FileScanner;
import io.holdfast.agent.orders.DomainMoveOrderCrypto;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceApi;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.DomainKeyRules;
import io.holdfast.node.init.Invitation;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.init.RetiredDomainKeys;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.jobs.ContinuousPlanner;
import io.holdfast.node.methods.MethodPushService;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.node.retention.GcCoordinator;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.service.owners.RestoreTestVerdicts;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFields;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Validates and writes resources on the leader. A resource that cannot be parsed is never stored. Thread-safe.
 *
 * @param hasPieces whether the catalogs have a piece of a client or catalog that has not expired
 * @param withLiveStatus adds to a client's view what only the leader's memory has
 */
public record ResourceService(
        RaftClusterStateStore stateStore,
        LeaderRouter router,
        GcCoordinator gc,
        Predicate<Resource> hasPieces,
        Predicate<DomainKeyResource> isSigned,
        InstantSource clock,
        UnaryOperator<ClientView> withLiveStatus)
        implements ResourceApi {
    /** Caches the views of one resource type until a resource of that type changes. */
    private static final DerivedValueCache.Key<List<ResourceView>> VIEWS_CACHE_KEY = new DerivedValueCache.Key<>();

    /** The forecast of a retention change lists the backups that would expire within this period. */
    private static final Duration FORECAST_HORIZON = Duration.ofDays(14);

    /** Returns the resources, sorted by type and name. */
    @Override
    public List<ResourceView> resources(@Nullable String type) {
        ClusterState state = stateStore.state();
        return ApiErrors.parse(() -> type == null ? views(state.resources()) : views(state, type), "");
    }

    private static List<ResourceView> views(ClusterState state, String type) {
        var ofType = state.resources(ResourceView.typeOf(type));
        return ofType.derived().get(VIEWS_CACHE_KEY, () -> views(ofType));
    }

    private static List<ResourceView> views(List<VersionedResource> resources) {
        return resources.stream()
                .sorted(Comparator.comparing(
                                (VersionedResource r) -> r.resource().type())
                        .thenComparing(r -> r.resource().name()))
                .map(r -> Invitation.redactedView(r.resource(), r.version()))
                .toList();
    }

    @Override
    public List<ClientView> clients() {
        return BackupFreshness.clients(stateStore.queries(), clock.instant()).stream()
                .map(withLiveStatus)
                .toList();
    }

    @Override
    public Saved<ResourceView> putResource(ResourceView view) {
        if (view.type().equals(Resource.Type.INVITATION.word())) {
            return router.saveBypassingPolicy(() -> put(view));
        }
        return router.save("the write of " + view.type() + " " + view.name(), () -> put(view));
    }

    @Override
    public Saved<UUID> deleteResource(UUID id) {
        return router.save("the deletion of resource " + id, () -> delete(id));
    }

    @Override
    public Saved<List<ResourceView>> change(Requests.Changes changes) {
        return router.save("the changes of the cluster state", () -> applyAll(changes));
    }

    private ResourceView put(ResourceView view) {
        Resource resource = new ClientRenames(stateStore.state()).prepareWrite(validate(view));
        requireUniqueCatalogAddress(stateStore.state(), resource);
        requireValidSyntax(stateStore.state(), resource);
        requireKeyRules(stateStore.state(), resource);
        ContinuousPlanner.requireWithinLimit(stateStore.state(), resource);
        requireValidPool(stateStore.state(), resource);
        if (resource.type() == Resource.Type.CLIENT) {
            ClusterState now = stateStore.state();
            new AgentAddressCheck(now)
                    .findConflict(findResource(now, resource.id()), resource)
                    .ifPresent(taken -> {
                        throw ApiException.refused(
                                "Refused client '" + resource.name() + "': " + taken, AgentAddressCheck.CONFLICT_HINT);
                    });
        }
        AddressChainCheck.check(stateStore.state(), resource);
        recordReplacedMachines(resource, view.version());
        return PendingDomainMoves.releaseWritten(stateStore, List.of(write(resource, view.version())))
                .getFirst();
    }

    private static void requireValidPool(ClusterState state, Resource resource) {
        if (resource.type() == Resource.Type.DEVICE) {
            PoolQueries.requireValid(StateQueries.of(state), DeviceResource.of(resource));
        }
    }

    /** Two catalogs in one local database would share a position in DR's outbox, and each would skip the other's rows. */
    private static void requireUniqueCatalogAddress(ClusterState state, Resource resource) {
        if (resource.type() != Resource.Type.CATALOG) {
            return;
        }
        UnaryOperator<Endpoint> current =
                at -> state.mbr().map(mbr -> mbr.current(at)).orElse(at);
        Endpoint address = current.apply(CatalogResource.of(resource).address());
        for (VersionedResource other : state.resources(Resource.Type.CATALOG)) {
            if (!other.resource().id().equals(resource.id())
                    && current.apply(CatalogResource.of(other.resource()).address())
                            .equals(address)) {
                throw ApiException.refused(
                        "Refused catalog '%s': catalog '%s' is served at %s already"
                                .formatted(resource.name(), other.resource().name(), address),
                        "A node serves one catalog; name another node. See: holdfast catalog list");
            }
        }
    }

    /** Validates a write that is submitted without going through this class. */
    public void requireAllowed(StateCommand command) {
        if (command instanceof StateCommand.PutResource put) {
            requireKeyRules(stateStore.state(), put.resource());
            AddressChainCheck.check(stateStore.state(), put.resource());
        } else if (command instanceof StateCommand.DeleteResource delete) {
            requireNoPieces(delete.id());
            StateResources.find(stateStore.state(), Resource.Type.DOMAIN_KEY, delete.id())
                    .ifPresent(this::requireDeletableKey);
        }
    }

    private void requireKeyRules(ClusterState state, Resource resource) {
        if (resource.type() != Resource.Type.DOMAIN_KEY) {
            return;
        }
        Optional<String> refusal;
        try {
            refusal = DomainKeyRules.refusalReason(
                    findResource(state, resource.id())
                            .filter(old -> old.type() == resource.type())
                            .map(DomainKeyResource::of),
                    DomainKeyResource.of(resource),
                    StateResources.all(state, Resource.Type.DOMAIN_KEY)
                            .filter(other -> !other.id().equals(resource.id()))
                            .map(DomainKeyResource::of)
                            .toList(),
                    isSigned);
        } catch (FormatException e) {
            refusal = Optional.of(String.valueOf(e.getMessage()));
        }
        if (refusal.isPresent()) {
            throw ApiException.refused(
                    "Refused key '" + resource.name() + "': " + refusal.get(),
                    "Repeat the command; see: holdfast key --help");
        }
    }

    private static Optional<Resource> findResource(ClusterState state, UUID id) {
        return state.resource(id).map(VersionedResource::resource);
    }

    /** An agent's folder that an operator has made anew may be for another machine. */
    private void recordReplacedMachines(Resource next, long version) {
        Optional<Resource> client = stateStore
                .state()
                .resource(next.id())
                .filter(old -> old.resource().type() == Resource.Type.CLIENT && old.version() == version)
                .map(VersionedResource::resource);
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            Optional<AgentPublicKey> former = client.flatMap(old -> AgentPublicKey.of(old, site));
            if (former.isPresent()
                    && AgentPublicKey.of(next, site)
                            .filter(key -> !key.equals(former.get()))
                            .isPresent()) {
                stateStore.submit(MachinesInService.of(stateStore.state(), next.id())
                        .withReplaced(site, Micros.now(clock))
                        .toCommand());
            }
        }
    }

    private ResourceView write(Resource resource, long version) {
        CommandReply reply = stateStore
                .submit(new StateCommand.PutResource(resource, version))
                .reply();
        return ResourceView.of(resource, reply instanceof CommandReply.Done done ? done.version() : -1);
    }

    private UUID delete(UUID id) {
        requireDeletable(id);
        stateStore.delete(id);
        return id;
    }

    /** Parses and validates every field, and returns the resource to store. */
    public static Resource validate(ResourceView view) {
        try {
            Resource resource = view.toResource();
            if (resource.type() == Resource.Type.REVOCATION) {
                throw ApiException.usage(
                        "Refused: revocations must be signed by the revoking operator",
                        "See: holdfast client revoke --help");
            }
            if (resource.type() == Resource.Type.ACCOUNT) {
                throw ApiException.usage(
                        "Refused: users and tokens have their own commands", "See: holdfast user --help");
            }
            if (resource.type() == Resource.Type.VERDICT || resource.type() == Resource.Type.OWNER_NOTE) {
                throw ApiException.usage(
                        "Refused: verdicts are signed by data owners, and their notes have their own commands",
                        "See: holdfast owner --help");
            }
            requireNotLeaderManaged(resource);
            if (resource.type() == Resource.Type.SIGN_ON) {
                var _ = SsoConfig.of(resource.info());
            }
            if (resource.type().isStatement()) {
                var _ = SignedAdminStatement.of(resource);
            }
            if (resource.type() == Resource.Type.INVITATION) {
                var _ = Invitation.of(resource);
            }
            Resource read = ResourceFields.canonical(resource);
            if (read.type() == Resource.Type.CLIENT) {
                requireValidExcludes(read, ClientResource.of(read).rules().exclude());
                var _ = DedupDomainMoveFields.latestMove(read).map(DomainMoveOrderCrypto::terms);
            } else if (read.type() == Resource.Type.GROUP) {
                requireValidExcludes(read, GroupResource.of(read).exclude());
            }
            // Older nodes read only the canonical form of what people type.
            return EditableResourceType.of(read.type()).isPresent() ? read : resource;
        } catch (FormatException e) {
            throw ApiException.usage(
                    "Refused resource " + view.name() + ": " + e.getMessage(), "Correct it and send it again");
        }
    }

    private static void requireNotLeaderManaged(Resource resource) {
        if (resource.type() == Resource.Type.POOL) {
            throw ApiException.usage(
                    "Refused: only the leader can write a pool's map",
                    "Name its members: holdfast device set NAME --storages NODES");
        }
        if (resource.type() == Resource.Type.PLAN_RUN) {
            throw ApiException.usage("Refused: the runs of plans have their own commands", "See: holdfast plan --help");
        }
        if (resource.type() == Resource.Type.GROUP_RESTORE) {
            throw ApiException.usage(
                    "Refused: group restores have their own commands", "See: holdfast group restores --help");
        }
    }

    private static void requireValidSyntax(ClusterState state, Resource resource) {
        if (resource.type() == Resource.Type.CLIENT) {
            ClientResource client = ClientResource.of(resource);
            Optional<ClientResource> before =
                    StateQueries.of(state).client(resource.id()).map(old -> old.view());
            ExcludePatternCheck.check(
                    "client " + resource.name(),
                    client.rules().exclude(),
                    before.map(old -> old.rules().exclude()).orElse(List.of()));
            DatabaseSourceCheck.check(
                    resource.name(),
                    client.sources(),
                    before.map(ClientResource::sources).orElse(List.of()),
                    MethodPushService.packagedMethods(state));
        } else if (resource.type() == Resource.Type.GROUP) {
            ExcludePatternCheck.check(
                    "group " + resource.name(), GroupResource.of(resource).exclude(), List.of());
        }
    }

    /** Rejects invalid exclude patterns now, since the agent would otherwise fail every backup. */
    private static void requireValidExcludes(Resource owner, List<String> patterns) {
        try {
            var _ = new FileScanner(FileScanner.Rules.of(patterns)).hasExcludePatterns();
        } catch (IllegalArgumentException e) {
            throw ApiException.usage(
                    "Refused %s %s: %s".formatted(owner.type().word(), owner.name(), e.getMessage()),
                    "Correct the pattern");
        }
    }

    private void requireDeletable(UUID id) {
        requireNoPieces(id);
        StateResources.find(stateStore.state(), Resource.Type.DOMAIN_KEY, id).ifPresent(this::requireDeletableKey);
        findResource(stateStore.state(), id).ifPresent(ResourceService::requireNotLeaderManaged);
        if (RestoreTestVerdicts.isEvidence(stateStore.state(), id)) {
            throw ApiException.refused(
                    "Refused: a verdict stays as long as its client does", "Let an owner judge a new test");
        }
    }

    private void requireDeletableKey(Resource key) {
        if (KeyringSlots.keyring(DomainKeyResource.of(key)).isPresent()) {
            throw ApiException.refused(
                    "Refused: key '" + key.name() + "' cannot be removed: it holds the passphrases",
                    "See: holdfast key passphrase list");
        }
        UUID domain = DomainKeyResource.of(key).domain();
        for (VersionedResource client : stateStore.state().resources(Resource.Type.CLIENT)) {
            if (DedupDomainMoveFields.hasLeft(client.resource(), domain) || mayAwaitRotation(client.resource(), key)) {
                throw ApiException.refused(
                        "Refused: key '%s' cannot be removed: client '%s' had it, and needs it for its older backups and for a new enrolment"
                                .formatted(key.name(), client.resource().name()),
                        "Keep the key as long as that client exists");
            }
        }
    }

    /**
     * Whether the client may still use the retired key. A rotation retires the key first, and records that use only when it
     * moves the client.
     */
    private boolean mayAwaitRotation(Resource client, Resource retired) {
        return BackupStartTimes.addedMicros(client.id()) <= BackupStartTimes.addedMicros(retired.id())
                && RetiredDomainKeys.successor(retired)
                        .flatMap(id -> findResource(stateStore.state(), id))
                        .map(DomainKeyResource::of)
                        .filter(next ->
                                next.name().equals(ClientResource.of(client).domainKey())
                                        || DedupDomainMoveFields.hasLeft(client, next.domain()))
                        .isPresent();
    }

    /** Checks the catalogs, because the cluster state does not keep old jobs. */
    private void requireNoPieces(UUID id) {
        Resource resource = findResource(stateStore.state(), id).orElse(null);
        if (resource == null) {
            return;
        }
        String name = resource.name();
        if (resource.type() == Resource.Type.CLIENT && hasPieces.test(resource)) {
            throw ApiException.refused(
                    "Refused: client '%s' cannot be removed: its backups need it until they have expired"
                            .formatted(name),
                    "Retire it: holdfast client retire " + name);
        }
        if (resource.type() == Resource.Type.CATALOG && hasPieces.test(resource)) {
            throw ApiException.refused(
                    "Refused: catalog '"
                            + name
                            + "' cannot be removed: it lists backups that have not expired or whose space is not free yet, or a running backup will be added to it",
                    "Move its clients (holdfast client set NAME --catalog OTHER). Their old backups stay in it until they expire, or you expire them: holdfast expire --help");
        }
    }

    // Batch changes

    /** Makes all changes, or none when one would be refused. */
    private List<ResourceView> applyAll(Requests.Changes changes) {
        DryRunResult tried = dryRun(stateStore.state(), changes);
        if (!tried.refused().isEmpty()) {
            ForecastView.Refusal first = tried.refused().getFirst();
            throw ApiException.refused(
                    "Nothing was changed. " + first.resource() + ": " + first.message(), first.next());
        }
        ClientRenames renames = new ClientRenames(stateStore.state());
        List<StateCommand.PutResource> puts = changes.put().stream()
                .map(v -> new StateCommand.PutResource(renames.prepareWrite(validate(v)), v.version()))
                .toList();
        puts.forEach(stateStore.versionGuard()::requireSupported);
        List<ResourceView> written = puts.stream()
                .map(put -> write(put.resource(), put.expectedVersion()))
                .toList();
        changes.delete().forEach(this::delete);
        return PendingDomainMoves.releaseWritten(stateStore, written);
    }

    @Override
    public ForecastView forecast(Requests.Changes changes) {
        ClusterState now = stateStore.state();
        DryRunResult tried = dryRun(now, changes);
        StateQueries before = StateQueries.of(now);
        StateQueries after = StateQueries.of(tried.state());
        return new ForecastView(
                tried.refused(),
                hasRetentionChanged(before, after)
                        ? ChangeImpactAnalyzer.newlyExpiring(
                                ChangeImpactAnalyzer.baseline(
                                        before,
                                        after,
                                        gc.retentionView(now, Duration.ZERO).pieces(),
                                        gc.retentionView(now, FORECAST_HORIZON).pieces()),
                                gc.retentionView(tried.state(), FORECAST_HORIZON)
                                        .pieces())
                        : List.of(),
                ChangeImpactAnalyzer.unscheduledClients(before, after),
                ChangeImpactAnalyzer.newlyUnreachable(before, after),
                ChangeImpactAnalyzer.droppedSources(before, after),
                ChangeImpactAnalyzer.extendedLocks(before, after),
                Stream.of(
                                ChangeImpactAnalyzer.missingQuotaWarning(before, after).stream(),
                                ProtectionDowngradeFinder.of(before, after).stream(),
                                PoolChangeWarnings.of(before, after).stream())
                        .flatMap(lines -> lines)
                        .toList());
    }

    private static boolean hasRetentionChanged(StateQueries before, StateQueries after) {
        return before.clients().stream()
                .anyMatch(c -> !before.retentionOf(c.id()).equals(after.retentionOf(c.id())));
    }

    private record DryRunResult(ClusterState state, List<ForecastView.Refusal> refused) {}

    /** Applies the changes to a copy of the cluster state, and collects the refusals. */
    private DryRunResult dryRun(ClusterState now, Requests.Changes changes) {
        if (changes.put().size() + changes.delete().size() > Requests.MOST_CHANGES) {
            throw ApiException.usage(
                    "More than " + Requests.MOST_CHANGES + " changes in one request", "Send them in parts");
        }
        List<ForecastView.Refusal> refused = new ArrayList<>();
        ChangeImpactAnalyzer.DryRun trial = new ChangeImpactAnalyzer.DryRun(now, clock.instant());
        ClientRenames renames = new ClientRenames(now);
        for (ResourceView view : changes.put()) {
            String what = view.type() + " " + view.name();
            try {
                Resource next = renames.prepareWrite(validate(view));
                requireUniqueCatalogAddress(trial.state(), next);
                requireValidSyntax(now, next);
                requireKeyRules(trial.state(), next);
                ContinuousPlanner.requireWithinLimit(trial.state(), next);
                trial.apply(what, new StateCommand.PutResource(next, view.version()), refused);
            } catch (ApiException e) {
                refused.add(refusal(what, e));
            }
        }
        Map<UUID, String> names = new HashMap<>();
        now.resources()
                .forEach(r -> names.put(
                        r.resource().id(),
                        r.resource().type().word() + " " + r.resource().name()));
        for (UUID id : changes.delete()) {
            String what = names.getOrDefault(id, id.toString());
            try {
                requireDeletable(id);
                trial.apply(what, new StateCommand.DeleteResource(id, StateCommand.ANY_VERSION), refused);
            } catch (ApiException e) {
                refused.add(refusal(what, e));
            }
        }
        AgentAddressCheck agents = new AgentAddressCheck(trial.state());
        for (ResourceView view : changes.put()) {
            String what = view.type() + " " + view.name();
            Optional<Resource> changed = findResource(trial.state(), view.id());
            try {
                changed.ifPresent(next -> requireValidPool(trial.state(), next));
            } catch (ApiException e) {
                refused.add(refusal(what, e));
            }
            changed.flatMap(next -> agents.findConflict(findResource(now, view.id()), next))
                    .ifPresent(taken ->
                            refused.add(new ForecastView.Refusal(what, taken, AgentAddressCheck.CONFLICT_HINT)));
        }
        AddressChainCheck.refusal(now, trial.state()).ifPresent(refused::add);
        return new DryRunResult(trial.state(), refused);
    }

    private static ForecastView.Refusal refusal(String what, ApiException e) {
        return new ForecastView.Refusal(what, String.valueOf(e.getMessage()), e.next());
    }
}
