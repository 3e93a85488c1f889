package io.holdfast.chunk.folder;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.folder.FrameTable.IdWords;
import io.holdfast.chunk.folder.FrameTable.Row;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class HeapTableTest {
    private static IdWords key(int place) {
        return new IdWords(place, 1, 2, 3);
    }

    /** Else a client fills it but for one row, and times whether its guess makes it grow. */
    @Test
    void itGrowsAtASecretRowAndKeepsAll() {
        Set<Integer> grownAt = new TreeSet<>();
        for (int i = 0; i < 20; i++) {
            HeapTable table = new HeapTable(i);
            while (table.room() <= 4096) {
                table.add(new Row(key(table.size()), 1, 0, Row.none(1).shape()));
            }
            grownAt.add(table.size());
            assertThat(52L * table.room())
                    .isLessThan((long) HeapTable.MOST_BYTES_EACH * table.size());
            for (int place = 0; place < table.size(); place++) {
                assertThat(table.find(key(place), Integer.MAX_VALUE)).isEqualTo(place);
            }
        }
        assertThat(grownAt).hasSizeGreaterThan(10);
    }
}
