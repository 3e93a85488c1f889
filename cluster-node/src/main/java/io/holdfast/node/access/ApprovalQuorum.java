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
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Decides which signatures count, and whether they suffice, in one cluster state. Pure. */
final class ApprovalQuorum {
    static final Duration LIFE = Duration.ofDays(30);

    /** Recovery from lost keys: an administrator may approve their own request to join if nobody rejects it within this period. */
    static final Duration UNOPPOSED = Duration.ofDays(14);

    private static final String NAME = "people";

    private final ClusterState record;
    private final RevocationLookup revocations;
    private final Instant now;

    ApprovalQuorum(ClusterState record, RevocationLookup revocations, Instant now) {
        this.record = record;
        this.revocations = revocations;
        this.now = now;
    }

    private Optional<Resource> list() {
        return record.resource(Resource.Type.FOUR_EYES, NAME).map(VersionedResource::resource);
    }

    boolean isOn() {
        return list().isPresent();
    }

    List<Approver> people() {
        return list().stream()
                .flatMap(r -> Approver.parse(r.info().getOrDefault(NAME, "")).stream())
                .filter(s -> !s.isRevoked(revocations))
                .toList();
    }

    /** Returns the command that updates the approver list, or empty if the request is not about that list. */
    Optional<StateCommand> changeOfList(ApprovalRequest request) {
        UUID id =
                list().map(Resource::id)
                        .orElseGet(() ->
                                UUID.nameUUIDFromBytes(
                                        request.id().toString().getBytes(StandardCharsets.UTF_8)));
        return switch (request.call()) {
            case ApprovalRequest.ON -> Optional.of(listing(id, request.signers()));
            case ApprovalRequest.JOIN ->
                    Optional.of(
                            listing(
                                    id,
                                    Stream.concat(
                                                    people().stream()
                                                            .filter(s ->
                                                                    !s.resembles(request.by())),
                                                    Stream.of(request.by()))
                                            .toList()));
            case ApprovalRequest.OFF ->
                    Optional.of(new StateCommand.DeleteResource(id, StateCommand.ANY_VERSION));
            default -> Optional.empty();
        };
    }

    private static StateCommand listing(UUID id, List<Approver> people) {
        return new StateCommand.PutResource(
                new Resource(
                        id,
                        "",
                        "",
                        NAME,
                        Resource.Type.FOUR_EYES,
                        Map.of(NAME, Approver.print(people)),
                        Optional.empty(),
                        Map.of()),
                StateCommand.ANY_VERSION);
    }

    /** Returns all requests: pending ones first, then newest first. */
    List<ApprovalRequest> requests() {
        return record.resources(Resource.Type.APPROVAL).stream()
                .map(ApprovalRequest::of)
                .sorted(
                        Comparator.comparing(this::waits)
                                .thenComparing(ApprovalRequest::asked)
                                .reversed())
                .toList();
    }

    boolean waits(ApprovalRequest request) {
        return request.state() == State.WAITING && lapse(request).isEmpty();
    }

    private Optional<String> lapse(ApprovalRequest request) {
        if (request.by().isRevoked(revocations)) {
            return Optional.of(request.by().name() + " was revoked");
        }
        if (isOn() == request.call().equals(ApprovalRequest.ON)) {
            return Optional.of(
                    "Two-person approval was turned "
                            + (isOn() ? "on" : "off")
                            + " in the meantime");
        }
        return Optional.of("Nobody decided within " + LIFE.toDays() + " days")
                .filter(_ -> now.isAfter(request.asked().plus(LIFE)));
    }

    private List<Approver> counted(ApprovalRequest request) {
        return request.call().equals(ApprovalRequest.ON)
                ? request.signers()
                : request.signers().stream().filter(people()::contains).toList();
    }

    boolean isEnough(ApprovalRequest request) {
        return counted(request).size() >= 2;
    }

    boolean isUnopposed(ApprovalRequest request, Approver signer) {
        return request.call().equals(ApprovalRequest.JOIN)
                && request.by().equals(signer)
                && request.rights().isAdministrator()
                && now.isAfter(request.asked().plus(UNOPPOSED));
    }

    /** Returns why the signer's approval would not count, or empty if it would. */
    Optional<String> hindrance(ApprovalRequest request, Approver signer) {
        if (isUnopposed(request, signer)) {
            return Optional.empty();
        }
        if (signer.isToken()) {
            return Optional.of("A token cannot be an approver");
        }
        if (request.signers().contains(signer)
                || counted(request).stream().anyMatch(signer::resembles)) {
            return Optional.of("You have signed it already: it needs another person");
        }
        return Optional.of("Your key is not on the list of approvers")
                .filter(_ -> isOn() && !people().contains(signer));
    }

    /** The request as a caller sees it. Reads are unsigned, so the caller is matched by name. */
    ApprovalApi.Request view(ApprovalRequest request, Caller caller) {
        Approver signer =
                Stream.concat(request.signers().stream(), people().stream())
                        .filter(s -> s.name().equals(caller.id()))
                        .findFirst()
                        .orElse(new Approver(caller.id(), "", now));
        Optional<String> lapse = lapse(request).filter(_ -> request.state() == State.WAITING);
        ApprovalReason reason = request.danger();
        String hindrance =
                !waits(request)
                        ? "It has ended"
                        : caller.rights().may(Permission.APPROVE)
                                ? hindrance(request, signer).orElse(null)
                                : "Only administrators and security officers can approve";
        return new ApprovalApi.Request(
                request.id(),
                lapse.isPresent() ? State.LAPSED : request.state(),
                reason.what(),
                reason.harm(),
                reason.details(),
                request.by().name(),
                reason.reason(),
                moment(request.asked()),
                moment(request.asked().plus(LIFE)),
                (waits(request) ? counted(request) : request.signers())
                        .stream().map(Approver::name).toList(),
                lapse.orElse(request.outcome()),
                hindrance);
    }

    private static Moment moment(Instant at) {
        return Moment.of(ChronoUnit.MICROS.between(Instant.EPOCH, at));
    }
}
