package io.holdfast.node.health;

import io.holdfast.node.api.StatusView.Need;

/** The {@link HealthChecks} for users' access. Pure. */
final class AccessHealthChecks {
    private AccessHealthChecks() {}

    static Need pendingApproval(HealthChecks.Fact.PendingApproval f) {
        return new Need(
                "approval",
                "request " + f.request(),
                "A request waits for a second person: " + f.by() + " asks to " + f.what(),
                "holdfast approval show " + f.request());
    }
}
