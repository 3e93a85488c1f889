package io.holdfast.node.console.approvals;

import io.holdfast.node.api.ApprovalApi;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import java.util.List;

/**
 * The model of the page that lists approval requests. Pure.
 *
 * @param name the viewing user's name
 */
public record ApprovalQueuePage(ApprovalApi.Approvals all, String name, Rights rights) {
    /** The state in a sentence. */
    public String title() {
        long mine = all.waiting().stream().filter(r -> r.hindrance() == null).count();
        if (mine > 0) {
            return waiting(mine) + " for you";
        }
        if (!all.waiting().isEmpty()) {
            return waiting(all.waiting().size()) + " for a second person";
        }
        if (!all.on()) {
            return "One person alone can delete backups";
        }
        return rights.may(Permission.APPROVE)
                ? "Nothing waits for a second person"
                : "Nothing of yours waits for a second person";
    }

    private static String waiting(long requests) {
        return requests + (requests == 1 ? " request waits" : " requests wait");
    }

    /** What is to be said of a list that is too short; else empty. */
    public String warning() {
        if (!all.on() || all.people().size() > 2) {
            return "";
        }
        return all.people().size() == 2
                ? "While one of the two is away, nothing can be approved. Add a third approver."
                : "There are fewer than two approvers, so nothing can be approved. An administrator who asks to become one can approve that alone after 14 days.";
    }

    /** Whether who looks can ask to be on the list. One who is on it may have a new key by now. */
    public boolean mayJoin() {
        return all.on() && rights.mayChange();
    }

    /** Those that wait no more. */
    public List<ApprovalApi.Request> ended() {
        return all.requests().stream().filter(r -> r.state() != ApprovalApi.State.WAITING).toList();
    }
}
