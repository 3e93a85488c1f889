package io.holdfast.web.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import org.junit.jupiter.api.Test;

class PageBufferTest {
    @Test
    void aPageIsWholeOrRefused() {
        String most = "ä".repeat(PageBuffer.MOST_BYTES / 2);

        assertThat(PageBuffer.of(out -> out.write(most)).length).isEqualTo(PageBuffer.MOST_BYTES);
        assertThatThrownBy(() -> PageBuffer.of(out -> out.append(most).append('!')))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("too large");
    }
}
