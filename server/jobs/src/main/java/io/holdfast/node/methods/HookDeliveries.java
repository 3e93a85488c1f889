package io.holdfast.node.methods;

import io.holdfast.node.api.MethodApi.HookCheck;
import io.holdfast.node.api.MethodApi.HookMachine;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Pushes hooks to the agents of a site, and keeps what each one has and when to ask it again. Thread-safe. */
final class HookDeliveries {
    private static final Logger LOG = LoggerFactory.getLogger(HookDeliveries.class);

    /** Short, because an agent starts moments after its enrolment has changed the client. */
    private static final Duration FIRST_RETRY_DELAY = Duration.ofSeconds(2);

    private record Visit(HookMachine machine, long clientVersion, Instant at, Duration recheckDelay) {}

    private final NodeRpcClients rpcClients;
    private final MethodPackageMirror mirror;
    private final InstantSource clock;
    private final Map<UUID, Visit> visits = new ConcurrentHashMap<>();

    HookDeliveries(NodeRpcClients rpcClients, MethodPackageMirror mirror, InstantSource clock) {
        this.rpcClients = rpcClients;
        this.mirror = mirror;
        this.clock = clock;
    }

    List<HookMachine> machines() {
        return visits.values().stream().map(Visit::machine).toList();
    }

    void forget(Predicate<UUID> clients) {
        visits.keySet().removeIf(clients);
    }

    boolean isDue(UUID client, long clientVersion, MethodStatements statements) {
        return currentVisit(client, clientVersion, statements)
                .filter(last ->
                        Duration.between(last.at(), clock.instant()).abs().compareTo(last.recheckDelay()) < 0)
                .isEmpty();
    }

    /** Returns the last visit, unless the client or its hooks have changed since. */
    private Optional<Visit> currentVisit(UUID client, long clientVersion, MethodStatements statements) {
        return Optional.ofNullable(visits.get(client))
                .filter(last -> last.clientVersion() == clientVersion
                        && last.machine().assigned().equals(statements.hookDates(client)));
    }

    /** Brings the hooks of a client's agent at this site up to date. */
    void visit(Client client, long clientVersion, Endpoint address, boolean standIn, MethodStatements statements) {
        List<HookCheck> known = Optional.ofNullable(visits.get(client.id()))
                .map(last -> last.machine().hooks())
                .orElse(List.of());
        List<HookCheck> checks = known;
        String silence = null;
        try {
            checks = push(client, address, statements);
        } catch (RemoteException e) {
            silence = String.valueOf(e.getMessage());
        }
        checks.stream()
                .filter(check -> !known.contains(check))
                .forEach(check -> LOG.info(
                        "Client {}, hook {}: {}",
                        client.name(),
                        check.hook(),
                        check.problem() == null ? "it has " + check.sha256() : check.problem()));
        HookMachine machine = new HookMachine(
                client.id(), standIn, statements.hookDates(client.id()), checks, silence, Moment.of(Micros.now(clock)));
        boolean settled = silence == null && checks.stream().allMatch(check -> check.problem() == null);
        Duration delay = settled
                ? MethodPushService.CHECK_INTERVAL
                : currentVisit(client.id(), clientVersion, statements)
                        .map(last -> last.recheckDelay().multipliedBy(2))
                        .map(twice -> twice.compareTo(MethodPushService.RETRY_DELAY) < 0
                                ? twice
                                : MethodPushService.RETRY_DELAY)
                        .orElse(FIRST_RETRY_DELAY);
        visits.put(client.id(), new Visit(machine, clientVersion, clock.instant(), delay));
    }

    /** Brings the hooks of any agent of a client up to date, and keeps no result. */
    List<HookCheck> push(Client client, Endpoint address, MethodStatements statements) throws RemoteException {
        return new HookPusher(
                        PushConnection.Agent.at(rpcClients, address, client.id()), client.id(), statements, mirror)
                .run();
    }
}
