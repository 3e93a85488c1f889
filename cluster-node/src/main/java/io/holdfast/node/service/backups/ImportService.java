package io.holdfast.node.service.backups;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ImportApi;
import io.holdfast.node.api.JobView;
import io.holdfast.node.jobs.ImportPlanner;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.service.enrolment.CertificateManager;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Job;
import io.holdfast.standard.Micros;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Opens imports as backup jobs whose order goes to the caller instead of an agent. Thread-safe. */
public record ImportService(
        Supplier<StateQueries> state,
        JobService jobService,
        JobRunner jobRunner,
        CertificateManager certificates,
        InstantSource clock)
        implements ImportApi {
    private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(15);

    /** One at a time, so that two commands cannot import the same backup. */
    @Override
    public synchronized ImportJob startImport(ImportRequest request) {
        StateQueries queries = state.get();
        StateQueries.Client client = queries.client(request.client());
        JobService.requireNotSuspended(queries, client);
        UUID id = jobService.newId();
        Job job = ImportPlanner.createJob(queries, client, request, id, Micros.now(clock));
        JobPlanner.requireRunnable(queries, client, job);
        jobService.requireProtectionPossible(queries, client);
        String chain = certificates.certifyImport(client.id(), EcKeys.publicKey(request.publicKey()));
        cancelEarlierImport(client.id(), request.origin());
        jobService.open(new StateCommand.JobOpened(job, "backup", client.id(), JobRecord.IMPORT_LEVEL));
        try {
            StateQueries now = state.get();
            return new ImportJob(
                    id,
                    Base64.getEncoder()
                            .encodeToString(jobRunner
                                    .orderOf(now, JobService.requireJob(now, id))
                                    .toByteArray()),
                    chain);
        } catch (RemoteException | ApiException e) {
            jobRunner.importTracker().cancel(id, ErrorText.of(e));
            throw e instanceof ApiException refusal
                    ? refusal
                    : PieceService.toApiException("The import did not begin", (RemoteException) e);
        }
    }

    /** Cancels the job that an interrupted import left open. Refuses the new import if that job turns out to be complete. */
    private void cancelEarlierImport(UUID client, String origin) {
        long end = System.nanoTime() + CANCEL_TIMEOUT.toNanos();
        while (true) {
            JobRecord earlier = state.get().state().jobsOf(client).stream()
                    .filter(job -> ImportPlanner.origin(job).equals(Optional.of(origin)))
                    .filter(job -> job.state() == JobState.OPEN
                            || (job.state().isComplete()
                                    && !job.isExpired()
                                    && !state.get().state().lostPieces().contains(job.id())))
                    .findFirst()
                    .orElse(null);
            if (earlier == null) {
                return;
            }
            if (earlier.state().isComplete() || System.nanoTime() > end) {
                throw ApiException.refused(
                        "Job " + earlier.id() + " has just imported this backup, or is about to",
                        "Run the import again for the rest");
            }
            jobRunner.importTracker().cancel(earlier.id(), "Replaced by a later import of the same backup");
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(100));
        }
    }

    @Override
    public JobView reportImport(ImportReport report) {
        StateQueries queries = state.get();
        JobRecord job = JobService.requireJob(queries, report.job());
        if (!job.isImport()) {
            throw ApiException.usage("Job " + job.id() + " is no import", "Name the job that the import opened");
        }
        for (String text : job.state() == JobState.OPEN ? report.events() : List.<String>of()) {
            JobEvent event = parseEvent(text);
            if (event.getOutcome().getImportedCount() > 0) {
                var _ = ImportPlanner.withSources(
                        queries.client(job.client().toString()).view(),
                        event.getOutcome().getImportedList());
            }
            jobRunner.importTracker().report(job.id(), event);
        }
        return jobService.job(job.id());
    }

    private static JobEvent parseEvent(String base64) {
        try {
            JobEvent event = JobEvent.parseFrom(Base64.getDecoder().decode(base64));
            if (event.getOutcome().getState() == Outcome.State.CHECKPOINTED) {
                throw new IllegalArgumentException("an import has no checkpoints");
            }
            return event;
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw ApiException.usage(
                    "An event is malformed: " + e.getMessage(), "Let the command report: holdfast import --help");
        }
    }
}
