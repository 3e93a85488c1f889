package io.holdfast.agent.service;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.holdfast.agent.child.ChildProcessJobRunner;
import io.holdfast.agent.plan.Isolation;
import io.holdfast.agent.plan.Isolations;
import io.holdfast.agent.plan.PlanAction;
import io.holdfast.agent.proto.v1.ActionOrder;
import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.common.ErrorText;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Carries out each order for a {@link PlanAction} once, on this machine or in a test's copy of it. Thread-safe. */
final class PlanActions {
    private static final int MAX_REMEMBERED = 1_000;

    private final Path home;
    private final Isolations isolations;
    private final ChildProcessJobRunner childRunner;

    /** By order, so that a new leader which repeats one gets its result instead of running the hook again. */
    private final Cache<UUID, CompletableFuture<ActionReply>> replies =
            CacheBuilder.newBuilder().maximumSize(MAX_REMEMBERED).build();

    PlanActions(Path home, Isolations isolations, ChildProcessJobRunner childRunner) {
        this.home = home;
        this.isolations = isolations;
        this.childRunner = childRunner;
    }

    /** Starts an action, or attaches to the one with the same id. */
    CompletableFuture<ActionReply> start(ActionOrder order) {
        return replies.asMap()
                .computeIfAbsent(
                        WireCodec.uuid(order.getId(), "action id"),
                        id -> CompletableFuture.supplyAsync(
                                () -> reply(order), Thread.ofVirtual().name("action-" + id)::start));
    }

    private ActionReply reply(ActionOrder order) {
        try {
            return order.getIsolatedRun().isEmpty() ? new PlanAction(home, order).perform() : performIsolated(order);
        } catch (IOException | InterruptedException | IllegalArgumentException e) {
            return ActionReply.newBuilder().setMessage(ErrorText.of(e)).build();
        }
    }

    private ActionReply performIsolated(ActionOrder order) throws IOException {
        Isolation isolation = isolations.require(WireCodec.uuid(order.getIsolatedRun(), "run id"));
        try {
            childRunner.act(isolation, order.toBuilder().setDryRun(false).build());
            return ActionReply.newBuilder().setSucceeded(true).build();
        } catch (IOException e) {
            throw new IOException(
                    ErrorText.of(e)
                            + isolation
                                    .unansweredAddresses()
                                    .map(
                                            ". No answer from %s: a test reaches only its own machines, by UDP to their agents' ports"
                                                    ::formatted)
                                    .orElse(""),
                    e);
        }
    }
}
