package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.standard.Site;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The view model of the list of recovery plans. */
public record PlansPage(
        List<PlanApi.PlanReadiness> plans,
        List<PlanRun> runs,
        @Nullable ApiException error) {
    private static final int MAX_PROBLEMS = 10;

    /** What a plan lacks, or else that it is ready; then its last test. */
    public List<ChecklistItem> checks(PlanApi.PlanReadiness plan, boolean isDrActive) {
        List<ChecklistItem> items = new ArrayList<>();
        if (!isDrActive && wasLeftAtDr(plan)) {
            items.add(new ChecklistItem(
                    "warn",
                    "Its last run left it at DR: move it home",
                    "",
                    "",
                    PageLinks.to("/plans", "plan", plan.name(), "kind", PlanRunKind.HOME.word())));
        }
        plan.problems().stream()
                .limit(MAX_PROBLEMS)
                .forEach(problem -> items.add(new ChecklistItem("warn", problem, "", "")));
        if (plan.problems().size() > MAX_PROBLEMS) {
            items.add(new ChecklistItem("warn", "And " + (plan.problems().size() - MAX_PROBLEMS) + " more", "", ""));
        } else if (items.isEmpty()) {
            items.add(new ChecklistItem("good", "Nothing is known that would stop or slow a run", "", ""));
        }
        PlanRun.State tested = plan.lastTestState();
        Moment time = plan.lastTested();
        items.add(
                tested == null || time == null
                        ? new ChecklistItem("warn", "Never tested", "", "")
                        : new ChecklistItem(
                                PlanRunPage.tone(tested),
                                "Last test: " + PlanRunPage.words(tested),
                                PageFormat.date(time),
                                "",
                                "/plans/runs/" + plan.lastTest()));
        return items;
    }

    private boolean wasLeftAtDr(PlanApi.PlanReadiness plan) {
        return runs.stream()
                .filter(run -> run.changesClients() && run.request().plan().equals(plan.name()))
                .filter(run ->
                        run.state() == PlanRun.State.COMPLETE || run.state() == PlanRun.State.COMPLETE_WITH_WARNINGS)
                .limit(1)
                .anyMatch(run -> run.site().equals(Site.DR.word()));
    }
}
