package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourcePatternTest {
    private static SourcePattern pattern(String text) {
        return SourcePattern.in(List.of("/etc", text)).orElseThrow();
    }

    @ParameterizedTest
    @CsvSource({
        "web, web, false", "web, web1, true", "web*, web1, false", "*1, web1, false", "*1, web12, true",
        "a*b*c, a-b-c, false", "a*b*c, a-c-b, true", "ab*ba, aba, true", "w.b, web, true", "*, web, false"
    })
    void exceptLeavesOutWholeNames(String except, String name, boolean isIncluded) {
        assertThat(pattern("libvirt://*?except:other,except:" + except).includes(name))
                .isEqualTo(isIncluded);
    }

    @Test
    void aGuestGetsTheOtherParametersAndItsNameStaysText() {
        SourcePattern pattern = pattern("libvirt://*?except:old,checkpoints:no");

        String source = pattern.sourceOf("a?skip:vda,b");

        assertThat(Source.parse(source).params()).containsExactly(Identifier.keyValue("checkpoints", "no"));
        assertThat(pattern.nameIn(source)).contains("a?skip:vda,b");
        assertThat(List.of("libvirt://old", "libvirt://*", "postgres://a", "/a"))
                .allMatch(other -> pattern.nameIn(other).isEmpty());
    }

    @Test
    void aMistypedParameterIsRefused() {
        assertThat(DatabaseNames.correction(Source.parse("libvirt://*?except:a,skip:tpm")))
                .isEmpty();
        assertThat(DatabaseNames.correction(Source.parse("libvirt://*?exept:a")))
                .isPresent();
        assertThat(DatabaseNames.correction(Source.parse("libvirt://*?except:a,b")))
                .isPresent();
    }
}
