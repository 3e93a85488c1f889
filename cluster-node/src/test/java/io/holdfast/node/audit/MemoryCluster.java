package io.holdfast.node.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.node.api.Apis;
import io.holdfast.node.api.AuditApi;
import io.holdfast.node.api.AuditView;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Origin;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.CommandEntry;
import io.holdfast.replication.state.CommandReply;
import io.holdfast.replication.state.LogEntryResult;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Deed;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/** Nodes with real spools, clerks and archives, around a record that is applied in memory. Rounds are made by the test. */
final class MemoryCluster implements AutoCloseable {
    final Map<String, Node> nodes = new LinkedHashMap<>();
    Optional<String> leader = Optional.of("l1");
    Instant now = Instant.parse("2026-12-25T10:00:00Z");
    ClusterState state = ClusterState.empty();
    long index;
    private final Path temp;

    MemoryCluster(Path temp) {
        this.temp = temp;
        Epoch first = new Epoch(1, Site.LOCAL);
        apply(first, StateCommand.EpochChange.first(first, UUID.randomUUID(), "ada"));
    }

    void apply(Epoch epoch, StateCommand command) {
        LogEntryResult applied =
                state.apply(new CommandEntry(UUID.randomUUID(), epoch, now.toEpochMilli() * 1000, command), ++index);
        assertThat(applied.reply()).isInstanceOf(CommandReply.Done.class);
        state = applied.state();
    }

    /** Starts a node, or starts it again with what is on its disk. */
    Node start(String id) throws IOException {
        Optional.ofNullable(nodes.get(id)).ifPresent(old -> old.spool.close());
        Node node = new Node(id);
        nodes.put(id, node);
        return node;
    }

    /** DR goes on from what it had. */
    void failOver(ClusterState had) {
        Epoch next = had.epoch().successor(Site.DR);
        UUID id = UUID.randomUUID();
        state = ClusterState.empty();
        apply(next, new StateCommand.SeedBegin(id, had.toBytes().size(), had.hash()));
        apply(next, new StateCommand.SeedChunk(id, 0, had.toBytes()));
        apply(
                next,
                new StateCommand.SeedEnd(
                        id,
                        new StateCommand.EpochChange(
                                next,
                                id,
                                had.lineageOf(had.epoch()),
                                1,
                                1,
                                had.hash(),
                                EpochChangeKind.FORCED,
                                "fire",
                                "ada")));
        leader = Optional.of("d1");
    }

    /** Makes rounds until three in a row have written nothing. */
    void settle() {
        for (int quiet = 0; quiet < 3; ) {
            long before = index;
            nodes.values().stream().filter(n -> n.up).forEach(n -> n.clerk.runRound());
            quiet = index == before ? quiet + 1 : 0;
            assertThat(index).as("entries without end").isLessThan(1_000);
        }
    }

    @Override
    public void close() {
        nodes.values().forEach(n -> n.spool.close());
    }

    final class Node implements AuditPeers {
        final String id;
        final Path folder;
        final AuditSpool spool;
        final AuditLogSync clerk;
        AuditApi api;
        boolean up = true;
        Optional<ClusterState> behind = Optional.empty();

        Node(String id) throws IOException {
            this.id = id;
            folder = temp.resolve(id);
            spool = new AuditSpool(folder, id, () -> now, () -> {});
            clerk = new AuditLogSync(folder, spool, this, () -> now);
            api = clerk.api();
        }

        void did(String action, int times) {
            List<Deed> deeds = IntStream.range(0, times)
                    .mapToObj(i -> new Deed("ada", action, "db" + i, Deed.Result.DONE, ""))
                    .toList();
            spool.end(spool.begin(deeds.getFirst(), new Origin("192.0.2.7", "")), deeds);
        }

        /** All entries with this text, page by page; newest first. */
        List<AuditView> find(String text) {
            List<AuditView> found = new ArrayList<>();
            for (Long next = Long.MAX_VALUE; next != null; ) {
                AuditApi.AuditPage page = api.audit(new AuditApi.AuditFilter(null, text, null, null, next, 333));
                found.addAll(page.entries());
                next = page.next();
            }
            return found;
        }

        List<String> problems() {
            return api.verifyAudit().stream()
                    .flatMap(p -> p.problems().stream())
                    .toList();
        }

        Path file(long part) {
            return new AuditArchive(folder).file(part);
        }

        @Override
        public String nodeId() {
            return id;
        }

        @Override
        public ClusterState state() {
            return behind.orElse(state);
        }

        @Override
        public Optional<String> leader() {
            return leader;
        }

        @Override
        public void submit(StateCommand.DeedsNoted command) {
            apply(
                    state.epoch(),
                    CommandEntry.parse(new CommandEntry(UUID.randomUUID(), state.epoch(), 0, command).toBytes())
                            .command());
        }

        @Override
        public List<String> otherNodes() {
            return nodes.keySet().stream().filter(n -> !n.equals(id)).toList();
        }

        @Override
        public boolean isReachable(String node) {
            return nodes.get(node).up;
        }

        @Override
        public AuditApi clientFor(String node) {
            return Apis.answering(call -> ScopedValue.where(Caller.CURRENT, new Caller("node", id, id))
                    .call(() -> call.on(nodes.get(node).api)));
        }
    }
}
