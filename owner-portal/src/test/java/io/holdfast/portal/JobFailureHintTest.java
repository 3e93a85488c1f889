package io.holdfast.portal;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.EndReason;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JobFailureHintTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    cannot be read, skipped: permission denied | permission to access
                    Source /srv does not exist on this system; nothing was backed up | Mount
                    this source is not there, or behind a symlink | Mount
                    vanished before it was read | in use
                    The agent has said nothing for 10 min | Switch the system on
                    The agent has not reported for 10 min | Switch the system on
                    No space left on device | Free up space
                    Catalog main did not answer for 5 min | Tell the backup team
                    """)
    void aMessageGetsItsAdvice(String message, String advice) {
        assertThat(JobFailureHint.of("/srv/x: ", message).advice()).contains(advice);
    }

    @Test
    void aSilentStorageIsNotTheOwnersSystem() {
        assertThat(JobFailureHint.of(EndReason.STORAGE_UNREACHABLE, "The storage media agent does not answer")
                        .advice())
                .contains("backup storage")
                .doesNotContain("Switch");
    }
}
