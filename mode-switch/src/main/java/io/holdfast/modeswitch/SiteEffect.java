package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Set;

/**
 * An action that the site state machine requests. The caller executes them sequentially, in order. Persisting precedes announcing,
 * so a crash between two effects never announces something untrue. If one fails, the caller must end its process, as in a crash.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
public sealed interface SiteEffect {
    /** Persist the promise (syncing file and folder), then report {@code PromiseDurable} for this member. */
    record PersistPromise(Epoch epoch, String candidate) implements SiteEffect {}

    /**
     * Persist the role before it has any visible effect.
     *
     * @param epoch the newest epoch of the member's lineage
     * @param lineage the epoch that opened the lineage; in P2, {@code epoch} itself
     */
    record PersistRole(SiteRole role, Epoch epoch, Epoch lineage) implements SiteEffect {}

    /** Send no SiteAck for lineages below this epoch any more. */
    record CloseAckGate(Epoch epoch) implements SiteEffect {}

    /** Ask the members of both sites for their role and promise, repeatedly while in AWAIT_CONFIRM. */
    record AskConfirmation(Set<String> members, long round) implements SiteEffect {}

    /** Answer a member's confirmation request with this member's promise, role and epoch. */
    record SendReport(String member, Epoch promise, SiteRole role, Epoch epoch, Epoch lineage, long round)
            implements SiteEffect {}

    /** Ask own members for their promise, repeatedly until the attempt ends. */
    record AskPromises(Set<String> members, Epoch epoch) implements SiteEffect {}

    /** Tell the candidate that the promise is durable here. */
    record GrantPromise(String candidate, Epoch epoch) implements SiteEffect {}

    /** Tell the candidate that this member has made a conflicting promise. */
    record RefusePromise(String candidate, Epoch promise) implements SiteEffect {}

    /**
     * Read the log tails of these members, which have promised, and report {@code TailsRead}. Each supplies its current
     * lineage, or the newest of which it has a complete copy; see {@link LogTailRank}.
     */
    record ReadTails(Epoch epoch, Set<String> members) implements SiteEffect {}

    /**
     * Close all of this member's Raft groups except that of lineage {@code but}, and keep them readable. In P3 that lineage may
     * be older than a closed one, when the member returns from its own fork.
     */
    record CloseLineage(Epoch but) implements SiteEffect {}

    /** Create the Raft group of this epoch on the own members, then report {@code LineageOpen}. */
    record OpenLineage(Epoch epoch) implements SiteEffect {}

    /**
     * Seed the new lineage with the state and all entries of the newest tail that was read. Entries that only this member's
     * logs have are to be reported here, since a promoting member does not reconcile (T10).
     */
    record SeedLineage(Epoch epoch) implements SiteEffect {}

    /**
     * Commit EpochChange and RewriteMap, then report {@code EpochChangeCommitted}.
     *
     * @param epoch the new epoch
     * @param parent epoch of the lineage that it forks from
     * @param kind FORCED or PLANNED
     * @param coordinator member that promotes its site, for a switchover
     */
    record CommitEpochChange(Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator)
            implements SiteEffect {}

    /**
     * Commit an EpochChange in the lineage that this member leads, provided that {@code parent} is still its epoch (P3). On
     * success every member gets {@code EpochApplied}; a definite failure is not reported.
     *
     * @param kind FORCED, AUTOMATIC or PLANNED
     * @param coordinator the member that is to lead
     */
    record ChangeEpoch(Epoch epoch, Epoch parent, EpochChangeKind kind, String coordinator) implements SiteEffect {}

    /** Send SiteAcks for this lineage again: its newest epoch is no lower than the promise (P3). */
    record OpenAckGate(Epoch lineage) implements SiteEffect {}

    /** Ask the witness whether it has lost these members, too (P3). */
    record AskWitness(String witness, Set<String> lost, long term, long question) implements SiteEffect {}

    /** The witness's answer to a member that leads (P3). */
    record AnswerWitness(String candidate, boolean lost, long term, long question) implements SiteEffect {}

    /** Give this site's members the highest priority in the group, and the lead to one of them (P3). */
    record PreferSite(Site site) implements SiteEffect {}

    /** Begin schedules, agent commands and garbage collection in this epoch. */
    record StartServices(Epoch epoch) implements SiteEffect {}

    /** Stop schedules, agent commands and garbage collection, aborting running work. */
    record StopServices() implements SiteEffect {}

    /** Commit SwitchPrepare and admit no job; let running ones end; then report {@code Drained}. */
    record Drain(Epoch epoch) implements SiteEffect {}

    /** Wait until the other site has everything; report {@code BarrierReached} or the timeout. */
    record AwaitBarrier(Epoch epoch) implements SiteEffect {}

    /**
     * Roll back a switchover: commit an EpochChange back to this site in the old lineage, provided that {@code parent} is still
     * its epoch. The log thus decides which site continues. Repeated until {@code SwitchoverApplied} reports the decision.
     *
     * @param coordinator this member, which then promotes its site
     */
    record TakeBack(Epoch epoch, Epoch parent, String coordinator) implements SiteEffect {}

    /** Commit SwitchAbort and admit jobs again, in the same epoch. */
    record AbortDrain(Epoch epoch) implements SiteEffect {}

    /** Archive and report what only this member has, then report {@code ReconcileDone}. */
    record BeginReconcile(Epoch epoch) implements SiteEffect {}

    /**
     * Join a lineage. A member that left it earlier resumes its archived log, because Raft still counts it as that voter (P3).
     *
     * @param epoch the lineage's newest epoch
     * @param lineage the epoch that opened it; in P2, {@code epoch} itself
     */
    record JoinLineage(Epoch epoch, Epoch lineage) implements SiteEffect {}

    /** Commit this replication state, then report {@code ReplicationCommitted}. */
    record CommitReplication(ReplicationState state) implements SiteEffect {}

    /** From now on UNPROTECTED acknowledgements are allowed. */
    record AllowUnprotectedAcks() implements SiteEffect {}

    /** Capture the indexes that CATCHUP has to pass, then report {@code CaughtUp} when it has. */
    record CaptureBarrier() implements SiteEffect {}

    /** Tell the operator why the request was refused or aborted. */
    record Refuse(String reason) implements SiteEffect {}

    /** Log an event that does not apply in the current role. */
    record Ignore(SiteEvent event, SiteRole role) implements SiteEffect {
        public String reason() {
            return event + " is ignored in " + role;
        }
    }
}
