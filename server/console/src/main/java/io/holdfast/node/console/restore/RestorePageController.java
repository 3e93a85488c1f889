package io.holdfast.node.console.restore;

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
    /** A small job ends within this time, so that the next page shows its outcome even without JavaScript. */
    private static final Duration MOMENT = Duration.ofSeconds(2);

    private static final Duration POLL = Duration.ofMillis(100);

    private final LargeResponseLimiter turns = new LargeResponseLimiter(Duration.ofSeconds(30));
    private final ReadGrantCache grants = new ReadGrantCache();
    private final SecureRandom random = new SecureRandom();

    @Get("/restore")
    HttpResponse<?> choose(ConsoleRequest visit) throws IOException {
        try (var _ = turns.take(visit.name())) {
            return findOrBrowse(visit);
        }
    }

    private HttpResponse<?> findOrBrowse(ConsoleRequest visit) throws IOException {
        BackupBrowser browser = new BackupBrowser(visit, RestorableClients.of(visit), grants);
        if (!visit.field("piece").isEmpty()) {
            return visit.page("restore/browse", browser.browse(piece(visit)));
        }
        if (visit.field("client").isBlank() || !visit.field("q").isBlank()) {
            return visit.page("restore/find", browser.find());
        }
        try {
            return visit.page("restore/browse", browser.browse(browser.newest()));
        } catch (ApiException e) {
            return visit.page(
                    "restore/find",
                    new RestoreSearchPage(browser.clients(), "", visit.field("client"), null, e));
        }
    }

    /** Lets another client's agent open a backup, with the passphrase. */
    @Post("/restore/open")
    HttpResponse<?> open(ConsoleRequest visit) throws IOException {
        try (var _ = turns.take(visit.name())) {
            RestoreBrowsePage step =
                    new BackupBrowser(visit, RestorableClients.of(visit), grants)
                            .browse(piece(visit));
            return step.isClosed()
                    ? visit.page("restore/browse", step)
                    : visit.go(step.link(step.path()));
        }
    }

    @Get("/restore/changes")
    HttpResponse<?> changes(ConsoleRequest visit) {
        var _ = RestorableClients.of(visit);
        try (var _ = turns.take(visit.name())) {
            return visit.page(
                    "restore/changes",
                    ChangesPageModel.ask(
                            visit.api(),
                            visit.api().piece(id(visit, "point")),
                            visit.field("since"),
                            visit.field("folder"),
                            Math.clamp(number(visit, "skip"), 0, 1 << 30)));
        }
    }

    @Post("/restore/download")
    HttpResponse<?> download(ConsoleRequest visit) {
        var _ = RestorableClients.of(visit);
        RestoreSelection chosen = selection(visit);
        return DownloadResponse.of(
                visit.api(),
                chosen.piece().piece(),
                RestoreSelection.below(chosen.piece().root(), chosen.path()));
    }

    @Get("/restore/last-clean")
    HttpResponse<?> lastClean(ConsoleRequest visit) {
        PieceView clean = new BackupBrowser(visit, RestorableClients.of(visit), grants).lastClean();
        return visit.go(new RestoreSelection(clean, clean.root(), List.of()).whereLink());
    }

    @Get("/restore/where")
    HttpResponse<?> where(ConsoleRequest visit) {
        return visit.page(
                "restore/where",
                RestoreDestinationPage.first(
                        RestorableClients.of(visit),
                        selection(visit),
                        visit.field("via"),
                        visit.now()));
    }

    @Post("/restore/check")
    HttpResponse<?> check(ConsoleRequest visit) throws IOException, InterruptedException {
        RestoreDestinationPage form =
                new RestoreDestinationPage(
                        RestorableClients.of(visit),
                        selection(visit),
                        visit.field("place"),
                        visit.field("target"),
                        visit.field("client").strip(),
                        null);
        try {
            return visit.go(begin(visit, form.plan(), true, null));
        } catch (ApiException e) {
            return visit.page("restore/where", form.with(e));
        }
    }

    @Get("/restore/jobs/{id}")
    HttpResponse<?> job(ConsoleRequest visit, UUID id) {
        var _ = RestorableClients.of(visit);
        RestoreJobPageModel step =
                step(visit, id, Uuid7.of(visit.now().toEpochMilli(), random), null);
        return visit.page(step.isDryRun() ? "restore/review" : "restore/progress", step);
    }

    /** Starts the restore that the dry run with this id has checked. */
    @Post("/restore/jobs/{id}")
    HttpResponse<?> start(ConsoleRequest visit, UUID id) throws IOException, InterruptedException {
        var _ = RestorableClients.of(visit);
        RestoreJobPageModel tried = step(visit, id, id(visit, "next"), null);
        try {
            return visit.go(
                    PageLinks.to(
                            begin(
                                    visit,
                                    tried.agreed(
                                            visit.field("confirm")
                                                    .strip()
                                                    .equals(visit.place().cluster())),
                                    false,
                                    tried.next()),
                            "bytes",
                            tried.counted().map(RestoreJobPageModel.Counted::bytes).orElse(null)));
        } catch (ApiException e) {
            return visit.page("restore/review", step(visit, id, tried.next(), e));
        }
    }

    /** Starts a job, and returns the URL of its page. */
    private String begin(ConsoleRequest visit, RestorePlan plan, boolean dryRun, @Nullable UUID id)
            throws IOException, InterruptedException {
        JobView job =
                visit.api()
                        .startRestore(
                                plan.request(
                                        dryRun,
                                        id,
                                        grants.get(
                                                visit, plan.selection().piece(), plan.client())));
        long end = System.nanoTime() + MOMENT.toNanos();
        try {
            while (job.state() == JobView.State.OPEN && System.nanoTime() < end) {
                Thread.sleep(POLL);
                job = visit.api().job(job.id());
            }
        } catch (ApiException e) {
            // The job has started, so this is not a form error. The job's page shows its state.
        }
        return "/restore/jobs/" + job.id();
    }

    private RestoreJobPageModel step(
            ConsoleRequest visit, UUID id, UUID next, @Nullable ApiException error) {
        JobView job = visit.api().job(id);
        UUID read = job.piece();
        if (read == null || job.identifiers().isEmpty() || job.jobKind() != JobKind.RESTORE) {
            throw new ApiException(
                    ApiException.Kind.NOT_FOUND,
                    "Job " + id + " is not a restore of one of your clients.",
                    "See it under Jobs.");
        }
        PieceView piece =
                visit.recent("backup " + read, Duration.ofHours(1), api -> api.piece(read)).value();
        boolean needsPassphrase =
                !piece.client().equals(job.client()) && !grants.has(visit, piece, job.clientName());
        return new RestoreJobPageModel(
                job,
                RestorePlan.of(job, piece),
                next,
                needsPassphrase,
                number(visit, "bytes"),
                error);
    }

    private static RestoreSelection selection(ConsoleRequest visit) {
        return new RestoreSelection(piece(visit), visit.field("folder"), visit.fields("name"));
    }

    private static PieceView piece(ConsoleRequest visit) {
        return visit.api().piece(id(visit, "piece"));
    }

    private static UUID id(ConsoleRequest visit, String field) {
        try {
            return UUID.fromString(visit.field(field));
        } catch (IllegalArgumentException e) {
            throw new FormatException(field, visit.field(field), 0, "an id");
        }
    }

    /** Returns a numeric field's value; 0 if it is missing or invalid. */
    static long number(ConsoleRequest visit, String field) {
        return visit.field(field).matches("\\d{1,18}") ? Long.parseLong(visit.field(field)) : 0;
    }
}
