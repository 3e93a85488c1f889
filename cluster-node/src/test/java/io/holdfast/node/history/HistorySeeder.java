package io.holdfast.node.history;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.ClusterFolderLayout;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogLocation;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.replication.raft.SnapshotInstaller;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Uuid7;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Gatherers;

/**
 * Gives a new cluster of two nodes, which has run once and is stopped, the past that {@code ops/bench/console} needs: clients
 * that were backed up three times a day, and restored once a week, by a policy with an RPO and an RTO. The record is made by its own commands, the catalogs by their own code. The stores get
 * a sealed, empty tree for each job of the record, since they check that; older pieces are rows alone. No agent runs.
 */
public final class HistorySeeder {
    private static final Duration APART = Duration.ofHours(8);
    private static final FileAttributes PLAIN =
            new FileAttributes(0755, 0, 0, "root", "root", new Timestamp(0, 0), 0, new TreeMap<>());

    private final Random dice = new Random(14);
    private final UUID session = UUID.randomUUID();
    private final List<Source> sources = new ArrayList<>();
    private final List<FolderChunkStore> stores;
    private ClusterState state;
    private long index;
    private long now;

    private record Source(StateQueries.Client client, ClientKeys keys, Reference root, long bytes) {}

    private HistorySeeder(LogTail tail, List<FolderChunkStore> stores) {
        this.state = tail.materialize();
        this.index = tail.lastIndex() + 1000; // the store's copy may be a little behind the log
        this.stores = stores;
    }

    /** FOLDER PASSPHRASE_FILE CLIENTS BACKUPS_OF_EACH [PORTAL_FOLDER]; the first is the one that {@code init} has made. With the last, see {@link OwnerSeeder}. */
    public static void main(String[] args) throws Exception {
        NodeConfig local = NodeConfig.load(Path.of(args[0], "nodes/l1/node.yml"));
        NodeConfig dr = NodeConfig.load(Path.of(args[0], "nodes/d1/node.yml"));
        LogTail tail = StateBackupFile.read(
                        new NodeStoreBinding(local).storeFolder(),
                        ClusterFolderLayout.readClusterKey(local.identity()),
                        System.err::println)
                .orElseThrow()
                .tail();
        try (FolderChunkStore one = store(local);
                FolderChunkStore other = store(dr);
                CatalogDatabase catalog = CatalogLocation.open(local)) {
            HistorySeeder grown = new HistorySeeder(tail, List.of(one, other));
            grown.grow(
                    catalog,
                    Files.readString(Path.of(args[1])).strip(),
                    Integer.parseInt(args[2]),
                    Integer.parseInt(args[3]));
            if (args.length > 4) {
                new OwnerSeeder(
                                Path.of(args[0]),
                                Files.readString(Path.of(args[1])).strip(),
                                local)
                        .grow(grown.state, Path.of(args[4]), grown::put);
            }
            for (NodeConfig node : List.of(local, dr)) {
                SnapshotInstaller.plant(
                        node.data().resolve("raft"), tail.lineage(), grown.state, tail.lastTerm(), grown.index);
            }
            System.out.printf(
                    "%,d clients, %,d pieces, %,d jobs in the record, %,d of them restores%n",
                    grown.sources.size(),
                    catalog.status().pieces(),
                    grown.state.jobs().size(),
                    grown.state.restores().size());
        }
        copyRows(CatalogLocation.folder(local), CatalogLocation.folder(dr));
    }

    private static FolderChunkStore store(NodeConfig node) throws IOException {
        return FolderChunkStore.open(new NodeStoreBinding(node).storeFolder(), FolderChunkStore.Options.DEFAULT);
    }

    private static void copyRows(Path from, Path to) throws SQLException {
        try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + to.resolve("catalog.db"));
                Statement sql = database.createStatement()) {
            sql.execute("ATTACH '" + from.resolve("catalog.db").toString().replace("'", "''") + "' AS made");
            for (String table : List.of("piece", "piece_optional", "history_run", "history_day")) {
                sql.execute("INSERT INTO main." + table + " SELECT * FROM made." + table);
            }
        }
    }

    private void grow(CatalogDatabase catalog, String passphrase, int clients, int backups) throws Exception {
        // The next start is hours away, so that none falls into a measurement.
        Instant last = Instant.now().truncatedTo(ChronoUnit.HOURS).minus(Duration.ofHours(1));
        now = last.minus(APART.multipliedBy(backups)).toEpochMilli() * 1000;
        Resource schedule = state.resources(Resource.Type.SCHEDULE).stream()
                .map(VersionedResource::resource)
                .filter(s -> !ScheduleResource.of(s).isOfRehearsals())
                .findFirst()
                .orElseThrow();
        int hour = last.atZone(ZoneOffset.UTC).getHour() % 8;
        put(new ScheduleResource(
                        schedule.name(),
                        CronSchedule.parse("0 %d,%d,%d * * *".formatted(hour, hour + 8, hour + 16)),
                        ZoneOffset.UTC,
                        "incremental")
                .toResource(schedule.id()));
        put(ResourceView.of(state.resources(Resource.Type.POLICY).getFirst().resource(), 0)
                .with("rpo", "4d")
                .with("rto", "4h")
                .toResource());
        DomainKeyResource key = DomainKeyResource.of(
                state.resources(Resource.Type.DOMAIN_KEY).getFirst().resource());
        UnlockedDomainKeys domain = UnlockedDomainKeys.open(key, passphrase.toCharArray());
        for (int n = 0; n < clients; n++) {
            addClient(n, key, domain);
        }
        for (int age = backups - 1; age >= 0; age--) {
            for (List<Source> some : sources.stream()
                    .gather(Gatherers.windowFixed(CatalogDatabase.MAX_BATCH))
                    .toList()) {
                backUp(
                        some,
                        last.minus(APART.multipliedBy(age)),
                        (age - 1) * clients <= ClusterState.MAX_JOBS,
                        catalog);
            }
        }
    }

    private void addClient(int n, DomainKeyResource key, UnlockedDomainKeys domain) throws IOException {
        UUID id = Uuid7.of(now / 1000, dice);
        String host = "." + n / 250 + "." + (1 + n % 250);
        boolean critical = n % 3 == 0;
        String kind = List.of("db", "files", "mail", "web").get(n % 4);
        ClientResource client = new ClientResource(
                kind + "-" + n,
                Endpoint.of("127.71" + host, 3456),
                Optional.of(Endpoint.of("127.72" + host, 3456)).filter(_ -> critical),
                List.of("/srv/" + kind),
                critical,
                "ada",
                key.name(),
                ClusterFolderCreator.DEFAULT_GROUP,
                Optional.empty(),
                false,
                BackupRules.NONE,
                Optional.empty(),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                false);
        put(client.toResource(id));
        ClientKeys keys = ClientKeys.create(
                key.domain(), id, domain.secret(), domain.recoveryKey().publicKey(), new SecureRandom());
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            ManifestWriter tree = new ManifestWriter((plain, children) -> {
                ChunkSealer.Sealed node = sealer.node(plain, children);
                for (FolderChunkStore store : stores) {
                    store.append(session, node.frame(), 0, node.frame().length);
                }
                return node.reference();
            });
            Reference root =
                    tree.writeRoot(ManifestEntry.directory(new byte[0], PLAIN, tree.writeDirectory(List.of())));
            sources.add(new Source(new StateQueries.Client(id, client), keys, root, dice.nextLong(1L << 30, 1L << 39)));
        }
    }

    /** One start of the schedule. Each client fails for two days in a row, about once in 200. */
    private void backUp(List<Source> some, Instant due, boolean recorded, CatalogDatabase catalog) throws Exception {
        List<CatalogPiece> rows = new ArrayList<>();
        AddHistoryRequest.Builder history = AddHistoryRequest.newBuilder();
        List<Future<?>> commits = new ArrayList<>();
        try (ExecutorService together = Executors.newFixedThreadPool(32)) {
            for (Source source : some) {
                ClusterState before = state;
                long at = index;
                JobRecord job = open(source, due);
                if (Math.floorMod(source.client().id().hashCode() + due.getEpochSecond() / 172_800, 100) == 0) {
                    apply(new StateCommand.JobEnded(
                            job.id(),
                            JobState.FAILED,
                            Optional.empty(),
                            Optional.empty(),
                            JobTotals.NONE,
                            "The agent did not answer for 30 s. Start the agent, then run the job again",
                            EndReason.AGENT_UNREACHABLE,
                            Optional.empty()));
                } else {
                    PieceHeader piece = complete(source, job);
                    rows.add(new CatalogPiece(new CatalogRow(piece.record(), piece.id()), Optional.empty()));
                    if (recorded && dice.nextInt(21) == 0) {
                        restore(source, piece.record());
                    }
                    if (recorded) {
                        stores.forEach(
                                store -> commits.add(together.submit(() -> store.commitPiece(session, piece.frame()))));
                    }
                }
                JobRecord ended = state.job(job.id()).orElseThrow();
                history.addRuns(HistoryRunExtractor.of(
                        ended, HistoryRunExtractor.outcome(ended).orElseThrow()));
                if (!recorded) {
                    state = before;
                    index = at;
                }
            }
            catalog.copy(state.epoch(), session, rows, OptionalLong.empty(), _ -> true);
            catalog.addHistory(state.epoch(), history.build());
        }
        for (Future<?> commit : commits) {
            commit.get();
        }
    }

    private JobRecord open(Source source, Instant due) {
        UUID id = ScheduledJobIds.jobId(source.client().id(), due.toEpochMilli());
        now = due.toEpochMilli() * 1000 + dice.nextInt(60_000_000);
        apply(new StateCommand.JobOpened(
                JobPlanner.backup(StateQueries.of(state), source.client(), id, JobPlanner.pieceIdFor(id)),
                "backup",
                source.client().id(),
                "incremental"));
        now += dice.nextInt(30_000_000, 600_000_000);
        return state.job(id).orElseThrow();
    }

    private PieceHeader complete(Source source, JobRecord job) {
        CatalogRecord row = JobPlanner.catalogRow(StateQueries.of(state), job, source.bytes(), Map.of());
        PieceHeader piece = PieceHeader.seal(row, job.id(), false, Chunking.DEFAULT, source.root(), source.keys());
        long read = source.bytes() / dice.nextInt(50, 200);
        apply(new StateCommand.JobEnded(
                job.id(),
                JobState.COMPLETE,
                Optional.of(row),
                Optional.of(piece.id()),
                new JobTotals(184_220, 183_902, source.bytes(), read, read / 2, read / 3, 0),
                "",
                Optional.empty()));
        apply(new StateCommand.ProtectedMark(job.id()));
        return piece;
    }

    private void restore(Source source, CatalogRecord row) {
        UUID id = Uuid7.of(now / 1000, dice);
        apply(new StateCommand.JobOpened(
                JobPlanner.restore(row, source.client(), RestoreSpec.to("/restored"), id),
                "restore",
                source.client().id(),
                ""));
        now += dice.nextInt(60_000_000, 1_800_000_000);
        apply(new StateCommand.JobEnded(
                id,
                JobState.COMPLETE,
                Optional.empty(),
                Optional.empty(),
                new JobTotals(184_220, 0, source.bytes(), source.bytes(), 0, 0, 0),
                "",
                Optional.empty()));
    }

    private void put(Resource resource) {
        apply(new StateCommand.PutResource(resource, StateCommand.ANY_VERSION));
    }

    private void apply(StateCommand command) {
        LogEntryResult applied =
                state.apply(new CommandEntry(new UUID(14, ++index), state.epoch(), now, command), index);
        if (applied.reply() instanceof CommandReply.Refused refused) {
            throw new IllegalStateException(refused.message());
        }
        state = applied.state();
    }
}
