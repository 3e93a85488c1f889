package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.Random;
import org.junit.jupiter.api.Test;

class UnparsedByteTrackerTest {
    private static ByteBuf message(int bytes) {
        return Unpooled.buffer().writeByte(0).writeInt(bytes - 5).writeZero(bytes - 5);
    }

    @Test
    void whatWaitsCountsAndSoDoTheLastWholeMessageAndTheNext() {
        UnparsedByteTracker stream = new UnparsedByteTracker();
        int each = 1_000 + UnparsedByteTracker.FRAME_OVERHEAD_BYTES;
        for (int i = 0; i < 5; i++) {
            stream.add(message(1_000));
        }
        stream.markConsumed(5_000);
        assertThat(stream.bufferedBytes()).isEqualTo(5 * each);
        stream.markConsumed(2_000);
        assertThat(stream.bufferedBytes()).isEqualTo(3 * each);
        stream.add(message(2_000).slice(0, 1_000));
        stream.markConsumed(0);
        assertThat(stream.bufferedBytes()).isEqualTo(2 * each);
    }

    @Test
    void aLongStreamKeepsLittleHoweverItIsCut() {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            ByteBuf all = Unpooled.buffer();
            for (int i = 0; i < 500; i++) {
                all.writeBytes(message(5 + (random.nextBoolean() ? 0 : random.nextInt(300))));
            }
            all.writeBytes(message(2_000));
            UnparsedByteTracker stream = new UnparsedByteTracker();
            while (all.isReadable()) {
                int some = random.nextBoolean() ? 1 + random.nextInt(4) : 400;
                stream.add(all.readSlice(Math.min(some, all.readableBytes())));
                stream.markConsumed(0);
            }
            assertThat(stream.bufferedBytes()).as("seed %d", seed).isBetween(2_000L, 20_000L);
        }
    }
}
