package io.holdfast.node.api;

import java.util.List;

/** The part of {@link NodeApi} for the chunk stores of both sites. */
public interface StorageApi {
    /** The storages, and which site's stores their jobs use. Asks both stores and the catalogs. */
    @Route(value = "GET /storages", patience = Route.Patience.LONG)
    @AllowNodes("forwards reads to the leader")
    List<StorageView> storages();

    /** Redirects a lost storage service's jobs to the other site's store. */
    @Route(value = "POST /storages/failover", patience = Route.Patience.LONG)
    Saved<StorageView> storageFailover(Requests.StorageMove request);

    /** Returns jobs to a repaired storage service. Refused while it lacks a piece or a job uses the other store. */
    @Route(value = "POST /storages/failback", patience = Route.Patience.LONG)
    Saved<StorageView> storageFailback(Requests.StorageMove request);

    /**
     * Starts verifying the stores of both sites, or returns the progress. Verification continues only while polled at least once a
     * minute.
     */
    @Route(value = "POST /verifications", patience = Route.Patience.LONG)
    VerificationView verify(Requests.Verify request);
}
