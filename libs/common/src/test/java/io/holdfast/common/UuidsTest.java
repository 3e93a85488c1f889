package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class UuidsTest {
    private static final String ID = "01941f29-7c00-7abc-8def-0123456789ab";

    @Test
    void readsAWholeIdInEitherCase() {
        assertThat(Uuids.parse(ID)).contains(UUID.fromString(ID));
        assertThat(Uuids.parse(ID.toUpperCase(Locale.ROOT))).contains(UUID.fromString(ID));
    }

    @Test
    void readsNothingElse() {
        for (String text : List.of("", "db1", "1-1-1-1-1", ID.substring(0, 35), ID + "0", "+" + ID.substring(1))) {
            assertThat(Uuids.parse(text)).as(text).isEmpty();
        }
    }
}
