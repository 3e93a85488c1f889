package io.holdfast.node.service.owners;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.api.OwnerApi.Certification;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.OwnerRestoreParams;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.service.SignedVerdicts;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Job;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.auth.TlsIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the verdicts in a record prove, and for how long they count. */
class RestoreTestVerdictsTest {
    private static final TestPki PKI = new TestPki(TestCluster.CLUSTER);
    private static final TlsMaterial NODE = PKI.of("node", "l1");
    private static final TlsMaterial ADA = PKI.operator("ada", "data-owner");

    private final TestCluster cluster = TestCluster.create();
    private final Instant tested = Instant.now();

    private static Resource verdict(TlsMaterial signer, UUID client, Instant at, boolean satisfied) {
        Moment began = Moment.of(at.toEpochMilli() * 1000);
        UUID job = Uuid7.of(at.toEpochMilli(), 0, client.getLeastSignificantBits());
        var judgement = new OwnerApi.Judgement(
                new OwnerApi.RestoreTest(
                        job,
                        client,
                        "crit",
                        job,
                        began,
                        "/data",
                        true,
                        "ab",
                        "/t/test-1",
                        began,
                        9,
                        3,
                        77,
                        0,
                        JobView.State.COMPLETE,
                        null,
                        null,
                        true),
                satisfied,
                "");
        return SignedVerdicts.of(judgement, new TlsIdentity(signer));
    }

    private OwnerApi.Owned after(int days, String client) {
        var record = (ClusterStateStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ClusterStateStore.class}, (_, _, _) -> cluster.state());
        return new OwnerService(
                        null,
                        record,
                        null,
                        NODE,
                        SealingKey.random(new SecureRandom()),
                        InstantSource.fixed(tested.plus(Duration.ofDays(days))))
                .systems().stream()
                        .filter(system -> system.name().equals(client))
                        .findFirst()
                        .orElseThrow();
    }

    private List<String> needsAfter(int days) {
        Instant now = tested.plus(Duration.ofDays(days));
        return HealthChecks.evaluate(
                        RestoreTestVerdicts.healthFacts(cluster.state(), now).toList(), now.toEpochMilli() * 1000)
                .stream()
                .map(need -> need.kind() + " " + need.subject())
                .toList();
    }

    @Test
    void aGoodVerdictEndsSoonerForACriticalClientAndIsRemindedOf() {
        assertThat(after(0, "crit").certification()).isEqualTo(Certification.UNKNOWN);
        assertThat(after(0, "crit").people()).as("orphaned").isEmpty();
        cluster.put(verdict(ADA, TestCluster.CRIT, tested, true)).put(verdict(ADA, TestCluster.NONCRIT, tested, true));

        assertThat(after(89, "crit").certification()).isEqualTo(Certification.CERTIFIED);
        assertThat(after(91, "crit").certification()).isEqualTo(Certification.UNKNOWN);
        assertThat(after(364, "noncrit").certification()).isEqualTo(Certification.CERTIFIED);
        assertThat(after(366, "noncrit").certification()).isEqualTo(Certification.UNKNOWN);
        assertThat(needsAfter(75)).isEmpty();
        assertThat(needsAfter(77)).containsExactly("test-due client crit");
    }

    @ParameterizedTest
    @CsvSource({"sourcePath, /data2", "system, true"})
    void aVerdictEndsWhenTheSourcesChange(String field, String value) {
        cluster.put(verdict(ADA, TestCluster.CRIT, tested, true));
        assertThat(RestoreTestVerdicts.isTestDue(
                        cluster.state(), cluster.lookup().client("crit"), tested))
                .isFalse();
        cluster.set(TestCluster.CRIT, Map.of(field, value));
        assertThat(after(0, "crit").certification()).isEqualTo(Certification.UNKNOWN);
        assertThat(RestoreTestVerdicts.isTestDue(
                        cluster.state(), cluster.lookup().client("crit"), tested))
                .isTrue();
    }

    @Test
    void theNewestTestCountsAndANoNeverEnds() {
        cluster.put(verdict(ADA, TestCluster.CRIT, tested, false))
                .put(verdict(ADA, TestCluster.CRIT, tested.minusSeconds(60), true));
        assertThat(after(1000, "crit").certification()).isEqualTo(Certification.NOT_CERTIFIED);
        assertThat(needsAfter(0)).containsExactly("not-certified client crit");
        cluster.put(verdict(ADA, TestCluster.CRIT, tested.plusSeconds(60), true));
        assertThat(needsAfter(0)).isEmpty();
    }

    @Test
    void whoeverCanWriteTheRecordCannotCertify() {
        Resource no = verdict(ADA, TestCluster.CRIT, tested, false);
        cluster.put(no)
                .set(
                        no.id(),
                        Map.of(
                                "satisfied",
                                "true",
                                "statement",
                                no.info().get("statement").replace("\"satisfied\":false", "\"satisfied\":true")));
        assertVoid("not what was signed");

        for (TlsMaterial forger : List.of(NODE, new TestPki(TestCluster.CLUSTER).operator("ada", "data-owner"))) {
            cluster.put(verdict(forger, TestCluster.CRIT, tested, true));
            assertVoid("has not given");
        }
        cluster.put(verdict(PKI.operator("root", "administrator"), TestCluster.CRIT, tested, true));
        assertVoid("not a data owner");

        Resource others = verdict(ADA, TestCluster.NONCRIT, tested, true);
        cluster.put(no).set(no.id(), others.info());
        assertVoid("not what was signed");
    }

    private void assertVoid(String why) {
        assertThat(after(0, "crit").verdict().flaw()).contains(why);
        assertThat(after(0, "crit").certification()).isEqualTo(Certification.UNKNOWN);
    }

    @Test
    void theNewestOfEachClientIsCheckedOnceAndAheadOfAnyList() {
        Resource newest = verdict(ADA, TestCluster.CRIT, tested, true);
        Resource unreadable = verdict(ADA, new UUID(0xc11, 3), tested, true);
        cluster.put(newest)
                .put(verdict(ADA, TestCluster.CRIT, tested.minusSeconds(60), true))
                .put(verdict(ADA, TestCluster.NONCRIT, tested, true))
                .put(unreadable)
                .set(unreadable.id(), Map.of("statement", "{"));
        RestoreTestVerdicts verdicts = new RestoreTestVerdicts(NODE);

        assertThat(verdicts.preverify(cluster.state(), 1)).isEqualTo(1);
        assertThat(verdicts.preverify(cluster.state(), 9)).isEqualTo(1);
        assertThat(verdicts.preverify(cluster.state(), 9)).isZero();

        cluster.put(verdict(ADA, TestCluster.CRIT, tested.plusSeconds(60), false));
        var _ = verdicts.summary(
                RestoreTestVerdicts.of(cluster.state(), TestCluster.CRIT).getLast());
        assertThat(verdicts.preverify(cluster.state(), 9))
                .as("lists share what is checked")
                .isZero();
    }

    @Test
    void theOldestVerdictsOfAClientAreDropped() {
        List<Resource> all = IntStream.range(0, RestoreTestVerdicts.MAX_PER_CLIENT + 2)
                .mapToObj(i -> verdict(ADA, TestCluster.CRIT, tested.plusSeconds(i), true))
                .toList();
        all.forEach(cluster::put);
        cluster.put(verdict(ADA, TestCluster.NONCRIT, tested.minusSeconds(9), true));
        assertThat(RestoreTestVerdicts.surplus(cluster.state())).isEqualTo(all.subList(0, 2));

        assertThat(RestoreTestVerdicts.isEvidence(cluster.state(), all.getLast().id()))
                .isTrue();
        assertThat(RestoreTestVerdicts.isEvidence(
                        cluster.delete(TestCluster.CRIT).state(), all.getLast().id()))
                .isFalse();
    }

    private JobRecord openTest(int number) {
        CatalogRecord row =
                cluster.complete(cluster.backup(TestCluster.CRIT, number)).row().orElseThrow();
        Job restore = JobPlanner.restore(
                row,
                cluster.lookup().client("crit"),
                RestoreSpec.to("/tests/test-" + number),
                ClientOwnership.jobId(new UUID(number, 0), TestCluster.CRIT));
        return cluster.pass(Duration.ofMinutes(1))
                .open(
                        OwnerRestoreParams.withCopyParams(cluster.state(), restore, TestCluster.CRIT),
                        "restore",
                        TestCluster.CRIT,
                        "");
    }

    @Test
    void aTestAwaitsNoVerdictOnceALaterOneHasBegun() {
        cluster.put(new OwnerResource("finance", List.of("ada"), Optional.of("/tests"), Optional.empty())
                        .toResource(new UUID(7, 7)))
                .set(TestCluster.CRIT, Map.of("owner", "finance"));
        JobRecord first = cluster.end(openTest(1), JobState.COMPLETE, "");
        assertThat(after(0, "crit").undecided()).isEqualTo(first.id());
        JobRecord second = openTest(2);
        JobRecord scheduled = cluster.backup(TestCluster.CRIT, 3);
        assertThat(after(0, "crit").running()).contains(scheduled.id());
        assertThat(after(0, "crit").cancellable()).containsExactly(second.id());
        assertThat(after(0, "crit").backupRefusal()).isEqualTo("A backup of crit is running");
        cluster.end(second, JobState.CANCELLED, "");
        assertThat(after(0, "crit").undecided()).isNull();
    }
}
