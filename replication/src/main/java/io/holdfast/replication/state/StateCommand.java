package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import io.holdfast.chunk.ChunkId;
import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Job;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NotedDeed;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** A command that changes a {@link ClusterState}. The wire form is {@code cluster.proto}. */
public sealed interface StateCommand {
    /** Any version of a resource will do. */
    long ANY_VERSION = -1;

    /** The resource must not exist yet. */
    long MUST_NOT_EXIST = 0;

    /** Replaces the MBR. Epoch and lineage in it are overwritten with the state's own. */
    record PutMbr(Mbr mbr) implements StateCommand {}

    /**
     * Writes a resource; the reply tells its new version.
     *
     * @param expectedVersion {@link #ANY_VERSION}, {@link #MUST_NOT_EXIST}, or the version that was read
     */
    record PutResource(Resource resource, long expectedVersion) implements StateCommand {}

    /** Removes a resource. */
    record DeleteResource(UUID id, long expectedVersion) implements StateCommand {}

    /**
     * A job starts.
     *
     * @param job with logical identifiers
     * @param kind {@code backup}, {@code restore}, ...
     * @param client the client resource
     * @param level {@code full}, {@code incremental}, or empty
     * @param continues the CHECKPOINTED job that this one resumes; refused if it was already resumed
     */
    record JobOpened(Job job, String kind, UUID client, String level, Optional<UUID> continues)
            implements StateCommand {
        /** A job that resumes no other. */
        public JobOpened(Job job, String kind, UUID client, String level) {
            this(job, kind, client, level, Optional.empty());
        }
    }

    /** An open job gets other identifiers, before its order is sent. */
    record JobAmended(Job job) implements StateCommand {}

    /** A job has ended. Repeating it with the same state is harmless. See {@link JobRecord}. */
    record JobEnded(
            UUID job,
            JobState state,
            Optional<CatalogRecord> row,
            Optional<ChunkId> pieceHeader,
            JobTotals totals,
            String message,
            EndReason reason,
            Optional<StorePosition> stored)
            implements StateCommand {
        public JobEnded {
            if (state == JobState.OPEN) {
                throw new FormatException("job's end", state.name(), "any state but OPEN");
            }
        }

        /** An end that has no particular reason. */
        public JobEnded(
                UUID job,
                JobState state,
                Optional<CatalogRecord> row,
                Optional<ChunkId> pieceHeader,
                JobTotals totals,
                String message,
                Optional<StorePosition> stored) {
            this(job, state, row, pieceHeader, totals, message, EndReason.OTHER, stored);
        }

        public JobEnded withOutcome(JobState otherState, String otherMessage, EndReason otherReason) {
            return new JobEnded(job, otherState, row, pieceHeader, totals, otherMessage, otherReason, stored);
        }
    }

    /** The other site has chunks, manifest, rows and keys of a completed job. */
    record ProtectedMark(UUID job) implements StateCommand {}

    /**
     * A job that a returned site had completed and this lineage never saw, or saw only as open.
     *
     * @param job as the returned site knew it; complete, with its row
     * @param fromLineage where it comes from
     */
    record PieceRecovered(JobRecord job, UUID fromLineage) implements StateCommand {}

    /** Changes the status of replication to the other site. See {@link ReplicationStatus}. */
    record ReplStateChange(ReplicationStatus state) implements StateCommand {}

    /**
     * Begins a new epoch. This is the first command of a cluster, the last but one of a drained lineage, and part of every
     * {@link SeedEnd}. For the first epoch, the parent and fork components are empty or 0.
     *
     * @param epoch higher than all earlier ones
     * @param lineage the Raft group of the new epoch
     * @param parentLineage the lineage from which the state came
     * @param forkTerm the term of the last entry taken over
     * @param forkIndex the index of that entry in the parent
     * @param forkHash the SHA-256 of the seed
     * @param coordinator the member that promotes its site; empty if the lineage begins with this change
     * @param reason free text, never parsed
     * @param lastContactMicros for a forced change, when the coordinator last heard from the lost site, epoch microseconds; 0
     *     if it has not since it started, and for other kinds
     */
    record EpochChange(
            Epoch epoch,
            UUID lineage,
            Optional<UUID> parentLineage,
            long forkTerm,
            long forkIndex,
            ByteString forkHash,
            EpochChangeKind kind,
            String coordinator,
            String reason,
            String operator,
            long lastContactMicros)
            implements StateCommand {
        /** Creates a change that begins a lineage, without a coordinator or last contact time. */
        public EpochChange(
                Epoch epoch,
                UUID lineage,
                Optional<UUID> parentLineage,
                long forkTerm,
                long forkIndex,
                ByteString forkHash,
                EpochChangeKind kind,
                String reason,
                String operator) {
            this(epoch, lineage, parentLineage, forkTerm, forkIndex, forkHash, kind, "", reason, operator, 0);
        }

        /** The first epoch of a new cluster. */
        public static EpochChange first(Epoch epoch, UUID lineage, String operator) {
            return new EpochChange(
                    epoch, lineage, Optional.empty(), 0, 0, ByteString.EMPTY, EpochChangeKind.FIRST, "init", operator);
        }
    }

    /**
     * A planned switchover begins: from now on no job is opened.
     *
     * @param limitMillis see {@link PendingSwitchover}
     */
    record SwitchPrepare(Site target, String reason, String operator, long limitMillis) implements StateCommand {}

    /** A planned switchover is given up, in the same epoch. */
    record SwitchAbort(String reason) implements StateCommand {}

    /**
     * Replaces the set of clients that have no stand-in or are retired.
     *
     * @param clients maps each client to the reason why it is not backed up in this epoch, or to {@link #SURVIVOR}
     */
    record SetSuspended(Map<UUID, String> clients) implements StateCommand {
        /** No reason: the client's own agent answers DR. Release 0.2 stores this like any reason, and ignores it. */
        public static final String SURVIVOR = "";

        /** Copies the map, sorted. */
        public SetSuspended {
            clients = java.util.Collections.unmodifiableSortedMap(new TreeMap<>(clients));
        }
    }

    /** Adds an audit note. */
    record AuditNote(String who, String what, String subject) implements StateCommand {}

    /**
     * Appends events to the {@link AuditChain}, skipping duplicates. The first of these commands begins the chain.
     *
     * @param node the submitting node
     * @param deeds at most {@link #MAX_DEEDS} events
     * @param carried whether they come from the chain of a divergent lineage; otherwise they must be this node's own
     */
    record DeedsNoted(String node, List<NotedDeed> deeds, boolean carried) implements StateCommand {
        public DeedsNoted {
            deeds = List.copyOf(deeds);
            if (deeds.size() > MAX_DEEDS
                    || node.isEmpty()
                    || node.length() > 100
                    || !(carried || deeds.stream().map(NotedDeed::node).allMatch(node::equals))) {
                throw new FormatException(
                        "list of deeds",
                        deeds.size() + " of node " + node,
                        "at most " + MAX_DEEDS + ", and the node's own");
            }
        }
    }

    /** The maximum number of events in one {@link DeedsNoted}, chosen so that the longest ones fit into a request of 1 MiB. */
    int MAX_DEEDS = 64;

    /**
     * Starts the upload of a new lineage's seed, discarding an unfinished one.
     *
     * @param totalBytes the size of the serialized state
     * @param sha256 its hash
     */
    record SeedBegin(UUID seed, long totalBytes, ByteString sha256) implements StateCommand {}

    /**
     * One part of a seed.
     *
     * @param sequence counts from 0; a repeated part is ignored
     * @param data at most {@link #MAX_CHUNK_BYTES} bytes
     */
    record SeedChunk(UUID seed, int sequence, ByteString data) implements StateCommand {}

    /** Verifies the uploaded seed, and atomically installs it as the state in a new epoch. */
    record SeedEnd(UUID seed, EpochChange change) implements StateCommand {}

    /**
     * Starts the upload of a returned member's {@link DivergenceReport}, discarding its unfinished one.
     *
     * @param totalBytes the size of the serialized report
     * @param sha256 its hash
     */
    record ReportBegin(String member, UUID report, long totalBytes, ByteString sha256) implements StateCommand {}

    /**
     * One part of a divergence report.
     *
     * @param sequence counts from 0; a repeated part is ignored
     * @param data at most {@link #MAX_CHUNK_BYTES} bytes
     */
    record ReportChunk(UUID report, int sequence, ByteString data) implements StateCommand {}

    /** Verifies and stores an uploaded divergence report. */
    record ReportEnd(UUID report) implements StateCommand {}

    /**
     * An operator has signed off a divergence report, which allows failback.
     *
     * @param lineage the divergent one
     */
    record ReportSigned(UUID lineage, String who, String reason) implements StateCommand {}

    /**
     * A storage is lost: from now on the other site's store is used in its place.
     *
     * @param storage logical address of the storage
     * @param servedAt the site whose store is used
     * @param lost jobs whose pieces were only there
     */
    record StorageFailover(Endpoint storage, Site servedAt, List<UUID> lost, String who, String reason)
            implements StateCommand {
        public StorageFailover {
            lost = List.copyOf(lost);
        }
    }

    /**
     * Returns a repaired storage to service.
     *
     * @param storage the logical address of the storage
     * @param found the jobs that were thought lost, but whose pieces exist
     */
    record StorageFailback(Endpoint storage, List<UUID> found, String who) implements StateCommand {
        public StorageFailback {
            found = List.copyOf(found);
        }
    }

    /**
     * Expires data pieces. Atomic: refused if one is under a hold, or is to expire at one site without being DR_PROTECTED.
     * Pieces that have already expired at both sites are skipped.
     *
     * @param pieces at most {@link #MAX_EXPIRING_PIECES}
     * @param who the operator, or {@code retention}
     * @param onlyAt the site where they expire while the other keeps them; empty for both sites. If present, pieces that have
     *     already expired at either site are skipped
     */
    record Expire(List<Expiring> pieces, String who, Optional<Site> onlyAt) implements StateCommand {
        /** Expires the pieces at both sites. */
        public Expire(List<Expiring> pieces, String who) {
            this(pieces, who, Optional.empty());
        }

        public Expire {
            pieces = List.copyOf(pieces);
            ExpiredPiece.requireDataSite(onlyAt);
            if (pieces.size() > MAX_EXPIRING_PIECES) {
                throw new FormatException("expiry", pieces.size() + " pieces", "at most " + MAX_EXPIRING_PIECES);
            }
        }
    }

    /**
     * One expiring piece.
     *
     * @param header the id of its PIECE frame
     * @param client all zeros if unknown
     * @param job the job that made it; empty if unknown
     * @param reason for display
     */
    record Expiring(UUID piece, ChunkId header, UUID client, Optional<UUID> job, String reason) {}

    /** Drops the expiry entries of pieces that are gone from both sites. */
    record ExpirySettled(List<UUID> pieces) implements StateCommand {
        public ExpirySettled {
            pieces = List.copyOf(pieces);
        }
    }

    /**
     * Schedules the expiry of pieces or the release of a hold; {@link TakeBack} cancels it. Atomic: refused if a piece is under a
     * hold. Items that are already scheduled or done are skipped.
     *
     * @param pieces at most {@link #MAX_EXPIRING_PIECES}
     * @param hold to be released; empty: none
     * @param dueMicros leader's time, epoch microseconds
     */
    record EndLater(List<Expiring> pieces, Optional<UUID> hold, long dueMicros, String who, String reason)
            implements StateCommand {
        public EndLater {
            pieces = List.copyOf(pieces);
            if (pieces.size() > MAX_EXPIRING_PIECES) {
                throw new FormatException("endings", pieces.size() + " pieces", "at most " + MAX_EXPIRING_PIECES);
            }
        }
    }

    /** Cancels pending expiries and hold releases. Atomic: refused if one is not pending. */
    record TakeBack(List<UUID> ids, String who, String reason) implements StateCommand {
        public TakeBack {
            ids = List.copyOf(ids);
        }
    }

    /** Adds a {@link LegalHold} on either one piece or all pieces of a client. Refused if the piece has expired. */
    record HoldAdd(UUID hold, Optional<UUID> piece, Optional<UUID> client, String who, String reason)
            implements StateCommand {
        public HoldAdd {
            LegalHold.requirePieceOrClient(hold, piece, client);
        }
    }

    /**
     * The recipients of an alert were sent a message. See {@link SentAlerts}.
     *
     * @param begun keys of the newly reported problems
     * @param ended keys of the resolved problems
     */
    record AlertTold(UUID alert, long messages, Epoch epoch, List<String> begun, List<String> ended)
            implements StateCommand {
        public AlertTold {
            begun = List.copyOf(begun);
            ended = List.copyOf(ended);
        }
    }

    /** A legal hold ends. */
    record HoldRelease(UUID hold, String who, String reason) implements StateCommand {}

    /** Takes the garbage collection lease on a site's store, ending any unfinished run there. */
    record GcBegin(UUID run, Endpoint storage, Site site, GcRun.Work work, String node) implements StateCommand {}

    /** Records the outcome of a {@link GcRun}. */
    record GcEnd(UUID run, String outcome, List<String> reasons, long frames, long bytes) implements StateCommand {
        public GcEnd {
            reasons = List.copyOf(reasons);
        }
    }

    /** An operator declares the other site lost for good. */
    record AbandonSite(Site site, String who, String reason) implements StateCommand {}

    /**
     * Sets whether the passive site may take over without an operator, in a cluster with a witness.
     *
     * @param requires the precondition for that ({@code auto-failover-requires}); empty leaves it unchanged
     */
    record SetAutoFailover(boolean on, Optional<FailoverProfile.Requires> requires, String who, String reason)
            implements StateCommand {
        String auditText() {
            return "automatic failover "
                    + (on ? "on" : "off")
                    + requires.map(r -> ", requires " + r.word()).orElse("")
                    + ": "
                    + reason;
        }
    }

    /** Sets the policy for writes that cannot be PROTECTED. See {@link ClusterState#effectiveAckPolicy}. */
    record SetAckPolicy(AckPolicy policy, String who, String reason) implements StateCommand {}

    /** The maximum number of pieces in one {@link Expire} or {@link EndLater}. */
    int MAX_EXPIRING_PIECES = 1_000;

    /** The maximum size of one part of a seed or a report. */
    int MAX_CHUNK_BYTES = 1 << 20;
}
