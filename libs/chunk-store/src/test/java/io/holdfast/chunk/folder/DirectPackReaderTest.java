package io.holdfast.chunk.folder;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectPackReaderTest {
    private final Random random = new Random(1);
    private final byte[] content = new byte[(6 << 20) - 100];
    private final byte[] record = new byte[PackFormat.RECORD_HEADER_BYTES];
    private final DirectPackReader reader = new DirectPackReader();
    private Path pack;

    @BeforeEach
    void writeWithoutCaching(@TempDir Path folder) throws IOException {
        assumeTrue(List.of("ext4", "xfs").contains(Files.getFileStore(folder).type()));
        pack = folder.resolve("pack");
        random.nextBytes(content);
        try (FileChannel file = FileChannel.open(pack, CREATE, WRITE, DirectPackReader.DIRECT)) {
            file.write(ByteBuffer.wrap(Arrays.copyOf(content, 6 << 20)));
            file.truncate(content.length);
        }
    }

    /** The ranges overlap, so a read that had filled the cache would make a later one return false. */
    @Test
    void readsAnyRangeAndCachesNone() {
        for (int i = 0; i < 50; i++) {
            byte[] frame = new byte[random.nextInt(1 << 20, 5 << 20)];
            int last = content.length - frame.length - record.length;
            int offset = i == 0 ? last : i == 1 ? 4090 : random.nextInt(last);

            assertThat(reader.tryRead(pack, offset, record, frame)).isTrue();
            assertThat(ByteBuffer.wrap(record)).isEqualTo(ByteBuffer.wrap(content, offset, record.length));
            assertThat(ByteBuffer.wrap(frame))
                    .isEqualTo(ByteBuffer.wrap(content, offset + record.length, frame.length));
        }
    }

    @Test
    void leavesWhatIsSmallOrCutOffOrGoneToTheCaller() {
        assertThat(reader.tryRead(pack, 0, record, new byte[1000])).isFalse();
        assertThat(reader.tryRead(pack, 5 << 20, record, new byte[1 << 20])).isFalse();
        assertThat(reader.tryRead(pack.resolveSibling("gone"), 0, record, new byte[1 << 20]))
                .isFalse();
    }
}
