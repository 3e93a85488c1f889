package io.holdfast.reader;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FolderCursorTest {
    private final List<String> names =
            IntStream.range(0, 1_000).mapToObj(i -> "n" + i).toList();
    private int read;
    private final FolderCursor cursor =
            new FolderCursor(names.stream().peek(_ -> read++).iterator());

    private List<String> page(long offset, int room) {
        List<String> page = new ArrayList<>();
        cursor.fill(offset, (name, next) -> {
            assertThat(name).isEqualTo("n" + (next - 1));
            return page.size() < room && page.add(name);
        });
        return page;
    }

    @Test
    void aReaderThatTakesPartOfEachPageGetsEveryNameAndReadsNoFurther() {
        Random random = new Random(58);
        List<String> taken = new ArrayList<>();
        for (List<String> page = page(0, 20); !page.isEmpty(); page = page(taken.size(), 20)) {
            assertThat(read).isLessThanOrEqualTo(taken.size() + 21);
            taken.addAll(page.subList(0, 1 + random.nextInt(page.size())));
            assertThat(cursor.canSeekTo(taken.size())).isTrue();
        }
        assertThat(taken).isEqualTo(names);
    }

    @Test
    void itSeeksForwardOnly() {
        assertThat(page(500, 2)).containsExactly("n500", "n501");
        assertThat(cursor.canSeekTo(499)).isFalse();
        assertThat(page(5_000, 2)).isEmpty();
    }
}
