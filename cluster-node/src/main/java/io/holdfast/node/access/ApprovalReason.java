package io.holdfast.node.access;

import io.holdfast.common.LogSanitizer;
import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.GroupRestoreApi;
import io.holdfast.node.api.GuestApi;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.SiteApi;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.grouprestore.GroupRestoreRecord;
import io.holdfast.node.service.resources.DestructiveChanges;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a call needs a second person's approval.
 *
 * @param action phrased to follow "asks to"
 * @param harm the harmful consequences, one sentence each
 * @param details everything that would change
 * @param reason the requester's justification
 */
record ApprovalReason(String action, List<String> harm, List<String> details, String reason) {
    private static final int MAX_TEXT_CHARS = 300;

    /** Names and reasons are untrusted, so each is reduced to one line. */
    ApprovalReason {
        action = LogSanitizer.of(action, MAX_TEXT_CHARS);
        harm = harm.stream()
                .map(line -> LogSanitizer.of(line, Integer.MAX_VALUE))
                .toList();
        details = details.stream()
                .map(line -> LogSanitizer.of(line, Integer.MAX_VALUE))
                .toList();
        reason = sanitize(reason);
    }

    static String sanitize(@Nullable String reason) {
        return reason == null ? "" : LogSanitizer.of(reason, MAX_TEXT_CHARS);
    }

    static ApprovalReason withoutDetails(String what, String harm, @Nullable String reason) {
        return new ApprovalReason(what, List.of(harm), List.of(), sanitize(reason));
    }

    /**
     * Returns why the call needs approval, or empty if it is harmless in the given state.
     *
     * @param node used to look up the backups that would expire
     */
    static Optional<ApprovalReason> of(Apis.Call call, ClusterState state, NodeApi node) {
        return switch (call.argument()) {
            case Requests.Expire e ->
                Optional.of(forExpiry(e, e.pieces().stream().map(node::piece).toList()));
            case GroupRestoreApi.GroupStart start ->
                GroupRestoreRecord.find(state, start.id())
                        .filter(job -> !job.terms().dryRun())
                        .map(job -> forGroupRestore(job, start.reason()));
            case Requests.Release r -> Optional.of(forHoldRelease(r, state));
            case GuestApi.GoneGuests gone
            when call.is(NodeApi::releaseGuests) ->
                Optional.of(withoutDetails(
                        "release the vanished guests of client " + gone.client(),
                        "Retention would expire even the last backup of " + String.join(", ", gone.guests()) + ".",
                        gone.reason()));
            case Requests.Abandon a ->
                Optional.of(withoutDetails(
                        "declare site " + Site.ofWord(a.site()).word() + " lost",
                        "What that site alone may still refer to is not kept for its sake any more.",
                        a.reason()));
            case SiteApi.SiteChange c
            when c.hosts().isEmpty()
                    && c.node() == null
                    && StateQueries.of(state).mbr().has(Site.ofWord(c.site())) ->
                Optional.of(forSiteRemoval(Site.ofWord(c.site())));
            case Requests.ChooseAckPolicy p
            when state.ackPolicy() == AckPolicy.PROTECTION && AckPolicy.ofWord(p.policy()) != AckPolicy.PROTECTION ->
                Optional.of(withoutDetails(
                        "choose ack policy availability",
                        "Writes would be taken that one site alone has.",
                        p.reason()));
            case Requests.AutoFailover a
            when state.autoFailover() && !a.on() ->
                Optional.of(withoutDetails(
                        "switch automatic failover off", "DR would take over by command only.", a.reason()));
            case null, default ->
                ResourceEditDeriver.of(call, state)
                        .map(changes -> forResourceChanges(changes, state))
                        .filter(danger -> !danger.harm.isEmpty());
        };
    }

    private static ApprovalReason forExpiry(Requests.Expire request, List<PieceView> pieces) {
        List<String> what = new ArrayList<>();
        if (!pieces.isEmpty()) {
            List<String> clients =
                    pieces.stream().map(PieceView::clientName).distinct().toList();
            String noun = pieces.size() == 1 ? "backup" : "backups";
            what.add("%s %s of %s".formatted(pieces.size(), noun, DestructiveChanges.abbreviate(clients)));
        }
        if (request.unlistedOf() != null) {
            what.add("all pieces of %s that the active site does not list".formatted(request.unlistedOf()));
        }
        return new ApprovalReason(
                "expire " + String.join(", and ", what),
                List.of("Deleted at both sites, once the time to undelete is over."),
                pieces.stream()
                        .map(p -> "%s: %s of %s, %s, %s"
                                .formatted(
                                        p.piece(),
                                        p.dataPiece(),
                                        p.clientName(),
                                        Instant.ofEpochSecond(p.backupTime().micros() / 1_000_000),
                                        Sizes.of(p.sizeBytes())))
                        .toList(),
                sanitize(request.reason()));
    }

    private static ApprovalReason forHoldRelease(Requests.Release request, ClusterState state) {
        LegalHold hold = state.holds().stream()
                .filter(h -> h.id().equals(request.hold()))
                .findFirst()
                .orElseThrow(
                        () -> ApiException.notFound("There is no hold " + request.hold(), "See: holdfast hold list"));
        String held = hold.client()
                .map(id -> ResourceEditDeriver.findResource(state, id)
                        .map(ResourceEditDeriver::name)
                        .orElse("client " + id))
                .orElseGet(() -> "piece " + hold.piece().orElseThrow());
        return withoutDetails(
                "release the legal hold on " + held,
                "What %s has held (%s) may expire again.".formatted(hold.who(), sanitize(hold.reason())),
                request.reason());
    }

    private static ApprovalReason forGroupRestore(GroupRestoreRecord job, @Nullable String reason) {
        GroupRestoreRecord.Terms terms = job.terms();
        List<String> details = new ArrayList<>(List.of("group restore " + job.id()));
        for (GroupRestoreApi.GroupRule rule : terms.rules()) {
            GroupRestoreApi.ReferenceBackup reference = terms.references().get(rule.reference());
            details.add("%s '%s': as %s was at %s, piece %s%s"
                    .formatted(
                            rule.pattern() ? "tags like" : "tag",
                            rule.tag(),
                            reference.client(),
                            reference.backupTime(),
                            reference.piece(),
                            reference.revoked() ? "; that device was revoked since" : ""));
        }
        return new ApprovalReason(
                "restore the settings of group %s to group %s".formatted(terms.referenceGroup(), terms.to()),
                List.of("The settings of up to %s are replaced; what no backup has of them is lost."
                        .formatted(Counts.of(terms.devices(), "device"))),
                details,
                sanitize(reason));
    }

    private static ApprovalReason forSiteRemoval(Site site) {
        return new ApprovalReason(
                "remove site " + site.word(),
                List.of(
                        site == Site.WITNESS
                                ? "DR would take over by command only."
                                : "Every backup would be UNPROTECTED.",
                        "Afterwards the same command, given once more, revokes its nodes."),
                List.of(),
                "");
    }

    private static ApprovalReason forResourceChanges(Requests.Changes changes, ClusterState state) {
        List<String> harm = DestructiveChanges.of(state, changes).describe();
        List<String> names = Stream.concat(
                        changes.put().stream().map(ResourceView::toResource),
                        changes.delete().stream().flatMap(id -> ResourceEditDeriver.findResource(state, id).stream()))
                .map(ResourceEditDeriver::name)
                .toList();
        return new ApprovalReason(
                (changes.put().isEmpty() ? "remove " : "change ") + DestructiveChanges.abbreviate(names),
                harm,
                ResourceEditDeriver.describe(changes, state),
                "");
    }

    /** Whether all harm and details of this reason were also part of {@code shown}. */
    boolean isCoveredBy(ApprovalReason shown) {
        return Set.copyOf(shown.harm).containsAll(harm)
                && Set.copyOf(shown.details).containsAll(details);
    }
}
