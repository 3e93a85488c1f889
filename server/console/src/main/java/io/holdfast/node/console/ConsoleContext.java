package io.holdfast.node.console;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Glance;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import io.micronaut.views.jte.HtmlJteViewsRenderer;
import jakarta.inject.Singleton;
import java.time.InstantSource;
import java.util.Map;

/** The state that all console requests share. Thread-safe. */
@Singleton
record ConsoleContext(
        ConsoleNodeInfo place,
        NodeApi node,
        AnswerCache recent,
        ParsedClientCache clients,
        InstantSource clock,
        HtmlJteViewsRenderer<Map<String, Object>> views) {

    /**
     * Returns the node's API, acting as the user. Reads are called in this process. Other calls are signed with the user's key
     * and go through the node's REST API, like those of the {@code holdfast} command.
     *
     * @param origin the browser's address
     */
    NodeApi as(ConsoleUser person, Origin from) {
        return Apis.answering(call ->
                from.during(() ->
                        ScopedValue.where(Caller.CURRENT, person.caller())
                                .call(() -> send(person, call))));
    }

    private Object send(ConsoleUser person, Apis.Call call) {
        return call.route().startsWith("GET ")
                ? Glance.at(() -> call.on(node))
                : call.on(person.client(place.rest()).api());
    }
}
