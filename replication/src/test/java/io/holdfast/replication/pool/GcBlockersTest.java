package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.replication.ship.TestFrames;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broken backup that stops garbage collection is named, and the command that is printed ends the wait. At first a is all there is. */
@Tag("slow")
class GcBlockersTest {
    private static final Pattern EXPIRE = Pattern.compile("holdfast expire((?: [0-9a-f-]{36})+)");

    @TempDir
    Path folder;

    private final TestFrames.Piece piece = TestFrames.piece(1, 30, 200);
    private final TestFrames.Piece garbage = TestFrames.piece(90, 10, 200);
    private final Map<String, ChunkId> headers = new HashMap<>();
    private TestPool pool;

    @BeforeEach
    void start() throws IOException {
        pool = new TestPool(folder, "a", "b");
    }

    @AfterEach
    void stop() throws IOException {
        pool.close();
    }

    private static String id(TestFrames.Piece backup) throws IOException {
        return PieceHeader.parse(backup.header()).record().piece().toString();
    }

    private ChunkId backUp(TestFrames.Piece backup) throws IOException {
        ChunkId header = pool.backUp(backup);
        headers.put(id(backup), header);
        return header;
    }

    /** Stores a locked backup of another client, with the chunks of {@link #piece}. */
    private TestFrames.Piece lockedCopy() throws IOException {
        TestFrames.Piece locked = TestFrames.lockedOfAnother(2, piece.chunks());
        UUID session = UUID.randomUUID();
        var store = pool.at("a").store;
        var _ = store.append(session, locked.node(), 0, locked.node().length);
        assertThat(store.commitPiece(session, locked.header())).isEmpty();
        store.release(session);
        return locked;
    }

    private void becomePool() {
        pool.wish("a", "b");
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
    }

    private boolean collectsGarbage() throws IOException {
        pool.settle();
        pool.collect();
        return garbage.below().stream()
                .noneMatch(frame -> pool.running().stream().anyMatch(one -> one.store.holds(Frame.id(frame))));
    }

    private String refusal() {
        return catchThrowable(pool.at("a")::collect).getMessage();
    }

    /** What {@code status} and {@code gc status} show of a member of a pool; both must have it. */
    private String told(String node) {
        PoolRebalancer member = pool.at(node).leveller;
        String status = String.join("\n", member.problems());
        assertThat(expiredBy(String.join("\n", member.sweepBlockers()))).isEqualTo(expiredBy(status));
        return status;
    }

    private static List<String> expiredBy(String message) {
        Matcher command = EXPIRE.matcher(message);
        assertThat(command.find()).as(message).isTrue();
        return List.of(command.group(1).strip().split(" ", -1));
    }

    private void type(String message) {
        expiredBy(message).forEach(id -> pool.expired.add(headers.get(id)));
    }

    @Test
    void aLoneStoreNamesAllBackupsThatNeedALostChunkAtOnce() throws IOException {
        TestFrames.Piece sameChunk = TestFrames.piece(3, piece.chunks().subList(0, 1));
        for (var backup : List.of(piece, sameChunk, TestFrames.piece(4, 5, 100))) {
            backUp(backup);
        }
        pool.expired.add(backUp(garbage));
        pool.at("a").rot(piece.chunks().getFirst());

        assertThat(refusal()).contains("2 backups", "of client crit", "holdfast verify --heal");
        assertThat(expiredBy(refusal())).containsExactlyInAnyOrder(id(piece), id(sameChunk));
        type(refusal());
        assertThat(collectsGarbage()).isTrue();
    }

    @Test
    void aLoneStoreNamesTheBackupOfALostFileList() throws IOException {
        backUp(piece);
        pool.expired.add(backUp(garbage));
        pool.at("a").rot(piece.node());
        assertThat(expiredBy(refusal())).containsExactly(id(piece));
        type(refusal());
        assertThat(collectsGarbage()).isTrue();
    }

    @Test
    void aLongListStaysAWholeCommand() throws IOException {
        for (int i = 0; i < 40; i++) {
            backUp(TestFrames.piece(i, piece.chunks().subList(0, 1)));
        }
        pool.at("a").rot(piece.chunks().getFirst());
        assertThat(refusal()).contains("40 backups", "the first 30").hasSizeLessThan(BrokenBackups.MAX_CHARS);
        type(refusal());
        assertThat(expiredBy(refusal())).hasSize(10);
    }

    @Test
    void anUploadThatNoCatalogListsIsGivenUpByItsClient() throws IOException {
        ChunkId header = backUp(piece);
        pool.nobodys.add(header);
        pool.record = null;
        pool.at("a").rot(piece.node());
        assertThat(refusal()).endsWith("holdfast expire --client crit");
    }

    @Test
    void aLostChunkOfABackupThatCannotBeExpiredStopsNothing() throws IOException {
        pool.held.add(backUp(piece));
        lockedCopy();
        pool.expired.add(backUp(garbage));
        pool.at("a").rot(piece.chunks().getFirst());

        assertThat(collectsGarbage()).isTrue();
        assertThat(pool.at("a").store.damagedFrames())
                .as("still to be repaired")
                .isOne();
        assertThat(piece.chunks().subList(1, 30))
                .allMatch(frame -> pool.at("a").store.holds(Frame.id(frame)));
    }

    @Test
    void aLostFileListOfSuchABackupStopsTheMarkAndSaysWhatKeepsIt() throws IOException {
        pool.held.add(backUp(piece));
        TestFrames.Piece locked = lockedCopy();
        pool.at("a").rot(piece.node());
        assertThat(refusal()).contains(id(piece), "holdfast hold list").doesNotContain("holdfast expire");

        pool.held.clear();
        pool.at("a").rot(locked.node());
        assertThat(refusal()).contains("before their lock ends");
        assertThat(expiredBy(refusal()))
                .as("expire refuses all if one is locked")
                .containsExactly(id(piece));
    }

    @Test
    void aPoolNamesTheBackupWhoseFileListNoMemberCanRead() throws IOException {
        becomePool();
        backUp(piece);
        backUp(TestFrames.piece(4, 5, 100));
        pool.expired.add(backUp(garbage));
        pool.at("a").rot(piece.node());
        pool.at("b").rot(piece.node());

        assertThat(collectsGarbage()).isFalse();
        assertThat(expiredBy(told("a"))).containsExactly(id(piece));
        type(told("b"));
        assertThat(collectsGarbage()).isTrue();
        assertThat(pool.at("a").leveller.problems()).isEmpty();
    }

    @Test
    void aPoolThatCannotLetALostMemberGoNamesTheBackupsThatNeedIt() throws IOException {
        becomePool();
        TestFrames.Piece shipped = TestFrames.piece(4, 30, 100);
        backUp(piece);
        backUp(shipped);
        pool.ship(shipped);
        pool.expired.add(backUp(garbage));
        pool.at("b").kill();
        pool.wish("a");

        assertThat(collectsGarbage()).isFalse();
        assertThat(pool.record.state()).isEqualTo("moving");
        assertThat(expiredBy(told("a"))).containsExactly(id(piece));
        type(told("a"));
        assertThat(collectsGarbage()).isTrue();
        pool.restores(shipped);
    }

    @Test
    void aPoolNamesABackupThatNoMemberHas() throws IOException {
        becomePool();
        pool.at("b").kill();
        pool.stored.add(backUp(piece));
        pool.at("a").kill();
        pool.at("b").start();
        pool.wish("b");
        pool.settle();

        assertThat(pool.record.state()).isEqualTo("moving");
        assertThat(expiredBy(told("b"))).containsExactly(id(piece));
        pool.stored.clear(); // the cluster state names no expired backup
        pool.settle();
        assertThat(pool.record.state()).isEqualTo("steady");
    }
}
