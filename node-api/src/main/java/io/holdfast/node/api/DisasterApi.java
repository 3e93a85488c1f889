package io.holdfast.node.api;

/**
 * The part of {@link NodeApi} for the DR status that a node knows without asking others. Its calls contact no other process and do
 * not wake an idle node.
 */
public interface DisasterApi {
    /** Returns the active site and the status of the other one. Names no client. */
    @Route(value = "GET /sites/standing", patience = Route.Patience.QUICK)
    @AllowOwners
    StandingView standing();

    /** Returns the expected effect of a failover. The cost grows with the number of clients. */
    @Route("GET /sites/outlook")
    OutlookView outlook();
}
