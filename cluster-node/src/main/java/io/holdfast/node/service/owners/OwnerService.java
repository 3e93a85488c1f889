package io.holdfast.node.service.owners;

import com.google.common.collect.Maps;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.OwnerApi.Certification;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.history.HistoryService;
import io.holdfast.node.history.PortalJobFeed;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.jobs.OwnerRestoreParams;
import io.holdfast.node.service.backups.JobService;
import io.holdfast.node.service.routing.LeaderRouter;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.OwnerJobLimits;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.view.ApiViewFactory;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import io.holdfast.transport.tls.TlsMaterial;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports clients' status to their owners from the local cluster state, and stores owners' input. Thread-safe. */
public final class OwnerService implements OwnerApi {
    private final LeaderRouter router;
    private final ClusterStateStore stateStore;
    private final PieceApi pieces;
    private final RestoreTestVerdicts verdicts;
    private final OwnerSubmissionService submissions;
    private final SealingKey sealingKey;
    private final InstantSource clock;

    /** @param sealingKey shared by all nodes */
    public OwnerService(
            LeaderRouter router,
            ClusterStateStore stateStore,
            PieceApi pieces,
            TlsMaterial tls,
            SealingKey sealingKey,
            InstantSource clock) {
        this.submissions = new OwnerSubmissionService(stateStore, sealingKey, clock);
        this.sealingKey = sealingKey;
        this.router = router;
        this.stateStore = stateStore;
        this.pieces = pieces;
        this.verdicts = new RestoreTestVerdicts(tls);
        this.clock = clock;
    }

    @Override
    public List<Owned> systems() {
        ClusterState state = stateStore.state();
        StateQueries queries = ClientOwnership.queriesForCaller(state);
        var _ = queries.mbr(); // throws until this node has the cluster state
        List<UUID> visible = queries.clients().stream()
                .map(StateQueries.Client::id)
                .filter(id -> HistoryService.isVisible(state, id))
                .toList();
        Map<UUID, ClientView> plans = Maps.uniqueIndex(
                BackupFreshness.clients(queries.restrictedTo(visible), clock.instant()), ClientView::id);
        // A job is listed under its source client, and only if the caller sees both source and
        // target.
        Map<UUID, List<JobRecord>> jobs = visible.stream()
                .flatMap(id -> state.jobsOf(id).stream())
                .filter(job -> !JobPlanner.isDryRun(job.job()) && !job.isContinuous())
                .collect(Collectors.groupingBy(ClientOwnership::sourceClientOf));
        return queries.restrictedTo(visible).clients().stream()
                .sorted(Comparator.comparing(client -> client.name()))
                .map(client -> ownedView(
                        state,
                        client,
                        jobs.getOrDefault(client.id(), List.of()),
                        Objects.requireNonNull(plans.get(client.id()))))
                .toList();
    }

    /**
     * Verifies up to {@code limit} verdict signatures before {@link #systems} needs them.
     *
     * @return whether more may be left
     */
    public boolean preverifyVerdicts(int limit) {
        return verdicts.preverify(stateStore.state(), limit) == limit;
    }

    private Owned ownedView(ClusterState state, StateQueries.Client client, List<JobRecord> jobs, ClientView plan) {
        ClientResource view = client.view();
        Resource resource = state.resource(client.id()).orElseThrow().resource();
        Optional<OwnerResource> owner = ClientOwnership.ownerOf(state, resource);
        Optional<Verdict> verdict = RestoreTestVerdicts.of(state, client.id()).reversed().stream()
                .findFirst()
                .map(verdicts::summary);
        Optional<Judgement> validJudgement =
                verdict.filter(v -> v.flaw() == null).map(Verdict::judgement);
        // A test of another folder says nothing of what is backed up now.
        Optional<Moment> until = validJudgement
                .filter(Judgement::satisfied)
                .filter(j -> j.test().source().equals(view.backupRoot()))
                .filter(j -> BackupMarks.of(state, client.id())
                        .isCleanAt(j.test().point().micros()))
                .map(j -> RestoreTestVerdicts.expiresAt(j.test().began().micros(), view));
        long judged = validJudgement.map(j -> j.test().began().micros()).orElse(0L);
        return new Owned(
                client.id(),
                view.name(),
                view.allSources(),
                view.retired(),
                view.owner(),
                owner.map(o -> ClientOwnership.portalUsers(state, o)).orElse(List.of()),
                owner.flatMap(OwnerResource::testFolder).orElse(null),
                owner.flatMap(OwnerResource::testProgram).orElse(null),
                OwnerRestoreParams.isCoveredByPermit(state, resource),
                PortalJobFeed.opaqueId(sealingKey, client.id()),
                OwnerPortalData.pendingHandover(state, resource).orElse(null),
                OwnerPortalData.messages(state, client.id()).reversed().stream()
                        .findFirst()
                        .orElse(null),
                plan.nextBackup(),
                plan.idle(),
                until.map(end -> end.micros() > Micros.now(clock) ? Certification.CERTIFIED : Certification.UNKNOWN)
                        .orElse(
                                validJudgement.filter(j -> !j.satisfied()).isPresent()
                                        ? Certification.NOT_CERTIFIED
                                        : Certification.UNKNOWN),
                (int) RestoreTestVerdicts.validity(view).toDays(),
                verdict.orElse(null),
                until.orElse(null),
                jobs.stream()
                        .filter(job -> job.state() == JobState.OPEN)
                        .map(JobRecord::id)
                        .toList(),
                newest(jobs, job -> job.isBackup() && !job.isUndoCopy())
                        .filter(job -> job.state() != JobState.COMPLETE)
                        .map(JobRecord::id)
                        .orElse(null),
                // Each test deletes the folder of the one before, even if it is cancelled.
                jobs.stream()
                        .filter(OwnerRestoreParams::isRestoreTest)
                        .max(Comparator.comparingLong(JobRecord::openedMicros))
                        .filter(job -> hasResult(job) && job.openedMicros() > judged)
                        .map(JobRecord::id)
                        .orElse(null),
                OwnerJobLimits.refusal(view.name(), state.jobsOf(client.id()), "backup", clock.instant())
                        .map(ApiException::getMessage)
                        .orElse(null),
                jobs.stream()
                        .filter(job -> job.state() == JobState.OPEN && ClientOwnership.isOwnerJob(job))
                        .map(JobRecord::id)
                        .toList());
    }

    /** Returns the newest matching job that completed or failed. */
    private static Optional<JobRecord> newest(List<JobRecord> jobs, Predicate<JobRecord> filter) {
        return jobs.stream()
                .filter(OwnerService::hasResult)
                .filter(filter)
                .max(Comparator.comparingLong(JobRecord::openedMicros));
    }

    private static boolean hasResult(JobRecord job) {
        return job.state().isComplete() || job.state() == JobState.FAILED;
    }

    @Override
    public List<Verdict> verdicts(String client) {
        ClusterState state = stateStore.state();
        return RestoreTestVerdicts.of(
                        state, StateQueries.of(state).client(client).id())
                .reversed()
                .stream()
                .map(verdicts::read)
                .toList();
    }

    @Override
    public RestoreTest restoreTest(UUID id) {
        JobRecord job = JobService.requireJob(stateStore.queries(), id);
        if (!OwnerRestoreParams.isRestoreTest(job) || !hasResult(job)) {
            throw refusal(
                    "job " + id + " is not a completed restore test", "Start a test in the portal, and wait for it");
        }
        PieceView piece = pieces.piece(job.piece().orElseThrow());
        return new RestoreTest(
                id,
                piece.client(),
                piece.clientName(),
                piece.piece(),
                piece.backupTime(),
                piece.dataPiece(),
                piece.lacks().isEmpty()
                        && Stream.of(JobRecord.PARTIAL_KEY, JobRecord.LEFT_OUT_KEY)
                                .noneMatch(piece.optional()::containsKey),
                piece.optional().getOrDefault("root", ""),
                OwnerRestoreParams.targetFolder(job),
                Moment.of(job.openedMicros()),
                job.workMillis(),
                job.totals().files(),
                job.totals().bytesRead(),
                job.totals().warnings(),
                JobRunner.toViewState(job.state()),
                job.client().equals(piece.client())
                        ? null
                        : ApiViewFactory.clientName(stateStore.state(), job.client()),
                OwnerRestoreParams.testProgram(job).orElse(null),
                job.state().isComplete());
    }

    @Override
    public Saved<Verdict> judge(Judgement judgement) {
        return router.save("a verdict", () -> saveVerdict(judgement));
    }

    private synchronized Verdict saveVerdict(Judgement judgement) {
        Caller caller = Caller.current().orElseThrow();
        RestoreTest test = judgement.test();
        if (!(caller.signed() instanceof SignedRequest signed)
                || !ClientOwnership.owns(stateStore.state(), caller, test.client())) {
            throw ApiException.forbidden(
                    "Refused: a verdict is signed by an owner of its client", "Ask that person to use the portal");
        }
        // The signed request is stored as evidence, so it must contain exactly this judgement.
        if (!signed.path().equals(RestoreTestVerdicts.API_PATH)
                || !new String(signed.body(), StandardCharsets.UTF_8).equals(ApiJson.print(judgement))
                || judgement.comment().length() > Judgement.MOST_CHARS
                || !judgement.comment().strip().equals(Writing.plain(judgement.comment()))
                || !test.equals(restoreTest(test.job()))) {
            throw refusal(
                    "it does not match the recorded result of test %s, or the comment is too long or has control characters"
                            .formatted(test.job()),
                    "Load the test again; a comment has %s characters at most".formatted(Judgement.MOST_CHARS));
        }
        if (judgement.satisfied() && !(test.result().succeeded() && test.whole())) {
            throw refusal(
                    "a restore that has failed, or of a backup that lacks something, certifies nothing",
                    "Say that you are not satisfied, or test again");
        }
        BackupLabel label = pieces.piece(test.piece()).facts().label();
        if (judgement.satisfied() && label.isWarning()) {
            throw refusal("a backup that is " + label.word() + " certifies nothing", "Test another backup");
        }
        Optional<Resource> before = stateStore.state().resource(test.job()).map(VersionedResource::resource);
        if (before.isPresent()) {
            return before.filter(resource -> resource.type() == Resource.Type.VERDICT)
                    .map(verdicts::read)
                    .filter(verdict -> verdict.judgement().equals(judgement)
                            && verdict.by().equals(caller.id()))
                    .orElseThrow(
                            () -> refusal("this test has its verdict already", "To say something else, test again"));
        }
        Resource verdict = RestoreTestVerdicts.toResource(judgement, signed);
        stateStore.put(verdict);
        RestoreTestVerdicts.surplus(stateStore.state()).forEach(old -> stateStore.delete(old.id()));
        return verdicts.read(verdict);
    }

    @Override
    public List<Message> messages(String client) {
        ClusterState state = stateStore.state();
        return OwnerPortalData.messages(
                state, StateQueries.of(state).client(client).id());
    }

    @Override
    public Saved<Message> writeMessage(Writing writing) {
        return router.saveBypassingPolicy(() -> submissions.writeMessage(writing));
    }

    @Override
    public Saved<List<UUID>> acknowledge(Acknowledgement answer) {
        return router.saveBypassingPolicy(() -> submissions.acknowledge(answer));
    }

    @Override
    public Chosen settings() {
        return submissions.currentSettings();
    }

    @Override
    public Saved<Chosen> changeSettings(Settings settings) {
        return router.saveBypassingPolicy(() -> submissions.changeSettings(settings));
    }

    private static ApiException refusal(String why, String hint) {
        return ApiException.refused("Refused: " + why, hint);
    }
}
