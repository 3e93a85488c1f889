package io.holdfast.agent.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.junit.jupiter.api.Test;

class BoundedDumpStreamTest {
    private static final long LONG = 2L * BoundedDumpStream.BYTES_A_LOOK;

    private static long read(int chunks, long spare) throws IOException {
        InputStream dump =
                new BlockInputStream() {
                    private final byte[] block = new byte[1 << 20];
                    private long left = LONG;

                    @Override
                    protected byte[] next() {
                        left -= block.length;
                        return left < 0 ? new byte[0] : block;
                    }
                };
        return new BoundedDumpStream(dump, () -> chunks, _ -> spare)
                .transferTo(OutputStream.nullOutputStream());
    }

    @Test
    void onlyADumpOfManyChunksIsEndedForAFullHeap() throws IOException {
        assertThat(read(BoundedDumpStream.FEW_CHUNKS, 0)).isEqualTo(LONG);
        assertThat(read(500_000, 100 << 20)).isEqualTo(LONG);
        assertThatThrownBy(() -> read(500_000, 1 << 20)).hasMessageContaining("no memory");
    }
}
