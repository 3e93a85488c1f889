package io.holdfast.node.service.status;

import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.AlertApi.AlertTrial;
import io.holdfast.node.api.AlertApi.AlertTried;
import io.holdfast.node.api.HealthView;
import io.holdfast.node.api.MetricsView;
import io.holdfast.node.api.StatusApi;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.service.routing.LeaderRouter;
import java.util.List;

/** Serves status, health, metrics and test alerts. */
public record MonitoringService(
        LeaderRouter router, StatusService statusService, NodeMetrics nodeMetrics, AlertService alerts)
        implements StatusApi, AlertApi {

    @Override
    public StatusView status() {
        router.wake();
        return statusService.status();
    }

    @Override
    public HealthView health() {
        return statusService.health();
    }

    @Override
    public MetricsView metrics() {
        return nodeMetrics.view();
    }

    @Override
    public List<AlertTried> testAlert(AlertTrial trial) {
        return alerts.sendTestAlert(trial, router::apiOf);
    }
}
