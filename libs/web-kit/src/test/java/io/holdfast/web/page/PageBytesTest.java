package io.holdfast.web.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import org.junit.jupiter.api.Test;

class PageBytesTest {
    @Test
    void aPageIsWholeOrRefused() {
        String most = "ä".repeat(PageBytes.MOST_BYTES / 2);

        assertThat(PageBytes.of(out -> out.write(most)).length).isEqualTo(PageBytes.MOST_BYTES);
        assertThatThrownBy(() -> PageBytes.of(out -> out.append(most).append('!')))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("too large");
    }
}
