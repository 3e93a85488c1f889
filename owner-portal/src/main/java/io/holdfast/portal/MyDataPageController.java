package io.holdfast.portal;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.JobSearchApi.Row;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.Requests;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.util.List;
import java.util.UUID;

/** Serves the page My data, and the backups of each system. */
@PageController
public class MyDataPageController {
    /** A backup, running or ended. */
    public record Backup(OwnerApi.Owned system, JobView job, Row row) {}

    @Get("/")
    HttpResponse<?> showMyData(PortalRequest request) {
        return request.render("data", MyDataPage.fetch(request.api(), request.numberField("skip", 0)));
    }

    @Post("/handover")
    HttpResponse<?> answerHandover(PortalRequest request) {
        String answer = request.field("answer");
        if (!answer.matches("yes|no") || request.fields("system").isEmpty()) {
            throw ApiException.usage("Choose an answer and at least one system.", "Go back, and choose.");
        }
        List<UUID> ids = request.fields("system").stream()
                .map(id -> request.system(id).id())
                .toList();
        return request.redirectAfterSave(
                "/",
                answer.equals("yes")
                        ? "Thank you. Your answer is saved"
                        : "The backup team will see your answer. It is saved",
                request.api().acknowledge(new OwnerApi.Acknowledgement(ids, answer.equals("no"))));
    }

    @Post("/systems/{id}/backup")
    HttpResponse<?> backUp(PortalRequest request, UUID id) {
        return request.redirect("/jobs/"
                + request.api()
                        .startBackup(new Requests.Backup(id.toString(), null, "full", null))
                        .id());
    }

    @Get("/jobs/{id}")
    HttpResponse<?> showJob(PortalRequest request, UUID id) {
        // The row first: if it says that the job has ended, the job that is read next has the cause.
        JobSearchApi.Row row = request.api().jobCourse(id).job();
        JobView job = request.api().job(id);
        return job.jobKind().writesBackup()
                ? request.render("backup", new Backup(request.system(String.valueOf(job.client())), job, row))
                : OwnerRestoreController.show(request, job, row);
    }

    @Post("/jobs/{id}/cancel")
    HttpResponse<?> cancelJob(PortalRequest request, UUID id) {
        return request.redirectWithToast(
                "/jobs/" + id,
                switch (request.api().cancelJob(id).state()) {
                    case OPEN -> "Cancellation requested";
                    case CANCELLED -> "Cancelled";
                    case COMPLETE, COMPLETE_WITH_WARNINGS, FAILED, CHECKPOINTED -> "It had ended already";
                });
    }
}
