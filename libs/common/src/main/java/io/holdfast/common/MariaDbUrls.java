package io.holdfast.common;

import java.util.regex.Pattern;

/** Completes the JDBC URL of a MariaDB. Pure. */
public final class MariaDbUrls {
    private static final Pattern LOOPBACK =
            Pattern.compile("(?i)jdbc:mariadb://(localhost|127(\\.\\d+){3}|\\[::1])(:\\d+)?(/.*)?");

    private MariaDbUrls() {}

    /** The driver demands verified TLS. Traffic that never leaves the machine needs none, unless the URL asks for it. */
    public static String withoutTlsOnLoopback(String url) {
        return LOOPBACK.matcher(url).matches() && !url.matches("(?i).*[?&](sslMode|useSsl)\\b.*")
                ? url + (url.contains("?") ? "&" : "?") + "sslMode=disable"
                : url;
    }
}
