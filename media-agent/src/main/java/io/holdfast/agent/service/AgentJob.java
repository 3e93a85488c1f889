package io.holdfast.agent.service;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running or finished job, whose watchers each receive its log, then progress, then the outcome. At most {@value #MAX_LOG_LINES} log
 * lines are kept; the rest is counted, and is in the agent's own log. Thread-safe.
 */
final class AgentJob {
    private static final Logger log = LoggerFactory.getLogger(AgentJob.class);
    static final int MAX_LOG_LINES = 2000;

    /** Limits a job's output to the agent's log, since a small crafted piece can cause enough warnings to fill the disk. */
    static final long MAX_LOGGED_CHARS = 16 << 20;

    /** The maximum size of the job log kept in memory. Reached only if a backup's contents cause unusually long log lines. */
    private static final long MAX_RETAINED_CHARS = 1 << 20;

    /** Progress is sent at least this often even if unchanged, so that a watcher can treat silence as a failure. */
    private static final long HEARTBEAT_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final UUID id;
    private final JobMonitor monitor = new JobMonitor(this::appendLog);
    private final List<LogLine> lines = new ArrayList<>();
    private long droppedLines;
    private long loggedChars;
    private long retainedChars;
    private @Nullable Outcome outcome;
    private volatile boolean stopping;
    private boolean checkpointing;
    private volatile boolean continuous;

    AgentJob(UUID id) {
        this.id = id;
    }

    /** Recreates a finished job from its stored outcome. */
    AgentJob(UUID id, JobStateStore.Finished finished) {
        this.id = id;
        this.lines.addAll(finished.log());
        this.outcome = finished.outcome();
    }

    /** Marks this as a continuous job, which completes normally when asked to stop. */
    void markContinuous() {
        continuous = true;
    }

    boolean isContinuous() {
        return continuous;
    }

    private void askToStop() {
        if (continuous) {
            monitor.finish();
        } else {
            monitor.cancel();
        }
    }

    UUID id() {
        return id;
    }

    JobMonitor monitor() {
        return monitor;
    }

    private synchronized void appendLog(LogLine.Level level, String path, String message) {
        if (level != LogLine.Level.INFO && loggedChars < MAX_LOGGED_CHARS) {
            loggedChars += path.length() + message.length();
            log.info("job {} {}: {}: {}", id, level, path, message);
        }
        retainedChars += path.length() + message.length();
        if (lines.size() == MAX_LOG_LINES || retainedChars > MAX_RETAINED_CHARS) {
            droppedLines++;
            return;
        }
        lines.add(LogLine.newBuilder()
                .setLevel(level)
                .setPath(path)
                .setMessage(message)
                .build());
        notifyAll();
    }

    /** Returns the log to store with the outcome. No line may be added afterwards. */
    synchronized List<LogLine> closeLog() {
        if (droppedLines > 0) {
            lines.add(LogLine.newBuilder()
                    .setLevel(LogLine.Level.WARNING)
                    .setMessage(droppedLines
                            + " further lines are in the agent's own log"
                            + (loggedChars < MAX_LOGGED_CHARS ? "" : ", up to its limit per job"))
                    .build());
            droppedLines = 0;
        }
        return List.copyOf(lines);
    }

    synchronized void end(Outcome result) {
        outcome = result;
        notifyAll();
    }

    synchronized Optional<Outcome> outcome() {
        return Optional.ofNullable(outcome);
    }

    synchronized boolean hasEnded() {
        return outcome != null;
    }

    /** Stops the job for an agent shutdown. It ends as failed rather than cancelled. */
    void stop() {
        stopping = true;
        askToStop();
    }

    /** Asks the job to stop. A plain cancellation overrides a checkpoint request, whichever comes first. */
    synchronized void cancel(CancelRequest.Reason reason) {
        checkpointing = reason == CancelRequest.Reason.CHECKPOINT && (checkpointing || !monitor.isCancelled());
        askToStop();
    }

    /** Whether the job was asked to stop so that a successor can continue it. */
    synchronized boolean isCheckpointing() {
        return checkpointing;
    }

    boolean isStopping() {
        return stopping;
    }

    /** Waits for the job to end. Returns false on timeout. */
    synchronized boolean awaitEnd(long millis) throws InterruptedException {
        long until = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        while (outcome == null) {
            long left = TimeUnit.NANOSECONDS.toMillis(until - System.nanoTime());
            if (left <= 0) {
                return false;
            }
            wait(left);
        }
        return true;
    }

    /** Receives a job's events. */
    interface Watcher {
        /** Delivers an event, blocking for flow control. Returns false if the watcher has disconnected. */
        boolean onEvent(JobEvent event) throws InterruptedException;
    }

    /** Sends all events to the watcher on the calling thread, until the job ends or the watcher disconnects. */
    void watch(Watcher watcher, long periodMillis) throws InterruptedException {
        int sentLines = 0;
        Progress last = Progress.getDefaultInstance();
        long lastNanos = System.nanoTime();
        long sentNanos = lastNanos;
        while (true) {
            List<LogLine> newLines;
            Outcome end;
            synchronized (this) {
                if (sentLines == lines.size() && outcome == null) {
                    wait(periodMillis);
                }
                newLines = List.copyOf(lines.subList(sentLines, lines.size()));
                sentLines = lines.size();
                end = outcome;
            }
            for (LogLine line : newLines) {
                if (!watcher.onEvent(JobEvent.newBuilder().setLog(line).build())) {
                    return;
                }
            }
            if (end != null) {
                watcher.onEvent(JobEvent.newBuilder().setOutcome(end).build());
                return;
            }
            long nanos = System.nanoTime();
            if (nanos - lastNanos < TimeUnit.MILLISECONDS.toNanos(periodMillis)) {
                continue;
            }
            lastNanos = nanos;
            Progress now = monitor.progress();
            if (!now.equals(last) || nanos - sentNanos > HEARTBEAT_INTERVAL_NANOS) {
                if (!watcher.onEvent(JobEvent.newBuilder().setProgress(now).build())) {
                    return;
                }
                last = now;
                sentNanos = nanos;
            }
        }
    }
}
