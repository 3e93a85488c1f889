package io.holdfast.node.service;

import io.holdfast.agent.tls.TlsMaterial;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.OwnerApi.Certification;
import io.holdfast.node.api.PieceApi;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.node.history.HistoryService;
import io.holdfast.node.init.Account;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.JobRunner;
import io.holdfast.node.record.ClusterRecord;
import io.holdfast.node.record.Owners;
import io.holdfast.node.record.RecordView;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Tells how clients stand with their owners, from this node's record, and keeps what owners say of restore tests. Thread-safe. */
public final class OwnerService implements OwnerApi {
    private final Serving serving;
    private final ClusterRecord log;
    private final PieceApi pieces;
    private final Verdicts verdicts;
    private final InstantSource clock;

    /** Of one node. */
    public OwnerService(
            Serving serving,
            ClusterRecord log,
            PieceApi pieces,
            TlsMaterial tls,
            InstantSource clock) {
        this.serving = serving;
        this.log = log;
        this.pieces = pieces;
        this.verdicts = new Verdicts(tls);
        this.clock = clock;
    }

    @Override
    public List<Owned> systems() {
        ClusterState state = log.state();
        RecordView record = RecordView.in(state);
        var _ = record.mbr(); // refuses while this node has no record
        List<RecordView.Client> clients =
                record.clients().stream()
                        .filter(c -> HistoryService.isVisible(state, c.id()))
                        .toList();
        Map<UUID, List<JobRecord>> jobs = new HashMap<>();
        clients.forEach(client -> jobs.put(client.id(), new ArrayList<>()));
        for (JobRecord job : state.jobs()) {
            List<JobRecord> own = jobs.get(job.client());
            if (own != null && !JobPlanner.isDryRun(job.job())) {
                own.add(job);
            }
        }
        Map<String, List<Resource>> said = Verdicts.byClient(state);
        Map<String, Boolean> able = new HashMap<>();
        return clients.stream()
                .sorted(Comparator.comparing(client -> client.view().name()))
                .map(client ->
                        owned(
                                state,
                                client,
                                jobs.getOrDefault(client.id(), List.of()),
                                Optional.ofNullable(said.get(client.id().toString()))
                                        .map(own -> verdicts.read(own.getLast())),
                                person ->
                                        able.computeIfAbsent(person, name -> isOwner(state, name))))
                .toList();
    }

    private static boolean isOwner(ClusterState state, String person) {
        return state.resource(Resource.Type.ACCOUNT, person)
                .filter(r -> Account.of(r.resource()).isOwner())
                .isPresent();
    }

    private Owned owned(
            ClusterState state,
            RecordView.Client client,
            List<JobRecord> jobs,
            Optional<Verdict> verdict,
            Predicate<String> able) {
        ClientResource view = client.view();
        Optional<OwnerResource> owner =
                Owners.of(state, state.resource(client.id()).orElseThrow().resource());
        Optional<Judgement> said = verdict.filter(v -> v.flaw() == null).map(Verdict::judgement);
        // A test of another folder says nothing of what is backed up now.
        Optional<Moment> until =
                said.filter(Judgement::satisfied)
                        .filter(j -> j.test().source().equals(view.sourcePath()))
                        .map(j -> Verdicts.until(j.test().began().micros(), view));
        long judged = said.map(j -> j.test().began().micros()).orElse(0L);
        return new Owned(
                client.id(),
                view.name(),
                view.sources(),
                view.retired(),
                view.owner(),
                owner.stream().flatMap(o -> o.people().stream()).filter(able).toList(),
                owner.flatMap(OwnerResource::testFolder).orElse(null),
                until.map(end ->
                                end.micros() > clock.millis() * 1000
                                        ? Certification.CERTIFIED
                                        : Certification.UNKNOWN)
                        .orElse(
                                said.filter(j -> !j.satisfied()).isPresent()
                                        ? Certification.NOT_CERTIFIED
                                        : Certification.UNKNOWN),
                (int) Verdicts.life(view).toDays(),
                verdict.orElse(null),
                until.orElse(null),
                jobs.stream()
                        .filter(job -> job.state() == JobState.OPEN)
                        .map(JobRecord::id)
                        .toList(),
                newest(jobs, job -> job.kind().equals("backup"))
                        .filter(job -> job.state() != JobState.COMPLETE)
                        .map(JobRecord::id)
                        .orElse(null),
                newest(jobs, OwnerService::isTest)
                        .filter(job -> job.openedMicros() > judged)
                        .map(JobRecord::id)
                        .orElse(null));
    }

    /** Of those that ran to an end of their own. */
    private static Optional<JobRecord> newest(List<JobRecord> jobs, Predicate<JobRecord> which) {
        return jobs.stream()
                .filter(OwnerService::hasResult)
                .filter(which)
                .max(Comparator.comparingLong(JobRecord::openedMicros));
    }

    private static boolean hasResult(JobRecord job) {
        return job.state().isComplete() || job.state() == JobState.FAILED;
    }

    private static String target(JobRecord restore) {
        return restore.job().pairs().getFirst().output().location();
    }

    private static boolean isTest(JobRecord job) {
        return job.kind().equals("restore")
                && Owners.haveAsked(job)
                && JobPlanner.writesWholePiece(job.job())
                && target(job).startsWith(TEST, target(job).lastIndexOf('/') + 1);
    }

    @Override
    public List<Verdict> verdicts(String client) {
        ClusterState state = log.state();
        return Verdicts.byClient(state)
                .getOrDefault(RecordView.in(state).client(client).id().toString(), List.of())
                .reversed()
                .stream()
                .map(verdicts::read)
                .toList();
    }

    @Override
    public RestoreTest restoreTest(UUID id) {
        JobRecord job = JobService.record(RecordView.in(log.state()), id);
        if (!isTest(job) || !hasResult(job)) {
            throw refused(
                    "job " + id + " is no restore test that has run to its end",
                    "Start a test in the portal, and wait for it");
        }
        PieceView piece = pieces.piece(JobPlanner.pieceOf(job.job()).orElseThrow());
        return new RestoreTest(
                id,
                job.client(),
                piece.clientName(),
                piece.piece(),
                piece.backupTime(),
                piece.dataPiece(),
                piece.lacks().isEmpty()
                        && Stream.of(JobRecord.PARTIAL, JobRecord.LEFT_OUT)
                                .noneMatch(piece.optional()::containsKey),
                piece.optional().getOrDefault("root", ""),
                target(job),
                Moment.of(job.openedMicros()),
                (job.endedMicros() - job.openedMicros()) / 1000,
                job.totals().files(),
                job.totals().bytesRead(),
                job.totals().warnings(),
                JobRunner.stateOf(job.state()));
    }

    @Override
    public Saved<Verdict> judge(Judgement judgement) {
        return serving.save("a verdict", leader -> leader.judge(judgement), () -> keep(judgement));
    }

    private synchronized Verdict keep(Judgement judgement) {
        Caller caller = Caller.current().orElseThrow();
        RestoreTest test = judgement.test();
        if (!(caller.signed() instanceof SignedRequest signed)
                || !Owners.owns(log.state(), caller, test.client())) {
            throw ApiException.forbidden(
                    "Refused: a verdict is signed by an owner of its client",
                    "Ask that person to use the portal");
        }
        // What is kept must say this, and nothing beside it, to whoever reads it later.
        if (!signed.path().equals(Verdicts.PATH)
                || !new String(signed.body(), StandardCharsets.UTF_8)
                        .equals(ApiJson.print(judgement))
                || judgement.comment().length() > Judgement.MOST_CHARS
                || !test.equals(restoreTest(test.job()))) {
            throw refused(
                    "that is not what the record says of test "
                            + test.job()
                            + ", or the comment is too long",
                    "Load the test again; a comment has "
                            + Judgement.MOST_CHARS
                            + " characters at most");
        }
        if (judgement.satisfied() && !test.result().succeeded()) {
            throw refused(
                    "a restore that has failed certifies nothing",
                    "Say that you are not satisfied, or test again");
        }
        Optional<Resource> before =
                log.state().resource(test.job()).map(VersionedResource::resource);
        if (before.isPresent()) {
            return before.filter(resource -> resource.type() == Resource.Type.VERDICT)
                    .map(verdicts::read)
                    .filter(verdict ->
                            verdict.judgement().equals(judgement)
                                    && verdict.by().equals(caller.id()))
                    .orElseThrow(() ->
                            refused(
                                    "this test has its verdict already",
                                    "To say something else, test again"));
        }
        Resource verdict = Verdicts.resource(judgement, signed);
        log.submit(new Command.PutResource(verdict, Command.ANY_VERSION));
        Verdicts.surplus(log.state())
                .forEach(old ->
                        log.submit(new Command.DeleteResource(old.id(), Command.ANY_VERSION)));
        return verdicts.read(verdict);
    }

    private static ApiException refused(String why, String next) {
        return new ApiException(ApiException.Kind.REFUSED, "Refused: " + why, next);
    }
}
