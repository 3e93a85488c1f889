package io.holdfast.agent.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NamePatternTest {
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
        "a?b, /a😀b, LOOSELY",
        "[1], /a[1].txt, LOOSELY",
        "a\\x09b, /a\tb, EXACTLY",
        "*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*a*b, /aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa, NOT"
    })
    void judgesAPath(String pattern, String path, NamePattern.Fit fit) {
        assertThat(new NamePattern(pattern).fit(path.getBytes(UTF_8))).isEqualTo(fit);
    }
}
