package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HardLinkTrackerTest {
    @TempDir
    Path dir;

    private HardLinkTracker inodes;

    @BeforeEach
    void begin() {
        inodes = new HardLinkTracker(dir, 10);
    }

    @Test
    void filesOfTwoFileSystemsWithEqualInodesKeepNumbersOfTheirOwn() {
        List<Integer> first = numbers();

        assertThat(first.stream().distinct()).hasSameSizeAs(first).allMatch(n -> n > 0);
        assertThat(numbers()).isEqualTo(first);
        assertThat(first.get(77)).isEqualTo(77);
        assertThat(Path.of("/proc/self/maps"))
                .as("so many are not in the heap")
                .content(StandardCharsets.ISO_8859_1)
                .contains(dir + "/scratch-");
    }

    private List<Integer> numbers() {
        return IntStream.range(0, 200_000)
                .mapToObj(i -> inodes.track(i / 100_000, i % 100_000).number)
                .toList();
    }

    @Test
    void largeContentIsForgottenSooner() {
        HardLinkedFile large = inodes.track(1, 5);
        inodes.setExtraBytes(large, 1 << 20);
        assertThat(inodes.track(1, 5)).isSameAs(large);

        var _ = inodes.track(1, 6);

        assertThat(inodes.track(1, 5)).isNotSameAs(large);
    }

    @Test
    void anOldFileIsReadAgainButCountedOnce() {
        FileReadResult content =
                new FileReadResult(null, 0, true, 1, List.of(), List.of(), SmallFileBundler.Place.NONE, 0, true);
        assertThat(inodes.track(1, 5).offer(content)).isTrue();
        assertThat(inodes.track(1, 5).claim(null, () -> {})).isSameAs(content);

        IntStream.range(100, 110).forEach(inode -> inodes.track(1, inode));

        assertThat(inodes.track(1, 5).claim(null, () -> {})).isNull();
        assertThat(inodes.track(1, 5).offer(content)).isFalse();
    }
}
