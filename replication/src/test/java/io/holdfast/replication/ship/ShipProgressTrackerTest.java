package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShipProgressTrackerTest {
    private final ShipProgressTracker book = new ShipProgressTracker();

    private static LogPosition at(long offset) {
        return new LogPosition(1, offset);
    }

    private static ChunkId id(int n) {
        byte[] bytes = new byte[ChunkId.BYTES];
        bytes[0] = (byte) (n >> 8);
        bytes[1] = (byte) n;
        return ChunkId.of(bytes);
    }

    @Test
    void positionFollowsAcknowledgements() {
        book.recordPending(0, at(10)); // the peer had it
        book.recordPending(1, at(20));
        book.recordPending(1, at(30)); // the peer had the second
        book.recordPending(2, at(40));
        assertThat(book.position()).isEqualTo(LogPosition.START);
        book.recordDurable(0);
        assertThat(book.position()).isEqualTo(at(10));
        book.recordDurable(1);
        assertThat(book.position()).isEqualTo(at(30));
        book.onReconnect();
        book.recordDurable(9);
        assertThat(book.position()).isEqualTo(at(30));
    }

    @Test
    void problemsHoldTheFloorUntilTheyAreGone() {
        book.recordDamaged(at(10), new ShipStatus.Damage(id(1), at(20), "flipped"));
        book.recordStuck(at(30), new ShipStatus.Unshipped(id(2), at(40), List.of(id(1))));
        book.recordPending(0, at(50));
        book.recordDurable(0);
        assertThat(book.position()).isEqualTo(at(50));
        assertThat(book.floor()).isEqualTo(at(10));
        assertThat(book.problemCount()).isEqualTo(2);

        book.recordPending(0, at(20)); // a second walk, from the floor, does not take the position back
        book.recordDurable(0);
        assertThat(book.position()).isEqualTo(at(50));
        book.recordPresentAtPeer(id(1));
        assertThat(book.floor()).isEqualTo(at(30));
        assertThat(book.recordCommitted(id(2))).isTrue();
        assertThat(book.recordCommitted(id(2))).isFalse();
        assertThat(book.floor()).isEqualTo(at(50));
        assertThat(book.piecesCommitted()).isEqualTo(1);
    }

    @Test
    void listsAreBoundedAndWhatIsNotListedStillHoldsTheFloor() {
        for (int i = 0; i < ShipProgressTracker.MAX_LISTED_PROBLEMS + 5; i++) {
            book.recordDamaged(
                    at(i < ShipProgressTracker.MAX_LISTED_PROBLEMS ? 100 : 50),
                    new ShipStatus.Damage(id(i), at(200), "x"));
        }
        book.recordPending(0, at(300));
        book.recordDurable(0);
        assertThat(book.damageList()).hasSize(ShipProgressTracker.MAX_LISTED_PROBLEMS);
        for (int i = 0; i < ShipProgressTracker.MAX_LISTED_PROBLEMS; i++) {
            book.recordPresentAtPeer(id(i));
        }
        assertThat(book.floor()).isEqualTo(at(50));
        book.reset(LogPosition.START);
        assertThat(book.problemCount()).isZero();
    }
}
