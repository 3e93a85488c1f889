package io.holdfast.agent.push;

import io.holdfast.agent.stream.ExternalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Gives a sandboxed program this machine's CA certificates and proxy settings. */
final class NetworkAccess {
    /** The locations of CA certificates in common distributions, relative to {@code /etc}. */
    private static final List<String> CA_CERTIFICATE_PATHS =
            List.of("ssl/certs", "ssl/cert.pem", "ssl/ca-bundle.pem", "pki/tls/certs", "pki/ca-trust/extracted");

    private NetworkAccess() {}

    /**
     * Returns the real paths of the CA certificates. Landlock checks a symlink's target, which Fedora, RHEL and Arch keep
     * elsewhere.
     */
    static List<String> caCertificatePaths(Path etc) throws IOException {
        Set<Path> allowed = new LinkedHashSet<>();
        for (Path place : CA_CERTIFICATE_PATHS.stream()
                .map(etc::resolve)
                .filter(Files::isReadable)
                .toList()) {
            Path real = place.toRealPath();
            allowed.add(real);
            try (Stream<Path> entries = Files.walk(real, 1)) {
                for (Path link : entries.filter(Files::isSymbolicLink)
                        .filter(Files::isRegularFile)
                        .toList()) {
                    allowed.add(link.toRealPath());
                }
            }
        }
        return allowed.stream().map(Path::toString).toList();
    }

    /** Returns the program with the proxy variables of {@code environment} added. */
    static ExternalProgram withProxy(ExternalProgram program, Map<String, String> environment) {
        ExternalProgram result = program;
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            if (variable.getKey().matches("(?i)(https?|no)_proxy")) {
                result = result.withEnv(variable.getKey(), variable.getValue());
            }
        }
        return result;
    }
}
