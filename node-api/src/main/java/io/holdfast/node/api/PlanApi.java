package io.holdfast.node.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for warm stand-ins and recovery plans. A plan itself is a resource. */
public interface PlanApi {
    /** Starts a run or a test, and returns at once. Repeating the request returns the same run. */
    @Route("POST /plans/runs")
    PlanRun startPlan(PlanStart request);

    /** The runs and tests that the cluster state keeps, newest first. */
    @Route("GET /plans/runs")
    @AllowNodes("forwards reads to the leader")
    List<PlanRun> planRuns();

    /** Returns one run or test. */
    @Route(value = "GET /plans/runs/{id}", idOf = "run")
    @AllowNodes("forwards reads to the leader")
    PlanRun planRun(UUID id);

    /** Retries or skips what has stopped a run, or cancels a run. */
    @Route("POST /plans/control")
    PlanRun controlPlan(PlanControl request);

    /** The screens of a test's guests. */
    @Route(value = "GET /plans/runs/{id}/screens", idOf = "run")
    @AllowNodes("forwards reads to the leader")
    List<GuestScreen> planScreens(UUID id);

    /** Each plan with what stands between it and a quick recovery; includes the plan {@code critical}. */
    @Route("GET /plans")
    @AllowNodes("forwards reads to the leader")
    List<PlanReadiness> plans();

    /** Updates the warm copies of a client now. Returns the ids of the jobs. */
    @Route("POST /plans/warm")
    WarmJobs warm(WarmRequest request);

    /**
     * A request for a run.
     *
     * @param id a UUID of version 7, chosen by the caller
     * @param to the site to which running clients move; absent to recover at the active site
     * @param atMicros recover the data as it was then; absent for the newest
     * @param trusted whether dumps may be loaded on the other machine, even if the plan does not say so
     * @param noUndo as in {@link Requests.Restore}
     * @param newest whether each continuous source gets its own newest data, instead of a moment that all have
     */
    record PlanStart(
            UUID id,
            String plan,
            boolean test,
            @Nullable String to,
            boolean dryRun,
            @Nullable Long atMicros,
            boolean lastClean,
            boolean trusted,
            @Nullable String reason,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean noUndo,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean newest) {

        public RunMode mode() {
            if (to != null) {
                return RunMode.MOVE;
            }
            if (test) {
                return RunMode.TEST;
            }
            return atMicros != null || lastClean ? RunMode.REWIND : RunMode.RECOVER;
        }
    }

    /** What to do with a run. */
    enum PlanAction {
        RETRY,
        SKIP,
        CANCEL
    }

    record PlanControl(
            UUID run, PlanAction action, @Nullable String reason) {}

    /** @param png in base64 */
    record GuestScreen(String client, String source, String png) {}

    /**
     * @param overwrite whether to replace what others have written to the stand-in
     * @param dryRun only lists what an update with {@code overwrite} would replace and remove
     * @param noUndo as in {@link Requests.Restore}
     */
    record WarmRequest(
            String client,
            boolean overwrite,
            boolean dryRun,
            @Nullable String reason,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean noUndo) {}

    record WarmJobs(List<UUID> jobs) {}

    /**
     * How well a plan is prepared.
     *
     * @param problems what would make a run fail or slow, each as a sentence
     * @param lastTest absent if no test has ended
     */
    record PlanReadiness(
            String name,
            List<String> steps,
            List<UUID> clients,
            List<String> problems,
            @Nullable UUID lastTest,
            PlanRun.@Nullable State lastTestState,
            @Nullable Moment lastTested) {}
}
