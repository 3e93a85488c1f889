package io.holdfast.node.merge;

import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.AuditRecord;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.StateCommand;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Repeats the holds and undeletes that a returned site made after the fork (where the sites' logs diverged),
 * and never its releases. A hold from before the fork that
 * this site has released stays released. Pure.
 */
final class HoldMerge {
    private HoldMerge() {}

    static void merge(MergePlan plan, DivergenceReport report, ClusterState theirs) {
        ClusterState ours = plan.state();
        // Both states begin with the same audit records, so these show the fork even if the log was
        // purged or a clock has jumped.
        Set<AuditRecord> known = new HashSet<>(ours.audit());
        List<AuditRecord> unseen = theirs.audit().reversed().stream()
                .takeWhile(note -> !known.contains(note))
                .toList();
        boolean isForkUnknown = unseen.size() == theirs.audit().size();
        Set<Long> times = unseen.stream().map(AuditRecord::timeMicros).collect(Collectors.toSet());
        Set<String> subjects = unseen.stream().map(AuditRecord::subject).collect(Collectors.toSet());
        Predicate<UUID> wasUndeleted = id -> subjects.contains(id.toString())
                && theirs.pendingExpiry(id).isEmpty()
                && theirs.expiry(id).isEmpty();

        Set<UUID> held = ours.holds().stream().map(LegalHold::id).collect(Collectors.toSet());
        for (LegalHold hold : theirs.holds()) {
            if (!held.contains(hold.id())
                    && (isForkUnknown || times.contains(hold.timeMicros()) || wasUndeleted.test(hold.id()))) {
                addHold(plan, hold, describe(hold, theirs));
            }
        }
        for (PendingExpiry ending : ours.pendingExpiries()) {
            if (wasUndeleted.test(ending.id())) {
                plan.add(
                        new StateCommand.TakeBack(List.of(ending.id()), "system", "undeleted at the returned site"),
                        "Undeleted %s %s, as that site had."
                                .formatted(ending.piece().isPresent() ? "backup" : "hold", ending.id()));
            }
        }
        Set<String> released = report.notes().stream().map(AuditRecord::subject).collect(Collectors.toSet());
        for (LegalHold hold : plan.state().holds()) {
            if (ours.pendingExpiry(hold.id()).isEmpty()
                    && (released.contains(hold.id().toString())
                            || theirs.pendingExpiry(hold.id()).isPresent())) {
                plan.addNote("Kept %s, which that site had released. To release it: holdfast hold release %s"
                        .formatted(describe(hold, theirs), hold.id()));
            }
        }
    }

    private static void addHold(MergePlan plan, LegalHold hold, String described) {
        CommandReply reply = plan.add(
                new StateCommand.HoldAdd(hold.id(), hold.piece(), hold.client(), hold.who(), hold.reason()),
                "Added " + described + ".");
        if (reply instanceof CommandReply.Refused refused) {
            plan.addNote("NOT IN FORCE: " + described + ". " + refused.message() + " " + refused.next());
        }
    }

    private static String describe(LegalHold hold, ClusterState state) {
        String subject = hold.piece()
                .map(piece -> "backup " + piece)
                .orElseGet(() -> "client "
                        + ApiViewFactory.clientName(state, hold.client().orElseThrow()));
        return "the hold of %s on %s (%s)".formatted(hold.who(), subject, hold.reason());
    }
}
