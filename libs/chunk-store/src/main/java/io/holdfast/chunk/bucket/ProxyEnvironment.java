package io.holdfast.chunk.bucket;

import io.holdfast.standard.Letters;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Chooses the HTTP proxy for an outside server by {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code NO_PROXY}. Pure. */
public final class ProxyEnvironment {
    private final Map<String, String> variables;

    /** @param variables as {@link System#getenv()} gives them */
    public ProxyEnvironment(Map<String, String> variables) {
        this.variables = variables;
    }

    /** @param user empty if the proxy needs no login */
    public record HttpProxy(String host, int port, String user, String password) {
        /** The proxy's URL, without the login. */
        @Override
        public String toString() {
            return "http://" + host + ":" + port;
        }
    }

    /** The proxy for a server; empty for a direct connection. @throws IOException when the variable is malformed */
    public Optional<HttpProxy> proxyFor(URI server) throws IOException {
        String name =
                "https".equals(server.getScheme()) && !variable("HTTPS_PROXY").isEmpty() ? "HTTPS_PROXY" : "HTTP_PROXY";
        String url = variable(name);
        if (url.isEmpty() || isDirect(server)) {
            return Optional.empty();
        }
        // The message does not quote the value, which may have a password.
        return Optional.of(parse(url)
                .orElseThrow(() -> new IOException(
                        "%s is not of the form http://[USER:PASSWORD@]HOST:PORT. Correct it, or add %s to NO_PROXY"
                                .formatted(name, server.getHost()))));
    }

    /** Starts a JDK client of one server. @throws IOException if its proxy needs a password: the JDK sends none to open a tunnel */
    public HttpClient.Builder clientOf(URI server) throws IOException {
        HttpClient.Builder client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        HttpProxy proxy = proxyFor(server).orElse(null);
        if (proxy == null) {
            return client;
        }
        if (!proxy.user().isEmpty()) {
            throw new IOException(
                    "%s cannot be reached through a proxy with a password. Let %s admit this machine without one, or add the server to NO_PROXY"
                            .formatted(server.getHost(), proxy));
        }
        return client.proxy(ProxySelector.of(InetSocketAddress.createUnresolved(proxy.host(), proxy.port())));
    }

    private static Optional<HttpProxy> parse(String url) {
        URI proxy;
        try {
            proxy = new URI(url.contains("://") ? url : "http://" + url);
        } catch (URISyntaxException e) {
            return Optional.empty();
        }
        if (!"http".equalsIgnoreCase(proxy.getScheme()) || proxy.getHost() == null || proxy.getPort() > 0xFFFF) {
            return Optional.empty();
        }
        String[] login = Objects.requireNonNullElse(proxy.getUserInfo(), "").split(":", 2);
        return Optional.of(new HttpProxy(
                proxy.getHost(),
                proxy.getPort() < 0 ? 80 : proxy.getPort(),
                login[0],
                login.length > 1 ? login[1] : ""));
    }

    private boolean isDirect(URI server) {
        String host = Letters.lower(server.getHost());
        return host.matches("localhost|127\\.[0-9.]+|\\[::1]")
                || Stream.of(Letters.lower(variable("NO_PROXY")).split("[,|\\s]+"))
                        .map(entry -> entry.replaceFirst("^\\*?\\.", "").replaceFirst(":" + server.getPort() + "$", ""))
                        .anyMatch(entry ->
                                entry.equals("*") || ("." + host).endsWith("." + entry) || isInNetwork(host, entry));
    }

    private static boolean isInNetwork(String host, String cidr) {
        String[] parts = cidr.split("/", 2);
        try {
            byte[] address = InetAddress.ofLiteral(host).getAddress();
            byte[] network = InetAddress.ofLiteral(parts[0]).getAddress();
            int hostBits = parts.length == 1 ? 0 : 8 * network.length - Integer.parseInt(parts[1]);
            return address.length == network.length
                    && new BigInteger(1, address)
                                    .xor(new BigInteger(1, network))
                                    .bitLength()
                            <= hostBits;
        } catch (IllegalArgumentException notAnAddress) {
            return false;
        }
    }

    private String variable(String name) {
        String lower = variables.getOrDefault(Letters.lower(name), "");
        return (lower.isBlank() ? variables.getOrDefault(name, "") : lower).strip();
    }
}
