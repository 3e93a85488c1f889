package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExcludePatternCheckTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "./ann/old",
                "!../x",
                "/a//b",
                "*.{iso,bak}",
                "*.swp ",
                "~/Downloads",
                "~ann/x",
                "$HOME/.cache",
                "sh:**/scratch",
                "- *.o",
                "! keep",
                "*.a,*.b",
                "'*.tmp'",
                "^/tmp",
                ".*\\.log$"
            })
    void anotherToolsSyntaxIsRefusedUnlessTheClientHasItAlready(String pattern) {
        assertThatThrownBy(() -> ExcludePatternCheck.check("db1", List.of(pattern), List.of()))
                .hasMessageContaining(pattern);
        ExcludePatternCheck.check("db1", List.of(pattern), List.of(pattern));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "*~",
                "~$*",
                ".*",
                "$RECYCLE.BIN/",
                "#*#",
                "/home/*/.cache",
                "!keep.log",
                "My Files/",
                "a{1}",
                "\\{a,b}",
                "a\\ ",
                "\\~/x",
                "**/up/**",
                "Copy of *.doc"
            })
    void ordinaryAndEscapedPatternsAreTaken(String pattern) {
        ExcludePatternCheck.check("db1", List.of(pattern), List.of());
    }
}
