package io.holdfast.node.recovery;

import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.Keyring;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.NodeStoreBinding;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.ResourceSeedFile;
import io.holdfast.node.init.UnlockedDomainKeys;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.StateBackupWriter;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.ReferentialIntegrity;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.DomainKeyResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Uuid7;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A cluster of one site that never ran: the folder that {@code init} makes, a record made by commands, and backups that are sealed
 * into its store as an agent would. As a program it makes what {@code ops/bench/catalog-rebuild} times.
 */
public final class StoredCluster implements AutoCloseable {
    private static final String PASSPHRASE = "correct horse battery staple";
    private static final int FILES_A_FOLDER = 100;
    private static final FileAttributes PLAIN =
            new FileAttributes(0644, 0, 0, "root", "root", new Timestamp(0, 0), 0, new TreeMap<>());

    final Path mbr;
    final Path passphrase;
    final Path store;
    final NodeConfig node;
    private final SecureRandom random = new SecureRandom();
    private final UUID session = UUID.randomUUID();
    private final Mbr first;
    private final DomainKeyResource key;
    private final UnlockedDomainKeys domain;
    private final FolderChunkStore frames;
    private ClusterState state = ClusterState.empty();
    private long index;
    private long written;

    /** What a command printed, and its exit code. */
    record Said(int exit, String out, String err) {}

    StoredCluster(Path folder) throws Exception {
        Path cluster = folder.resolve("cluster");
        passphrase = Files.writeString(folder.resolve("passphrase"), PASSPHRASE);
        Said init = holdfast(
                "init",
                cluster,
                "--name",
                "acme",
                "--local",
                "127.61.1.44",
                "--storage-port",
                7654,
                "--passphrase-file",
                passphrase);
        if (init.exit() != 0) {
            throw new IOException(init.err());
        }
        mbr = cluster.resolve("mbr.json");
        node = NodeConfig.load(cluster.resolve("nodes/l1/node.yml"));
        store = new NodeStoreBinding(node).storeFolder();
        first = MbrNodeBootstrap.readUnverified(mbr);
        apply(StateCommand.EpochChange.first(first.epoch(), first.lineage(), "init"));
        apply(new StateCommand.PutMbr(first));
        ReferentialIntegrity.inDependencyOrder(ResourceSeedFile.read(cluster.resolve("resources.json")))
                .forEach(r -> apply(new StateCommand.PutResource(r, StateCommand.MUST_NOT_EXIST)));
        key = DomainKeyResource.of(
                state.resources(Resource.Type.DOMAIN_KEY).getFirst().resource());
        domain = UnlockedDomainKeys.open(key, PASSPHRASE.toCharArray());
        frames = FolderChunkStore.open(store, FolderChunkStore.Options.DEFAULT);
    }

    /** FOLDER FILES BACKUPS: so many files in all, no two of them equal, in so many backups. */
    public static void main(String[] args) throws Exception {
        int backups = Integer.parseInt(args[2]);
        try (StoredCluster cluster = new StoredCluster(Path.of(args[0]))) {
            ClientKeys client = cluster.client("bench");
            for (int i = 0; i < backups; i++) {
                cluster.end(cluster.commit(cluster.open(client), client, Integer.parseInt(args[1]) / backups));
            }
            cluster.copier().close();
        }
    }

    static Said holdfast(Object... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = HoldfastCommand.run(
                new PrintWriter(out),
                new PrintWriter(err),
                Stream.of(args).map(String::valueOf).toArray(String[]::new));
        return new Said(exit, out.toString(), err.toString());
    }

    void apply(StateCommand command) {
        LogEntryResult applied = state.apply(
                new CommandEntry(UUID.randomUUID(), first.epoch(), System.currentTimeMillis() * 1_000, command),
                ++index);
        if (applied.reply() instanceof CommandReply.Refused refused) {
            throw new IllegalStateException(refused.message());
        }
        state = applied.state();
    }

    /** Adds a group like the default one, and returns its name. */
    String group(String name) {
        Resource like = state.resources(Resource.Type.GROUP).getFirst().resource();
        apply(new StateCommand.PutResource(
                new Resource(
                        UUID.randomUUID(),
                        like.domain(),
                        like.category(),
                        name,
                        like.type(),
                        like.info(),
                        like.catalog(),
                        like.optional()),
                StateCommand.MUST_NOT_EXIST));
        return name;
    }

    DomainKeyResource keyUnder(Keyring.Unlocked keyring) {
        return domain.resealed(key, keyring, random);
    }

    ClientKeys client(String name) {
        return client(name, ClusterFolderCreator.DEFAULT_GROUP);
    }

    ClientKeys client(String name, String group) {
        UUID id = UUID.randomUUID();
        apply(new StateCommand.PutResource(
                new ClientResource(
                                name,
                                Endpoint.of(name + ".example", 3456),
                                Optional.empty(),
                                List.of("/data"),
                                false,
                                "ada",
                                key.name(),
                                group,
                                Optional.empty(),
                                false,
                                BackupRules.NONE,
                                Optional.empty(),
                                false,
                                ClientResource.DEFAULT_AWAY_LIMIT,
                                false,
                                false,
                                false)
                        .toResource(id),
                StateCommand.MUST_NOT_EXIST));
        return ClientKeys.create(
                key.domain(), id, domain.secret(), domain.recoveryKey().publicKey(), random);
    }

    /** Begins a backup in the record. */
    JobRecord open(ClientKeys client) {
        StateQueries lookup = StateQueries.of(state);
        UUID id = Uuid7.of(System.currentTimeMillis(), random);
        apply(new StateCommand.JobOpened(
                JobPlanner.backup(lookup, lookup.client(client.client()).orElseThrow(), id, JobPlanner.pieceIdFor(id)),
                "backup",
                client.client(),
                "full"));
        return state.job(id).orElseThrow();
    }

    /** Puts its piece into the store, with files of eight bytes. */
    PieceHeader commit(JobRecord job, ClientKeys client, int files) throws IOException {
        return commit(job, client, files, 1);
    }

    /** The same, with files that name their one chunk so many times. */
    PieceHeader commit(JobRecord job, ClientKeys client, int files, int times) throws IOException {
        try (ChunkSealer sealer = new ChunkSealer(client)) {
            ManifestWriter manifest = new ManifestWriter((plain, children) -> put(sealer.node(plain, children)));
            List<ManifestEntry> folders = new ArrayList<>();
            for (int from = 0; from < files; from += FILES_A_FOLDER) {
                List<ManifestEntry> entries = new ArrayList<>();
                for (int i = from; i < Math.min(files, from + FILES_A_FOLDER); i++) {
                    byte[] content =
                            ByteBuffer.allocate(Long.BYTES).putLong(++written).array();
                    entries.add(ManifestEntry.file(
                            name(i),
                            PLAIN,
                            content.length,
                            0,
                            Collections.nCopies(times, put(sealer.data(content, 0, content.length)))));
                }
                folders.add(ManifestEntry.directory(name(from), PLAIN, manifest.writeDirectory(entries)));
            }
            Reference root =
                    manifest.writeRoot(ManifestEntry.directory(new byte[0], PLAIN, manifest.writeDirectory(folders)));
            PieceHeader header = PieceHeader.seal(
                    JobPlanner.catalogRow(
                            StateQueries.of(state),
                            job,
                            (long) files * Long.BYTES,
                            Map.of("files", Integer.toString(files))),
                    job.id(),
                    false,
                    first.chunking(),
                    root,
                    client);
            frames.commitPiece(session, header.frame());
            return header;
        }
    }

    private static byte[] name(int number) {
        return Long.toString(10_000_000_000L + number).getBytes(StandardCharsets.US_ASCII);
    }

    private Reference put(ChunkSealer.Sealed sealed) throws IOException {
        frames.append(session, sealed.frame(), 0, sealed.frame().length);
        return sealed.reference();
    }

    /** Ends its job in the record. */
    void end(PieceHeader piece) {
        apply(new StateCommand.JobEnded(
                piece.job(),
                JobState.COMPLETE,
                Optional.of(piece.record()),
                Optional.of(piece.id()),
                JobTotals.NONE,
                "",
                Optional.empty()));
    }

    LogTail tail() {
        return LogTail.of(first.lineage(), 1, index, state, List.of());
    }

    /** Copies the record when it is closed. */
    StateBackupWriter copier() throws IOException {
        return new StateBackupWriter(node, this::tail, first::epoch, InstantSource.system());
    }

    @Override
    public void close() throws IOException {
        frames.close();
    }
}
