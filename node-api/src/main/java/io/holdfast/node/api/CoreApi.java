package io.holdfast.node.api;

/** The core of {@link NodeApi}: status, configuration, jobs and data. */
public interface CoreApi
        extends ResourceApi, LifetimeApi, AlertApi, CertificateApi, JobApi, PieceApi, SiteApi, StorageApi {
    /** Returns the cluster's status as this node sees it. */
    @Route("GET /status")
    StatusView status();

    /** Returns this node's health. Cheap, and available in every mode. */
    @Route(value = "GET /health", patience = Route.Patience.QUICK)
    HealthView health();

    /** Returns this node's metrics, from local data only. Cheap. */
    @Route("GET /metrics")
    MetricsView metrics();
}
