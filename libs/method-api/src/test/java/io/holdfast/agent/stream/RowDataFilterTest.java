package io.holdfast.agent.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RowDataFilterTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DETAIL:  Key (mail)=(secret) is duplicated.",
                "DETAIL:  Failing row contains (1, secret).",
                "CONTEXT:  COPY people, line 3: \"1 secret\"",
                "CONTEXT:  COPY people, line 3, column pay: \"secret\"",
                "ERROR:  invalid input syntax for type integer: \"secret\"",
                "ERROR 1062 (23000) at line 40: Duplicate entry 'secret' for key 'mail'",
                "ERROR 1366 (22007) at line 9: Incorrect integer value: 'secret' for column `pay`",
                "INSERT INTO `people` VALUES (1,'secret')",
                "(2,'secret'),"
            })
    void noValueReachesTheJobsLogOrItsMessage(String line) throws IOException {
        List<String> seen = new ArrayList<>();
        ProgramOutput output = new ProgramOutput(seen::add);
        output.read(new ByteArrayInputStream(line.getBytes(UTF_8)), seen::add);
        seen.add(output.lastLines());
        assertThat(seen)
                .hasSize(3)
                .allSatisfy(text -> assertThat(text).doesNotContain("secret").contains("agent's log"));
    }

    @Test
    void namesStay() {
        String line = "FATAL:  database \"shop\" does not exist";
        assertThat(RowDataFilter.apply(line)).isEqualTo(line);
    }
}
