package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.common.PathBytes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large files are written and read without staying in the page cache. */
class PageCacheTest {
    private static final int MB = 1 << 20;

    @TempDir
    private Path folder;

    private final DirectWriter writer = new DirectWriter();
    private Path file;
    private byte[] name;
    private int fd;

    @BeforeEach
    void open() throws IOException {
        file = Files.createFile(folder.resolve("file"));
        name = PathBytes.of(file);
        fd = Posix.openat(Posix.AT_FDCWD, name, Posix.O_WRONLY, 0);
        assumeTrue(writer.begin(fd, name, Long.MAX_VALUE), "the temporary folder is on neither ext4 nor XFS");
    }

    @AfterEach
    void close() {
        Posix.close(fd);
    }

    private void write(byte[] bytes, int from, int to) throws IOException {
        for (int at = from; at < to; ) {
            at += writer.write(bytes, at, to - at, at);
        }
    }

    private BitSet uncachedPages() throws IOException {
        int reader = Posix.openat(Posix.AT_FDCWD, name, Posix.O_RDONLY, 0);
        try {
            return Posix.uncachedPages(reader, 0, Files.size(file), name);
        } finally {
            Posix.close(reader);
        }
    }

    @Test
    void anySequenceOfDataAndHolesIsWrittenExactly() throws IOException {
        int[] lengths = {1, 4095, 4096, 4097, 70_000, MB, 2 * MB - 1, 2 * MB, 3 * MB};
        byte[] noise = new byte[12 * MB];
        new Random(0).nextBytes(noise);
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            byte[] expected = noise.clone();
            Posix.ftruncate(fd, 0, name);
            assertThat(writer.begin(fd, name, expected.length)).isTrue();
            int at = 0;
            while (at < 9 * MB) {
                int end = at + lengths[random.nextInt(lengths.length)];
                if (random.nextInt(3) == 0) {
                    Arrays.fill(expected, at, end, (byte) 0);
                } else {
                    write(expected, at, end);
                }
                at = end;
            }
            writer.flush();
            Posix.ftruncate(fd, at, name);

            assertThat(Arrays.mismatch(Files.readAllBytes(file), Arrays.copyOf(expected, at)))
                    .as("the first wrong byte with seed %d", seed)
                    .isEqualTo(-1);
        }
    }

    @Test
    void aFileWithoutDirectWritesIsLeftToTheCaller() throws IOException {
        Path other = Files.createTempFile(Path.of("/dev/shm"), "holdfast", "");
        int inMemory = Posix.openat(Posix.AT_FDCWD, PathBytes.of(other), Posix.O_WRONLY, 0);
        Files.delete(other);
        try {
            assertThat(writer.begin(inMemory, name, Long.MAX_VALUE)).isFalse();
        } finally {
            Posix.close(inMemory);
        }
    }

    @Test
    void aBackupLeavesInTheCacheOnlyWhatWasThere() throws IOException {
        int pagesPerMb = MB / Posix.pageBytes();
        write(new byte[76 * MB], 0, 76 * MB);
        writer.flush();
        Posix.setDirect(fd, false, name);
        // Dirty pages, which nothing evicts before the backup.
        assertThat(Posix.pwrite(fd, new byte[4096], 0, 4096, 76L * MB, name)).isEqualTo(4096);
        BitSet before = uncachedPages();
        assertThat(before.cardinality()).isEqualTo(76 * pagesPerMb);

        try (OpenFile source = OpenFile.open(Posix.AT_FDCWD, name)) {
            assertThat(source.data().transferTo(OutputStream.nullOutputStream()))
                    .isEqualTo(Files.size(file));
        }

        BitSet after = uncachedPages();
        assertThat(after.get(76 * pagesPerMb))
                .as("the page that was cached is gone")
                .isFalse();
        assertThat(after.cardinality()).as("uncached pages").isGreaterThan(64 * pagesPerMb);
    }
}
