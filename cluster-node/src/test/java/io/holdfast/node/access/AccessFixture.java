package io.holdfast.node.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.JobSearchApi;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.plans.RunPlanner;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.rest.FakeNodeApi;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Deed;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.RevocationLookup;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** A real record behind gate and four eyes. Client www of group web owns the one job and piece; crit and noncrit are of group daily. */
final class AccessFixture implements ApprovalClusterAccess {
    static final UUID WWW = FakeNodeApi.CLIENT;
    static final UUID HOLD = new UUID(9, 9);

    static final JobSearchApi.Course RESTORE = new JobSearchApi.Course(
            new JobSearchApi.Row(
                    FakeNodeApi.JOB, "restore", "", "www", "failed", FakeNodeApi.NOON, "a/b exists", 0, null, null),
            1,
            List.of());

    static final UUID RUN = new UUID(9, 5);
    final TestCluster cluster = TestCluster.create();
    final FakeNodeApi fake = new FakeNodeApi("l1", "ACTIVE", true);
    final List<String> reached = new ArrayList<>();
    final List<Deed> deeds = new ArrayList<>();
    final Map<String, Instant> revoked = new HashMap<>();
    final RevocationLookup revocations = subject -> Optional.ofNullable(revoked.get(subject));
    Instant now = Instant.now();

    private final TestPki pki = new TestPki(TestCluster.CLUSTER);
    private final NodeApi gated = Authorizer.wrap(
            new ApprovalGate(
                            "l1",
                            Apis.answering(this::answer),
                            this,
                            revocations,
                            (deed, _) -> deeds.add(deed),
                            () -> now)
                    .api(),
            cluster::state,
            () -> now);

    AccessFixture() {
        cluster.put(new GroupResource("web", "nightly", "month", "disk").toResource(new UUID(9, 1)));
        cluster.put(TestCluster.client("www", "127.10.11.24:3456", "")
                .toResource(WWW, "Asia", Map.of("clientSecret.1", "c2VjcmV0")));
        cluster.set(WWW, Map.of("group", "web"));
        cluster.apply(new StateCommand.HoldAdd(HOLD, Optional.empty(), Optional.of(WWW), "ada", "case 7"));
        cluster.put(new Resource(
                new UUID(9, 2),
                "",
                "",
                "ops",
                Resource.Type.ALERT,
                Map.of("via", "slack"),
                Optional.empty(),
                Map.of("sealed.00.l1", "c2VjcmV0")));
    }

    static PlanApi.PlanStart planStart(String plan, String to) {
        return new PlanApi.PlanStart(RUN, plan, false, to, false, null, true, false, null, false, false);
    }

    /** Adds a plan with one client, named like it, and a run of it. */
    void addPlanWithRun(String client) {
        PlanStep step = PlanStep.of("all", List.of(PlanStep.Member.parse(client)));
        cluster.put(new PlanResource(client, List.of(step), false, Optional.empty(), true).toResource(new UUID(9, 4)));
        PlanRun run = RunPlanner.plan(cluster.lookup(), planStart(client, null), "ada", Moment.of(1));
        cluster.apply(new RunStore.Stored(run, StateCommand.MUST_NOT_EXIST).update(run));
    }

    /** Makes finance the owner of www, with this one person. */
    void giveWwwTo(String person) {
        cluster.put(new OwnerResource("finance", List.of(person), Optional.of("/srv/tests"), Optional.empty())
                .toResource(new UUID(9, 3)));
        cluster.set(WWW, Map.of("owner", "finance"));
    }

    /** A backup of www that an owner has asked for: it opens, and fails. */
    UUID ownersJob(int number, Runnable meanwhile) {
        UUID id = ClientOwnership.jobId(Uuid7.of(number, number, number), WWW);
        StateQueries record = cluster.lookup();
        cluster.open(
                JobPlanner.backup(record, record.client("www"), id, JobPlanner.pieceIdFor(id)), "backup", WWW, "full");
        meanwhile.run();
        cluster.apply(new StateCommand.JobEnded(
                id, JobState.FAILED, Optional.empty(), Optional.empty(), JobTotals.NONE, "no", Optional.empty()));
        return id;
    }

    private Object answer(Apis.Call call) {
        fake.resources.clear();
        state().resources().forEach(r -> fake.resources.add(ResourceView.of(r.resource(), r.version())));
        Object answer = switch (call.name()) {
            case "jobCourse" -> RESTORE;
            case "startGroupRestore" -> write(List.of());
            default -> call.on(fake);
        };
        if (!call.route().isRead()) {
            reached.add(call.name() + " by " + Caller.current().orElseThrow().id());
        }
        ResourceEditDeriver.of(call, state()).ifPresent(changes -> {
            changes.put().forEach(view -> cluster.put(view.toResource()));
            changes.delete().forEach(cluster::delete);
        });
        return answer;
    }

    /** The API as somebody with a new key sees it. */
    NodeApi person(String name, String rights) {
        Caller caller = Caller.operator(name, Rights.parse(rights), null)
                .with(SignedRequest.sign(
                        new TlsIdentity(pki.operator(name, rights)), "POST", "/", new byte[0], now, FakeNodeApi.JOB));
        return Apis.answering(call -> ScopedValue.where(Caller.CURRENT, caller).call(() -> call.on(gated)));
    }

    ResourceView view(String type, String name) {
        return ResourceView.of(
                state().resource(ResourceView.typeOf(type), name).orElseThrow().resource(), -1);
    }

    void assertForbidden(ThrowingCallable call, String words) {
        List<String> before = List.copyOf(reached);
        assertThatThrownBy(call).hasMessageContaining(words).matches(e -> ((ApiException) e).isForbidden());
        assertThat(reached).isEqualTo(before);
    }

    @Override
    public ClusterState state() {
        return cluster.state();
    }

    @Override
    public <T> T atLeader(Function<NodeApi, T> there, Supplier<T> here) {
        return here.get();
    }

    @Override
    public Saved<?> write(List<StateCommand> commands) {
        commands.forEach(cluster::apply);
        return new Saved<>(Level.PROTECTED, null, "1.local", TestCluster.LOCAL_LINEAGE, 1, "");
    }
}
