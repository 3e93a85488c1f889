package io.holdfast.node.state;

import io.holdfast.common.Uuids;
import io.holdfast.modeswitch.AddressResolution;
import io.holdfast.modeswitch.ClusterAddressResolver;
import io.holdfast.modeswitch.EndpointSiteMap;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.FailedOverStorage;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.PeerIdentity;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries on the cluster state: typed resources by name, addresses by site. Pure. A missing item causes an {@link ApiException}
 * of kind NOT_FOUND or REFUSED that names it.
 */
public final class StateQueries {
    private static final Logger LOG = LoggerFactory.getLogger(StateQueries.class);
    private static final Pattern SUBJECT_PATTERN =
            Pattern.compile("holdfast://[0-9a-f-]{36}/[a-z]+/[^\\s:,]+|agent ([0-9a-f-]{36})");

    /** Caches the parsed clients until the list of client resources changes. */
    private static final DerivedValueCache.Key<List<Client>> CLIENTS_CACHE_KEY = new DerivedValueCache.Key<>();

    private final ClusterState state;
    private final EndpointSiteMap placement;
    private final Map<String, GroupResource> groupsByName = new ConcurrentHashMap<>();

    private final Map<String, Optional<ScheduleResource>> schedulesByName = new ConcurrentHashMap<>();

    private final Map<String, PolicyResource> policiesByGroup = new ConcurrentHashMap<>();

    /** The only clients that {@link #clients} lists; null for all. */
    private final @Nullable List<UUID> visibleClients;

    /** Overrides the recorded survivors, unless null. */
    private final @Nullable Set<UUID> assumedSurvivors;

    private StateQueries(
            ClusterState state, @Nullable List<UUID> visibleClients, @Nullable Set<UUID> assumedSurvivors) {
        this(state, visibleClients, assumedSurvivors, state.epoch().site());
    }

    private StateQueries(
            ClusterState state, @Nullable List<UUID> visibleClients, @Nullable Set<UUID> assumedSurvivors, Site site) {
        this.assumedSurvivors = assumedSurvivors;
        this.state = state;
        this.visibleClients = visibleClients;
        this.placement = new EndpointSiteMap(site, storageOverrides());
    }

    /** Maps the addresses of failed-over storages, and of their devices, to the site that serves them. */
    private Map<Endpoint, Site> storageOverrides() {
        Map<Endpoint, Site> overrides = new HashMap<>();
        for (FailedOverStorage move : state.failedOverStorages()) {
            if (move.isActive()) {
                overrides.put(move.storage(), move.servedAt());
                devices().stream()
                        .filter(d -> d.storage().equals(move.storage()))
                        .map(d -> Endpoint.ofHost(d.ip()))
                        .forEach(ip -> overrides.put(ip, move.servedAt()));
            }
        }
        return overrides;
    }

    public static StateQueries of(ClusterState state) {
        return new StateQueries(state, null, null);
    }

    /** Returns a view whose {@link #clients} lists only these, so that per-client computations cover no others. */
    public StateQueries restrictedTo(List<UUID> clients) {
        return new StateQueries(state, clients, assumedSurvivors);
    }

    /** Returns a view in which the own agents of exactly these clients answer DR. */
    public StateQueries withSurvivors(Set<UUID> survivors) {
        return new StateQueries(state, visibleClients, survivors);
    }

    /** Returns a view that resolves addresses as if a site were active. */
    public StateQueries resolvingAt(Site site) {
        return new StateQueries(state, visibleClients, assumedSurvivors, site);
    }

    /** Whether {@link #clients} lists only a subset. */
    public boolean isRestricted() {
        return visibleClients != null;
    }

    /** A client resource with its id. */
    public record Client(UUID id, ClientResource view) {
        public String name() {
            return view.name();
        }
    }

    /** How long each site keeps what a client backs up. */
    public record SiteRetention(Retention local, Retention dr, boolean drMayExpireFirst) {
        private static final SiteRetention FOREVER = new SiteRetention(Retention.FOREVER, Retention.FOREVER, false);

        private static SiteRetention of(PolicyResource policy) {
            return new SiteRetention(
                    policy.retentionAt(Site.LOCAL), policy.retentionAt(Site.DR), policy.drMayExpireFirst());
        }

        /** Whether each site is certain to keep every piece that it would keep under {@code other}. */
        public boolean keepsAllOf(SiteRetention other) {
            return local.keepsAllOf(other.local)
                    && dr.keepsAllOf(other.dr)
                    && (other.drMayExpireFirst || !drMayExpireFirst);
        }

        /** Whether at least one site never expires a piece. */
        public boolean isForeverAtAnySite() {
            return local.forever() || dr.forever();
        }
    }

    public ClusterState state() {
        return state;
    }

    public Site activeSite() {
        return state.epoch().site();
    }

    public Mbr mbr() {
        return state.mbr()
                .orElseThrow(() -> ApiException.unavailable(
                        "This node has no MBR yet: it has not received the cluster state",
                        "Wait until the active site has adopted it"));
    }

    /** The client of a name or an id. */
    public Client client(String nameOrId) {
        return state.resource(Resource.Type.CLIENT, nameOrId)
                .or(() -> Uuids.parse(nameOrId).flatMap(state::resource))
                .filter(r -> r.resource().type() == Resource.Type.CLIENT)
                .map(StateQueries::toClient)
                .orElseThrow(() -> ApiException.notFound(
                        "There is no client '" + nameOrId + "'", "See the clients with: holdfast client list"));
    }

    public Optional<Client> client(UUID id) {
        return state.resource(id)
                .filter(r -> r.resource().type() == Resource.Type.CLIENT)
                .map(StateQueries::toClient);
    }

    /** Converts a certificate URI to {@code client NAME}, {@code node d1} or the like. Other text is returned unchanged. */
    public String displayName(String uri) {
        PeerIdentity peer;
        try {
            peer = PeerIdentity.parse(uri);
        } catch (FormatException e) {
            return uri;
        }
        return peer.role().equals(PeerIdentity.AGENT_ROLE)
                ? "client "
                        + Uuids.parse(peer.id())
                                .flatMap(this::client)
                                .map(c -> c.name())
                                .orElse(peer.id())
                : peer.role() + " " + peer.id();
    }

    /** Replaces the certificate URIs and agent ids in a message with display names. */
    public String withDisplayNames(String message) {
        return SUBJECT_PATTERN.matcher(message).replaceAll(found -> Matcher.quoteReplacement(subjectName(found)));
    }

    private String subjectName(MatchResult subject) {
        return subject.group(1) == null
                ? displayName(subject.group())
                : Uuids.parse(subject.group(1))
                        .flatMap(this::client)
                        .map(c -> "client " + c.name())
                        .orElse(subject.group());
    }

    public List<Client> clients() {
        if (visibleClients != null) {
            return visibleClients.stream().flatMap(id -> client(id).stream()).toList();
        }
        var all = state.resources(Resource.Type.CLIENT);
        return all.derived()
                .get(
                        CLIENTS_CACHE_KEY,
                        () -> all.stream().map(StateQueries::toClient).toList());
    }

    /** Returns a client's name, or its id if it was deleted. */
    public String clientName(UUID id) {
        return client(id).map(Client::name).orElseGet(id::toString);
    }

    private static Client toClient(VersionedResource client) {
        return new Client(client.resource().id(), client.asClient());
    }

    public GroupResource group(Client client) {
        return groupsByName.computeIfAbsent(
                client.view().group(), name -> GroupResource.of(requireResource(Resource.Type.GROUP, name, client)));
    }

    /** Returns a client's exclude patterns: its group's, then its own. The last match wins. */
    public List<String> excludes(Client client) {
        return Stream.concat(group(client).exclude().stream(), client.view().rules().exclude().stream())
                .toList();
    }

    /** Returns the schedule of a client's group, if it exists. */
    public Optional<ScheduleResource> schedule(Client client) {
        return schedulesByName.computeIfAbsent(
                group(client).schedule(),
                name -> state.resource(Resource.Type.SCHEDULE, name)
                        .map(found -> ScheduleResource.of(found.resource())));
    }

    public PolicyResource policy(Client client) {
        return policiesByGroup.computeIfAbsent(
                client.view().group(),
                _ -> PolicyResource.of(
                        requireResource(Resource.Type.POLICY, group(client).policy(), client)));
    }

    /** Returns a client's retention at each site; forever if the client, its group or its policy is gone. */
    public SiteRetention retentionOf(UUID client) {
        try {
            return client(client).map(c -> SiteRetention.of(policy(c))).orElse(SiteRetention.FOREVER);
        } catch (ApiException e) {
            LOG.warn("Data of client {} does not expire: {}", client, e.getMessage());
            return SiteRetention.FOREVER;
        }
    }

    /** Returns when a client's retention was last changed; 0 for never. */
    public long retentionChangedMicros(UUID client) {
        Optional<VersionedResource> group = client(client)
                .flatMap(c -> state.resource(Resource.Type.GROUP, c.view().group()));
        Optional<VersionedResource> policy = group.map(
                        g -> GroupResource.of(g.resource()).policy())
                .flatMap(name -> state.resource(Resource.Type.POLICY, name));
        return Stream.of(state.resource(client), group, policy)
                .flatMap(Optional::stream)
                .mapToLong(VersionedResource::retentionChangedMicros)
                .max()
                .orElse(0);
    }

    public DeviceResource device(Client client) {
        return DeviceResource.of(
                requireResource(Resource.Type.DEVICE, group(client).device(), client));
    }

    public List<DeviceResource> devices() {
        return StateResources.all(state, Resource.Type.DEVICE)
                .map(DeviceResource::of)
                .toList();
    }

    public CatalogResource catalog(Client client) {
        String name = client.view().catalog().orElseGet(() -> mbr().defaultCatalog());
        return CatalogResource.of(requireResource(Resource.Type.CATALOG, name, client));
    }

    /** Every catalog that has an address at the local site. */
    public List<CatalogResource> catalogs() {
        return StateResources.all(state, Resource.Type.CATALOG)
                .map(CatalogResource::of)
                .filter(c -> !c.combined())
                .toList();
    }

    /** Returns the catalogs' addresses at the local site. {@link NodeRpcClients#resolveAll} maps them to another site. */
    public List<Endpoint> catalogAddresses() {
        return catalogs().stream().map(CatalogResource::address).toList();
    }

    public DomainKeyResource domainKey(Client client) {
        return DomainKeyResource.of(
                requireResource(Resource.Type.DOMAIN_KEY, client.view().domainKey(), client));
    }

    private Resource requireResource(Resource.Type type, String name, Client client) {
        return state.resource(type, name)
                .map(VersionedResource::resource)
                .orElseThrow(() -> ApiException.refused(
                        "Client %s names the %s '%s', which does not exist".formatted(client.name(), type.word(), name),
                        "Create it, or change the client"));
    }

    // Address resolution

    /** Maps an identifier's logical addresses to the active site or, for a failed-over storage, to the site serving it. */
    AddressResolution resolve(Identifier logical) {
        return resolver().resolve(logical, placement);
    }

    /** Resolves an identifier as if everything were served at one site. */
    AddressResolution resolve(Identifier logical, Site site) {
        return resolver().resolve(logical, EndpointSiteMap.allAt(site));
    }

    private ClusterAddressResolver resolver() {
        return new ClusterAddressResolver(
                state.addresses(),
                state.mbr(),
                name -> state.resource(Resource.Type.CLIENT, name)
                        .filter(client -> isSurvivor(toClient(client)))
                        .isPresent(),
                at -> devices().stream().anyMatch(device -> device.storage().equals(at)));
    }

    /**
     * Resolves a logical identifier to its current addresses.
     *
     * @throws ApiException REFUSED, naming an address that has no mapping
     */
    public Identifier toPhysical(Identifier logical) {
        return requireResolved(resolve(logical));
    }

    private static Identifier requireResolved(AddressResolution resolution) {
        return switch (resolution) {
            case AddressResolution.Resolved resolved -> resolved.identifier();
            case AddressResolution.Refused refused ->
                throw ApiException.refused(refused.message(), "Add the mapping with: holdfast replication add --help");
        };
    }

    /** Returns the only site that still keeps a piece. Empty if both or neither do, or if that site was declared lost. */
    public Optional<Site> onlySiteKeeping(UUID piece) {
        return state.soleKeepingSite(piece).filter(site -> !state.isAbandoned(site) && !state.hasOneSite());
    }

    /** Resolves a read of a piece at the only site that keeps it, if any, and otherwise as usual. */
    private AddressResolution resolveForRead(Identifier logical, UUID piece) {
        return onlySiteKeeping(piece).map(site -> resolve(logical, site)).orElseGet(() -> resolve(logical));
    }

    /** The physical identifier that reads a piece. @throws ApiException as {@link #toPhysical} */
    public Identifier toPhysicalForRead(Identifier logical, UUID piece) {
        return requireResolved(resolveForRead(logical, piece));
    }

    /** Describes how an identifier that reads a piece currently resolves. */
    public IdentifierView viewForRead(Identifier logical, UUID piece) {
        return view(logical, resolveForRead(logical, piece));
    }

    /** Where a local endpoint is served at a site; empty when nothing maps it. */
    public Optional<Endpoint> addressAt(Endpoint local, Site site) {
        return resolver().resolveEndpoint(local, EndpointSiteMap.allAt(site));
    }

    /** Where a local endpoint is served now; empty when nothing maps it. */
    public Optional<Endpoint> currentAddress(Endpoint local) {
        return resolver().resolveEndpoint(local, placement);
    }

    /** Returns where a storage is served now, or its logical address if it has no mapping. */
    public Endpoint currentStorage(Endpoint storage) {
        return currentAddress(storage).orElse(storage);
    }

    /** Returns where a client's agent is dialled now; refuses if it has no mapping. */
    public Endpoint agentOf(Client client) {
        return toPhysical(new Identifier(client.view().address(), "READ", List.of(), ""))
                .endpoint();
    }

    /** Returns the storage that keeps a backup at a site; empty if it has no mapping. */
    public Optional<Endpoint> storageAt(CatalogRecord backup, Site site) {
        return addressAt(Identifier.parse(backup.location()).endpoint(), site);
    }

    public IdentifierView view(String logical) {
        return view(Identifier.parse(logical));
    }

    public IdentifierView view(Identifier logical) {
        return view(logical, resolve(logical));
    }

    /** An identifier as it would be dialled while a site is active. */
    public IdentifierView view(Identifier logical, Site site) {
        return view(logical, resolve(logical, site));
    }

    private static IdentifierView view(Identifier logical, AddressResolution resolution) {
        return switch (resolution) {
            case AddressResolution.Resolved resolved ->
                new IdentifierView(
                        logical.toString(),
                        resolved.identifier().toString(),
                        null,
                        resolved.rewrites().stream()
                                .map(r -> new IdentifierView.Rewrite(r.place(), r.from(), r.to(), r.rule()))
                                .toList());
            case AddressResolution.Refused refused ->
                new IdentifierView(logical.toString(), null, refused.message(), List.of());
        };
    }

    /** The clients that DR would back up at their own address if they answered. */
    public List<Client> possibleSurvivors() {
        return clients().stream().filter(this::canBeSurvivor).toList();
    }

    private boolean canBeSurvivor(Client client) {
        return lacksStandIn(client.view())
                && !client.view().retired()
                && !group(client).standInsOnly();
    }

    private static boolean lacksStandIn(ClientResource client) {
        return client.drAddress().isEmpty() && !client.isAtNeitherSite();
    }

    /** Whether DR backs up and restores a client at its own address. */
    public boolean isSurvivor(Client client) {
        return (assumedSurvivors == null ? state.isSurvivor(client.id()) : assumedSurvivors.contains(client.id()))
                && canBeSurvivor(client);
    }

    /** Why a client is not backed up while {@code site} is active; empty when it is. */
    public Optional<String> noBackupReason(Client client, Site site) {
        return client.view().retired()
                ? Optional.of("RETIRED: client %s is no longer backed up; its backups can be restored until they expire"
                        .formatted(client.name()))
                : suspensionReason(client, site);
    }

    /** Why a client cannot be reached while {@code site} is active; empty when it can. */
    public Optional<String> suspensionReason(Client client, Site site) {
        ClientResource view = client.view();
        if (site != Site.DR || !lacksStandIn(view) || isSurvivor(client)) {
            return Optional.empty();
        }
        String obstacle = canBeSurvivor(client)
                ? "waits until its own agent at " + view.address() + " answers DR"
                : view.retired() ? "is retired" : "its group " + view.group() + " allows stand-ins only";
        return Optional.of(
                "SUSPENDED_IN_DR: client %s has no DR address, and %s; its backups can be restored onto other clients"
                        .formatted(view.name(), obstacle));
    }

    /** The command that records who is suspended, and who is a survivor, while {@code site} is active. */
    public StateCommand.SetSuspended suspensionCommand(Site site) {
        Map<UUID, String> reasons = new HashMap<>();
        for (Client client : clients()) {
            if (site == Site.DR && isSurvivor(client)) {
                reasons.put(client.id(), StateCommand.SetSuspended.SURVIVOR);
            } else if (noBackupReason(client, site).isPresent()) {
                // Store only the keyword, because the entry may list thousands of clients.
                reasons.put(client.id(), client.view().retired() ? "RETIRED" : "SUSPENDED_IN_DR");
            }
        }
        return new StateCommand.SetSuspended(reasons);
    }

    /** Returns the id of the job that made a backup, as its row records it. */
    public static Optional<UUID> jobIdOf(CatalogRecord backup) {
        return Uuids.parse(backup.optional().getOrDefault("job", ""));
    }

    /** Derives an id from a name, so that every node and every retry gets the same one. */
    public static UUID idOf(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }
}
