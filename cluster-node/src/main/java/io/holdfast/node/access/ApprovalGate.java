package io.holdfast.node.access;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Saved;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.lang.reflect.Method;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Holds dangerous calls until two users have approved them (ADR 17). Runs after the {@link Authorizer}. Only the leader decides,
 * one call at a time, since two individually harmless changes may be harmful together. Thread-safe.
 */
public final class ApprovalGate implements ApprovalApi {
    private static final int MOST_WAITING = 50;
    private static final int MOST_OF_ONE = 10;
    private static final int MOST_ENDED = 50;
    private static final int MOST_CHARS = 250_000;
    private static final int TURN_SECONDS = 20;
    private static final String LIST = "See: holdfast approval list";

    private final String self;
    private final NodeApi node;
    private final ApprovalClusterAccess store;
    private final RevocationLookup revocations;
    private final Audit audit;
    private final InstantSource clock;
    private final ReentrantLock turn = new ReentrantLock(true);

    /**
     * @param self this node's id
     * @param node all other parts of the API
     */
    public ApprovalGate(
            String self,
            NodeApi node,
            ApprovalClusterAccess store,
            RevocationLookup revocations,
            Audit audit,
            InstantSource clock) {
        this.self = self;
        this.node = node;
        this.store = store;
        this.revocations = revocations;
        this.audit = audit;
        this.clock = clock;
    }

    /** Returns the full API, in which dangerous calls wait for approval. */
    public NodeApi api() {
        return Apis.of(
                this,
                Apis.answering(call ->
                        ApprovalReason.isPossible(call.name())
                                ? store.atLeader(call::on, () -> judge(call))
                                : call.on(node)));
    }

    /** Returns a health fact for each pending request, for status and alerts. */
    public static Stream<HealthChecks.Fact> facts(
            ClusterState state, RevocationLookup revocations, Instant now) {
        ApprovalQuorum tally = new ApprovalQuorum(state, revocations, now);
        return tally.requests().stream()
                .filter(tally::waits)
                .map(r ->
                        new HealthChecks.Fact.PendingApproval(
                                r.id(), r.by().name(), r.danger().what()));
    }

    private ApprovalQuorum tally() {
        return new ApprovalQuorum(store.state(), revocations, clock.instant());
    }

    private static Caller caller() {
        return Caller.current().orElseThrow();
    }

    private <T> T inTurn(Supplier<T> work) {
        try {
            if (turn.tryLock(TURN_SECONDS, TimeUnit.SECONDS)) {
                try {
                    return work.get();
                } finally {
                    turn.unlock();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new ApiException(
                ApiException.Kind.UNAVAILABLE,
                "Nothing was done: another change is still being carried out",
                "Try again in a moment");
    }

    private <T> T atLeader(Function<NodeApi, T> there, Supplier<T> here) {
        return store.atLeader(there, () -> inTurn(here));
    }

    private static ApiException refused(String why, String next) {
        return new ApiException(ApiException.Kind.REFUSED, "Refused: " + why, next);
    }

    private Object judge(Apis.Call call) {
        Set<Resource.Type> types =
                ResourceEditDeriver.of(call, store.state())
                        .map(changes -> ResourceEditDeriver.types(changes, store.state()))
                        .orElse(Set.of());
        if (types.contains(Resource.Type.APPROVAL) || types.contains(Resource.Type.FOUR_EYES)) {
            throw ApiException.forbidden(
                    "Refused: approval settings and requests cannot be edited directly",
                    "See: holdfast approval --help");
        }
        if (!tally().isOn()) {
            return call.on(node);
        }
        return inTurn(() -> {
            Optional<ApprovalReason> danger = ApprovalReason.of(call, store.state(), node);
            if (danger.isEmpty()) {
                return call.on(node);
            }
            if (types.contains(Resource.Type.INVITATION)) {
                throw refused(
                        "an invitation cannot be combined with changes that need approval",
                        "Request them separately");
            }
            Request kept =
                    ask(
                                    call.name(),
                                    ApiJson.print(Objects.requireNonNull(call.argument())),
                                    danger.get())
                            .result();
            throw ApiException.waiting(
                    "Not done yet: your request to "
                            + kept.what()
                            + " waits for "
                            + (kept.signed().isEmpty() ? "two approvers" : "a second person"),
                    "Have it approved: holdfast approval approve " + kept.id());
        });
    }

    /** A repeated request by the same user returns the existing one. */
    private Saved<Request> ask(String call, String argument, ApprovalReason danger) {
        ApprovalQuorum tally = tally();
        Approver by = Approver.of(caller());
        Map<Boolean, List<ApprovalRequest>> all =
                tally.requests().stream().collect(Collectors.partitioningBy(tally::waits));
        List<ApprovalRequest> waiting = all.getOrDefault(true, List.of());
        List<ApprovalRequest> own = waiting.stream().filter(r -> r.by().equals(by)).toList();
        for (ApprovalRequest known : own) {
            if (known.call().equals(call)
                    && known.argument().equals(argument)
                    && known.danger().equals(danger)) {
                return saved(known, List.of());
            }
        }
        if (waiting.size() >= MOST_WAITING || own.size() >= MOST_OF_ONE) {
            throw refused(
                    waiting.size() + " requests wait already, " + own.size() + " of them yours",
                    "Have some approved or rejected. " + LIST);
        }
        ApprovalRequest request =
                new ApprovalRequest(
                        UUID.randomUUID(),
                        StateCommand.NEW,
                        call,
                        argument,
                        danger,
                        caller().rights(),
                        clock.instant(),
                        List.of(by),
                        State.WAITING,
                        "");
        if (request.write().resource().info().values().stream().mapToInt(String::length).sum()
                > MOST_CHARS) {
            throw refused(
                    "this needs a second person, but is too large to review",
                    "Split it into smaller requests");
        }
        List<StateCommand> writes = new ArrayList<>(List.of(request.write()));
        all.getOrDefault(false, List.of()).stream()
                .skip(MOST_ENDED)
                .forEach(old ->
                        writes.add(new StateCommand.DeleteResource(old.id(), old.version())));
        return saved(request, writes);
    }

    private Saved<Request> saved(ApprovalRequest request, List<StateCommand> writes) {
        return store.write(writes).with(tally().view(request, caller()));
    }

    @Override
    public Saved<Request> switchFourEyes(Switch wish) {
        return atLeader(
                leader -> leader.switchFourEyes(wish),
                () -> {
                    requirePerson();
                    if (tally().isOn() == wish.on()) {
                        throw refused(
                                "two-person approval is already " + (wish.on() ? "on" : "off"),
                                LIST);
                    }
                    return wish.on()
                            ? ask(
                                    ApprovalRequest.ON,
                                    "",
                                    ApprovalReason.plain(
                                            "turn on two-person approval",
                                            "Changes that destroy data or protection will need two approvers: at first "
                                                    + caller().id()
                                                    + " and whoever approves this.",
                                            wish.reason()))
                            : ask(
                                    ApprovalRequest.OFF,
                                    "",
                                    ApprovalReason.plain(
                                            "turn off two-person approval",
                                            "One person alone could destroy data or protection again.",
                                            wish.reason()));
                });
    }

    @Override
    public Saved<Request> joinFourEyes(Join wish) {
        return atLeader(
                leader -> leader.joinFourEyes(wish),
                () -> {
                    requirePerson();
                    Approver by = Approver.of(caller());
                    if (!tally().isOn()) {
                        throw refused("two-person approval is off", "First: holdfast approval on");
                    }
                    if (tally().people().contains(by)) {
                        throw refused(by.name() + " is already an approver", LIST);
                    }
                    boolean known = tally().people().stream().anyMatch(by::resembles);
                    return ask(
                            ApprovalRequest.JOIN,
                            "",
                            ApprovalReason.plain(
                                    "become an approver" + (known ? ", with a new key" : ""),
                                    "Confirm this request's id with "
                                            + by.name()
                                            + " in person: anyone with two approver accounts can approve alone."
                                            + (caller().rights().isAdministrator()
                                                    ? " Unless it is rejected within "
                                                            + ApprovalQuorum.UNOPPOSED.toDays()
                                                            + " days, the requester can approve it alone."
                                                    : ""),
                                    wish.reason()));
                });
    }

    private static void requirePerson() {
        if (Approver.of(caller()).isToken()) {
            throw ApiException.forbidden(
                    "Refused: a token cannot be an approver", "Use a personal account");
        }
    }

    @Override
    public Approvals approvals() {
        ApprovalQuorum tally = tally();
        return new Approvals(
                tally.isOn(),
                tally.people().stream().map(Approver::name).sorted().toList(),
                tally.requests().stream()
                        .filter(ApprovalGate::concernsCaller)
                        .map(r -> tally.view(r, caller()))
                        .toList());
    }

    private static boolean concernsCaller(ApprovalRequest request) {
        return caller().rights().may(Permission.APPROVE)
                || request.by().name().equals(caller().id());
    }

    private ApprovalRequest waiting(UUID id) {
        ApprovalQuorum tally = tally();
        ApprovalRequest request =
                tally.requests().stream()
                        .filter(r -> r.id().equals(id) && concernsCaller(r))
                        .findFirst()
                        .orElseThrow(() ->
                                new ApiException(
                                        ApiException.Kind.NOT_FOUND,
                                        "There is no request " + id + " for you",
                                        LIST));
        if (!tally.waits(request)) {
            throw refused(
                    "request " + id + " has ended. " + tally.view(request, caller()).outcome(),
                    LIST);
        }
        return request;
    }

    private static String outcome(String how, Verdict verdict) {
        String reason = ApprovalReason.said(verdict.reason());
        return how + " by " + caller().id() + (reason.isEmpty() ? "" : ": " + reason);
    }

    @Override
    public Saved<Request> reject(Verdict verdict) {
        return atLeader(
                leader -> leader.reject(verdict),
                () -> {
                    ApprovalRequest ended =
                            waiting(verdict.request())
                                    .ended(State.REJECTED, outcome("Rejected", verdict));
                    return saved(ended, List.of(ended.write()));
                });
    }

    @Override
    public Saved<Request> approve(Verdict verdict) {
        return atLeader(leader -> leader.approve(verdict), () -> sign(verdict));
    }

    private Saved<Request> sign(Verdict verdict) {
        ApprovalQuorum tally = tally();
        Approver signer = Approver.of(caller());
        ApprovalRequest request = waiting(verdict.request());
        tally.hindrance(request, signer)
                .ifPresent(why -> {
                    throw ApiException.forbidden(
                            "Refused your approval. " + why,
                            "See the approvers: holdfast approval list");
                });
        ApprovalRequest signed = request.signedBy(signer);
        if (!tally.isEnough(signed) && !tally.isUnopposed(request, signer)) {
            return saved(signed, List.of(signed.write()));
        }
        // Execute first, then mark as done. If the leader fails in between, the request stays
        // pending, and the cluster state applies a retry only once.
        tally.changeOfList(signed)
                .ifPresentOrElse(change -> store.write(List.of(change)), () -> carryOut(signed));
        audit.note(
                new Deed(
                        request.by().name(),
                        "carry out request",
                        request.id().toString(),
                        Deed.Result.DONE,
                        request.danger().what()
                                + "; signed by "
                                + signed.signers().stream()
                                        .map(Approver::name)
                                        .collect(Collectors.joining(", "))
                                + ". "
                                + String.join("; ", request.danger().details())));
        ApprovalRequest done = signed.ended(State.DONE, outcome("Approved", verdict));
        try {
            return saved(done, List.of(done.write()));
        } catch (ApiException e) {
            throw new ApiException(
                    ApiException.Kind.UNKNOWN,
                    "Request "
                            + done.id()
                            + " was carried out, and may still be listed as waiting: "
                            + e.getMessage(),
                    LIST,
                    null,
                    null,
                    e);
        }
    }

    /** Executes the call under the requester's name and rights. It is never forwarded to another node. */
    private void carryOut(ApprovalRequest request) {
        Apis.Call call = call(request);
        if (ApprovalReason.of(call, store.state(), node)
                .filter(now -> !now.isWithin(request.danger()))
                .isPresent()) {
            throw refused(
                    "the configuration has changed, and request "
                            + request.id()
                            + " would no longer do what it says",
                    "Reject it, and submit a new request");
        }
        Caller asker =
                new Caller(
                        PeerIdentity.OPERATOR,
                        request.by().name(),
                        self,
                        request::id,
                        request.rights(),
                        null);
        ScopedValue.where(Caller.CURRENT, asker)
                .run(() -> call.on(Authorizer.before(node, store::state, clock)));
    }

    private static Apis.Call call(ApprovalRequest request) {
        Method method =
                Arrays.stream(NodeApi.class.getMethods())
                        .filter(m -> m.getName().equals(request.call()))
                        .findFirst()
                        .orElseThrow();
        try {
            return new Apis.Call(
                    method, ApiJson.read(request.argument(), method.getGenericParameterTypes()[0]));
        } catch (JsonProcessingException e) {
            throw refused(
                    "this version cannot read request " + request.id(),
                    "Reject it, and submit a new request");
        }
    }
}
