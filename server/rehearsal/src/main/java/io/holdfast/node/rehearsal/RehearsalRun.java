package io.holdfast.node.rehearsal;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.DumpCheck;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.HelloRequest;
import io.holdfast.agent.proto.v1.RehearsalGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.SampleOrder;
import io.holdfast.agent.proto.v1.SampleReply;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogException;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.common.LogSanitizer;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.RehearsalCoverage;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.StepView;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.JobOrderFactory;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Site;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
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
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One rehearsal in an open {@link RehearsalSandbox}: mode switch, rewriting, first write, sample restores, and what was measured.
 * Failed checks are recorded as findings; an interruption is thrown. Not thread-safe.
 */
final class RehearsalRun {
    private static final Logger LOG = LoggerFactory.getLogger(RehearsalRun.class);
    private static final Duration HELLO_TIMEOUT = Duration.ofSeconds(3);

    /** Sampling stops after this time, because the command that waits for the report gives up after 30 minutes. */
    private static final Duration TIME_LIMIT = Duration.ofMinutes(25);

    private static final int MAX_FINDINGS = 100;

    /** With {@link #MAX_ALL_PROBLEMS}, bounds the size of the report. */
    private static final int MAX_SAMPLE_PROBLEMS = 20;

    private static final int MAX_ALL_PROBLEMS = 300;
    private static final int MAX_DATABASES = 300;

    private final UUID id;
    private final String nodeId;
    private final SiteStateMachineConfig config;
    private final int maxSamples;
    private final long startMicros;
    private final long startNanos = System.nanoTime();
    private final List<StepView> steps = new ArrayList<>();
    private final List<RehearsalView.Client> clients = new ArrayList<>();
    private final List<RehearsalView.Sample> samples = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> gaps = new ArrayList<>();
    private final Map<UUID, Endpoint> sampleAgents = new ConcurrentHashMap<>();

    /** Clients without a stand-in whose own agent answers. They are in production, so they restore no samples. */
    private final Set<UUID> reachableSurvivors = ConcurrentHashMap.newKeySet();

    private long stepNanos = startNanos;
    private long failoverStartNanos = startNanos;
    private @Nullable Epoch sandboxEpoch;
    private @Nullable UUID sandboxLineage;
    private RehearsalView.Snapshot snapshot = new RehearsalView.Snapshot(0, "unknown", 0, 0, 0, 0);
    private @Nullable Long writableMillis;
    private @Nullable Long firstCriticalMillis;
    private @Nullable Long firstByteMillis;
    private @Nullable Long allSamplesMillis;

    RehearsalRun(UUID id, String nodeId, SiteStateMachineConfig config, int maxSamples, long startMicros) {
        this.id = id;
        this.nodeId = nodeId;
        this.config = config;
        this.maxSamples = maxSamples;
        this.startMicros = startMicros;
    }

    // ---------------------------------------------------------------- findings

    public void recordStep(String name, String detail) {
        long now = System.nanoTime();
        steps.add(new StepView(name, (now - stepNanos) / 1_000_000, detail));
        stepNanos = now;
    }

    public void addProblem(String message) {
        LOG.warn("Rehearsal {}: {}", id, message);
        if (problems.size() < MAX_FINDINGS) {
            problems.add(message);
        }
    }

    void addGap(String message) {
        if (gaps.size() < MAX_FINDINGS) {
            gaps.add(message);
        }
    }

    private Duration timeLeft() {
        return TIME_LIMIT.minusNanos(System.nanoTime() - startNanos);
    }

    /** Allows one sample half of the remaining time, so that a hung agent leaves time for the others. */
    private Duration sampleTimeout() {
        return timeLeft().dividedBy(2);
    }

    private Long millisSinceFailover() {
        return (System.nanoTime() - failoverStartNanos) / 1_000_000;
    }

    // ---------------------------------------------------------------- steps

    /**
     * Runs all steps of the rehearsal.
     *
     * @param production the node's live catalog, queried for rows that the sandbox's copy lacks
     */
    void execute(RehearsalSandbox sandbox, CatalogDatabase production)
            throws IOException, CatalogException, InterruptedException {
        ClusterState before = sandbox.tail().materialize();
        List<JobRecord> protectedJobs = before.jobs().stream()
                .filter(j -> j.isProtected() && j.pieceHeader().isPresent())
                .filter(j -> !j.isExpired() && !hasExpiredHere(before, j))
                .toList();
        snapshot = new RehearsalView.Snapshot(
                sandbox.tail().lastIndex(),
                before.replicationStatus().mode().name(),
                before.resources().size(),
                sandbox.catalog().status().pieces(),
                protectedJobs.size(),
                before.jobsAtRisk().size());
        recordStep("snapshot", "log entry " + snapshot.entries() + ", " + snapshot.pieces() + " backups");

        failoverStartNanos = System.nanoTime();
        SandboxFailover site = new SandboxFailover(sandbox.failoverEnvironment(), config, this::recordStep);
        sandboxLineage = site.lineage();
        ClusterState active = site.promote(before.epoch(), startMicros);
        sandboxEpoch = active.epoch();
        var _ = site.write(new StateCommand.AuditNote("rehearsal", "first write", id.toString()));
        writableMillis = millisSinceFailover();
        recordStep("first write", "acknowledged in the sandbox");

        StateQueries queries = StateQueries.of(active);
        RequestContext context = WireCodec.rehearsalContext(sandbox.cluster(), active.epoch());
        probeAgents(sandbox, queries, context);
        checkAddressMapping(queries);
        recordStep("rewriting", Counts.of(clients.size(), "client"));

        List<CatalogRow> whole = restorableRows(sandbox, production, protectedJobs);
        recordStep("protected pieces", whole.size() + " of " + protectedJobs.size() + " can be found");
        List<CatalogRow> chosen = chooseSamples(queries, whole);
        for (CatalogRow row : chosen) {
            if (timeLeft().isNegative()) {
                addGap("%s backups were not sampled: %s minutes had passed"
                        .formatted(chosen.size() - samples.size(), TIME_LIMIT.toMinutes()));
                break;
            }
            samples.add(sample(sandbox, queries, context, row));
        }
        allSamplesMillis = samples.isEmpty() ? null : millisSinceFailover();
        recordStep("samples", samples.size() + " backups");
        if (samples.isEmpty()) {
            addGap(
                    maxSamples == 0
                            ? "No backup was sampled: --pieces 0"
                            : whole.isEmpty()
                                    ? "No backup was sampled: none is protected yet"
                                    : "No backup was sampled: the clients of all were revoked since");
        }
    }

    /** Whether the job's backup has expired at this site while the other site keeps it. */
    private boolean hasExpiredHere(ClusterState state, JobRecord job) {
        return job.piece()
                .flatMap(state::soleKeepingSite)
                .filter(keeper -> keeper != config.site())
                .isPresent();
    }

    /** Probes, in parallel, every agent that this site would use. */
    private void probeAgents(RehearsalSandbox sandbox, StateQueries queries, RequestContext context)
            throws InterruptedException {
        Map<UUID, Endpoint> asked = new HashMap<>();
        for (Client client : queries.clients()) {
            if (queries.suspensionReason(client, config.site()).isEmpty()) {
                queries.addressAt(client.view().address(), config.site()).ifPresent(at -> asked.put(client.id(), at));
            }
        }
        Set<UUID> own = new HashSet<>();
        for (Client client : config.site() == Site.DR ? queries.possibleSurvivors() : List.<Client>of()) {
            own.add(client.id());
            asked.put(client.id(), client.view().address());
        }
        // No sample is restored on a roaming client.
        queries.clients().stream()
                .filter(client -> client.view().roaming() && client.view().isAtNeitherSite())
                .forEach(client -> own.add(client.id()));
        HelloRequest hello = HelloRequest.newBuilder().setContext(context).build();
        try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
            asked.forEach((client, at) ->
                    callers.execute(() -> probeAgent(sandbox, client, at, hello, own.contains(client))));
        }
        sandbox.requireNotStopped();
    }

    private void probeAgent(RehearsalSandbox sandbox, UUID client, Endpoint at, HelloRequest hello, boolean isOwn) {
        try {
            var _ = agent(sandbox, at, client, HELLO_TIMEOUT).hello(hello);
            if (isOwn) {
                reachableSurvivors.add(client);
            } else {
                sampleAgents.put(client, at);
            }
        } catch (StatusRuntimeException e) {
            LOG.info("Agent {} does not answer: {}", at, RpcErrors.of(e).getMessage());
        }
    }

    private static RehearsalGrpc.RehearsalBlockingStub agent(
            RehearsalSandbox sandbox, Endpoint at, UUID client, Duration limit) {
        return RehearsalGrpc.newBlockingStub(sandbox.channels().channel(at, PeerIdentity.AGENT_ROLE, client.toString()))
                .withDeadlineAfter(limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Resolves the identifiers of each client that is still backed up, as they would be dialled in the new epoch. */
    private void checkAddressMapping(StateQueries queries) {
        List<Client> sorted = queries.clients().stream()
                .filter(client -> !client.view().retired())
                .sorted(Comparator.comparing((Client c) -> !c.view().critical()).thenComparing(c -> c.name()))
                .toList();
        for (Client client : sorted) {
            boolean critical = client.view().critical();
            Optional<String> suspended = queries.suspensionReason(client, config.site());
            List<IdentifierView> identifiers = ApiViewFactory.identifiers(queries, client).stream()
                    .map(queries::view)
                    .toList();
            String refused = identifiers.stream()
                    .map(IdentifierView::refusal)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse("");
            boolean reached = reachableSurvivors.contains(client.id());
            boolean roams = client.view().roaming() && client.view().isAtNeitherSite();
            String reason = roams && refused.isEmpty()
                    ? reached ? "roams, and is connected to DR" : "roams, and is away or cannot reach DR"
                    : reached
                            ? "if lost with its site. Its own agent answers DR, so it goes on if it survives"
                            : suspended.orElse(refused);
            String fate = suspended.isPresent() ? "SUSPENDED" : refused.isEmpty() ? "GOES_ON" : "REFUSED";
            Endpoint at = sampleAgents.get(client.id());
            if (critical && !fate.equals("GOES_ON")) {
                addProblem("Critical client "
                        + client.name()
                        + (reached ? " would not continue " : " would not continue: ")
                        + reason);
            } else if (fate.equals("REFUSED")) {
                addGap("Client " + client.name() + " would not continue: " + reason);
            } else if (fate.equals("GOES_ON") && at == null && !roams) {
                String agentAddress = queries.addressAt(client.view().address(), config.site())
                        .map(Endpoint::toString)
                        .orElse("?");
                addGap("The agent of client %s at %s does not answer: its backups would wait for it"
                        .formatted(client.name(), agentAddress));
            }
            if (critical && fate.equals("GOES_ON") && at != null && firstCriticalMillis == null) {
                firstCriticalMillis = canBackUp(queries, client) ? millisSinceFailover() : null;
            }
            if (clients.size() < RehearsalCoverage.MOST_CLIENTS) {
                clients.add(new RehearsalView.Client(
                        client.name(),
                        critical,
                        fate,
                        queries.withSurvivors(reachableSurvivors)
                                .addressAt(client.view().address(), config.site())
                                .map(Endpoint::toString)
                                .orElse(null),
                        at != null || reached,
                        identifiers,
                        reason));
            }
        }
    }

    /** Whether the client's device, catalog and dedup domain exist. Records a problem if not. */
    private boolean canBackUp(StateQueries queries, Client client) {
        try {
            var _ = queries.domainKey(client);
            var _ = queries.device(client);
            var _ = queries.catalog(client);
            return true;
        } catch (ApiException e) {
            addProblem("Critical client %s could not be backed up: %s".formatted(client.name(), e.getMessage()));
            return false;
        }
    }

    /** Returns the catalog rows of protected backups, and records a problem for each that is missing here. */
    private List<CatalogRow> restorableRows(RehearsalSandbox sandbox, CatalogDatabase production, List<JobRecord> jobs)
            throws IOException, CatalogException, InterruptedException {
        List<CatalogRow> rows = new ArrayList<>();
        for (JobRecord job : jobs) {
            sandbox.requireNotStopped();
            UUID piece = job.piece().orElseThrow();
            Optional<CatalogPiece> row = sandbox.catalog().get(piece);
            if (row.isEmpty()) {
                if (!isForgotten(production, piece)) {
                    addProblem(
                            "Backup %s is shown as protected, and the catalog here lacks it. See: holdfast catalog rebuild --help"
                                    .formatted(piece));
                }
            } else if (!sandbox.view().holds(row.get().row().header())) {
                addProblem("Backup %s is shown as protected, and the storage here lacks it".formatted(piece));
            } else {
                rows.add(row.get().row());
            }
        }
        return rows;
    }

    private static boolean isForgotten(CatalogDatabase production, UUID piece) throws CatalogException {
        return production.get(piece).filter(p -> p.forgotten().isPresent()).isPresent();
    }

    /**
     * Picks each client's default backup, critical clients first, then the newest other backups. Skips any that a since revoked
     * client may have made.
     */
    private List<CatalogRow> chooseSamples(StateQueries queries, List<CatalogRow> rows) {
        BiPredicate<UUID, Long> revoked = queries.state().revokedSince();
        List<CatalogRow> newest = rows.stream()
                .filter(r -> !revoked.test(r.record().client(), r.record().backupTimeMicros()))
                .sorted(Comparator.comparingLong((CatalogRow r) -> r.record().backupTimeMicros())
                        .thenComparing(CatalogRow::piece)
                        .reversed())
                .toList();
        Map<UUID, CatalogRow> first = new LinkedHashMap<>();
        BackupQuery query = BackupQuery.at(startMicros).whole();
        newest.stream()
                .collect(Collectors.groupingBy(r -> r.record().client(), LinkedHashMap::new, Collectors.toList()))
                .forEach((client, own) -> query.choose(
                                own.stream(), r -> BackupFactsReader.of(queries.state(), r.record()))
                        .backup()
                        .ifPresent(r -> first.put(client, r)));
        Predicate<UUID> isCritical = client ->
                queries.client(client).filter(c -> c.view().critical()).isPresent();
        List<CatalogRow> order = new ArrayList<>(first.values());
        order.sort(Comparator.comparing(row -> !isCritical.test(row.record().client())));
        newest.stream().filter(r -> !first.containsValue(r)).forEach(order::add);
        return order.subList(0, Math.min(maxSamples, order.size()));
    }

    // ---------------------------------------------------------------- samples

    private RehearsalView.Sample sample(
            RehearsalSandbox sandbox, StateQueries queries, RequestContext context, CatalogRow row)
            throws IOException, InterruptedException {
        String why = "its client has no stand-in that answers";
        for (Client holder : keyHolders(queries, row)) {
            try {
                return restoreSample(sandbox, queries, context, row, holder);
            } catch (RemoteException.Refused e) {
                if (e.code() != ErrorDetail.Code.FULL && e.code() != ErrorDetail.Code.REFUSED) {
                    return failedSample(row, holder, String.valueOf(e.getMessage()));
                }
                why = AgentReportTruncator.truncateLine(e.getMessage());
            } catch (RemoteException e) {
                why = AgentReportTruncator.truncateLine(e.getMessage());
            } catch (ApiException e) {
                why = e.getMessage();
            }
            sandbox.requireNotStopped();
        }
        addGap("Backup %s was not restored but checked chunk by chunk, without its key: %s"
                .formatted(row.piece(), why));
        return verifyFrames(sandbox, row);
    }

    /** Returns the clients whose reachable agent can decrypt the backup: at most the backup's own client. */
    private List<Client> keyHolders(StateQueries queries, CatalogRow row) {
        return queries.clients().stream()
                .filter(c -> sampleAgents.containsKey(c.id()))
                .filter(c -> c.id().equals(row.record().client()))
                .toList();
    }

    private RehearsalView.Sample restoreSample(
            RehearsalSandbox sandbox, StateQueries queries, RequestContext context, CatalogRow row, Client holder)
            throws RemoteException {
        Identifier dialled = queries.toPhysical(
                JobPlanner.readIdentifier(Identifier.parse(row.record().location()), row.piece()));
        UUID sample = UUID.randomUUID();
        UUID domain = JobPlanner.domainKeyOf(queries, row.record()).domain();
        var ticket = JobOrderFactory.readTicket(sample, holder, domain, row.header());
        Identifier input = new Identifier(sandbox.storage(), dialled.method(), dialled.params(), dialled.location());
        SampleOrder order = SampleOrder.newBuilder()
                .setContext(context)
                .setSample(WireCodec.bytes(sample))
                .setTicket(sandbox.ticket(ticket, Epoch.decode(context.getEpoch())))
                .setInput(input.toString())
                .setPiece(WireCodec.bytes(row.piece()))
                .setPieceHeader(WireCodec.bytes(row.header()))
                .setTold(JobOrderFactory.reportedSize(row.record()))
                .build();
        long atOrder = millisSinceFailover();
        Duration share = sampleTimeout();
        SampleReply reply;
        try {
            reply = agent(sandbox, Objects.requireNonNull(sampleAgents.get(holder.id())), holder.id(), share)
                    .sample(order);
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
                sampleAgents.remove(holder.id());
                throw new RemoteException.Unknown(
                        "the agent of client %s did not restore it within %s s, and is not asked again"
                                .formatted(holder.name(), share.toSeconds()),
                        e);
            }
            throw AgentReportTruncator.wrapError(e);
        }
        long took = millisSinceFailover() - atOrder;
        if (firstByteMillis == null) {
            firstByteMillis = atOrder + Math.clamp(reply.getFirstByteMillis(), 0, took);
        }
        List<String> errors = new ArrayList<>(reply.getProblemsList());
        List<RehearsalView.Database> databases = new ArrayList<>();
        for (DumpCheck dump : reply.getDumpsList()) {
            String text = dump.getSource() + ": " + dump.getText();
            if (dump.getResult() == DumpCheck.Result.FAILED) {
                errors.add(text);
            } else if (dump.getResult() != DumpCheck.Result.LOADED && dump.getResult() != DumpCheck.Result.HOST_FITS) {
                addGap("A source of client %s: %s".formatted(holder.name(), AgentReportTruncator.quoted(text)));
            }
            if (databases.size() < Math.max(1, MAX_DATABASES / maxSamples)) {
                databases.add(new RehearsalView.Database(
                        LogSanitizer.of(dump.getSource(), 100), dump.getResult().name()));
            }
        }
        return new RehearsalView.Sample(
                row.piece(),
                row.record().clientName(),
                row.record().dataPiece(),
                "RESTORED",
                holder.name(),
                AgentReportTruncator.clampCount(reply.getFiles()),
                AgentReportTruncator.clampCount(reply.getBytes()),
                AgentReportTruncator.clampCount(reply.getChunks()),
                Math.clamp(reply.getMillis(), 0, took),
                recordSampleProblems(
                        row, errors.stream().map(AgentReportTruncator::quoted).toList()),
                databases);
    }

    /** Records a sample's problems, and returns the truncated list for its section of the report. */
    private List<String> recordSampleProblems(CatalogRow row, List<String> errors) {
        int max = Math.clamp(MAX_ALL_PROBLEMS / Math.max(1, maxSamples), 1, MAX_SAMPLE_PROBLEMS);
        List<String> kept = errors.stream()
                .limit(max)
                .map(AgentReportTruncator::truncateLine)
                .toList();
        kept.forEach(p -> addProblem(
                "Backup %s of client %s: %s".formatted(row.piece(), row.record().clientName(), p)));
        return kept;
    }

    private RehearsalView.Sample failedSample(CatalogRow row, Client holder, String message) {
        return new RehearsalView.Sample(
                row.piece(),
                row.record().clientName(),
                row.record().dataPiece(),
                "RESTORED",
                holder.name(),
                0,
                0,
                0,
                0,
                recordSampleProblems(row, List.of(message)),
                List.of());
    }

    private RehearsalView.Sample verifyFrames(RehearsalSandbox sandbox, CatalogRow row)
            throws IOException, InterruptedException {
        long from = System.nanoTime();
        FrameIntegrityCheck.Result found = FrameIntegrityCheck.run(
                sandbox, row.header(), System.nanoTime() + sampleTimeout().toNanos());
        if (!found.whole()) {
            addGap("Backup %s is checked in part: its share of %s minutes had passed"
                    .formatted(row.piece(), TIME_LIMIT.toMinutes()));
        }
        return new RehearsalView.Sample(
                row.piece(),
                row.record().clientName(),
                row.record().dataPiece(),
                "FRAMES",
                null,
                0,
                found.bytes(),
                found.frames(),
                (System.nanoTime() - from) / 1_000_000,
                recordSampleProblems(row, found.problems()),
                List.of());
    }

    // ---------------------------------------------------------------- the report

    /** Builds the report from the results so far. */
    public RehearsalView view(Epoch productionEpoch, boolean untouched) {
        return new RehearsalView(
                id,
                nodeId,
                config.site().word(),
                Moment.of(startMicros),
                (System.nanoTime() - startNanos) / 1e9,
                !problems.isEmpty()
                        ? RehearsalView.Verdict.FAILED
                        : gaps.isEmpty() ? RehearsalView.Verdict.PASSED : RehearsalView.Verdict.GAPS,
                productionEpoch.toString(),
                sandboxEpoch == null ? null : sandboxEpoch.toString(),
                sandboxEpoch == null ? null : sandboxLineage,
                snapshot,
                new RehearsalView.Rto(writableMillis, firstCriticalMillis, firstByteMillis, allSamplesMillis),
                steps,
                clients,
                samples,
                problems,
                gaps,
                untouched,
                null);
    }
}
