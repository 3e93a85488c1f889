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
        String issuer, String client, String secret, String nameClaim, String keyClaim, String authority) {

    /** The field with the encrypted client secret, which listings omit. */
    public static final String SECRET_FIELD = "secret";

    public static final String CALLBACK_PATH = PortalApi.Trip.WAY_BACK;

    public SsoConfig {
        var _ = parseHttpsUrl(issuer);
        if (client.isBlank() || nameClaim.isBlank()) {
            throw new FormatException("single sign-on", issuer, "a client's id, and a claim for the name");
        }
        if (!authority.isEmpty()) {
            var _ = Pem.certificates(authority);
        }
    }

    public static URI parseHttpsUrl(String text) {
        try {
            URI uri = new URI(text);
            if ("https".equals(uri.getScheme()) && uri.getHost() != null && uri.getPort() <= 0xffff) {
                return uri;
            }
        } catch (URISyntaxException e) {
            // Reported below.
        }
        throw new FormatException("address of the provider", text, "https://HOST/PATH");
    }

    public static SsoConfig of(Map<String, String> info) {
        JsonView all = Json.strings(info).view();
        return new SsoConfig(
                all.string("issuer"),
                all.string("client"),
                info.getOrDefault(SECRET_FIELD, ""),
                all.string("nameClaim"),
                info.getOrDefault("keyClaim", ""),
                info.getOrDefault("authority", ""));
    }

    public static String resourceName(boolean forPortal) {
        return forPortal ? "portal" : "provider";
    }

    /** Whether both use the same OAuth client, which would let a compromised portal use an administrator's code. */
    public boolean isSameClient(SsoConfig other) {
        return issuer.equals(other.issuer) && client.equals(other.client);
    }

    public Resource toResource(UUID id, boolean forPortal) {
        Map<String, String> info = Map.of(
                "issuer",
                issuer,
                "client",
                client,
                SECRET_FIELD,
                secret,
                "nameClaim",
                nameClaim,
                "keyClaim",
                keyClaim,
                "authority",
                authority);
        return new Resource(
                id, "", "", resourceName(forPortal), Resource.Type.SIGN_ON, info, Optional.empty(), Map.of());
    }

    /** Whether users are identified by their email address, which must be verified and is case-insensitive. */
    public boolean identifiesByEmail() {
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
    public String providerBinding() {
        return Json.strings(List.of(issuer, client, nameClaim)).print();
    }

    /** Returns a copy with the client secret encrypted for the nodes. */
    public SsoConfig withSecret(String plain, PublicKey nodesKey, SecureRandom random) {
        return new SsoConfig(
                issuer,
                client,
                sealForNodes(nodesKey, providerBinding(), plain, random),
                nameClaim,
                keyClaim,
                authority);
    }

    public Optional<String> openClientSecret(PrivateKey nodesKey) {
        return openWithNodesKey(nodesKey, providerBinding(), secret);
    }

    /** Encrypts an account so that any node can open it for this user. Drops enrolment keys, which no server may have. */
    public UserAccount sealAccount(
            UserAccount account, String ssoUser, AccountSecrets secrets, PublicKey nodesKey, SecureRandom random) {
        SealingKey accountKey = SealingKey.random(random);
        UserAccount full =
                account.withSealedSecrets(secrets.withoutEnrolmentKeys(), accountKey, Way.SIGN_ON, ssoUser, random);
        return full.withFields(Map.of(
                UserAccount.WRAPPED_KEY_FIELD,
                sealForNodes(nodesKey, full.keyWrapContext(providerBinding()), accountKey.print(), random)));
    }

    /** Encrypts an account with a key that the provider supplies in the key claim. */
    public UserAccount sealAccount(
            UserAccount account, String ssoUser, AccountSecrets secrets, SealingKey claimKey, SecureRandom random) {
        SealingKey accountKey = SealingKey.random(random);
        return account.withSealedSecrets(secrets, accountKey, Way.SIGN_ON_WITH_KEY, ssoUser, random)
                .withWrappedKey(claimKey, providerBinding(), accountKey, random);
    }

    /** Decrypts the account key; empty if the account belongs to another provider or the key claim does not match. */
    public Optional<SealingKey> unwrapAccountKey(UserAccount account, String claimKey, PrivateKey nodesKey) {
        String purpose = account.keyWrapContext(providerBinding());
        String lock = account.field(UserAccount.WRAPPED_KEY_FIELD);
        return (account.authMethod() == Way.SIGN_ON
                        ? openWithNodesKey(nodesKey, purpose, lock)
                        : SealingKey.parse(claimKey).flatMap(seal -> seal.open(purpose, lock)))
                .flatMap(SealingKey::parse);
    }

    private static String sealForNodes(PublicKey nodesKey, String purpose, String text, SecureRandom random) {
        byte[] plain = text.getBytes(StandardCharsets.UTF_8);
        if (plain.length == 0 || plain.length > KeySlot.MAX_SECRET_BYTES) {
            throw new FormatException(
                    "secret of the client", "(hidden)", "1 to " + KeySlot.MAX_SECRET_BYTES + " bytes");
        }
        return Base64.getEncoder()
                .encodeToString(
                        KeySlot.sealFor(nodesKey, KeySlot.Content.SIGN_ON_SECRET, subject(purpose), plain, random));
    }

    private static Optional<String> openWithNodesKey(PrivateKey nodesKey, String purpose, String sealed) {
        try {
            byte[] plain = KeySlot.open(
                    Base64.getDecoder().decode(sealed), nodesKey, KeySlot.Content.SIGN_ON_SECRET, subject(purpose));
            return Optional.of(new String(plain, StandardCharsets.UTF_8));
        } catch (WrongKey | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static byte[] subject(String purpose) {
        return HexFormat.of().parseHex(JoinToken.digest(purpose));
    }
}
