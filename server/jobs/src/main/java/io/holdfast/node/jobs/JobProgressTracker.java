package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.Progress;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobView;
import io.holdfast.standard.Json;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the progress, addresses and log lines of the jobs that this node has followed. Progress is in memory; lines also go to
 * {@code FOLDER/JOB.log}, one JSON object a line, and are read back by the next process. An agent replays its whole log on each
 * attach, so lines are deduplicated. Bounded: {@value #MAX_JOBS} jobs in memory, {@value #MAX_LINES} lines and
 * {@value #MAX_JOB_BYTES} bytes a job, and {@value #MAX_DISK_BYTES} bytes of long logs on disk. Thread-safe.
 */
public final class JobProgressTracker {
    static final int MAX_JOBS = 500;
    static final int MAX_LINES = 5_000;

    /** The memory limit for one job's log lines. */
    static final int MAX_JOB_BYTES = 4 << 20;

    /**
     * The memory limit for all log lines. Exceeds what one client's running jobs can use, or their logs would be reloaded
     * repeatedly.
     */
    static final long MAX_MEMORY_BYTES = 24L << 20;

    /** Logs above this size are evicted from memory first. */
    private static final int LARGE_LOG_BYTES = 256 << 10;

    /** The limit for all log files together, not counting small ones. */
    private static final long MAX_DISK_BYTES = 1L << 30;

    /** Files up to this size are never emptied, because they occupy one disk block anyway. */
    private static final int SMALL_FILE_BYTES = 4096;

    private static final JobView.LogLine LINES_REMOVED_NOTICE = new JobView.LogLine(
            "WARNING", "", "Lines were removed here: the logs of all jobs took too much of this node's disk");

    private static final int LINE_OVERHEAD_BYTES = 150;
    private static final Logger LOG = LoggerFactory.getLogger(JobProgressTracker.class);

    private final Path folder;
    private final long maxDiskBytes;
    private final InstantSource clock;

    /** In access order, least recently used first. */
    private final LinkedHashMap<UUID, TrackedJob> jobs = new LinkedHashMap<>(64, 0.75f, true);

    private long memoryBytes;

    /** How many more bytes may be written before disk usage is checked again. */
    private long bytesUntilDiskCheck;

    private int runningJobCount;

    public JobProgressTracker(Path folder, InstantSource clock) {
        this(folder, MAX_DISK_BYTES, clock);
    }

    JobProgressTracker(Path folder, long maxDiskBytes, InstantSource clock) {
        this.clock = clock;
        this.maxDiskBytes = maxDiskBytes;
        try {
            this.folder = Files.createDirectories(folder);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot make the folder of job logs " + folder, e);
        }
    }

    /** The progress, outcome and log received for one job. */
    static final class TrackedJob {
        private Progress progress = Progress.getDefaultInstance();
        private @Nullable Outcome outcome;
        private String input = "";
        private String output = "";
        private final long startNanos = System.nanoTime();
        private long endNanos;
        private final List<JobView.LogLine> lines;
        private final ProgressSamples samples = new ProgressSamples();
        private int replayPosition;
        private int droppedLines;
        private long memoryBytes;

        private TrackedJob(List<JobView.LogLine> known) {
            lines = new ArrayList<>(known);
            memoryBytes =
                    lines.stream().mapToLong(JobProgressTracker::estimateBytes).sum();
        }

        /** Whether the agent is replaying a stored line. If so, advances the replay position past it. */
        private boolean skipIfReplayed(JobView.LogLine line) {
            for (int i = replayPosition; i < lines.size(); i++) {
                if (lines.get(i).equals(line)) {
                    replayPosition = i + 1;
                    return true;
                }
            }
            return false;
        }
    }

    /** A snapshot of a job's progress, outcome and log. */
    public record View(
            Progress progress,
            @Nullable Outcome outcome,
            String input,
            String output,
            double seconds,
            List<JobView.LogLine> lines) {}

    /** Records a job's physical identifiers on attaching to its agent, which then replays its log. */
    synchronized void attach(UUID job, String input, String output) {
        TrackedJob tracked = getOrLoad(job);
        tracked.input = input;
        tracked.output = output;
        tracked.replayPosition = 0;
    }

    /** Whether this process has received the job's outcome, and therefore its whole log. */
    public synchronized boolean hasOutcome(UUID job) {
        TrackedJob tracked = jobs.get(job);
        return tracked != null && tracked.outcome != null;
    }

    public synchronized void recordProgress(UUID job, Progress progress) {
        TrackedJob tracked = getOrLoad(job);
        tracked.progress = progress;
        tracked.samples.add(new JobSearchApi.Sample(clock.millis(), progress.getBytesRead(), progress.getBytesNew()));
    }

    /** Returns a job's byte counts over time; empty if this process did not follow the job. */
    public synchronized List<JobSearchApi.Sample> samples(UUID job) {
        TrackedJob tracked = jobs.get(job);
        return tracked == null ? List.of() : tracked.samples.all();
    }

    public synchronized void recordOutcome(UUID job, Outcome outcome) {
        TrackedJob tracked = getOrLoad(job);
        // Keep only the counts and the message: the rest is not shown, and the agent controls its
        // size.
        tracked.outcome = outcome.toBuilder()
                .clearPieceHeader()
                .clearRoot()
                .clearMounted()
                .clearUnmounted()
                .clearHalfRestored()
                .build();
        tracked.endNanos = System.nanoTime();
    }

    public void appendLog(UUID job, LogLine line) {
        addLogLine(job, new JobView.LogLine(line.getLevel().name(), line.getPath(), line.getMessage()));
    }

    /** Shows in a job's phase, and once in its log, that it is waiting for an unreachable service. */
    synchronized void markBlocked(UUID job, String service, Exception cause) {
        TrackedJob tracked = getOrLoad(job);
        String phase = JobView.Progress.WAITS + service;
        if (!tracked.progress.getPhase().equals(phase)) {
            tracked.progress = tracked.progress.toBuilder().setPhase(phase).build();
            LOG.warn("Job {} {}: {}", job, phase, cause.getMessage());
            addLogLine(job, new JobView.LogLine("WARNING", "", "The job " + phase + ": " + cause.getMessage()));
        }
    }

    /** Shows in a job's phase why it has not begun. */
    synchronized void markWaiting(UUID job, String reason) {
        TrackedJob tracked = getOrLoad(job);
        tracked.progress = tracked.progress.toBuilder()
                .setPhase(JobView.Progress.WAITS + reason)
                .build();
    }

    synchronized void clearWaiting(UUID job) {
        TrackedJob tracked = getOrLoad(job);
        tracked.progress = tracked.progress.toBuilder().clearPhase().build();
    }

    /** Raises the limit of {@value #MAX_JOBS} jobs in memory by the number of running jobs. */
    synchronized void setRunningJobCount(int runningJobs) {
        runningJobCount = runningJobs;
    }

    void appendError(UUID job, String message) {
        addLogLine(job, new JobView.LogLine("ERROR", "", message));
    }

    private static long estimateBytes(JobView.LogLine line) {
        return LINE_OVERHEAD_BYTES + 2L * (line.path().length() + line.message().length());
    }

    private synchronized void addLogLine(UUID job, JobView.LogLine line) {
        TrackedJob tracked = getOrLoad(job);
        if (tracked.skipIfReplayed(line)) {
            return;
        }
        if (tracked.lines.size() >= MAX_LINES || tracked.memoryBytes + estimateBytes(line) > MAX_JOB_BYTES) {
            tracked.droppedLines++;
            tracked.replayPosition = tracked.lines.size(); // later lines are not replays either
            return;
        }
        tracked.lines.add(line);
        tracked.memoryBytes += estimateBytes(line);
        memoryBytes += estimateBytes(line);
        tracked.replayPosition = tracked.lines.size();
        enforceMemoryLimits();
        try {
            byte[] text = serialize(line);
            Files.write(folder.resolve(job + ".log"), text, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            bytesUntilDiskCheck -= text.length;
            if (bytesUntilDiskCheck <= 0) {
                bytesUntilDiskCheck = maxDiskBytes / 16;
                enforceDiskLimit();
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Line of job {} may not be on disk: {}", job, e.toString());
        }
    }

    private static byte[] serialize(JobView.LogLine line) {
        Json json = Json.object()
                .put("level", line.level())
                .put("path", line.path())
                .put("message", line.message())
                .build();
        return (json.print() + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /** Empties the largest logs until all fit, so that a compromised agent evicts only its own. */
    private void enforceDiskLimit() throws IOException {
        record Log(File file, long bytes, long millis) {}
        List<Log> logs;
        try (Stream<Path> files = Files.list(folder)) {
            logs = files.map(Path::toFile)
                    .map(file -> new Log(file, file.length(), file.lastModified()))
                    .filter(log -> log.bytes() > SMALL_FILE_BYTES)
                    .sorted(Comparator.comparingInt((Log log) -> Long.numberOfLeadingZeros(log.bytes()))
                            .thenComparingLong(Log::millis))
                    .toList();
        }
        long surplus = logs.stream().mapToLong(Log::bytes).sum() - maxDiskBytes;
        for (int i = 0; surplus > 0; surplus -= logs.get(i++).bytes()) {
            Files.write(logs.get(i).file().toPath(), serialize(LINES_REMOVED_NOTICE));
        }
    }

    private TrackedJob getOrLoad(UUID job) {
        TrackedJob known = jobs.get(job);
        if (known != null) {
            return known;
        }
        TrackedJob tracked = new TrackedJob(readLog(job));
        jobs.put(job, tracked);
        memoryBytes += tracked.memoryBytes;
        enforceMemoryLimits();
        return tracked;
    }

    /** Evicts jobs from memory; their lines stay on disk. Large logs go first, so that a compromised agent evicts only its own. */
    private void enforceMemoryLimits() {
        Iterator<TrackedJob> oldest = jobs.values().iterator();
        for (int left = jobs.size(); memoryBytes > MAX_MEMORY_BYTES && left > 1; left--) {
            TrackedJob tracked = oldest.next();
            if (tracked.memoryBytes > LARGE_LOG_BYTES) {
                memoryBytes -= tracked.memoryBytes;
                oldest.remove();
            }
        }
        while (jobs.size() > MAX_JOBS + runningJobCount || jobs.size() > 1 && memoryBytes > MAX_MEMORY_BYTES) {
            memoryBytes -= jobs.pollFirstEntry().getValue().memoryBytes;
        }
    }

    synchronized long memoryBytes() {
        return memoryBytes;
    }

    /** Returns a job's snapshot. If the job is not in memory, reads its log from disk without holding the lock. */
    public View view(UUID job) {
        return inMemory(job).orElseGet(() -> untrackedView(readLog(job)));
    }

    /** Like {@link #view}, but never reads the log file. */
    public View viewFromMemory(UUID job) {
        return inMemory(job).orElseGet(() -> untrackedView(List.of()));
    }

    private static View untrackedView(List<JobView.LogLine> lines) {
        return new View(Progress.getDefaultInstance(), null, "", "", 0, lines);
    }

    private synchronized Optional<View> inMemory(UUID job) {
        return Optional.ofNullable(jobs.get(job)).map(JobProgressTracker::copy);
    }

    private static View copy(TrackedJob tracked) {
        long until = tracked.endNanos == 0 ? System.nanoTime() : tracked.endNanos;
        List<JobView.LogLine> lines = new ArrayList<>(tracked.lines);
        if (tracked.droppedLines > 0) {
            lines.add(new JobView.LogLine("WARNING", "", tracked.droppedLines + " more lines were dropped"));
        }
        return new View(
                tracked.progress,
                tracked.outcome,
                tracked.input,
                tracked.output,
                (until - tracked.startNanos) / 1e9,
                lines);
    }

    /**
     * Merges two nodes' logs of a job: the longer one, then the lines that only the other has. The node that followed the job
     * to its end has all of the agent's lines.
     */
    public static List<JobView.LogLine> mergeLogs(List<JobView.LogLine> one, List<JobView.LogLine> other) {
        boolean longer = one.size() >= other.size();
        List<JobView.LogLine> joined = new ArrayList<>(longer ? one : other);
        List<JobView.LogLine> left = new ArrayList<>(longer ? other : one);
        joined.forEach(left::remove);
        joined.addAll(left);
        return joined;
    }

    private List<JobView.LogLine> readLog(UUID job) {
        Path file = folder.resolve(job + ".log");
        if (!Files.exists(file)) {
            return List.of();
        }
        try (var reader = Files.newBufferedReader(file)) {
            return reader.lines()
                    .limit(MAX_LINES)
                    .map(JobProgressTracker::parseLine)
                    .toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of(new JobView.LogLine("WARNING", file.toString(), "unreadable: " + ErrorText.of(e)));
        }
    }

    private static JobView.LogLine parseLine(String line) {
        try {
            var view = Json.parse(line).view();
            return new JobView.LogLine(view.string("level"), view.string("path"), view.string("message"));
        } catch (IllegalArgumentException e) {
            return new JobView.LogLine("WARNING", "", "unreadable line: " + line);
        }
    }
}
