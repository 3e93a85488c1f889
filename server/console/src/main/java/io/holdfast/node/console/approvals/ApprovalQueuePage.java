package io.holdfast.node.console.approvals;

import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.Counts;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import java.util.List;

/**
 * The model of the page that lists approval requests. Pure.
 *
 * @param name the viewing user's name
 */
public record ApprovalQueuePage(ApprovalApi.Approvals approvals, String name, Rights rights) {
    public String title() {
        long approvable =
                approvals.waiting().stream().filter(r -> r.hindrance() == null).count();
        if (approvable > 0) {
            return waitingLabel(approvable) + " for you";
        }
        if (!approvals.waiting().isEmpty()) {
            return waitingLabel(approvals.waiting().size()) + " for a second person";
        }
        if (!approvals.on()) {
            return "One person alone can delete backups";
        }
        return rights.may(Permission.APPROVE)
                ? "Nothing waits for a second person"
                : "Nothing of yours waits for a second person";
    }

    private static String waitingLabel(long requests) {
        return Counts.of(requests, "request waits", "requests wait");
    }

    /** Returns a warning if there are too few approvers; otherwise an empty string. */
    public String warning() {
        if (!approvals.on() || approvals.people().size() > 2) {
            return "";
        }
        return approvals.people().size() == 2
                ? "While one of the two is away, nothing can be approved. Add a third approver."
                : "There are fewer than two approvers, so nothing can be approved. An administrator who asks to become one can approve that alone after 14 days.";
    }

    /** Whether the user may ask to become an approver. That includes current approvers, who may have a new key. */
    public boolean canBecomeApprover() {
        return approvals.on() && rights.mayChange();
    }

    public List<ApprovalApi.Request> closedRequests() {
        return approvals.requests().stream()
                .filter(r -> r.state() != ApprovalApi.State.WAITING)
                .toList();
    }
}
