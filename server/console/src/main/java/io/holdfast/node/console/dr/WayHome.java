package io.holdfast.node.console.dr;

import io.holdfast.node.api.PlanPlace;
import io.holdfast.node.api.PlanPlace.Place;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.StandingView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.model.SiteStatusSummary;
import io.holdfast.web.model.SiteStatusSummary.Phase;
import io.holdfast.web.page.PageFormat;
import io.holdfast.web.page.PageLinks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The way from a lost site, through DR, until every plan is home: what is done, and which plans are next. It is derived from where
 * the plans are, so it is the same on every node, and follows what is done with commands. Pure, but for {@link #of}.
 *
 * @param places in the order in which they should run
 * @param needs the problems of the status
 */
public record WayHome(SiteStatusSummary sites, AnswerOrError<List<PlanPlace>> places, List<Need> needs) {
    public static WayHome of(ConsoleRequest request) {
        return new WayHome(
                request.sites(),
                request.sites().hasOneSite() ? AnswerOrError.empty() : AnswerOrError.of(request.api()::planPlaces),
                request.status().needs());
    }

    /** None if they are unknown. */
    public List<PlanPlace> plans() {
        return places.toOptional().orElse(List.of());
    }

    /** The plans that are not, or not wholly, at local. */
    public List<PlanPlace> away() {
        return plans().stream()
                .filter(plan -> plan.place() != Place.LOCAL || (plan.hasOpenRun() && sites.isDrActive()))
                .toList();
    }

    /** Whether there is a way left to go. */
    public boolean isOpen() {
        return sites.hasLeader() && (sites.isDrActive() || !away().isEmpty());
    }

    private boolean isOtherSiteGone() {
        return sites.phase() == Phase.PASSIVE_SILENT;
    }

    /** What the next plans need: a recovery while the other site is gone, and afterwards the move home. */
    public PlanRunKind kind() {
        return isOtherSiteGone() ? PlanRunKind.RUN : PlanRunKind.HOME;
    }

    private List<PlanPlace> unrecovered() {
        Place here = sites.isDrActive() ? Place.DR : Place.LOCAL;
        return plans().stream()
                .filter(plan -> plan.place() != here || plan.hasOpenRun())
                .toList();
    }

    /** The plans that can start now. No two share a client, and a move waits for any other, whose switchover would cancel it. */
    public List<String> next() {
        boolean mayMove = sites.phase() == Phase.IN_SYNC && openRun().isEmpty();
        Set<String> taken = new HashSet<>();
        plans().stream().filter(PlanPlace::hasOpenRun).forEach(plan -> taken.addAll(plan.clients()));
        List<String> next = new ArrayList<>();
        for (PlanPlace plan : isOtherSiteGone() ? unrecovered() : mayMove ? away() : List.<PlanPlace>of()) {
            if (Collections.disjoint(taken, plan.clients())) {
                taken.addAll(plan.clients());
                if (isOtherSiteGone() || !hasLateBackup(plan)) {
                    next.add(plan.plan());
                }
            }
        }
        return next;
    }

    /** A plan whose run has stopped, or else one that is running. */
    public Optional<PlanPlace> openRun() {
        return plans().stream()
                .filter(plan -> plan.runState() == PlanRun.State.STOPPED)
                .findFirst()
                .or(() -> plans().stream().filter(PlanPlace::hasOpenRun).findFirst());
    }

    public List<Need> lateBackups() {
        return needs.stream().filter(need -> need.kind().equals("late-backup")).toList();
    }

    private boolean hasLateBackup(PlanPlace plan) {
        return lateBackups().stream()
                .anyMatch(need ->
                        plan.clients().stream().anyMatch(name -> need.subject().equals("client " + name)));
    }

    /** Whether nothing but the backup service has to go home, as far as is known. */
    public boolean needsOnlySwitchover() {
        return sites.isDrActive() && sites.phase() == Phase.IN_SYNC && away().isEmpty();
    }

    /** The next step, as the label of a link to the page Disaster recovery. */
    public String nextStep() {
        List<String> next = next();
        if (!next.isEmpty()) {
            return (isOtherSiteGone() ? "Recover plan %s" : "Move plan %s home").formatted(next.getFirst());
        }
        return openRun()
                .map(plan -> "Follow the run of plan " + plan.plan())
                .orElseGet(() -> steps().stream()
                        .filter(step -> step.tone().equals("now"))
                        .map(ChecklistItem::text)
                        .findFirst()
                        .orElse("See what is left"));
    }

    /** The completed, current and pending steps. */
    public List<ChecklistItem> steps() {
        List<ChecklistItem> steps = new ArrayList<>(List.of(lastChange()));
        boolean isBack = !isOtherSiteGone();
        boolean isRecovering = !isBack && !unrecovered().isEmpty();
        boolean isMerged = isBack && sites.inSync() && sites.phase() != Phase.RETURNING;
        if (!isBack) {
            steps.add(recovery());
        }
        if (sites.isDrActive() || !isMerged) {
            steps.add(new ChecklistItem(
                    isBack ? "good" : isRecovering ? "wait" : "now",
                    "Start the nodes of " + SiteStatusSummary.name(sites.passive()),
                    "",
                    isBack
                            ? ""
                            : "Switch their machines on, as they are. They learn that %s is active, and stay passive."
                                    .formatted(SiteStatusSummary.name(sites.active()))));
            steps.add(new ChecklistItem(
                    isMerged ? "good" : isBack ? "now" : "wait",
                    "Merge and catch up",
                    "",
                    isMerged ? "" : "This is automatic. Only missing data is transferred."));
        }
        if (sites.view().needsSignature()) {
            steps.add(new ChecklistItem("now", "Review the changes that came back, and sign", "", "", "/dr#report"));
        }
        if (!lateBackups().isEmpty()) {
            steps.add(new ChecklistItem(
                    "now",
                    "Merge and release the late backups",
                    PageFormat.count(lateBackups().size(), "client"),
                    "",
                    "/dr#late"));
        }
        steps.add(homecoming(isRecovering));
        return steps;
    }

    private ChecklistItem lastChange() {
        StandingView.Change change = sites.view().change();
        return new ChecklistItem(
                "good",
                sites.isDrActive() ? "DR has taken over" : "The backup service is at local",
                "",
                change == null
                        ? ""
                        : PageFormat.timestamp(change.at())
                                + (change.kind().equals("AUTOMATIC") ? ", automatically" : ", by " + change.who()));
    }

    private ChecklistItem recovery() {
        if (plans().isEmpty()) {
            return new ChecklistItem(
                    "warn",
                    "Restore what you need onto the stand-ins",
                    "",
                    places.error() == null ? "No recovery plan has a client with a stand-in." : "",
                    "/restore");
        }
        int left = unrecovered().size();
        return new ChecklistItem(
                left == 0 ? "good" : "now",
                "Recover the plans at " + SiteStatusSummary.name(sites.active()),
                (plans().size() - left) + " of " + plans().size(),
                left == 0 ? "" : "Leave out a plan whose machines have survived.");
    }

    private ChecklistItem homecoming(boolean isRecovering) {
        if (away().isEmpty() && !isRecovering) {
            return new ChecklistItem(needsOnlySwitchover() ? "now" : "wait", "Switch over to local", "", "");
        }
        return new ChecklistItem(
                sites.phase() == Phase.IN_SYNC
                                && (!next().isEmpty() || openRun().isPresent())
                        ? "now"
                        : "wait",
                "Move each plan home",
                isOtherSiteGone() ? "" : away().size() + " left",
                sites.isDrActive() ? "At a time you choose. The first move also switches over to local." : "");
    }

    /** A line for each plan, with a link to its run or to what the offered form does not cover. */
    public List<ChecklistItem> planLines() {
        return plans().stream().map(this::line).toList();
    }

    private ChecklistItem line(PlanPlace plan) {
        String where = switch (plan.place()) {
            case LOCAL -> "at local";
            case DR -> "at DR";
            case BETWEEN -> "partly at DR";
        };
        String run = plan.run() == null ? "" : "/plans/runs/" + plan.run();
        PlanRun.State state = plan.runState();
        if (state != null && plan.hasOpenRun()) {
            return new ChecklistItem(PlanRunPage.tone(state), plan.plan(), PlanRunPage.words(state), "", run);
        }
        boolean isPending = (isOtherSiteGone() ? unrecovered() : away()).contains(plan);
        if (state == PlanRun.State.FAILED || state == PlanRun.State.CANCELLED) {
            return new ChecklistItem(
                    "warn", plan.plan(), where, "Its last run ended as " + PlanRunPage.words(state) + ".", run);
        }
        if (!isPending && plan.place() == Place.LOCAL && sites.isDrActive()) {
            return new ChecklistItem(
                    "warn",
                    plan.plan(),
                    where,
                    "It has not left local. If its machines there are lost, recover it here.",
                    PageLinks.to("/plans", "plan", plan.plan(), "kind", PlanRunKind.RUN.word()));
        }
        return new ChecklistItem(isPending ? "wait" : "good", plan.plan(), where, "", isPending ? "" : run);
    }
}
