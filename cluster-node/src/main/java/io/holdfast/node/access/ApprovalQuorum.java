package io.holdfast.node.access;

import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.ApprovalApi.State;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Moment;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.RevocationLookup;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Decides which signatures count, and whether they suffice, in one cluster state. Pure. */
final class ApprovalQuorum {
    static final Duration REQUEST_TTL = Duration.ofDays(30);

    /** Recovery from lost keys: an administrator may approve their own request to join if nobody rejects it within this period. */
    static final Duration SELF_APPROVAL_DELAY = Duration.ofDays(14);

    private static final String APPROVERS_KEY = "people";

    private final ClusterState state;
    private final RevocationLookup revocations;
    private final Instant now;

    ApprovalQuorum(ClusterState state, RevocationLookup revocations, Instant now) {
        this.state = state;
        this.revocations = revocations;
        this.now = now;
    }

    private Optional<Resource> approverResource() {
        return state.resource(Resource.Type.FOUR_EYES, APPROVERS_KEY).map(VersionedResource::resource);
    }

    boolean isEnabled() {
        return approverResource().isPresent();
    }

    List<Approver> approvers() {
        return approverResource().stream()
                .flatMap(r -> Approver.parse(r.info().getOrDefault(APPROVERS_KEY, "")).stream())
                .filter(s -> !s.isRevoked(revocations))
                .toList();
    }

    /** Returns the command that updates the approver list, or empty if the request is not about that list. */
    Optional<StateCommand> approverListChange(ApprovalRequest request) {
        UUID id = approverResource()
                .map(Resource::id)
                .orElseGet(() -> UUID.nameUUIDFromBytes(request.id().toString().getBytes(StandardCharsets.UTF_8)));
        return switch (request.call()) {
            case ApprovalRequest.ENABLE_CALL -> Optional.of(putApprovers(id, request.signers()));
            case ApprovalRequest.JOIN_CALL ->
                Optional.of(putApprovers(
                        id,
                        Stream.concat(
                                        approvers().stream().filter(s -> !s.mayBeSamePerson(request.requester())),
                                        Stream.of(request.requester()))
                                .toList()));
            case ApprovalRequest.DISABLE_CALL ->
                Optional.of(new StateCommand.DeleteResource(id, StateCommand.ANY_VERSION));
            default -> Optional.empty();
        };
    }

    private static StateCommand putApprovers(UUID id, List<Approver> approvers) {
        return new StateCommand.PutResource(
                new Resource(
                        id,
                        "",
                        "",
                        APPROVERS_KEY,
                        Resource.Type.FOUR_EYES,
                        Map.of(APPROVERS_KEY, Approver.format(approvers)),
                        Optional.empty(),
                        Map.of()),
                StateCommand.ANY_VERSION);
    }

    /** Returns all requests: pending ones first, then newest first. */
    List<ApprovalRequest> requests() {
        return state.resources(Resource.Type.APPROVAL).stream()
                .map(ApprovalRequest::of)
                .sorted(Comparator.comparing(this::isPending)
                        .thenComparing(ApprovalRequest::requestedAt)
                        .reversed())
                .toList();
    }

    boolean isPending(ApprovalRequest request) {
        return request.state() == State.WAITING && lapseReason(request).isEmpty();
    }

    private Optional<String> lapseReason(ApprovalRequest request) {
        if (request.requester().isRevoked(revocations)) {
            return Optional.of(request.requester().name() + " was revoked");
        }
        if (isEnabled() == request.call().equals(ApprovalRequest.ENABLE_CALL)) {
            return Optional.of(
                    "Two-person approval was turned %s in the meantime".formatted(isEnabled() ? "on" : "off"));
        }
        return Optional.of("Nobody decided within " + REQUEST_TTL.toDays() + " days")
                .filter(_ -> now.isAfter(request.requestedAt().plus(REQUEST_TTL)));
    }

    private List<Approver> validSigners(ApprovalRequest request) {
        return request.call().equals(ApprovalRequest.ENABLE_CALL)
                ? request.signers()
                : request.signers().stream().filter(approvers()::contains).toList();
    }

    boolean hasQuorum(ApprovalRequest request) {
        return validSigners(request).size() >= 2;
    }

    boolean canSelfApprove(ApprovalRequest request, Approver signer) {
        return request.call().equals(ApprovalRequest.JOIN_CALL)
                && request.requester().equals(signer)
                && request.rights().isAdministrator()
                && now.isAfter(request.requestedAt().plus(SELF_APPROVAL_DELAY));
    }

    /** Returns why the signer's approval would not count, or empty if it would. */
    Optional<String> refusalReason(ApprovalRequest request, Approver signer) {
        if (canSelfApprove(request, signer)) {
            return Optional.empty();
        }
        if (signer.isToken()) {
            return Optional.of("A token cannot be an approver");
        }
        if (request.signers().contains(signer) || validSigners(request).stream().anyMatch(signer::mayBeSamePerson)) {
            return Optional.of("You have signed it already: it needs another person");
        }
        return Optional.of("Your key is not on the list of approvers")
                .filter(_ -> isEnabled() && !approvers().contains(signer));
    }

    /** The request as a caller sees it. Reads are unsigned, so the caller is matched by name. */
    ApprovalApi.Request view(ApprovalRequest request, Caller caller) {
        Approver signer = Stream.concat(request.signers().stream(), approvers().stream())
                .filter(s -> s.name().equals(caller.id()))
                .findFirst()
                .orElse(new Approver(caller.id(), "", now));
        Optional<String> lapse = lapseReason(request).filter(_ -> request.state() == State.WAITING);
        ApprovalReason reason = request.danger();
        String hindrance = !isPending(request)
                ? "It has ended"
                : caller.rights().may(Permission.APPROVE)
                        ? refusalReason(request, signer).orElse(null)
                        : "Only administrators and security officers can approve";
        return new ApprovalApi.Request(
                request.id(),
                lapse.isPresent() ? State.LAPSED : request.state(),
                reason.action(),
                reason.harm(),
                reason.details(),
                request.requester().name(),
                reason.reason(),
                Moment.at(request.requestedAt()),
                Moment.at(request.requestedAt().plus(REQUEST_TTL)),
                (isPending(request) ? validSigners(request) : request.signers())
                        .stream().map(Approver::name).toList(),
                lapse.orElse(request.outcome()),
                hindrance);
    }
}
