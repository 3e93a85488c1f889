package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FetchedChunksTest {
    private static final int BYTES = 1000;

    @TempDir Path folder;

    private static byte[] frame(int number) {
        byte[] frame = new byte[BYTES];
        Arrays.fill(frame, (byte) number);
        return frame;
    }

    private static ChunkIndex.Located at(int number) {
        return new ChunkIndex.Located(
                number, Frame.id(frame(number)), FrameKind.DATA, 1, 0, BYTES, false);
    }

    @Test
    void theNewestTakeThePlaceOfTheOldest() throws IOException {
        FetchedChunks fetched =
                new FetchedChunks(folder, FetchedChunks.TABLE_BYTES + 5 * BYTES / 2);
        assertThat(fetched.read(at(0))).isNull();
        for (int number = 0; number < 3; number++) {
            fetched.add(at(number), frame(number));
        }
        assertThat(fetched.read(at(0))).isNull();
        assertThat(fetched.read(at(2))).isEqualTo(frame(2));
        assertThat(fetched.read(at(3))).isNull();
        fetched.close();
        assertThat(fetched.read(at(2))).isNull();
    }

    @Test
    void withoutRoomNothingIsKept() throws IOException {
        FetchedChunks fetched = new FetchedChunks(folder, BYTES);
        fetched.add(at(0), frame(0));
        assertThat(fetched.read(at(0))).isNull();
        assertThat(folder).isEmptyDirectory();
        fetched.close();
    }
}
