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
    private static final int MAX_PENDING = 50;
    private static final int MAX_PENDING_PER_USER = 10;
    private static final int MAX_ENDED_REQUESTS = 50;
    private static final int MAX_REQUEST_CHARS = 250_000;
    private static final int LOCK_TIMEOUT_SECONDS = 20;
    private static final String LIST_HINT = "See: holdfast approval list";

    private final String nodeId;
    private final NodeApi node;
    private final ApprovalClusterAccess store;
    private final RevocationLookup revocations;
    private final Audit audit;
    private final InstantSource clock;
    private final ReentrantLock lock = new ReentrantLock(true);

    /**
     * @param nodeId this node's id
     * @param node all other parts of the API
     */
    public ApprovalGate(
            String nodeId,
            NodeApi node,
            ApprovalClusterAccess store,
            RevocationLookup revocations,
            Audit audit,
            InstantSource clock) {
        this.nodeId = nodeId;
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
                Apis.answering(call -> CallPolicies.of(call).mayNeedApproval()
                        ? store.atLeader(call::on, () -> invokeOrHold(call))
                        : call.on(node)));
    }

    /** Returns a health fact for each pending request, for status and alerts. */
    public static Stream<HealthChecks.Fact> healthFacts(ClusterState state, RevocationLookup revocations, Instant now) {
        ApprovalQuorum quorum = new ApprovalQuorum(state, revocations, now);
        return quorum.requests().stream()
                .filter(quorum::isPending)
                .map(r -> new HealthChecks.Fact.PendingApproval(
                        r.id(), r.requester().name(), r.danger().action()));
    }

    private ApprovalQuorum quorum() {
        return new ApprovalQuorum(store.state(), revocations, clock.instant());
    }

    private static Caller caller() {
        return Caller.current().orElseThrow();
    }

    private <T> T withLock(Supplier<T> work) {
        try {
            if (lock.tryLock(LOCK_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                try {
                    return work.get();
                } finally {
                    lock.unlock();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw ApiException.unavailable(
                "Nothing was done: another change is still being carried out", "Try again in a moment");
    }

    private <T> T atLeader(Function<NodeApi, T> remote, Supplier<T> local) {
        return store.atLeader(remote, () -> withLock(local));
    }

    private static ApiException refusal(String reason, String hint) {
        return ApiException.refused("Refused: " + reason, hint);
    }

    private Object invokeOrHold(Apis.Call call) {
        Set<Resource.Type> types = ResourceEditDeriver.of(call, store.state())
                .map(changes -> ResourceEditDeriver.types(changes, store.state()))
                .orElse(Set.of());
        if (types.contains(Resource.Type.APPROVAL) || types.contains(Resource.Type.FOUR_EYES)) {
            throw ApiException.forbidden(
                    "Refused: approval settings and requests cannot be edited directly",
                    "See: holdfast approval --help");
        }
        if (!quorum().isEnabled()) {
            return call.on(node);
        }
        return withLock(() -> {
            Optional<ApprovalReason> danger = ApprovalReason.of(call, store.state(), node);
            if (danger.isEmpty()) {
                return call.on(node);
            }
            if (types.contains(Resource.Type.INVITATION)) {
                throw refusal(
                        "an invitation cannot be combined with changes that need approval", "Request them separately");
            }
            Request pending = submit(call.name(), ApiJson.print(Objects.requireNonNull(call.argument())), danger.get())
                    .result();
            throw ApiException.waiting(
                    "Not done yet: your request to "
                            + pending.what()
                            + " waits for "
                            + (pending.signed().isEmpty() ? "two approvers" : "a second person"),
                    "Have it approved: holdfast approval approve " + pending.id());
        });
    }

    /** A repeated request by the same user returns the existing one. */
    private Saved<Request> submit(String call, String argument, ApprovalReason danger) {
        ApprovalQuorum quorum = quorum();
        Approver requester = Approver.of(caller());
        Map<Boolean, List<ApprovalRequest>> all =
                quorum.requests().stream().collect(Collectors.partitioningBy(quorum::isPending));
        List<ApprovalRequest> waiting = all.getOrDefault(true, List.of());
        List<ApprovalRequest> own =
                waiting.stream().filter(r -> r.requester().equals(requester)).toList();
        for (ApprovalRequest known : own) {
            if (known.call().equals(call)
                    && known.argument().equals(argument)
                    && known.danger().equals(danger)) {
                return save(known, List.of());
            }
        }
        if (waiting.size() >= MAX_PENDING || own.size() >= MAX_PENDING_PER_USER) {
            throw refusal(
                    waiting.size() + " requests wait already, " + own.size() + " of them yours",
                    "Have some approved or rejected. " + LIST_HINT);
        }
        ApprovalRequest request = new ApprovalRequest(
                UUID.randomUUID(),
                StateCommand.MUST_NOT_EXIST,
                call,
                argument,
                danger,
                caller().rights(),
                clock.instant(),
                List.of(requester),
                State.WAITING,
                "");
        if (request.toCommand().resource().info().values().stream()
                        .mapToInt(String::length)
                        .sum()
                > MAX_REQUEST_CHARS) {
            throw refusal("this needs a second person, but is too large to review", "Split it into smaller requests");
        }
        List<StateCommand> writes = new ArrayList<>(List.of(request.toCommand()));
        all.getOrDefault(false, List.of()).stream()
                .skip(MAX_ENDED_REQUESTS)
                .forEach(old -> writes.add(new StateCommand.DeleteResource(old.id(), old.version())));
        return save(request, writes);
    }

    private Saved<Request> save(ApprovalRequest request, List<StateCommand> writes) {
        return store.write(writes).with(quorum().view(request, caller()));
    }

    @Override
    public Saved<Request> switchFourEyes(Switch request) {
        return atLeader(leader -> leader.switchFourEyes(request), () -> {
            requirePerson();
            if (quorum().isEnabled() == request.on()) {
                throw refusal("two-person approval is already " + (request.on() ? "on" : "off"), LIST_HINT);
            }
            return request.on()
                    ? submit(
                            ApprovalRequest.ENABLE_CALL,
                            "",
                            ApprovalReason.withoutDetails(
                                    "turn on two-person approval",
                                    "Changes that destroy data or protection will need two approvers: at first %s and whoever approves this."
                                            .formatted(caller().id()),
                                    request.reason()))
                    : submit(
                            ApprovalRequest.DISABLE_CALL,
                            "",
                            ApprovalReason.withoutDetails(
                                    "turn off two-person approval",
                                    "One person alone could destroy data or protection again.",
                                    request.reason()));
        });
    }

    @Override
    public Saved<Request> joinFourEyes(Join request) {
        return atLeader(leader -> leader.joinFourEyes(request), () -> {
            requirePerson();
            Approver requester = Approver.of(caller());
            if (!quorum().isEnabled()) {
                throw refusal("two-person approval is off", "First: holdfast approval on");
            }
            if (quorum().approvers().contains(requester)) {
                throw refusal(requester.name() + " is already an approver", LIST_HINT);
            }
            boolean known = quorum().approvers().stream().anyMatch(requester::mayBeSamePerson);
            String selfApprovalNote = caller().rights().isAdministrator()
                    ? " Unless it is rejected within %s days, the requester can approve it alone."
                            .formatted(ApprovalQuorum.SELF_APPROVAL_DELAY.toDays())
                    : "";
            return submit(
                    ApprovalRequest.JOIN_CALL,
                    "",
                    ApprovalReason.withoutDetails(
                            "become an approver" + (known ? ", with a new key" : ""),
                            "Confirm this request's id with %s in person: anyone with two approver accounts can approve alone.%s"
                                    .formatted(requester.name(), selfApprovalNote),
                            request.reason()));
        });
    }

    private static void requirePerson() {
        if (Approver.of(caller()).isToken()) {
            throw ApiException.forbidden("Refused: a token cannot be an approver", "Use a personal account");
        }
    }

    @Override
    public Approvals approvals() {
        ApprovalQuorum quorum = quorum();
        return new Approvals(
                quorum.isEnabled(),
                quorum.approvers().stream().map(Approver::name).sorted().toList(),
                quorum.requests().stream()
                        .filter(ApprovalGate::isVisibleToCaller)
                        .map(r -> quorum.view(r, caller()))
                        .toList());
    }

    private static boolean isVisibleToCaller(ApprovalRequest request) {
        return caller().rights().may(Permission.APPROVE)
                || request.requester().name().equals(caller().id());
    }

    private ApprovalRequest requirePending(UUID id) {
        ApprovalQuorum quorum = quorum();
        ApprovalRequest request = quorum.requests().stream()
                .filter(r -> r.id().equals(id) && isVisibleToCaller(r))
                .findFirst()
                .orElseThrow(() -> ApiException.notFound("There is no request " + id + " for you", LIST_HINT));
        if (!quorum.isPending(request)) {
            throw refusal(
                    "request " + id + " has ended. "
                            + quorum.view(request, caller()).outcome(),
                    LIST_HINT);
        }
        return request;
    }

    private static String describeOutcome(String how, Verdict verdict) {
        String reason = ApprovalReason.sanitize(verdict.reason());
        return how + " by " + caller().id() + (reason.isEmpty() ? "" : ": " + reason);
    }

    @Override
    public Saved<Request> reject(Verdict verdict) {
        return atLeader(leader -> leader.reject(verdict), () -> {
            ApprovalRequest ended =
                    requirePending(verdict.request()).ended(State.REJECTED, describeOutcome("Rejected", verdict));
            return save(ended, List.of(ended.toCommand()));
        });
    }

    @Override
    public Saved<Request> approve(Verdict verdict) {
        return atLeader(leader -> leader.approve(verdict), () -> sign(verdict));
    }

    private Saved<Request> sign(Verdict verdict) {
        ApprovalQuorum quorum = quorum();
        Approver signer = Approver.of(caller());
        ApprovalRequest request = requirePending(verdict.request());
        quorum.refusalReason(request, signer).ifPresent(reason -> {
            throw ApiException.forbidden(
                    "Refused your approval. " + reason, "See the approvers: holdfast approval list");
        });
        ApprovalRequest signed = request.signedBy(signer);
        if (!quorum.hasQuorum(signed) && !quorum.canSelfApprove(request, signer)) {
            return save(signed, List.of(signed.toCommand()));
        }
        // Execute first, then mark as done. If the leader fails in between, the request stays
        // pending, and the cluster state applies a retry only once.
        quorum.approverListChange(signed)
                .ifPresentOrElse(change -> store.write(List.of(change)), () -> execute(signed));
        String signerNames = signed.signers().stream().map(Approver::name).collect(Collectors.joining(", "));
        audit.note(new Deed(
                request.requester().name(),
                "carry out request",
                request.id().toString(),
                Deed.Result.DONE,
                "%s; signed by %s. %s"
                        .formatted(
                                request.danger().action(),
                                signerNames,
                                String.join("; ", request.danger().details()))));
        ApprovalRequest done = signed.ended(State.DONE, describeOutcome("Approved", verdict));
        try {
            return save(done, List.of(done.toCommand()));
        } catch (ApiException e) {
            throw new ApiException(
                    ApiException.Kind.UNKNOWN,
                    "Request %s was carried out, and may still be listed as waiting: %s"
                            .formatted(done.id(), e.getMessage()),
                    LIST_HINT,
                    null,
                    null,
                    e);
        }
    }

    /** Executes the call under the requester's name and rights. It is never forwarded to another node. */
    private void execute(ApprovalRequest request) {
        Apis.Call call = parseCall(request);
        if (ApprovalReason.of(call, store.state(), node)
                .filter(now -> !now.isCoveredBy(request.danger()))
                .isPresent()) {
            throw refusal(
                    "the configuration has changed, and request %s would no longer do what it says"
                            .formatted(request.id()),
                    "Reject it, and submit a new request");
        }
        Caller requester = new Caller(
                PeerIdentity.OPERATOR_ROLE, request.requester().name(), nodeId, request::id, request.rights(), null);
        ScopedValue.where(Caller.CURRENT, requester).run(() -> call.on(Authorizer.wrap(node, store::state, clock)));
    }

    private static Apis.Call parseCall(ApprovalRequest request) {
        Method method = Arrays.stream(NodeApi.class.getMethods())
                .filter(m -> m.getName().equals(request.call()))
                .findFirst()
                .orElseThrow();
        try {
            return new Apis.Call(method, ApiJson.read(request.argument(), method.getGenericParameterTypes()[0]));
        } catch (JsonProcessingException e) {
            throw refusal("this version cannot read request " + request.id(), "Reject it, and submit a new request");
        }
    }
}
