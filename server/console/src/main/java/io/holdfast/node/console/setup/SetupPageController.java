package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.Permission;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;

/** Serves the pages for first steps, stand-ins, policies and the Replication table. */
@PageController
class SetupPageController {
    private final CommandRunner commands;

    SetupPageController(CommandRunner commands) {
        this.commands = commands;
    }

    @Get("/start")
    HttpResponse<?> start(ConsoleRequest visit) {
        return visit.page("setup/start", SetupChecklist.of(visit));
    }

    @Get("/start/client")
    HttpResponse<?> client(ConsoleRequest visit) {
        return ClientOnboardingProgress.show(visit, commands);
    }

    @Post("/start/client")
    HttpResponse<?> add(ConsoleRequest visit) {
        return ClientOnboardingProgress.add(visit, commands);
    }

    @Post("/start/backup")
    HttpResponse<?> backUp(ConsoleRequest visit) {
        return ClientOnboardingProgress.backUp(visit, commands);
    }

    @Get("/clients/{name}/stand-in")
    HttpResponse<?> standIn(ConsoleRequest visit, String name) {
        return visit.page("setup/standIn", StandInPage.of(visit, name, commands));
    }

    @Post("/clients/{name}/stand-in")
    HttpResponse<?> addStandIn(ConsoleRequest visit, String name) {
        return StandInPage.add(visit, name, commands);
    }

    @Get("/policies/new")
    HttpResponse<?> newPolicy(ConsoleRequest visit) {
        return visit.page("setup/newPolicy", NewPolicyPage.of(visit));
    }

    @Post("/policies/new")
    HttpResponse<?> addPolicy(ConsoleRequest visit) {
        return NewPolicyPage.add(visit, commands);
    }

    @Get("/policies")
    HttpResponse<?> policies(ConsoleRequest visit) {
        return visit.page("setup/policies", PolicyPage.of(visit));
    }

    @Post("/policies")
    HttpResponse<?> save(ConsoleRequest visit) {
        return PolicyPage.save(visit, commands);
    }

    @Get("/replication")
    HttpResponse<?> replication(ConsoleRequest visit) {
        if (!visit.rights().may(Permission.VIEW)) {
            throw ApiException.forbidden(
                    "The Replication table requires access to the whole cluster.", "See Clients.");
        }
        return visit.page(
                "setup/replication",
                visit.recent(
                                "replication table",
                                Duration.ofSeconds(5),
                                api -> ReplicationTable.of(api::resources, visit.clients()))
                        .value());
    }
}
