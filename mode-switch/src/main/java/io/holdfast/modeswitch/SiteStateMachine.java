package io.holdfast.modeswitch;

/**
 * The state machine that decides a site's role, run by each member and the witness. {@code step(state, event)} returns the next
 * state and the effects, which the caller (the "shell") must execute in order. It uses no clock, thread, file or socket. The caller
 * keeps the state and must serialize events. Each phase has its own class.
 *
 * <table>
 * <caption>Transitions of P2, and of P3 where a lineage has one site's voters only; e is the own epoch,
 *     e' a new one, "peer" the other site</caption>
 * <tr><th>#</th><th>from -> to</th><th>event and guard</th><th>effects, in order</th></tr>
 * <tr><td>T1</td><td>BOOT -> STANDBY, WITNESS (FENCED stays FENCED)</td><td>Booted: durable role not
 *     ACTIVE, or promise > e</td><td>PersistRole</td></tr>
 * <tr><td></td><td>BOOT -> FENCED (P2)</td><td>Booted: durable role ACTIVE(e), and the promise is the other
 *     site's</td><td>as T9, but the lineage stays open</td></tr>
 * <tr><td></td><td>BOOT -> STANDBY (P2)</td><td>the same, promised to an own member: that was handing
 *     over</td><td>PersistRole; T8c at the first Tick</td></tr>
 * <tr><td>T2</td><td>BOOT -> AWAIT_CONFIRM</td><td>Booted: durable role ACTIVE(e), promise = e</td>
 *     <td>AskConfirmation</td></tr>
 * <tr><td>T3</td><td>AWAIT_CONFIRM -> ACTIVE</td><td>PeerReport of this round with promise <= e from a
 *     quorum of peer members and, with this one, of own members</td><td>StartServices,
 *     CommitReplication(ASYNC)</td></tr>
 * <tr><td>T4</td><td>AWAIT_CONFIRM -> FENCED</td><td>PeerReport with promise > e</td><td>as T9</td></tr>
 * <tr><td>T5</td><td>AWAIT_CONFIRM, STANDBY -> SEALING</td><td>OperatorFailover; unless forced, only when
 *     no peer member answers. Or SwitchoverApplied naming this member</td>
 *     <td>PersistPromise(e'), CloseAckGate, AskPromises; for a planned move PersistRole(SEALING)
 *     first</td></tr>
 * <tr><td>T5f</td><td>FENCED, RECONCILING -> SEALING</td><td>OperatorFailover, forced only</td>
 *     <td>as T5</td></tr>
 * <tr><td>T8f</td><td>DRAINING -> SEALING</td><td>OperatorFailover, forced only, after BarrierReached</td>
 *     <td>as T5</td></tr>
 * <tr><td>T6</td><td>SEALING -> PROMOTING</td><td>PromiseDurable(e') of a quorum of own members</td>
 *     <td>ReadTails of those</td></tr>
 * <tr><td></td><td>PROMOTING</td><td>TailsRead of fewer logs than a quorum: PromiseDurable(e') of one more</td>
 *     <td>ReadTails of all that promised</td></tr>
 * <tr><td>T7</td><td>PROMOTING -> ACTIVE</td><td>TailsRead; LineageOpen; EpochChangeCommitted(e')</td>
 *     <td>CloseLineage, OpenLineage; SeedLineage, CommitEpochChange; PersistRole, StartServices,
 *     CommitReplication(ASYNC)</td></tr>
 * <tr><td></td><td>PROMOTING -> SEALING</td><td>TailsRead: an EpochChange above e' is in the longest log
 *     (P3)</td><td>as T5, above that one</td></tr>
 * <tr><td></td><td>SEALING, PROMOTING -> STANDBY</td><td>Tick past the limit, PromiseRefused, or
 *     TailsRead of too few logs when everybody has promised</td>
 *     <td>PersistRole, Refuse; the promise stays</td></tr>
 * <tr><td>T8</td><td>ACTIVE -> DRAINING</td><td>OperatorSwitchover: SYNC, lag bounded, every own member
 *     answers</td><td>Drain; on Drained AwaitBarrier</td></tr>
 * <tr><td>T8a</td><td>DRAINING -> ACTIVE</td><td>BarrierTimeout before BarrierReached</td>
 *     <td>AbortDrain</td></tr>
 * <tr><td>T8b</td><td>DRAINING -> STANDBY</td><td>BarrierReached; PromiseDurable(e') of <em>every</em> own
 *     member; EpochChangeCommitted(e')</td><td>StopServices, PersistPromise(e'), AskPromises;
 *     CommitEpochChange; PersistRole</td></tr>
 * <tr><td>T8c</td><td>DRAINING -> STANDBY; STANDBY</td><td>Tick: every own member's promise is not
 *     collected, or the cluster state does not have the EpochChange, within the limit</td><td>PersistRole; TakeBack
 *     at each Tick, until SwitchoverApplied says which site it names</td></tr>
 * <tr><td>T8d</td><td>BOOT, SEALING, PROMOTING -> AWAIT_CONFIRM -> SEALING</td><td>the promotion for a planned
 *     move was interrupted by a crash, or took too long; then PeerReports as in T3 with promise <= e'</td>
 *     <td>AskConfirmation; as T5, in the same e'</td></tr>
 * <tr><td>T9</td><td>AWAIT_CONFIRM, ACTIVE, DRAINING, SEALING, PROMOTING -> FENCED</td>
 *     <td>HigherEpochSeen or PeerReport of a member, above promise and attempt</td><td>StopServices,
 *     PersistPromise, CloseAckGate, PersistRole; CloseLineage, unless an own member said so</td></tr>
 * <tr><td>T10</td><td>FENCED, STANDBY and WITNESS (by way of FENCED) -> RECONCILING -> STANDBY, WITNESS, or
 *     ACTIVE in the own site's lineage</td><td>PeerReport: ACTIVE in an epoch above e, not below promise;
 *     ReconcileDone</td><td>BeginReconcile; JoinLineage, PersistRole</td></tr>
 * <tr><td></td><td>ACTIVE, DRAINING, AWAIT_CONFIRM, SEALING, PROMOTING -> STANDBY</td><td>PromiseAsked by
 *     an own member with a higher epoch, or SwitchoverApplied away from this site</td>
 *     <td>StopServices, PersistPromise, CloseAckGate, PersistRole, GrantPromise</td></tr>
 * <tr><td>R1</td><td>SYNC -> ASYNC_WAIT -> ASYNC</td><td>Tick: the peer silent for degradeMillis;
 *     ReplicationCommitted(ASYNC)</td><td>CommitReplication(ASYNC); AllowUnprotectedAcks</td></tr>
 * <tr><td>R2</td><td>ASYNC -> CATCHUP -> SYNC</td><td>PeerInTime; CaughtUp, lasting for stableMillis;
 *     ReplicationCommitted(SYNC)</td><td>CaptureBarrier; CommitReplication(SYNC)</td></tr>
 * </table>
 *
 * <table>
 * <caption>What differs in P3 while the lineage's group is stretched over both sites and the witness.
 *     ACTIVE is then the member that leads; the others of its site wait in AWAIT_CONFIRM</caption>
 * <tr><th>#</th><th>from -> to</th><th>event and guard</th><th>effects, in order</th></tr>
 * <tr><td>T3</td><td>AWAIT_CONFIRM -> ACTIVE</td><td>RaftLeading, and RaftMajority within the lease; e is
 *     the own site's, promise = e</td><td>StartServices, CommitReplication(ASYNC)</td></tr>
 * <tr><td>T11</td><td>ACTIVE, DRAINING -> AWAIT_CONFIRM</td><td>RaftFollowing, or Tick: no RaftMajority for
 *     leaseMillis, which does not count once ChangeEpoch is proposed</td><td>StopServices; the durable role
 *     stays ACTIVE</td></tr>
 * <tr><td>T5</td><td>STANDBY -> PROMOTING</td><td>automatic: leads for lease + drift, no sign of life from
 *     the peer for downMillis, requires holds, then WitnessAnswered(lost) to this question</td>
 *     <td>AskWitness at each Tick; ChangeEpoch(e')</td></tr>
 * <tr><td>T5</td><td>STANDBY, AWAIT_CONFIRM -> PROMOTING</td><td>OperatorFailover at the member that leads;
 *     Tick: it leads for lease + drift</td><td>ChangeEpoch(e')</td></tr>
 * <tr><td>T5</td><td>STANDBY, AWAIT_CONFIRM -> SEALING</td><td>OperatorFailover where no member leads, or
 *     forced where another site's does</td><td>as in P2: a lineage of its own</td></tr>
 * <tr><td>T7</td><td>PROMOTING, STANDBY -> AWAIT_CONFIRM</td><td>EpochApplied(e') of the own site; where
 *     this member leads, T3 follows at once</td><td>PersistPromise(e'), OpenAckGate, PersistRole</td></tr>
 * <tr><td></td><td>PROMOTING -> STANDBY</td><td>RaftFollowing, or Tick past the limit</td>
 *     <td>PersistRole, Refuse; no promise was made</td></tr>
 * <tr><td>T8b</td><td>DRAINING -> STANDBY</td><td>BarrierReached; EpochApplied(e') of the peer</td>
 *     <td>StopServices, ChangeEpoch(e'); PersistPromise, OpenAckGate, PersistRole, PreferSite</td></tr>
 * <tr><td>T9</td><td>as in P2</td><td>as in P2</td><td>as in P2, but the acknowledgements and the lineage
 *     stay open: the higher epoch may be in it</td></tr>
 * <tr><td></td><td>STANDBY, WITNESS</td><td>PeerReport: this member leads, and the active site was silent for
 *     downMillis until now</td><td>PreferSite</td></tr>
 * <tr><td>T10</td><td>any -> STANDBY, WITNESS</td><td>EpochApplied(e') of the peer: the same lineage, nothing
 *     to reconcile</td><td>PersistPromise, OpenAckGate, PersistRole</td></tr>
 * <tr><td>T10</td><td>as in P2</td><td>PeerReport ACTIVE above e in another lineage, for a FENCED member, or
 *     one that has promised just that epoch, also AWAIT_CONFIRM: somebody forked by force</td><td>as in P2; PreferSite where it leads
 *     already</td></tr>
 * </table>
 *
 * <p>See {@link TopologyChangeSteps} for adding and removing sites, {@link StorageNodeTransitions} for storage nodes, {@code DESIGN.md} for
 * design decisions, and {@link ProtocolRule} for the individual rules.
 */
public final class SiteStateMachine {
    private SiteStateMachine() {}

    /**
     * Applies one event. Pure: the same state and event give the same result.
     *
     * @throws IllegalStateException for a role transition that is not in the table
     */
    public static SiteStepResult step(SiteState state, SiteEvent event) {
        return step(state, event, EnabledProtocolRules.ALL);
    }

    static SiteStepResult step(SiteState state, SiteEvent event, EnabledProtocolRules rules) {
        SiteStateBuilder builder = new SiteStateBuilder(state, rules);
        boolean fromNonMember =
                !builder.isMember(senderOf(builder, event)) && rules.isEnabled(ProtocolRule.MEMBERS_ALONE);
        if (builder.config.isStorageNode()) {
            StorageNodeTransitions.dispatch(builder, event);
        } else if (fromNonMember || (builder.role == SiteRole.BOOT && !(event instanceof SiteEvent.Booted))) {
            builder.ignore(event);
        } else {
            dispatch(builder, event);
        }
        return builder.build();
    }

    /** Returns the id of the event's sender; this member's own for a local event. */
    private static String senderOf(SiteStateBuilder builder, SiteEvent event) {
        return switch (event) {
            case SiteEvent.PeerReport e -> e.member();
            case SiteEvent.HigherEpochSeen e -> e.by();
            case SiteEvent.PromiseDurable e -> e.member();
            case SiteEvent.PromiseRefused e -> e.member();
            default -> builder.config.self();
        };
    }

    private static void dispatch(SiteStateBuilder builder, SiteEvent event) {
        switch (event) {
            case SiteEvent.Booted e -> StartupTransitions.onBooted(builder, e);
            case SiteEvent.ConfirmAsked e ->
                builder.effects.add(new SiteEffect.SendReport(
                        e.member(), builder.promise, builder.role, builder.epoch, builder.lineage, e.round()));
            case SiteEvent.PeerReport e -> StartupTransitions.onPeerReport(builder, e);
            case SiteEvent.OperatorFailover e -> PromoteTransitions.onOperatorFailover(builder, e);
            case SiteEvent.PromiseAsked e -> PromoteTransitions.onPromiseAsked(builder, e);
            case SiteEvent.PromiseDurable e -> PromoteTransitions.onPromiseDurable(builder, e);
            case SiteEvent.PromiseRefused e -> PromoteTransitions.onPromiseRefused(builder, e);
            case SiteEvent.TailsRead e -> PromoteTransitions.onTailsRead(builder, e);
            case SiteEvent.LineageOpen e -> PromoteTransitions.onLineageOpen(builder, e);
            case SiteEvent.EpochChangeCommitted e -> PromoteTransitions.onEpochChangeCommitted(builder, e);
            case SiteEvent.SwitchoverApplied e -> SwitchoverTransitions.onSwitchoverApplied(builder, e);
            case SiteEvent.OperatorSwitchover e -> SwitchoverTransitions.onOperatorSwitchover(builder, e);
            case SiteEvent.Drained e -> SwitchoverTransitions.onDrained(builder, e);
            case SiteEvent.BarrierReached e -> SwitchoverTransitions.onBarrierReached(builder, e);
            case SiteEvent.BarrierTimeout e -> SwitchoverTransitions.onBarrierTimeout(builder, e);
            case SiteEvent.HigherEpochSeen e -> FenceTransitions.onHigherEpoch(builder, e.epoch(), e.by());
            case SiteEvent.ReconcileDone e -> FenceTransitions.onReconcileDone(builder, e);
            case SiteEvent.PeerInTime e -> SyncModeTransitions.onPeerInTime(builder);
            case SiteEvent.ReplicationCommitted e -> SyncModeTransitions.onReplicationCommitted(builder, e);
            case SiteEvent.CaughtUp e -> SyncModeTransitions.onCaughtUp(builder);
            case SiteEvent.SitesChanged e -> TopologyChangeSteps.onSitesChanged(builder, e.config());
            case SiteEvent.Tick e -> tick(builder, e.elapsedMillis());
            case SiteEvent.GroupShape e -> StretchedClusterTransitions.onGroupShape(builder, e);
            case SiteEvent.RaftLeading e -> StretchedClusterTransitions.onRaftLeading(builder, e);
            case SiteEvent.RaftMajority e -> StretchedClusterTransitions.onRaftMajority(builder, e);
            case SiteEvent.RaftFollowing e -> StretchedClusterTransitions.onRaftFollowing(builder, e);
            case SiteEvent.EpochApplied e -> StretchedClusterTransitions.onEpochApplied(builder, e);
            case SiteEvent.DataStanding e -> builder.group = builder.group.withBackupsProtected(e.backupsProtected());
            case SiteEvent.AutoFailover e -> StretchedClusterTransitions.onAutoFailoverSetting(builder, e);
            case SiteEvent.WitnessAsked e -> StretchedClusterTransitions.onWitnessAsked(builder, e);
            case SiteEvent.WitnessAnswered e -> StretchedClusterTransitions.onWitnessAnswered(builder, e);
        }
    }

    private static void tick(SiteStateBuilder builder, long elapsedMillis) {
        if (builder.config.profile().hasWitness()) {
            StretchedClusterTransitions.tick(builder, elapsedMillis);
        }
        switch (builder.role) {
            case SEALING, PROMOTING -> PromoteTransitions.tick(builder, elapsedMillis);
            case ACTIVE -> SyncModeTransitions.tick(builder, elapsedMillis);
            case AWAIT_CONFIRM -> StartupTransitions.tick(builder);
            case STANDBY, DRAINING -> SwitchoverTransitions.tick(builder, elapsedMillis);
            case BOOT, FENCED, RECONCILING, WITNESS -> {}
        }
    }
}
