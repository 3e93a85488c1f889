package io.holdfast.node.service.status;

import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.AlertApi.AlertTrial;
import io.holdfast.node.api.AlertApi.AlertTried;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.service.routing.LeaderRouter;
import java.util.List;

/** Serves status, health, metrics and test alerts. */
public record MonitoringService(
        LeaderRouter router, StatusService statusService, NodeMetrics nodeMetrics, AlertService alerts)
        implements AlertApi {

    /** Serves the calls that {@code CoreApi} declares itself, and passes on the rest. Implementing it would mean implementing all its parts. */
    public NodeApi addTo(NodeApi rest) {
        return Apis.answering(call -> switch (call.name()) {
            case "status" -> status();
            case "health" -> statusService.health();
            case "metrics" -> nodeMetrics.view();
            default -> call.on(rest);
        });
    }

    @Override
    public List<AlertTried> testAlert(AlertTrial trial) {
        return alerts.sendTestAlert(trial, router::apiOf);
    }

    private StatusView status() {
        router.wake();
        return statusService.status();
    }
}
