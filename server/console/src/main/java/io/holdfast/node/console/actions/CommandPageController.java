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
    private final CommandRunner commandRunner;

    CommandPageController(CommandRunner commandRunner) {
        this.commandRunner = commandRunner;
    }

    @Get("/do")
    HttpResponse<?> list(ConsoleRequest request) {
        return request.render(
                "actions/list", commandRunner.runsOf(request.user().caller()));
    }

    @Get("/do/{+words}")
    HttpResponse<?> show(ConsoleRequest request, @PathVariable String words) {
        return CommandPage.show(request, words, commandRunner);
    }

    @Post("/do/{+words}")
    HttpResponse<?> submit(ConsoleRequest request, @PathVariable String words) {
        return CommandPage.submit(request, words, commandRunner);
    }
}
