package io.holdfast.node.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class CheckpointProgressTest {
    private static final ChunkId FIRST = Frame.id(new byte[] {1});
    private static final ChunkId SECOND = Frame.id(new byte[] {2});

    private final CheckpointProgress progress = new CheckpointProgress();

    private static Instant at(long second) {
        return Instant.ofEpochSecond(second);
    }

    @Test
    void onlyWhatHasArrivedIsProtected() {
        progress.recordCheckpoint(FIRST, at(10), at(11));
        progress.recordCheckpoint(SECOND, at(14), at(15));
        assertThat(progress.protectedUntil()).isEmpty();

        progress.markReplicated(FIRST);

        assertThat(progress.protectedUntil()).contains(at(10));
        assertThat(progress.storedUntil()).contains(at(14));
        assertThat(progress.pending()).containsExactly(SECOND);
    }

    @Test
    void anIdleDatabaseLosesNothing() {
        progress.recordCheckpoint(FIRST, at(10), at(11));
        progress.markReplicated(FIRST);

        progress.recordCheckpoint(FIRST, at(50), at(51));

        assertThat(progress.protectedUntil()).contains(at(50));
    }

    @Test
    void aClockThatRunsAheadHidesNoStop() {
        progress.recordCheckpoint(FIRST, at(9_000), at(11));
        progress.recordCheckpoint(FIRST, at(9_000), at(500));

        assertThat(progress.storedUntil()).contains(at(11));
    }
}
