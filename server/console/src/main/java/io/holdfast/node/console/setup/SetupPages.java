package io.holdfast.node.console.setup;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.console.Commands;
import io.holdfast.node.console.Visit;
import io.holdfast.standard.Permission;
import io.holdfast.web.page.Pages;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;

/** First steps, policies and the Replication table. */
@Pages
class SetupPages {
    private final Commands commands;

    SetupPages(Commands commands) {
        this.commands = commands;
    }

    @Get("/start")
    HttpResponse<?> start(Visit visit) {
        return visit.page("setup/start", FirstSteps.of(visit));
    }

    @Get("/start/client")
    HttpResponse<?> client(Visit visit) {
        return NewClient.show(visit, commands);
    }

    @Post("/start/client")
    HttpResponse<?> add(Visit visit) {
        return NewClient.add(visit, commands);
    }

    @Post("/start/backup")
    HttpResponse<?> backUp(Visit visit) {
        return NewClient.backUp(visit, commands);
    }

    @Get("/policies")
    HttpResponse<?> policies(Visit visit) {
        return visit.page("setup/policies", PolicyPage.of(visit));
    }

    @Post("/policies")
    HttpResponse<?> save(Visit visit) {
        return PolicyPage.save(visit, commands);
    }

    @Get("/replication")
    HttpResponse<?> replication(Visit visit) {
        if (!visit.rights().may(Permission.VIEW)) {
            throw ApiException.forbidden(
                    "The Replication table is about the whole cluster, and your rights are for a part of it.",
                    "See Clients.");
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
