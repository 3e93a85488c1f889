package io.holdfast.node.console.admin;

import io.holdfast.node.api.AlertApi;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.console.ActionItem;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Resource;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves the pages for the audit log, alerts, keys and settings. */
@PageController
class AdminPageController {
    private static final Duration CACHE_TTL = Duration.ofSeconds(1);

    /** For searches, and for queries that contact every node. */
    private static final Duration SLOW_QUERY_TTL = Duration.ofSeconds(30);

    private final CommandRunner commandRunner;

    AdminPageController(CommandRunner commandRunner) {
        this.commandRunner = commandRunner;
    }

    @Get("/audit")
    HttpResponse<?> showAudit(ConsoleRequest request) {
        var filters = new AuditLogPage.Filters(
                request.field("who").strip(),
                request.field("text").strip(),
                request.field("result"),
                request.field("days"),
                request.field("before"));
        AuditApi.AuditFilter filter = filters.toAuditFilter(request.now());
        AuditApi.AuditPage found = filters.isEmpty()
                ? request.api().audit(filter)
                : request.cached(
                        filters.toString(), request.isRefresh() ? SLOW_QUERY_TTL : CACHE_TTL, api -> api.audit(filter));
        return request.render("admin/audit", new AuditLogPage(filters, found));
    }

    @Post("/audit/proof")
    HttpResponse<?> verifyAudit(ConsoleRequest request) {
        return request.render("admin/proof", request.api().verifyAudit());
    }

    @Get("/alerts")
    HttpResponse<?> showAlerts(ConsoleRequest request) {
        return request.render(
                "admin/alerts",
                AlertsPage.of(
                        request.status().needs(),
                        ActionItem.ofNotes(request.status(), request.rights().may(Permission.VIEW)),
                        request.rights().may(Permission.VIEW)
                                ? Optional.of(resources(request, Resource.Type.ALERT))
                                : Optional.empty()));
    }

    @Get(AlertChannelPage.PATH)
    HttpResponse<?> showChannel(ConsoleRequest request) {
        return AlertChannelPage.show(request);
    }

    @Post(AlertChannelPage.PATH)
    HttpResponse<?> saveChannel(ConsoleRequest request) {
        return AlertChannelPage.save(request, commandRunner);
    }

    @Post("/alerts/test")
    HttpResponse<?> testAlert(ConsoleRequest request) {
        return request.render("admin/tried", request.api().testAlert(new AlertApi.AlertTrial(request.field("alert"))));
    }

    @Get("/keys")
    HttpResponse<?> showKeys(ConsoleRequest request) {
        return request.render(
                "admin/keys",
                KeysPage.of(
                        request.cached("certificates", SLOW_QUERY_TTL, NodeApi::certificates),
                        type -> resources(request, type)));
    }

    @Get("/settings")
    HttpResponse<?> showSettings(ConsoleRequest request) {
        return renderSettings(request, null);
    }

    @Post("/settings")
    HttpResponse<?> changeSettings(ConsoleRequest request) {
        String when = request.field("when");
        String user = request.userName();
        String reason = request.field("reason");
        if (when.isEmpty()) {
            String policy = request.field("policy");
            return saveSetting(request, api -> api.ackPolicy(new Requests.ChooseAckPolicy(policy, user, reason)));
        }
        boolean on = !when.equals("off");
        return saveSetting(
                request, api -> api.autoFailover(new Requests.AutoFailover(on, on ? when : null, user, reason)));
    }

    private static HttpResponse<?> saveSetting(ConsoleRequest request, Function<NodeApi, Saved<StatusView>> write) {
        try {
            Saved<StatusView> saved = write.apply(request.api());
            return request.redirectWithToast(
                    "/settings",
                    saved.level() == Level.PROTECTED
                            ? "Saved at both sites"
                            : "Saved, only at " + saved.result().activeSite());
        } catch (ApiException e) {
            if (e.isWaiting()) {
                return request.redirectWithToast("/approvals", "Not changed yet: it waits for a second person");
            }
            if (e.isForbidden()) {
                throw e;
            }
            return renderSettings(request, e);
        }
    }

    private static HttpResponse<?> renderSettings(ConsoleRequest request, @Nullable ApiException error) {
        return request.render(
                "admin/settings",
                new SettingsPage(request.api().approvals().on(), resources(request, Resource.Type.CONTACT), error));
    }

    private static List<ResourceView> resources(ConsoleRequest request, Resource.Type type) {
        return request.cached(
                "care " + type,
                type == Resource.Type.CLIENT ? SLOW_QUERY_TTL : CACHE_TTL,
                api -> api.resources(type.word()));
    }
}
