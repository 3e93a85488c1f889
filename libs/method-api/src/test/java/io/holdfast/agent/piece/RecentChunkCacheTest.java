package io.holdfast.agent.piece;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Reference;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RecentChunkCacheTest {
    private final Random random = new Random(7);
    private final RecentChunkCache chunks = new RecentChunkCache();

    @Test
    void aChunkIsKnownByItsFingerprint() {
        ByteBuffer fingerprint = fingerprint();
        assertThat(chunks.get(fingerprint)).isNull();

        Reference reference = reference();
        chunks.put(fingerprint, reference);

        assertThat(chunks.get(fingerprint)).isEqualTo(reference);
        assertThat(chunks.get(fingerprint())).isNull();
    }

    @Test
    void aNewerChunkOfTheSameSlotTakesItsPlace() {
        ByteBuffer first = fingerprint();
        ByteBuffer second = fingerprint().putInt(0, first.getInt(0));
        Reference newer = reference();

        chunks.put(first, reference());
        chunks.put(second, newer);

        assertThat(chunks.get(first)).isNull();
        assertThat(chunks.get(second)).isEqualTo(newer);
    }

    private ByteBuffer fingerprint() {
        return ByteBuffer.wrap(bytes(ChunkSealer.FINGERPRINT_BYTES));
    }

    private Reference reference() {
        return Reference.of(ChunkId.of(bytes(ChunkId.BYTES)), bytes(Reference.KEY_BYTES));
    }

    private byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
