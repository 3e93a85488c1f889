package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerConfTest {
    @Test
    void readsQuotesCommentsAndUtf16ButTakesThePasswordLiterally(@TempDir Path home) throws IOException {
        Path folder = Files.createDirectory(home.resolve("databases"));
        String text =
                "host =\u00a0db1  # checked\r\nuser = \"a # b\" ; ours\r\nlogs = /Disk #2\r\npassword = 'grün' # x\r\n";
        Path file = Files.writeString(folder.resolve("postgres.conf"), text, StandardCharsets.UTF_16);
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        DatabaseConnectionConfig server =
                DatabaseConnectionConfig.forServer(home, "postgres", DatabaseConnectionConfig.DEFAULT_SERVER);
        assertThat(Stream.of("host", "user", "logs", "password")
                        .map(key -> server.get(key).orElseThrow()))
                .containsExactly("db1", "a # b", "/Disk #2", "'grün' # x");
        assertThat(server.withUnquotedPassword().get("password")).contains("grün");
    }

    @Test
    void aServerOnAnotherMachineNeedsItsCaOrAnAcceptedRisk(@TempDir Path home) throws IOException {
        var server = DatabaseConnectionConfig.forServer(home, "postgres", DatabaseConnectionConfig.DEFAULT_SERVER);
        var far = server.with("host", "192.0.2.7");
        assertThatThrownBy(far::requireVerified).hasMessageContainingAll("'ca'", "unverified = yes");
        for (var allowed : List.of(
                server,
                server.with("host", "localhost"),
                server.with("host", "/run/postgresql"),
                far.with("ca", "ca.pem"),
                far.with("unverified", "yes"))) {
            assertThatNoException().isThrownBy(allowed::requireVerified);
        }
    }
}
