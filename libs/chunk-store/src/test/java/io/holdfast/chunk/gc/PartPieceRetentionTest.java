package io.holdfast.chunk.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Samples;
import io.holdfast.standard.CatalogRecord;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartPieceRetentionTest {
    private static final long DAY = 86_400_000_000L;

    private static PieceHeader piece(long client, String source, long day, boolean part) {
        PieceHeader any = Samples.piece(Samples.reference(1));
        CatalogRecord record = new CatalogRecord(
                new UUID(1, day),
                new UUID(2, client),
                "crit",
                source,
                "files/full",
                "ann",
                "h:1?WRITE?/x",
                day * DAY,
                Long.MAX_VALUE,
                1,
                "main",
                Map.of());
        return Samples.like(any, record, part);
    }

    private static boolean isOver(PartPieceRetention parts) {
        return parts.isObsolete(parts.parts().getFirst());
    }

    @Test
    void aWholePieceOfTheSameClientAndSourceEndsIt() {
        PartPieceRetention parts = new PartPieceRetention(100 * DAY);
        parts.add(1, piece(1, "/a", 90, true));
        parts.add(2, piece(1, "/a", 89, false));
        parts.add(3, piece(1, "/b", 95, false));
        parts.add(4, piece(2, "/a", 95, false));
        assertThat(isOver(parts)).isFalse();
        parts.add(5, piece(1, "/a", 91, false));
        assertThat(isOver(parts)).isTrue();
    }

    @Test
    void aLaterPartOfItsJobEndsAPartPiece() {
        PartPieceRetention parts = new PartPieceRetention(100 * DAY);
        parts.add(1, piece(1, "/a", 90, true));
        parts.add(2, piece(1, "/a", 90, true));
        assertThat(isOver(parts)).isTrue();
        assertThat(parts.isObsolete(parts.parts().getLast())).isFalse();
    }

    /** One forged piece of the year 9999 took from a client all that its interrupted backups ever sent. */
    @Test
    void aTimeToComeEndsNothingAndKeepsNothing() {
        PartPieceRetention parts = new PartPieceRetention(100 * DAY);
        parts.add(1, piece(1, "/a", 90, true));
        parts.add(2, piece(1, "/a", 3_000_000, false));
        assertThat(isOver(parts)).isFalse();
        PartPieceRetention odd = new PartPieceRetention(100 * DAY);
        odd.add(1, piece(1, "/a", 3_000_000, true));
        assertThat(isOver(odd)).isTrue();
    }

    @Test
    void aPartPieceExpiresAfterAMonth() {
        PartPieceRetention parts = new PartPieceRetention(100 * DAY);
        parts.add(1, piece(1, "/a", 70, true));
        assertThat(isOver(parts)).isFalse();
        PartPieceRetention later = new PartPieceRetention(101 * DAY);
        later.add(1, piece(1, "/a", 70, true));
        assertThat(isOver(later)).isTrue();
    }
}
