package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The view model of the list of recovery plans. */
public record PlansPage(
        List<PlanApi.PlanReadiness> plans,
        List<PlanRun> runs,
        WayHome way,
        @Nullable ApiException error) {
    private static final int MAX_PROBLEMS = 10;

    /** What a plan lacks, or else that it is ready; then its last test. */
    public List<ChecklistItem> checks(PlanApi.PlanReadiness plan) {
        List<ChecklistItem> items = new ArrayList<>();
        if (!way.sites().isDrActive()
                && way.away().stream().anyMatch(away -> away.plan().equals(plan.name()))) {
            items.add(new ChecklistItem(
                    "warn",
                    "It is still at DR: move it home",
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
}
