package io.holdfast.node.site;

import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.jobs.SwitchoverTimeouts;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.standard.Epoch;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The failover or switchover that an operator waits for at this node. {@link SiteSwitchService} begins one, and the
 * {@link SiteStateMachineDriver} reports its steps and its end. One at a time; a repeated one (same operation id) gets the same
 * answer. Thread-safe.
 */
final class SwitchCommands {
    private final String nodeId;
    private final ClusterStateStore stateStore;
    private final Supplier<SiteState> siteState;
    private final Supplier<Epoch> newestEpoch;
    private @Nullable RunningSiteSwitch runningCommand;
    private @Nullable RunningSiteSwitch lastFinishedCommand;

    SwitchCommands(
            String nodeId, ClusterStateStore stateStore, Supplier<SiteState> siteState, Supplier<Epoch> newestEpoch) {
        this.nodeId = nodeId;
        this.stateStore = stateStore;
        this.siteState = siteState;
        this.newestEpoch = newestEpoch;
    }

    ApiException refusal(String message) {
        return ApiErrors.refusedIn(
                newestEpoch.get(),
                siteState.get().role().name(),
                "Refused at node " + nodeId + ": " + message,
                "See: holdfast status");
    }

    /** @param rollsBack whether this command aborts a switchover that is only waiting for the other site */
    synchronized RunningSiteSwitch beginOrJoin(
            @Nullable UUID operationId,
            String reason,
            String operator,
            boolean rollsBack,
            SwitchoverTimeouts timeouts) {
        UUID operation = operationId == null ? UUID.randomUUID() : operationId;
        RunningSiteSwitch last = lastFinishedCommand;
        if (last != null && last.operation.equals(operation)) {
            return last;
        }
        RunningSiteSwitch command = runningCommand;
        if (command != null && !command.result.isDone()) {
            if (command.operation.equals(operation)) {
                return command;
            }
            if (!rollsBack) {
                throw refusal("another change of the active site is in progress (" + command.reason + ")");
            }
            fail(command, refusal("it was rolled back by a forced failover"));
        }
        Epoch from = siteState.get().epoch();
        runningCommand = new RunningSiteSwitch(operation, reason, operator, from, stateStore.lineage(), timeouts);
        return runningCommand;
    }

    static void fail(RunningSiteSwitch command, RuntimeException cause) {
        command.result.completeExceptionally(cause);
    }

    /** Releases the callers that wait for a command, when the node stops. */
    void close() {
        RunningSiteSwitch command = current();
        if (command != null) {
            command.result.completeExceptionally(
                    ApiException.unknown("Node " + nodeId + " is stopping", "See: holdfast status"));
        }
    }

    synchronized Optional<RunningSiteSwitch> find(UUID operation) {
        return Stream.concat(Stream.ofNullable(runningCommand), Stream.ofNullable(lastFinishedCommand))
                .filter(c -> c.operation.equals(operation))
                .findFirst();
    }

    void recordStep(String name, String detail) {
        RunningSiteSwitch command = current();
        if (command != null) {
            command.recordStep(name, detail);
        }
    }

    synchronized @Nullable RunningSiteSwitch current() {
        return runningCommand;
    }

    void onRefused(@Nullable RunningSiteSwitch command, String reason) {
        if (command != null && !command.result.isDone()) {
            // A switchover is refused while replication lags too far behind.
            boolean lags = siteState.get().role() == SiteRole.ACTIVE
                    && !stateStore.state().awaitedPieces().isEmpty();
            fail(command, refusal(reason + (lags ? SwitchoverDrain.describeBacklog(stateStore.state()) : "")));
        }
    }

    void onFailed(@Nullable RunningSiteSwitch command, String name, Throwable cause) {
        if (command != null && !command.result.isDone()) {
            fail(command, new IllegalStateException(name + ": " + cause.getMessage(), cause));
        }
    }

    /** Called after each step of the state machine, with the command that was running when the step began. */
    void onStep(@Nullable RunningSiteSwitch command, SiteState before, SiteState after, SiteEvent event) {
        if (command == null || command.result.isDone() || before.role() == after.role()) {
            return;
        }
        if (before.role() == SiteRole.DRAINING && after.role() == SiteRole.STANDBY && event instanceof SiteEvent.Tick) {
            fail(
                    command,
                    ApiException.unknown(
                            "The switchover stalled: the cluster state decides which site becomes active",
                            "See: holdfast status"));
            return;
        }
        if (before.role() == SiteRole.DRAINING && isHandedOver(before, after)) {
            completeSwitch(command, after.promise());
            return;
        }
        switch (after.role()) {
            case SEALING -> command.recordStep("seal", "collects votes for the failover");
            case PROMOTING ->
                command.recordStep(
                        before.role() == SiteRole.SEALING ? "promises" : "lease",
                        before.role() == SiteRole.SEALING
                                ? "durable on a quorum: " + formatPromises(after)
                                : "waits for the old leader's lease to expire");
            case ACTIVE -> {
                boolean taken = before.role() == SiteRole.PROMOTING
                        || before.role() == SiteRole.AWAIT_CONFIRM
                                && after.epoch().compareTo(command.fromEpoch) > 0;
                // An aborted switchover is completed by abortDrain, since the cluster state is
                // draining until then.
                if (taken) {
                    completeSwitch(command, after.epoch());
                }
            }
            case FENCED, RECONCILING -> fail(command, refusal("a higher epoch was seen: " + after.promise()));
            case BOOT, AWAIT_CONFIRM, STANDBY, DRAINING, WITNESS -> {}
        }
    }

    /** Whether the switchover's epoch was committed here, or seen active at the other site. */
    private static boolean isHandedOver(SiteState before, SiteState after) {
        return after.role() != SiteRole.ACTIVE
                && before.attempt()
                        .filter(a -> a.epoch().equals(after.promise()))
                        .isPresent();
    }

    private static String formatPromises(SiteState state) {
        return state.attempt().map(a -> String.join(", ", a.promises())).orElse("");
    }

    private synchronized void completeSwitch(RunningSiteSwitch command, Epoch epoch) {
        lastFinishedCommand = command;
        command.result.complete(epoch);
    }

    /** Ends a switchover whose drain was taken back. */
    void onAborted(@Nullable RunningSiteSwitch command) {
        if (command != null && !command.result.isDone()) {
            fail(command, refusal(command.abortReason == null ? barrierTimeoutMessage(command) : command.abortReason));
        }
    }

    private String barrierTimeoutMessage(RunningSiteSwitch command) {
        String checkpointNote = command.checkpointedJobs.isEmpty()
                ? ""
                : ", with a new job for each that was checkpointed (%s)".formatted(command.checkpointedJobs.size());
        return "the other site did not catch up within %s s; the switchover is rolled back, and epoch %s continues%s."
                        .formatted(command.timeouts.barrier().toSeconds(), command.fromEpoch, checkpointNote)
                + " Repair the WAN link, or wait for replication to finish, then run switchover again; --barrier waits longer."
                + SwitchoverDrain.describeBacklog(stateStore.state());
    }
}
