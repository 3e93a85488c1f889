package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.holdfast.agent.files.FilesMethod;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.WireCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class JobPlannerTest {
    private static final Epoch DR = new Epoch(2, Site.DR);
    private static final String OUTPUT = TestCluster.STORAGE
            + "?WRITE:IP:127.10.11.45,dedupe,catalog:main,piece:"
            + TestCluster.pieceId(1)
            + "?/mtree/backup/"
            + TestCluster.CRIT;
    private static final String READ = TestCluster.STORAGE
            + "?READ:IP:127.10.11.45,dedupe,piece:"
            + TestCluster.pieceId(1)
            + "?/mtree/backup/"
            + TestCluster.CRIT;

    private static RequestContext context(Epoch epoch) {
        return WireCodec.context(TestCluster.CLUSTER, epoch, new UUID(5, 5));
    }

    private static CatalogRecord piece(TestCluster cluster) {
        return cluster.complete(cluster.backup(TestCluster.CRIT, 1)).row().orElseThrow();
    }

    private static Job.Pair pair(Job job) {
        return job.pairs().getFirst();
    }

    @Test
    void aPathMayBeNamedAsItIsOnTheClient() {
        assertThat(JobPlanner.relativeIncludes("/srv", List.of("/srv/a b", "c", "/srvx")))
                .containsExactly("a b", "c", "/srvx");
        assertThat(JobPlanner.relativeIncludes("/", List.of("/etc/fstab"))).containsExactly("etc/fstab");
        assertThat(JobPlanner.relativeIncludes("/srv", List.of("x", "/srv/"))).isEmpty();
    }

    private static JobRecord restore(
            TestCluster cluster, CatalogRecord row, UUID target, List<String> include, Overwrite overwrite) {
        Job job = JobPlanner.restore(
                row,
                cluster.lookup().client(target).orElseThrow(),
                RestoreSpec.to("/target").withPaths("", include).withOverwrite(overwrite),
                TestCluster.jobId(2));
        return cluster.open(job, "restore", target, "");
    }

    @Test
    void theIdentifiersOfABackupAreLogicalAtBothSites() {
        TestCluster local = TestCluster.create();
        for (TestCluster cluster : List.of(local, local.failover(DR))) {
            StateQueries lookup = cluster.lookup();
            Job job = JobPlanner.backup(
                    lookup, lookup.client("crit"), "/data", TestCluster.jobId(1), TestCluster.pieceId(1));
            assertThat(job.id()).isEqualTo(TestCluster.jobId(1));
            assertThat(pair(job).input()).hasToString("127.10.11.22:3456?READ?/data");
            assertThat(pair(job).output()).hasToString(OUTPUT);
            assertThat(job.output()).hasToString(OUTPUT);
            assertThat(job.piece()).contains(TestCluster.pieceId(1));
        }
    }

    @Test
    void theIdentifiersOfARestoreAreLogicalAtBothSites() {
        TestCluster local = TestCluster.create();
        CatalogRecord row = piece(local);
        for (TestCluster cluster : List.of(local, local.failover(DR))) {
            Job job = restore(cluster, row, TestCluster.CRIT, List.of(), Overwrite.REFUSE)
                    .job();
            assertThat(pair(job).input()).hasToString(READ);
            assertThat(pair(job).output()).hasToString("127.10.11.22:3456?WRITE?/target");
            assertThat(job.piece()).contains(TestCluster.pieceId(1));
        }
    }

    @Test
    void aJobThatNamesNoPieceHasNone() {
        Identifier any = Identifier.parse("127.10.11.22:3456?READ?/data");
        Job job = new Job(TestCluster.jobId(1), Optional.empty(), List.of(new Job.Pair(any, any)));
        assertThat(job.piece()).isEmpty();
    }

    @Test
    void theRowOfABackupSaysWhoseItIsAndUntilWhen() {
        TestCluster cluster = TestCluster.create();
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        CatalogRecord row = JobPlanner.catalogRow(cluster.lookup(), job, 1234, Map.of("files", "7"));
        assertThat(row.piece()).isEqualTo(TestCluster.pieceId(1));
        assertThat(row.client()).isEqualTo(TestCluster.CRIT);
        assertThat(row.clientName()).isEqualTo("crit");
        assertThat(row.dataPiece()).isEqualTo("/data");
        assertThat(row.type()).isEqualTo("files/full");
        assertThat(row.owner()).isEqualTo("ada");
        assertThat(row.location()).isEqualTo(OUTPUT);
        assertThat(row.backupTimeMicros()).isEqualTo(job.openedMicros());
        assertThat(row.expiryMicros()).isEqualTo(job.openedMicros() + 30 * 86_400 * TestCluster.SECOND);
        assertThat(row.sizeBytes()).isEqualTo(1234);
        assertThat(row.originCatalog()).isEqualTo("main");
        assertThat(row.optional())
                .isEqualTo(Map.of(
                        "files",
                        "7",
                        "job",
                        TestCluster.jobId(1).toString(),
                        "epoch",
                        "1.local",
                        "machine",
                        "127.10.11.22"));
    }

    @Test
    void whatIsKeptForeverDoesNotExpire() {
        TestCluster cluster = TestCluster.create();
        cluster.put(new PolicyResource("month", Retention.FOREVER, PolicyResource.GreenAt.LOCAL)
                .toResource(new UUID(0x70, 1)));
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        assertThat(JobPlanner.catalogRow(cluster.lookup(), job, 0, Map.of()).expiryMicros())
                .isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aBackupOrderDialsLocalAddressesWhileLocalIsActive() {
        TestCluster cluster = TestCluster.create();
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        JobOrder order = JobOrderFactory.backupOrder(cluster.lookup(), job, context(TestCluster.FIRST));
        assertThat(order.getContext()).isEqualTo(context(TestCluster.FIRST));
        assertThat(order.getJob()).isEqualTo(WireCodec.bytes(TestCluster.jobId(1)));
        assertThat(order.getInput()).isEqualTo("127.10.11.22:3456?READ?/data");
        assertThat(order.getOutput()).isEqualTo(OUTPUT);
        assertThat(order.getBackup().getPiece()).isEqualTo(WireCodec.bytes(TestCluster.pieceId(1)));
        assertThat(order.getBackup().getLevel()).isEqualTo("full");
        assertThat(order.getBackup().getChunking().getAverage()).isEqualTo(Chunking.DEFAULT.averageBytes());
        assertThat(order.getBackup().getFields().getLocation()).isEqualTo(OUTPUT);
        assertThat(JobPlanner.agentOf(cluster.lookup(), job)).isEqualTo(Endpoint.parse("127.10.11.22:3456"));
    }

    @Test
    void aBackupOrderSaysWhatTheClientLeavesOut() {
        TestCluster cluster = TestCluster.create();
        cluster.set(
                TestCluster.CRIT,
                Map.of("exclude", "*.tmp\n/var/cache\n/data/old", "oneFileSystem", "true", "snapshot", "true"));
        Job job = JobPlanner.backup(
                cluster.lookup(),
                cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                "/data",
                TestCluster.jobId(1),
                TestCluster.pieceId(1));
        assertThat(job.pairs().getFirst().input().toString())
                .isEqualTo("127.10.11.22:3456?READ:snap,one-file-system?/data");
        assertThat(JobPlanner.fromSnapshot(job)).isEqualTo(job);
        JobOrder order = JobOrderFactory.backupOrder(
                cluster.lookup(), cluster.backup(TestCluster.CRIT, 1), context(TestCluster.FIRST));
        assertThat(order.getBackup().getExcludeList())
                .as("a path below the source counts from there")
                .containsExactly("*.tmp", "/var/cache", "/old");
    }

    @Test
    void theExcludesOfAGroupPrecedeThoseOfItsClient() {
        TestCluster cluster = TestCluster.create()
                .set(TestCluster.GROUP, Map.of("exclude", "*.tmp\n/data/old"))
                .set(TestCluster.CRIT, Map.of("sourcePath", "/data", "exclude", "!keep.tmp"));
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        JobOrder order = JobOrderFactory.backupOrder(cluster.lookup(), job, context(TestCluster.FIRST));
        assertThat(order.getBackup().getExcludeList()).containsExactly("*.tmp", "/old", "!keep.tmp");
    }

    @Test
    void aPatternCountsFromEachSource() {
        List<String> both = List.of("/srv/a[1]", "/srv/b");
        assertThat(JobOrderFactory.anchorExclude("/srv", both, "!/tmp")).containsExactly("!/a\\[1\\]/tmp", "!/b/tmp");
        assertThat(JobOrderFactory.anchorExclude("/srv", both, "/srv/b/tmp")).containsExactly("/b/tmp");
        assertThat(JobOrderFactory.anchorExclude("/", List.of("/home", "/etc"), "/home/x"))
                .containsExactly("/home/x");
        assertThat(JobOrderFactory.anchorExclude("/", List.of("/home", "/etc"), "/x"))
                .containsExactly("/home/x", "/etc/x");
        assertThat(JobOrderFactory.anchorExclude("/srv", both, "*.tmp")).containsExactly("*.tmp");
    }

    @Test
    void severalSourcesAreOnePieceOfTheFolderThatTheyAreIn() {
        TestCluster cluster = TestCluster.create();
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "/data/a\n/data/b/c"));
        JobRecord job = cluster.open(
                JobPlanner.backup(
                        cluster.lookup(),
                        cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                        TestCluster.jobId(1),
                        TestCluster.pieceId(1)),
                "backup",
                TestCluster.CRIT,
                "full");
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "/data/z")); // the job is what it was when it began
        JobOrder order = JobOrderFactory.backupOrder(cluster.lookup(), job, context(TestCluster.FIRST));
        assertThat(order.getInput()).isEqualTo("127.10.11.22:3456?READ:source:/data/a,source:/data/b/c?/data");
        assertThat(order.getBackup().getFields().getOptionalMap()).containsEntry("sources", "/data/a\n/data/b/c");
    }

    @Test
    void aBackupOrderDialsDrAddressesWhileDrIsActiveAndIsCataloguedLogically() {
        TestCluster cluster = TestCluster.create().failover(DR);
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        JobOrder order = JobOrderFactory.backupOrder(cluster.lookup(), job, context(DR));
        assertThat(order.getInput()).isEqualTo("127.50.4.22:3456?READ?/data");
        assertThat(order.getOutput())
                .isEqualTo("127.50.4.4:3456?WRITE:IP:127.50.4.4,dedupe,catalog:main,piece:"
                        + TestCluster.pieceId(1)
                        + "?/mtree/backup/"
                        + TestCluster.CRIT);
        assertThat(order.getBackup().getFields().getLocation()).isEqualTo(OUTPUT);
        assertThat(order.getBackup().getFields().getOptionalMap()).containsEntry("epoch", "2.dr");
        assertThat(JobPlanner.agentOf(cluster.lookup(), job)).isEqualTo(Endpoint.parse("127.50.4.22:3456"));
    }

    @Test
    void aBackupWithoutDrAddressIsRefusedWhileDrIsActive() {
        TestCluster cluster = TestCluster.create().failover(DR);
        JobRecord job = cluster.backup(TestCluster.NONCRIT, 1);
        ApiException refusal = catchThrowableOfType(
                ApiException.class, () -> JobOrderFactory.backupOrder(cluster.lookup(), job, context(DR)));
        assertThat(refusal.kind()).isEqualTo(ApiException.Kind.REFUSED);
        assertThat(refusal).hasMessageContaining("127.10.11.23:3456");
    }

    /** Reserved characters, an address that must not be rewritten, spaces, and an empty path. */
    @Test
    void aNewLeaderRebuildsTheSameRestoreOrder() {
        List<String> include = List.of(
                "etc/hosts", "a,b?c%d:e", "127.10.11.45", "127.10.11.44:6543", "overwrite", "with space/ä/日本", "");
        TestCluster local = TestCluster.create();
        CatalogRecord row = piece(local);
        for (Overwrite overwrite : Overwrite.values()) {
            TestCluster cluster = local.failover(DR);
            JobRecord job = restore(cluster, row, TestCluster.CRIT, include, overwrite);
            JobOrder order =
                    JobOrderFactory.restoreOrder(cluster.lookup(), job, row, TestCluster.chunkId(1), context(DR));
            assertThat(order.getRestore().getIncludeList()).isEqualTo(include);
            assertThat(order.getRestore().getOverwrite().name()).isEqualTo(overwrite.name());

            StateQueries leader = cluster.reread();
            JobRecord reread = leader.state().job(job.id()).orElseThrow();
            assertThat(JobOrderFactory.restoreOrder(leader, reread, row, TestCluster.chunkId(1), context(DR)))
                    .isEqualTo(order);
        }
    }

    @Test
    void aNewLeaderRebuildsTheSameBackupOrder() {
        TestCluster cluster = TestCluster.create();
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        JobOrder order = JobOrderFactory.backupOrder(cluster.lookup(), job, context(TestCluster.FIRST));
        StateQueries leader = cluster.reread();
        assertThat(JobOrderFactory.backupOrder(
                        leader, leader.state().job(job.id()).orElseThrow(), context(TestCluster.FIRST)))
                .isEqualTo(order);
    }

    @Test
    void aRestoreOrderDialsDrAddressesWhileDrIsActive() {
        TestCluster local = TestCluster.create();
        CatalogRecord row = piece(local);
        TestCluster cluster = local.failover(DR);
        JobRecord job = restore(cluster, row, TestCluster.CRIT, List.of("etc"), Overwrite.ALWAYS);
        JobOrder order = JobOrderFactory.restoreOrder(cluster.lookup(), job, row, TestCluster.chunkId(1), context(DR));
        assertThat(order.getInput())
                .isEqualTo("127.50.4.4:3456?READ:IP:127.50.4.4,dedupe,piece:"
                        + TestCluster.pieceId(1)
                        + "?/mtree/backup/"
                        + TestCluster.CRIT);
        assertThat(order.getOutput()).isEqualTo("127.50.4.22:3456?WRITE:overwrite,include:etc?/target");
        assertThat(order.getRestore().getTarget()).isEqualTo("/target");
        assertThat(order.getRestore().getPiece()).isEqualTo(WireCodec.bytes(row.piece()));
        assertThat(order.getRestore().getTold().getBytes()).isEqualTo(row.sizeBytes());
        assertThat(order.getRestore().getPieceHeader()).isEqualTo(WireCodec.bytes(TestCluster.chunkId(1)));
        assertThat(JobPlanner.agentOf(cluster.lookup(), job)).isEqualTo(Endpoint.parse("127.50.4.22:3456"));
    }

    @Test
    void aRestoreReadsFromTheSiteThatKeepsThePiece() {
        TestCluster cluster = TestCluster.create();
        JobRecord done = cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
        CatalogRecord row = done.row().orElseThrow();
        assertThat(JobPlanner.singleSiteHint(cluster.lookup(), row.piece())).isEmpty();
        cluster.expireAt(Site.LOCAL, done);
        JobRecord job = restore(cluster, row, TestCluster.CRIT, List.of(), Overwrite.REFUSE);
        JobOrder order = JobOrderFactory.restoreOrder(
                cluster.lookup(), job, row, TestCluster.chunkId(1), context(TestCluster.FIRST));
        String atDr = "127.50.4.4:3456?READ:IP:127.50.4.4,dedupe,piece:" + row.piece();
        assertThat(order.getInput()).startsWith(atDr);
        assertThat(order.getOutput()).startsWith("127.10.11.22:3456?");
        assertThat(JobPlanner.singleSiteHint(cluster.lookup(), row.piece())).contains("Only site dr");

        // Declared lost, it is not asked; its counterpart is all there is.
        cluster.apply(new StateCommand.AbandonSite(Site.DR, "ada", "burnt"));
        assertThat(cluster.lookup().onlySiteKeeping(row.piece())).isEmpty();
        assertThat(cluster.lookup()
                        .toPhysicalForRead(job.job().pairs().getFirst().input(), row.piece()))
                .hasToString(order.getInput()
                        .replace("127.50.4.4:3456", TestCluster.STORAGE)
                        .replace("127.50.4.4", "127.10.11.45"));
    }

    @Test
    void aRowExpiresWhereItIsKeptLonger() {
        TestCluster cluster = TestCluster.create();
        cluster.put(new PolicyResource(
                        "month",
                        Retention.parse("P30D"),
                        Optional.of(Retention.parse("P90D")),
                        false,
                        PolicyResource.GreenAt.LOCAL,
                        Duration.ZERO,
                        Optional.empty(),
                        Optional.empty(),
                        PolicyResource.USUAL_SHRINK,
                        Optional.empty(),
                        false,
                        Optional.empty(),
                        Optional.empty())
                .toResource(new UUID(0x70, 1)));
        JobRecord job = cluster.backup(TestCluster.CRIT, 1);
        assertThat(JobPlanner.catalogRow(cluster.lookup(), job, 0, Map.of()).expiryMicros())
                .isEqualTo(job.openedMicros() + 90 * 86_400 * TestCluster.SECOND);
    }

    @Test
    void anotherClientsDataIsRefusedByName() {
        TestCluster cluster = TestCluster.create();
        CatalogRecord row = piece(cluster);
        JobPlanner.requireReadable(
                row, cluster.lookup().client(TestCluster.CRIT).orElseThrow(), null);
        ApiException refusal = catchThrowableOfType(
                ApiException.class,
                () -> JobPlanner.requireReadable(
                        row, cluster.lookup().client(TestCluster.NONCRIT).orElseThrow(), null));
        assertThat(refusal.kind()).isEqualTo(ApiException.Kind.REFUSED);
        assertThat(refusal).hasMessageContaining("belongs to client crit");
    }

    @Test
    void aJobOfAClientThatIsGoneSaysSo() {
        TestCluster cluster = TestCluster.create();
        JobRecord job = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster.expire(job).delete(TestCluster.CRIT);
        StateQueries lookup = cluster.lookup();
        assertThatThrownBy(() -> JobPlanner.clientOf(lookup, job))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.kind()).isEqualTo(ApiException.Kind.NOT_FOUND))
                .hasMessageContaining(TestCluster.CRIT.toString());
        assertThatThrownBy(() -> JobPlanner.domainKeyOf(lookup, job.row().orElseThrow()))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.kind()).isEqualTo(ApiException.Kind.REFUSED))
                .hasMessageContaining("crit")
                .hasMessageContaining(TestCluster.pieceId(1).toString());
    }

    @Test
    void aTicketIsForOnePieceAndShowsTheClientsOwnAlone() {
        TestCluster cluster = TestCluster.create();
        JobRecord first = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        JobRecord expired = cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        cluster.complete(cluster.backup(TestCluster.NONCRIT, 3));
        JobRecord second = cluster.complete(cluster.backup(TestCluster.CRIT, 4));
        cluster.markProtected(expired);
        cluster.expire(cluster.job(expired.id()));
        JobRecord job = cluster.backup(TestCluster.CRIT, 5);

        TicketBody ticket = JobOrderFactory.backupTicket(cluster.lookup(), job).build();
        assertThat(ticket.getAgent()).isEqualTo(TestCluster.CRIT.toString());
        assertThat(WireCodec.uuid(ticket.getPiece(), "piece")).isEqualTo(TestCluster.pieceId(5));
        assertThat(WireCodec.uuid(ticket.getJob(), "job")).isEqualTo(job.id());
        assertThat(ticket.getFields().getClientName()).isEqualTo("crit");
        assertThat(WireCodec.chunkIds(ticket.getPieces(), 9))
                .containsExactly(
                        second.pieceHeader().orElseThrow(), first.pieceHeader().orElseThrow());

        ChunkId header = first.pieceHeader().orElseThrow();
        TicketBody reading = JobOrderFactory.readTicket(
                        job.id(), cluster.lookup().client("noncrit"), TestCluster.DOMAIN, header)
                .build();
        assertThat(reading.getAgent()).isEqualTo(TestCluster.NONCRIT.toString());
        assertThat(WireCodec.chunkIds(reading.getPieces(), 9)).containsExactly(header);
        assertThat(reading.getPiece().isEmpty()).isTrue();
    }

    @Test
    void anAgentKnowsTheParametersOfARestore() {
        TestCluster cluster = TestCluster.create();
        CatalogRecord row = piece(cluster);
        Job planned = JobPlanner.restore(
                row,
                cluster.lookup().client(TestCluster.CRIT).orElseThrow(),
                RestoreSpec.to("/target")
                        .withPaths("etc", List.of("etc/fstab"))
                        .withOverwrite(Overwrite.OLDER)
                        .with(RestoreSpec.Flag.DRY_RUN)
                        .with(RestoreSpec.Flag.NUMERIC_OWNERS),
                TestCluster.jobId(2));
        JobRecord job = cluster.open(planned, "restore", TestCluster.CRIT, "");
        JobOrder order = JobOrderFactory.restoreOrder(cluster.lookup(), job, row, TestCluster.chunkId(1), context(DR));
        Identifier output = Identifier.parse(order.getOutput());
        assertThat(output.has("numeric-owners")).isTrue();
        FilesMethod files = new FilesMethod("test", Path.of("cache"), 1, InstantSource.system());
        assertThat(new MethodRegistry(files, List.of()).forTarget(output)).isSameAs(files);
        assertThat(JobDrainPlanner.checkpointMessage(job, Optional.empty()))
                .as("no command that would restore the whole piece there")
                .endsWith("as before, with --overwrite changed --numeric-owners");
    }
}
