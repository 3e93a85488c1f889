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
    private final CommandRunner commandRunner;

    SetupPageController(CommandRunner commandRunner) {
        this.commandRunner = commandRunner;
    }

    @Get("/start")
    HttpResponse<?> showChecklist(ConsoleRequest request) {
        return request.render("setup/start", SetupChecklist.of(request));
    }

    @Get("/start/client")
    HttpResponse<?> showOnboarding(ConsoleRequest request) {
        return ClientOnboardingProgress.show(request, commandRunner);
    }

    @Post("/start/client")
    HttpResponse<?> addClient(ConsoleRequest request) {
        return ClientOnboardingProgress.addClient(request, commandRunner);
    }

    @Post("/start/backup")
    HttpResponse<?> backUp(ConsoleRequest request) {
        return ClientOnboardingProgress.backUp(request, commandRunner);
    }

    @Get("/clients/{name}/stand-in")
    HttpResponse<?> showStandIn(ConsoleRequest request, String name) {
        return request.render("setup/standIn", StandInPage.of(request, name, commandRunner));
    }

    @Post("/clients/{name}/stand-in")
    HttpResponse<?> addStandIn(ConsoleRequest request, String name) {
        return StandInPage.add(request, name, commandRunner);
    }

    @Get("/policies/new")
    HttpResponse<?> showNewPolicy(ConsoleRequest request) {
        return request.render("setup/newPolicy", NewPolicyPage.of(request));
    }

    @Post("/policies/new")
    HttpResponse<?> addPolicy(ConsoleRequest request) {
        return NewPolicyPage.add(request, commandRunner);
    }

    @Get("/policies")
    HttpResponse<?> showPolicies(ConsoleRequest request) {
        return request.render("setup/policies", PolicyPage.of(request));
    }

    @Post("/policies")
    HttpResponse<?> savePolicy(ConsoleRequest request) {
        return PolicyPage.save(request, commandRunner);
    }

    @Get("/replication")
    HttpResponse<?> showReplicationTable(ConsoleRequest request) {
        if (!request.rights().may(Permission.VIEW)) {
            throw ApiException.forbidden("The Replication table requires access to the whole cluster.", "See Clients.");
        }
        return request.render(
                "setup/replication",
                request.cached(
                        "replication table",
                        Duration.ofSeconds(5),
                        api -> ReplicationTable.of(api::resources, request.clientCache())));
    }
}
