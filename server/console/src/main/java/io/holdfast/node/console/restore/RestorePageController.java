package io.holdfast.node.console.restore;

import io.holdfast.common.Retry;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.JobKind;
import io.holdfast.standard.Uuid7;
import io.holdfast.web.http.LargeResponseLimiter;
import io.holdfast.web.model.ChangesPageModel;
import io.holdfast.web.model.RestoreJobPageModel;
import io.holdfast.web.model.RestorePlan;
import io.holdfast.web.model.RestoreSelection;
import io.holdfast.web.page.DownloadResponse;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Serves the steps of the Restore page. */
@PageController
class RestorePageController {
    /** How long to wait for a small job to end, so that the next page shows its outcome even without JavaScript. */
    private static final Duration SHORT_JOB_WAIT = Duration.ofSeconds(2);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final LargeResponseLimiter responseLimiter = new LargeResponseLimiter(Duration.ofSeconds(30));
    private final ReadGrantCache grants = new ReadGrantCache();
    private final SecureRandom random = new SecureRandom();

    @Get("/restore")
    HttpResponse<?> chooseBackup(ConsoleRequest request) throws IOException {
        try (var _ = responseLimiter.acquire(request.userName())) {
            return findOrBrowse(request);
        }
    }

    private HttpResponse<?> findOrBrowse(ConsoleRequest request) throws IOException {
        BackupBrowser browser = new BackupBrowser(request, RestorableClients.of(request), grants);
        if (!request.field("piece").isEmpty()) {
            return request.render("restore/browse", browser.browse(requestedBackup(request)));
        }
        if (request.field("client").isBlank() || !request.field("q").isBlank()) {
            return request.render("restore/find", browser.search());
        }
        try {
            return request.render("restore/browse", browser.browse(browser.newestBackup()));
        } catch (ApiException e) {
            return request.render(
                    "restore/find",
                    new RestoreSearchPage(browser.clients(), "", request.field("client"), false, null, e));
        }
    }

    /** Lets another client's agent open a backup, with the passphrase. */
    @Post("/restore/open")
    HttpResponse<?> openBackup(ConsoleRequest request) throws IOException {
        try (var _ = responseLimiter.acquire(request.userName())) {
            RestoreBrowsePage step =
                    new BackupBrowser(request, RestorableClients.of(request), grants).browse(requestedBackup(request));
            return step.isUnreadable()
                    ? request.render("restore/browse", step)
                    : request.redirect(step.link(step.path()));
        }
    }

    @Get("/restore/changes")
    HttpResponse<?> showChanges(ConsoleRequest request) {
        var _ = RestorableClients.of(request);
        try (var _ = responseLimiter.acquire(request.userName())) {
            return request.render(
                    "restore/changes",
                    ChangesPageModel.fetch(
                            request.api(),
                            request.api().piece(uuidField(request, "point")),
                            request.field("since"),
                            request.field("folder"),
                            Math.clamp(numberField(request, "skip"), 0, 1 << 30)));
        }
    }

    @Post("/restore/download")
    HttpResponse<?> download(ConsoleRequest request) {
        var _ = RestorableClients.of(request);
        RestoreSelection chosen = selection(request);
        return DownloadResponse.of(
                request.api(),
                chosen.piece().piece(),
                RestoreSelection.relativize(chosen.piece().root(), chosen.path()));
    }

    @Get("/restore/last-clean")
    HttpResponse<?> chooseLastClean(ConsoleRequest request) {
        PieceView clean = new BackupBrowser(request, RestorableClients.of(request), grants).lastCleanBackup();
        return request.redirect(new RestoreSelection(clean, clean.root(), List.of()).destinationLink());
    }

    @Get("/restore/where")
    HttpResponse<?> showDestination(ConsoleRequest request) {
        return request.render(
                "restore/where",
                RestoreDestinationPage.initial(
                        RestorableClients.of(request), selection(request), request::field, request.now()));
    }

    @Post("/restore/check")
    HttpResponse<?> startDryRun(ConsoleRequest request) throws IOException, InterruptedException {
        RestoreDestinationPage form = new RestoreDestinationPage(
                RestorableClients.of(request),
                selection(request),
                request.field("place"),
                request.field("target"),
                request.field("client").strip(),
                !request.field("share").isEmpty(),
                null);
        try {
            return request.redirect(startJob(request, form.toPlan(), true, null));
        } catch (ApiException e) {
            return request.render("restore/where", form.withError(e));
        }
    }

    @Get("/restore/jobs/{id}")
    HttpResponse<?> showJob(ConsoleRequest request, UUID id) {
        var _ = RestorableClients.of(request);
        RestoreJobPageModel step =
                jobPageModel(request, id, Uuid7.of(request.now().toEpochMilli(), random), null);
        return request.render(step.isDryRun() ? "restore/review" : "restore/progress", step);
    }

    /** Starts the restore that the dry run with this id has checked. */
    @Post("/restore/jobs/{id}")
    HttpResponse<?> startRestore(ConsoleRequest request, UUID id) throws IOException, InterruptedException {
        var _ = RestorableClients.of(request);
        RestoreJobPageModel tried = jobPageModel(request, id, uuidField(request, "next"), null);
        try {
            boolean confirmed =
                    request.field("confirm").strip().equals(request.nodeInfo().cluster());
            String jobPage = startJob(request, tried.confirmedPlan(confirmed), false, tried.next());
            Long bytes = tried.dryRunCounts().map(JobView.DryRun::bytes).orElse(null);
            return request.redirect(PageLinks.to(jobPage, "bytes", bytes));
        } catch (ApiException e) {
            return request.render("restore/review", jobPageModel(request, id, tried.next(), e));
        }
    }

    /** Starts a job, and returns the URL of its page. */
    private String startJob(ConsoleRequest request, RestorePlan plan, boolean dryRun, @Nullable UUID id)
            throws IOException, InterruptedException {
        JobView job = request.api()
                .startRestore(plan.toRequest(
                        dryRun, id, grants.getOrCreate(request, plan.selection().piece(), plan.client())));
        Retry retry = Retry.upTo(SHORT_JOB_WAIT, POLL_INTERVAL);
        try {
            while (job.state() == JobView.State.OPEN && retry.pause()) {
                job = request.api().job(job.id());
            }
        } catch (ApiException e) {
            // The job has started, so this is not a form error. The job's page shows its state.
        }
        return "/restore/jobs/" + job.id();
    }

    private RestoreJobPageModel jobPageModel(
            ConsoleRequest request, UUID id, UUID nextJobId, @Nullable ApiException error) {
        JobView job = request.api().job(id);
        UUID read = job.piece();
        if (read == null || job.identifiers().isEmpty() || job.jobKind() != JobKind.RESTORE) {
            throw ApiException.notFound(
                    "Job " + id + " is not a restore of one of your clients.", "See it under Jobs.");
        }
        PieceView piece = request.cached("backup " + read, Duration.ofHours(1), api -> api.piece(read));
        boolean needsPassphrase =
                !piece.client().equals(job.client()) && !grants.contains(request, piece, job.clientName());
        return new RestoreJobPageModel(
                job, RestorePlan.of(job, piece), nextJobId, needsPassphrase, numberField(request, "bytes"), error);
    }

    private static RestoreSelection selection(ConsoleRequest request) {
        return new RestoreSelection(requestedBackup(request), request.field("folder"), request.fields("name"));
    }

    private static PieceView requestedBackup(ConsoleRequest request) {
        return request.api().piece(uuidField(request, "piece"));
    }

    private static UUID uuidField(ConsoleRequest request, String field) {
        String text = request.field(field);
        return Uuids.parse(text).orElseThrow(() -> new FormatException(field, text, "an id"));
    }

    /** Returns a numeric field's value; 0 if it is missing or invalid. */
    static long numberField(ConsoleRequest request, String field) {
        return request.field(field).matches("\\d{1,18}") ? Long.parseLong(request.field(field)) : 0;
    }
}
