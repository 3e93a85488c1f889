package io.holdfast.node.api;

/** The cluster, its record, its jobs and its data: the first part of {@link NodeApi}. */
public interface CoreApi
        extends ResourceApi,
                LifetimeApi,
                AlertApi,
                CertificateApi,
                JobApi,
                PieceApi,
                SiteApi,
                StorageApi {
    /** The cluster as this node sees it. */
    @Route("GET /status")
    StatusView status();

    /** Whether this node is well; cheap, and answers in every mode. */
    @Route(value = "GET /health", patience = Route.Patience.QUICK)
    HealthView health();

    /** What monitoring wants to know of this node. Answered here, from what it knows; cheap. */
    @Route("GET /metrics")
    MetricsView metrics();
}
