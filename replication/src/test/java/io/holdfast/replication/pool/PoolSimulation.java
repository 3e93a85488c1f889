package io.holdfast.replication.pool;

import io.grpc.Context;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.client.StorageTarget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One pool through one seed: members join, leave, die, stand still, lose their disks and return, each with a record that lags,
 * while backups, moves and collections run. Senders, stores, proofs, levellers, collectors and the leader's steps are the
 * program's own; a seed chooses what happens next, also between two calls of a member's pass.
 *
 * <p>After each step: <b>every piece that was acknowledged, or that a member shows, has all its frames in the pool</b>, but for
 * what went with a disk. Only that the other site gives back, so it hides no mistake. And once all is left in peace, the pool is
 * steady, and each member has exactly its share.
 */
final class PoolSimulation {
    private static final int STEPS = 100;
    private static final int PEACE_ROUNDS = 8;
    private static final Duration STEP = Duration.ofHours(3);

    /** Also moves partitions between members that stay. */
    private static final PoolMap.Placer IN_TURN = nodes -> IntStream.range(0, PoolMap.PARTITIONS)
            .mapToObj(p -> p % nodes.size())
            .toList();

    /** What the record says after one of its entries. */
    record Entry(PoolResource pool, Set<ChunkId> expired) {}

    private enum Manner {
        PROPER,
        /** Leaves frames out until it is told that they are missing, or gives up. */
        CARELESS,
        /** The same, and gives each node to its owner alone. */
        SLY,
        /** Takes long. */
        SLOW
    }

    private record Backup(ChunkId piece, PoolMap map, StorageTarget pool, StorageSession session, Manner manner) {
        boolean careless() {
            return manner == Manner.CARELESS || manner == Manner.SLY;
        }
    }

    private static final class Broken extends Error {
        Broken(String what) {
            super(what);
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private final SplittableRandom random;
    private final SimFrames frames;
    private final Thread driver = Thread.currentThread();
    private final Map<String, SimMember> members = new TreeMap<>();
    private final List<Entry> record = new CopyOnWriteArrayList<>();
    private final List<Backup> running = new ArrayList<>();
    private final List<ChunkId> pieces = new ArrayList<>();
    private final Set<ChunkId> acknowledged = new LinkedHashSet<>();
    private final Set<ChunkId> wentWithADisk = new HashSet<>();

    /** Those who leave, and have not answered at some time since they were to. */
    private final Set<String> missed = new HashSet<>();

    private final List<String> trace = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();
    private volatile long hours;
    private boolean interruptible;

    private PoolSimulation(long seed, Path folder) {
        random = new SplittableRandom(seed);
        frames = new SimFrames(seed, random);
        for (String name : List.of("l1", "l2", "l4", "l5")) {
            members.put(name, new SimMember(name, this, folder.resolve(name)));
        }
        record.add(new Entry(PoolResource.of(members.get("l1").address), Set.of()));
        // Each seed has a mix of its own: what needs peace to go wrong gets it in some.
        mix(8, this::beginBackup, this::send, this::commit, this::commit);
        mix(8, this::level, this::level, this::level, this::apply, this::apply, this::keep, this::keep);
        mix(8, this::collect, this::goodMoment, this::revive);
        mix(4, this::collectForDays, this::backUpWithoutOne);
        mix(2, this::wish, this::expire, this::die, this::standStill, this::askWhetherWhole);
        if (random.nextInt(4) == 0) {
            steps.add(this::loseDisk);
        }
    }

    private void mix(int most, Step... some) {
        for (Step step : some) {
            for (int n = random.nextInt(most / 4, most + 1); n > 0; n--) {
                steps.add(step);
            }
        }
    }

    /** What has happened, a line each; the last one begins with {@code BROKEN} where something is. */
    static List<String> run(long seed) throws IOException {
        Path memory = Path.of("/dev/shm"); // an fsync there takes no time
        Path folder = Files.isWritable(memory)
                ? Files.createTempDirectory(memory, "pool-")
                : Files.createTempDirectory("pool-");
        PoolSimulation one = new PoolSimulation(seed, folder);
        try {
            one.live();
        } catch (Broken e) {
            one.trace.add("BROKEN in seed " + seed + ": " + e.getMessage());
        } finally {
            for (SimMember member : one.members.values()) {
                member.stop();
            }
            try (Stream<Path> files = Files.walk(folder)) {
                files.sorted(Comparator.reverseOrder())
                        .forEach(file -> file.toFile().delete());
            }
        }
        return one.trace;
    }

    private void live() throws IOException {
        for (SimMember member : members.values()) {
            member.start();
        }
        wish();
        for (int n = 0; n < STEPS; n++) {
            step();
        }
        peace();
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
    private void step() throws IOException {
        hours += STEP.toHours();
        any(steps).run();
        for (PoolMap.Member leaver : pool().leaving()) {
            if (!member(leaver).answers()) {
                missed.add(leaver.node());
            }
        }
        check();
    }

    /** Called before each call to a member. */
    void meanwhile() {
        if (Thread.currentThread() != driver || !interruptible || random.nextInt(8) > 0) {
            return;
        }
        interruptible = false;
        Context.ROOT.run(() -> {
            try {
                trace.add("  meanwhile:");
                for (int n = random.nextInt(4); n >= 0; n--) {
                    step();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        interruptible = true;
    }

    // ---------------------------------------------------------------- the world

    SimMember member(PoolMap.Member member) {
        return members.get(member.node());
    }

    Entry entry(int index) {
        return record.get(index);
    }

    private PoolResource pool() {
        return record.getLast().pool();
    }

    private Set<ChunkId> expired() {
        return record.getLast().expired();
    }

    Instant now() {
        return Instant.EPOCH.plus(Duration.ofHours(hours));
    }

    long nanos() {
        return Duration.ofHours(hours).toNanos();
    }

    FrameRepairer.RemoteStore otherSite() {
        return new FrameRepairer.RemoteStore() {
            @Override
            public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
                for (ChunkId id : ids) {
                    if (wentWithADisk.contains(id)) {
                        sink.accept(frames.bytes(id));
                    }
                }
            }

            @Override
            public List<ChunkStore.TailEntry> tail(LogPosition from) {
                return List.of();
            }
        };
    }

    private <T> T any(List<T> some) {
        return some.get(random.nextInt(some.size()));
    }

    private Optional<SimMember> anyMember(Predicate<SimMember> fits) {
        List<SimMember> some =
                members.values().stream().filter(m -> !m.busy && fits.test(m)).toList();
        return some.isEmpty() ? Optional.empty() : Optional.of(any(some));
    }

    private boolean isInPool(SimMember member) {
        return pool().member(member.name).isPresent();
    }

    // ---------------------------------------------------------------- the record

    private void write(PoolResource next) {
        if (!next.equals(pool())) {
            record.add(new Entry(next, expired()));
            trace.add("entry %d: %s, %s, goal %s, leaving %s"
                    .formatted(
                            record.size() - 1,
                            next.state(),
                            next.map(),
                            next.goal(),
                            next.leaving().stream().map(PoolMap.Member::node).toList()));
        }
    }

    private void wish() throws IOException {
        List<SimMember> wished = members.values().stream()
                .filter(m -> random.nextInt(3) > 0 && (isInPool(m) || !m.busy))
                .toList();
        if (wished.isEmpty()) {
            return;
        }
        for (SimMember joins : wished) {
            if (!isInPool(joins)) {
                joins.loseDisk();
                joins.applied = record.size() - 1;
                joins.start();
            }
        }
        write(pool().wish(
                        wished.stream().map(m -> m.address).toList(),
                        random.nextBoolean() ? PoolMap.RENDEZVOUS : IN_TURN));
    }

    /** One round of the leader. */
    private void keep() throws IOException {
        Map<String, PoolSyncStatus> heard = new TreeMap<>();
        members.values().stream().filter(SimMember::answers).forEach(m -> heard.put(m.name, m.leveller.syncStatus()));
        PoolResource next = PoolSyncStatus.next(pool(), heard);
        for (PoolMap.Member leaver : pool().leaving()) {
            // Who is taken out while he is silent is given up, as a lost disk is.
            if (next.member(leaver.node()).isEmpty() && missed.remove(leaver.node())) {
                giveUp(member(leaver));
            }
        }
        boolean last = !next.equals(pool()) && next.state().equals("steady");
        write(next);
        if (last && random.nextBoolean()) {
            List.copyOf(running).forEach(this::commit); // before any member has heard of it
        }
    }

    private void apply() {
        for (SimMember member : members.values()) {
            if (member.answers() && member.applied < record.size() - 1 && random.nextInt(3) > 0) {
                member.applied = record.size() - 1;
                trace.add(member.name + " applies entry " + member.applied);
            }
        }
    }

    private void expire() {
        if (!acknowledged.isEmpty()) {
            ChunkId piece = any(List.copyOf(acknowledged));
            acknowledged.remove(piece);
            Set<ChunkId> more = new HashSet<>(expired());
            more.add(piece);
            record.add(new Entry(pool(), more));
            trace.add("entry " + (record.size() - 1) + ": " + frames.name(piece) + " expires");
        }
    }

    // ---------------------------------------------------------------- mishaps

    @SuppressWarnings("BadInstanceof") // the pattern is a null check that names the value
    private void die() throws IOException {
        if (anyMember(SimMember::isUp).orElse(null) instanceof SimMember member) {
            trace.add(member.name + " dies");
            member.stop();
        }
    }

    private void standStill() {
        anyMember(SimMember::answers).ifPresent(member -> {
            trace.add(member.name + " stands still");
            member.standsStill = true;
        });
    }

    @SuppressWarnings("BadInstanceof") // the pattern is a null check that names the value
    private void revive() throws IOException {
        if (anyMember(m -> !m.answers()).orElse(null) instanceof SimMember member) {
            trace.add(member.name + " is back");
            member.standsStill = false;
            if (!member.isUp()) {
                member.start();
            }
        }
    }

    @SuppressWarnings("BadInstanceof") // the pattern is a null check that names the value
    private void loseDisk() throws IOException {
        if (pool().map().members().size() > 1 && anyMember(this::isInPool).orElse(null) instanceof SimMember member) {
            trace.add(member.name + " loses its disk");
            giveUp(member);
            member.loseDisk();
        }
    }

    /** What it has of pieces that are committed, the other site has, too. */
    private void giveUp(SimMember member) throws IOException {
        Set<ChunkId> all = disks(_ -> true);
        Set<ChunkId> own = member.disk();
        pieces.stream()
                .filter(all::contains)
                .flatMap(piece -> frames.closure(piece).stream())
                .filter(own::contains)
                .forEach(wentWithADisk::add);
    }

    // ---------------------------------------------------------------- backups

    private StorageTarget storage(PoolResource pool) {
        PoolMap map = pool.map();
        return map.members().size() == 1 && map.members().getFirst().endpoint().equals(pool.storage())
                ? member(map.members().getFirst()).storage("sender")
                : new PoolClient(map, one -> member(one).storage("sender"));
    }

    private void beginBackup() {
        if (running.size() < 3) {
            // A ticket may be used long after it was made.
            int entry = Math.max(0, record.size() - 1 - (random.nextInt(4) == 0 ? random.nextInt(4) : 0));
            StorageTarget pool = storage(entry(entry).pool());
            try {
                StorageSession session = pool.openReplicationSession(UUID.randomUUID());
                Backup backup = new Backup(
                        frames.newPiece(), entry(entry).pool().map(), pool, session, any(List.of(Manner.values())));
                pieces.add(backup.piece());
                running.add(backup);
                trace.add(frames.name(backup.piece()) + " begins by entry " + entry + ", " + backup.manner());
            } catch (IOException e) {
                trace.add("no backup begins by entry " + entry);
            }
        }
    }

    private List<ChunkId> below(Backup backup) {
        return frames.closure(backup.piece()).stream()
                .filter(id -> !id.equals(backup.piece()) && !(backup.careless() && random.nextInt(4) == 0))
                .toList();
    }

    private void send() {
        if (!running.isEmpty()) {
            Backup backup = any(running);
            try {
                send(backup, below(backup));
            } catch (IOException e) {
                end(backup, "fails");
            }
        }
    }

    private void send(Backup backup, List<ChunkId> ids) throws IOException {
        List<ChunkId> lacked = backup.pool().missing(backup.session(), ids).stream()
                .mapToObj(ids::get)
                .toList();
        trace.add(frames.name(backup.piece())
                + " sends "
                + lacked.stream().map(frames::name).toList());
        try (StorageClient.PutStream put = backup.pool().put(backup.session())) {
            for (ChunkId id : lacked) {
                if (backup.manner() == Manner.SLY && !frames.isChunk(id)) {
                    slip(id, member(backup.map().owner(id.prefix(), Set.of())).storage("sender"));
                } else {
                    put.put(frames.bytes(id));
                }
            }
            put.finish();
        }
    }

    private void slip(ChunkId id, StorageTarget one) throws IOException {
        StorageSession session = one.openReplicationSession(UUID.randomUUID());
        try (StorageClient.PutStream put = one.put(session)) {
            put.put(frames.bytes(id));
            put.finish();
        }
        one.closeSession(session);
    }

    private void commit() {
        if (!running.isEmpty()) {
            Backup backup = any(running);
            if (backup.manner() != Manner.SLOW || random.nextInt(10) == 0) {
                commit(backup);
            }
        }
    }

    private void commit(Backup backup) {
        try {
            if (random.nextInt(4) > 0) {
                send(backup, below(backup));
            }
            List<ChunkId> missing = backup.pool()
                    .commitPiece(backup.session(), frames.bytes(backup.piece()))
                    .missing();
            if (missing.isEmpty()) {
                acknowledged.add(backup.piece());
                end(backup, "is committed");
            } else if (backup.careless() && random.nextBoolean()) {
                end(backup, "is given up");
            } else {
                send(backup, missing);
            }
        } catch (IOException e) {
            end(backup, "fails");
        }
    }

    private void end(Backup backup, String how) {
        trace.add(frames.name(backup.piece()) + " " + how);
        running.remove(backup);
        try {
            backup.pool().closeSession(backup.session());
        } catch (IOException e) {
            trace.add("its session stays open");
        }
    }

    /** What the leader asks before it shows a piece as protected. */
    private void askWhetherWhole() throws IOException {
        if (acknowledged.isEmpty() || !(storage(pool()) instanceof PoolClient pool)) {
            return;
        }
        ChunkId piece = any(List.copyOf(acknowledged));
        boolean whole;
        try {
            whole = pool.holds(UUID.randomUUID(), piece);
        } catch (IOException e) {
            whole = false;
        }
        trace.add(frames.name(piece) + (whole ? " is" : " is not") + " said to be whole");
        if (whole) {
            require(piece, disks(SimMember::answers), "is said to be whole, and no member that answers has");
        }
    }

    // ---------------------------------------------------------------- moves and collections

    private void level() {
        boolean outermost = members.values().stream().noneMatch(m -> m.busy);
        anyMember(m -> m.answers() && m.pool().isPresent()).ifPresent(member -> level(member, outermost));
    }

    private void level(SimMember member, boolean disturbed) {
        member.busy = true;
        member.pool().ifPresent(member.leveller::pollMembers);
        interruptible = disturbed;
        boolean level = member.leveller.runPass();
        interruptible = false;
        member.busy = false;
        trace.add(member.name + " has made a pass" + (level ? "" : ", and is not level"));
    }

    /** Without such rounds, few changes would come to their end. */
    private void goodMoment() throws IOException {
        for (SimMember member : members.values()) {
            if (member.answers() && !member.busy) {
                member.applied = record.size() - 1;
                level(member, false);
            }
        }
        if (random.nextInt(3) == 0) {
            collectForDays();
        }
        keep();
    }

    /** One member goes through a whole collection, while the others do nothing. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
    private void collectForDays() {
        anyMember(m -> m.answers() && isInPool(m)).ifPresent(member -> {
            collect(member, false);
            hours += 25;
            collect(member, false);
        });
    }

    private void backUpWithoutOne() {
        anyMember(m -> m.answers() && isInPool(m)).ifPresent(member -> {
            trace.add(member.name + " misses a backup");
            member.standsStill = true;
            List<Backup> others = List.copyOf(running);
            running.clear();
            beginBackup();
            List.copyOf(running).forEach(this::commit);
            running.addAll(others);
            member.standsStill = false;
        });
    }

    private void collect() {
        boolean outermost = members.values().stream().noneMatch(m -> m.busy);
        anyMember(m -> m.answers() && isInPool(m)).ifPresent(member -> collect(member, outermost));
    }

    private void collect(SimMember member, boolean disturbed) {
        long micros = hours * 3_600_000_000L;
        GcEvent.Order order = new GcEvent.Order(SimMember.EPOCH, micros, micros, 0);
        member.busy = true;
        interruptible = disturbed;
        try {
            GcEffect marked = member.store
                    .runMarkPhase(order, expired(), EndedJobPieces.NONE)
                    .getLast();
            Set<ChunkId> before = member.disk();
            var _ = member.store.sweep(
                    order,
                    new GcEvent.SyncState(true, "ACTIVE", 0, false, Set.copyOf(member.leveller.sweepBlockers())));
            before.removeAll(member.disk());
            trace.add(member.name
                    + " collects: "
                    + marked.getClass().getSimpleName()
                    + ", sweeps "
                    + before.stream().map(frames::name).sorted().toList());
        } catch (IOException e) {
            trace.add(member.name + " cannot collect");
        }
        interruptible = false;
        member.busy = false;
    }

    // ---------------------------------------------------------------- what must hold

    private Set<ChunkId> disks(Predicate<SimMember> of) throws IOException {
        Set<ChunkId> all = new HashSet<>();
        for (SimMember member : members.values()) {
            if (of.test(member)) {
                all.addAll(member.disk());
            }
        }
        return all;
    }

    private void check() throws IOException {
        Set<ChunkId> there = disks(this::isInPool);
        Set<ChunkId> shown = disks(m -> pool().map().nodes().contains(m.name));
        there.addAll(wentWithADisk);
        for (ChunkId piece : pieces) {
            if (acknowledged.contains(piece)
                    || shown.contains(piece) && !expired().contains(piece)) {
                require(piece, there, "is shown, and the pool has not");
            }
        }
    }

    private void require(ChunkId piece, Set<ChunkId> there, String what) {
        List<String> lacking = frames.closure(piece).stream()
                .filter(id -> !there.contains(id))
                .map(frames::name)
                .toList();
        if (!lacking.isEmpty()) {
            throw new Broken(frames.name(piece) + " " + what + " " + lacking);
        }
    }

    /** Everybody starts again, and nothing more happens to anybody. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
    private void peace() throws IOException {
        trace.add("peace");
        running.clear();
        for (SimMember member : members.values()) {
            member.stop();
            member.start();
        }
        for (int round = 0; round < PEACE_ROUNDS; round++) {
            hours += 25;
            for (SimMember member : members.values()) {
                member.applied = record.size() - 1;
            }
            List<SimMember> inPool =
                    members.values().stream().filter(this::isInPool).toList();
            inPool.forEach(member -> level(member, false));
            inPool.forEach(member -> collect(member, false));
            keep();
            check();
        }
        if (!pool().state().equals("steady")) {
            throw new Broken("the pool is still " + pool().state());
        }
        Set<ChunkId> live = new HashSet<>();
        Set<ChunkId> there = disks(this::isInPool);
        pieces.stream()
                .filter(p -> there.contains(p) && !expired().contains(p))
                .forEach(p -> live.addAll(frames.closure(p)));
        for (String node : pool().map().nodes()) {
            Set<ChunkId> disk = members.get(node).disk();
            for (ChunkId id :
                    Stream.concat(live.stream(), disk.stream()).sorted().toList()) {
                boolean due = live.contains(id)
                        && (!frames.isChunk(id) || pool().map().isOwner(node, id.prefix()));
                if (due != disk.contains(id)) {
                    throw new Broken("in peace, " + node + (due ? " lacks " : " keeps ") + frames.name(id));
                }
            }
        }
    }
}
