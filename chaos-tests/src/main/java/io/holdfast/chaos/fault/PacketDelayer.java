package io.holdfast.chaos.fault;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A thread that delays packets to simulate WAN latency, preserving each machine's packet order. It delays on ingress, never on
 * egress, because TCP throttles itself when its packets queue on the sending machine.
 */
final class PacketDelayer implements AutoCloseable {
    /** Bounds how long the thread takes to notice {@link #close} when no packets arrive. */
    private static final long MAX_POLL_NANOS = 20_000_000;

    private static final long STOP_TIMEOUT_MILLIS = 10_000;

    private final List<Line> links = new ArrayList<>();
    private final Duration oneWayDelay;
    private final Thread thread;
    private volatile boolean stopping;

    /** A held packet, with its release time by {@link System#nanoTime}. */
    private record Waiting(int packetId, long releaseNanos) {}

    /** The queue and the held packets of one machine. */
    private record Line(NetfilterQueue queue, Deque<Waiting> waiting) {}

    /**
     * Starts delaying the packets in the queue of this number, in several namespaces.
     *
     * @param pids one process in each namespace
     */
    PacketDelayer(List<Long> pids, int queue, Duration oneWayDelay) throws IOException {
        this.oneWayDelay = oneWayDelay;
        try {
            for (long pid : pids) {
                links.add(new Line(NetfilterQueue.open(pid, queue), new ArrayDeque<>()));
            }
        } catch (IOException | RuntimeException e) {
            links.forEach(line -> line.queue().close());
            throw e;
        }
        // A platform thread: a virtual thread shares its carrier, which would add to the delay.
        this.thread = Thread.ofPlatform().daemon().name("slow link").start(this::run);
    }

    private void run() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment polled = arena.allocate((long) links.size() * Long.BYTES, Long.BYTES);
            ByteBuffer entries = polled.asByteBuffer();
            links.forEach(line -> line.queue().writePollFd(entries));
            while (!stopping) {
                NetlinkSyscalls.poll(polled, Math.clamp(nanosUntilNextRelease(), 0, MAX_POLL_NANOS));
                releaseDuePackets(false);
            }
            releaseDuePackets(true);
        } catch (IOException e) {
            // The link is now cut by accident: held and future packets are dropped.
            System.err.println("The slow link fails: " + e);
        } finally {
            links.forEach(line -> line.queue().close());
        }
    }

    private long nanosUntilNextRelease() {
        long now = System.nanoTime();
        return links.stream()
                .map(line -> line.waiting().peek())
                .mapToLong(first -> first == null ? MAX_POLL_NANOS : first.releaseNanos() - now)
                .min()
                .orElse(MAX_POLL_NANOS);
    }

    /** Reads new arrivals, and releases the packets that are due, or all of them. */
    private void releaseDuePackets(boolean releaseAll) throws IOException {
        for (Line line : links) {
            long now = System.nanoTime();
            line.queue().drainArrivals(packetId -> {
                // Read the clock again: a packet that arrived after `now` would otherwise
                // leave early.
                long releaseNanos = System.nanoTime() + oneWayDelay.toNanos();
                line.waiting().add(new Waiting(packetId, releaseNanos));
            });
            @Nullable Waiting last = null;
            while (!line.waiting().isEmpty()
                    && (releaseAll || line.waiting().element().releaseNanos() - now <= 0)) {
                last = line.waiting().remove();
            }
            if (last != null) {
                line.queue().acceptUpTo(last.packetId());
            }
        }
    }

    /** Releases all held packets. Remove the filter rules that use the queue first. */
    @Override
    public void close() {
        stopping = true;
        try {
            thread.join(STOP_TIMEOUT_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
