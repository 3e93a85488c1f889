package io.holdfast.node.api;

import java.util.List;

/** The chunk stores of both sites: a part of {@link NodeApi}. */
public interface StorageApi {
    /** The storages, and which site's stores their jobs use. Asks both stores and the catalogs. */
    @Route(value = "GET /storages", patience = Route.Patience.LONG)
    List<StorageView> storages();

    /** From now on the other site's store is used in place of one that is lost. */
    @Route(value = "POST /storages/failover", patience = Route.Patience.LONG)
    Saved<StorageView> storageFailover(Requests.StorageMove request);

    /** A healed storage takes over again. Refused while it lacks a piece, or a job uses the other. */
    @Route(value = "POST /storages/failback", patience = Route.Patience.LONG)
    Saved<StorageView> storageFailback(Requests.StorageMove request);

    /**
     * Has the stores of both sites read themselves through, or says how far they are. They go on while they
     * are asked at least once a minute.
     */
    @Route(value = "POST /verifications", patience = Route.Patience.LONG)
    VerificationView verify(Requests.Verify request);
}
