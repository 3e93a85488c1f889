package io.holdfast.agent.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.stream.ExternalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NetworkAccessTest {
    @Test
    void theTargetsOfLinkedAuthoritiesAreAllowedButNotTheirNeighbours(@TempDir Path temp) throws IOException {
        Path etc = temp.toRealPath();
        Path bundle =
                Files.createFile(Files.createDirectory(etc.resolve("elsewhere")).resolve("bundle.pem"));
        Path certs = Files.createDirectories(etc.resolve("pki/tls/certs"));
        Files.createSymbolicLink(Files.createDirectory(etc.resolve("ssl")).resolve("certs"), certs);
        Files.createSymbolicLink(certs.resolve("ca-bundle.crt"), bundle);
        Files.createSymbolicLink(certs.resolve("dangling"), etc.resolve("gone"));
        Files.createSymbolicLink(certs.resolve("folder"), etc);
        assertThat(NetworkAccess.caCertificatePaths(etc)).containsExactly(certs.toString(), bundle.toString());
    }

    @Test
    void onlyProxyVariablesArePassedOn() throws IOException {
        ExternalProgram env = NetworkAccess.withProxy(
                ExternalProgram.of("env"), Map.of("HTTPS_PROXY", "a", "no_proxy", "b", "SECRET", "c"));
        assertThat(env.runForText(new JobMonitor((_, _, _) -> {}), ""))
                .contains("HTTPS_PROXY=a", "no_proxy=b")
                .doesNotContain("SECRET");
    }
}
