package io.holdfast.storage.service;

import com.google.protobuf.ByteString;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.WalSource;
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

        final boolean asksFirst;

        private final Spent spent;
        final ClientBudget budget;
        private final AtomicInteger uses = new AtomicInteger();
        private final long since;
        private volatile long lastUse;
        private volatile boolean ended;

        /** The memory that its budget is charged with. */
        private final AtomicLong charged = new AtomicLong();

        private Session(
                PeerIdentity peer,
                Purpose purpose,
                UUID operation,
                TicketBody ticket,
                boolean asksFirst,
                Spent spent,
                ClientBudget budget,
                Opening opening,
                long now) {
            this.peer = peer;
            this.purpose = purpose;
            this.operation = operation;
            this.ticket = ticket;
            this.asksFirst = asksFirst;
            this.spent = spent;
            this.budget = budget;

            this.store = opening.open(id, purpose, ticket);
            this.since = now;
            this.lastUse = now;
        }

        /**
         * Charges an upload to the job's quota.
         *
         * @param bytes the amount charged
         * @param frameBytes the actual size of the frames
         * @throws io.grpc.StatusRuntimeException REFUSED if the quota is exceeded
         */
        void send(long bytes, long frameBytes) {
            if (purpose != Purpose.BACKUP) {
                return;
            }
            if (spent.bytes.addAndGet(bytes) > ticket.getMaxBytes()) {
                throw RpcErrors.refused(
                        "This backup would send more than the "
                                + ticket.getMaxBytes()
                                + " bytes that are left of its client's quota, or, without a quota, of the job's own limit",
                        "See: holdfast client show "
                                + ticket.getFields().getClientName()
                                + ". Raise its --quota, or back up less");
            }
            spent.frameBytes.addAndGet(frameBytes);
        }

        /**
         * Rate-limits commits, because each costs a round trip to the other site and delays all replication.
         *
         * @throws io.grpc.StatusRuntimeException REFUSED if the rate is exceeded
         */
        void commit(long now) {
            long each =
                    WalSource.isType(ticket.getFields().getType())
                            ? CHECKPOINT_NANOS
                            : COMMIT_NANOS;
            long may = FEW_COMMITS + (now - spent.since) / each;
            if (purpose == Purpose.BACKUP && spent.commits.incrementAndGet() > may) {
                throw RpcErrors.refused(
                        "Job " + spent.job + " has asked for more than " + may + " commits",
                        "Let it run on: it may ask for another one every few minutes");
            }
        }

        /** Runs a call that may read millions of nodes, one at a time per client. */
        <B> B walk(StorageService.Call<B> question) throws IOException {
            return budget.exclusively(Exclusive.WALK, question);
        }

        /** True after it was closed or expired: nothing may be appended for it. */
        boolean ended() {
            return ended;
        }
    }

    /** The combined usage of a job's sessions, since one ticket can open many. */
    private static final class Spent {
        final UUID job;
        final long since;
        int opened;
        final AtomicLong bytes = new AtomicLong();
        final AtomicLong frameBytes = new AtomicLong();
        final AtomicInteger commits = new AtomicInteger();
        volatile long lastUse;
        volatile boolean over;

        /** Unlike an ended job, a banned one can be kept open by its agent, so its usage is still remembered. */
        volatile boolean barred;

        Spent(UUID job, long now) {
            this.job = job;
            this.since = now;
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
                session.lastUse = nanoClock.getAsLong();
                weigh(session);
                if (session.uses.decrementAndGet() == 0 && session.ended) {
                    release.accept(session.id); // this call may have pinned since the end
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
    static final int FEW_COMMITS = 20;

    private static final long CHECKPOINT_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long COMMIT_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** Backups that send without grants, which saves a round trip for each request. The other write streams are for replication and older agents. */
    static final int UNASKED_BACKUPS = 12;

    /** An agent normally opens one per job, and another after each lost connection. */
    static final int MAX_OPENED = 1_000;

    /**
     * Garbage collection waits for open sessions, and no job ends a replication session. The other site opens a new one every
     * few minutes.
     */
    private static final long REPLICATES_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final long ABANDONED_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A job's usage is remembered until its ticket has expired. */
    private static final long REMEMBERED_NANOS = JobTickets.LIFE.plusHours(1).toNanos();

    /** For unfinished jobs that have uploaded data: an agent can keep a job open and get new tickets. */
    private static final long OPEN_REMEMBERED_NANOS = TimeUnit.DAYS.toNanos(400);

    /** A client keeps this many sessions regardless of their memory: one backup and one restore. */
    private static final int ALWAYS_KEPT = 2;

    /** A session below this fraction of its client's memory budget is neither charged nor evicted. */
    private static final int LIGHT = 256;

    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final int RELEASES = 2;
    private static final UUID NO_OPERATION = new UUID(0, 0);

    private final Map<UUID, Session> open = new ConcurrentHashMap<>();
    private final Map<UUID, Spent> jobs = new ConcurrentHashMap<>();
    private final long idleNanos;
    private final LongSupplier nanoClock;
    private final Opening opening;
    private final Consumer<UUID> release;
    private final SecurityAlarmSink alarms;

    final ClientBudgets budgets;

    private final Map<UUID, Ended> ended = new ConcurrentHashMap<>();

    /**
     * An ended session whose pins may need releasing again.
     *
     * @param uses its calls that are still running
     * @param rounds the expiry rounds left once those have finished
     */
    private record Ended(AtomicInteger uses, int rounds) {
        /** Returns the state after one expiry round, or null when done. */
        @Nullable Ended next() {
            if (uses.get() > 0) {
                return new Ended(uses, RELEASES);
            }
            return rounds > 1 ? new Ended(uses, rounds - 1) : null;
        }
    }

    StorageSessionRegistry(
            ClientBudgets budgets,
            long idleNanos,
            LongSupplier nanoClock,
            Opening opening,
            Consumer<UUID> release,
            SecurityAlarmSink alarms) {
        this.alarms = alarms;
        this.budgets = budgets;
        this.idleNanos = idleNanos;
        this.nanoClock = nanoClock;
        this.opening = opening;
        this.release = release;
    }

    /** Opens a session. A retry of the same operation by the same peer returns the existing one. */
    synchronized Session open(
            PeerIdentity peer, Purpose purpose, UUID operation, TicketBody ticket, boolean canAsk) {
        if (!operation.equals(NO_OPERATION)) {
            for (Session session : open.values()) {
                if (session.operation.equals(operation)
                        && session.peer.equals(peer)
                        && session.purpose == purpose) {
                    return session;
                }
            }
        }
        Spent spent =
                purpose == Purpose.REPLICATE
                        ? new Spent(NO_OPERATION, nanoClock.getAsLong())
                        : spent(WireCodec.uuid(ticket.getJob(), "job id"));
        if (spent.over) {
            throw RpcErrors.refused(
                    "Job " + spent.job + " has ended, and its ticket has expired",
                    "Run the job again");
        }
        if (spent.barred) {
            throw RpcErrors.refused(
                    "Job " + spent.job + " has sent invalid data, and is no longer served",
                    "Check the client's machine, then run the job again");
        }
        if (spent.opened >= MAX_OPENED) {
            throw RpcErrors.refused(
                    "Job " + spent.job + " has opened " + MAX_OPENED + " sessions",
                    "Run the job again");
        }
        ClientBudget budget = budgets.of(peer);
        if (!budget.allows(Kind.SESSIONS, 1) || open.size() >= budgets.limits.sessions()) {
            expire();
            tellOfHoarding(peer, spent);
        }
        budget.acquire(Kind.SESSIONS, 1);
        Session session;
        try {
            session =
                    new Session(
                            peer,
                            purpose,
                            operation,
                            ticket,
                            canAsk
                                    && purpose == Purpose.BACKUP
                                    && count(other ->
                                            other.purpose == Purpose.BACKUP && !other.asksFirst)
                                            >= UNASKED_BACKUPS,
                            spent,
                            budget,
                            opening,
                            nanoClock.getAsLong());
        } catch (RuntimeException e) {
            budget.release(Kind.SESSIONS, 1);
            throw e;
        }
        open.put(session.id, session);
        spent.opened++;
        return session;
    }

    /** A correct agent has one session per job, and leaves one behind per lost connection. */
    private void tellOfHoarding(PeerIdentity peer, Spent job) {
        long held = open.values().stream().filter(session -> session.spent == job).count();
        if (held >= budgets.limits.perClient(Kind.SESSIONS)) {
            alarms.raise(
                    peer.uri(),
                    SecurityAlarmSink.TICKET,
                    "Job " + job.job + " keeps " + held + " sessions open, and asks for more");
        }
    }

    private Spent spent(UUID id) {
        Spent spent = jobs.computeIfAbsent(id, job -> new Spent(job, nanoClock.getAsLong()));
        spent.lastUse = nanoClock.getAsLong();
        return spent;
    }

    /** Returns the usage of the jobs that have uploaded data, ended or been banned. */
    Map<UUID, long[]> saved() {
        return jobs.values().stream()
                .filter(job -> job.over || job.barred || job.bytes.get() > 0)
                .collect(
                        Collectors.toMap(
                                job -> job.job,
                                job ->
                                        new long[] {
                                            job.bytes.get(),
                                            job.frameBytes.get(),
                                            job.over ? 1 : 0,
                                            job.barred ? 1 : 0
                                        }));
    }

    /** Loads one entry of a {@link #snapshot}. Call before the first session opens. */
    void restore(UUID job, long[] saved) {
        Spent spent = spent(job);
        spent.bytes.set(saved[0]);
        spent.frameBytes.set(saved[1]);
        spent.over = saved[2] != 0;
        spent.barred = saved[3] != 0;
    }

    /** Returns the jobs with an open backup or restore session. */
    Set<UUID> jobs() {
        return open.values().stream()
                .filter(session -> session.purpose != Purpose.REPLICATE)
                .map(session -> session.spent.job)
                .collect(Collectors.toSet());
    }

    /**
     * Closes the jobs' sessions and refuses new ones, even for jobs not seen yet.
     *
     * @return the bytes that each has uploaded
     */
    synchronized List<Long> endJobs(Collection<UUID> over) {
        for (UUID job : over) {
            spent(job).over = true;
        }
        open.values().stream().filter(session -> session.spent.over).toList().forEach(this::end);
        return over.stream().map(job -> spent(job).frameBytes.get()).toList();
    }

    /**
     * Closes all sessions of a job that has sent invalid data, and refuses new ones.
     *
     * @return the job's id
     */
    synchronized UUID bar(Session session) {
        session.spent.barred = true;
        open.values().stream().filter(other -> other.spent.barred).toList().forEach(this::end);
        return session.spent.job;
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
        Session session = open.get(uuid);
        if (session == null) {
            throw ended(uuid);
        }
        if (!session.peer.equals(peer)) {
            throw RpcErrors.status(
                    ErrorDetail.Code.UNAUTHORIZED,
                    "Refused " + peer + ": session " + uuid + " belongs to another peer",
                    "Open a session of your own",
                    null);
        }
        if (!purposes.contains(session.purpose)) {
            throw RpcErrors.refused(
                    "Session "
                            + uuid
                            + " was opened to "
                            + session.purpose
                            + "; this call needs one of "
                            + purposes,
                    "Open a session for that purpose");
        }
        Use use = new Use(session);
        if (session.ended) {
            use.close();
            throw ended(uuid);
        }
        return use;
    }

    /**
     * Charges a session's memory growth. A client controls its pieces and how many sessions walk them, so over budget its
     * charged sessions are evicted: idle ones first, then the youngest.
     */
    void weigh(Session grown) {
        ClientBudget budget = grown.budget;
        long light = budget.limit(Kind.MEMORY) / LIGHT;
        long charged = grown.charged.get();
        long bytes = grown.store.bytes();
        if (bytes - charged < light || !grown.charged.compareAndSet(charged, bytes)) {
            return;
        }
        budget.charge(Kind.MEMORY, bytes - charged);
        if (grown.ended) {
            releaseMemory(grown); // it may have ended before this charge
        }
        record Heavy(Session session, boolean used, long rank) {}
        List<Heavy> heavy = new ArrayList<>();
        for (Session session : open.values()) {
            if (session.peer.equals(grown.peer) && session.charged.get() > 0) {
                boolean used = session.uses.get() > 0;
                heavy.add(new Heavy(session, used, used ? -session.since : session.lastUse));
            }
        }
        heavy.sort(Comparator.comparing(Heavy::used).thenComparingLong(Heavy::rank));
        for (int i = 0; i < heavy.size() - ALWAYS_KEPT && !budget.allows(Kind.MEMORY, 0); i++) {
            Session session = heavy.get(i).session();
            log.warn(
                    "A session of job {} of {} is ended. {}",
                    session.spent.job,
                    session.peer,
                    budget.refusal(Kind.MEMORY));
            budgets.countRefusal(Kind.MEMORY);
            end(session);
        }
    }

    static io.grpc.StatusRuntimeException ended(UUID id) {
        return RpcErrors.status(
                ErrorDetail.Code.NOT_FOUND,
                "Session " + id + " is not open: it was closed, expired, or the storage restarted",
                "Open another session and ask again what is missing",
                null);
    }

    /** Does nothing unless the session is open and belongs to the peer. */
    void close(UUID id, PeerIdentity peer) {
        Session session = open.get(id);
        if (session != null && session.peer.equals(peer)) {
            end(session);
        }
    }

    /**
     * Closes idle sessions and old replication sessions. Also releases the pins of recently ended ones again, since a call
     * still running may have added some.
     */
    void expire() {
        for (UUID id : List.copyOf(ended.keySet())) {
            release.accept(id);
            ended.computeIfPresent(id, (_, over) -> over.next());
        }
        long now = nanoClock.getAsLong();
        List<Session> over = new ArrayList<>();
        for (Session session : open.values()) {
            boolean idle = session.uses.get() == 0 && now - session.lastUse > idleNanos;
            boolean old =
                    session.purpose == Purpose.REPLICATE && now - session.since > REPLICATES_NANOS;
            if (idle || old) {
                over.add(session);
            }
        }
        over.forEach(this::end);
        Set<UUID> used = jobs();
        jobs.values()
                .removeIf(job ->
                        !used.contains(job.job)
                                && now - job.lastUse
                                        > (job.over || job.bytes.get() == 0
                                                ? REMEMBERED_NANOS
                                                : OPEN_REMEMBERED_NANOS));
    }

    void closeAll() {
        List.copyOf(open.values()).forEach(this::end);
    }

    /** A stopped or disconnected replicator leaves its session behind; a live one just opens another. */
    void endAbandonedReplications() {
        for (Session session : open.values()) {
            if (session.purpose == Purpose.REPLICATE
                    && PieceCommitter.writes(session.purpose, session.ticket)
                    && session.uses.get() == 0
                    && nanoClock.getAsLong() - session.lastUse > ABANDONED_NANOS) {
                log.info(
                        "Ends the unused session of {}, so that this storage can leave its pool",
                        session.peer.id());
                end(session);
            }
        }
    }

    int count(Predicate<Session> which) {
        return (int) open.values().stream().filter(which).count();
    }

    int size() {
        return open.size();
    }

    private static void releaseMemory(Session session) {
        session.budget.release(Kind.MEMORY, session.charged.getAndSet(0));
    }

    private void end(Session session) {
        session.ended = true;
        if (open.remove(session.id, session)) {
            session.budget.release(Kind.SESSIONS, 1);
            releaseMemory(session);
            session.store.forget(session.id);
            ended.put(session.id, new Ended(session.uses, RELEASES));
            release.accept(session.id);
        }
    }
}
