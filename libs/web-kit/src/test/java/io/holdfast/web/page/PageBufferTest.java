package io.holdfast.web.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.ApiException;
import org.junit.jupiter.api.Test;

class PageBufferTest {
    @Test
    void aPageIsWholeOrRefused() {
        String most = "ä".repeat(PageBuffer.MAX_BYTES / 2);

        assertThat(PageBuffer.render(out -> out.write(most)).length).isEqualTo(PageBuffer.MAX_BYTES);
        assertThatThrownBy(() -> PageBuffer.render(out -> out.append(most).append('!')))
                .isInstanceOf(ApiException.class)
                .hasMessageContaining("too large");
    }
}
