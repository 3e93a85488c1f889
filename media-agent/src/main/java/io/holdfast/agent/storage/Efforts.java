package io.holdfast.agent.storage;

import io.grpc.Context;
import io.grpc.Status;
import io.holdfast.agent.Alarms;
import io.holdfast.agent.tls.PeerIdentity;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * How long a storage works for each agent while no backup comes in and no restore goes out. A question of a few bytes can have it
 * read megabytes, or walk millions of nodes, and no quota counts that. Who has used up his allowance is named by an alarm, and is
 * served one call at a time; while other agents are served, he also rests after each.
 *
 * <p>A call counts as long as its agent sees it take, with all waits of {@link AnswerTimes}, and a frame that is sent counts by its
 * length, new or not. So nothing here tells him more of the store than his clock does. Thread-safe.
 */
final class Efforts {
    /** Of time in which at least one call of an agent is at work. */
    static final long ALLOWANCE_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** The most that one piece of work counts: an honest manifest may take an hour to walk, but not again and again. */
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** It takes so many times as long to earn time as to use it; and who has none rests so many times as long as he was served. */
    private static final int RESTS = 4;

    /** Below an agent's patience. */
    private static final long LONGEST_REST_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** What a byte of a backup earns: a second for 100 MB. */
    private static final long BYTE_NANOS = 10;

    /** For so long after it was last served, an agent counts as being there. */
    private static final long THERE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** For so long after a read for its restore, an agent is expected to ask for more. */
    private static final long RESTORING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Streams of one agent that read manifests at once, outside of a restore: a disk is shared by reads, not by clients. */
    private static final int MANIFEST_READS = 2;

    private final Map<PeerIdentity, Effort> byAgent = new ConcurrentHashMap<>();
    private final Alarms alarms;
    private final int unsyncedBytes;
    private final LongSupplier clock;
    private final LongConsumer rest;

    /**
     * @param unsyncedBytes the bound of each one's {@link Writes}
     * @param rest returns after so many nanoseconds
     */
    Efforts(Alarms alarms, int unsyncedBytes, LongSupplier clock, LongConsumer rest) {
        this.alarms = alarms;
        this.unsyncedBytes = unsyncedBytes;
        this.clock = clock;
        this.rest = rest;
    }

    /** That of a node or a storage is forgotten at once, and never used up. */
    Effort of(PeerIdentity peer) {
        return peer.role().equals(PeerIdentity.AGENT)
                ? byAgent.computeIfAbsent(peer, _ -> new Effort(peer, true))
                : new Effort(peer, false);
    }

    /** The work for one peer, in all its sessions. */
    final class Effort {
        final Writes writes = new Writes(unsyncedBytes, clock, rest, this::othersRestore);
        private final PeerIdentity peer;
        private final boolean bounded;
        private final Lock turn = new ReentrantLock(true);
        private final Semaphore manifestReads = new Semaphore(MANIFEST_READS, true);
        private long left = ALLOWANCE_NANOS;
        private int atWork;
        private long last = clock.getAsLong();
        private long told;
        private int reads;
        private long restoringUntil = last;

        /** From when nothing is left until half is back. */
        private boolean spent;

        /** Under {@link #turn}. */
        private long restUntil = last;

        private Effort(PeerIdentity peer, boolean bounded) {
            this.peer = peer;
            this.bounded = bounded;
        }

        /** Answers a call, at the cost of the allowance. */
        <B> B counted(StorageService.Call<B> call) throws IOException {
            return admitted(() -> {
                var _ = note(1, 0);
                try {
                    return call.answer();
                } finally {
                    var _ = note(-1, 0);
                }
            });
        }

        /** Reads manifests, as {@link #counted}; few of the agent's streams at a time. */
        void countedRead(AnswerTimes.Work read) throws IOException {
            manifestReads.acquireUninterruptibly();
            try {
                var _ =
                        counted(() -> {
                            read.run();
                            return true;
                        });
            } finally {
                manifestReads.release();
            }
        }

        /**
         * Reads for a restore, which may take as long as the disk needs. It counts only if it fails.
         *
         * @return how long it took, for {@link #wasted}
         */
        long lent(AnswerTimes.Work read) throws IOException {
            return admitted(() -> {
                long began = clock.getAsLong();
                restoring(1);
                try {
                    read.run();
                } catch (IOException | RuntimeException e) {
                    wasted(clock.getAsLong() - began);
                    throw e;
                } finally {
                    restoring(-1);
                }
                return clock.getAsLong() - began;
            });
        }

        private synchronized void restoring(int more) {
            reads += more;
            restoringUntil = clock.getAsLong() + RESTORING_NANOS;
        }

        private synchronized boolean restores(long now) {
            return reads > 0 || restoringUntil - now > 0;
        }

        private boolean othersRestore() {
            long now = clock.getAsLong();
            return bounded && isAnyOther(other -> other.restores(now));
        }

        private boolean isAnyOther(Predicate<Effort> so) {
            return byAgent.values().stream()
                    .anyMatch(other -> !other.peer.equals(peer) && so.test(other));
        }

        /** Counts time that was {@link #lent} after all: what was read may never have left. */
        void wasted(long nanos) {
            var _ = note(0, -Math.min(nanos, LONGEST_NANOS));
        }

        /** Says that frames of so many bytes have come. */
        void sent(long bytes) {
            var _ = note(0, bytes * BYTE_NANOS);
        }

        private <B> B admitted(StorageService.Call<B> call) throws IOException {
            if (!note(0, 0)) {
                return call.answer();
            }
            turn.lock();
            try {
                long due = restUntil - clock.getAsLong();
                if (due > 0 && hasCompany()) {
                    rest.accept(due);
                }
                if (Context.current().isCancelled()) {
                    throw Status.CANCELLED.asRuntimeException();
                }
                long began = clock.getAsLong();
                try {
                    return call.answer();
                } finally {
                    long now = clock.getAsLong();
                    restUntil = now + Math.min(RESTS * (now - began), LONGEST_REST_NANOS);
                }
            } finally {
                turn.unlock();
            }
        }

        private boolean hasCompany() {
            long now = clock.getAsLong();
            return isAnyOther(other -> other.isThere(now));
        }

        private synchronized boolean isThere(long now) {
            return atWork > 0 || now - last < THERE_NANOS;
        }

        /** Brings the account up to now. @return whether it is spent */
        private boolean note(int calls, long earned) {
            if (!bounded) {
                return false;
            }
            boolean news;
            boolean over;
            synchronized (this) {
                long now = clock.getAsLong();
                long passed = now - last;
                long change = atWork > 0 ? -Math.min(passed, LONGEST_NANOS) : passed / RESTS;
                left = Math.min(ALLOWANCE_NANOS, left + change);
                left = Math.clamp(left + earned, 0, ALLOWANCE_NANOS);
                last = now;
                atWork += calls;
                over = left == 0 || spent && left < ALLOWANCE_NANOS / 2;
                news = over && (!spent || now - told >= ALLOWANCE_NANOS);
                told = news ? now : told;
                spent = over;
            }
            if (news) {
                alarms.raise(
                        peer.uri(),
                        Alarms.BUSY,
                        "It has kept this storage at work for more than "
                                + TimeUnit.NANOSECONDS.toMinutes(ALLOWANCE_NANOS)
                                + " minutes with questions and reads, beside what it backs up or restores. It is served one call at a time, and"
                                + " after other clients");
            }
            return over;
        }
    }
}
