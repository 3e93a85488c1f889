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
}
