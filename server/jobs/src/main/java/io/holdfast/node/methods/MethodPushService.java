package io.holdfast.node.methods;

import io.grpc.Context;
import io.holdfast.agent.packages.PackageFileStore;
import io.holdfast.agent.packages.PackageManifest;
import io.holdfast.agent.packages.SignedAdminStatement;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.MethodApi;
import io.holdfast.node.api.MethodApi.Check;
import io.holdfast.node.api.Moment;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pushes methods and hooks to agents: before each job, on request, and automatically. One node per site checks all its site's agents hourly
 * and when a statement or client changes, so DR stand-ins have their methods before a disaster. Without statements, no agent is
 * contacted. Thread-safe.
 */
public final class MethodPushService implements MethodApi, JobRunner.Preparation, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MethodPushService.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(30);
    static final Duration CHECK_INTERVAL = Duration.ofHours(1);
    static final Duration RETRY_DELAY = Duration.ofMinutes(1);
    private static final int MAX_CONCURRENT_CHECKS = 16;

    /** The other nodes, as this one sees them now. */
    public interface Peers {
        /** Returns the other reachable nodes that store packages. */
        List<MethodApi> otherNodes();

        /** Whether this node is responsible for the agents of its site. */
        boolean managesAgents();
    }

    /** An agent's last check, with the statements' digest and the client's version at that time. */
    private record LastRound(String digest, long clientVersion, Instant at, Duration recheckDelay) {
        /** Uses the absolute difference, so that setting the clock back does not delay a check. */
        boolean isDue(Instant now) {
            return Duration.between(at, now).abs().compareTo(recheckDelay) >= 0;
        }
    }

    private record Key(UUID client, String method) {}

    private final String node;
    private final Site site;
    private final String repositoryLocation;
    private final Supplier<ClusterState> clusterState;
    private final NodeRpcClients rpcClients;
    private final Peers peers;
    private final InstantSource clock;
    private final MethodPackageMirror mirror;
    private final HookDeliveries hooks;
    private final Set<UUID> hookVisitsInProgress = ConcurrentHashMap.newKeySet();
    private final Semaphore hookPermits = new Semaphore(MAX_CONCURRENT_CHECKS, true);
    private final Map<UUID, LastRound> lastRoundByClient = new ConcurrentHashMap<>();
    private final Set<UUID> clientsInProgress = ConcurrentHashMap.newKeySet();
    private final Map<Key, Check> checks = new ConcurrentHashMap<>();
    private final Map<Key, Check> failures = new ConcurrentHashMap<>();
    private final Map<UUID, Lock> locksByClient = new ConcurrentHashMap<>();
    private final Semaphore checkPermits = new Semaphore(MAX_CONCURRENT_CHECKS);
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();

    /** Creates the service of one node, which stores packages in the folder that the MBR names. */
    public MethodPushService(
            NodeConfig config,
            Mbr mbr,
            Supplier<ClusterState> clusterState,
            NodeRpcClients rpcClients,
            Peers peers,
            InstantSource clock) {
        this.node = config.node();
        this.site = config.site();
        this.repositoryLocation = "nodes:" + mbr.methodFolder();
        this.clusterState = clusterState;
        this.rpcClients = rpcClients;
        this.peers = peers;
        this.clock = clock;
        this.mirror = new MethodPackageMirror(config.data().resolve(mbr.methodFolder()), peers::otherNodes, clock);
        this.hooks = new HookDeliveries(rpcClients, mirror, clock);
    }

    /** Returns the built-in methods and those that can be pushed to an agent. */
    public static Set<String> availableMethods(ClusterState state) {
        Set<String> names = new HashSet<>(Source.BUILT_IN);
        names.addAll(packagedMethods(state));
        return names;
    }

    /** The methods that come as packages. Each takes the place of a built-in one of its name. */
    public static List<String> packagedMethods(ClusterState state) {
        return MethodStatements.from(state).rollouts().values().stream()
                .filter(rollout ->
                        rollout.current().isPresent() || rollout.next().isPresent())
                .map(rollout -> rollout.name())
                .toList();
    }

    /**
     * Returns this site's non-transient push failures, sorted by method and client. Empty unless this node manages the agents,
     * since other nodes' results may be stale.
     */
    public List<Check> failures() {
        if (failures.isEmpty() || !peers.managesAgents()) {
            return List.of();
        }
        StateQueries queries = StateQueries.of(clusterState.get());
        Set<String> methods = MethodStatements.from(queries.state()).rollouts().keySet();
        failures.keySet()
                .removeIf(key -> !methods.contains(key.method())
                        || queries.client(key.client())
                                .filter(c -> !c.view().retired())
                                .flatMap(this::agentAddress)
                                .isEmpty());
        return failures.values().stream()
                .sorted(Comparator.comparing(Check::method).thenComparing(Check::client))
                .toList();
    }

    /** Returns the hooks that agents of this site refuse, sorted by hook and client. Each check's method is a hook's name. */
    public List<Check> hookFailures() {
        StateQueries queries = StateQueries.of(clusterState.get());
        return hooks().stream()
                .flatMap(machine -> machine.hooks().stream()
                        .filter(check -> check.problem() != null && machine.silence() == null)
                        .flatMap(check -> queries.client(machine.client()).stream()
                                .map(client -> new Check(
                                        client.name(),
                                        site.word(),
                                        check.hook(),
                                        null,
                                        check.problem(),
                                        machine.at(),
                                        List.of()))))
                .sorted(Comparator.comparing(Check::method).thenComparing(Check::client))
                .toList();
    }

    // Pushing to one agent

    private MethodPusher.Result push(Client client, Endpoint address, String method, MethodStatements statements)
            throws InterruptedException {
        PushConnection.Agent agent = PushConnection.Agent.at(rpcClients, address, client.id());
        // One push per client at a time: a second would send the same bytes, or find the agent
        // restarting.
        Lock lock = locksByClient.computeIfAbsent(client.id(), _ -> new ReentrantLock());
        while (!lock.tryLock(1, TimeUnit.SECONDS)) {
            if (Context.current().isCancelled()) {
                return new MethodPusher.Result(
                        Optional.empty(), Optional.of(MethodPusher.STOPPED_MESSAGE), true, List.of(), List.of());
            }
        }
        BooleanSupplier wanted = () -> !Context.current().isCancelled()
                && MethodStatements.from(clusterState.get()).rollout(method).equals(statements.rollout(method));
        try {
            return recordResult(
                    client,
                    method,
                    statements,
                    new MethodPusher(agent, client.id(), method, statements, mirror, wanted).run());
        } finally {
            lock.unlock();
        }
    }

    private MethodPusher.Result recordResult(
            Client client, String method, MethodStatements statements, MethodPusher.Result result) {
        Key key = new Key(client.id(), method);
        Check now = toCheck(client, method, result, List.of());
        Check before = statements.rollouts().containsKey(method) ? checks.put(key, now) : null;
        if (now.problem() == null) {
            failures.remove(key);
        } else if (!result.retryable() && statements.rollouts().containsKey(method)) {
            failures.put(key, now);
        }
        if (result.steps().size() > 1) {
            LOG.info("Client {}: {}", now.client(), String.join(". ", result.steps()));
        }
        if (now.problem() != null && (before == null || !now.problem().equals(before.problem()))) {
            LOG.info("Client {}, method {}: {}", now.client(), method, now.problem());
        }
        return result;
    }

    private Check toCheck(Client client, String method, MethodPusher.Result result, List<String> steps) {
        return new Check(
                client.name(),
                site.word(),
                method,
                result.version().orElse(null),
                result.problem().orElse(null),
                Moment.of(Micros.now(clock)),
                steps);
    }

    /** The agent's own upgrade comes first, because its methods may need the new version. */
    private static List<String> withAgentFirst(List<String> methods, MethodStatements statements) {
        return Stream.concat(
                        Stream.of(PackageManifest.AGENT_PACKAGE).filter(statements.rollouts()::containsKey),
                        methods.stream())
                .distinct()
                .toList();
    }

    /** Pushes the methods that a client needs or already has. An unreachable agent is dialled only once. */
    private Map<String, MethodPusher.Result> pushAll(Client client, Endpoint address, MethodStatements statements)
            throws InterruptedException {
        Map<String, MethodPusher.Result> results = new LinkedHashMap<>();
        Deque<String> left = new ArrayDeque<>(withAgentFirst(client.view().methods(), statements));
        while (!left.isEmpty()) {
            String method = left.removeFirst();
            if (!results.containsKey(method)) {
                Optional<MethodPusher.Result> silence = results.values().stream()
                        .filter(r -> r.steps().isEmpty())
                        .findFirst();
                MethodPusher.Result result = silence.isPresent()
                        ? recordResult(client, method, statements, silence.get())
                        : push(client, address, method, statements);
                results.put(method, result);
                result.installed().stream()
                        .filter(statements.rollouts()::containsKey)
                        .forEach(left::add);
            }
        }
        if (results.values().stream().noneMatch(MethodPusher.Result::retryable)) {
            // Clear the failures of methods that the client no longer needs or has.
            statements.rollouts().keySet().stream()
                    .filter(method -> !results.containsKey(method))
                    .forEach(method -> failures.remove(new Key(client.id(), method)));
        }
        return results;
    }

    // Before a job

    /**
     * Pushes a job's methods and its client's hooks. If an upgrade fails, the job uses the installed version. If the job has several sources, a
     * missing method fails only its own source.
     */
    @Override
    public void prepare(JobRecord job, Consumer<LogLine> log) throws RemoteException, InterruptedException {
        MethodStatements statements = MethodStatements.from(clusterState.get());
        StateQueries queries = StateQueries.of(clusterState.get());
        Optional<Client> client =
                queries.client(job.client()).filter(c -> !c.view().isDevice());
        if (client.isPresent() && !statements.hookDates(job.client()).isEmpty()) {
            prepareHooks(client.get(), JobPlanner.agentOf(queries, job), statements, log);
        }
        if (statements.aboutMethods().isEmpty() || client.isEmpty()) {
            return;
        }
        Identifier own = job.clientEnd();
        for (String method : withAgentFirst(Source.methodsOf(own), statements)) {
            MethodPusher.Result result = push(client.get(), JobPlanner.agentOf(queries, job), method, statements);
            if (!statements.rollouts().containsKey(method)) {
                continue; // there is no package to push; the job reports any problem
            }
            result.steps().forEach(step -> log.accept(line(LogLine.Level.INFO, step)));
            if (result.problem().isEmpty()) {
                continue;
            }
            String problem = "Method " + method + ": " + result.problem().get();
            if (result.version().isPresent() || method.equals(PackageManifest.AGENT_PACKAGE)) {
                log.accept(line(LogLine.Level.WARNING, problem));
            } else if (result.retryable()) {
                throw new RemoteException.Unavailable(problem, null);
            } else if (Source.several(own).size() > 1) {
                log.accept(line(LogLine.Level.WARNING, problem));
            } else {
                throw ApiException.refused(problem, "See: holdfast method show " + method);
            }
        }
    }

    /** For a machine that was off, and is to run a hook before any job. One that is still missing fails when it is run. */
    public void pushHooks(Client client, Endpoint address) {
        MethodStatements statements = MethodStatements.from(clusterState.get());
        if (!statements.hookDates(client.id()).isEmpty()) {
            prepareHooks(client, address, statements, _ -> {});
        }
    }

    private void prepareHooks(Client client, Endpoint address, MethodStatements statements, Consumer<LogLine> log) {
        try {
            for (HookCheck check : hooks.push(client, address, statements)) {
                if (check.problem() != null) {
                    log.accept(line(LogLine.Level.WARNING, "Hook " + check.hook() + ": " + check.problem()));
                }
            }
        } catch (RemoteException e) {
            log.accept(line(LogLine.Level.INFO, "The hooks were not checked: " + e.getMessage()));
        }
    }

    private static LogLine line(LogLine.Level level, String message) {
        return LogLine.newBuilder().setLevel(level).setMessage(message).build();
    }

    // Background maintenance

    /** Starts maintaining this node's packages and the agents of its site. */
    public void start(IdleBackoff backoff) {
        if (site != Site.WITNESS) {
            runPeriodically(
                    backoff,
                    () -> mirror.synchronize(
                            MethodStatements.from(clusterState.get()).packages()));
            runPeriodically(backoff, this::checkDueAgents);
            runPeriodically(backoff, this::deliverDueHooks);
        }
    }

    private void runPeriodically(IdleBackoff backoff, Callable<?> task) {
        executor.execute(() -> {
            while (true) {
                try {
                    backoff.sleep(POLL_INTERVAL, IDLE_POLL_INTERVAL);
                    if (clusterState.get().isSeeded()) {
                        task.call();
                    }
                } catch (InterruptedException e) {
                    return;
                } catch (Exception e) {
                    LOG.warn("Method maintenance failed: {}", e.toString());
                }
            }
        });
    }

    /** Starts a check of each agent that is due, and returns the started checks. */
    List<Future<?>> checkDueAgents() {
        ClusterState state = clusterState.get();
        MethodStatements statements = MethodStatements.from(state);
        if (statements.aboutMethods().isEmpty() || !peers.managesAgents()) {
            // Recheck all agents when this node becomes responsible again.
            lastRoundByClient.clear();
            failures.clear();
            return List.of();
        }
        lastRoundByClient.keySet().removeIf(id -> state.resource(id).isEmpty());
        StateQueries queries = StateQueries.of(state);
        String digest = SignedAdminStatement.digest(statements.aboutMethods());
        List<Future<?>> begun = new ArrayList<>();
        for (Client client : queries.clients()) {
            long version = versionOf(client, state);
            LastRound last = lastRoundByClient.get(client.id());
            boolean due = last == null
                    || !last.digest().equals(digest)
                    || last.clientVersion() != version
                    || last.isDue(clock.instant());
            Optional<Endpoint> address = activeAgentAddress(client).filter(_ -> due);
            if (address.isPresent() && clientsInProgress.add(client.id())) {
                begun.add(executor.submit(() -> checkAgent(client, address.get(), version)));
            }
        }
        return List.copyOf(begun);
    }

    /**
     * Starts a visit of each agent whose hooks are due, and returns the started visits. They have a schedule of their own, since a
     * command waits for them. Agents without hooks come last: they only learn the statements, which makes them refuse older ones.
     */
    List<Future<?>> deliverDueHooks() {
        ClusterState state = clusterState.get();
        MethodStatements statements = MethodStatements.from(state);
        if (statements.hooks().isEmpty() || !peers.managesAgents()) {
            hooks.forget(_ -> true);
            return List.of();
        }
        StateQueries queries = StateQueries.of(state);
        hooks.forget(id -> queries.client(id).flatMap(this::activeAgentAddress).isEmpty());
        List<Client> due = queries.clients().stream()
                .filter(client -> hooks.isDue(client.id(), versionOf(client, state), statements))
                .sorted(Comparator.comparing(
                        client -> statements.hookDates(client.id()).isEmpty()))
                .toList();
        List<Future<?>> begun = new ArrayList<>();
        for (Client client : due) {
            Optional<Endpoint> address = activeAgentAddress(client);
            if (address.isPresent() && hookVisitsInProgress.add(client.id())) {
                begun.add(executor.submit(() -> deliverHooks(client, address.get(), versionOf(client, state))));
            }
        }
        return List.copyOf(begun);
    }

    private void deliverHooks(Client client, Endpoint address, long version) {
        try {
            hookPermits.acquire();
            try {
                hooks.visit(client, version, address, usesStandIn(client), MethodStatements.from(clusterState.get()));
            } finally {
                hookPermits.release();
            }
        } catch (InterruptedException e) {
            // The service was closed.
        } catch (RuntimeException e) {
            LOG.warn("Client {} could not be queried for its hooks: {}", client.name(), e.toString());
        } finally {
            hookVisitsInProgress.remove(client.id());
        }
    }

    private static long versionOf(Client client, ClusterState state) {
        return state.resource(client.id()).orElseThrow().version();
    }

    private Optional<Endpoint> activeAgentAddress(Client client) {
        return agentAddress(client).filter(_ -> !client.view().retired());
    }

    /** Returns the address of a client's agent at this site; empty for devices, which take no packages. */
    private Optional<Endpoint> agentAddress(Client client) {
        return (usesStandIn(client)
                        ? client.view().drAddress()
                        : Optional.of(client.view().address()))
                .filter(_ -> site != Site.WITNESS && !client.view().isDevice());
    }

    private boolean usesStandIn(Client client) {
        return site == Site.DR && !StateQueries.of(clusterState.get()).isSurvivor(client);
    }

    private void checkAgent(Client client, Endpoint address, long version) {
        try {
            checkPermits.acquire();
            try {
                MethodStatements statements =
                        MethodStatements.from(clusterState.get()); // reread: the wait may have been long
                String digest = SignedAdminStatement.digest(statements.aboutMethods());
                lastRoundByClient.put(client.id(), new LastRound(digest, version, clock.instant(), RETRY_DELAY));
                if (pushAll(client, address, statements).values().stream().noneMatch(MethodPusher.Result::retryable)) {
                    lastRoundByClient.put(client.id(), new LastRound(digest, version, clock.instant(), CHECK_INTERVAL));
                }
            } finally {
                checkPermits.release();
            }
        } catch (InterruptedException e) {
            // The service was closed.
        } catch (RuntimeException e) {
            LOG.warn("Client {} could not be queried for its methods: {}", client.name(), e.toString());
        } finally {
            clientsInProgress.remove(client.id());
        }
    }

    // MethodApi

    @Override
    public Repository methods(@Nullable String name) {
        StateQueries queries = StateQueries.of(clusterState.get());
        checks.keySet()
                .removeIf(key -> queries.client(key.client())
                        .filter(c -> !c.view().retired())
                        .isEmpty());
        return new Repository(
                node,
                repositoryLocation,
                MethodStatements.from(queries.state()).packages().stream()
                        .map(PackageFileStore.Content::sha256)
                        .filter(mirror.fileStore()::has)
                        .toList(),
                checks.values().stream()
                        .filter(c ->
                                name == null ? c.problem() != null : c.method().equals(name))
                        .toList());
    }

    @Override
    public List<HookMachine> hooks() {
        return hooks.machines();
    }

    @Override
    public Part packagePart(PartAt place) {
        Path file = mirror.fileStore().file(place.sha256());
        try {
            String content = Base64.getEncoder().encodeToString(PackageFileStore.readPart(file, place.offset()));
            return new Part(place.sha256(), Files.size(file), place.offset(), content);
        } catch (IOException e) {
            throw ApiException.notFound("Node " + node + " has no package " + place.sha256(), "Ask another node");
        }
    }

    @Override
    public Received uploadPackage(Part part) {
        try {
            if (part.offset() == 0) {
                mirror.verify(part.sha256());
            }
            byte[] content = Base64.getDecoder().decode(part.content());
            return new Received(mirror.fileStore().receive(part.sha256(), part.bytes(), part.offset(), content));
        } catch (IllegalArgumentException | StoreException.Corrupt e) {
            throw ApiException.usage(
                    "Node " + node + " refuses a part of a package: " + e.getMessage(), "Send the package again");
        } catch (IOException e) {
            throw ApiException.failed(
                    "Node " + node + " cannot save the package: " + ErrorText.of(e), "Check its disk, then repeat it");
        }
    }

    @Override
    public List<Check> pushMethods(Push push) {
        Client client = StateQueries.of(clusterState.get()).client(push.client());
        MethodStatements statements = MethodStatements.from(clusterState.get());
        Endpoint address = agentAddress(client)
                .orElseThrow(() -> ApiException.refused(
                        "Client %s has no agent that takes methods at site %s".formatted(client.name(), site.word()),
                        "See: holdfast client list"));
        String name = push.name();
        if (name != null && !statements.rollouts().containsKey(name)) {
            throw ApiException.notFound(
                    "Node %s knows no package of method '%s'".formatted(node, LogSanitizer.of(name, 40)),
                    "See: holdfast method list");
        }
        try {
            Map<String, MethodPusher.Result> results = name == null
                    ? pushAll(client, address, statements)
                    : Map.of(name, push(client, address, name, statements));
            return results.entrySet().stream()
                    .map(e -> toCheck(
                            client, e.getKey(), e.getValue(), e.getValue().steps()))
                    .toList();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ApiException.unknown("Node " + node + " is stopping", "Repeat it");
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
