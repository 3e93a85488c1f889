package io.holdfast.agent.service;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running or finished job, whose watchers each receive its log, then progress, then the outcome. At most {@value #LINES} log
 * lines are kept; the rest is counted, and is in the agent's own log. Thread-safe.
 */
final class AgentJob {
    private static final Logger log = LoggerFactory.getLogger(AgentJob.class);
    static final int LINES = 2000;

    /** Limits a job's output to the agent's log, since a small crafted piece can cause enough warnings to fill the disk. */
    static final long MOST_LOGGED_CHARS = 16 << 20;

    /** Limits the size of the retained log. Reached only if a piece causes unusually long lines. */
    private static final long MOST_KEPT_CHARS = 1 << 20;

    /** Progress is sent at least this often even if unchanged, so that a watcher can treat silence as a failure. */
    private static final long SIGN_OF_LIFE = TimeUnit.SECONDS.toNanos(30);

    private final UUID id;
    private final JobMonitor monitor = new JobMonitor(this::line);
    private final List<LogLine> lines = new ArrayList<>();
    private long dropped;
    private long logged;
    private long kept;
    private @Nullable Outcome outcome;
    private volatile boolean stopping;
    private boolean checkpointing;
    private volatile boolean isLog;

    AgentJob(UUID id) {
        this.id = id;
    }

    /** Recreates a finished job from its stored outcome. */
    AgentJob(UUID id, JobStateStore.Finished finished) {
        this.id = id;
        this.lines.addAll(finished.log());
        this.outcome = finished.outcome();
    }

    /** Marks this as a log shipping job, which completes normally when asked to stop. */
    void shipsLog() {
        isLog = true;
    }

    boolean isLog() {
        return isLog;
    }

    private void askToStop() {
        if (isLog) {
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

    private synchronized void line(LogLine.Level level, String path, String message) {
        if (level != LogLine.Level.INFO && logged < MOST_LOGGED_CHARS) {
            logged += path.length() + message.length();
            log.info("job {} {}: {}: {}", id, level, path, message);
        }
        kept += path.length() + message.length();
        if (lines.size() == LINES || kept > MOST_KEPT_CHARS) {
            dropped++;
            return;
        }
        lines.add(LogLine.newBuilder().setLevel(level).setPath(path).setMessage(message).build());
        notifyAll();
    }

    /** Returns the log to store with the outcome. No line may be added afterwards. */
    synchronized List<LogLine> closeLog() {
        if (dropped > 0) {
            lines.add(
                    LogLine.newBuilder()
                            .setLevel(LogLine.Level.WARNING)
                            .setMessage(
                                    dropped
                                            + " further lines are in the agent's own log"
                                            + (logged < MOST_LOGGED_CHARS
                                                    ? ""
                                                    : ", up to its limit per job"))
                            .build());
            dropped = 0;
        }
        return List.copyOf(lines);
    }

    synchronized void end(Outcome with) {
        outcome = with;
        notifyAll();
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
        checkpointing =
                reason == CancelRequest.Reason.CHECKPOINT
                        && (checkpointing || !monitor.isCancelled());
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
        boolean event(JobEvent event) throws InterruptedException;
    }

    /** Sends all events to the watcher on the calling thread, until the job ends or the watcher disconnects. */
    void watch(Watcher watcher, long periodMillis) throws InterruptedException {
        int told = 0;
        Progress last = Progress.getDefaultInstance();
        long lastNanos = System.nanoTime();
        long toldNanos = lastNanos;
        while (true) {
            List<LogLine> news;
            Outcome end;
            synchronized (this) {
                if (told == lines.size() && outcome == null) {
                    wait(periodMillis);
                }
                news = List.copyOf(lines.subList(told, lines.size()));
                told = lines.size();
                end = outcome;
            }
            for (LogLine line : news) {
                if (!watcher.event(JobEvent.newBuilder().setLog(line).build())) {
                    return;
                }
            }
            if (end != null) {
                watcher.event(JobEvent.newBuilder().setOutcome(end).build());
                return;
            }
            long nanos = System.nanoTime();
            if (nanos - lastNanos < TimeUnit.MILLISECONDS.toNanos(periodMillis)) {
                continue;
            }
            lastNanos = nanos;
            Progress now = monitor.progress();
            if (!now.equals(last) || nanos - toldNanos > SIGN_OF_LIFE) {
                if (!watcher.event(JobEvent.newBuilder().setProgress(now).build())) {
                    return;
                }
                last = now;
                toldNanos = nanos;
            }
        }
    }
}
