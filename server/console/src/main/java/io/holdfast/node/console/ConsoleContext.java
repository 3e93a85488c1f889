package io.holdfast.node.console;

import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Glance;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Origin;
import jakarta.inject.Singleton;
import java.time.InstantSource;

/** The state that all console requests share. Thread-safe. */
@Singleton
record ConsoleContext(
        ConsoleNodeInfo nodeInfo,
        NodeApi node,
        AnswerCache answerCache,
        ParsedClientCache clientCache,
        InstantSource clock) {

    /**
     * Returns the node's API, acting as the user. Reads are called in this process. Other calls are signed with the user's key
     * and go through the node's REST API, like those of the {@code holdfast} command.
     *
     * @param origin the browser's address
     */
    NodeApi apiFor(ConsoleUser user, Origin origin) {
        return Apis.answering(call -> origin.during(
                () -> ScopedValue.where(Caller.CURRENT, user.caller()).call(() -> send(user, call))));
    }

    private Object send(ConsoleUser user, Apis.Call call) {
        return call.route().isRead()
                ? Glance.at(() -> call.on(node))
                : call.on(user.restClient(nodeInfo.restEndpoint()).api());
    }
}
