package io.holdfast.node.console.dr;

import io.holdfast.node.api.IdentifierView;
import io.holdfast.node.api.LossLedgerView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.MoveView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.OutlookView;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StepView;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.page.PageFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The checklists before and during a change of the active site. */
public final class FailoverChecklists {
    private static final int MAX_LISTED_NAMES = 6;

    private FailoverChecklists() {}

    /** Returns the expected effects of a failover to the passive site now. */
    static List<ChecklistItem> readinessChecks(
            SiteStatusSummary sites,
            OutlookView outlook,
            List<StatusView.Store> stores,
            List<StatusView.CatalogState> catalogs,
            List<StatusView.Need> problems) {
        String to = SiteStatusSummary.name(sites.passive());
        List<ChecklistItem> checks = new ArrayList<>();
        checks.add(problems.stream()
                .filter(n -> n.kind().equals("damage")
                        && n.subject().endsWith(" " + sites.passive().site()))
                .findFirst()
                .map(n -> new ChecklistItem("bad", "The store at " + to + " is damaged", "", n.what(), "/storage"))
                .orElseGet(() -> restoreCheck(sites.passive(), outlook.unmapped(), stores, catalogs)));
        List<String> silent = sites.passive().nodes().stream()
                .filter(n -> n.role() == null)
                .map(StandingView.Node::id)
                .toList();
        if (!silent.isEmpty()) {
            checks.add(new ChecklistItem(
                    2 * silent.size() > sites.passive().nodes().size() ? "bad" : "warn",
                    "Nodes at " + to + " do not answer",
                    silent.size() + " of " + sites.passive().nodes().size(),
                    summarizeNames(silent),
                    "/cluster"));
        }
        if (outlook.goOn() > 0 && checks.stream().noneMatch(c -> c.tone().equals("bad"))) {
            checks.add(new ChecklistItem(
                    "good", "Backups continue at " + to, PageFormat.count(outlook.goOn(), "client"), "", "/clients"));
        }
        if (!outlook.criticalWaiting().isEmpty()) {
            checks.add(new ChecklistItem(
                    "warn",
                    "Critical, but without an address at DR",
                    PageFormat.count(outlook.criticalWaiting().size(), "client"),
                    summarizeNames(outlook.criticalWaiting()),
                    "/clients?show=critical"));
        }
        if (outlook.othersWaiting() > 0) {
            checks.add(new ChecklistItem(
                    "wait",
                    "No stand-in: suspended unless DR reaches them",
                    PageFormat.count(outlook.othersWaiting(), "client"),
                    "",
                    "/clients"));
        }
        checks.add(dataLossCheck(sites, outlook));
        return checks;
    }

    private static ChecklistItem restoreCheck(
            StandingView.Side side,
            List<IdentifierView> unmapped,
            List<StatusView.Store> stores,
            List<StatusView.CatalogState> catalogs) {
        String to = SiteStatusSummary.name(side);
        if (!unmapped.isEmpty()) {
            return new ChecklistItem(
                    "bad",
                    "The Replication table lacks some addresses at " + to,
                    PageFormat.count(unmapped.size()) + " missing",
                    summarizeNames(
                            unmapped.stream().map(IdentifierView::logical).toList()),
                    "/replication");
        }
        List<String> dead = Stream.concat(
                        stores.stream()
                                .filter(s -> s.site().equals(side.site()) && !s.reachable())
                                .map(s -> "storage " + s.endpoint()),
                        catalogs.stream()
                                .filter(c -> c.site().equals(side.site()) && !c.reachable())
                                .map(c -> "catalog " + c.endpoint()))
                .toList();
        return dead.isEmpty()
                ? new ChecklistItem("good", "What has reached " + to + " can be restored there", "", "", "/storage")
                : new ChecklistItem(
                        "bad",
                        "Restores and backups at " + to + " would fail",
                        "",
                        "No answer from " + summarizeNames(dead),
                        "/storage");
    }

    /** Describes the possible data loss. Never promises that there is none while the active site is unreachable. */
    private static ChecklistItem dataLossCheck(SiteStatusSummary sites, OutlookView outlook) {
        List<LossLedgerView.Entry> atRisk = outlook.atRisk();
        String count = atRisk.isEmpty() ? "" : PageFormat.count(atRisk.size(), "job");
        String clientNames = summarizeNames(
                atRisk.stream().map(LossLedgerView.Entry::clientName).toList());
        Moment since = sites.active().silentSince();
        if (since != null) {
            Moment lastJob = outlook.lastJobEvent();
            String after = sites.active().heard() && sites.inSync()
                    ? "after " + PageFormat.timestamp(since)
                    : lastJob == null
                            ? "since both sites were last in sync"
                            : "after " + PageFormat.timestamp(lastJob) + ", the last job known here";
            return new ChecklistItem(
                    "warn",
                    "May be lost: what " + SiteStatusSummary.name(sites.active()) + " did " + after,
                    count,
                    (atRisk.isEmpty() ? "No backup is known to be missing." : "Incomplete here: " + clientNames + ".")
                            + " What is lost comes back with that site, if its disks survive.");
        }
        if (sites.areBothReachable() && sites.inSync()) {
            return atRisk.isEmpty()
                    ? new ChecklistItem("good", "Nothing would be lost", "", "")
                    : new ChecklistItem("warn", "Running, or not at both sites", count, clientNames, "/jobs");
        }
        return new ChecklistItem(
                "warn",
                "What has not reached %s would be lost".formatted(SiteStatusSummary.name(sites.passive())),
                count,
                clientNames,
                "/jobs");
    }

    /** Returns the steps of a failover or switchover: from its result or, while it runs, from the node's progress. */
    static <T> List<ChecklistItem> steps(
            Optional<BackgroundTask.Run<T>> move, Function<T, List<StepView>> stepsOfResult, NodeApi api) {
        if (move.isEmpty()) {
            return List.of();
        }
        T answer = move.get().result();
        if (answer != null) {
            return stepsOfResult.apply(answer).stream()
                    .map(FailoverChecklists::completedStep)
                    .toList();
        }
        if (!move.get().running()) {
            return List.of();
        }
        MoveView soFar = AnswerOrError.of(() -> api.move(move.get().id())).value();
        List<ChecklistItem> items = new ArrayList<>();
        if (soFar != null) {
            soFar.steps().forEach(step -> items.add(completedStep(step)));
        }
        items.add(
                soFar == null || soFar.doing().isEmpty()
                        ? new ChecklistItem("now", "The node is working", "", "")
                        : new ChecklistItem("now", "The node " + soFar.doing(), formatMillis(soFar.doingMillis()), ""));
        return List.copyOf(items);
    }

    private static ChecklistItem completedStep(StepView step) {
        return new ChecklistItem("good", step.title(), formatMillis(step.millis()), "");
    }

    /** Formats a duration as {@code 7 ms} or {@code 1.8 s}, and null as a dash. */
    public static String formatMillis(@Nullable Long millis) {
        return millis == null ? "–" : millis < 1000 ? millis + " ms" : PageFormat.duration(millis / 1000.0);
    }

    /** Joins the first few distinct names, followed by the number of the rest. */
    public static String summarizeNames(List<String> names) {
        List<String> all = names.stream().distinct().toList();
        return String.join(", ", all.stream().limit(MAX_LISTED_NAMES).toList())
                + (all.size() > MAX_LISTED_NAMES
                        ? " and " + PageFormat.count(all.size() - MAX_LISTED_NAMES) + " more"
                        : "");
    }
}
