package io.holdfast.node.health;

import io.holdfast.node.api.StatusView.Need;

/** The {@link HealthChecks} for data owners and their portals. Pure. */
public final class OwnerHealthChecks {
    private OwnerHealthChecks() {}

    /** The kind of a {@link HealthChecks.Fact.OfOwners}, which also defines the meaning of its time. */
    public enum Topic {
        /** An owner rejected the restore test that ran at the fact's time. */
        NOT_CERTIFIED,
        /** A client's restore certification expires at the fact's time. */
        TEST_DUE,
        /** An owner's message, sent at the fact's time, is unanswered. */
        ASKS,
        /** A client's owner says that it is not theirs. */
        DECLINED,
        /** An owner has clients, and nobody who can sign in. */
        ORPHANED,
        /** A portal's certificate expires at the fact's time. */
        PORTAL_ENDS
    }

    static Need check(HealthChecks.Fact.OfOwners f, long nowMicros) {
        String name = f.name();
        String client = "client " + name;
        String ends = (f.micros() > nowMicros ? " expires at " : " expired at ") + HealthChecks.formatTime(f.micros());
        return switch (f.topic()) {
            case NOT_CERTIFIED ->
                new Need(
                        "not-certified",
                        client,
                        "The owner of %s is not satisfied with the restore test of %s"
                                .formatted(client, HealthChecks.formatTime(f.micros())),
                        "holdfast owner messages " + name);
            case TEST_DUE ->
                new Need(
                        "test-due",
                        client,
                        "The certification of %s%s: its owner should test a restore in the portal"
                                .formatted(client, ends),
                        "holdfast owner verdicts " + name);
            case ASKS ->
                new Need(
                        "owner-asks",
                        client,
                        "The owner of %s has been waiting for an answer since %s"
                                .formatted(client, HealthChecks.formatTime(f.micros())),
                        "holdfast owner messages " + name);
            case DECLINED ->
                new Need(
                        "not-theirs",
                        client,
                        "The owner of " + client + " says that it is not theirs",
                        "holdfast owner systems --orphaned");
            case ORPHANED ->
                new Need(
                        "orphaned",
                        "owner " + name,
                        "The clients of owner %s are orphaned: none of its members is a user of the portal. Make them users (holdfast user add), or name one who is"
                                .formatted(name),
                        "holdfast owner set " + name + " --person USER");
            case PORTAL_ENDS ->
                new Need(
                        "portal-ends",
                        "portal " + name,
                        "The certificate of portal " + name + ends,
                        "holdfast portal add " + name + " --renew --address HOST --folder DIR");
        };
    }
}
