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
    private static final long LOOK_NANOS = 20_000_000;

    private static final long END_MILLIS = 10_000;

    private final List<Line> lines = new ArrayList<>();
    private final Duration oneWay;
    private final Thread thread;
    private volatile boolean ends;

    /** A held packet, with its release time by {@link System#nanoTime}. */
    private record Waiting(int packet, long until) {}

    /** The queue and the held packets of one machine. */
    private record Line(NetfilterQueue queue, Deque<Waiting> waiting) {}

    /**
     * Starts delaying the packets in the queue of this number, in several namespaces.
     *
     * @param pids one process in each namespace
     */
    PacketDelayer(List<Long> pids, int queue, Duration oneWay) throws IOException {
        this.oneWay = oneWay;
        try {
            for (long pid : pids) {
                lines.add(new Line(NetfilterQueue.open(pid, queue), new ArrayDeque<>()));
            }
        } catch (IOException | RuntimeException e) {
            lines.forEach(line -> line.queue().close());
            throw e;
        }
        // A platform thread: a virtual thread shares its carrier, which would add to the delay.
        this.thread = Thread.ofPlatform().daemon().name("slow link").start(this::run);
    }

    private void run() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment polled = arena.allocate((long) lines.size() * Long.BYTES, Long.BYTES);
            ByteBuffer entries = polled.asByteBuffer();
            lines.forEach(line -> line.queue().pollfd(entries));
            while (!ends) {
                NetlinkSyscalls.poll(polled, Math.clamp(untilNext(), 0, LOOK_NANOS));
                step(false);
            }
            step(true);
        } catch (IOException e) {
            // The link is now cut by accident: held and future packets are dropped.
            System.err.println("The slow link fails: " + e);
        } finally {
            lines.forEach(line -> line.queue().close());
        }
    }

    private long untilNext() {
        long now = System.nanoTime();
        return lines.stream()
                .map(line -> line.waiting().peek())
                .mapToLong(first -> first == null ? LOOK_NANOS : first.until() - now)
                .min()
                .orElse(LOOK_NANOS);
    }

    /** Reads new arrivals, and releases the packets that are due, or all of them. */
    private void step(boolean everything) throws IOException {
        for (Line line : lines) {
            long now = System.nanoTime();
            line.queue()
                    .arrived(packet -> {
                        // Read the clock again: a packet that arrived after `now` would otherwise
                        // leave early.
                        long until = System.nanoTime() + oneWay.toNanos();
                        line.waiting().add(new Waiting(packet, until));
                    });
            @Nullable Waiting last = null;
            while (!line.waiting().isEmpty()
                    && (everything || line.waiting().element().until() - now <= 0)) {
                last = line.waiting().remove();
            }
            if (last != null) {
                line.queue().pass(last.packet());
            }
        }
    }

    /** Releases all held packets. Remove the filter rules that use the queue first. */
    @Override
    public void close() {
        ends = true;
        try {
            thread.join(END_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
