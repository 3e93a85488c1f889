package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore.TailEntry;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Samples;
import io.holdfast.chunk.StoreException;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PolicyResource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Marks and sweeps of a folder, with crashes between any two files. */
@Tag("slow")
class FolderSweepTest {
    private static final FolderChunkStore.Options SMALL = new FolderChunkStore.Options(6000);
    private static final Epoch ONE = Epoch.parse("1.local");
    private static final GcEvent.SyncState CALM = GcEvent.SyncState.unfrozen("ACTIVE");
    private static final long DAY = 86_400_000_000L;

    @TempDir
    Path folder;

    private final FaultyDisk disk = new FaultyDisk();
    private FolderChunkStore store;
    private long day;

    @BeforeEach
    void open() throws IOException {
        store = FolderChunkStore.open(folder, SMALL, disk);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private void reopen() throws IOException {
        store.abandon();
        disk.replacements = Integer.MAX_VALUE;
        open();
    }

    private ChunkId put(UUID session, List<byte[]> frames) throws IOException {
        for (byte[] frame : frames.subList(0, frames.size() - 1)) {
            store.append(session, frame, 0, frame.length);
        }
        assertThat(store.commitPiece(session, frames.getLast())).isEmpty();
        return Samples.id(frames.getLast());
    }

    private GcEvent.Order order() {
        return new GcEvent.Order(ONE, day * DAY, day * DAY, 0);
    }

    /** Two marks, more than a day apart. */
    private void markTwice(Set<ChunkId> expired) throws IOException {
        for (int i = 0; i < 2; i++) {
            day += 2;
            assertThat(store.runMarkPhase(order(), expired, EndedJobPieces.NONE).getLast())
                    .isInstanceOf(GcEffect.Fossilise.class);
        }
    }

    private GcEffect sweep() throws IOException {
        return store.sweep(order(), CALM).getLast();
    }

    private static List<ChunkId> ids(List<byte[]> frames) {
        return frames.stream().map(Samples::id).toList();
    }

    private boolean whole(List<byte[]> frames) throws IOException {
        for (byte[] frame : frames) {
            if (!store.holds(Samples.id(frame))) {
                return false;
            }
            assertThat(store.read(Samples.id(frame))).isEqualTo(frame);
        }
        return true;
    }

    @Test
    void anExpiredPieceGoesAndAnotherStays() throws Exception {
        List<byte[]> first = Samples.pieceFrames(1, 30);
        List<byte[]> second = Samples.pieceFrames(2, 30);
        ChunkId gone = put(Samples.SESSION, first);
        put(Samples.SESSION, second);
        store.release(Samples.SESSION);
        List<TailEntry> before = store.inventory();
        long bytes = store.usage().frameBytes();
        markTwice(Set.of(gone));
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        for (int life = 0; life < 2; life++) {
            assertThat(whole(second)).isTrue();
            assertThat(ids(first)).noneMatch(this::holds);
            assertThatThrownBy(() -> store.read(gone)).isInstanceOf(StoreException.Missing.class);
            // Positions keep their meaning: what is left is what was there, in its order.
            List<TailEntry> left =
                    before.stream().filter(t -> ids(second).contains(t.id())).toList();
            assertThat(store.inventory()).isEqualTo(left);
            for (TailEntry one : before) {
                assertThat(store.tail(one.after(), Integer.MAX_VALUE))
                        .isEqualTo(left.stream()
                                .filter(t -> t.after().compareTo(one.after()) > 0)
                                .toList());
            }
            assertThat(store.usage().frameBytes()).isLessThan(bytes);
            assertThat(store.usage().frames()).isEqualTo(second.size());
            assertThat(store.pieces()).hasSize(1);
            reopen();
            assertThat(store.findings()).isEmpty();
        }
        // The same piece may come again, and is new.
        put(Samples.SESSION, first);
        assertThat(whole(first)).isTrue();
    }

    /** What an interrupted backup had sent is kept until one of the same source is whole. */
    @Test
    void aPartGoesOnceAWholePieceHasFollowed() throws Exception {
        List<byte[]> part = new ArrayList<>(Samples.pieceFrames(1, 30));
        PieceHeader header = PieceHeader.parse(part.removeLast());
        part.add(Samples.like(header, header.record(), true).frame());
        day = header.record().backupTimeMicros() / DAY;
        put(Samples.SESSION, part);
        store.release(Samples.SESSION);
        markTwice(Set.of());
        sweep();
        assertThat(whole(part)).isTrue();

        List<byte[]> next = Samples.pieceFrames(2, 30);
        put(Samples.SESSION, next);
        store.release(Samples.SESSION);
        markTwice(Set.of());
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(whole(next)).isTrue();
        assertThat(ids(part)).noneMatch(this::holds);
    }

    @Test
    void thePartOfARevokedClientGoesAtOnceThoughItsJobIsForgotten() throws Exception {
        List<byte[]> part = new ArrayList<>(Samples.pieceFrames(1, 30));
        PieceHeader header = PieceHeader.parse(part.removeLast());
        part.add(Samples.like(header, header.record(), true).frame());
        day = header.record().backupTimeMicros() / DAY;
        put(Samples.SESSION, part);
        store.release(Samples.SESSION);
        UUID client = header.record().client();
        long began = header.record().backupTimeMicros() / 1_000_000;
        assertThat(new EndedJobPieces(Map.of(), Map.of(client, began - 1)).isOrphanedPart(header))
                .as("with its new keys")
                .isFalse();
        EndedJobPieces ended = new EndedJobPieces(Map.of(), Map.of(client, began));
        for (int i = 0; i < 2; i++) {
            day += 2;
            store.runMarkPhase(order(), Set.of(), ended);
        }
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(ids(part)).noneMatch(this::holds);
    }

    /** A job that failed after its commit has left a piece that no catalog will ever name. */
    @Test
    void whatAJobDidNotReportGoesOnceItIsOver() throws Exception {
        List<byte[]> first = Samples.pieceFrames(1, 30);
        List<byte[]> second = Samples.pieceFrames(2, 30);
        put(Samples.SESSION, first);
        ChunkId reported = put(Samples.SESSION, second);
        store.release(Samples.SESSION);
        UUID job = PieceHeader.parse(second.getLast()).job();
        EndedJobPieces ended = new EndedJobPieces(Map.of(job, Optional.of(reported)));
        for (int i = 0; i < 2; i++) {
            day += 2;
            store.runMarkPhase(order(), Set.of(), ended);
        }
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(whole(second)).isTrue();
        assertThat(ids(first)).noneMatch(this::holds);
    }

    /** As an adopted checkpoint of WAL is. */
    @Test
    void aPieceThatAnotherJobHasReportedStays() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 30);
        ChunkId adopted = put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        UUID job = PieceHeader.parse(frames.getLast()).job();
        EndedJobPieces ended = new EndedJobPieces(Map.of(job, Optional.empty(), new UUID(7, 7), Optional.of(adopted)));
        for (int i = 0; i < 2; i++) {
            day += 2;
            store.runMarkPhase(order(), Set.of(), ended);
        }
        var _ = sweep();
        assertThat(whole(frames)).isTrue();
    }

    /** Whoever orders it, and whatever the leader's record says. */
    @Test
    void aLockedPieceStaysUntilItsLockIsOverByTheStoresOwnClock() throws Exception {
        List<byte[]> frames = new ArrayList<>(Samples.pieceFrames(1, 30));
        PieceHeader header = PieceHeader.parse(frames.removeLast());
        CatalogRecord record = header.record();
        Map<String, String> fields = new TreeMap<>(record.optional());
        fields.put(PolicyResource.LOCK, "P30D");
        frames.add(Samples.like(header, record.with(record.sizeBytes(), fields), false)
                .frame());
        ChunkId locked = put(Samples.SESSION, frames);
        List<byte[]> other = Samples.pieceFrames(2, 30);
        ChunkId gone = put(Samples.SESSION, other);
        store.release(Samples.SESSION);
        EndedJobPieces ended = new EndedJobPieces(Map.of(header.job(), Optional.empty()));
        day = System.currentTimeMillis() / 86_400_000;
        for (int i = 0; i < 2; i++) {
            day += 2;
            store.runMarkPhase(order(), Set.of(locked, gone), ended);
        }
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(ids(other)).noneMatch(this::holds);
        assertThat(whole(frames)).isTrue();
        day += 30;
        markTwice(Set.of(locked));
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(ids(frames)).noneMatch(this::holds);
    }

    @Test
    void lockedWalStaysExceptForMostOfItsCheckpoints() throws Exception {
        List<byte[]> backup = Samples.asLockedWal(Samples.pieceFrames(1, 30), true, 3_100);
        List<byte[]> kept = Samples.asLockedWal(Samples.pieceFrames(2, 30), false, 3_003);
        List<byte[]> between = Samples.asLockedWal(Samples.pieceFrames(3, 30), false, 3_050);
        Set<ChunkId> expired =
                Set.of(put(Samples.SESSION, backup), put(Samples.SESSION, kept), put(Samples.SESSION, between));
        store.release(Samples.SESSION);
        day = System.currentTimeMillis() / 86_400_000;

        markTwice(expired);
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(ids(between)).noneMatch(this::holds);
        assertThat(List.of(whole(backup), whole(kept))).containsOnly(true);

        day += 30;
        markTwice(expired);
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(ids(backup)).noneMatch(this::holds);
    }

    /** Whoever may ship to a store can send a piece that no node has made. */
    @Test
    void aLockThatNobodyCanReadKeepsItsPieceAndHoldsUpNothing() throws Exception {
        List<byte[]> frames = new ArrayList<>(Samples.pieceFrames(1, 30));
        PieceHeader header = PieceHeader.parse(frames.removeLast());
        CatalogRecord record = header.record();
        Map<String, String> fields = new TreeMap<>(record.optional());
        fields.put(PolicyResource.LOCK, "x");
        frames.add(Samples.like(header, record.with(record.sizeBytes(), fields), false)
                .frame());
        ChunkId odd = put(Samples.SESSION, frames);
        List<byte[]> other = Samples.pieceFrames(2, 30);
        ChunkId gone = put(Samples.SESSION, other);
        store.release(Samples.SESSION);
        day = System.currentTimeMillis() / 86_400_000;
        markTwice(Set.of(odd, gone));
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(ids(other)).noneMatch(this::holds);
        assertThat(whole(frames)).isTrue();
    }

    /** Memory for a pack's index does not depend on how small a client makes its frames. */
    @Test
    void aPackOfTinyFramesIsSealedEarly() throws Exception {
        store.close();
        store = FolderChunkStore.open(folder, FolderChunkStore.Options.DEFAULT, disk);
        int count = PackFormat.MAX_FRAMES + 10;
        byte[] frame;
        try (ChunkSealer sealer = Samples.sealer()) {
            frame = Samples.dataFrame(sealer, 1, 0);
        }
        for (int i = 0; i < count; i++) {
            ByteBuffer.wrap(frame).putInt(frame.length - 4, i);
            store.append(Samples.SESSION, frame, 0, frame.length);
        }
        store.sync();
        for (int life = 0; life < 2; life++) {
            assertThat(store.usage().packs()).isEqualTo(2);
            assertThat(store.usage().frames()).isEqualTo(count);
            reopen();
        }
    }

    private boolean holds(ChunkId id) {
        return store.holds(id);
    }

    @Test
    void bytesAreGivenBack() throws Exception {
        store.close();
        store = FolderChunkStore.open(folder, FolderChunkStore.Options.DEFAULT, disk);
        ChunkId gone = put(Samples.SESSION, Samples.pieceFrames(1, 200));
        store.release(Samples.SESSION);
        store.sync();
        long before = blocks();
        Path pack = folder.resolve("packs").resolve(PackFormat.packName(1));
        FileTime written = FileTime.fromMillis(1_000_000_000_000L);
        Files.setLastModifiedTime(pack, written);
        markTwice(Set.of(gone));
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(blocks()).isLessThan(before / 2);
        assertThat(Files.getLastModifiedTime(pack)).as("locks count from it").isEqualTo(written);
    }

    /** Bytes that the packs take on disk; a hole takes none. */
    private long blocks() throws Exception {
        Process du =
                new ProcessBuilder("du", "-s", "-B1", folder.resolve("packs").toString()).start();
        String out = new String(du.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
        assertThat(du.waitFor()).isZero();
        return Long.parseLong(out.split("\\s")[0]);
    }

    @Test
    void haveResurrectsAndPins() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        ChunkId gone = put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        markTwice(Set.of(gone));
        UUID session = new UUID(9, 9);
        ChunkId chunk = Samples.id(frames.getFirst());
        assertThat(store.missing(session, List.of(chunk))).isEqualTo(new BitSet());
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(store.holds(chunk)).isTrue();
        assertThat(store.holds(gone)).isFalse();
        // While the session is open, no mark makes a fossil of it.
        markTwice(Set.of(gone));
        sweep();
        assertThat(store.read(chunk)).isEqualTo(frames.getFirst());
        store.release(session);
        markTwice(Set.of(gone));
        sweep();
        assertThat(store.holds(chunk)).isFalse();
    }

    @Test
    void aCommitResurrectsWhatItProves() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        ChunkId gone = put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        markTwice(Set.of(gone));
        UUID session = new UUID(9, 9);
        assertThat(store.commitPiece(session, frames.getLast())).isEmpty();
        store.release(session);
        sweep();
        assertThat(whole(frames)).isTrue();
    }

    @Test
    void aSessionThatBeganBeforeTheFirstMarkIsAwaited() throws Exception {
        ChunkId gone = put(Samples.SESSION, Samples.pieceFrames(1, 10));
        store.release(Samples.SESSION);
        UUID session = new UUID(9, 9);
        put(session, Samples.pieceFrames(2, 3));
        markTwice(Set.of(gone));
        assertThat(sweep()).isInstanceOf(GcEffect.Wait.class);
        assertThat(store.holds(gone)).isTrue();
    }

    @Test
    void aSessionThatOnlyReadsIsAwaited() throws Exception {
        ChunkId gone = put(Samples.SESSION, Samples.pieceFrames(1, 10));
        store.release(Samples.SESSION);
        UUID session = new UUID(9, 9);
        store.begin(session);
        markTwice(Set.of(gone));
        assertThat(sweep()).isInstanceOf(GcEffect.Wait.class);
        store.release(session);
        markTwice(Set.of(gone));
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(store.gcStatus().deletedFrames()).isPositive();
    }

    @Test
    void aDamagedNodeStopsTheMark() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 40);
        put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        TailEntry node = store.inventory().stream()
                .filter(t -> t.kind() == FrameKind.NODE)
                .findFirst()
                .orElseThrow();
        int pack = (int) node.after().pack();
        Path file = folder.resolve("packs").resolve(PackFormat.packName(pack));
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) node.after().offset() - 5] ^= 1;
        Files.write(file, bytes);
        // The mark itself finds the damage.
        assertThatThrownBy(() -> store.runMarkPhase(order(), Set.of(), EndedJobPieces.NONE))
                .isInstanceOf(StoreException.Corrupt.class)
                .hasMessageEndingWith("holdfast expire "
                        + PieceHeader.parse(frames.getLast()).record().piece());
        assertThatThrownBy(() -> store.runMarkPhase(order(), Set.of(), EndedJobPieces.NONE))
                .isInstanceOf(StoreException.Corrupt.class);
        assertThat(sweep()).isInstanceOf(GcEffect.Wait.class);
    }

    @Test
    void aMarkPassesOverNodesThatAreNotDurableYet() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 2);
        for (byte[] frame : frames.subList(0, frames.size() - 1)) {
            store.append(Samples.SESSION, frame, 0, frame.length);
        }
        markTwice(Set.of());
        assertThat(store.commitPiece(Samples.SESSION, frames.getLast())).isEmpty();
    }

    /** Flips a bit of a frame on disk, and lets the store find it. */
    private void rot(byte[] frame) throws IOException {
        ChunkId id = Samples.id(frame);
        TailEntry entry = store.inventory().stream()
                .filter(t -> t.id().equals(id))
                .findFirst()
                .orElseThrow();
        Path file = folder.resolve("packs")
                .resolve(PackFormat.packName(entry.after().pack()));
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) entry.after().offset() - 5] ^= 1;
        Files.write(file, bytes);
        assertThatThrownBy(() -> store.read(id)).isInstanceOf(StoreException.Corrupt.class);
    }

    @Test
    void repairedDamageDoesNotReturnWhenItsBackupIsSwept() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        ChunkId piece = put(Samples.SESSION, frames);
        rot(frames.getFirst());
        put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        assertThat(store.damagedFrames()).isZero();
        markTwice(Set.of(piece));
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(store.damagedFrames()).isZero();
        assertThat(store.inventory()).isEmpty();
    }

    @Test
    void aRepairedBackupStaysWholeWhenTheDamagedCopyIsSwept() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        put(Samples.SESSION, frames);
        rot(frames.getFirst());
        rot(frames.getLast());
        put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        markTwice(Set.of());
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        for (int life = 0; life < 2; life++) {
            assertThat(whole(frames)).isTrue();
            assertThat(store.inventory()).hasSameSizeAs(frames);
            reopen();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void damageThatCannotBeRepairedEndsWithItsBackup(boolean ofPieceFrame) throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        ChunkId piece = put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        rot(ofPieceFrame ? frames.getLast() : frames.getFirst());
        markTwice(Set.of(piece));
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(store.damagedFrames()).isZero();
    }

    @Test
    void damageBelowADamagedPieceFrameStaysKnown() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        rot(frames.getFirst());
        rot(frames.getLast());
        markTwice(Set.of());
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(store.damagedFrames()).isEqualTo(2);
    }

    @Test
    void damageThatAPinnedNodeNamesStaysKnown() throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        ChunkId piece = put(Samples.SESSION, frames);
        store.release(Samples.SESSION);
        rot(frames.getFirst());
        byte[] root = frames.get(frames.size() - 2);
        store.append(Samples.SESSION, root, 0, root.length);
        markTwice(Set.of(piece));
        assertThat(store.gcStatus().fossils().values().stream()
                        .mapToLong(count -> count.frames())
                        .sum())
                .as("only the PIECE frame is a fossil")
                .isOne();
    }

    /** The process dies before each replacement of a file in turn. */
    @Test
    void aSweepThatDiesAnywhereLeavesNoPieceWithoutItsFrames() throws Exception {
        int survived = 0;
        for (int allowed = 0; allowed < 60; allowed++) {
            List<List<byte[]>> stay = new ArrayList<>();
            List<List<byte[]>> go = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                stay.add(Samples.pieceFrames(1000 + 10L * allowed + i, 12));
                go.add(Samples.pieceFrames(1005 + 10L * allowed + i, 12));
                put(Samples.SESSION, stay.getLast());
                put(Samples.SESSION, go.getLast());
            }
            store.release(Samples.SESSION);
            Set<ChunkId> expired =
                    Set.of(Samples.id(go.get(0).getLast()), Samples.id(go.get(1).getLast()));
            markTwice(expired);
            disk.replacements = allowed;
            boolean died = false;
            try {
                assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
            } catch (IOException e) {
                died = true;
            }
            if (!died) {
                survived++;
            }
            for (List<byte[]> piece : stay) {
                assertThat(whole(piece)).isTrue();
            }
            reopen();
            for (List<byte[]> piece : stay) {
                assertThat(whole(piece)).as("%d files replaced", allowed).isTrue();
            }
            for (List<byte[]> piece : go) {
                if (store.holds(Samples.id(piece.getLast()))) {
                    assertThat(whole(piece)).as("%d files replaced", allowed).isTrue();
                }
            }
            markTwice(expired);
            sweep();
            for (List<byte[]> piece : go) {
                assertThat(ids(piece)).noneMatch(this::holds);
            }
            markTwice(Set.of(
                    Samples.id(stay.get(0).getLast()), Samples.id(stay.get(1).getLast())));
            sweep();
            assertThat(store.tail(LogPosition.START, 10)).isEmpty();
        }
        assertThat(survived).as("sweeps that came to their end").isBetween(1, 59);
    }

    /** A lost index is rebuilt from the pack: what stays is whole, and holes are no frames. */
    @Test
    void aPackWithHolesIsScanned() throws Exception {
        List<byte[]> stay = Samples.pieceFrames(2, 30);
        ChunkId gone = put(Samples.SESSION, Samples.pieceFrames(1, 30));
        put(Samples.SESSION, stay);
        store.release(Samples.SESSION);
        markTwice(Set.of(gone));
        sweep();
        store.close();
        try (Stream<Path> files = Files.list(folder.resolve("packs"))) {
            for (Path file : files.filter(f -> f.toString().endsWith(".idx")).toList()) {
                Files.delete(file);
            }
        }
        open();
        assertThat(whole(stay)).isTrue();
        assertThat(store.findings()).isNotEmpty();
    }

    /** A piece that is no root may become one again: its job is forgotten, or its expiry undone. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPieceThatOutlivesASweepKeepsAllBelowIt(boolean markedAgain) throws Exception {
        List<byte[]> frames = Samples.pieceFrames(1, 10);
        List<byte[]> other = Samples.pieceFrames(2, 10);
        ChunkId asked = put(Samples.SESSION, frames);
        Set<ChunkId> expired = Set.of(asked, put(Samples.SESSION, other));
        store.release(Samples.SESSION);
        markTwice(expired);
        store.missing(Samples.SESSION, List.of(asked));
        store.release(Samples.SESSION);
        if (markedAgain) {
            day += 2;
            store.runMarkPhase(order(), expired, EndedJobPieces.NONE);
        }
        assertThat(sweep()).isInstanceOf(GcEffect.Delete.class);
        assertThat(whole(frames)).isTrue();
        assertThat(ids(other)).noneMatch(this::holds);
        markTwice(Set.of());
        markTwice(expired);
        sweep();
        assertThat(ids(frames)).noneMatch(this::holds);
    }

    @Test
    void aPartThatLacksChunksHoldsUpNothing() throws Exception {
        List<byte[]> part = new ArrayList<>(Samples.pieceFrames(1, 30));
        PieceHeader header = PieceHeader.parse(part.removeLast());
        part.add(Samples.like(header, header.record(), true).frame());
        day = header.record().backupTimeMicros() / DAY;
        put(Samples.SESSION, part);
        Files.delete(DamagedPacks.packOf(folder, part.getFirst()));
        reopen();
        List<TailEntry> left = store.inventory();
        markTwice(Set.of());
        sweep();
        assertThat(store.inventory()).isEqualTo(left);
    }
}
