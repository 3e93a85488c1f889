package io.holdfast.node.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.holdfast.agent.config.AgentConfig;
import io.holdfast.agent.database.MariaDbDumpRewriter;
import io.holdfast.agent.database.MariaDbEventDisabler;
import io.holdfast.agent.files.FileCache;
import io.holdfast.agent.find.IndexSearch;
import io.holdfast.agent.orders.FileNameSearchPattern;
import io.holdfast.agent.orders.OwnerPermitCrypto;
import io.holdfast.agent.proto.v1.FindOrder;
import io.holdfast.agent.proto.v1.Permit;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameDecoder;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestReader;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.SealedStream;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.WrongPassphrase;
import io.holdfast.chunk.bucket.BucketSettings;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.proto.v2.Node;
import io.holdfast.common.InputFiles;
import io.holdfast.common.config.ConfigException;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.alerts.SentAlertsFile;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.config.SiteRoleFile;
import io.holdfast.node.init.AccountToken;
import io.holdfast.node.init.AlertSecretCipher;
import io.holdfast.node.init.EscrowedFiles;
import io.holdfast.node.init.MbrRecoveryKeys;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.init.UserAccount;
import io.holdfast.node.resourcefile.ClientCsvFile;
import io.holdfast.node.resourcefile.ResourceYamlFile;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.signin.IdTokenClaims;
import io.holdfast.node.signin.MockProvider;
import io.holdfast.node.signin.UsedTokenMarks;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.stores.StateBackupFile;
import io.holdfast.replication.proto.cluster.v1.Entry;
import io.holdfast.replication.proto.cluster.v1.State;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.LogTail;
import io.holdfast.replication.state.UnknownVersionException;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.AuditEntry;
import io.holdfast.standard.BackupWindow;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.CronSchedule;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Json;
import io.holdfast.standard.MbrFormat;
import io.holdfast.standard.NotedDeed;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.Release;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ResourceFormat;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.join.JoinRequest;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The parsers that need no server. Their samples are the golden files of the formats, and what the product
 * writes itself, so that they follow when a format changes.
 */
final class Targets {
    private static final UUID ID = new UUID(0x0198_0f2c_0000_7000L, 0x8000_0000_0000_0001L);
    private static final Set<Class<? extends Throwable>> FORMAT = Set.of(FormatException.class);
    private static final Set<Class<? extends Throwable>> IO = Set.of(IOException.class, FormatException.class);

    private static final Set<Class<? extends Throwable>> RECORD =
            Set.of(FormatException.class, UnknownVersionException.class);

    private final Path temp;
    private final List<Target> targets = new ArrayList<>();

    private Targets(Path temp) {
        this.temp = temp;
    }

    /** All of them, with their files in {@code temp}. */
    static List<Target> all(Path temp) throws Exception {
        Targets all = new Targets(temp);
        all.texts();
        all.sources();
        all.people();
        all.frames();
        all.names();
        all.record();
        all.files();
        all.store();
        all.targets.addAll(SettingsTargets.all(temp));
        all.targets.addAll(MariaDbTargets.all());
        PackageTargets.addTo(all.targets, temp);
        return all.targets;
    }

    private void text(String name, Consumer<String> parser, String... samples) {
        targets.add(new Target(
                name,
                Stream.of(samples).map(s -> s.getBytes(StandardCharsets.UTF_8)).toList(),
                Optional.empty(),
                bytes -> parser.accept(new String(bytes, StandardCharsets.UTF_8)),
                FORMAT));
    }

    private void sources() {
        text(
                "source",
                text -> {
                    String printed = Source.parse(text).toString();
                    require(Source.parse(printed).equals(Source.parse(text)), "it is read as it is printed");
                    require(Source.at(Source.path(printed)).equals(Optional.of(printed)), "its folder names it");
                },
                "postgres://orders?server:two",
                "snap:///SN/.snap1%3F?10.10.11.99,Disk1");
        String dump = """
                INSERT INTO `a` (`x`) VALUES (1);
                  `id` int DEFAULT nextval(`shop`.`s`),
                ALTER DATABASE `shop` COLLATE x ;
                DELIMITER ;;
                /*!50003 CREATE*/ /*!50017 DEFINER=`a`@`b`*/ /*!50003 TRIGGER shop.t FOR EACH ROW */;;
                /*!50106 CREATE*/ /*!50106 EVENT `e` ON SCHEDULE EVERY 1 DAY ENABLE DO DO 1 */ ;;
                """;
        targets.add(new Target(
                "mariadb-dump",
                List.of(dump.getBytes(StandardCharsets.UTF_8)),
                Optional.empty(),
                bytes -> MariaDbDumpRewriter.of(
                                MariaDbEventDisabler.filterDump(
                                        new ByteArrayInputStream(bytes), MariaDbEventDisabler.Change.DISABLE),
                                "shop")
                        .readAllBytes(),
                Set.of()));
    }

    private void people() throws Exception {
        SecureRandom random = new SecureRandom();
        SealingKey seal = SealingKey.random(random);
        AccountToken pass = new AccountToken(ID, seal);
        text("pass", AccountToken::parse, pass.print());
        text(
                "cookie",
                text -> require(seal.open("p", text).orElse("ada").equals("ada"), "it opens as sealed, or not"),
                seal.seal("p", "ada", random));
        Permit permit = OwnerPermitCrypto.sign(
                Map.of(ID, List.of(EcKeys.generate(random).getPublic())), new TestPki(ID).of("operator", "permit.x"));
        Resource owner = new OwnerResource("finance", List.of(), Optional.empty(), Optional.empty()).toResource(ID);
        text(
                "permit",
                text -> OwnerPermitCrypto.clients(OwnerPermitCrypto.of(owner.withOptional(OwnerResource.PERMIT, text))),
                Base64.getEncoder().encodeToString(permit.toByteArray()));
        text(
                "owners-address",
                text -> AlertResource.of(new Resource(
                                ID,
                                "",
                                "",
                                "ops",
                                Resource.Type.ALERT,
                                Map.of("via", "slack", "ownersAt", "https://hooks.example/a/"),
                                Optional.empty(),
                                Map.of()))
                        .allowing(text)
                        .ifPresent(_ -> require(
                                URI.create(text).normalize().toString().startsWith("https://hooks.example/a/"),
                                "it stays where it is allowed")),
                "https://hooks.example/a/b/c?d=e");
        text("marks", UsedTokenMarks::parse, seal.keyedHash("a") + ":17 " + seal.keyedHash("b") + ":18");
        try (MockProvider mock = new MockProvider()) {
            SsoConfig provider = new SsoConfig(mock.issuer, MockProvider.CLIENT, "", "email", "", mock.authority);
            UserAccount account = UserAccount.create(ID, "ada", Pem.certificates(mock.authority), "bob")
                    .withFields(Map.of(UserAccount.AUTH_METHOD_FIELD, "LINK", UserAccount.AUTH_DETAIL_FIELD, "17"));
            text(
                    "account",
                    text -> new UserAccount(ID, "ada", Json.parse(text).view().strings()).toResource(),
                    Json.strings(account.fields()).print());
            text(
                    "sign-on",
                    text -> SsoConfig.of(Json.parse(text).view().strings()),
                    Json.strings(provider.toResource(ID, false).info()).print());
            String keys = mock.keys();
            text(
                    "id-token",
                    text -> IdTokenClaims.validate(text, keys, provider, "n", Instant.EPOCH),
                    mock.token("n", Map.of()));
        }
    }

    private static void require(boolean holds, String what) {
        if (!holds) {
            throw new AssertionError(what);
        }
    }

    private void names() throws IOException {
        text(
                "name-pattern",
                text -> new FileNameSearchPattern(text).match(text.getBytes(StandardCharsets.ISO_8859_1)),
                "*.xls?",
                "hr/Müller\\x0a");
        // One piece, which has the file /a.
        byte[] index = HexFormat.of()
                .parseHex("020100" + "00".repeat(32) + "00022f61" + "0f" + "00000502" + "00".repeat(8) + "010000");
        FindOrder order = FindOrder.newBuilder()
                .setPattern("*")
                .setPieces(ByteString.copyFrom(new byte[32]))
                .build();
        require(IndexSearch.run(new ByteArrayInputStream(index), order).paths().size() == 1, "the sample is no index");
        targets.add(new Target(
                "name-index",
                List.of(index),
                Optional.empty(),
                bytes -> IndexSearch.run(new ByteArrayInputStream(bytes), order),
                IO));
        ClientKeys keys = TestCluster.keys(ID);
        ByteArrayOutputStream sealed = new ByteArrayOutputStream();
        try (OutputStream plain = SealedStream.seal(sealed, keys, new SecureRandom())) {
            plain.write(index);
        }
        targets.add(new Target(
                "sealed-stream",
                List.of(sealed.toByteArray()),
                Optional.empty(),
                bytes -> require(
                        Arrays.equals(
                                SealedStream.open(new ByteArrayInputStream(bytes), keys)
                                        .readAllBytes(),
                                index),
                        "changed, and taken"),
                IO));
    }

    private void texts() throws IOException {
        String mbr = Files.readString(Path.of("../standard/src/test/resources/golden/mbr.txt"));
        KeyPair clusterKey = EcKeys.generate(new SecureRandom());
        Json keys = new MbrRecoveryKeys(
                        new EscrowedFiles(Map.of("ca/ca.pem", "text")), clusterKey.getPublic(), "c2xvdA==")
                .toJson();
        text("mbr", MbrFormat::parseUnverified, mbr, mbr + MbrFormat.keysLine(keys));
        NotedDeed noted = new NotedDeed(
                "l1", "r", 1, Instant.EPOCH, "::1", "", 1, new Deed("ada", "log in", "", Deed.Result.DONE, ""));
        text(
                "noted-deed",
                text -> {
                    AuditEntry entry =
                            new AuditEntry(1, AuditEntry.START, Instant.EPOCH, "1.local", "", NotedDeed.parse(text));
                    require(AuditEntry.read(entry.line()).equals(Optional.of(entry)), "entered, and not read back");
                },
                noted.line());
        String link = new AuditEntry(1, AuditEntry.START, Instant.EPOCH, "1.local", "", noted).line();
        text(
                "audit-entry",
                text -> require(AuditEntry.read(text).isPresent() == text.equals(link), "changed, and taken"),
                link);
        text("mbr-keys", text -> MbrRecoveryKeys.fromJson(Json.parse(text)), keys.print());
        StateBackupFile copy = new StateBackupFile(
                "l1", Instant.EPOCH, ClusterState.NO_EPOCH, "", LogTail.of(ID, 1, 1, ClusterState.empty(), List.of()));
        targets.add(new Target(
                "record-copy",
                List.of(copy.seal(clusterKey.getPrivate(), new SecureRandom())),
                Optional.empty(),
                bytes -> require(
                        StateBackupFile.open(bytes, clusterKey.getPrivate()).equals(copy), "changed, and taken"),
                IO));
        text(
                "json",
                text -> {
                    Json json = Json.parse(text);
                    require(Json.parse(json.toString()).equals(json), "printed and read: another");
                },
                mbr.lines().findFirst().orElseThrow(),
                "{\"a\":[1,-2.5e3,true,null,\"\\u00e4\\n\"],\"b\":{\"c\":[]}}");
        text(
                "identifier",
                text -> {
                    Identifier identifier = Identifier.parse(text);
                    require(Identifier.parse(identifier.toString()).equals(identifier), "printed and read: another");
                },
                Files.readString(Path.of("../standard/src/test/resources/golden/identifiers.txt"))
                        .lines()
                        .filter(line -> line.contains("?") && !line.startsWith(" "))
                        .toArray(String[]::new));
        text("endpoint", Endpoint::parse, "127.0.0.1:6543", "[fe80::1%eth0]:6543", "db1.example.org");
        JoinToken token = JoinToken.parse("holdfast1.agent." + "A".repeat(64) + "@backup1.example:8445,[::1]:8445");
        SecureRandom chance = new SecureRandom();
        text("token", JoinToken::parse, token.print());
        text("parcel", token::open, token.seal(Json.of("keys"), chance));
        text(
                "knock",
                JoinRequest::parse,
                new JoinRequest(
                                ID,
                                token.proof(),
                                "mark",
                                EcKeys.generate(chance).getPublic(),
                                List.of())
                        .toJson());
        text("release", Release::parse, "0.2", "1.10.3");
        text("rights", Rights::parse, "viewer,dr-operator:domain=North%2C Africa,administrator:group=a");
        text("epoch", Epoch::parse, "3.dr", "1.local");
        text("retention", Retention::parse, "P30D, last 3, monthly 12", "P35D");
        ZonedDateTime now = ZonedDateTime.of(2026, 12, 17, 19, 0, 0, 0, ZoneOffset.UTC);
        text(
                "cron",
                text -> CronSchedule.parse(text).next(now),
                "*/5 1-4,7 * jan-dec mon,sun",
                "0 0 29 2 *",
                "0 4 * * 0");
        text("window", BackupWindow::parse, "22:00-06:00");
        text("pool-map", PoolMap::parse, "2 l1@10.0.0.1:3456,l4@[::1]:3456 " + "01".repeat(PoolMap.PARTITIONS / 2));
        text("peer-uri", PeerIdentity::parse, "holdfast://" + ID + "/operator/ada");
        text("resource", text -> ResourceFormat.fromJson(Json.parse(text)), """
                {"id":"%s","domain":"","category":"critical","name":"crit","type":"client",\
                "info":{"address":"127.10.11.22:3456","source":"/data"},"catalog":"main","optional":{}}\
                """.formatted(ID));
        targets.add(new Target(
                "agent-json",
                List.of("{\"listen\": \"127.0.0.1:3456\", \"dataDir\": \"d\", \"identityDir\": \"i\"}"
                        .getBytes(StandardCharsets.UTF_8)),
                Optional.empty(),
                bytes -> AgentConfig.parse(new String(bytes, StandardCharsets.UTF_8), temp, "agent.json"),
                Set.of(AgentConfig.Invalid.class)));
        X509Certificate ada = new TestPki(ID).of("operator", "ada").chain().getFirst();
        byte[] certificate;
        try {
            certificate = ada.getEncoded();
        } catch (CertificateException e) {
            throw new IllegalStateException(e);
        }
        targets.add(new Target(
                "certificate",
                List.of(certificate, Pem.text(List.of(ada)).getBytes(StandardCharsets.US_ASCII)),
                Optional.empty(),
                bytes -> PeerIdentity.from((X509Certificate)
                        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(bytes))),
                Set.of(CertificateException.class)));
        targets.add(new Target(
                "certificate-key",
                List.of(ada.getPublicKey().getEncoded()),
                Optional.empty(),
                bytes -> EcKeys.publicKey(Base64.getEncoder().encodeToString(bytes)),
                Set.of(FormatException.class)));
    }

    // ---------------------------------------------------------------- chunk-store

    private static List<byte[]> golden(String module, String prefix) throws IOException {
        try (Stream<Path> files = Files.list(Path.of("..", module, "src/test/resources/golden"))) {
            List<byte[]> samples = new ArrayList<>();
            for (Path file : files.filter(f -> String.valueOf(f.getFileName()).startsWith(prefix))
                    .sorted()
                    .toList()) {
                samples.add(HexFormat.of().parseHex(Files.readString(file).replaceAll("\\s", "")));
            }
            require(!samples.isEmpty(), "no golden file " + prefix + " in " + module);
            return samples;
        }
    }

    private void bytes(
            String name, List<byte[]> samples, Target.Parser parser, Set<Class<? extends Throwable>> refusals) {
        targets.add(new Target(name, samples, Optional.empty(), parser, refusals));
    }

    private void message(
            String name,
            List<byte[]> samples,
            Message shape,
            Target.Parser parser,
            Set<Class<? extends Throwable>> refusals) {
        targets.add(new Target(name, samples, Optional.of(shape), parser, refusals));
    }

    private void frames() throws IOException {
        Set<Class<? extends Throwable>> corrupt = Set.of(StoreException.Corrupt.class);
        bytes("frame", golden("libs/chunk-store", "frame-"), bytes -> Frame.parse(bytes, 0, bytes.length), corrupt);
        bytes("piece-header", golden("libs/chunk-store", "frame-piece"), PieceHeader::parse, corrupt);
        bytes(
                "key-slot",
                golden("libs/chunk-store", "key-slot-passphrase"),
                bytes -> KeySlot.openWithPassphrase(
                        bytes,
                        "correct horse".toCharArray(),
                        KeySlot.Content.RECOVERY_KEY,
                        Arrays.copyOfRange(Arrays.copyOf(bytes, 40), 8, 40)),
                Set.of(FormatException.class, WrongPassphrase.class));
        bytes(
                "client-keys",
                golden("libs/chunk-store", "client-keys"),
                ClientKeys::parse,
                Set.of(FormatException.class));
        message(
                "manifest",
                golden("libs/chunk-store", "manifest-directory"),
                Node.getDefaultInstance(),
                Targets::walk,
                corrupt);
    }

    /** As many children as there are keys: what a node's header has. */
    private static int children(byte[] node) {
        try {
            return Node.parseFrom(node).getKeys().size() / Reference.KEY_BYTES;
        } catch (InvalidProtocolBufferException e) {
            return 0;
        }
    }

    /** A node whose every child is itself. */
    private static void walk(byte[] node) throws IOException {
        ChunkId child = ChunkId.of(new byte[ChunkId.BYTES]);
        Reference id = Reference.of(child, new byte[Reference.KEY_BYTES]);
        FrameDecoder.Opened opened =
                new FrameDecoder.Opened(FrameKind.NODE, node, Collections.nCopies(children(node), child));
        ManifestReader reader = new ManifestReader(_ -> opened);
        int left = 10_000;
        try {
            for (ManifestEntry entry : reader.entries(id)) {
                require(entry.name().length > 0, "an entry without a name");
                if (--left == 0) {
                    return;
                }
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    // ---------------------------------------------------------------- replication

    private void record() throws IOException {
        String folder = "replication/src/test/resources/golden/cluster/";
        ClusterState state = null;
        List<byte[]> entries = new ArrayList<>();
        List<byte[]> states = new ArrayList<>();
        try (Stream<Path> files = Files.list(Path.of("..", folder))) {
            for (Path file : files.sorted().toList()) {
                byte[] bytes = HexFormat.of().parseHex(Files.readString(file).replaceAll("\\s", ""));
                if (String.valueOf(file.getFileName()).startsWith("entry-")) {
                    entries.add(bytes);
                } else {
                    states.add(bytes);
                    state = ClusterState.parse(ByteString.copyFrom(bytes));
                }
            }
        }
        ClusterState base = java.util.Objects.requireNonNull(state);
        message(
                "log-entry",
                entries,
                Entry.getDefaultInstance(),
                bytes -> apply(base, CommandEntry.parse(ByteString.copyFrom(bytes))),
                RECORD);
        message(
                "cluster-state",
                states,
                State.getDefaultInstance(),
                bytes -> {
                    ClusterState read = ClusterState.parse(ByteString.copyFrom(bytes));
                    reread(read);
                },
                RECORD);
        List<byte[]> reports = new ArrayList<>(List.of(new byte[0]));
        base.divergenceReports().forEach(report -> reports.add(report.toBytes().toByteArray()));
        bytes("return-report", reports, bytes -> DivergenceReport.parse(ByteString.copyFrom(bytes)), RECORD);
    }

    /** What is in the log is applied by every node: a command that breaks one breaks all. */
    private static void apply(ClusterState state, CommandEntry entry) {
        try {
            LogEntryResult applied = state.apply(
                    new CommandEntry(entry.operation(), state.epoch(), entry.timeMicros(), entry.command()), 1L << 40);
            reread(applied.state());
        } catch (RuntimeException e) {
            throw new AssertionError("applying " + entry.command() + ": " + e, e);
        }
    }

    /** A snapshot that a member writes must be readable to all. */
    private static void reread(ClusterState state) {
        try {
            require(
                    ClusterState.parse(state.toBytes()).toBytes().equals(state.toBytes()),
                    "written and read: another state");
        } catch (RuntimeException e) {
            throw new AssertionError("a state that cannot be read back: " + e, e);
        }
    }

    // ---------------------------------------------------------------- files

    private interface Reader {
        void read(Path file) throws Exception;
    }

    private void file(String name, Path sample, Reader reader, Set<Class<? extends Throwable>> refusals)
            throws IOException {
        bytes(name, List.of(Files.readAllBytes(sample)), bytes -> reader.read(Files.write(sample, bytes)), refusals);
    }

    private void files() throws IOException {
        Path epoch = temp.resolve("epoch");
        EpochGuard.create(epoch, new Epoch(3, Site.DR));
        file("epoch-file", epoch, EpochGuard::open, IO);

        Path role = temp.resolve("role.json");
        new SiteRoleFile(SiteRole.ACTIVE, new Epoch(3, Site.DR), ID).write(role);
        file("role-file", role, SiteRoleFile::read, IO);

        FileCache.Key key = new FileCache.Key(ID, 1, Chunking.DEFAULT, "/data".getBytes(StandardCharsets.UTF_8));
        Path cache = temp.resolve("cache");
        try (FileCache.Writer writer = new FileCache.Writer(cache, key)) {
            writer.addFolder(new byte[0], List.of());
            writer.commit(ChunkId.of(new byte[ChunkId.BYTES]));
        }
        file(
                "file-cache",
                cache,
                path -> {
                    try (FileCache opened = FileCache.open(path, key)) {
                        opened.readFolder(new byte[0]);
                    }
                },
                IO);

        Path home = Files.createDirectories(temp.resolve("node/identity")).getParent();
        Files.writeString(home.resolve("mbr.json"), "{}");
        for (String name : List.of("ca.pem", "cert.pem", "key.pem", "cluster-key.pem", "cluster-pub.pem")) {
            Files.writeString(home.resolve("identity").resolve(name), "x");
        }
        Path yaml = Files.writeString(home.resolve("node.yml"), """
                        node: d2
                        site: dr
                        roles: [backup-server]
                        mbr: mbr.json
                        identity: identity
                        data: data
                        listen:
                          host: 127.50.4.5
                          rest: 8443
                        raft:
                          electionMinMillis: 500
                        """);
        file("node-yaml", yaml, NodeConfig::load, Set.of(ConfigException.class, IOException.class));
        Path record = Files.writeString(home.resolve("cluster.yaml"), """
                        groups:
                          # People and their machines.
                          sales:
                            schedule: nightly
                            policy: gold
                            device: storage
                            notes: {cost: "4711"}
                        """);
        text(
                "bucket-settings",
                BucketSettings::parse,
                "holdfastBucket 1\nlocation s3://backups/a/b\nregion eu-1\ntailSeconds 300\ncacheBytes 0\nscrubDays 90\nendpoint https://[::1]:9000\ncredentials /etc/key\n");
        file(
                "hosts-file",
                Files.writeString(home.resolve("hosts.csv"), "name,source,critical\r\ndb1,\"/a,\"\"b;/c\",true\r\n"),
                file -> ClientCsvFile.parse("hosts.csv", InputFiles.readText(file), _ -> {}),
                Set.of(ConfigException.class, IOException.class));
        text("alert-book", SentAlertsFile::parse, "{\"messages\":2,\"open\":{\"no-leader: cluster\":17}}");
        text("alert-hook", AlertSecretCipher.Hook::parse, "https://example.org:8443/a?b=c\nBearer x");
        file(
                "record-file",
                record,
                file -> ResourceYamlFile.parse("cluster.yaml", Files.readString(file)),
                Set.of(ConfigException.class, IOException.class));
    }

    /** Each file of a store, with the others as they were. */
    private void store() throws IOException {
        Path made = temp.resolve("store");
        try (ChunkStore store = FolderChunkStore.open(made, FolderChunkStore.Options.DEFAULT)) {
            for (byte[] frame : golden("libs/chunk-store", "frame-data")) {
                store.append(ID, frame, 0, frame.length);
            }
            store.sync();
        }
        Map<Path, byte[]> files = new TreeMap<>();
        try (Stream<Path> found = Files.walk(made)) {
            for (Path file : found.filter(Files::isRegularFile).toList()) {
                files.put(made.relativize(file), Files.readAllBytes(file));
            }
        }
        for (Path damaged : files.keySet()) {
            if (files.get(damaged).length > 0) {
                bytes(
                        "store-" + String.valueOf(damaged.getFileName()).replaceAll(".*\\.", ""),
                        List.of(files.get(damaged)),
                        bytes -> open(files, damaged, bytes),
                        IO);
            }
        }
    }

    private void open(Map<Path, byte[]> files, Path damaged, byte[] bytes) throws IOException {
        Path folder = Files.createTempDirectory(temp, "s");
        try {
            for (Map.Entry<Path, byte[]> file : files.entrySet()) {
                Path path = folder.resolve(file.getKey());
                Files.createDirectories(path.getParent());
                Files.write(path, file.getKey().equals(damaged) ? bytes : file.getValue());
            }
            try (ChunkStore store = FolderChunkStore.open(folder, FolderChunkStore.Options.DEFAULT)) {
                for (ChunkStore.TailEntry frame : store.inventory()) {
                    store.read(frame.id());
                }
            }
        } finally {
            try (Stream<Path> all = Files.walk(folder)) {
                for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }
}
