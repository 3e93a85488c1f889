package io.holdfast.node.api;

/** The status of the cluster, and the health and metrics of one node. */
public interface StatusApi {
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
