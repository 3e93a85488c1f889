package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ReleaseTest {
    @Test
    void theProgramHasTheVersionOfThePoms() {
        assertThat(Path.of(System.getProperty("holdfast.sources"), "pom.xml"))
                .content()
                .contains("<revision>" + Release.CURRENT + "</revision>");
    }
}
