package io.holdfast.node.api;

/** What a node reports about the cluster and itself. */
public interface StatusApi {
    /** Returns the cluster's status as this node sees it. */
    @Route("GET /status")
    @AllowNodes("asks the leader what needs attention")
    StatusView status();

    /** Returns this node's health: over REST, 200 when UP and 503 when DOWN. Cheap, and available in every mode. */
    @Route(value = "GET /health", patience = Route.Patience.QUICK)
    @AllowNodes("monitoring may use the node's certificate")
    HealthView health();

    /** Returns this node's metrics, from local data only. Cheap. */
    @Route("GET /metrics")
    @AllowNodes("monitoring may use the node's certificate")
    MetricsView metrics();
}
