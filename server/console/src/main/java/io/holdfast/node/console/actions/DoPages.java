package io.holdfast.node.console.actions;

import io.holdfast.node.console.Commands;
import io.holdfast.node.console.Visit;
import io.holdfast.web.page.Pages;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Post;

/** All commands, and each of them. */
@Pages
class DoPages {
    private final Commands commands;

    DoPages(Commands commands) {
        this.commands = commands;
    }

    @Get("/do")
    HttpResponse<?> list(Visit visit) {
        return visit.page("actions/list", commands.of(visit.person().caller()));
    }

    @Get("/do/{+words}")
    HttpResponse<?> show(Visit visit, @PathVariable String words) {
        return Doing.show(visit, words, commands);
    }

    @Post("/do/{+words}")
    HttpResponse<?> submit(Visit visit, @PathVariable String words) {
        return Doing.submit(visit, words, commands);
    }
}
