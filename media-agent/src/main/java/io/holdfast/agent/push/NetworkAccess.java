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

/** What a sandboxed program needs of this machine to reach servers: its certificate authorities and its proxy. */
final class NetworkAccess {
    /** Where distributions keep their authorities, below {@code /etc}. */
    private static final List<String> AUTHORITIES =
            List.of(
                    "ssl/certs",
                    "ssl/cert.pem",
                    "ssl/ca-bundle.pem",
                    "pki/tls/certs",
                    "pki/ca-trust/extracted");

    private NetworkAccess() {}

    /** The real paths of the authorities. Landlock judges a link by its target, which Fedora, RHEL and Arch keep elsewhere. */
    static List<String> authorities(Path etc) throws IOException {
        Set<Path> allowed = new LinkedHashSet<>();
        for (Path place :
                AUTHORITIES.stream().map(etc::resolve).filter(Files::isReadable).toList()) {
            Path real = place.toRealPath();
            allowed.add(real);
            try (Stream<Path> entries = Files.walk(real, 1)) {
                for (Path link :
                        entries.filter(Files::isSymbolicLink)
                                .filter(Files::isRegularFile)
                                .toList()) {
                    allowed.add(link.toRealPath());
                }
            }
        }
        return allowed.stream().map(Path::toString).toList();
    }

    /** The program with the proxy variables of an environment. */
    static ExternalProgram withProxy(ExternalProgram program, Map<String, String> environment) {
        ExternalProgram result = program;
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            if (variable.getKey().matches("(?i)(https?|no)_proxy")) {
                result = result.with(variable.getKey(), variable.getValue());
            }
        }
        return result;
    }
}
