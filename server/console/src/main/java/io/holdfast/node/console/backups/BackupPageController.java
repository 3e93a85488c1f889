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
    HttpResponse<?> jobs(ConsoleRequest visit) {
        return visit.page("backups/jobs", JobsPage.of(visit));
    }

    @Get("/jobs/{id}")
    HttpResponse<?> job(ConsoleRequest visit, UUID id) {
        return visit.page("backups/job", JobPage.of(visit, id));
    }

    @Get("/jobs/{id}/log")
    HttpResponse<?> log(ConsoleRequest visit, UUID id) {
        return HttpResponse.ok(JobPage.text(visit.api().job(id)).getBytes(StandardCharsets.UTF_8))
                .contentType("text/plain; charset=utf-8")
                .header("Content-Disposition", "attachment; filename=job-" + id + ".log");
    }

    @Post("/jobs/{id}/cancel")
    HttpResponse<?> cancel(ConsoleRequest visit, UUID id) {
        return visit.done(
                "/jobs/" + id,
                switch (visit.api().cancelJob(id).state()) {
                    case OPEN -> "Cancellation requested";
                    case CANCELLED -> "Cancelled";
                    case COMPLETE, COMPLETE_WITH_WARNINGS, FAILED, CHECKPOINTED ->
                            "It had ended already";
                });
    }

    @Get("/clients")
    HttpResponse<?> clients(ConsoleRequest visit) {
        return visit.page("backups/clients", ClientsPage.of(visit));
    }

    @Get("/clients/{name}")
    HttpResponse<?> client(ConsoleRequest visit, String name) {
        return visit.page("backups/client", ClientPage.of(visit, name));
    }

    @Post("/clients/{name}/backup")
    HttpResponse<?> backUp(ConsoleRequest visit, String name) {
        String level = visit.field("level").isEmpty() ? "incremental" : visit.field("level");
        return visit.go(
                "/jobs/"
                        + visit.api()
                                .startBackup(new Requests.Backup(name, null, level, null))
                                .id());
    }
}
