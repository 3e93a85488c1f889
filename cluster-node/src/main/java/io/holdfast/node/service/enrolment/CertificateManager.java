package io.holdfast.node.service.enrolment;

import io.grpc.StatusRuntimeException;
import io.holdfast.common.Uuids;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CertificateApi;
import io.holdfast.node.api.CertificateView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.AgentCertIssuer;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.init.KeyringSlots;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.OperatorResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.Site;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.IssuerIdentity;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.Revocation;
import io.holdfast.transport.tls.RevocationList;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages this node's certificates, and renews those of its site's agents after two thirds of their lifetime. Also delivers
 * revocations and dedup domain moves from the cluster state to the agents. Thread-safe.
 *
 * <p>Every node does this for all agents of its site. One node is enough, and a duplicate renewal has no effect.
 */
public final class CertificateManager implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateManager.class);
    private static final Duration BUSY_INTERVAL = Duration.ofMillis(500);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(10);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);
    private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(30);
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);
    private static final Duration EXPIRY_CACHE_TTL = Duration.ofMinutes(1);
    private static final int MAX_CONCURRENT_PUSHES = 16;
    private static final Set<SiteRole> STABLE_ROLES = Set.of(SiteRole.ACTIVE, SiteRole.STANDBY, SiteRole.WITNESS);

    private final NodeConfig config;
    private final TlsMaterial tls;
    private final Map<String, TlsMaterial> identitiesBySubject = new LinkedHashMap<>();
    private final Optional<AgentCertIssuer> issuer;
    private final AgentCredentialUpdater updater;
    private final RevocationList revocations;
    private final Supplier<ClusterState> clusterState;
    private final BiConsumer<StateCommand, UUID> submit;
    private final Supplier<SiteRole> role;
    private final InstantSource clock;
    private final Map<UUID, AgentPoll> lastPollByClient = new ConcurrentHashMap<>();
    private List<VersionedResource> appliedRevocations = List.of();
    private @Nullable List<VersionedResource> previousClients;
    private volatile @Nullable ExpiringCertificates expiryCache;
    private final Semaphore pushPermits = new Semaphore(MAX_CONCURRENT_PUSHES);
    private final AgentCertPollThrottle throttle = new AgentCertPollThrottle();

    /** Digest of the revocation list in the previous round. */
    private String previousDigest;

    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

    private record ExpiringCertificates(Instant at, List<HostHealthReport.ExpiringCertificate> all) {}

    /**
     * The result of the last poll of an agent.
     *
     * @param validity null until the agent has presented a valid certificate
     * @param digest the {@link #updateDigest} of the last delivery
     * @param busy whether a poll is in progress
     * @param nextNanos when to poll again, unless there is an update to deliver
     * @param isReached whether the last poll returned a valid certificate
     */
    private record AgentPoll(
            @Nullable Validity validity,
            String digest,
            boolean busy,
            long nextNanos,
            @Nullable String problem,
            boolean isReached) {
        static final AgentPoll FIRST = new AgentPoll(null, "", true, 0, null, false);

        AgentPoll asBusy() {
            return new AgentPoll(validity, digest, true, 0, problem, isReached);
        }
    }

    /** Only the dates of an agent's certificate are kept: 10,000 parsed certificates take 50 MB. */
    private record Validity(Instant begins, Instant until) {
        static Validity of(X509Certificate agent) {
            return new Validity(
                    agent.getNotBefore().toInstant(), agent.getNotAfter().toInstant());
        }
    }

    /**
     * @param otherIdentities this node's certificates for its other roles
     * @param submit writes a command under an operation id, or throws
     * @param role supplies the current role of this node's site
     */
    public CertificateManager(
            NodeConfig config,
            TlsMaterial tls,
            List<TlsMaterial> otherIdentities,
            Optional<AgentCertIssuer> issuer,
            RevocationList revocations,
            Supplier<ClusterState> clusterState,
            BiConsumer<StateCommand, UUID> submit,
            Supplier<SiteRole> role,
            InstantSource clock) {
        this.config = config;
        this.tls = tls;
        this.issuer = issuer;
        this.updater = new AgentCredentialUpdater(config, tls, issuer, revocations, clusterState, clock);
        this.revocations = revocations;
        this.clusterState = clusterState;
        this.submit = submit;
        this.role = role;
        this.clock = clock;
        this.previousDigest = revocations.digest();
        identitiesBySubject.put(tls.identity().subject(), tls);
        otherIdentities.forEach(t -> identitiesBySubject.put(t.identity().subject(), t));
    }

    public void start(IdleBackoff backoff) {
        executor.execute(() -> run(backoff));
    }

    private void run(IdleBackoff backoff) {
        try {
            while (true) {
                try {
                    runRound();
                } catch (IOException | RuntimeException | OutOfMemoryError e) {
                    LOG.warn("Certificate maintenance failed: {}", e.toString());
                }
                backoff.sleep(BUSY_INTERVAL, IDLE_INTERVAL);
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    /** Applies new revocations, and polls the agents that are due. */
    private void runRound() throws IOException {
        ClusterState state = clusterState.get();
        if (!state.isSeeded()) {
            return;
        }
        boolean settled = STABLE_ROLES.contains(role.get());
        List<VersionedResource> revoked = state.resources(Resource.Type.REVOCATION);
        if (!revoked.equals(appliedRevocations)) {
            revocations.addAll(revoked.stream()
                    .map(r -> RevocationResource.of(r.resource()).signed())
                    .toList());
            appliedRevocations = revoked;
        }
        List<VersionedResource> clients = state.resources(Resource.Type.CLIENT);
        if (wasClientRemoved(clients)) {
            revocations.setClientFilter(this::isClient);
        }
        if (settled && !revocations.isCurrent()) {
            revocations.setCurrent(true);
        }
        if (config.site() == Site.WITNESS || issuer.isEmpty()) {
            return;
        }
        long now = System.nanoTime();
        String digest = revocations.digest();
        boolean isNew = !digest.equals(previousDigest);
        previousDigest = digest;
        if (lastPollByClient.size() > clients.size()) {
            lastPollByClient.keySet().removeIf(id -> state.resource(id).isEmpty());
        }
        // Revocations bypass the throttle.
        for (VersionedResource client : clients) {
            AgentPoll last = lastPollByClient.get(client.resource().id());
            if ((last == null
                            ? isNew
                            : !last.busy()
                                    && last.isReached()
                                    && !last.digest().equals(updateDigest(digest, client.resource())))
                    && hasKey(client.resource())) {
                startPoll(client.resource(), () -> pushUpdates(client.resource()));
            }
        }
        for (VersionedResource client : throttle.acquire(clients, one -> isPollDue(one.resource(), now), now)) {
            startPoll(client.resource(), () -> {
                try {
                    pollAgent(client.resource());
                } finally {
                    throttle.release();
                }
            });
        }
    }

    /** Returns a value that changes whenever there is a revocation or domain move to deliver to the client's agent. */
    private static String updateDigest(String revocationsDigest, Resource client) {
        String move = client.optional().get(DedupDomainMoveFields.MOVE_KEY);
        return move == null || DedupDomainMoveFields.isPending(client)
                ? revocationsDigest
                : revocationsDigest + " " + move.hashCode();
    }

    /** Whether a client was removed since the previous round. True in the first round. */
    @SuppressWarnings("ReferenceEquality") // the list instance is reused until a client changes
    private boolean wasClientRemoved(List<VersionedResource> clients) {
        List<VersionedResource> before = previousClients;
        previousClients = clients;
        return before == null
                || before != clients
                        && before.stream()
                                .anyMatch(one -> clusterState
                                        .get()
                                        .resource(one.resource().id())
                                        .isEmpty());
    }

    private boolean isClient(String id) {
        ClusterState state = clusterState.get();
        // The cluster state is briefly empty while a node changes its lineage.
        return !state.isSeeded()
                || Uuids.parse(id).flatMap(state::resource).isPresent()
                || id.equals(AgentCertIssuer.PROBE_AGENT_ID);
    }

    private boolean hasKey(Resource client) {
        return client.optional().containsKey(AgentPublicKey.fieldName(keySite(client)));
    }

    private boolean isPollDue(Resource client, long nowNanos) {
        AgentPoll last = lastPollByClient.get(client.id());
        return (last == null || !last.busy() && nowNanos - last.nextNanos() >= 0) && hasKey(client);
    }

    private void startPoll(Resource client, Runnable poll) {
        lastPollByClient.merge(client.id(), AgentPoll.FIRST, (last, _) -> last.asBusy());
        executor.execute(poll);
    }

    private void pushUpdates(Resource client) {
        try {
            pushPermits.acquire();
        } catch (InterruptedException e) {
            return; // closed
        }
        try {
            pollAgent(client);
        } finally {
            pushPermits.release();
        }
    }

    private void pollAgent(Resource client) {
        AgentPoll last = lastPollByClient.getOrDefault(client.id(), AgentPoll.FIRST);
        AgentPoll next;
        try {
            next = updateAgent(client);
        } catch (StatusRuntimeException e) {
            next = failedPoll(
                    last, String.valueOf(AgentReportTruncator.wrapError(e).getMessage()));
        } catch (ApiException e) {
            next = failedPoll(last, String.valueOf(e.getMessage()));
        } catch (CertificateException | FormatException e) {
            next = failedPoll(last, "Its agent shows no certificate that can be read");
        }
        String problem = next.problem();
        if (problem != null && !problem.equals(last.problem())) {
            LOG.info("Client {}: {}", client.name(), problem);
        }
        lastPollByClient.put(client.id(), next);
    }

    private static AgentPoll failedPoll(AgentPoll last, String why) {
        return new AgentPoll(
                last.validity(), last.digest(), false, System.nanoTime() + RETRY_DELAY.toNanos(), why, false);
    }

    /**
     * Returns the site whose enrolled key identifies the agent. That is this node's site, except that an active DR site also
     * manages the only agent of a device, roaming client or survivor.
     */
    private Site keySite(Resource client) {
        StateQueries queries = StateQueries.of(clusterState.get());
        return config.site() == Site.DR
                        && queries.activeSite() == Site.DR
                        && queries.client(client.id())
                                .filter(c -> c.view().isAtNeitherSite() || queries.isSurvivor(c))
                                .isPresent()
                ? Site.LOCAL
                : config.site();
    }

    private AgentPoll updateAgent(Resource client) throws CertificateException {
        ClientResource view = ClientResource.of(client);
        Endpoint address = config.site() == Site.DR ? view.drAddress().orElse(view.address()) : view.address();
        String digest = updateDigest(revocations.digest(), client);
        AgentCredentialUpdater.Result result = updater.update(client, keySite(client), address);
        return new AgentPoll(
                result.certificate().map(Validity::of).orElse(null),
                digest,
                false,
                System.nanoTime() + config.certificates().checkInterval().toNanos(),
                result.problem().orElse(null),
                result.certificate().isPresent());
    }

    // API calls

    /** Certifies an agent's recorded key. */
    String certify(CertificateApi.AgentToCertify agent) {
        AgentCertIssuer own = issuer();
        Resource client = StateResources.find(clusterState.get(), Resource.Type.CLIENT, agent.client())
                .orElseThrow(() -> ApiException.notFound(
                        "There is no client " + agent.client(), "See the clients with: holdfast client list"));
        return Pem.text(own.issue(client, Site.ofWord(agent.site()), revocations));
    }

    public String certifyImport(UUID client, PublicKey key) {
        return Pem.text(issuer().issueForImport(client, key, revocations));
    }

    private AgentCertIssuer issuer() {
        return issuer.orElseThrow(() -> ApiException.refused(
                "Node " + config.node() + " has no issuer of agents",
                "Ask a node of another site, or enrol this one again: holdfast node enrol " + config.node()));
    }

    /** Whether the cluster's member CA has signed a domain key. */
    public boolean isSigned(DomainKeyResource key) {
        return KeyringSlots.isSigned(key, tls.root(), revocations);
    }

    /** Installs the renewed certificates that belong to this node, and returns their subjects. */
    List<String> renew(CertificateApi.Renewals renewals) {
        List<String> renewed = new ArrayList<>();
        for (String pem : renewals.chains()) {
            List<X509Certificate> chain = Pem.certificates(pem);
            try {
                if (chain.get(0).getBasicConstraints() >= 0) {
                    String subject = IssuerIdentity.from(chain.get(0)).subject();
                    if (issuer.isPresent() && subject.equals("issuer/" + config.node())) {
                        issuer.get().renew(chain, tls);
                        renewed.add(subject);
                    }
                } else {
                    String subject = PeerIdentity.from(chain.get(0)).subject();
                    TlsMaterial material = identitiesBySubject.get(subject);
                    if (material != null) {
                        material.renew(chain);
                        renewed.add(subject);
                    }
                }
            } catch (CertificateException e) {
                throw ApiException.refused(
                        "Node " + config.node() + ": " + e.getMessage(), "See: holdfast certificates");
            } catch (IOException e) {
                throw ApiException.failed(
                        "Node " + config.node() + " cannot save its certificate: " + e.getMessage(),
                        "Check its disk, then repeat it");
            }
        }
        return renewed;
    }

    /** Writes a revocation to the cluster state, and applies it on this node at once. */
    ResourceView revoke(CertificateApi.Revoke request, UUID id) {
        Revocation revocation;
        try {
            revocation = tls.verifyRevocation(request.signed());
        } catch (CertificateException | FormatException e) {
            throw ApiException.usage(
                    String.valueOf(e.getMessage()),
                    "See: holdfast client revoke --help, and the same of node and operator");
        }
        Instant now = clock.instant();
        if (Duration.between(revocation.until(), now).abs().compareTo(MAX_CLOCK_SKEW) > 0) {
            throw ApiException.usage(
                    "Refused a revocation of %s: at node %s it is %s".formatted(revocation.until(), config.node(), now),
                    "Set the clocks right, and repeat it");
        }
        Resource resource = new RevocationResource(
                        revocation.subjects().getFirst() + " " + revocation.until(),
                        revocation.text(),
                        request.who() == null ? "operator" : request.who(),
                        request.reason() == null ? "" : request.reason())
                .toResource(id);
        // Names have one-second resolution, so a revocation repeated within a second already
        // exists.
        Optional<Resource> same = clusterState
                .get()
                .resource(Resource.Type.REVOCATION, resource.name())
                .map(VersionedResource::resource)
                .filter(there -> RevocationResource.of(there)
                        .line()
                        .filter(line -> line.subjects().containsAll(revocation.subjects()))
                        .isPresent());
        if (same.isEmpty()) {
            submit.accept(new StateCommand.PutResource(resource, StateCommand.MUST_NOT_EXIST), id);
        }
        submit.accept(
                new StateCommand.AuditNote(
                        request.who() == null ? "operator" : request.who(),
                        "revoked certificates: " + request.reason(),
                        String.join(", ", revocation.subjects())),
                UUID.randomUUID());
        try {
            revocations.addAll(List.of(revocation.text()));
        } catch (IOException e) {
            LOG.warn("Revocations are not kept at {}: {}", config.data(), e.toString());
        }
        return ResourceView.of(same.orElse(resource), 1);
    }

    // Views

    /** Returns the certificates that this node knows of without querying other nodes. */
    public List<CertificateView> knownCertificates() {
        List<CertificateView> all = new ArrayList<>();
        identitiesBySubject.forEach((subject, t) -> all.add(view(subject, subject, t.chain(), true)));
        issuer.ifPresent(i -> all.add(view("issuer/" + config.node(), "agents of " + config.node(), i.chain(), true)));
        X509Certificate members = tls.chain().getLast();
        if (tls.chain().size() > 1) {
            all.add(view("issuer/members", "issuer of members", List.of(members), false));
        }
        all.add(view("root", "root", List.of(tls.root()), false));
        ClusterState state = clusterState.get();
        for (VersionedResource resource : state.resources(Resource.Type.OPERATOR)) {
            OperatorResource operator = OperatorResource.of(resource.resource());
            Instant until = Instant.parse(operator.until());
            boolean revoked = isRevoked("operator/" + operator.name(), until);
            all.add(new CertificateView(
                    "operator/" + operator.name(),
                    operator.name(),
                    "record",
                    Moment.at(until),
                    !revoked && clock.instant().plus(EXPIRY_WARNING_PERIOD).isAfter(until),
                    revoked ? "revoked" : null,
                    null));
        }
        for (VersionedResource client : state.resources(Resource.Type.CLIENT)) {
            AgentPoll last = lastPollByClient.get(client.resource().id());
            if (last != null) {
                all.add(agentView(client.resource(), last));
            }
        }
        return all;
    }

    private boolean isRevoked(String subject, Instant until) {
        return revocations
                .revokedUntil(subject)
                .filter(r -> !until.minus(ClusterFolderCreator.MEMBER_VALIDITY).isAfter(r))
                .isPresent();
    }

    private CertificateView agentView(Resource client, AgentPoll last) {
        String name = client.name() + " (" + config.site().word() + ")";
        String subject = "agent/" + client.id();
        Validity validity = last.validity();
        if (validity == null) {
            return new CertificateView(
                    subject,
                    name,
                    config.node(),
                    null,
                    false,
                    last.problem() == null ? "not asked yet" : last.problem(),
                    null);
        }
        try {
            tls.revocations().check(subject, validity.begins());
        } catch (CertificateException e) {
            return new CertificateView(subject, name, config.node(), null, false, "revoked", null);
        }
        return new CertificateView(
                subject,
                name,
                config.node(),
                Moment.at(validity.until()),
                // Renewal starts with a third left, so reaching a quarter means that it is failing.
                updater.expiresWithin(0.25, validity.until()),
                last.problem(),
                null);
    }

    private CertificateView view(String subject, String name, List<X509Certificate> chain, boolean renewable) {
        Instant until = chain.get(0).getNotAfter().toInstant();
        Duration third =
                Duration.between(chain.get(0).getNotBefore().toInstant(), until).dividedBy(3);
        Duration soon = third.compareTo(EXPIRY_WARNING_PERIOD) < 0 ? third : EXPIRY_WARNING_PERIOD;
        return new CertificateView(
                subject,
                name,
                config.node(),
                Moment.at(until),
                clock.instant().plus(soon).isAfter(until),
                null,
                renewable ? Pem.text(chain) : null);
    }

    /** Returns a placeholder for the certificates of an unreachable node. */
    static CertificateView unreachableView(NodeAddress node) {
        String identity = PeerIdentity.NODE_ROLE + "/" + node.id();
        return new CertificateView(identity, identity, node.id(), null, false, "the node did not answer", null);
    }

    /** Returns the certificates that expire soon and need attention. Cached for a minute. */
    public List<HostHealthReport.ExpiringCertificate> expiringSoon() {
        ExpiringCertificates last = expiryCache;
        Instant now = clock.instant();
        if (last == null || Duration.between(last.at(), now).abs().compareTo(EXPIRY_CACHE_TTL) >= 0) {
            last = new ExpiringCertificates(
                    now,
                    knownCertificates().stream()
                            .filter(CertificateView::endsSoon)
                            .filter(c -> c.until() != null)
                            .map(c -> new HostHealthReport.ExpiringCertificate(
                                    c.identity(),
                                    c.name(),
                                    Objects.requireNonNull(c.until()).micros(),
                                    Objects.requireNonNullElse(c.problem(), "")))
                            .toList());
            expiryCache = last;
        }
        return last.all();
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
