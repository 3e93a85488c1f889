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
    private static final Duration FRESH = Duration.ofSeconds(1);

    /** For searches, and for queries that contact every node. */
    private static final Duration SLOW = Duration.ofSeconds(30);

    private final CommandRunner commands;

    AdminPageController(CommandRunner commands) {
        this.commands = commands;
    }

    @Get("/audit")
    HttpResponse<?> audit(ConsoleRequest visit) {
        var asked =
                new AuditLogPage.Filters(
                        visit.field("who").strip(),
                        visit.field("text").strip(),
                        visit.field("result"),
                        visit.field("days"),
                        visit.field("before"));
        AuditApi.AuditFilter filter = asked.filter(visit.now());
        AuditApi.AuditPage found =
                asked.isPlain()
                        ? visit.api().audit(filter)
                        : visit.recent(
                                        asked.toString(),
                                        visit.isRefresh() ? SLOW : FRESH,
                                        api -> api.audit(filter))
                                .value();
        return visit.page("admin/audit", new AuditLogPage(asked, found));
    }

    @Post("/audit/proof")
    HttpResponse<?> proof(ConsoleRequest visit) {
        return visit.page("admin/proof", visit.api().verifyAudit());
    }

    @Get("/alerts")
    HttpResponse<?> alerts(ConsoleRequest visit) {
        return visit.page(
                "admin/alerts",
                AlertsPage.of(
                        visit.status().needs(),
                        visit.rights().may(Permission.VIEW)
                                ? Optional.of(resources(visit, Resource.Type.ALERT))
                                : Optional.empty()));
    }

    @Get(AlertChannelPage.PATH)
    HttpResponse<?> channel(ConsoleRequest visit) {
        return AlertChannelPage.show(visit);
    }

    @Post(AlertChannelPage.PATH)
    HttpResponse<?> saveChannel(ConsoleRequest visit) {
        return AlertChannelPage.save(visit, commands);
    }

    @Post("/alerts/test")
    HttpResponse<?> test(ConsoleRequest visit) {
        return visit.page(
                "admin/tried",
                visit.api().testAlert(new AlertApi.AlertTrial(visit.field("alert"))));
    }

    @Get("/keys")
    HttpResponse<?> keys(ConsoleRequest visit) {
        return visit.page(
                "admin/keys",
                KeysPage.of(
                        visit.recent("certificates", SLOW, NodeApi::certificates).value(),
                        type -> resources(visit, type)));
    }

    @Get("/settings")
    HttpResponse<?> settings(ConsoleRequest visit) {
        return show(visit, null);
    }

    @Post("/settings")
    HttpResponse<?> change(ConsoleRequest visit) {
        if (visit.field("when").isEmpty()) {
            return save(
                    visit,
                    api ->
                            api.ackPolicy(
                                    new Requests.ChooseAckPolicy(
                                            visit.field("policy"),
                                            visit.name(),
                                            visit.field("reason"))));
        }

        boolean on = !visit.field("when").equals("off");
        return save(
                visit,
                api ->
                        api.autoFailover(
                                new Requests.AutoFailover(
                                        on,
                                        on ? visit.field("when") : null,
                                        visit.name(),
                                        visit.field("reason"))));
    }

    private static HttpResponse<?> save(
            ConsoleRequest visit, Function<NodeApi, Saved<StatusView>> write) {
        try {
            Saved<StatusView> saved = write.apply(visit.api());
            return visit.done(
                    "/settings",
                    saved.level() == Level.PROTECTED
                            ? "Saved at both sites"
                            : "Saved, only at " + saved.result().activeSite());
        } catch (ApiException e) {
            if (e.isWaiting()) {
                return visit.done("/approvals", "Not changed yet: it waits for a second person");
            }
            if (e.isForbidden()) {
                throw e;
            }
            return show(visit, e);
        }
    }

    private static HttpResponse<?> show(ConsoleRequest visit, @Nullable ApiException error) {
        return visit.page(
                "admin/settings",
                new SettingsPage(
                        visit.api().approvals().on(),
                        resources(visit, Resource.Type.CONTACT),
                        error));
    }

    private static List<ResourceView> resources(ConsoleRequest visit, Resource.Type type) {
        return visit.recent(
                        "care " + type,
                        type == Resource.Type.CLIENT ? SLOW : FRESH,
                        api -> api.resources(type.word()))
                .value();
    }
}
