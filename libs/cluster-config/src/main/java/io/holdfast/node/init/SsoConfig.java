package io.holdfast.node.init;

import io.holdfast.chunk.KeySlot;
import io.holdfast.chunk.WrongKey;
import io.holdfast.node.api.AccountView.Way;
import io.holdfast.node.api.PortalApi;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.Resource;
import io.holdfast.transport.join.JoinToken;
import io.holdfast.transport.pki.Pem;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code sign-on}: the OpenID Connect provider that people sign in with. The console has
 * one, and the portals another.
 *
 * @param issuer as the provider writes it in its tokens
 * @param client this cluster's OAuth client id
 * @param secret of that client, sealed for the nodes; empty for a public client
 * @param nameClaim the claim that identifies the user
 * @param keyClaim the claim with the key that decrypts a user's account; if empty, the nodes can decrypt it
 * @param authority the provider's CA certificate in PEM; if empty, the JDK's trust store is used
 */
public record SsoConfig(
        String issuer,
        String client,
        String secret,
        String nameClaim,
        String keyClaim,
        String authority) {

    /** The field with the encrypted client secret, which listings omit. */
    public static final String SECRET = "secret";

    public static final String WAY_BACK = PortalApi.Trip.WAY_BACK;

    public SsoConfig {
        var _ = address(issuer);
        if (client.isBlank() || nameClaim.isBlank()) {
            throw new FormatException(
                    "single sign-on", issuer, 0, "a client's id, and a claim for the name");
        }
        if (!authority.isEmpty()) {
            var _ = Pem.certificates(authority);
        }
    }

    public static URI address(String text) {
        try {
            URI uri = new URI(text);
            if ("https".equals(uri.getScheme())
                    && uri.getHost() != null
                    && uri.getPort() <= 0xffff) {
                return uri;
            }
        } catch (URISyntaxException e) {
            // Reported below.
        }
        throw new FormatException("address of the provider", text, 0, "https://HOST/PATH");
    }

    public static SsoConfig of(Map<String, String> info) {
        JsonView all = Json.strings(info).view();
        return new SsoConfig(
                all.string("issuer"),
                all.string("client"),
                info.getOrDefault(SECRET, ""),
                all.string("nameClaim"),
                info.getOrDefault("keyClaim", ""),
                info.getOrDefault("authority", ""));
    }

    public static String name(boolean atPortal) {
        return atPortal ? "portal" : "provider";
    }

    /** Whether both use the same OAuth client, which would let a compromised portal use an administrator's code. */
    public boolean isSameClient(SsoConfig other) {
        return issuer.equals(other.issuer) && client.equals(other.client);
    }

    public Resource toResource(UUID id, boolean atPortal) {
        Map<String, String> info =
                Map.of(
                        "issuer",
                        issuer,
                        "client",
                        client,
                        SECRET,
                        secret,
                        "nameClaim",
                        nameClaim,
                        "keyClaim",
                        keyClaim,
                        "authority",
                        authority);
        return new Resource(
                id,
                "",
                "",
                name(atPortal),
                Resource.Type.SIGN_ON,
                info,
                Optional.empty(),
                Map.of());
    }

    /** Whether users are identified by their email address, which must be verified and is case-insensitive. */
    public boolean knowsByMail() {
        return nameClaim.equals("email");
    }

    /** Whether names that differ in case are one person: mail addresses, and the object ids and principal names of Entra ID. */
    public boolean ignoresCase() {
        return Set.of("email", "oid", "upn").contains(nameClaim);
    }

    /**
     * Identifies the provider, client and name claim. Secrets are bound to this, so changing the provider cannot expose them or
     * any account.
     */
    public String binding() {
        return Json.strings(List.of(issuer, client, nameClaim)).print();
    }

    /** Returns a copy with the client secret encrypted for the nodes. */
    public SsoConfig withSecret(String plain, PublicKey nodes, SecureRandom random) {
        return new SsoConfig(
                issuer,
                client,
                forNodes(nodes, binding(), plain, random),
                nameClaim,
                keyClaim,
                authority);
    }

    public Optional<String> openSecret(PrivateKey nodes) {
        return atNode(nodes, binding(), secret);
    }

    /** Encrypts an account so that any node can open it for this user. Drops enrolment keys, which no server may have. */
    public UserAccount lock(
            UserAccount account,
            String who,
            AccountSecrets secrets,
            PublicKey nodes,
            SecureRandom random) {
        SealingKey opener = SealingKey.random(random);
        UserAccount full =
                account.holding(secrets.withoutShares(), opener, Way.SIGN_ON, who, random);
        return full.with(
                Map.of(
                        UserAccount.LOCK,
                        forNodes(nodes, full.purpose(binding()), opener.print(), random)));
    }

    /** Encrypts an account with a key that the provider supplies in the key claim. */
    public UserAccount lock(
            UserAccount account,
            String who,
            AccountSecrets secrets,
            SealingKey claimed,
            SecureRandom random) {
        SealingKey opener = SealingKey.random(random);
        return account.holding(secrets, opener, Way.SIGN_ON_WITH_KEY, who, random)
                .locked(claimed, binding(), opener, random);
    }

    /** Decrypts the account key; empty if the account belongs to another provider or the key claim does not match. */
    public Optional<SealingKey> opener(UserAccount account, String claimed, PrivateKey nodes) {
        String purpose = account.purpose(binding());
        String lock = account.field(UserAccount.LOCK);
        return (account.way() == Way.SIGN_ON
                        ? atNode(nodes, purpose, lock)
                        : SealingKey.parse(claimed).flatMap(seal -> seal.open(purpose, lock)))
                .flatMap(SealingKey::parse);
    }

    private static String forNodes(
            PublicKey nodes, String purpose, String text, SecureRandom random) {
        byte[] plain = text.getBytes(StandardCharsets.UTF_8);
        if (plain.length == 0 || plain.length > KeySlot.MAX_SECRET_BYTES) {
            throw new FormatException(
                    "secret of the client",
                    "(hidden)",
                    0,
                    "1 to " + KeySlot.MAX_SECRET_BYTES + " bytes");
        }
        return Base64.getEncoder()
                .encodeToString(
                        KeySlot.sealFor(
                                nodes,
                                KeySlot.Content.SIGN_ON_SECRET,
                                subject(purpose),
                                plain,
                                random));
    }

    private static Optional<String> atNode(PrivateKey nodes, String purpose, String sealed) {
        try {
            byte[] plain =
                    KeySlot.open(
                            Base64.getDecoder().decode(sealed),
                            nodes,
                            KeySlot.Content.SIGN_ON_SECRET,
                            subject(purpose));
            return Optional.of(new String(plain, StandardCharsets.UTF_8));
        } catch (WrongKey | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static byte[] subject(String purpose) {
        return HexFormat.of().parseHex(JoinToken.digest(purpose));
    }
}
