package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BackgroundCommitterTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final AtomicLong now = new AtomicLong();
    private final BackgroundCommitter commits = BackgroundCommitter.forPool(PATIENCE.multipliedBy(5), now::get);

    private boolean commitsJustInTime(TestFrames.Piece piece) throws IOException {
        return commits.commit(
                        PieceHeader.parse(piece.header()),
                        new StorageSession(UUID.randomUUID(), UUID.randomUUID(), false, Duration.ZERO),
                        () -> {
                            now.addAndGet(PATIENCE.toNanos() - 1);
                            return List.of();
                        })
                .isPresent();
    }

    @Test
    void manyCommitsThatEndJustInTimeDoNotHoldTheLog() throws IOException {
        int waitedFor = 0;
        for (int seed = 0; seed < 20; seed++) {
            waitedFor += commitsJustInTime(TestFrames.ofAnother(seed, 1)) ? 1 : 0;
        }
        assertThat(waitedFor).isEqualTo(2);
        assertThat(commitsJustInTime(TestFrames.piece(30, 1, 1)))
                .as("another client")
                .isTrue();

        now.addAndGet(PATIENCE.multipliedBy(2).toNanos());
        assertThat(commitsJustInTime(TestFrames.ofAnother(31, 1))).isTrue();
    }

    @Test
    void theLogGoesOnWhileThePeerProvesThePieceForSomebodyElse() throws IOException {
        RemoteException busy = RpcErrors.of(
                RpcErrors.status(ErrorDetail.Code.UNAVAILABLE, "still verifying backup", "Try again later", null));
        assertThat(commits.commit(
                        PieceHeader.parse(TestFrames.ofAnother(1, 1).header()),
                        new StorageSession(UUID.randomUUID(), UUID.randomUUID(), false, Duration.ZERO),
                        () -> {
                            throw busy;
                        }))
                .isEmpty();
    }
}
