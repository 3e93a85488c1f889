package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.RecoveryKey;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.ReferentialIntegrity;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Job;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The cluster of the worked example, as a state that is built by its own commands. Each entry is one
 * second after the one before.
 */
public final class TestCluster {
    public static final UUID CLUSTER = new UUID(0xc1, 1);
    public static final UUID LOCAL_LINEAGE = new UUID(0x11, 1);
    public static final UUID CRIT = new UUID(0xc11, 1);
    public static final UUID NONCRIT = new UUID(0xc11, 2);
    public static final UUID GROUP = new UUID(0x64, 1);
    public static final UUID NIGHTLY = new UUID(0x5c, 1);
    static final UUID KEY = new UUID(0x6b, 1);
    public static final UUID DOMAIN = new UUID(0x6b, 2);
    public static final Epoch FIRST = new Epoch(1, Site.LOCAL);
    public static final long START = 1_700_000_000_000_000L;
    public static final long SECOND = 1_000_000L;
    public static final String STORAGE = "127.10.11.44:6543";
    public static final String LOCATION = "/mtree/backup";

    private ClusterState state;
    private long now = START;
    private long index;
    private final List<LogTail.LogEntry> entries = new ArrayList<>();

    private TestCluster(ClusterState state) {
        this.state = state;
    }

    /** A cluster in epoch 1.local, with two clients of which only the critical one has a DR address. */
    public static TestCluster create() {
        TestCluster cluster = new TestCluster(ClusterState.empty());
        cluster.apply(FIRST, StateCommand.EpochChange.first(FIRST, LOCAL_LINEAGE, "init"));
        cluster.apply(new StateCommand.PutMbr(mbr()));
        ReferentialIntegrity.inDependencyOrder(resources()).forEach(cluster::put);
        return cluster;
    }

    public static Mbr mbr() {
        return new Mbr(
                CLUSTER,
                "acme",
                "p2-small",
                Map.of(Site.LOCAL, List.of(node("l1", "127.10.11.44")), Site.DR, List.of(node("d1", "127.50.4.4"))),
                "raft",
                "main",
                "none",
                FIRST,
                LOCAL_LINEAGE,
                Chunking.DEFAULT);
    }

    private static NodeAddress node(String id, String host) {
        return new NodeAddress(id, host, 8443, 9871, 9872, Set.of("backup-server", "catalog-server", "storage"));
    }

    private static List<Resource> resources() {
        return List.of(
                client("crit", "127.10.11.22:3456", "127.50.4.22:3456").toResource(CRIT),
                client("noncrit", "127.10.11.23:3456", "").toResource(NONCRIT),
                new GroupResource("daily", "nightly", "month", "disk").toResource(GROUP),
                new ScheduleResource("nightly", CronSchedule.parse("30 2 * * *"), ZoneOffset.UTC, "incremental")
                        .toResource(NIGHTLY),
                new PolicyResource("month", Retention.of(Duration.ofDays(30)), PolicyResource.GreenAt.LOCAL)
                        .toResource(new UUID(0x70, 1)),
                new DeviceResource("disk", "127.10.11.45", Endpoint.parse(STORAGE), LOCATION)
                        .toResource(new UUID(0x64, 2)),
                new CatalogResource("main", Endpoint.parse("127.10.11.44:9873"), false).toResource(new UUID(0xca, 1)),
                new CatalogResource("all", Endpoint.parse("127.50.4.4:9874"), true).toResource(new UUID(0xca, 2)),
                row(STORAGE, "127.50.4.4:3456", 1),
                row("127.10.11.45", "127.50.4.4", 2),
                row("127.10.11.44:9873", "127.50.4.4:9873", 3),
                key("agent:" + CRIT + ":local", "agent:" + CRIT + ":dr", "agent:" + NONCRIT + ":local")
                        .toResource(KEY));
    }

    /** A client of group daily; {@code dr} is empty when it has no DR address. */
    public static ClientResource client(String name, String address, String dr) {
        return new ClientResource(
                name,
                Endpoint.parse(address),
                dr.isEmpty() ? Optional.empty() : Optional.of(Endpoint.parse(dr)),
                List.of("/data"),
                !dr.isEmpty(),
                "ada",
                "main",
                "daily",
                Optional.empty(),
                false,
                BackupRules.NONE,
                Optional.empty(),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                false);
    }

    private static Resource row(String local, String remote, int number) {
        return new ReplicationResource(Endpoint.parse(local), Endpoint.parse(remote))
                .toResource(new UUID(0x4e, number));
    }

    private static final byte[] DOMAIN_SECRET = new byte[ClientKeys.SECRET_BYTES];

    /** Keys of a client of {@link #DOMAIN}. */
    public static ClientKeys keys(UUID client) {
        SecureRandom random = new SecureRandom();
        return ClientKeys.create(
                DOMAIN, client, DOMAIN_SECRET, RecoveryKey.create(random).publicKey(), random);
    }

    /** The domain key with these slots; what a slot holds is its own name. */
    static DomainKeyResource key(String... slots) {
        Map<String, byte[]> map = new java.util.TreeMap<>();
        for (String slot : slots) {
            map.put(slot, ByteString.copyFromUtf8(slot).toByteArray());
        }
        return DomainKeyResource.of("main", DOMAIN, 3, map);
    }

    public ClusterState state() {
        return state;
    }

    public StateQueries lookup() {
        return StateQueries.of(state);
    }

    /** Time of the newest entry. */
    public long now() {
        return now;
    }

    /** Lets time pass. */
    public TestCluster pass(Duration time) {
        now += time.toMillis() * 1000;
        return this;
    }

    public TestCluster put(Resource resource) {
        return apply(new StateCommand.PutResource(resource, StateCommand.ANY_VERSION));
    }

    /** Changes info fields of a resource. */
    public TestCluster set(UUID resource, Map<String, String> fields) {
        Resource old = state.resource(resource).orElseThrow().resource();
        Map<String, String> info = new HashMap<>(old.info());
        info.putAll(fields);
        return put(new Resource(
                old.id(), old.domain(), old.category(), old.name(), old.type(), info, old.catalog(), old.optional()));
    }

    public TestCluster delete(UUID resource) {
        return apply(new StateCommand.DeleteResource(resource, StateCommand.ANY_VERSION));
    }

    public TestCluster apply(StateCommand command) {
        return apply(state.epoch(), command);
    }

    private TestCluster apply(Epoch epoch, StateCommand command) {
        now += SECOND;
        CommandEntry entry = new CommandEntry(new UUID(0x09, now), epoch, now, command);
        LogEntryResult applied = state.apply(entry, ++index);
        entries.add(new LogTail.LogEntry(1, index, entry.toBytes()));
        assertThat(applied.reply()).as("%s", command).isInstanceOf(CommandReply.Done.class);
        state = applied.state();
        return this;
    }

    /** What a new leader has: the same state, read back from its bytes. */
    public StateQueries reread() {
        return StateQueries.of(ClusterState.parse(state.toBytes()));
    }

    /** The other site goes on from this state by force; this cluster stays as it is. */
    public TestCluster failover(Epoch epoch) {
        return failover(epoch, 0);
    }

    /** The same; the coordinator had heard of the other site at this time. */
    public TestCluster failover(Epoch epoch, long lastContactMicros) {
        ByteString bytes = state.toBytes();
        UUID seed = new UUID(0x5e, epoch.encoded());
        TestCluster other = new TestCluster(ClusterState.empty());
        other.now = now;
        other.apply(epoch, new StateCommand.SeedBegin(seed, bytes.size(), sha256(bytes)));
        int most = 1 << 20;
        for (int at = 0; at < bytes.size(); at += most) {
            other.apply(
                    epoch,
                    new StateCommand.SeedChunk(
                            seed, at / most, bytes.substring(at, Math.min(bytes.size(), at + most))));
        }
        other.apply(
                epoch,
                new StateCommand.SeedEnd(
                        seed,
                        new StateCommand.EpochChange(
                                epoch,
                                new UUID(0x11, epoch.encoded()),
                                Optional.of(state.epochs().getLast().change().lineage()),
                                1,
                                index,
                                state.hash(),
                                EpochChangeKind.FORCED,
                                "",
                                "failover: fire",
                                "ada",
                                lastContactMicros)));
        return other;
    }

    /** A member of a lost site that is back hands over what it had of its own. */
    public TestCluster handOver(String member, TestCluster lost) {
        UUID lineage = lost.state.epochs().getLast().change().lineage();
        DivergenceReport report = DivergenceDetector.buildReport(
                member,
                lineage,
                DivergenceDetector.forkOf(lineage, lost.state, state).orElseThrow(),
                lost.state,
                lost.entries,
                1,
                lost.index,
                state);
        ByteString bytes = report.toBytes();
        UUID upload = new UUID(0x4e9, now);
        apply(new StateCommand.ReportBegin(member, upload, bytes.size(), sha256(bytes)));
        apply(new StateCommand.ReportChunk(upload, 0, bytes));
        return apply(new StateCommand.ReportEnd(upload));
    }

    /** The other site goes on from this state as planned: it has everything. */
    public TestCluster switchover(Epoch epoch) {
        return switchover(epoch, "switchover: home");
    }

    /** The same, in these words of an operator. */
    public TestCluster switchover(Epoch epoch, String reason) {
        state.unprotectedPieces().forEach(j -> apply(new StateCommand.ProtectedMark(j.id())));
        apply(new StateCommand.SwitchPrepare(epoch.site(), "home", "ada", 0));
        return apply(
                epoch,
                new StateCommand.EpochChange(
                        epoch,
                        new UUID(0x11, epoch.encoded()),
                        Optional.of(state.epochs().getLast().change().lineage()),
                        1,
                        index,
                        state.hash(),
                        EpochChangeKind.PLANNED,
                        epoch.site() == Site.DR ? "d1" : "l1",
                        reason,
                        "ada",
                        0));
    }

    /** What revokes a client's agents as of now, as far as the record tells. */
    public StateCommand revocation(UUID client) {
        String signed = "holdfast-revocation-1 %s %s agent/%s signature"
                .formatted(CLUSTER, Instant.ofEpochSecond(now() / SECOND), client);
        return new StateCommand.PutResource(
                new RevocationResource("of " + client + " at " + now(), signed, "ada", "")
                        .toResource(UUID.nameUUIDFromBytes(signed.getBytes(StandardCharsets.UTF_8))),
                StateCommand.MUST_NOT_EXIST);
    }

    /** Opens a backup. */
    public JobRecord backup(UUID client, int number) {
        return backup(client, number, "full");
    }

    public JobRecord backup(UUID client, int number, String level) {
        StateQueries lookup = lookup();
        return open(
                JobPlanner.backup(lookup, lookup.client(client).orElseThrow(), "/data", jobId(number), pieceId(number)),
                "backup",
                client,
                level);
    }

    public JobRecord open(Job job, String kind, UUID client, String level) {
        apply(new StateCommand.JobOpened(job, kind, client, level));
        return job(job.id());
    }

    public JobRecord job(UUID id) {
        return state.job(id).orElseThrow();
    }

    /** Ends a backup with a piece of 1000 source bytes. */
    public JobRecord complete(JobRecord job) {
        return complete(job, 7);
    }

    public JobRecord complete(JobRecord job, long files) {
        return complete(job, files, Map.of());
    }

    /** @param more free fields of its catalog row */
    public JobRecord complete(JobRecord job, long files, Map<String, String> more) {
        return complete(job, files, 1000, more);
    }

    public JobRecord complete(JobRecord job, long files, long bytes, Map<String, String> more) {
        CatalogRecord row = JobPlanner.catalogRow(lookup(), job, bytes, more);
        apply(new StateCommand.JobEnded(
                job.id(),
                JobState.COMPLETE,
                Optional.of(row),
                Optional.of(chunkId(job.id().getLeastSignificantBits())),
                new JobTotals(files, 3, bytes, 500, 400, 250, 0),
                "",
                Optional.empty()));
        return job(job.id());
    }

    public JobRecord end(JobRecord job, JobState end, String message) {
        return end(job, end, message, EndReason.OTHER);
    }

    public JobRecord end(JobRecord job, JobState end, String message, EndReason reason) {
        apply(new StateCommand.JobEnded(
                job.id(), end, Optional.empty(), Optional.empty(), JobTotals.NONE, message, reason, Optional.empty()));
        return job(job.id());
    }

    public JobRecord markProtected(JobRecord job) {
        apply(new StateCommand.ProtectedMark(job.id()));
        return job(job.id());
    }

    /** The piece of a protected job expires at one site. */
    public TestCluster expireAt(Site site, JobRecord job) {
        return expire(Optional.of(site), job);
    }

    /** It expires at both. */
    public TestCluster expire(JobRecord job) {
        return expire(Optional.empty(), job);
    }

    private TestCluster expire(Optional<Site> onlyAt, JobRecord job) {
        return apply(new StateCommand.Expire(
                List.of(new StateCommand.Expiring(
                        job.row().orElseThrow().piece(),
                        job.pieceHeader().orElseThrow(),
                        job.client(),
                        Optional.of(job.id()),
                        "no clause of 'P30D' keeps it")),
                "retention",
                onlyAt));
    }

    public static UUID jobId(int number) {
        return new UUID(0x10b, number);
    }

    public static UUID pieceId(int number) {
        return new UUID(0x91ece, number);
    }

    public static ChunkId chunkId(long number) {
        byte[] bytes = new byte[ChunkId.BYTES];
        Arrays.fill(bytes, (byte) number);
        return ChunkId.of(bytes);
    }

    private static ByteString sha256(ByteString bytes) {
        try {
            return ByteString.copyFrom(MessageDigest.getInstance("SHA-256").digest(bytes.toByteArray()));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }
}
