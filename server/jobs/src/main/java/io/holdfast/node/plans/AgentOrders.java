package io.holdfast.node.plans;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.ActionOrder;
import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.agent.proto.v1.IsolateOrder;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.UndoPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.WireCodec;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What a task asks of its machine's agent without a job: hooks, checks, guests, and a test's isolation.
 *
 * @param id of the task's attempt, by which the agent knows a repeated order
 */
record AgentOrders(PlanContext context, PlanRun run, Task task, Client client, UUID id) {
    private Site machine() {
        return Site.ofWord(task.machine());
    }

    private Endpoint agentOf(Client member) {
        StateQueries queries = context.stateStore().queries();
        return (new TaskLookup(context, run, task).isOtherMachine(member) ? queries.resolvingAt(machine()) : queries)
                .agentOf(member);
    }

    void pushHooks() {
        context.pushHooks().accept(client, agentOf(client));
    }

    /** Runs a hook or a check, or starts or stops a guest. */
    TaskResult act() {
        boolean isGuest = task.kind() != Kind.CHECK && Source.isNamed(task.subject());
        ActionOrder.Builder order = order(
                        id, isGuest ? Source.parse(task.subject()).what() : task.subject())
                .setDryRun(!run.changesClients());
        if (task.kind() == Kind.CHECK) {
            order.setKind(ActionOrder.Kind.CHECK);
        } else if (isGuest) {
            order.setKind(task.kind() == Kind.START ? ActionOrder.Kind.START_GUEST : ActionOrder.Kind.STOP_GUEST);
        }
        if (run.mode() != RunMode.TEST || run.request().dryRun()) {
            return send(order);
        }
        TaskResult result = send(order.setIsolatedRun(WireCodec.bytes(run.id())));
        return result.state() == TaskState.DONE
                ? TaskResult.done(task.kind() == Kind.CHECK ? "Passed in isolation" : "Ran in isolation")
                : result;
    }

    /** Asks whether the agent answers, and may run each of the task's hooks. */
    TaskResult probe() {
        if (task.subject().isEmpty()) {
            TaskResult result = send(order(id, "").clearKind().setDryRun(true));
            return result.state() == TaskState.DONE ? TaskResult.done("") : result;
        }
        return Stream.of(task.subject().split(" "))
                .map(hook -> send(order(UndoPlanner.derivedId(id, hook), hook).setDryRun(true)))
                .filter(result -> result.state() != TaskState.DONE)
                .findFirst()
                .orElse(TaskResult.done(""));
    }

    /** @param call the machine's copy lasts until this is cancelled */
    TaskResult isolate(Context call) {
        IsolateOrder.Builder order = IsolateOrder.newBuilder()
                .setContext(context.rpcClients().context())
                .setRun(WireCodec.bytes(run.id()));
        for (Task copy : run.tasksOf(Kind.ISOLATE)) {
            Client member = context.stateStore().queries().client(String.valueOf(copy.client()));
            if (member.id().equals(client.id())) {
                order.setSelf(order.getMachinesCount());
            }
            Endpoint agent = agentOf(member);
            Endpoint other = context.stateStore().queries().agentOf(member);
            order.addMachinesBuilder()
                    .setAgent(agent.toString())
                    .addAllNames(List.of(agent.host(), other.host(), member.name()));
        }
        return withAgent(() -> {
            Context before = call.attach();
            try {
                ActionReply reply = context.rpcClients()
                        .agent(agentOf(client), client.id())
                        .isolate(order.build())
                        .next();
                return reply.getSucceeded()
                        ? TaskResult.done("")
                        : TaskResult.notTested("this machine cannot isolate: " + reply.getMessage());
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                    return TaskResult.notTested("this agent cannot isolate. Upgrade it");
                }
                throw e;
            } finally {
                call.detach(before);
            }
        });
    }

    private ActionOrder.Builder order(UUID orderId, String subject) {
        return ActionOrder.newBuilder()
                .setContext(context.rpcClients().context())
                .setId(WireCodec.bytes(orderId))
                .setKind(ActionOrder.Kind.RUN_HOOK)
                .setSubject(subject)
                .setTimeoutSeconds((int) task.timeoutSeconds())
                .setPlan(run.request().plan())
                .setAction(task.kind().words());
    }

    private TaskResult send(ActionOrder.Builder order) {
        return withAgent(() -> TaskResult.of(
                context.rpcClients()
                        .agent(agentOf(client), client.id(), Outage.MAX.plusSeconds(task.timeoutSeconds()))
                        .act(order.build()),
                machine()));
    }

    private TaskResult withAgent(Supplier<TaskResult> call) {
        try {
            return call.get();
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.UNAVAILABLE) {
                throw ApiException.unavailable(
                        "The agent at " + agentOf(client) + " does not answer", "Start it, and retry");
            }
            return TaskResult.failed("The agent at %s has refused: %s"
                    .formatted(agentOf(client), e.getStatus().getDescription()));
        }
    }
}
