package io.holdfast.node.api;

import java.util.List;

/** The part of {@link NodeApi} for retention and garbage collection. */
public interface LifetimeApi {
    /** The policies, and of every data piece whether it stays and why. Asks the catalogs. */
    @Route(value = "GET /retention", patience = Route.Patience.LONG)
    RetentionView retention();

    /** Confirms that the leader's clock is right after it has jumped ahead, so that backups expire again. */
    @Route("POST /retention/confirm-clock")
    GcView confirmClock();

    /**
     * Data pieces expire by name, after a delay in which it can be taken back. All or none; refused when a hold
     * names one, or a lock keeps it.
     */
    @Route("POST /expiries")
    Saved<List<ExpiryView>> expire(Requests.Expire request);

    /** The data pieces and holds that are to end. */
    @Route("GET /expiries")
    List<EndingView> endings();

    /** Some of them stay. All or none. Returns what they were. */
    @Route("POST /expiries/take-back")
    Saved<List<EndingView>> takeBack(Requests.TakeBack request);

    /** The legal holds. */
    @Route("GET /holds")
    List<HoldView> holds();

    /** A legal hold begins. */
    @Route("POST /holds")
    Saved<HoldView> hold(Requests.Hold request);

    /** A legal hold ends, after a delay in which it can be taken back. Returns what it was. */
    @Route("POST /holds/release")
    Saved<HoldView> release(Requests.Release request);

    /** What the collectors of all stores know, and what was done lately. Asks every store. */
    @Route("GET /gc")
    GcView gc();

    /** Expires what is due, marks and sweeps every store now; blocks until it is done. */
    @Route(value = "POST /gc", patience = Route.Patience.MOVE)
    GcView collect();

    /** Why every byte of every store stays or goes. Changes nothing. */
    @Route(value = "GET /gc/plan", patience = Route.Patience.MOVE)
    GcPlanView gcPlan();

    /** Declares the other site lost: nothing waits for it any more until it is heard again. */
    @Route("POST /sites/abandon")
    Saved<GcView> abandonSite(Requests.Abandon request);
}
