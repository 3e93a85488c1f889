package io.holdfast.portal;

import io.holdfast.node.api.ApiException;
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
    public record Backup(JobView job, Row row) {}

    @Get("/")
    HttpResponse<?> myData(PortalRequest stay) {
        return stay.page("data", MyDataPage.ask(stay.api(), stay.number("skip", 0)));
    }

    @Post("/handover")
    HttpResponse<?> acknowledge(PortalRequest stay) {
        String answer = stay.field("answer");
        if (!answer.matches("yes|no") || stay.fields("system").isEmpty()) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "Choose an answer and at least one system.",
                    "Go back, and choose.");
        }
        List<UUID> ids = stay.fields("system").stream().map(id -> stay.system(id).id()).toList();
        return stay.saved(
                "/",
                answer.equals("yes")
                        ? "Thank you. Your answer is saved"
                        : "The backup team will see your answer. It is saved",
                stay.api().acknowledge(new OwnerApi.Acknowledgement(ids, answer.equals("no"))));
    }

    @Post("/systems/{id}/backup")
    HttpResponse<?> backUp(PortalRequest stay, UUID id) {
        return stay.go(
                "/jobs/"
                        + stay.api()
                                .startBackup(new Requests.Backup(id.toString(), null, "full", null))
                                .id());
    }

    @Get("/jobs/{id}")
    HttpResponse<?> job(PortalRequest stay, UUID id) {
        JobView job = stay.api().job(id);
        return job.jobKind().writesBackup()
                ? stay.page("backup", new Backup(job, stay.api().jobCourse(id).job()))
                : OwnerRestoreController.show(stay, job);
    }

    @Post("/jobs/{id}/cancel")
    HttpResponse<?> cancel(PortalRequest stay, UUID id) {
        return stay.done(
                "/jobs/" + id,
                switch (stay.api().cancelJob(id).state()) {
                    case OPEN -> "Cancellation requested";
                    case CANCELLED -> "Cancelled";
                    case COMPLETE, COMPLETE_WITH_WARNINGS, FAILED, CHECKPOINTED ->
                            "It had ended already";
                });
    }
}
