package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RequestableLostFramesTest {
    @Test
    void knowsWhatItWasToldUpToItsBound() {
        RequestableLostFrames gone = new RequestableLostFrames(512);
        List<ChunkId> ids = IntStream.range(0, 1_000)
                .mapToObj(i -> ChunkId.of(ByteBuffer.allocate(32).putInt(i).array()))
                .toList();

        ids.subList(0, 300).forEach(gone::add);
        ids.forEach(gone::add);

        assertThat(ids).filteredOn(gone::contains).isEqualTo(ids.subList(0, 512));
        assertThat(gone.heapBytes()).isEqualTo(8_192);
    }
}
