package io.holdfast.node.console;

import io.holdfast.standard.Letters;
import io.holdfast.web.page.Assets;
import io.holdfast.web.page.Links;
import io.holdfast.web.page.Open;
import io.holdfast.web.page.Pages;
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

/** What the frame around every page asks for. */
@Pages
class FramePages {
    /** Then the browser connects again, and shows its session again. */
    private static final Duration STREAM = Duration.ofMinutes(2);

    private static final int FOUND = 8;

    private final Changes changes;

    FramePages(Changes changes) {
        this.changes = changes;
    }

    /** Open, for a stream cannot be sent to another page: it ends instead. */
    @Open
    @Get(value = "/events", produces = MediaType.TEXT_EVENT_STREAM)
    HttpResponse<Flux<Event<String>>> events(Visit visit) {
        Flux<Event<String>> events =
                visit.isSignedIn()
                        ? changes.stream()
                                .startWith("open")
                                .onBackpressureLatest()
                                .take(STREAM)
                                .map(Event::of)
                        : Flux.empty();
        return HttpResponse.ok(events).contentType(MediaType.TEXT_EVENT_STREAM_TYPE);
    }

    /** The frame alone, for pages that have nothing else that is live. */
    @Get("/frame")
    HttpResponse<?> frame(Visit visit) {
        return visit.page("kit/frame", "");
    }

    @Get("/palette")
    HttpResponse<?> palette(Visit visit) {
        String typed = visit.field("q").strip();
        String word = Letters.lower(typed);
        List<Menu.Item> found =
                Stream.concat(
                                Menu.of(visit.rights()).stream(),
                                visit.status().clients().stream()
                                        .map(c ->
                                                new Menu.Item(
                                                        "",
                                                        Links.client(c.name()),
                                                        "client",
                                                        c.name())))
                        .filter(item -> Letters.lower(item.name()).contains(word))
                        .limit(FOUND)
                        .collect(Collectors.toCollection(ArrayList::new));
        if (word.matches("[0-9a-f-]{36}")) {
            found.add(new Menu.Item("", "/jobs/" + word, "jobs", "Job " + word));
        } else if (!word.isEmpty()) {
            found.add(
                    new Menu.Item(
                            "", Links.to("/restore", "q", typed), "file", "Files called " + typed));
        }
        return visit.page("kit/palette", found);
    }

    @Open
    @Get("/assets/{+name}")
    HttpResponse<?> asset(String name) {
        return Assets.answer(name);
    }
}
