package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.memory.MemoryChunkStore;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AbsentFrameSetTest {
    private static ChunkId id(int n) {
        return Frame.id(new byte[] {(byte) n});
    }

    /** One node, of which no child is here. */
    private static final class Node extends ClientVisibleFrames.ForwardingFrames {
        final AbsentFrameSet named;
        private final int children;
        int reads;

        Node(int children) {
            super(new MemoryChunkStore(UUID.randomUUID()).frames(UUID.randomUUID()));
            this.children = children;
            FrameSet parents = new FrameSet();
            parents.add(0);
            named = new AbsentFrameSet(this, parents, 100);
        }

        @Override
        public FrameKind kind(int number) {
            return FrameKind.NODE;
        }

        @Override
        public ChunkId id(int number) {
            return AbsentFrameSetTest.id(-1);
        }

        @Override
        public List<ChunkId> children(ChunkId node) {
            reads++;
            return IntStream.range(0, children).mapToObj(AbsentFrameSetTest::id).toList();
        }
    }

    @Test
    void allSessionsShareOneBoundAndTheLargestIsForgotten() throws IOException {
        Node small = new Node(1);
        Node large = new Node(90);
        for (Node node : List.of(small, large, large, new Node(90), small, large)) {
            assertThat(node.named.contains(id(0))).isTrue();
            assertThat(node.named.contains(id(90))).isFalse();
        }
        assertThat(small.reads).isEqualTo(1);
        assertThat(large.reads).isEqualTo(2);
    }
}
