package io.holdfast.common.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.Endpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PortalConfigTest {
    @TempDir
    Path folder;

    @Test
    void whatIsWrittenIsRead() throws Exception {
        Endpoint listen = Endpoint.parse("backups.example:8686");
        List<Endpoint> nodes = List.of(Endpoint.parse("10.0.0.1:8443"), Endpoint.parse("d1.example:8443"));
        Path file = Files.writeString(folder.resolve("portal.yml"), PortalConfig.initialYaml(listen, nodes));
        assertThat(PortalConfig.load(file))
                .isEqualTo(new PortalConfig(
                        listen,
                        folder.resolve("identity"),
                        folder.resolve("https"),
                        nodes,
                        folder.resolve("data"),
                        Optional.empty()));
        Files.writeString(
                file,
                "mariadb:\n  url: jdbc:mariadb://db/portal\n  user: portal\n  passwordFile: secret\n",
                StandardOpenOption.APPEND);
        assertThat(PortalConfig.load(file).mariaDb())
                .contains(new PortalConfig.MariaDb("jdbc:mariadb://db/portal", "portal", folder.resolve("secret")));
    }

    @Test
    void allThatIsWrongIsSaidAtOnce() throws Exception {
        Path file = Files.writeString(folder.resolve("portal.yml"), "listen: here\nnodes: []\nport: 1\n");
        assertThatThrownBy(() -> PortalConfig.load(file))
                .hasMessageContainingAll(
                        ":1: listen: 'here'",
                        "identity: is missing",
                        ":2: nodes: is empty",
                        ":3: port: is an unknown key");
    }
}
