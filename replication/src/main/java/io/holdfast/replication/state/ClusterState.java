package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import io.holdfast.modeswitch.AckPolicy;
import io.holdfast.modeswitch.AddressMap;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.replication.state.CommandReply.Code;
import io.holdfast.replication.state.CommandReply.Done;
import io.holdfast.replication.state.CommandReply.Refused;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state replicated by Raft: the active site, the MBR, the resource DB, job outcomes with the Protected ledger, replication
 * status and the audit log. Immutable: {@link #apply} returns the next state and shares unchanged parts, so any thread may keep and
 * read one.
 *
 * <p>{@code apply} is deterministic: it depends on the state, the entry and its index alone. A
 * logical rejection is a normal reply. The order of the checks:
 *
 * <ol>
 *   <li>an operation that was applied within the last {@link #REMEMBERED_DISTANCE} entries gets its
 *       first reply again, whatever has happened since;
 *   <li>a proposer in a lower epoch is refused, and so is one in a higher epoch (except for what
 *       changes the epoch);
 *   <li>a state without an epoch takes only its first epoch or a seed;
 *   <li>what the command itself demands.
 * </ol>
 */
public final class ClusterState {
    /** The epoch of a state that holds nothing yet. */
    public static final Epoch NO_EPOCH = new Epoch(0, Site.LOCAL);

    /** For how many entries of the log an operation id is remembered. */
    public static final long REMEMBERED_DISTANCE = 10_000;

    /** How many audit records are kept. */
    public static final int MAX_AUDIT = 2_000;

    /** How many jobs are kept. Beyond that, the oldest settled ones are dropped; their pieces stay in the catalog. */
    public static final int MAX_JOBS = 20_000;

    /** How many expired pieces may wait until they are gone from both sites. */
    public static final int MAX_EXPIRIES = 200_000;

    /** How many pieces may be expired at one site while the other keeps them. */
    public static final int MAX_KEPT_ELSEWHERE = 100_000;

    public static final int MAX_HOLDS = 10_000;

    /** The maximum number of pending expiries and hold releases. */
    public static final int MAX_ENDINGS = 100_000;

    /** How many runs of garbage collection are kept. */
    public static final int MAX_GC_RUNS = 64;

    /** The version of states that this program writes, and the only one it reads. */
    public static final int VERSION = 1;

    private static final ClusterState EMPTY = new ClusterState(new StateSections());

    /** Cached because listings need it for each row, and computing it scans past all pieces that wait for a lost site. */
    private static final DerivedValueCache.Key<Optional<JobRecord>> KEPT_FROM =
            new DerivedValueCache.Key<>();

    private final StateSections s;
    private final DerivedValueCache derived = new DerivedValueCache();
    private volatile @Nullable ByteString hash;

    ClusterState(StateSections sections) {
        this.s = sections;
    }

    /** The state of a new lineage: no epoch, nothing in it. */
    public static ClusterState empty() {
        return EMPTY;
    }

    /** The cache of values computed from this whole state. */
    public DerivedValueCache derived() {
        return derived;
    }

    // Queries

    /** The newest epoch; {@link #NO_EPOCH} before the first. */
    public Epoch epoch() {
        return s.site.epoch;
    }

    /** Whether the state has an epoch, and hence any content. False until a new lineage's seed has arrived. */
    public boolean isSeeded() {
        return s.site.epoch.n() > 0;
    }

    /** The MBR, in the state's epoch and lineage. */
    public Optional<Mbr> mbr() {
        return Optional.ofNullable(s.site.mbr);
    }

    public Optional<VersionedResource> resource(UUID id) {
        return s.resources.byId.get(id);
    }

    public Optional<VersionedResource> resource(Resource.Type type, String name) {
        return s.resources.named(type, name);
    }

    /** Returns all resources of a type, sorted by name. The same list instance is returned until one of them changes. */
    public StateList<VersionedResource> resources(Resource.Type type) {
        return s.resources.ofType(type);
    }

    /** Returns the resources of a type whose names start with a prefix, sorted by name, without scanning the others. */
    public List<VersionedResource> resources(Resource.Type type, String start) {
        return s.resources.find(type, start);
    }

    /** The resolver's address map, built lazily and cached until an address changes. */
    public AddressMap addresses() {
        return s.resources.addresses();
    }

    /** All resources, by id. */
    public List<VersionedResource> resources() {
        return s.resources.byId.values().toList();
    }

    /**
     * Returns when a client, group or schedule last changed its backup times, in the leader's epoch microseconds; 0 for never.
     * Its current settings say nothing about earlier times.
     */
    public long replannedMicros(UUID resource) {
        return s.resources.replanned.get(resource).orElse(0L);
    }

    public Optional<JobRecord> job(UUID id) {
        return s.jobs.byId.get(id);
    }

    /** All jobs, oldest id first. */
    public StateList<JobRecord> jobs() {
        return s.jobs.byId.list();
    }

    /** Returns one client's jobs from an index, most recently started first. */
    public StateList<JobRecord> jobsOf(UUID client) {
        return s.jobs.ofClient(client);
    }

    /** The restores, oldest id first. */
    public List<JobRecord> restores() {
        return s.jobs.restores.list();
    }

    /** The jobs that a switchover has stopped, oldest id first. */
    public List<JobRecord> checkpointedJobs() {
        return s.jobs.checkpointed.list();
    }

    /** Returns when the client's newest good backup began, in the leader's epoch microseconds, even if its job was dropped. */
    public Optional<Long> backedMicros(UUID client) {
        return s.jobs.backed.get(client);
    }

    /** Whether the job is old enough to have been dropped under {@link #MAX_JOBS}. Its piece, if any, was protected by then. */
    public boolean isForgotten(UUID job) {
        return !s.jobs.byId.containsKey(job)
                && keepsJobsFrom().filter(oldest -> job.compareTo(oldest.id()) < 0).isPresent();
    }

    /** Returns the job from which, in id order, the history is complete; empty if no job was dropped yet. */
    public Optional<JobRecord> keepsJobsFrom() {
        return s.jobs.dropped > 0 ? derived.get(KEPT_FROM, s.jobs::nextToForget) : Optional.empty();
    }

    public List<JobRecord> openJobs() {
        return s.jobs.open.list();
    }

    /** The completed jobs whose pieces are not DR_PROTECTED, oldest id first. */
    public List<JobRecord> unprotectedPieces() {
        Set<UUID> lost = lostPieces();
        List<JobRecord> all = s.jobs.unprotected.list();
        return lost.isEmpty() ? all : all.stream().filter(j -> !lost.contains(j.id())).toList();
    }

    /** Returns the {@link #unprotectedPieces} that SYNC and a switchover wait for; see {@link ReplicationWaitRules}. */
    public List<JobRecord> awaitedPieces() {
        List<JobRecord> pieces = unprotectedPieces();
        return pieces.isEmpty()
                ? pieces
                : pieces.stream().filter(new ReplicationWaitRules(this)::includes).toList();
    }

    /** Returns a cheap test of whether a client's agents were revoked since a time in epoch microseconds. */
    public BiPredicate<UUID, Long> revokedSince() {
        return new ReplicationWaitRules(this).revokedSince();
    }

    /** The completed jobs whose pieces were lost with a storage. */
    public Set<UUID> lostPieces() {
        return s.storages
                .moves
                .values()
                .flatMap(m -> m.lost().stream())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the storages that were lost while their site kept running, including repaired ones, sorted by address. */
    public List<FailedOverStorage> storageMoves() {
        return s.storages.moves.values().toList();
    }

    /** The expired pieces that may still be at a site, and those that one site keeps, by id. */
    public List<ExpiredPiece> expiries() {
        return s.lifetime.expiries.list();
    }

    /** The expiry of a piece; empty when it has not expired, or is gone from both sites. */
    public Optional<ExpiredPiece> expiry(UUID piece) {
        return s.lifetime.expiries.get(piece);
    }

    /** The site that keeps a piece alone, because it has expired at the other one. */
    public Optional<Site> keeper(UUID piece) {
        return s.lifetime.expiries.get(piece).flatMap(ExpiredPiece::keeper);
    }

    /** The pending expiries and hold releases, by id. */
    public List<PendingExpiry> endings() {
        return s.lifetime.endings.values().toList();
    }

    /** The pending expiry of a piece or release of a hold, if any. */
    public Optional<PendingExpiry> ending(UUID id) {
        return s.lifetime.endings.get(id);
    }

    /** The notifications already sent for an alert. */
    public SentAlerts alertBook(UUID alert) {
        return s.alerts.books.get(alert).orElse(SentAlerts.EMPTY);
    }

    /** The legal holds, by id. */
    public List<LegalHold> holds() {
        return s.lifetime.holds.values().toList();
    }

    /** Returns a legal hold that covers the piece, if any. */
    public Optional<LegalHold> holdOn(UUID piece, UUID client) {
        return s.lifetime.holds.values().filter(h -> h.holds(piece, client)).findFirst();
    }

    /** The newest runs of garbage collection, oldest first. */
    public List<GcRun> gcRuns() {
        return s.lifetime.gcRuns;
    }

    /** The site that an operator has declared lost. */
    public Optional<AbandonedSite> abandoned() {
        return Optional.ofNullable(s.site.abandoned);
    }

    /** Whether a site was declared lost. */
    public boolean isAbandoned(Site which) {
        return abandoned().filter(a -> a.site() == which).isPresent();
    }

    /** Whether the cluster has no DR site: nothing can be PROTECTED, and nothing waits for that. */
    public boolean hasOneSite() {
        return mbr().filter(m -> !m.has(Site.DR)).isPresent();
    }

    /** Whether a DR site exists and has been in SYNC, so that it has the pieces of dropped jobs. */
    public boolean hasFilledDr() {
        return !hasOneSite() && !s.site.drIsNew;
    }

    /** Returns the leader's time of the forced failover, until the other site has reconciled its own changes; otherwise 0. */
    public long forcedMicros() {
        return s.site.forcedMicros;
    }

    /** Returns when this state was last recovered from a store's copy, which may have lacked the newest changes; 0 for never. */
    public long recoveredMicros() {
        return s.site.recoveredMicros;
    }

    /** Returns a copy marked as recovered from a store at the given time, to seed a new lineage. */
    public ClusterState recoveredAt(long micros) {
        StateSections next = new StateSections(s);
        next.site.recoveredMicros = micros;
        return new ClusterState(next);
    }

    /** Whether the passive site may take over without an operator, where there is a witness. */
    public boolean autoFailover() {
        return !s.site.autoFailoverOff;
    }

    /** Returns the configured policy for writes that cannot be PROTECTED. */
    public AckPolicy ackPolicy() {
        return s.site.ackPolicy;
    }

    /**
     * Returns the policy in force. If the other site is already lost, after a forced failover or because an operator has
     * abandoned it, writes and backups continue until replication has been SYNC again.
     */
    public AckPolicy bindingPolicy() {
        return s.site.forcedMicros == 0 && s.site.abandoned == null
                ? s.site.ackPolicy
                : AckPolicy.AVAILABILITY;
    }

    /** The precondition for automatic failover: {@code auto-failover-requires}. */
    public FailoverProfile.Requires autoFailoverRequires() {
        return s.site.autoFailoverRequires;
    }

    /** Returns the jobs that would enter the loss ledger if the active site were lost now. */
    public List<JobRecord> atRisk() {
        return Stream.concat(openJobs().stream(), s.jobs.unprotected.list().stream())
                .sorted(Comparator.comparing(JobRecord::id))
                .toList();
    }

    /** The loss ledger of the newest forced change of the active site; empty without one. */
    public List<PossiblyLostJob> lossLedger() {
        return s.site.loss;
    }

    /** The divergence reports of sites that returned after a forced failover, oldest first. */
    public List<DivergenceReport> reports() {
        return s.returns.reports;
    }

    /** Whether an epoch began by force, in a lineage forked off another one. */
    public boolean isFork(Epoch forced) {
        return s.resources.forks.stream().anyMatch(f -> f.epoch().equals(forced));
    }

    /** The lineage in which an epoch began. */
    public Optional<UUID> lineageOf(Epoch begun) {
        return s.site.epochs.stream()
                .map(EpochRecord::change)
                .filter(c -> c.epoch().equals(begun))
                .map(StateCommand.EpochChange::lineage)
                .findFirst();
    }

    /** The resources as they stood just before an epoch began by force. */
    public java.util.Map<UUID, Resource> resourcesBefore(Epoch forced) {
        return s.resources.before(forced);
    }

    /** Whether an entry took effect, being neither refused nor a repeat. True if its reply is no longer cached. */
    boolean wasDone(UUID operation, long index) {
        return s.journal
                .operations
                .get(operation)
                .map(r -> r.index() == index && r.reply() instanceof Done)
                .orElse(true);
    }

    /** The status of replication to the other site. */
    public ReplicationStatus repl() {
        return s.site.repl;
    }

    /** All epochs, oldest first. */
    public List<EpochRecord> epochs() {
        return s.site.epochs;
    }

    /** Returns the audit log's newest entries, and the hashes that authenticate older ones. */
    public AuditChain auditChain() {
        return s.journal.chain;
    }

    /** The audit records that are kept, oldest first. */
    public List<AuditRecord> audit() {
        return s.journal.audit.values().toList();
    }

    /** Whether DR is active and has recorded that this client's own agent answers it. */
    public boolean isSurvivor(UUID client) {
        return epoch().site() == Site.DR
                && s.site.suspended.get(client).filter(String::isEmpty).isPresent();
    }

    /** All clients for which {@link #isSurvivor} holds. */
    public Set<UUID> survivors() {
        return suspended().keySet().stream().filter(this::isSurvivor).collect(Collectors.toSet());
    }

    /** Returns the reasons that the last {@link StateCommand.SetSuspended} recorded, by client; an empty one marks a survivor. */
    public java.util.Map<UUID, String> suspended() {
        java.util.Map<UUID, String> map = new java.util.TreeMap<>();
        s.site.suspended.forEach(e -> map.put(e.getKey(), e.getValue()));
        return java.util.Collections.unmodifiableMap(map);
    }

    /** The planned switchover in progress. */
    public Optional<PendingSwitchover> draining() {
        return Optional.ofNullable(s.site.draining);
    }

    // Serialization

    /** The state as bytes; equal states have equal bytes. */
    public ByteString toBytes() {
        ByteString bytes = StateCodec.write(this);
        hash = sha256(bytes);
        return bytes;
    }

    /**
     * Reads {@link #toBytes()}.
     *
     * @throws UnknownVersionException when a newer program wrote it
     * @throws io.holdfast.standard.FormatException when it is damaged
     */
    public static ClusterState parse(ByteString bytes) {
        return StateCodec.read(bytes);
    }

    /** SHA-256 of {@link #toBytes()}. */
    public ByteString hash() {
        ByteString known = hash;
        return known != null ? known : sha256(toBytes());
    }

    static ByteString sha256(ByteString bytes) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            for (java.nio.ByteBuffer part : bytes.asReadOnlyByteBufferList()) {
                digest.update(part);
            }
            return ByteString.copyFrom(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JDK has no SHA-256", e);
        }
    }

    // Applying entries

    /**
     * Applies a log entry, and returns the next state with the reply.
     *
     * @param entry stamped with the leader's time
     * @param index the entry's log index, larger than any before
     */
    public LogEntryResult apply(CommandEntry entry, long index) {
        return apply(entry, index, Optional.empty());
    }

    /** Like {@link #apply(CommandEntry, long)}, but uses {@code expectedSeed} instead of parsing a seed with the same hash. */
    public LogEntryResult apply(CommandEntry entry, long index, Optional<ClusterState> known) {
        Optional<AuditAndReplySection.CachedReply> before =
                s.journal.operations.get(entry.operation());
        if (before.isPresent()) {
            return new LogEntryResult(this, before.get().reply(), before.get().index(), List.of());
        }
        StateSections next = new StateSections(s);
        CommandReply reply = wrongEpoch(entry).orElseGet(() -> next.perform(entry, index, known));
        StateSections result =
                reply instanceof Refused && !next.keepsOnRefusal ? new StateSections(s) : next;
        result.journal.remember(entry.operation(), index, reply);
        return new LogEntryResult(new ClusterState(result), reply, index, result.events());
    }

    private Optional<CommandReply> wrongEpoch(CommandEntry entry) {
        if (entry.epoch().compareTo(s.site.epoch) < 0) {
            return Optional.of(
                    refused(
                            Code.STALE_EPOCH,
                            "Refused a command of epoch "
                                    + entry.epoch()
                                    + ": the cluster is in epoch "
                                    + s.site.epoch
                                    + ".",
                            "Ask a node of site " + s.site.epoch.site().word() + "."));
        }
        boolean changesEpoch =
                switch (entry.command()) {
                    case StateCommand.EpochChange _,
                            StateCommand.SeedBegin _,
                            StateCommand.SeedChunk _,
                            StateCommand.SeedEnd _ ->
                            true;
                    case StateCommand.PutMbr _,
                            StateCommand.PutResource _,
                            StateCommand.DeleteResource _,
                            StateCommand.JobOpened _,
                            StateCommand.JobEnded _,
                            StateCommand.ProtectedMark _,
                            StateCommand.PieceRecovered _,
                            StateCommand.ReplStateChange _,
                            StateCommand.SwitchPrepare _,
                            StateCommand.SwitchAbort _,
                            StateCommand.SetSuspended _,
                            StateCommand.ReportBegin _,
                            StateCommand.ReportChunk _,
                            StateCommand.ReportEnd _,
                            StateCommand.ReportSigned _,
                            StateCommand.StorageFailover _,
                            StateCommand.StorageFailback _,
                            StateCommand.Expire _,
                            StateCommand.ExpirySettled _,
                            StateCommand.EndLater _,
                            StateCommand.TakeBack _,
                            StateCommand.HoldAdd _,
                            StateCommand.HoldRelease _,
                            StateCommand.GcBegin _,
                            StateCommand.GcEnd _,
                            StateCommand.AlertTold _,
                            StateCommand.AbandonSite _,
                            StateCommand.SetAutoFailover _,
                            StateCommand.SetAckPolicy _,
                            StateCommand.DeedsNoted _,
                            StateCommand.AuditNote _ ->
                            false;
                };
        if (changesEpoch) {
            return Optional.empty();
        }
        if (!isSeeded()) {
            return Optional.of(
                    refused(
                            Code.NOT_SEEDED,
                            "Refused: this lineage has no state yet.",
                            "Wait until its seed has arrived."));
        }
        if (entry.epoch().compareTo(s.site.epoch) > 0) {
            return Optional.of(
                    refused(
                            Code.FUTURE_EPOCH,
                            "Refused a command of epoch "
                                    + entry.epoch()
                                    + ": this lineage ended in epoch "
                                    + s.site.epoch
                                    + ".",
                            "Use the lineage of the newer epoch."));
        }
        return Optional.empty();
    }

    private Refused refused(Code code, String message, String next) {
        return new Refused(code, message, next, s.site.epoch);
    }

    /** Returns the message that refuses a switchover while a divergence report is unsigned. */
    public static String unsigned(DivergenceReport report) {
        return "Refused: what site "
                + report.epoch().site().word()
                + " had changed in lineage "
                + report.lineage()
                + " beyond the fork ("
                + report.resources().size()
                + " resources) is not signed.";
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ClusterState state && toBytes().equals(state.toBytes());
    }

    @Override
    public int hashCode() {
        return toBytes().hashCode();
    }

    @Override
    public String toString() {
        return "ClusterState{epoch "
                + s.site.epoch
                + ", "
                + s.resources.byId.size()
                + " resources, "
                + s.jobs.byId.size()
                + " jobs, "
                + s.site.repl.mode()
                + "}";
    }

    /** Callers must not modify the sections. */
    StateSections sections() {
        return s;
    }
}
