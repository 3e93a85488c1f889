package io.holdfast.node.console.actions;

import io.holdfast.node.console.CommandRunner;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Post;

/** Serves the list of commands, and the page of each. */
@PageController
class CommandPageController {
    private final CommandRunner commands;

    CommandPageController(CommandRunner commands) {
        this.commands = commands;
    }

    @Get("/do")
    HttpResponse<?> list(ConsoleRequest visit) {
        return visit.page("actions/list", commands.of(visit.person().caller()));
    }

    @Get("/do/{+words}")
    HttpResponse<?> show(ConsoleRequest visit, @PathVariable String words) {
        return CommandPage.show(visit, words, commands);
    }

    @Post("/do/{+words}")
    HttpResponse<?> submit(ConsoleRequest visit, @PathVariable String words) {
        return CommandPage.submit(visit, words, commands);
    }
}
