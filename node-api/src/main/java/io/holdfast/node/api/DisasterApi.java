package io.holdfast.node.api;

/**
 * The part of {@link NodeApi} for the DR status that a node knows without asking others. Neither call asks another
 * process or wakes a resting node.
 */
public interface DisasterApi {
    /** Which site acts, and how the other one stands. Names no client. */
    @Route(value = "GET /sites/standing", patience = Route.Patience.QUICK)
    StandingView standing();

    /** What the record says of a move to the site that is not active. Grows with the number of clients. */
    @Route("GET /sites/outlook")
    OutlookView outlook();
}
