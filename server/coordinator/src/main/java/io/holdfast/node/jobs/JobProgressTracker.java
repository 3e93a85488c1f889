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

    /** What the lines of one job may take in memory, in bytes. */
    static final int MAX_JOB_BYTES = 4 << 20;

    /** The same of all lines in memory: more than those of one client's running jobs, which would else be read repeatedly. */
    static final long MAX_BYTES = 24L << 20;

    /** Logs that take more leave the memory first. */
    private static final int LONG_BYTES = 256 << 10;

    /** The same of all files but the short ones. */
    private static final long MAX_DISK_BYTES = 1L << 30;

    /** A file of no more bytes takes a block of the disk anyway. */
    private static final int SHORT_BYTES = 4096;

    private static final JobView.LogLine REMOVED =
            new JobView.LogLine(
                    "WARNING",
                    "",
                    "Lines were removed here: the logs of all jobs took too much of this node's disk");

    /** Of a line, beside its characters. */
    private static final int LINE_BYTES = 150;

    private static final Logger LOG = LoggerFactory.getLogger(JobProgressTracker.class);

    private final Path folder;
    private final long mostOnDisk;
    private final InstantSource clock;

    /** Those that were asked for last are the last ones. */
    private final LinkedHashMap<UUID, TrackedJob> jobs = new LinkedHashMap<>(64, 0.75f, true);

    /** What all lines in memory take. */
    private long bytes;

    /** Bytes that are written before the files are added up again. */
    private long untilLook;

    private int running;

    public JobProgressTracker(Path folder, InstantSource clock) {
        this(folder, MAX_DISK_BYTES, clock);
    }

    JobProgressTracker(Path folder, long mostOnDisk, InstantSource clock) {
        this.clock = clock;
        this.mostOnDisk = mostOnDisk;
        try {
            this.folder = Files.createDirectories(folder);
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot make the folder of job logs " + folder, e);
        }
    }

    /** What was heard of one job. */
    static final class TrackedJob {
        private Progress progress = Progress.getDefaultInstance();
        private @Nullable Outcome outcome;
        private String input = "";
        private String output = "";
        private final long sinceNanos = System.nanoTime();
        private long untilNanos;
        private final List<JobView.LogLine> lines;
        private final ProgressSamples samples = new ProgressSamples();
        private int told;
        private int dropped;
        private long bytes;

        private TrackedJob(List<JobView.LogLine> known) {
            lines = new ArrayList<>(known);
            bytes = lines.stream().mapToLong(JobProgressTracker::bytes).sum();
        }

        /** Whether the line follows what has been told since the agent was attached to. */
        private boolean tellsAgain(JobView.LogLine line) {
            for (int i = told; i < lines.size(); i++) {
                if (lines.get(i).equals(line)) {
                    told = i + 1;
                    return true;
                }
            }
            return false;
        }
    }

    /** A copy of what was heard. */
    public record View(
            Progress progress,
            @Nullable Outcome outcome,
            String input,
            String output,
            double seconds,
            List<JobView.LogLine> lines) {}

    /** The agent of a job is being attached to, with these physical identifiers. */
    synchronized void attach(UUID job, String input, String output) {
        TrackedJob heard = heard(job);
        heard.input = input;
        heard.output = output;
        heard.told = 0;
    }

    /** Whether this process has heard how the job ended, and so all of its log. */
    public synchronized boolean heardEnd(UUID job) {
        TrackedJob heard = jobs.get(job);
        return heard != null && heard.outcome != null;
    }

    public synchronized void progress(UUID job, Progress progress) {
        TrackedJob heard = heard(job);
        heard.progress = progress;
        heard.samples.add(
                new JobSearchApi.Sample(
                        clock.millis(), progress.getBytesRead(), progress.getBytesNew()));
    }

    /** Its counts over time; none of a job that this process did not follow. */
    public synchronized List<JobSearchApi.Sample> samples(UUID job) {
        TrackedJob heard = jobs.get(job);
        return heard == null ? List.of() : heard.samples.all();
    }

    public synchronized void outcome(UUID job, Outcome outcome) {
        TrackedJob heard = heard(job);
        // Its numbers and its message alone: the rest is as large as an agent likes, and is not
        // shown.
        heard.outcome =
                outcome.toBuilder()
                        .clearPieceHeader()
                        .clearRoot()
                        .clearMounted()
                        .clearUnmounted()
                        .clearHalfRestored()
                        .build();
        heard.untilNanos = System.nanoTime();
    }

    public void line(UUID job, LogLine line) {
        add(job, new JobView.LogLine(line.getLevel().name(), line.getPath(), line.getMessage()));
    }

    /** The job cannot end without somebody who does not answer: its phase says so, and, once, its log. */
    synchronized void waits(UUID job, String whom, Exception why) {
        TrackedJob heard = heard(job);
        String phase = JobView.Progress.WAITS + whom;
        if (!heard.progress.getPhase().equals(phase)) {
            heard.progress = heard.progress.toBuilder().setPhase(phase).build();
            LOG.warn("Job {} {}: {}", job, phase, why.getMessage());
            add(
                    job,
                    new JobView.LogLine(
                            "WARNING", "", "The job " + phase + ": " + why.getMessage()));
        }
    }

    /** Shows in a job's phase why it has not begun. */
    synchronized void waitsFor(UUID job, String what) {
        TrackedJob heard = heard(job);
        heard.progress = heard.progress.toBuilder().setPhase(JobView.Progress.WAITS + what).build();
    }

    synchronized void waitsNoMore(UUID job) {
        TrackedJob heard = heard(job);
        heard.progress = heard.progress.toBuilder().clearPhase().build();
    }

    /** Keeps so many jobs in memory beside the {@value #MAX_JOBS}. */
    synchronized void makeRoomFor(int runningJobs) {
        running = runningJobs;
    }

    void error(UUID job, String message) {
        add(job, new JobView.LogLine("ERROR", "", message));
    }

    private static long bytes(JobView.LogLine line) {
        return LINE_BYTES + 2L * (line.path().length() + line.message().length());
    }

    private synchronized void add(UUID job, JobView.LogLine line) {
        TrackedJob heard = heard(job);
        if (heard.tellsAgain(line)) {
            return;
        }
        if (heard.lines.size() >= MAX_LINES || heard.bytes + bytes(line) > MAX_JOB_BYTES) {
            heard.dropped++;
            heard.told = heard.lines.size(); // what comes next is new, too
            return;
        }
        heard.lines.add(line);
        heard.bytes += bytes(line);
        bytes += bytes(line);
        heard.told = heard.lines.size();
        forgetOldest();
        try {
            byte[] text = text(line);
            Files.write(
                    folder.resolve(job + ".log"),
                    text,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
            untilLook -= text.length;
            if (untilLook <= 0) {
                untilLook = mostOnDisk / 16;
                makeRoom();
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Line of job {} may not be on disk: {}", job, e.toString());
        }
    }

    private static byte[] text(JobView.LogLine line) {
        Json json =
                Json.object()
                        .put("level", line.level())
                        .put("path", line.path())
                        .put("message", line.message())
                        .build();
        return (json.print() + "\n").getBytes(StandardCharsets.UTF_8);
    }

    /** Empties the longest logs while all take too much, so a compromised agent pushes out its own. */
    private void makeRoom() throws IOException {
        record Log(File file, long bytes, long millis) {}
        List<Log> logs;
        try (Stream<Path> files = Files.list(folder)) {
            logs =
                    files.map(Path::toFile)
                            .map(file -> new Log(file, file.length(), file.lastModified()))
                            .filter(log -> log.bytes() > SHORT_BYTES)
                            .sorted(
                                    Comparator.comparingInt((Log log) ->
                                                    Long.numberOfLeadingZeros(log.bytes()))
                                            .thenComparingLong(Log::millis))
                            .toList();
        }
        long surplus = logs.stream().mapToLong(Log::bytes).sum() - mostOnDisk;
        for (int i = 0; surplus > 0; surplus -= logs.get(i++).bytes()) {
            Files.write(logs.get(i).file().toPath(), text(REMOVED));
        }
    }

    private TrackedJob heard(UUID job) {
        TrackedJob known = jobs.get(job);
        if (known != null) {
            return known;
        }
        TrackedJob heard = new TrackedJob(fromDisk(job));
        jobs.put(job, heard);
        bytes += heard.bytes;
        forgetOldest();
        return heard;
    }

    /** Their lines are on disk. The long ones go first, so a compromised agent pushes out its own. */
    private void forgetOldest() {
        Iterator<TrackedJob> oldest = jobs.values().iterator();
        for (int left = jobs.size(); bytes > MAX_BYTES && left > 1; left--) {
            TrackedJob heard = oldest.next();
            if (heard.bytes > LONG_BYTES) {
                bytes -= heard.bytes;
                oldest.remove();
            }
        }
        while (jobs.size() > MAX_JOBS + running || jobs.size() > 1 && bytes > MAX_BYTES) {
            bytes -= jobs.pollFirstEntry().getValue().bytes;
        }
    }

    /** What all lines in memory take. */
    synchronized long bytes() {
        return bytes;
    }

    /** What was heard of a job; of one that this process did not follow, its lines from disk. Running jobs do not wait for those. */
    public View view(UUID job) {
        return inMemory(job).orElseGet(() -> unheard(fromDisk(job)));
    }

    /** The same for who shows no lines: no file is read. */
    public View brief(UUID job) {
        return inMemory(job).orElseGet(() -> unheard(List.of()));
    }

    private static View unheard(List<JobView.LogLine> lines) {
        return new View(Progress.getDefaultInstance(), null, "", "", 0, lines);
    }

    private synchronized Optional<View> inMemory(UUID job) {
        return Optional.ofNullable(jobs.get(job)).map(JobProgressTracker::copy);
    }

    private static View copy(TrackedJob heard) {
        long until = heard.untilNanos == 0 ? System.nanoTime() : heard.untilNanos;
        List<JobView.LogLine> lines = new ArrayList<>(heard.lines);
        if (heard.dropped > 0) {
            lines.add(
                    new JobView.LogLine("WARNING", "", heard.dropped + " more lines were dropped"));
        }
        return new View(
                heard.progress,
                heard.outcome,
                heard.input,
                heard.output,
                (until - heard.sinceNanos) / 1e9,
                lines);
    }

    /**
     * One log of what two nodes heard of a job: the longer one, then what only the other has. Whoever
     * followed the job to its end has all that the agent told.
     */
    public static List<JobView.LogLine> join(
            List<JobView.LogLine> one, List<JobView.LogLine> other) {
        boolean longer = one.size() >= other.size();
        List<JobView.LogLine> joined = new ArrayList<>(longer ? one : other);
        List<JobView.LogLine> left = new ArrayList<>(longer ? other : one);
        joined.forEach(left::remove);
        joined.addAll(left);
        return joined;
    }

    private List<JobView.LogLine> fromDisk(UUID job) {
        Path file = folder.resolve(job + ".log");
        if (!Files.exists(file)) {
            return List.of();
        }
        try (var reader = Files.newBufferedReader(file)) {
            return reader.lines().limit(MAX_LINES).map(JobProgressTracker::parsed).toList();
        } catch (IOException | UncheckedIOException e) {
            return List.of(
                    new JobView.LogLine(
                            "WARNING", file.toString(), "unreadable: " + ErrorText.of(e)));
        }
    }

    private static JobView.LogLine parsed(String line) {
        try {
            var view = Json.parse(line).view();
            return new JobView.LogLine(
                    view.string("level"), view.string("path"), view.string("message"));
        } catch (IllegalArgumentException e) {
            return new JobView.LogLine("WARNING", "", "unreadable line: " + line);
        }
    }
}
