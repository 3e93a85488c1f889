package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PageLinks;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The pages of recovery plans: their readiness, and the timeline of each run. */
@PageController
class PlanPageController {
    private final SecureRandom random = new SecureRandom();

    @Get("/plans")
    HttpResponse<?> list(ConsoleRequest request) {
        return list(request, null);
    }

    private HttpResponse<?> list(ConsoleRequest request, @Nullable ApiException error) {
        return request.render(
                "plans/plans",
                new PlansPage(request.api().plans(), request.api().planRuns(), WayHome.of(request), error));
    }

    @Post("/plans/start")
    HttpResponse<?> start(ConsoleRequest request) {
        Optional<PlanRunKind> kind = PlanRunKind.ofWord(request.field("kind"));
        boolean changesClients = kind.isPresent();
        if (changesClients
                && !DrFormSupport.isConfirmed(request, request.sites().view().name())) {
            return formAgain(request, "word");
        }
        if (changesClients && !DrFormSupport.isCurrentEpoch(request)) {
            return formAgain(request, "epoch");
        }
        if (kind.equals(Optional.of(PlanRunKind.RUN)) && request.field("plan").isEmpty()) {
            return recoverAll(request);
        }
        try {
            return request.redirect(
                    "/plans/runs/" + start(request, request.field("plan"), kind).id());
        } catch (ApiException e) {
            return list(request, e);
        }
    }

    /** A plan that is refused does not hold up the others. */
    private HttpResponse<?> recoverAll(ConsoleRequest request) {
        WayHome way = WayHome.of(request);
        List<String> refusals = new ArrayList<>();
        for (String plan : way.kind() == PlanRunKind.RUN ? way.next() : List.<String>of()) {
            try {
                var _ = start(request, plan, Optional.of(PlanRunKind.RUN));
            } catch (ApiException e) {
                refusals.add("Plan %s: %s".formatted(plan, e.getMessage()));
            }
        }
        return refusals.isEmpty()
                ? request.redirect("/dr")
                : list(
                        request,
                        ApiException.refused(String.join(". ", refusals), "The list below has the runs that began."));
    }

    /** @param kind empty for a test */
    private PlanRun start(ConsoleRequest request, String plan, Optional<PlanRunKind> kind) {
        return request.api()
                .startPlan(new PlanApi.PlanStart(
                        Uuid7.of(request.now().toEpochMilli(), random),
                        plan,
                        kind.isEmpty(),
                        kind.flatMap(PlanRunKind::destination).map(Site::word).orElse(null),
                        false,
                        null,
                        false,
                        !request.field("trusted").isEmpty(),
                        DrFormSupport.AUDIT_REASON,
                        false,
                        false));
    }

    private static HttpResponse<?> formAgain(ConsoleRequest request, String wrong) {
        return request.redirect(PageLinks.to(
                "/plans",
                "wrong",
                wrong,
                "plan",
                request.field("plan"),
                "kind",
                request.field("kind"),
                "trusted",
                request.field("trusted")));
    }

    @Get("/plans/runs/{id}")
    HttpResponse<?> show(ConsoleRequest request, UUID id) {
        return show(request, id, null);
    }

    private static HttpResponse<?> show(ConsoleRequest request, UUID id, @Nullable ApiException error) {
        PlanRun run = request.api().planRun(id);
        List<PlanApi.GuestScreen> screens = List.of();
        try {
            screens = run.request().test() && run.state().hasEnded()
                    ? request.api().planScreens(id)
                    : screens;
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                throw e;
            }
        }
        return request.render("plans/run", new PlanRunPage(run, screens, error));
    }

    @Post("/plans/runs/{id}")
    HttpResponse<?> control(ConsoleRequest request, UUID id) {
        PlanApi.PlanAction action = Stream.of(PlanApi.PlanAction.values())
                .filter(one -> one.name().equals(request.field("action")))
                .findFirst()
                .orElseThrow(() -> new FormatException("action", request.field("action"), "RETRY, SKIP or CANCEL"));
        if (action == PlanApi.PlanAction.SKIP
                && request.field("accept").isEmpty()
                && !PlanRunPage.lossesOfSkip(request.api().planRun(id)).isEmpty()) {
            return show(
                    request,
                    id,
                    ApiException.refused(
                            "A skip needs your confirmation.", "Retry, or tick that you accept what it means."));
        }
        try {
            var _ = request.api().controlPlan(new PlanApi.PlanControl(id, action, DrFormSupport.AUDIT_REASON));
            return request.redirect("/plans/runs/" + id);
        } catch (ApiException e) {
            return show(request, id, e);
        }
    }

    @Get("/plans/runs/{id}/screens/{index}")
    HttpResponse<?> screen(ConsoleRequest request, UUID id, int index) {
        List<PlanApi.GuestScreen> screens = request.api().planScreens(id);
        if (index < 0 || index >= screens.size()) {
            throw ApiException.notFound("This test has no such screen.", "See the test's page.");
        }
        return HttpResponse.ok(Base64.getDecoder().decode(screens.get(index).png()))
                .contentType(MediaType.IMAGE_PNG_TYPE);
    }
}
