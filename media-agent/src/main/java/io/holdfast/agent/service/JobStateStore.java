package io.holdfast.agent.service;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.common.Checksums;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.EndReason;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An agent's durable job state: {@code JOB.running} while one runs, {@code JOB.outcome} until the server has acknowledged its end. A job
 * whose agent died is reported as failed. Thread-safe, one process at a time.
 *
 * <pre>
 * outcome file = magic "HFJOB001"  u32 crc32c(rest)  rest = delimited JobEvent*, the last an outcome
 * </pre>
 */
public final class JobStateStore {
    private static final Logger log = LoggerFactory.getLogger(JobStateStore.class);
    private static final long MAGIC = 0x48464a4f_42303031L; // HFJOB001
    private static final String RUNNING_SUFFIX = ".running";
    private static final String OUTCOME_SUFFIX = ".outcome";
    private static final String CLEANUP_SUFFIX = ".owed";

    private final Path folder;
    private final Map<UUID, byte[]> pendingCleanups = new LinkedHashMap<>();

    private JobStateStore(Path folder) {
        this.folder = folder;
    }

    /** A finished job's log and outcome. */
    public record Finished(List<LogLine> log, Outcome outcome) {
        public Finished {
            log = List.copyOf(log);
        }
    }

    /** Opens the store, creating its folder if necessary. Jobs interrupted by a crash are recorded as FAILED. */
    public static JobStateStore open(Path folder) throws IOException {
        Files.createDirectories(folder);
        JobStateStore store = new JobStateStore(folder);
        for (UUID job : store.list(RUNNING_SUFFIX)) {
            if (!Files.exists(store.file(job, OUTCOME_SUFFIX))) {
                byte[] cleanup = Files.readAllBytes(store.file(job, RUNNING_SUFFIX));
                if (cleanup.length > 0) {
                    DurableFile.write(store.file(job, CLEANUP_SUFFIX), cleanup);
                }
                store.finish(
                        job,
                        List.of(),
                        Outcome.newBuilder()
                                .setState(Outcome.State.FAILED)
                                .setReason(EndReason.AGENT_STOPPED.word())
                                .setMessage(
                                        "The agent restarted while job %s was running. Run the job again. If it was a restore, add --overwrite; for files, --overwrite changed"
                                                .formatted(job))
                                .build());
            } else {
                Files.deleteIfExists(store.file(job, RUNNING_SUFFIX));
            }
        }
        for (UUID job : store.list(CLEANUP_SUFFIX)) {
            store.pendingCleanups.put(job, Files.readAllBytes(store.file(job, CLEANUP_SUFFIX)));
        }
        return store;
    }

    /**
     * Durably records that a job is running.
     *
     * @param cleanup returned by {@link #pendingCleanups} if the agent crashes during the job; empty for none
     */
    public void begin(UUID job, byte[] cleanup) throws IOException {
        DurableFile.write(file(job, RUNNING_SUFFIX), cleanup);
    }

    /** Returns the cleanups of jobs interrupted by a crash. Each is returned after every restart until {@link #markCleanedUp}. */
    public Map<UUID, byte[]> pendingCleanups() {
        return Collections.unmodifiableMap(pendingCleanups);
    }

    public void markCleanedUp(UUID job) throws IOException {
        Files.deleteIfExists(file(job, CLEANUP_SUFFIX));
    }

    /** Durably records a job's log and outcome. */
    public void finish(UUID job, List<LogLine> lines, Outcome outcome) throws IOException {
        ByteArrayOutputStream events = new ByteArrayOutputStream();
        for (LogLine line : lines) {
            JobEvent.newBuilder().setLog(line).build().writeDelimitedTo(events);
        }
        JobEvent.newBuilder().setOutcome(outcome).build().writeDelimitedTo(events);
        byte[] rest = events.toByteArray();
        DurableFile.write(
                file(job, OUTCOME_SUFFIX),
                ByteBuffer.allocate(12 + rest.length)
                        .putLong(MAGIC)
                        .putInt(Checksums.crc32c(rest, 0, rest.length))
                        .put(rest)
                        .array());
        Files.deleteIfExists(file(job, RUNNING_SUFFIX));
    }

    /** Returns a job's outcome, or empty if the job is unknown. A damaged file is reported as FAILED. */
    public Optional<Finished> outcome(UUID job) throws IOException {
        byte[] bytes;
        try {
            bytes = Files.readAllBytes(file(job, OUTCOME_SUFFIX));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
        try {
            return Optional.of(parse(bytes));
        } catch (IOException | RuntimeException e) {
            log.warn("outcome of job {} is damaged: {}", job, e.getMessage());
            return Optional.of(new Finished(
                    List.of(),
                    Outcome.newBuilder()
                            .setState(Outcome.State.FAILED)
                            .setMessage(
                                    "The agent's record of job %s is damaged; look for its backup in the storage, or run the job again"
                                            .formatted(job))
                            .build()));
        }
    }

    static Finished parse(byte[] bytes) throws IOException {
        if (bytes.length < 12 || ByteBuffer.wrap(bytes).getLong() != MAGIC) {
            throw new InvalidProtocolBufferException("not a job's outcome of this version");
        }
        byte[] rest = Arrays.copyOfRange(bytes, 12, bytes.length);
        if (ByteBuffer.wrap(bytes).getInt(8) != Checksums.crc32c(rest, 0, rest.length)) {
            throw new InvalidProtocolBufferException("checksum");
        }
        ByteArrayInputStream in = new ByteArrayInputStream(rest);
        List<LogLine> lines = new ArrayList<>();
        while (true) {
            JobEvent event = JobEvent.parseDelimitedFrom(in);
            if (event == null) {
                throw new InvalidProtocolBufferException("no outcome");
            }
            if (event.hasOutcome()) {
                return new Finished(lines, event.getOutcome());
            }
            lines.add(event.getLog());
        }
    }

    /** Forgets a finished job; harmless when it is unknown. */
    public void forget(UUID job) throws IOException {
        Files.deleteIfExists(file(job, OUTCOME_SUFFIX));
        Files.deleteIfExists(file(job, RUNNING_SUFFIX));
    }

    private Path file(UUID job, String suffix) {
        return folder.resolve(job + suffix);
    }

    private List<UUID> list(String suffix) throws IOException {
        List<UUID> jobs = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*" + suffix)) {
            for (Path file : files) {
                String name = String.valueOf(file.getFileName());
                try {
                    jobs.add(UUID.fromString(name.substring(0, name.length() - suffix.length())));
                } catch (IllegalArgumentException e) {
                    log.warn("{} is not the name of a job, ignored", file);
                }
            }
        }
        return jobs;
    }
}
