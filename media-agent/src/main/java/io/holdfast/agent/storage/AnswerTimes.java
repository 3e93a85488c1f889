package io.holdfast.agent.storage;

import io.holdfast.chunk.Pace;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * When one agent is answered, in all its sessions, so that its clock does not tell it whether somebody had a frame before.
 *
 * <p>What may have waited for the disk to take its frames (an acknowledgement; a refusal or a commit while some are not
 * acknowledged) is told at a secret moment 50 to 100 ms after it began. Not at fixed ticks: whoever knows those sends just
 * before one. A guess can be timed only once, as the store has it from then on. A question can be asked again and
 * again, so it takes a fixed time for each id.
 *
 * <p>A look for content ends a secret while later: where a chunk lies would tell who had it first.
 *
 * <p>An honest agent sends on while it waits, and commits when all is acknowledged. Thread-safe.
 */
final class AnswerTimes {
    static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Where content may have come from. */
    enum Source {
        /** It was read a moment ago; or it is refused, and was only looked for. */
        MEMORY(2),
        DISK(25),
        BUCKET(150);

        /** The mean wait: that of some seeks, or of some requests. */
        final long nanos;

        Source(int millis) {
            this.nanos = TimeUnit.MILLISECONDS.toNanos(millis);
        }
    }

    private static final SecureRandom RANDOM = new SecureRandom();

    private final LongSupplier clock;
    private final LongConsumer waitUntil;
    private final Map<Source, Long> dues = new EnumMap<>(Source.class);
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();

    /** @param waitUntil returns when the clock has come to a time */
    AnswerTimes(LongSupplier clock, LongConsumer waitUntil) {
        this.clock = clock;
        this.waitUntil = waitUntil;
    }

    /** For an agent, by {@link System#nanoTime}. */
    static AnswerTimes hidden() {
        return new AnswerTimes(System::nanoTime, Pace::parkUntil);
    }

    /** For a node or a storage, which may know what the store holds. */
    static AnswerTimes atOnce() {
        return new AnswerTimes(System::nanoTime, _ -> {});
    }

    /** Work on the store. */
    interface Work {
        void run() throws IOException;
    }

    /** Appends frames of the agent. Counted at both ends: a sync that begins in between does not cover them. */
    void append(Work append) throws IOException {
        writes.incrementAndGet();
        try {
            append.run();
        } finally {
            writes.incrementAndGet();
        }
    }

    /** Syncs the store, and returns when the agent may hear of it. */
    void sync(Work sync) throws IOException {
        long since = clock.getAsLong();
        long covered = writes.get();
        sync.run();
        pause(since);
        acknowledged.accumulateAndGet(covered, Math::max);
    }

    /** Returns when the agent may hear that what it asked for at a time has failed. */
    void beforeRefusal(long since) {
        if (writes.get() != acknowledged.get()) {
            pause(since);
        }
    }

    /** Answers a call that may sync the store, and with it frames of the agent's other streams. */
    <B> B commit(StorageService.Call<B> call) throws IOException {
        long since = clock.getAsLong();
        long covered = acknowledged.get();
        try {
            return call.answer();
        } finally {
            if (writes.get() != covered) {
                pause(since);
            }
        }
    }

    /** Answers a question about so many ids, after their time or a multiple of it. */
    <B> B lookUp(int ids, StorageService.Call<B> call) throws IOException {
        long since = clock.getAsLong();
        B answer = call.answer();
        long step = Math.max(1, ids) * Pace.ID_NANOS;
        waitUntil.accept(since + ((clock.getAsLong() - since) / step + 1) * step);
        return answer;
    }

    /**
     * Returns when the agent may get the content that was read for it, or hear that it gets none. The wait has no longest time,
     * and no memory: no answer is so late that only a slow read explains it.
     */
    void afterContent(Source source) {
        waitUntil.accept(due(source));
    }

    /** Streams that wait together end together: of many waits for the same chunk, the shortest would hide nothing. */
    private synchronized long due(Source source) {
        long now = clock.getAsLong();
        return dues.compute(
                source,
                (_, due) ->
                        due != null && due - now > 0
                                ? due
                                : Long.valueOf(
                                        now + (long) (RANDOM.nextExponential() * source.nanos)));
    }

    private void pause(long since) {
        long took = clock.getAsLong() - since;
        waitUntil.accept(since + Math.max(took, PAUSE_NANOS) + RANDOM.nextLong(PAUSE_NANOS));
    }
}
