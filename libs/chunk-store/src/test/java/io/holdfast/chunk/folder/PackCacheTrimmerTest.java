package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PackCacheTrimmerTest {
    private static final int MB = 1 << 20;

    @Test
    void oldLargeFramesLeaveTheCacheOnceTheyAreDurable(@TempDir Path folder) throws IOException {
        assumeTrue(List.of("ext4", "xfs").contains(Files.getFileStore(folder).type()));
        Path pack = folder.resolve("pack");
        byte[] frame = new byte[MB];
        try (PackBackend.Appender file = new PackCacheTrimmer().watch(pack, 0, DiskIo.REAL.append(pack, 0))) {
            for (int i = 0; i < 96; i++) {
                file.write(frame, 0, PackFormat.RECORD_HEADER_BYTES);
                file.write(frame, 0, frame.length);
            }
            file.sync();
        }

        try (Arena arena = Arena.ofConfined();
                FileChannel channel = FileChannel.open(pack)) {
            MemorySegment bytes = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena);
            assertThat(IntStream.range(8, 32)
                            .filter(mb -> bytes.asSlice((long) mb * MB, MB).isLoaded()))
                    .isEmpty();
        }
    }
}
