package io.holdfast.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PageLinksTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "https://evil.example",
                "//evil.example",
                "/\\evil.example",
                "/\t/evil.example",
                "/a\r\nSet-Cookie: b",
                "javascript:a()"
            })
    void noWayBackLeadsOutOfTheConsole(String back) {
        assertThat(PageLinks.safeLocalPath(back)).isEqualTo("/");
    }

    @Test
    void anyTextStaysOneValueAndOneWord() {
        assertThat(PageLinks.safeLocalPath(PageLinks.to("/restore", "q", "a&b c", "at", null)))
                .isEqualTo("/restore?q=a%26b%20c");
        assertThat(PageLinks.command("find", "it's $(id)", "")).isEqualTo("holdfast find 'it'\\''s $(id)' ''");
    }
}
