package io.holdfast.agent.plan;

import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;

/** Tries once whether an application answers, for the check of a plan. Uses no proxy, and passes on nothing that it reads. */
final class ApplicationProbe {
    private static final int TIMEOUT_MILLIS = 5_000;

    private ApplicationProbe() {}

    static void connect(Endpoint endpoint) throws IOException {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(
                    new InetSocketAddress(endpoint.host(), endpoint.port().orElseThrow()), TIMEOUT_MILLIS);
        }
    }

    static void get(String url) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
        try {
            connection.setInstanceFollowRedirects(false);
            connection.setConnectTimeout(TIMEOUT_MILLIS);
            connection.setReadTimeout(TIMEOUT_MILLIS);
            int status = connection.getResponseCode();
            if (status < 200 || status >= 400) {
                throw new IOException("HTTP status " + status);
            }
        } finally {
            connection.disconnect();
        }
    }
}
