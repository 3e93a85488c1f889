package io.holdfast.node.rehearsal;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.SiteEffect;
import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.modeswitch.SiteState;
import io.holdfast.modeswitch.SiteStateMachine;
import io.holdfast.modeswitch.SiteStateMachineConfig;
import io.holdfast.modeswitch.SiteStepResult;
import io.holdfast.node.api.Counts;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.site.SiteSwitchSteps;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.raft.CommittedWrite;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.epoch.StaleEpochException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;

/**
 * Promotes a site in a {@link RehearsalSandbox} using production's {@link SiteStateMachine}. This node is its site's only
 * member and the other site is unreachable, as in a manual failover without a witness (P2). Effects touch only the sandbox. Not
 * thread-safe.
 */
final class SandboxFailover {
    private static final String REASON = "rehearsal";

    private final Environment sandbox;
    private final Site site;
    private final BiConsumer<String, String> stepListener;
    private final Deque<SiteEvent> events = new ArrayDeque<>();
    private final UUID lineage = UUID.randomUUID();
    private SiteState state;

    /** The parts of a sandbox that a failover needs. */
    record Environment(String node, Path folder, LogTail tail, EpochGuard guard, RaftHost raft, Health health) {}

    /** Reports whether the sandbox is still working. */
    interface Health {
        /**
         * Returns why the sandbox's Raft server failed, or an empty string.
         *
         * @throws InterruptedException if the sandbox was stopped
         */
        String raftFailure() throws InterruptedException;
    }

    /**
     * @param config production's configuration, used for its timeouts
     * @param stepListener receives the name and result of each step
     */
    SandboxFailover(Environment sandbox, SiteStateMachineConfig config, BiConsumer<String, String> stepListener) {
        this.sandbox = sandbox;
        this.site = config.site();
        this.stepListener = stepListener;
        this.state = SiteState.booting(new SiteStateMachineConfig(
                config.site(),
                config.self(),
                Set.of(config.self()),
                config.peerMembers(),
                config.degradeMillis(),
                config.stableMillis(),
                config.attemptMillis()));
    }

    /** Returns the random id of the sandbox's lineage. */
    UUID lineage() {
        return lineage;
    }

    /**
     * Makes the sandbox's site active.
     *
     * @param now a number that no earlier start used
     * @return the state in the new epoch
     * @throws IOException for an error that a real failover would also hit
     */
    ClusterState promote(Epoch epoch, long now) throws IOException, InterruptedException {
        events.add(new SiteEvent.Booted(SiteRole.STANDBY, epoch, sandbox.guard().max(), "", now));
        events.add(new SiteEvent.OperatorFailover(false, List.of()));
        while (!events.isEmpty()) {
            String broken = sandbox.health().raftFailure();
            if (!broken.isEmpty()) {
                throw new IOException("The sandbox's Raft server ended: " + broken);
            }
            SiteStepResult decision = SiteStateMachine.step(state, events.remove());
            state = decision.state();
            for (SiteEffect effect : decision.effects()) {
                perform(effect);
            }
        }
        if (state.role() != SiteRole.ACTIVE) {
            throw new IOException("The sandbox's site ended as " + state.describe());
        }
        return sandbox.raft().state(lineage);
    }

    /** Commits a command in the new epoch, like an operator's write. */
    CommittedWrite write(StateCommand command) throws IOException {
        CommittedWrite written =
                RaftHost.await(sandbox.raft().submit(lineage, state.epoch(), command, UUID.randomUUID()));
        if (written.reply() instanceof CommandReply.Refused refused) {
            throw new IOException("The sandbox refused a write: " + refused.message());
        }
        return written;
    }

    private void perform(SiteEffect effect) throws IOException, InterruptedException {
        switch (effect) {
            case SiteEffect.PersistPromise(Epoch epoch, String _) -> {
                try {
                    sandbox.guard().promise(epoch);
                } catch (StaleEpochException e) {
                    throw new IOException("The sandbox obeyed a higher epoch", e);
                }
                stepListener.accept("seal", "promise " + epoch + ", durable in the sandbox");
                events.add(new SiteEvent.PromiseDurable(sandbox.node(), epoch));
            }
            case SiteEffect.PersistRole durable ->
                new SiteRoleFile(durable.role(), durable.epoch(), lineage)
                        .write(sandbox.folder().resolve("role.json"));
            case SiteEffect.ReadTails(Epoch epoch, Set<String> members) -> {
                stepListener.accept("read tails", sandbox.tail().toString());
                events.add(new SiteEvent.TailsRead(epoch, members));
            }
            case SiteEffect.OpenLineage(Epoch epoch) -> {
                sandbox.raft()
                        .createLineage(new RaftGroupSpec(
                                lineage, List.of(sandbox.raft().localMember(true, 1))));
                stepListener.accept("open lineage", lineage.toString());
                events.add(new SiteEvent.LineageOpen(epoch));
            }
            case SiteEffect.CommitEpochChange change -> {
                commit(change.epoch(), change.kind());
                events.add(new SiteEvent.EpochChangeCommitted(change.epoch()));
            }
            case SiteEffect.CommitReplication(var replication) ->
                events.add(new SiteEvent.ReplicationCommitted(replication));
            case SiteEffect.Refuse(String reason) -> throw new IOException("The site machine refused: " + reason);
            case SiteEffect.CloseAckGate _,
                    SiteEffect.CloseLineage _,
                    SiteEffect.SeedLineage _,
                    SiteEffect.StartServices _,
                    SiteEffect.AllowUnprotectedAcks _,
                    SiteEffect.Ignore _ -> {
                // Nothing to do: a sandbox sends no acknowledgements, has no other lineage, is
                // seeded by the epoch change, and serves no schedule or agent.
            }
            default -> throw new IOException("A rehearsal cannot perform " + effect);
        }
    }

    private void commit(Epoch epoch, EpochChangeKind kind) throws IOException, InterruptedException {
        ClusterState seeded =
                SiteSwitchSteps.seed(sandbox.raft(), sandbox.tail(), lineage, epoch, kind, REASON, REASON, 0);
        stepListener.accept("epoch change", epoch + " committed in the sandbox's lineage");
        StateCommand.SetSuspended suspended = StateQueries.of(seeded).suspensionCommand(site);
        var _ = RaftHost.await(sandbox.raft().submit(lineage, epoch, suspended, UUID.randomUUID()));
        stepListener.accept("rewrite map", Counts.of(suspended.clients().size(), "client") + " suspended");
    }
}
