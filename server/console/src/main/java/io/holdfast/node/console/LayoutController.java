package io.holdfast.node.console;

import io.holdfast.standard.Letters;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.holdfast.web.page.PublicRoute;
import io.holdfast.web.page.StaticAssets;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.sse.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import reactor.core.publisher.Flux;

/** Serves what the layout around every page requests. */
@PageController
class LayoutController {
    /** After this time the browser reconnects, so its session is checked again. */
    private static final Duration MAX_STREAM_DURATION = Duration.ofMinutes(2);

    private static final int MAX_SEARCH_RESULTS = 8;

    private final PageReloadNotifier reloadNotifier;

    LayoutController(PageReloadNotifier reloadNotifier) {
        this.reloadNotifier = reloadNotifier;
    }

    /** Public, because an event stream cannot be redirected to the sign-in page; without a session it just ends. */
    @PublicRoute
    @Get(value = "/events", produces = MediaType.TEXT_EVENT_STREAM)
    HttpResponse<Flux<Event<String>>> streamEvents(ConsoleRequest request) {
        Flux<Event<String>> events = request.isSignedIn()
                ? reloadNotifier.stream()
                        .startWith("open")
                        .onBackpressureLatest()
                        .take(MAX_STREAM_DURATION)
                        .map(Event::of)
                : Flux.empty();
        return HttpResponse.ok(events).contentType(MediaType.TEXT_EVENT_STREAM_TYPE);
    }

    /** Renders only the layout, to refresh pages that have no other live content. */
    @Get("/frame")
    HttpResponse<?> showLayout(ConsoleRequest request) {
        return request.render("kit/frame", "");
    }

    @Get("/palette")
    HttpResponse<?> searchPalette(ConsoleRequest request) {
        String typed = request.field("q").strip();
        String word = Letters.searchable(typed);
        List<ConsoleMenu.Item> found = Stream.concat(
                        ConsoleMenu.itemsFor(request.rights()).stream(),
                        request.status().clients().stream()
                                .map(c -> new ConsoleMenu.Item("", PageLinks.clientPage(c.name()), "client", c.name())))
                .filter(item -> Letters.searchable(item.name()).contains(word))
                .limit(MAX_SEARCH_RESULTS)
                .collect(Collectors.toCollection(ArrayList::new));
        if (word.matches("[0-9a-f-]{36}")) {
            found.add(new ConsoleMenu.Item("", "/jobs/" + word, "jobs", "Job " + word));
        } else if (!word.isEmpty()) {
            found.add(new ConsoleMenu.Item("", PageLinks.to("/restore", "q", typed), "file", "Files called " + typed));
        }
        return request.render("kit/palette", found);
    }

    @PublicRoute
    @Get("/assets/{+name}")
    HttpResponse<?> serveAsset(String name) {
        return StaticAssets.serve(name);
    }
}
