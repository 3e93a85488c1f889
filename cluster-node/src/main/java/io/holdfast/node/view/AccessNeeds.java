package io.holdfast.node.view;

import io.holdfast.node.api.StatusView.Need;

/** The rules of {@link Needs} about people. Pure. */
final class AccessNeeds {
    private AccessNeeds() {}

    static Need asked(Needs.Fact.Asked f) {
        return new Need(
                "approval",
                "request " + f.request(),
                "A request waits for a second person: " + f.by() + " asks to " + f.what(),
                "holdfast approval show " + f.request());
    }

    static Need notCertified(Needs.Fact.NotCertified f) {
        return new Need(
                "not-certified",
                "client " + f.client(),
                "The owner of client "
                        + f.client()
                        + " is not satisfied with the restore test of "
                        + Needs.time(f.testMicros()),
                "holdfast owner verdicts " + f.client());
    }

    static Need testDue(Needs.Fact.TestDue f, long nowMicros) {
        return new Need(
                "test-due",
                "client " + f.client(),
                "The certification of client "
                        + f.client()
                        + (f.untilMicros() > nowMicros ? " ends at " : " has ended at ")
                        + Needs.time(f.untilMicros())
                        + ": its owner should test a restore in the portal",
                "holdfast owner verdicts " + f.client());
    }
}
