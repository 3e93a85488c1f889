package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The report of a DR rehearsal: a failover test in a sandbox alongside production.
 *
 * @param id of the report's resource
 * @param node that held the sandbox
 * @param site that took over in it
 * @param started when, by that node's clock
 * @param seconds from the first step until the sandbox was gone
 * @param verdict the overall result
 * @param productionEpoch the cluster's epoch, which did not change
 * @param sandboxEpoch that the sandbox opened, in the namespace DRILL; absent when it opened none
 * @param sandboxLineage the sandbox's random lineage id; absent when it opened no epoch
 * @param snapshot the moment that was rehearsed
 * @param rto how long a failover would have taken
 * @param steps what was done
 * @param clients all of them, critical ones first
 * @param samples the data pieces that were restored or checked
 * @param problems what a failover would have encountered; each names the affected object
 * @param gaps what this rehearsal could not show, or what an operator should look at
 * @param productionUntouched promise, role and lineages of the node are what they were before, byte
 *     for byte
 * @param notStored why the report is not in the resource DB; absent when it is
 */
public record RehearsalView(
        UUID id,
        String node,
        String site,
        Moment started,
        double seconds,
        Verdict verdict,
        String productionEpoch,
        @Nullable String sandboxEpoch,
        @Nullable UUID sandboxLineage,
        Snapshot snapshot,
        Rto rto,
        List<StepView> steps,
        List<Client> clients,
        List<Sample> samples,
        List<String> problems,
        List<String> gaps,
        boolean productionUntouched,
        @Nullable String notStored) {
    public RehearsalView {
        steps = List.copyOf(steps);
        clients = List.copyOf(clients);
        samples = List.copyOf(samples);
        problems = List.copyOf(problems);
        gaps = List.copyOf(gaps);
    }

    /** Returns a copy that records why the report could not be stored. */
    public RehearsalView notStored(String reason) {
        return new RehearsalView(
                id,
                node,
                site,
                started,
                seconds,
                verdict,
                productionEpoch,
                sandboxEpoch,
                sandboxLineage,
                snapshot,
                rto,
                steps,
                clients,
                samples,
                problems,
                gaps,
                productionUntouched,
                reason);
    }

    /** The overall result of a rehearsal. */
    public enum Verdict {
        /** Everything was tested and passed. */
        PASSED,
        /** Everything that was tested passed; the gaps list what was not tested. */
        GAPS,
        /** A real failover would not have met its guarantees. */
        FAILED
    }

    /**
     * The cluster state from which the sandbox was created.
     *
     * @param entries last entry of the log that the sandbox was made from
     * @param replication how replication to this site stood
     * @param resources in the resource DB
     * @param pieces rows in the copy of the catalog
     * @param protectedPieces jobs that the cluster state shows as DR_PROTECTED
     * @param atRisk jobs that the loss ledger of a failover at that moment would have listed
     */
    public record Snapshot(
            long entries, String replication, int resources, long pieces, int protectedPieces, int atRisk) {}

    /**
     * Times from the command until something was possible, in milliseconds; absent when it never was.
     *
     * @param writable the first write was committed in the new epoch
     * @param firstCritical a critical client's backup could have been ordered
     * @param firstByte the first byte of a sample was restored
     * @param samples every sample was restored and compared
     */
    public record Rto(
            @Nullable Long writable,
            @Nullable Long firstCritical,
            @Nullable Long firstByte,
            @Nullable Long samples) {}

    /**
     * What would happen to one client after a failover.
     *
     * @param critical whether its backups must go on
     * @param fate {@code GOES_ON}, {@code SUSPENDED} or {@code REFUSED}
     * @param agent where its agent is at this site, or the own agent of a {@code SUSPENDED} client if that answers; else absent
     * @param agentAnswers whether that agent answered
     * @param identifiers each logical identifier, and as it would be dialled or why not
     * @param reason why it would not go on; empty when it would
     */
    public record Client(
            String name,
            boolean critical,
            String fate,
            @Nullable String agent,
            boolean agentAnswers,
            List<IdentifierView> identifiers,
            String reason) {
        public Client {
            identifiers = List.copyOf(identifiers);
        }
    }

    /**
     * A backup that the rehearsal restored or checked.
     *
     * @param how {@code RESTORED} by the agent into a folder that was thrown away, read back and hashed
     *     with its key; or {@code FRAMES}: no agent with its key was reachable, and the storage proved
     *     the manifest whole and the sealed frames unchanged
     * @param agent that restored it; absent without one
     * @param files restored; 0 without an agent
     * @param bytes restored, or of frames that were hashed
     * @param hashes chunks or frames whose hash was right
     * @param problems what was wrong; empty when it is whole
     * @param databases what was proved of each database in it; absent in reports of 0.2
     */
    public record Sample(
            UUID piece,
            String client,
            String dataPiece,
            String how,
            @Nullable String agent,
            long files,
            long bytes,
            long hashes,
            long millis,
            List<String> problems,
            @Nullable List<Database> databases) {
        public Sample {
            problems = List.copyOf(problems);
            databases = databases == null ? null : List.copyOf(databases);
        }
    }

    /**
     * The result of testing a database dump.
     *
     * @param source as {@code postgres://orders}
     * @param result {@code LOADED} into a scratch server, {@code LOADED_IN_PART}, {@code FAILED}, or {@code BYTES_ONLY} where no
     *     such server could be started. For a guest, {@code HOST_FITS} or {@code BYTES_ONLY}. The report's gaps and
     *     problems have the reasons
     */
    public record Database(String source, String result) {}
}
