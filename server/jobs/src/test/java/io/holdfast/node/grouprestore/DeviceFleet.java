package io.holdfast.node.grouprestore;

import com.google.protobuf.ByteString;
import io.holdfast.agent.orders.GroupRestoreOrderCrypto;
import io.holdfast.agent.orders.SettingsPieceCodec;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.GroupOrder;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.ReadSettingsReply;
import io.holdfast.agent.proto.v1.ReadSettingsRequest;
import io.holdfast.agent.proto.v1.Setting;
import io.holdfast.agent.proto.v1.SettingsPiece;
import io.holdfast.agent.proto.v1.WriteSettingsReply;
import io.holdfast.agent.proto.v1.WriteSettingsRequest;
import io.holdfast.agent.settings.DeviceSettingsHandler;
import io.holdfast.agent.settings.DeviceSettingsService;
import io.holdfast.agent.settings.SettingsAdapter;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import io.holdfast.node.api.GroupRestoreApi.GroupPlan;
import io.holdfast.node.api.GroupRestoreApi.GroupRestore;
import io.holdfast.node.api.GroupRestoreApi.GroupRule;
import io.holdfast.node.api.GroupRestoreApi.GroupState;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.DeviceConnection;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.BackupRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.GroupResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.TagRule;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.pki.EcKeys;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * A model house with two devices, and any number of new houses, in this process. Record, planner, restorer, devices and
 * sealing are the product's. To be cheap, a call is a call of a method, the houses check an order's signature once for all of
 * them, and they share a few key pairs, whose ECDH is remembered; each has a pad of its own all the same.
 */
public final class DeviceFleet implements GroupRestorer.ActiveSite {
    /** Why no undo copy can be made; null if each can. */
    public volatile String saveFailure;

    public volatile boolean noUndo;

    static final String NORTH = "Acme Corp. climate control model: xyz User info: North";
    static final String SOUTH = "Acme Corp. climate control model: xyz User info: South";
    static final String FACTORY = "as from the factory";

    private static final SecureRandom RANDOM = new SecureRandom();
    static final TestPki PKI = new TestPki(TestCluster.CLUSTER);
    private static final TlsMaterial OPERATOR = PKI.of("operator", "ada");

    record Pair(PublicKey open, GroupRestoreOrderCrypto.Agreement secret) {}

    private static final List<Pair> PAIRS = Stream.generate(() -> EcKeys.generate(RANDOM))
            .limit(7)
            .map(p -> new Pair(p.getPublic(), remembering(p.getPrivate())))
            .toList();

    final List<House> houses = new ArrayList<>();
    final List<String> alarms = new CopyOnWriteArrayList<>();
    final List<Deed> deeds = new ArrayList<>();
    final AtomicInteger writes = new AtomicInteger();
    final Map<UUID, CatalogRecord> rows = new LinkedHashMap<>();
    final Map<UUID, SettingsPiece> stored = new HashMap<>();
    TestCluster cluster;
    volatile Instant now = Instant.now();

    /** Runs before each write into the record. */
    Runnable beforeEntry = () -> {};

    BooleanSupplier commands = () -> true;

    /** Runs when a device is dialled. */
    Runnable atDial = () -> {};

    /** Whether the operator names a time. */
    boolean chosen;

    private final ClientKeys anyKeys = TestCluster.keys(new UUID(0, 1));
    private final List<Reference> roots = new ArrayList<>();
    private final Map<Endpoint, House> byAddress = new HashMap<>();

    /** How the leader reaches a house. */
    DeviceConnection.Factory dial = (address, _) -> byAddress.get(address);

    private final Map<GroupOrder, GroupRestoreOrderCrypto.Terms> verified = new HashMap<>();

    /** Adds the two groups and the model house to a cluster. */
    public DeviceFleet(TestCluster cluster) throws Exception {
        this.cluster = cluster;
        cluster.put(new GroupResource("Model house", "nightly", "month", "disk").toResource(new UUID(0xe5, 1)));
        cluster.put(new GroupResource("New houses", "nightly", "month", "disk").toResource(new UUID(0xe5, 2)));
        model("north", NORTH, 1);
        model("south", SOUTH, 2);
    }

    private void model(String name, String tag, int number) throws Exception {
        UUID id = new UUID(0xe6, number);
        cluster.put(device(name, Endpoint.of("10.8.0." + number, 7890), "Model house")
                .toResource(id));
        ClientKeys keys = TestCluster.keys(id);
        CatalogRecord ordered = WireCodec.record(
                id, PieceFields.newBuilder().setClient(WireCodec.bytes(id)).build());
        SettingsPiece piece = SettingsPieceCodec.seal(tag, settings(name), ordered, id, keys);
        PieceHeader header = PieceHeader.parse(piece.getHeader().toByteArray());
        stored.put(id, piece);
        rows.put(id, header.record());
        roots.add(header.open(keys));
    }

    private static GroupRestoreOrderCrypto.Agreement remembering(PrivateKey key) {
        Map<PublicKey, byte[]> known = new ConcurrentHashMap<>();
        return other -> {
            if (!known.containsKey(other)) {
                known.put(other, GroupRestoreOrderCrypto.Agreement.of(key).sharedSecret(other));
            }
            return known.get(other);
        };
    }

    private static List<Setting> settings(String value) {
        return List.of(Setting.newBuilder()
                .setName("plan")
                .setValue(ByteString.copyFromUtf8(value))
                .build());
    }

    private static ClientResource device(String name, Endpoint address, String group) {
        return new ClientResource(
                name,
                address,
                Optional.empty(),
                List.of(ClientResource.SETTINGS),
                false,
                "ada",
                "main",
                group,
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

    /** Builds one more, and records its tag. */
    public House house(String tag) {
        int number = houses.size();
        Endpoint address = Endpoint.of("127.91." + number / 250 + "." + (1 + number % 250), 7890);
        House house = new House(new UUID(0xe7, number), "house-%04d".formatted(number), address, tag);
        cluster.put(untagged(house));
        cluster.set(house.id, Map.of(TagRule.FIELD, tag));
        houses.add(house);
        byAddress.put(address, house);
        return house;
    }

    Resource untagged(House house) {
        return device(house.name, house.address, "New houses").toResource(house.id);
    }

    /** One device. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
    public final class House
            implements SettingsAdapter,
                    DeviceSettingsHandler.Trust,
                    DeviceSettingsHandler.OrderStore,
                    DeviceConnection {
        final UUID id;
        final String name;
        final Endpoint address;
        volatile String tag;
        volatile String plan = FACTORY;
        volatile int written;

        /** How many more calls it does not answer. */
        volatile int silent;

        /** How many more answers to a write get lost. */
        volatile int lost;

        /** Runs when it has answered its tag. */
        volatile Runnable afterTag = () -> {};

        /** The pieces that it was sent. */
        final Set<SettingsPiece> seen = ConcurrentHashMap.newKeySet();

        Pair pair = PAIRS.get(houses.size() % PAIRS.size());
        private final DeviceSettingsHandler device = new DeviceSettingsHandler(() -> anyKeys, this, this, () -> now);
        private volatile Optional<DeviceSettingsHandler.AppliedOrder> last = Optional.empty();

        private House(UUID id, String name, Endpoint address, String tag) {
            this.address = address;
            this.id = id;
            this.name = name;
            this.tag = tag;
        }

        @Override
        public synchronized ReadSettingsReply read(ReadSettingsRequest.Builder request) throws RemoteException {
            if (silent > 0) {
                silent--;
                throw new RemoteException.Unavailable("no route to host", null);
            }
            ReadSettingsReply reply = ReadSettingsReply.newBuilder().setTag(tag).build();
            afterTag.run();
            return reply;
        }

        @Override
        public synchronized WriteSettingsReply write(WriteSettingsRequest.Builder request) throws RemoteException {
            seen.add(request.getPiece());
            WriteSettingsReply reply;
            try {
                reply = device.write(request.build(), this);
            } catch (IOException e) {
                throw AgentReportTruncator.wrapError(DeviceSettingsService.toRpcError(e));
            }
            if (lost > 0) {
                lost--;
                throw new RemoteException.Unknown("connection reset", null);
            }
            return reply;
        }

        @Override
        public void close() {}

        @Override
        public String tag() {
            return tag;
        }

        @Override
        public List<Setting> readSettings() {
            return settings(plan);
        }

        @Override
        public void writeSettings(List<Setting> settings) {
            plan = settings.getFirst().getValue().toStringUtf8();
            written++;
            writes.incrementAndGet();
        }

        @Override
        public UUID client() {
            return id;
        }

        @Override
        public GroupRestoreOrderCrypto.Agreement key() {
            return pair.secret();
        }

        @Override
        public GroupRestoreOrderCrypto.Terms verify(GroupOrder order) throws WrongKey {
            synchronized (verified) {
                if (!verified.containsKey(order)) {
                    verified.put(order, GroupRestoreOrderCrypto.verify(order, OPERATOR));
                }
                return verified.get(order);
            }
        }

        @Override
        public PieceKey open(Grant grant) {
            throw new AssertionError("a group restore has no grant");
        }

        @Override
        public Optional<DeviceSettingsHandler.AppliedOrder> last() {
            return last;
        }

        @Override
        public void save(DeviceSettingsHandler.AppliedOrder order) {
            last = Optional.of(order);
        }
    }

    /** What the command would send: equal tags, and ten minutes of trying again. */
    public GroupPlan plan(boolean dryRun) {
        UUID id = Uuid7.of(now.toEpochMilli(), RANDOM);
        List<TagRule> rules = List.of(new TagRule(NORTH, false, 0), new TagRule(SOUTH, false, 1));
        GroupRestoreOrderCrypto.Maker maker = new GroupRestoreOrderCrypto.Maker(id, RANDOM, DeviceFleet::remembering);
        Base64.Encoder base64 = Base64.getEncoder();
        return new GroupPlan(
                id,
                "Model house",
                "New houses",
                List.copyOf(rows.keySet()),
                chosen,
                rules.stream().map(GroupRule::of).toList(),
                dryRun ? 0 : 600,
                dryRun
                        ? null
                        : base64.encodeToString(
                                maker.sign(roots, rules, now, OPERATOR).toByteArray()),
                houses.stream()
                        .filter(_ -> !dryRun)
                        .map(h -> base64.encodeToString(WireCodec.bytes(h.id)
                                .concat(maker.pad(h.id, h.pair.open()))
                                .toByteArray()))
                        .toList(),
                noUndo);
    }

    /** Writes a plan into the record. */
    public UUID prepare(GroupPlan plan) {
        GroupRestorePlanner.prepare(plan, cluster.lookup(), rows::get, "ada", now)
                .forEach(cluster::apply);
        return plan.id();
    }

    UUID start(GroupPlan plan) {
        set(prepare(plan), GroupState.RUNNING);
        return plan.id();
    }

    void set(UUID job, GroupState state) {
        cluster.apply(GroupRestoreRecord.find(state(), job).orElseThrow().updateCommand(state));
    }

    void revoke(String subject) {
        String line = "holdfast-revocation-1 %s %s %s signature".formatted(TestCluster.CLUSTER, now, subject);
        UUID id = UUID.randomUUID();
        cluster.put(new RevocationResource("of " + id, line, "bob", "").toResource(id));
    }

    /** A node that begins to lead. */
    GroupRestorer leader() {
        return new GroupRestorer(
                this,
                (address, client) -> {
                    atDial.run();
                    return dial.connect(address, client);
                },
                (who, kind, _) -> alarms.add(who + " " + kind),
                (deed, _) -> deeds.add(deed),
                () -> now);
    }

    /** Lets a leader work until the job has ended, half a minute for each round. */
    GroupRestore finish(GroupRestorer leader, UUID job) {
        for (int round = 0;
                round < 50
                        && !GroupRestoreRecord.find(state(), job)
                                .orElseThrow()
                                .state()
                                .hasEnded();
                round++) {
            leader.run();
            now = now.plusSeconds(30);
        }
        return view(job);
    }

    GroupRestore view(UUID job) {
        return GroupRestoreRecord.find(state(), job).orElseThrow().toView(state(), true);
    }

    @Override
    public ClusterState state() {
        return cluster.state();
    }

    @Override
    public void write(StateCommand command) {
        beforeEntry.run();
        cluster.apply(command);
    }

    @Override
    public boolean mayCommand() {
        return commands.getAsBoolean();
    }

    @Override
    public Optional<String> saveSettings(UUID device, UUID groupRestore) {
        return Optional.ofNullable(saveFailure);
    }

    @Override
    public SettingsPiece fetchPiece(UUID id) throws RemoteException {
        return Optional.ofNullable(stored.get(id))
                .orElseThrow(() -> new RemoteException.Unavailable("the storage is away", null));
    }
}
