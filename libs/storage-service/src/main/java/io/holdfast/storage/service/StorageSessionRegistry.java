package io.holdfast.storage.service;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Continuous;
import io.holdfast.storage.service.ClientBudget.Exclusive;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The open sessions of a storage, and what their jobs have sent. Thread-safe. */
final class StorageSessionRegistry {
    /** A peer's session with this storage. */
    static final class Session {
        final UUID id = UUID.randomUUID();
        final PeerIdentity peer;
        final Purpose purpose;
        final UUID operation;

        /** Signed by a node; defines what the session may read, upload and commit. */
        final TicketBody ticket;

        /** The store, as far as this session may use it. */
        final SessionScopedStore store;

        final boolean needsGrants;

        private final Spent jobUsage;
        final ClientBudget budget;
        private final AtomicInteger uses = new AtomicInteger();
        private final long createdNanos;
        private volatile long lastUseNanos;
        private volatile boolean ended;

        /** The memory that its budget is charged with. */
        private final AtomicLong chargedBytes = new AtomicLong();

        private Session(
                PeerIdentity peer,
                Purpose purpose,
                UUID operation,
                TicketBody ticket,
                boolean needsGrants,
                Spent jobUsage,
                ClientBudget budget,
                Opening storeOpener,
                long now) {
            this.peer = peer;
            this.purpose = purpose;
            this.operation = operation;
            this.ticket = ticket;
            this.needsGrants = needsGrants;
            this.jobUsage = jobUsage;
            this.budget = budget;

            this.store = storeOpener.open(id, purpose, ticket);
            this.createdNanos = now;
            this.lastUseNanos = now;
        }

        /**
         * Charges an upload to the job's quota.
         *
         * @param bytes the amount charged
         * @param frameBytes the actual size of the frames
         * @throws io.grpc.StatusRuntimeException REFUSED if the quota is exceeded
         */
        void chargeUpload(long bytes, long frameBytes) {
            if (purpose != Purpose.BACKUP) {
                return;
            }
            if (jobUsage.bytes.addAndGet(bytes) > ticket.getMaxBytes()) {
                throw RpcErrors.refused(
                        "This backup would send more than the "
                                + ticket.getMaxBytes()
                                + " bytes that are left of its client's quota, or, without a quota, of the job's own limit",
                        "See: holdfast client show %s. Raise its --quota, or back up less"
                                .formatted(ticket.getFields().getClientName()));
            }
            jobUsage.frameBytes.addAndGet(frameBytes);
        }

        /**
         * Rate-limits commits, because each costs a round trip to the other site and delays all replication.
         *
         * @throws io.grpc.StatusRuntimeException REFUSED if the rate is exceeded
         */
        void chargeCommit(long now) {
            long intervalNanos =
                    Continuous.isType(ticket.getFields().getType()) ? CHECKPOINT_INTERVAL_NANOS : COMMIT_INTERVAL_NANOS;
            long allowed = COMMIT_BURST + (now - jobUsage.createdNanos) / intervalNanos;
            if (purpose == Purpose.BACKUP && jobUsage.commits.incrementAndGet() > allowed) {
                throw RpcErrors.refused(
                        "Job " + jobUsage.job + " has asked for more than " + allowed + " commits",
                        "Let it run on: it may ask for another one every few minutes");
            }
        }

        /** Runs a call that may read millions of nodes, one at a time per client. */
        <B> B runWalk(StorageService.Call<B> call) throws IOException {
            return budget.exclusively(Exclusive.WALK, call);
        }

        /** True after it was closed or expired: nothing may be appended for it. */
        boolean hasEnded() {
            return ended;
        }
    }

    /** The combined usage of a job's sessions, since one ticket can open many. */
    private static final class Spent {
        final UUID job;
        final long createdNanos;
        int sessionsOpened;
        final AtomicLong bytes = new AtomicLong();
        final AtomicLong frameBytes = new AtomicLong();
        final AtomicInteger commits = new AtomicInteger();
        volatile long lastUseNanos;
        volatile boolean finished;

        /** Unlike an ended job, a banned one can be kept open by its agent, so its usage is still remembered. */
        volatile boolean banned;

        Spent(UUID job, long now) {
            this.job = job;
            this.createdNanos = now;
        }
    }

    /** A use of a session: while it is open, the session does not expire. */
    final class Use implements AutoCloseable {
        private final Session session;
        private boolean closed;

        private Use(Session session) {
            this.session = session;
            session.uses.incrementAndGet();
        }

        Session session() {
            return session;
        }

        @Override
        public synchronized void close() {
            if (!closed) {
                closed = true;
                session.lastUseNanos = nanoClock.getAsLong();
                chargeMemory(session);
                if (session.uses.decrementAndGet() == 0 && session.ended) {
                    releasePins.accept(session.id); // this call may have pinned since the end
                }
            }
        }
    }

    /** Creates a new session's view of the store. */
    interface Opening {
        SessionScopedStore open(UUID session, Purpose purpose, TicketBody ticket);
    }

    /**
     * The commits allowed on top of the rate. An agent commits at the end and every ten minutes, and starts over after a
     * restart.
     */
    static final int COMMIT_BURST = 20;

    private static final long CHECKPOINT_INTERVAL_NANOS = Continuous.INTERVAL.toNanos();
    private static final long COMMIT_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** Backups that send without grants, which saves a round trip for each request. The other write streams are for replication and older agents. */
    static final int MAX_GRANTLESS_BACKUPS = 12;

    /** An agent normally opens one per job, and another after each lost connection. */
    static final int MAX_SESSIONS_PER_JOB = 1_000;

    /**
     * Garbage collection waits for open sessions, and no job ends a replication session. The other site opens a new one every
     * few minutes.
     */
    private static final long REPLICATION_TTL_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final long ABANDON_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A job's usage is remembered until its ticket has expired. */
    private static final long JOB_TTL_NANOS = JobTickets.TICKET_TTL.plusHours(1).toNanos();

    /** For unfinished jobs that have uploaded data: an agent can keep a job open and get new tickets. */
    private static final long OPEN_JOB_TTL_NANOS = TimeUnit.DAYS.toNanos(400);

    /** A client keeps this many sessions regardless of their memory: one backup and one restore. */
    private static final int MIN_KEPT_SESSIONS = 2;

    /** A session below this fraction of its client's memory budget is neither charged nor evicted. */
    private static final int MEMORY_STEP_DIVISOR = 256;

    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final int RELEASE_ROUNDS = 2;
    private static final UUID NO_OPERATION = new UUID(0, 0);

    private final Map<UUID, Session> openSessions = new ConcurrentHashMap<>();
    private final Map<UUID, Spent> usageByJob = new ConcurrentHashMap<>();
    private final long idleTimeoutNanos;
    private final LongSupplier nanoClock;
    private final Opening storeOpener;
    private final Consumer<UUID> releasePins;
    private final SecurityAlarmSink alarms;

    final ClientBudgets budgets;

    private final Map<UUID, Ended> recentlyEnded = new ConcurrentHashMap<>();

    /**
     * An ended session whose pins may need releasing again.
     *
     * @param uses its calls that are still running
     * @param rounds the expiry rounds left once those have finished
     */
    private record Ended(AtomicInteger uses, int rounds) {
        /** Returns the state after one expiry round, or null when done. */
        @Nullable
        Ended next() {
            if (uses.get() > 0) {
                return new Ended(uses, RELEASE_ROUNDS);
            }
            return rounds > 1 ? new Ended(uses, rounds - 1) : null;
        }
    }

    StorageSessionRegistry(
            ClientBudgets budgets,
            long idleTimeoutNanos,
            LongSupplier nanoClock,
            Opening storeOpener,
            Consumer<UUID> releasePins,
            SecurityAlarmSink alarms) {
        this.alarms = alarms;
        this.budgets = budgets;
        this.idleTimeoutNanos = idleTimeoutNanos;
        this.nanoClock = nanoClock;
        this.storeOpener = storeOpener;
        this.releasePins = releasePins;
    }

    /** Opens a session. A retry of the same operation by the same peer returns the existing one. */
    synchronized Session open(
            PeerIdentity peer, Purpose purpose, UUID operation, TicketBody ticket, boolean supportsGrants) {
        if (!operation.equals(NO_OPERATION)) {
            for (Session session : openSessions.values()) {
                if (session.operation.equals(operation) && session.peer.equals(peer) && session.purpose == purpose) {
                    return session;
                }
            }
        }
        Spent jobUsage = purpose == Purpose.REPLICATE
                ? new Spent(NO_OPERATION, nanoClock.getAsLong())
                : usageOf(WireCodec.uuid(ticket.getJob(), "job id"));
        if (jobUsage.finished) {
            throw RpcErrors.refused(
                    "Job " + jobUsage.job + " has ended, and its ticket has expired", "Run the job again");
        }
        if (jobUsage.banned) {
            throw RpcErrors.refused(
                    "Job " + jobUsage.job + " has sent invalid data, and is no longer served",
                    "Check the client's machine, then run the job again");
        }
        if (jobUsage.sessionsOpened >= MAX_SESSIONS_PER_JOB) {
            throw RpcErrors.refused(
                    "Job " + jobUsage.job + " has opened " + MAX_SESSIONS_PER_JOB + " sessions", "Run the job again");
        }
        ClientBudget budget = budgets.of(peer);
        if (!budget.allows(Kind.SESSIONS, 1) || openSessions.size() >= budgets.limits.sessions()) {
            expire();
            alarmIfHoarding(peer, jobUsage);
        }
        budget.acquire(Kind.SESSIONS, 1);
        Session session;
        try {
            session = new Session(
                    peer,
                    purpose,
                    operation,
                    ticket,
                    supportsGrants
                            && purpose == Purpose.BACKUP
                            && // Continuous jobs would hold these places for good.
                            (Continuous.isType(ticket.getFields().getType())
                                    || count(other -> other.purpose == Purpose.BACKUP && !other.needsGrants)
                                            >= MAX_GRANTLESS_BACKUPS),
                    jobUsage,
                    budget,
                    storeOpener,
                    nanoClock.getAsLong());
        } catch (RuntimeException e) {
            budget.release(Kind.SESSIONS, 1);
            throw e;
        }
        openSessions.put(session.id, session);
        jobUsage.sessionsOpened++;
        return session;
    }

    /** A correct agent has one session per job, and leaves one behind per lost connection. */
    private void alarmIfHoarding(PeerIdentity peer, Spent job) {
        long held = openSessions.values().stream()
                .filter(session -> session.jobUsage == job)
                .count();
        if (held >= budgets.limits.perClient(Kind.SESSIONS)) {
            alarms.raise(
                    peer.uri(),
                    SecurityAlarmSink.TICKET,
                    "Job " + job.job + " keeps " + held + " sessions open, and asks for more");
        }
    }

    private Spent usageOf(UUID id) {
        Spent jobUsage = usageByJob.computeIfAbsent(id, job -> new Spent(job, nanoClock.getAsLong()));
        jobUsage.lastUseNanos = nanoClock.getAsLong();
        return jobUsage;
    }

    /** Returns the usage of the jobs that have uploaded data, ended or been banned. */
    Map<UUID, long[]> snapshot() {
        return usageByJob.values().stream()
                .filter(job -> job.finished || job.banned || job.bytes.get() > 0)
                .collect(Collectors.toMap(job -> job.job, job ->
                        new long[] {job.bytes.get(), job.frameBytes.get(), job.finished ? 1 : 0, job.banned ? 1 : 0}));
    }

    /** Loads one entry of a {@link #snapshot}. Call before the first session opens. */
    void restore(UUID job, long[] saved) {
        Spent jobUsage = usageOf(job);
        jobUsage.bytes.set(saved[0]);
        jobUsage.frameBytes.set(saved[1]);
        jobUsage.finished = saved[2] != 0;
        jobUsage.banned = saved[3] != 0;
    }

    /** Returns the jobs with an open backup or restore session. */
    Set<UUID> jobIds() {
        return openSessions.values().stream()
                .filter(session -> session.purpose != Purpose.REPLICATE)
                .map(session -> session.jobUsage.job)
                .collect(Collectors.toSet());
    }

    /**
     * Closes the jobs' sessions and refuses new ones, even for jobs not seen yet.
     *
     * @return the bytes that each has uploaded
     */
    synchronized List<Long> endJobs(Collection<UUID> jobIds) {
        for (UUID job : jobIds) {
            usageOf(job).finished = true;
        }
        openSessions.values().stream()
                .filter(session -> session.jobUsage.finished)
                .toList()
                .forEach(this::end);
        return jobIds.stream().map(job -> usageOf(job).frameBytes.get()).toList();
    }

    /**
     * Closes all sessions of a job that has sent invalid data, and refuses new ones.
     *
     * @return the job's id
     */
    synchronized UUID banJob(Session session) {
        session.jobUsage.banned = true;
        openSessions.values().stream()
                .filter(other -> other.jobUsage.banned)
                .toList()
                .forEach(this::end);
        return session.jobUsage.job;
    }

    /**
     * Begins a use of a session by its owner.
     *
     * @throws io.grpc.StatusRuntimeException NOT_FOUND, or UNAUTHORIZED for somebody else's session,
     *     or REFUSED when its purpose does not fit
     */
    Use use(ByteString id, PeerIdentity peer, Set<Purpose> purposes) {
        UUID uuid;
        try {
            uuid = WireCodec.uuid(id, "session id");
        } catch (IllegalArgumentException e) {
            throw RpcErrors.fromHandler(e);
        }
        Session session = openSessions.get(uuid);
        if (session == null) {
            throw sessionEndedError(uuid);
        }
        if (!session.peer.equals(peer)) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAUTHORIZED,
                    "Refused " + peer + ": session " + uuid + " belongs to another peer",
                    "Open a session of your own");
        }
        if (!purposes.contains(session.purpose)) {
            throw RpcErrors.refused(
                    "Session %s was opened to %s; this call needs one of %s".formatted(uuid, session.purpose, purposes),
                    "Open a session for that purpose");
        }
        Use use = new Use(session);
        if (session.ended) {
            use.close();
            throw sessionEndedError(uuid);
        }
        return use;
    }

    /**
     * Charges a session's memory growth. A client controls its pieces and how many sessions walk them, so over budget its
     * charged sessions are evicted: idle ones first, then the youngest.
     */
    void chargeMemory(Session grown) {
        ClientBudget budget = grown.budget;
        long light = budget.limit(Kind.MEMORY) / MEMORY_STEP_DIVISOR;
        long chargedBytes = grown.chargedBytes.get();
        long bytes = grown.store.heapBytes();
        if (bytes - chargedBytes < light || !grown.chargedBytes.compareAndSet(chargedBytes, bytes)) {
            return;
        }
        budget.charge(Kind.MEMORY, bytes - chargedBytes);
        if (grown.ended) {
            releaseMemory(grown); // it may have ended before this charge
        }
        record Heavy(Session session, boolean used, long rank) {}
        List<Heavy> heavy = new ArrayList<>();
        for (Session session : openSessions.values()) {
            if (session.peer.equals(grown.peer) && session.chargedBytes.get() > 0) {
                boolean used = session.uses.get() > 0;
                heavy.add(new Heavy(session, used, used ? -session.createdNanos : session.lastUseNanos));
            }
        }
        heavy.sort(Comparator.comparing(Heavy::used).thenComparingLong(Heavy::rank));
        for (int i = 0; i < heavy.size() - MIN_KEPT_SESSIONS && !budget.allows(Kind.MEMORY, 0); i++) {
            Session session = heavy.get(i).session();
            log.warn(
                    "A session of job {} of {} is ended. {}",
                    session.jobUsage.job,
                    session.peer,
                    budget.refusalMessage(Kind.MEMORY));
            budgets.countRefusal(Kind.MEMORY);
            end(session);
        }
    }

    static io.grpc.StatusRuntimeException sessionEndedError(UUID id) {
        return RpcErrors.status(
                ErrorDetail.Code.NOT_FOUND,
                "Session " + id + " is not open: it was closed, expired, or the storage restarted",
                "Open another session and ask again what is missing");
    }

    /** Does nothing unless the session is open and belongs to the peer. */
    void close(UUID id, PeerIdentity peer) {
        Session session = openSessions.get(id);
        if (session != null && session.peer.equals(peer)) {
            end(session);
        }
    }

    /**
     * Closes idle sessions and old replication sessions. Also releases the pins of recently ended ones again, since a call
     * still running may have added some.
     */
    void expire() {
        for (UUID id : List.copyOf(recentlyEnded.keySet())) {
            releasePins.accept(id);
            recentlyEnded.computeIfPresent(id, (_, over) -> over.next());
        }
        long now = nanoClock.getAsLong();
        List<Session> over = new ArrayList<>();
        for (Session session : openSessions.values()) {
            boolean idle = session.uses.get() == 0 && now - session.lastUseNanos > idleTimeoutNanos;
            boolean old = session.purpose == Purpose.REPLICATE && now - session.createdNanos > REPLICATION_TTL_NANOS;
            if (idle || old) {
                over.add(session);
            }
        }
        over.forEach(this::end);
        Set<UUID> used = jobIds();
        usageByJob
                .values()
                .removeIf(job -> !used.contains(job.job)
                        && now - job.lastUseNanos
                                > (job.finished || job.bytes.get() == 0 ? JOB_TTL_NANOS : OPEN_JOB_TTL_NANOS));
    }

    void closeAll() {
        List.copyOf(openSessions.values()).forEach(this::end);
    }

    /** A stopped or disconnected replicator leaves its session behind; a live one just opens another. */
    void endAbandonedReplications() {
        for (Session session : openSessions.values()) {
            if (session.purpose == Purpose.REPLICATE
                    && PieceCommitter.isWriter(session.purpose, session.ticket)
                    && session.uses.get() == 0
                    && nanoClock.getAsLong() - session.lastUseNanos > ABANDON_TIMEOUT_NANOS) {
                log.info("Ends the unused session of {}, so that this storage can leave its pool", session.peer.id());
                end(session);
            }
        }
    }

    int count(Predicate<Session> filter) {
        return (int) openSessions.values().stream().filter(filter).count();
    }

    int size() {
        return openSessions.size();
    }

    private static void releaseMemory(Session session) {
        session.budget.release(Kind.MEMORY, session.chargedBytes.getAndSet(0));
    }

    private void end(Session session) {
        session.ended = true;
        if (openSessions.remove(session.id, session)) {
            session.budget.release(Kind.SESSIONS, 1);
            releaseMemory(session);
            session.store.onSessionEnded(session.id);
            recentlyEnded.put(session.id, new Ended(session.uses, RELEASE_ROUNDS));
            releasePins.accept(session.id);
        }
    }
}
