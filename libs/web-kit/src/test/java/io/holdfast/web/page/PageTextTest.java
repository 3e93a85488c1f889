package io.holdfast.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PageTextTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    keeps backups for P8D instead of P35D, monthly 12.    | keeps backups for 8 days instead of 35 days, monthly 12.
                    locked for P1D, then PT36H or PT1H30M                 | locked for 1 day, then 36 hours or 90 minutes
                    Nothing was written. 76,252,266,496 bytes are free    | Nothing was written. 76.3 GB are free
                    it has 5000 bytes, its header 16 bytes                | it has 5.0 kB, its header 16 bytes
                    SUSPENDED_IN_DR: client a has no DR address           | suspended: client a has no DR address
                    it ended COMPLETE_WITH_WARNINGS                       | it ended complete with warnings
                    """)
    void exactFormsArePutIntoWords(String message, String shown) {
        assertThat(PageText.of(message)).isEqualTo(shown);
    }

    @Test
    void aTimeLosesItsMicroseconds() {
        Moment at = Moment.of(1_795_262_400_000_001L);
        assertThat(PageText.of("since " + at + ": x")).isEqualTo("since " + PageFormat.date(at) + ": x");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Next: holdfast policy set NAME --lock P7D",
                "/srv/P35D is gone",
                "file P35D.txt, client db-P1D",
                "'P0D' is invalid",
                "at 2026-13-45T00:00:00Z",
                "it costs $1 \\"
            })
    void commandsAndNamesStayAsTheyAre(String message) {
        assertThat(PageText.of(message)).isEqualTo(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    /srv has shrunk. If that is meant: holdfast backup a --accept-missing | /srv has shrunk.
                    It is away; raise --away-limit                                        | It is away.
                    Restore it (holdfast restore a:/srv --target /srv) first.             | Restore it first.
                    See: holdfast status                                                  | The backup team has the details.
                    /srv/holdfast is not mounted                                          | /srv/holdfast is not mounted
                    """)
    void anOwnerIsToldOfNoCommand(String message, String shown) {
        assertThat(PageText.withoutCommands(message, PageFormat::date)).isEqualTo(shown);
    }
}
