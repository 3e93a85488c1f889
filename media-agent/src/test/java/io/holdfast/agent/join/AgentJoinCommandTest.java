package io.holdfast.agent.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.standard.Endpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What needs no cluster. */
class AgentJoinCommandTest {
    private static String listen(String dialled, String door) {
        return AgentJoinCommand.chooseListenAddress(Endpoint.of(dialled, 3456), Endpoint.of(door, 8445))
                .host();
    }

    @Test
    void itListensWhereServersArrive() {
        assertThat(listen("localhost", "192.0.2.1"))
                .as("its own name is the loopback to it")
                .isEqualTo("0.0.0.0");
        assertThat(listen("198.51.100.77", "192.0.2.1")).as("behind a router").isEqualTo("0.0.0.0");
        assertThat(listen("127.1.1.2", "127.1.1.1")).isEqualTo("127.1.1.2");
    }

    @Test
    void aTokenThatWasCutIsRefusedAndNotShown() {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8);
        byte[] cut = ("holdfast1.agent." + "S".repeat(64) + "@backup1").getBytes(StandardCharsets.UTF_8);
        assertThat(AgentJoinCommand.run(List.of("--json"), new ByteArrayInputStream(cut), out, out))
                .isEqualTo(2);
        assertThat(said.toString(StandardCharsets.UTF_8))
                .contains("copy the whole line")
                .doesNotContain("SSS");
    }
}
