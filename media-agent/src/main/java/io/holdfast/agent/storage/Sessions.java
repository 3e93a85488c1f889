package io.holdfast.agent.storage;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.Alarms;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.agent.wire.Errors;
import io.holdfast.agent.wire.Tickets;
import io.holdfast.agent.wire.Wire;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.standard.PolicyResource;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The open sessions of a storage, bounded in number, in idle time, and in the memory of each client's. Thread-safe. */
final class Sessions {
    /** One session; {@link #close} ends one use of it. */
    static final class Session {
        final UUID id = UUID.randomUUID();
        final PeerIdentity peer;
        final Purpose purpose;
        final UUID operation;

        /** What a node has signed for it: which pieces it may see, what it may send and commit. */
        final TicketBody ticket;

        /** The store, as far as this session may use it. */
        final SessionStore store;

        /** When its peer is answered. */
        final AnswerTimes times;

        private final Spent spent;
        final Share share;
        private final Duration lock;
        private final AtomicInteger uses = new AtomicInteger();
        private final long since;
        private volatile long lastUse;
        private volatile boolean ended;

        /** Its memory when that of its client was last added up. */
        private volatile long weighed;

        private Session(
                PeerIdentity peer,
                Purpose purpose,
                UUID operation,
                TicketBody ticket,
                Spent spent,
                Share share,
                AnswerTimes times,
                Opening opening,
                long now) {
            this.peer = peer;
            this.purpose = purpose;
            this.operation = operation;
            this.ticket = ticket;
            this.spent = spent;
            this.share = share;
            this.lock = PolicyResource.lock(ticket.getFields().getOptionalMap());
            this.times = times;
            this.store = opening.open(id, purpose, ticket);
            this.since = now;
            this.lastUse = now;
        }

        /**
         * Counts what is sent.
         *
         * @param bytes what the frames count for
         * @param frameBytes how long they are
         * @throws io.grpc.StatusRuntimeException REFUSED for more than it may
         */
        void send(int frames, long bytes, long frameBytes) {
            if (purpose != Purpose.BACKUP) {
                return;
            }
            if (spent.bytes.addAndGet(bytes) > ticket.getMaxBytes()) {
                throw Errors.refused(
                        "This backup would send more than the "
                                + ticket.getMaxBytes()
                                + " bytes that are left of its client's quota, or without one of the job's own limit",
                        "See: holdfast client show "
                                + ticket.getFields().getClientName()
                                + ". Raise its --quota, or back up less");
            }
            spent.frameBytes.addAndGet(frameBytes);
            share.sent(frames, bytes);
        }

        /**
         * Notes that the job was refused for want of room. It stays so: who could find where refusals begin, before and after
         * a frame, would know whether that was new.
         */
        void noRoom(String why) {
            spent.noRoom = why;
        }

        /** Why the job was refused for want of room; empty while it was not. */
        Optional<String> noRoom() {
            return Optional.ofNullable(spent.noRoom);
        }

        /** Free bytes that the client must leave on the disk. */
        long leaves(ChunkStore.Usage usage) {
            return share.leavesBytes(usage, lock, spent.margin);
        }

        /** The same for having a lock and no quota; else 0. */
        long leavesUnbounded(ChunkStore.Usage usage) {
            return ticket.getNoQuota() && !lock.isZero()
                    ? share.leavesUnbounded(usage, spent.margin)
                    : 0;
        }

        /** Chunks that the client must leave room for in the store's index. */
        long leavesFrames(ChunkStore.Usage usage) {
            return share.leavesFrames(usage, spent.margin);
        }

        /**
         * Counts a commit that is asked for. Each costs the other site a round trip of its own, and everybody's data
         * waits behind it.
         *
         * @throws io.grpc.StatusRuntimeException REFUSED for too many
         */
        void commit(long now) {
            long may = FEW_COMMITS + (now - spent.since) / COMMIT_NANOS;
            if (purpose == Purpose.BACKUP && spent.commits.incrementAndGet() > may) {
                throw Errors.refused(
                        "Job " + spent.job + " has asked for more than " + may + " commits",
                        "Let it run on: it may ask for another one every few minutes");
            }
        }

        /** True after it was closed or expired: nothing may be appended for it. */
        boolean ended() {
            return ended;
        }
    }

    /** What the sessions of one job have used up together: a ticket opens as many as its agent likes. */
    private static final class Spent {
        final UUID job;
        final long since;
        int opened;
        final AtomicLong bytes = new AtomicLong();
        final AtomicLong frameBytes = new AtomicLong();
        final AtomicInteger commits = new AtomicInteger();
        final Resent resent = new Resent();
        volatile long lastUse;
        volatile boolean over;

        /** Not the same as over: its agent can keep it open, so what it has used stays remembered. */
        volatile boolean barred;

        volatile @Nullable String noRoom;

        /**
         * From 0 to 1, and secret: how much of a hundredth more the job must leave free. Else two jobs that find where refusals
         * begin would tell, to the byte, what a guess between them has taken.
         */
        final double margin = (RANDOM.nextDouble() + RANDOM.nextDouble()) / 2;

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

    /** Begins a session at the store. */
    interface Opening {
        /** What the session may use of the store. */
        SessionStore open(UUID session, Purpose purpose, TicketBody ticket);
    }

    /** An agent commits its piece, and every ten minutes what it has sent so far; after a restart it begins anew. */
    static final int FEW_COMMITS = 20;

    private static final long COMMIT_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** An agent opens one for a job, and another one when the storage was out of reach. */
    static final int MAX_OPENED = 1_000;

    /**
     * How long a session to replicate lasts: deletion waits for its end, and it has no job whose end would be its own. The
     * other site's storage begins anew every few minutes.
     */
    private static final long REPLICATES_NANOS = TimeUnit.HOURS.toNanos(1);

    /** How long it is remembered what a job has used: until its ticket has ended. */
    private static final long REMEMBERED_NANOS = Tickets.LIFE.plusHours(1).toNanos();

    /** The same of a job that has sent something and is not over: its agent can keep it open, and be given a new ticket. */
    private static final long OPEN_REMEMBERED_NANOS = TimeUnit.DAYS.toNanos(400);

    /** So many sessions of a client go on whatever memory they take: a backup, and a restore beside it. */
    private static final int ALWAYS_KEPT = 2;

    /** A session is light while it takes less than this part of its client's memory. */
    private static final int LIGHT = 256;

    private static final Logger log = LoggerFactory.getLogger(StorageService.class);
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int RELEASES = 2;
    private static final UUID NO_OPERATION = new UUID(0, 0);

    private final Map<UUID, Session> open = new ConcurrentHashMap<>();
    private final Map<UUID, Spent> jobs = new ConcurrentHashMap<>();
    private final Map<String, AnswerTimes> times = new ConcurrentHashMap<>();
    private final Slots slots;
    private final long idleNanos;
    private final LongSupplier nanoClock;
    private final Opening opening;
    private final Consumer<UUID> release;
    private final Alarms alarms;

    final Shares shares;

    /** Memory for the sessions of one client. A test sets less. */
    volatile long clientBytes = Runtime.getRuntime().maxMemory() / 8;

    /** When a new agent is answered. A test counts the waits. */
    volatile Supplier<AnswerTimes> agentTimes = AnswerTimes::hidden;

    /** Sessions that ended lately. */
    private final Map<UUID, Ended> ended = new ConcurrentHashMap<>();

    /**
     * A session that is over.
     *
     * @param uses calls that were under way at its end, and may be still
     * @param rounds in which it is released again, once these have ended
     */
    private record Ended(AtomicInteger uses, int rounds) {
        /** What is left of it after a round; null for nothing. */
        @Nullable Ended next() {
            if (uses.get() > 0) {
                return new Ended(uses, RELEASES);
            }
            return rounds > 1 ? new Ended(uses, rounds - 1) : null;
        }
    }

    /** With none open. */
    Sessions(
            Slots slots,
            long idleNanos,
            LongSupplier nanoClock,
            Opening opening,
            Consumer<UUID> release,
            Alarms alarms) {
        this.alarms = alarms;
        this.slots = slots;
        this.idleNanos = idleNanos;
        this.nanoClock = nanoClock;
        this.opening = opening;
        this.release = release;
        this.shares = new Shares(nanoClock, Instant.now());
    }

    /** Opens one; the same operation of the same peer gets the same one again. */
    synchronized Session open(
            PeerIdentity peer, Purpose purpose, UUID operation, TicketBody ticket) {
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
                        : spent(Wire.uuid(ticket.getJob(), "job id"));
        if (spent.over) {
            throw Errors.refused(
                    "Job " + spent.job + " is over, and its ticket with it", "Order the job again");
        }
        if (spent.barred) {
            throw Errors.refused(
                    "Job " + spent.job + " has sent what is no frame, and is served no more",
                    "Check the client's machine, then order the job again");
        }
        if (spent.opened >= MAX_OPENED) {
            throw Errors.refused(
                    "Job " + spent.job + " has opened " + MAX_OPENED + " sessions",
                    "Order the job again");
        }
        try {
            slots.take(peer);
        } catch (StatusRuntimeException full) {
            expire();
            tellOfHoarding(peer, spent);
            slots.take(peer);
        }
        Session session;
        try {
            session =
                    new Session(
                            peer,
                            purpose,
                            operation,
                            ticket,
                            spent,
                            shares.of(peer.id()),
                            times(peer),
                            opening,
                            nanoClock.getAsLong());
        } catch (RuntimeException e) {
            slots.give(peer);
            throw e;
        }
        open.put(session.id, session);
        spent.opened++;
        return session;
    }

    /** An honest agent has one session for a job, and leaves one behind when it is cut off. */
    private void tellOfHoarding(PeerIdentity peer, Spent job) {
        long held = open.values().stream().filter(session -> session.spent == job).count();
        if (held >= slots.each()) {
            alarms.raise(
                    peer.uri(),
                    Alarms.TICKET,
                    "Job " + job.job + " keeps " + held + " sessions open, and asks for more");
        }
    }

    /** Told of each frame that a client has sent, by its number in the store. Names one that keeps the disk busy with the same ones. */
    void took(Session session, int frame, int bytes) {
        if (session.spent.resent.isTooMuchWith(frame, bytes)) {
            alarms.raise(
                    session.peer.uri(),
                    Alarms.BUSY,
                    "Job %s sends the same chunks again and again, which slows all others. End it: holdfast jobs %1$s --cancel"
                            .formatted(session.spent.job));
        }
    }

    private AnswerTimes times(PeerIdentity peer) {
        return peer.role().equals(PeerIdentity.AGENT)
                ? times.computeIfAbsent(peer.id(), _ -> agentTimes.get())
                : AnswerTimes.atOnce();
    }

    private Spent spent(UUID id) {
        Spent spent = jobs.computeIfAbsent(id, job -> new Spent(job, nanoClock.getAsLong()));
        spent.lastUse = nanoClock.getAsLong();
        return spent;
    }

    /** What each job has used up, of those that have sent something or are ended. */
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

    /** Takes in what was {@link #saved}; before the first session. */
    void restore(UUID job, long[] saved) {
        Spent spent = spent(job);
        spent.bytes.set(saved[0]);
        spent.frameBytes.set(saved[1]);
        spent.over = saved[2] != 0;
        spent.barred = saved[3] != 0;
    }

    /** The jobs of all sessions but those of nodes. */
    Set<UUID> jobs() {
        return open.values().stream()
                .filter(session -> session.purpose != Purpose.REPLICATE)
                .map(session -> session.spent.job)
                .collect(Collectors.toSet());
    }

    /**
     * Ends what these jobs have open, and lets them open no more, also where they have opened none yet.
     *
     * @return the bytes that each has sent
     */
    synchronized List<Long> endJobs(Collection<UUID> over) {
        for (UUID job : over) {
            spent(job).over = true;
            spent(job).resent.forget();
        }
        open.values().stream().filter(session -> session.spent.over).toList().forEach(this::end);
        return over.stream().map(job -> spent(job).frameBytes.get()).toList();
    }

    /**
     * Ends all sessions of a job whose agent has sent what is no frame, and lets it open no more.
     *
     * @return the job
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
            uuid = Wire.uuid(id, "session id");
        } catch (IllegalArgumentException e) {
            throw Errors.fromHandler(e);
        }
        Session session = open.get(uuid);
        if (session == null) {
            throw ended(uuid);
        }
        if (!session.peer.equals(peer)) {
            throw Errors.status(
                    ErrorDetail.Code.UNAUTHORIZED,
                    "Refused " + peer + ": session " + uuid + " belongs to another peer",
                    "Open a session of your own",
                    null);
        }
        if (!purposes.contains(session.purpose)) {
            throw Errors.refused(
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
     * Told when a session may have grown. A client chooses its pieces, and how many sessions walk them; so where these take
     * too much together, some are ended: first those that nobody uses, then the youngest. Never a light one.
     */
    void weigh(Session grown) {
        long light = clientBytes / LIGHT;
        long bytes = grown.store.bytes();
        if (bytes - grown.weighed < light) {
            return;
        }
        grown.weighed = bytes;
        record Heavy(Session session, long bytes, boolean used, long rank) {}
        List<Heavy> heavy = new ArrayList<>();
        for (Session session : open.values()) {
            long takes = session.store.bytes();
            if (session.peer.equals(grown.peer) && takes >= light) {
                boolean used = session.uses.get() > 0;
                heavy.add(new Heavy(session, takes, used, used ? -session.since : session.lastUse));
            }
        }
        heavy.sort(Comparator.comparing(Heavy::used).thenComparingLong(Heavy::rank));
        long all = heavy.stream().mapToLong(Heavy::bytes).sum();
        for (int i = 0; i < heavy.size() - ALWAYS_KEPT && all > clientBytes; i++) {
            Session session = heavy.get(i).session();
            log.warn(
                    "A session of job {} is ended: those of {} take {} bytes of memory, and may take {}. Run fewer of its"
                            + " jobs at once, or give this server more memory (-Xmx)",
                    session.spent.job,
                    session.peer,
                    all,
                    clientBytes);
            end(session);
            all -= heavy.get(i).bytes();
        }
    }

    static io.grpc.StatusRuntimeException ended(UUID id) {
        return Errors.status(
                ErrorDetail.Code.NOT_FOUND,
                "Session " + id + " is not open: it was closed, expired, or the storage restarted",
                "Open another session and ask again what is missing",
                null);
    }

    /** Ends one, when it is there and the peer's. */
    void close(UUID id, PeerIdentity peer) {
        Session session = open.get(id);
        if (session != null && session.peer.equals(peer)) {
            end(session);
        }
    }

    /**
     * Ends those that nobody has used for too long, or that replicate for too long. Releases those that
     * ended lately once more: a call that was under way at their end may have pinned something since, however
     * long it goes on.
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

    /** Ends all. */
    void closeAll() {
        List.copyOf(open.values()).forEach(this::end);
    }

    int count(Predicate<Session> which) {
        return (int) open.values().stream().filter(which).count();
    }

    int size() {
        return open.size();
    }

    private void end(Session session) {
        session.ended = true;
        if (open.remove(session.id, session)) {
            slots.give(session.peer);
            session.store.forget(session.id);
            ended.put(session.id, new Ended(session.uses, RELEASES));
            release.accept(session.id);
        }
    }
}
