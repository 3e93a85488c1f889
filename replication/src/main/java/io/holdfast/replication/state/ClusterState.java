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
import io.holdfast.standard.Sha256;
import io.holdfast.standard.Site;
import java.security.MessageDigest;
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
 *   <li>an operation that was applied within the last {@link #REPLY_CACHE_ENTRIES} entries gets its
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
    public static final long REPLY_CACHE_ENTRIES = 10_000;

    /** How many audit records are kept. */
    public static final int MAX_AUDIT_RECORDS = 2_000;

    /** How many jobs are kept. Beyond that, the oldest settled ones are dropped; their pieces stay in the catalog. */
    public static final int MAX_JOBS = 20_000;

    /** How many expired pieces may wait until they are gone from both sites. */
    public static final int MAX_EXPIRIES = 200_000;

    /** How many pieces may be expired at one site while the other keeps them. */
    public static final int MAX_KEPT_ELSEWHERE = 100_000;

    public static final int MAX_HOLDS = 10_000;

    /** The maximum number of pending expiries and hold releases. */
    public static final int MAX_PENDING_EXPIRIES = 100_000;

    /** How many runs of garbage collection are kept. */
    public static final int MAX_GC_RUNS = 64;

    /** The version of states that this program writes, and the only one it reads. */
    public static final int VERSION = 1;

    private static final ClusterState EMPTY = new ClusterState(new StateSections());

    /** Cached because listings need it for each row, and computing it scans past all pieces that wait for a lost site. */
    private static final DerivedValueCache.Key<Optional<JobRecord>> HISTORY_START_KEY = new DerivedValueCache.Key<>();

    private final StateSections sections;
    private final DerivedValueCache derivedValues = new DerivedValueCache();
    private volatile @Nullable ByteString hash;

    ClusterState(StateSections sections) {
        this.sections = sections;
    }

    /** The state of a new lineage: no epoch, nothing in it. */
    public static ClusterState empty() {
        return EMPTY;
    }

    /** The cache of values computed from this whole state. */
    public DerivedValueCache derived() {
        return derivedValues;
    }

    // Queries

    /** The newest epoch; {@link #NO_EPOCH} before the first. */
    public Epoch epoch() {
        return sections.site.epoch;
    }

    /** Whether the state has an epoch, and hence any content. False until a new lineage's seed has arrived. */
    public boolean isSeeded() {
        return sections.site.epoch.n() > 0;
    }

    /** The MBR, in the state's epoch and lineage. */
    public Optional<Mbr> mbr() {
        return Optional.ofNullable(sections.site.mbr);
    }

    public Optional<VersionedResource> resource(UUID id) {
        return sections.resources.byId.get(id);
    }

    public Optional<VersionedResource> resource(Resource.Type type, String name) {
        return sections.resources.findByName(type, name);
    }

    /** Returns all resources of a type, sorted by name. The same list instance is returned until one of them changes. */
    public StateList<VersionedResource> resources(Resource.Type type) {
        return sections.resources.ofType(type);
    }

    /** Returns the resources of a type whose names start with a prefix, sorted by name, without scanning the others. */
    public List<VersionedResource> resources(Resource.Type type, String prefix) {
        return sections.resources.findByPrefix(type, prefix);
    }

    /** The resolver's address map, built lazily and cached until an address changes. */
    public AddressMap addresses() {
        return sections.resources.addresses();
    }

    /** All resources, by id. */
    public List<VersionedResource> resources() {
        return sections.resources.byId.values().toList();
    }

    /**
     * Returns when a client, group or schedule last changed its backup times, in the leader's epoch microseconds; 0 for never.
     * Its current settings say nothing about earlier times.
     */
    public long rescheduledMicros(UUID resource) {
        return sections.resources.rescheduledMicros.get(resource).orElse(0L);
    }

    public Optional<JobRecord> job(UUID id) {
        return sections.jobs.byId.get(id);
    }

    /** All jobs, oldest id first. */
    public StateList<JobRecord> jobs() {
        return sections.jobs.byId.valueList();
    }

    /** Returns one client's jobs from an index, most recently started first. */
    public StateList<JobRecord> jobsOf(UUID client) {
        return sections.jobs.ofClient(client);
    }

    /** The restores, oldest id first. */
    public List<JobRecord> restores() {
        return sections.jobs.restores.list();
    }

    /** The jobs that a switchover has stopped, oldest id first. */
    public List<JobRecord> checkpointedJobs() {
        return sections.jobs.checkpointed.list();
    }

    /** Returns when the client's newest good backup began, in the leader's epoch microseconds, even if its job was dropped. */
    public Optional<Long> lastGoodBackupMicros(UUID client) {
        return sections.jobs.lastGoodBackups.get(client);
    }

    /** Whether the job is old enough to have been dropped under {@link #MAX_JOBS}. Its piece, if any, was protected by then. */
    public boolean isJobDropped(UUID job) {
        return !sections.jobs.byId.containsKey(job)
                && jobHistoryStart()
                        .filter(oldest -> job.compareTo(oldest.id()) < 0)
                        .isPresent();
    }

    /** Returns the job from which, in id order, the history is complete; empty if no job was dropped yet. */
    public Optional<JobRecord> jobHistoryStart() {
        return sections.jobs.droppedCount > 0
                ? derivedValues.get(HISTORY_START_KEY, sections.jobs::nextToDrop)
                : Optional.empty();
    }

    public List<JobRecord> openJobs() {
        return sections.jobs.open.list();
    }

    /** The completed jobs whose pieces are not DR_PROTECTED, oldest id first. */
    public List<JobRecord> unprotectedPieces() {
        Set<UUID> lost = lostPieces();
        List<JobRecord> all = sections.jobs.unprotected.list();
        return lost.isEmpty()
                ? all
                : all.stream().filter(j -> !lost.contains(j.id())).toList();
    }

    /** Returns the {@link #unprotectedPieces} that SYNC and a switchover wait for; see {@link ReplicationWaitRules}. */
    public List<JobRecord> awaitedPieces() {
        List<JobRecord> pieces = unprotectedPieces();
        return pieces.isEmpty()
                ? pieces
                : pieces.stream()
                        .filter(new ReplicationWaitRules(this)::isAwaited)
                        .toList();
    }

    /** Returns a cheap test of whether a client's agents were revoked since a time in epoch microseconds. */
    public BiPredicate<UUID, Long> revokedSince() {
        return new ReplicationWaitRules(this).revokedSince();
    }

    /** The completed jobs whose pieces were lost with a storage. */
    public Set<UUID> lostPieces() {
        return sections.storages
                .failoversByAddress
                .values()
                .flatMap(m -> m.lost().stream())
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the storages that were lost while their site kept running, including repaired ones, sorted by address. */
    public List<FailedOverStorage> failedOverStorages() {
        return sections.storages.failoversByAddress.values().toList();
    }

    /** The expired pieces that may still be at a site, and those that one site keeps, by id. */
    public List<ExpiredPiece> expiries() {
        return sections.retention.expiries.valueList();
    }

    /** The expiry of a piece; empty when it has not expired, or is gone from both sites. */
    public Optional<ExpiredPiece> expiry(UUID piece) {
        return sections.retention.expiries.get(piece);
    }

    /** The site that keeps a piece alone, because it has expired at the other one. */
    public Optional<Site> soleKeepingSite(UUID piece) {
        return sections.retention.expiries.get(piece).flatMap(ExpiredPiece::soleKeepingSite);
    }

    /** The pending expiries and hold releases, by id. */
    public List<PendingExpiry> pendingExpiries() {
        return sections.retention.pendingExpiries.values().toList();
    }

    /** The pending expiry of a piece or release of a hold, if any. */
    public Optional<PendingExpiry> pendingExpiry(UUID id) {
        return sections.retention.pendingExpiries.get(id);
    }

    /** The notifications already sent for an alert. */
    public SentAlerts sentAlerts(UUID alert) {
        return sections.alerts.sentByAlert.get(alert).orElse(SentAlerts.EMPTY);
    }

    /** The legal holds, by id. */
    public List<LegalHold> holds() {
        return sections.retention.holds.values().toList();
    }

    /** Returns a legal hold that covers the piece, if any. */
    public Optional<LegalHold> holdOn(UUID piece, UUID client) {
        return sections.retention
                .holds
                .values()
                .filter(h -> h.covers(piece, client))
                .findFirst();
    }

    /** The newest runs of garbage collection, oldest first. */
    public List<GcRun> gcRuns() {
        return sections.retention.gcRuns;
    }

    /** The site that an operator has declared lost. */
    public Optional<AbandonedSite> abandonedSite() {
        return Optional.ofNullable(sections.site.abandonedSite);
    }

    /** Whether a site was declared lost. */
    public boolean isAbandoned(Site site) {
        return abandonedSite().filter(a -> a.site() == site).isPresent();
    }

    /** Whether the cluster has no DR site: nothing can be PROTECTED, and nothing waits for that. */
    public boolean hasOneSite() {
        return mbr().filter(m -> !m.has(Site.DR)).isPresent();
    }

    /** Whether a DR site exists and has been in SYNC, so that it has the pieces of dropped jobs. */
    public boolean hasSyncedDr() {
        return !hasOneSite() && !sections.site.drNeverSynced;
    }

    /** Returns the leader's time of the forced failover, until the other site has reconciled its own changes; otherwise 0. */
    public long forcedFailoverMicros() {
        return sections.site.forcedFailoverMicros;
    }

    /** Returns when this state was last recovered from a store's copy, which may have lacked the newest changes; 0 for never. */
    public long recoveredMicros() {
        return sections.site.recoveredMicros;
    }

    /** Returns a copy marked as recovered from a store at the given time, to seed a new lineage. */
    public ClusterState withRecoveryTime(long micros) {
        StateSections next = new StateSections(sections);
        next.site.recoveredMicros = micros;
        return new ClusterState(next);
    }

    /** Whether this state came from a vault, and the other site has not been in SYNC since. No mark says what that site has. */
    public boolean isOtherSiteLost() {
        return sections.site.otherSiteLost;
    }

    /**
     * Returns a copy for a node that is recovered from a vault, to seed a new lineage.
     *
     * @param absent the jobs whose pieces that node lacks. They become unprotected, so that no store is damaged for lack of them,
     *     and an operator can write them off. A site that returns after all still delivers them
     */
    public ClusterState withBothSitesLost(List<JobRecord> absent) {
        StateSections next = new StateSections(sections);
        next.site.otherSiteLost = !hasOneSite();
        absent.forEach(job -> next.jobs.store(job.withProtectedTime(0)));
        return new ClusterState(next);
    }

    /** Whether the passive site may take over without an operator, where there is a witness. */
    public boolean autoFailover() {
        return !sections.site.autoFailoverOff;
    }

    /** Returns the configured policy for writes that cannot be PROTECTED. */
    public AckPolicy ackPolicy() {
        return sections.site.ackPolicy;
    }

    /**
     * Returns the policy in force. If the other site is already lost, after a forced failover or because an operator has
     * abandoned it, writes and backups continue until replication has been SYNC again.
     */
    public AckPolicy effectiveAckPolicy() {
        return sections.site.forcedFailoverMicros == 0 && sections.site.abandonedSite == null
                ? sections.site.ackPolicy
                : AckPolicy.AVAILABILITY;
    }

    /** The precondition for automatic failover: {@code auto-failover-requires}. */
    public FailoverProfile.Requires autoFailoverRequires() {
        return sections.site.autoFailoverRequires;
    }

    /** Returns the jobs that would enter the loss ledger if the active site were lost now. */
    public List<JobRecord> jobsAtRisk() {
        return Stream.concat(openJobs().stream(), sections.jobs.unprotected.list().stream())
                .sorted(Comparator.comparing(JobRecord::id))
                .toList();
    }

    /** The loss ledger of the newest forced change of the active site; empty without one. */
    public List<PossiblyLostJob> lossLedger() {
        return sections.site.lossLedger;
    }

    /** The divergence reports of sites that returned after a forced failover, oldest first. */
    public List<DivergenceReport> divergenceReports() {
        return sections.divergence.reports;
    }

    /** Whether an epoch began by force, in a lineage forked off another one. */
    public boolean isFork(Epoch forced) {
        return sections.resources.baselines.stream().anyMatch(f -> f.epoch().equals(forced));
    }

    /** The lineage in which an epoch began. */
    public Optional<UUID> lineageOf(Epoch epoch) {
        return sections.site.epochs.stream()
                .map(EpochRecord::change)
                .filter(c -> c.epoch().equals(epoch))
                .map(StateCommand.EpochChange::lineage)
                .findFirst();
    }

    /** The resources as they stood just before an epoch began by force. */
    public java.util.Map<UUID, Resource> resourcesBefore(Epoch forced) {
        return sections.resources.beforeFailover(forced);
    }

    /** Whether an entry took effect, being neither refused nor a repeat. True if its reply is no longer cached. */
    boolean wasDone(UUID operation, long index) {
        return sections.journal
                .repliesByOperation
                .get(operation)
                .map(r -> r.index() == index && r.reply() instanceof Done)
                .orElse(true);
    }

    /** The status of replication to the other site. */
    public ReplicationStatus replicationStatus() {
        return sections.site.replicationStatus;
    }

    /** All epochs, oldest first. */
    public List<EpochRecord> epochs() {
        return sections.site.epochs;
    }

    /** Returns the audit log's newest entries, and the hashes that authenticate older ones. */
    public AuditChain auditChain() {
        return sections.journal.chain;
    }

    /** The audit records that are kept, oldest first. */
    public List<AuditRecord> audit() {
        return sections.journal.auditRecords.values().toList();
    }

    /** Whether DR is active and has recorded that this client's own agent answers it. */
    public boolean isSurvivor(UUID client) {
        return epoch().site() == Site.DR
                && sections.site
                        .suspendedClients
                        .get(client)
                        .filter(String::isEmpty)
                        .isPresent();
    }

    /** All clients for which {@link #isSurvivor} holds. */
    public Set<UUID> survivors() {
        return suspendedClients().keySet().stream().filter(this::isSurvivor).collect(Collectors.toSet());
    }

    /** Returns the reasons that the last {@link StateCommand.SetSuspended} recorded, by client; an empty one marks a survivor. */
    public java.util.Map<UUID, String> suspendedClients() {
        java.util.Map<UUID, String> map = new java.util.TreeMap<>();
        sections.site.suspendedClients.forEach(e -> map.put(e.getKey(), e.getValue()));
        return java.util.Collections.unmodifiableMap(map);
    }

    /** The planned switchover in progress. */
    public Optional<PendingSwitchover> pendingSwitchover() {
        return Optional.ofNullable(sections.site.pendingSwitchover);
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
        MessageDigest digest = Sha256.newDigest();
        for (java.nio.ByteBuffer part : bytes.asReadOnlyByteBufferList()) {
            digest.update(part);
        }
        return ByteString.copyFrom(digest.digest());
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
    public LogEntryResult apply(CommandEntry entry, long index, Optional<ClusterState> expectedSeed) {
        Optional<AuditAndReplySection.CachedReply> before = sections.journal.repliesByOperation.get(entry.operation());
        if (before.isPresent()) {
            return new LogEntryResult(this, before.get().reply(), before.get().index(), List.of());
        }
        StateSections next = new StateSections(sections);
        CommandReply reply = checkEpoch(entry).orElseGet(() -> next.apply(entry, index, expectedSeed));
        StateSections result =
                reply instanceof Refused && !next.keepChangesOnRefusal ? new StateSections(sections) : next;
        result.journal.cacheReply(entry.operation(), index, reply);
        return new LogEntryResult(new ClusterState(result), reply, index, result.events());
    }

    private Optional<CommandReply> checkEpoch(CommandEntry entry) {
        if (entry.epoch().compareTo(sections.site.epoch) < 0) {
            return Optional.of(refused(
                    Code.STALE_EPOCH,
                    "Refused a command of epoch %s: the cluster is in epoch %s."
                            .formatted(entry.epoch(), sections.site.epoch),
                    "Ask a node of site " + sections.site.epoch.site().word() + "."));
        }
        boolean changesEpoch = switch (entry.command()) {
            case StateCommand.EpochChange _,
                    StateCommand.SeedBegin _,
                    StateCommand.SeedChunk _,
                    StateCommand.SeedEnd _ -> true;
            case StateCommand.PutMbr _,
                    StateCommand.PutResource _,
                    StateCommand.DeleteResource _,
                    StateCommand.JobOpened _,
                    StateCommand.JobAmended _,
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
                    StateCommand.AuditNote _ -> false;
        };
        if (changesEpoch) {
            return Optional.empty();
        }
        if (!isSeeded()) {
            return Optional.of(refused(
                    Code.NOT_SEEDED, "Refused: this lineage has no state yet.", "Wait until its seed has arrived."));
        }
        if (entry.epoch().compareTo(sections.site.epoch) > 0) {
            return Optional.of(refused(
                    Code.FUTURE_EPOCH,
                    "Refused a command of epoch %s: this lineage ended in epoch %s."
                            .formatted(entry.epoch(), sections.site.epoch),
                    "Use the lineage of the newer epoch."));
        }
        return Optional.empty();
    }

    private Refused refused(Code code, String message, String next) {
        return new Refused(code, message, next, sections.site.epoch);
    }

    /** Returns the message that refuses a switchover while a divergence report is unsigned. */
    public static String unsignedReportMessage(DivergenceReport report) {
        return "Refused: what site %s had changed in lineage %s beyond the fork (%s resources) is not signed."
                .formatted(
                        report.epoch().site().word(),
                        report.lineage(),
                        report.resources().size());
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
        return "ClusterState{epoch %s, %s resources, %s jobs, %s}"
                .formatted(
                        sections.site.epoch,
                        sections.resources.byId.size(),
                        sections.jobs.byId.size(),
                        sections.site.replicationStatus.mode());
    }

    /** Callers must not modify the sections. */
    StateSections sections() {
        return sections;
    }
}
