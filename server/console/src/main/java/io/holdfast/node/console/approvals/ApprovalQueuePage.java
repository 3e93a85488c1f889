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

    /** Returns a warning if there are too few approvers; otherwise an empty string. */
    public String warning() {
        if (!all.on() || all.people().size() > 2) {
            return "";
        }
        return all.people().size() == 2
                ? "While one of the two is away, nothing can be approved. Add a third approver."
                : "There are fewer than two approvers, so nothing can be approved. An administrator who asks to become one can approve that alone after 14 days.";
    }

    /** Whether the user may ask to become an approver. That includes current approvers, who may have a new key. */
    public boolean mayJoin() {
        return all.on() && rights.mayChange();
    }

    public List<ApprovalApi.Request> ended() {
        return all.requests().stream().filter(r -> r.state() != ApprovalApi.State.WAITING).toList();
    }
}
