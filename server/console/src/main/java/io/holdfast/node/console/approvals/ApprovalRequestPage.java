package io.holdfast.node.console.approvals;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ApprovalApi;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.Saved;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The model of the page of one approval request. Pure.
 *
 * @param error why an approval or rejection failed
 */
public record ApprovalRequestPage(
        ApprovalApi.Request request, @Nullable ApiException error) {
    static ApprovalRequestPage of(ApprovalApi.Approvals approvals, UUID id, @Nullable ApiException error) {
        return new ApprovalRequestPage(
                approvals.requests().stream()
                        .filter(r -> r.id().equals(id))
                        .findFirst()
                        .orElseThrow(() -> error != null
                                ? error
                                : ApiException.notFound(
                                        "There is no request " + id + " for you.", "Older ones are in the audit log.")),
                error);
    }

    static String toastMessage(Saved<ApprovalApi.Request> saved) {
        String what = switch (saved.result().state()) {
            case WAITING -> "Signed; it needs one more person";
            case DONE -> "Approved and carried out";
            case REJECTED, LAPSED -> "Closed without being carried out";
        };
        return what + (saved.level() == Level.PROTECTED ? "" : " (saved at one site only)");
    }

    public boolean isPending() {
        return request.state() == ApprovalApi.State.WAITING;
    }

    public static String stateLabel(ApprovalApi.Request request) {
        return switch (request.state()) {
            case WAITING -> request.signed().size() + " of 2 signatures";
            case DONE -> "carried out";
            case REJECTED -> "rejected";
            case LAPSED -> "lapsed";
        };
    }

    public static String badgeTone(ApprovalApi.Request request) {
        return switch (request.state()) {
            case WAITING -> "warn";
            case DONE -> "good";
            case REJECTED -> "bad";
            case LAPSED -> "";
        };
    }
}
