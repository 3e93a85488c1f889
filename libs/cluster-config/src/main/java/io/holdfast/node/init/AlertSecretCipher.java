package io.holdfast.node.init;

import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.WrongKey;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Sha256;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An alert's mail password or webhook URL. The {@code holdfast} command encrypts it for each node's key into optional fields of the
 * resource. It is bound to one destination, so changing the mail server requires entering it again. Stateless.
 */
public final class AlertSecretCipher {
    private static final String FIELD_PREFIX = "sealed.";

    private AlertSecretCipher() {}

    /**
     * A webhook's URL and credentials.
     *
     * @param authorization the value of the Authorization header, if one is needed
     */
    public record Hook(URI url, Optional<String> authorization) {
        private static final Pattern URL_WITH_LOGIN = Pattern.compile("(https?://)([^/?#]*)@(.*)");

        /**
         * Reads a secret: the URL, with {@code user:password@} in it or the header in a second line if it needs a login.
         *
         * @throws FormatException that does not show the secret
         */
        public static Hook parse(String secret) {
            List<String> lines = secret.lines()
                    .map(line -> line.strip()
                            .replaceFirst("^([\"'])(.*)\\1$", "$2")
                            .replaceFirst("(?i)^authorization: *", ""))
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
            Matcher login = URL_WITH_LOGIN.matcher(lines.size() == 1 ? lines.getFirst() : "");
            if (login.matches()) {
                lines = List.of(login.group(1) + login.group(3), basicAuthorization(login.group(2)));
            }
            try {
                URI url = new URI(lines.isEmpty() ? "" : lines.getFirst());
                if (String.valueOf(url.getScheme()).matches("https?")
                        && url.getHost() != null
                        && url.getRawUserInfo() == null
                        && url.getPort() <= 0xffff
                        && lines.size() <= 2
                        && lines.getLast().matches("[ -~]+")) {
                    return new Hook(url, lines.stream().skip(1).findFirst());
                }
            } catch (URISyntaxException e) {
                // Dropped, because the exception's message contains the secret.
            }
            throw new FormatException(
                    "secret of a webhook",
                    "...",
                    "a line https://HOST/PATH, and perhaps a second one for the header Authorization; or https://USER:PASSWORD@HOST/PATH, with / ? # in the password as %2F %3F %23");
        }

        private static String basicAuthorization(String userInfo) {
            String escaped = userInfo.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B");
            String login = URLDecoder.decode(escaped, StandardCharsets.UTF_8) + (userInfo.contains(":") ? "" : ":");
            return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
        }

        /** The form that every release reads. */
        private String storedForm() {
            return url + authorization.map(value -> "\n" + value).orElse("");
        }

        /** Returns only host and port; the rest of the URL is secret. */
        @Override
        public String toString() {
            return url.getRawAuthority();
        }
    }

    /**
     * Returns the alert with the secret encrypted for exactly these nodes.
     *
     * @param keysByNode the public keys of the nodes' certificates
     * @throws FormatException if the secret is invalid for this kind of alert
     */
    public static Resource seal(Resource alert, String secret, Map<String, PublicKey> keysByNode, SecureRandom random) {
        boolean isHook = AlertResource.of(alert).mail().isEmpty();
        byte[] bytes = (isHook ? Hook.parse(secret).storedForm() : secret).getBytes(StandardCharsets.UTF_8);
        if (bytes.length == 0 || bytes.length > KeySlot.MAX_SECRET_BYTES) {
            throw new FormatException("secret", "...", "1 to " + KeySlot.MAX_SECRET_BYTES + " bytes");
        }

        Map<String, String> fields = new TreeMap<>(alert.optional());
        fields.keySet().removeIf(key -> key.startsWith(FIELD_PREFIX));
        keysByNode.forEach((node, key) -> fields.put(
                fieldPrefix(alert) + node,
                Base64.getEncoder()
                        .encodeToString(KeySlot.sealFor(
                                key, KeySlot.Content.ALERT_SECRET, destinationDigest(alert), bytes, random))));
        return alert.withOptional(fields);
    }

    /** Whether the alert needs a secret and has none for its current destination. */
    public static boolean isSecretMissing(Resource alert) {
        return AlertResource.of(alert).needsSecret()
                && alert.optional().keySet().stream().noneMatch(key -> key.startsWith(fieldPrefix(alert)));
    }

    /** Decrypts the secret; empty if none was encrypted for this node, key and destination. */
    public static Optional<String> open(Resource alert, String node, PrivateKey key) {
        try {
            byte[] slot = Base64.getDecoder().decode(alert.optional().getOrDefault(fieldPrefix(alert) + node, ""));
            return Optional.of(new String(
                    KeySlot.open(slot, key, KeySlot.Content.ALERT_SECRET, destinationDigest(alert)),
                    StandardCharsets.UTF_8));
        } catch (WrongKey | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    public static String setSecretCommand(String alert) {
        return "holdfast alert set " + alert + " --secret-file FILE";
    }

    private static String fieldPrefix(Resource alert) {
        return FIELD_PREFIX + HexFormat.of().formatHex(destinationDigest(alert), 0, 4) + ".";
    }

    private static byte[] destinationDigest(Resource alert) {
        String destination = AlertResource.of(alert)
                .mail()
                .map(m -> {
                    String oauth = m.oauth()
                            .map(o -> "\noauth " + o.tokenUrl() + " " + o.clientId())
                            .orElse("");
                    return "mail " + m.smtp() + " " + m.user().orElse("") + oauth;
                })
                .orElse("webhook");
        return Sha256.of(alert.id() + " " + destination);
    }
}
