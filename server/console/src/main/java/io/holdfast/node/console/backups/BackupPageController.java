package io.holdfast.node.console.backups;

import io.holdfast.node.api.Requests;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** Serves the list and detail pages for jobs and clients. */
@PageController
class BackupPageController {
    @Get("/jobs")
    HttpResponse<?> listJobs(ConsoleRequest request) {
        return request.render("backups/jobs", JobsPage.of(request));
    }

    @Get("/jobs/{id}")
    HttpResponse<?> showJob(ConsoleRequest request, UUID id) {
        return request.render("backups/job", JobPage.of(request, id));
    }

    @Get("/jobs/{id}/log")
    HttpResponse<?> downloadLog(ConsoleRequest request, UUID id) {
        return HttpResponse.ok(JobPage.formatLog(request.api().job(id)).getBytes(StandardCharsets.UTF_8))
                .contentType("text/plain; charset=utf-8")
                .header("Content-Disposition", "attachment; filename=job-" + id + ".log");
    }

    @Post("/jobs/{id}/cancel")
    HttpResponse<?> cancelJob(ConsoleRequest request, UUID id) {
        return request.redirectWithToast(
                "/jobs/" + id,
                switch (request.api().cancelJob(id).state()) {
                    case OPEN -> "Cancellation requested";
                    case CANCELLED -> "Cancelled";
                    case COMPLETE, COMPLETE_WITH_WARNINGS, FAILED, CHECKPOINTED -> "It had ended already";
                });
    }

    @Get("/clients")
    HttpResponse<?> listClients(ConsoleRequest request) {
        return request.render("backups/clients", ClientsPage.of(request));
    }

    @Post("/clients")
    HttpResponse<?> actOnClients(ConsoleRequest request) {
        return BulkActionPage.submit(request);
    }

    @Get("/clients/{name}")
    HttpResponse<?> showClient(ConsoleRequest request, String name) {
        return request.render("backups/client", ClientPage.of(request, name));
    }

    @Post("/clients/{name}/backup")
    HttpResponse<?> backUp(ConsoleRequest request, String name) {
        String level = request.field("level").isEmpty() ? "incremental" : request.field("level");
        return request.redirect("/jobs/"
                + request.api()
                        .startBackup(new Requests.Backup(name, null, level, null))
                        .id());
    }
}
