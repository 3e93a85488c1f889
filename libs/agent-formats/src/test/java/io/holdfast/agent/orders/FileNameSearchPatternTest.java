package io.holdfast.agent.orders;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FileNameSearchPatternTest {
    @ParameterizedTest
    @CsvSource({
        "payroll, /srv/PayRoll, EXACTLY",
        "ROLL, /srv/payroll.xlsx, LOOSELY",
        "srv, /srv/payroll, NOT",
        "*.xls, /a/b.xlsx, NOT",
        "*.xls?, /a/b.XLSX, LOOSELY",
        "a*b*, /aab, LOOSELY",
        "a*b, /a/b, NOT",
        "hr/*.pdf, /srv/hr/old/a.pdf, LOOSELY",
        "/hr/*.pdf, /srv/hr/a.pdf, NOT",
        "/etc/fstab, /etc/fstab, EXACTLY",
        "MÜLLER, /mu\u0308ller, EXACTLY",
        "resume, /Résumé.pdf, LOOSELY",
        "r?sumé*, /Resume.pdf, LOOSELY",
        "か, /が, NOT",
        "a?b, /a😀b, LOOSELY",
        "[1], /a[1].txt, LOOSELY",
        "a\\x09b, /a\tb, EXACTLY",
        "*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*b, /aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, NOT"
    })
    void judgesAPath(String pattern, String path, FileNameSearchPattern.Fit fit) {
        assertThat(new FileNameSearchPattern(pattern).match(path.getBytes(UTF_8)))
                .isEqualTo(fit);
    }

    /** A node judges the paths that an agent answers. The JDK's own ways would take hours for these. */
    @Test
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void noNameTakesLong() {
        String sigmas = "/aΣ" + "1".repeat(1_000_000) + "Σ";
        String marks = "/a1" + "\u0344".repeat(500_000) + "\u0f73".repeat(500_000);
        for (String path : List.of(sigmas, marks)) {
            assertThat(new FileNameSearchPattern("a").match(path.getBytes(UTF_8)))
                    .isEqualTo(FileNameSearchPattern.Fit.LOOSELY);
        }
    }
}
