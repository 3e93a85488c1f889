package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for retention and garbage collection. */
public interface LifetimeApi {
    /** Returns the policies, and whether and why each backup is kept. Queries the catalogs. */
    @Route(value = "GET /retention", patience = Route.Patience.LONG)
    @AllowNodes("forwards reads to the leader")
    RetentionView retention();

    /** Confirms that the leader's clock is right after it has jumped ahead, so that backups expire again. */
    @Route("POST /retention/confirm-clock")
    GcView confirmClock();

    /** Expires backups manually, after a delay in which this can be undone. Atomic; refused if one is under a hold or lock. */
    @Route("POST /expiries")
    Saved<List<ExpiryView>> expire(Requests.Expire request);

    /** Lists the pending expiries and hold releases, which can still be undone. */
    @Route("GET /expiries")
    @AllowNodes("forwards reads to the leader")
    List<EndingView> endings();

    /** Cancels pending expiries or hold releases, atomically. Returns the cancelled entries. */
    @Route("POST /expiries/take-back")
    Saved<List<EndingView>> takeBack(Requests.TakeBack request);

    /** Lists the legal holds. */
    @Route("GET /holds")
    @AllowNodes("forwards reads to the leader")
    List<HoldView> holds();

    /** Places a legal hold. */
    @Route("POST /holds")
    Saved<HoldView> hold(Requests.Hold request);

    /** Releases a legal hold, after a delay in which this can be undone. Returns the hold. */
    @Route("POST /holds/release")
    Saved<HoldView> release(Requests.Release request);

    /** Marks a backup good or bad. The mark also applies to the client's later backups, up to the next mark. */
    @Route("POST /marks")
    Saved<Marking> mark(Marking request);

    /**
     * An operator's judgement of a backup.
     *
     * @param piece the backup's id
     * @param mark {@code good} or {@code bad}
     * @param reason for the audit log
     */
    record Marking(UUID piece, String mark, @Nullable String reason) {}

    /** Puts the client's machine at the active site into service. Returns the sources that this has changed. */
    @Route("POST /confirmations")
    Saved<Confirmation> confirm(Confirmation request);

    /**
     * An operator's confirmation that a machine has a client's current data.
     *
     * @param client its name or id
     * @param sources absent or empty for all
     * @param always true if the application replicates these sources, so that every takeover is confirmed; false ends that; absent leaves it
     * @param reason for the audit log
     */
    record Confirmation(
            String client,
            @Nullable List<String> sources,
            @Nullable Boolean always,
            @Nullable String reason) {}

    /** Returns the status and recent runs of garbage collection. Queries every store. */
    @Route("GET /gc")
    @AllowNodes("forwards reads to the leader")
    GcView gc();

    /** Expires what is due, marks and sweeps every store now; blocks until it is done. */
    @Route(value = "POST /gc", patience = Route.Patience.MOVE)
    GcView collect();

    /** Explains why each byte of each store is kept or deleted. Changes nothing. */
    @Route(value = "GET /gc/plan", patience = Route.Patience.MOVE)
    @AllowNodes("forwards reads to the leader")
    GcPlanView gcPlan();

    /** Declares the other site lost: nothing waits for it any more until it is heard again. */
    @Route("POST /sites/abandon")
    Saved<GcView> abandonSite(Requests.Abandon request);
}
