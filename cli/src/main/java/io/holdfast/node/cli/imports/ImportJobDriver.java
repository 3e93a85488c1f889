package io.holdfast.node.cli.imports;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.ErrorText;
import io.holdfast.common.LogSanitizer;
import io.holdfast.importers.ForeignBackup;
import io.holdfast.importers.ImportUpload;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.ImportApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.standard.Micros;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.MemberCredentials;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Runs one import job: uploads in a thread of its own, and reports to the leader until the job has ended. Used once. */
final class ImportJobDriver {
    private static final int REPORT_INTERVAL_SECONDS = 2;
    private static final int MAX_LINES_PER_REPORT = 50;
    private static final int MAX_LINE_CHARS = 300;

    private final ClusterClient cluster;
    private final CommandOutput output;
    private final ForeignBackup backup;
    private final BlockingQueue<JobEvent> pendingLogLines = new ArrayBlockingQueue<>(MAX_LINES_PER_REPORT);
    private final JobMonitor monitor = new JobMonitor(this::log);

    ImportJobDriver(ClusterClient cluster, CommandOutput output, ForeignBackup backup) {
        this.cluster = cluster;
        this.output = output;
        this.backup = backup;
    }

    /** Runs the import, and returns the finished job. */
    JobView run(ClientKeys keys, long keepUntilMicros, @Nullable Long expiryMicros) throws InterruptedException {
        KeyPair key = EcKeys.generate(new SecureRandom());
        var request = new ImportApi.ImportRequest(
                keys.client().toString(),
                backup.origin(),
                Micros.of(backup.time()),
                backup.sources(),
                keepUntilMicros,
                expiryMicros,
                EcKeys.toBase64(key.getPublic()));
        ImportApi.ImportJob begun = cluster.write(api -> api.startImport(request));
        FutureTask<Outcome> upload = new FutureTask<>(() -> ImportUpload.run(
                backup,
                JobOrder.parseFrom(Base64.getDecoder().decode(begun.order())),
                TlsMaterial.of(
                        new MemberCredentials(
                                cluster.identity().root(), Pem.certificates(begun.certificates()), key.getPrivate()),
                        InstantSource.system()),
                keys,
                monitor));
        Thread.ofPlatform().name("import").daemon().start(upload);
        try (CommandOutput.Progress progress = output.progress()) {
            while (true) {
                // Resend the outcome until the job ends, in case the leader has changed.
                Optional<Outcome> outcome = pollOutcome(upload);
                JobView job = report(begun.job(), outcome);
                if (job.state() != JobView.State.OPEN) {
                    return job;
                }
                progress.show("%s: %s, %s read"
                        .formatted(
                                backup.name(),
                                Counts.of(monitor.files(), "file"),
                                CliFormat.bytes(monitor.bytesRead())));
                Thread.sleep(100);
            }
        } finally {
            monitor.cancel();
        }
    }

    private static Optional<Outcome> pollOutcome(Future<Outcome> upload) throws InterruptedException {
        try {
            return Optional.of(upload.get(REPORT_INTERVAL_SECONDS, TimeUnit.SECONDS));
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (ExecutionException e) {
            Throwable why = Objects.requireNonNull(e.getCause());
            return Optional.of(Outcome.newBuilder()
                    .setState(Outcome.State.FAILED)
                    .setMessage((why instanceof RemoteException
                                    ? "The upload from this machine to the storage failed: "
                                    : "")
                            + ErrorText.of(why))
                    .build());
        }
    }

    private JobView report(UUID job, Optional<Outcome> outcome) {
        List<JobEvent> events = new ArrayList<>();
        pendingLogLines.drainTo(events);
        events.add(JobEvent.newBuilder().setProgress(monitor.progress()).build());
        outcome.ifPresent(
                ended -> events.add(JobEvent.newBuilder().setOutcome(ended).build()));
        var report = new ImportApi.ImportReport(
                job,
                events.stream()
                        .map(event -> Base64.getEncoder().encodeToString(event.toByteArray()))
                        .toList());
        return cluster.write(api -> api.reportImport(report));
    }

    /** Prints a log line, and queues it for the job's log unless the queue is full. */
    private void log(LogLine.Level level, String path, String message) {
        output.note(backup.name() + ": " + path + ": " + message);
        var _ = pendingLogLines.offer(JobEvent.newBuilder()
                .setLog(LogLine.newBuilder()
                        .setLevel(level)
                        .setPath(LogSanitizer.of(path, MAX_LINE_CHARS))
                        .setMessage(LogSanitizer.of(message, MAX_LINE_CHARS)))
                .build());
    }
}
