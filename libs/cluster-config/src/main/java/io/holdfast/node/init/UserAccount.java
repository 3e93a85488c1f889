package io.holdfast.node.init;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.AccountView.Way;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.ResourceView;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Resource;
import io.holdfast.transport.pki.Pem;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.RevocationLookup;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The typed view of a resource of type {@code account}: a user or an API token. It is an operator whose credentials are stored in
 * the cluster state (ADR 18). The cleartext certificate carries its permissions. {@link AccountSecrets} are encrypted with a random
 * key, the <em>account key</em>, which is in turn encrypted with the user's password, link, token or single sign-on.
 *
 * @param name as in its certificate
 * @param fields by the constants of this class
 */
public record UserAccount(UUID id, String name, Map<String, String> fields) {
    public static final String TOKEN_NAME_PREFIX = "token.";

    /** Holds the account's certificate chain in PEM. */
    public static final String CHAIN_FIELD = "chain";

    /** Holds the {@link AccountSecrets}, encrypted with the account key. */
    public static final String SECRETS_FIELD = "wallet";

    /** Holds the account key, encrypted with the user's credential. */
    public static final String WRAPPED_KEY_FIELD = "lock";

    public static final String AUTH_METHOD_FIELD = "way";

    /** Holds the password salt, the link's expiry or the single sign-on name, depending on the authentication method. */
    public static final String AUTH_DETAIL_FIELD = "detail";

    public static final String CREATED_BY_FIELD = "by";

    /** Holds the ended sessions and used one-time codes. */
    public static final String SPENT_FIELD = "spent";

    /** The problem of an account whose certificate is revoked. */
    public static final String PROBLEM_REVOKED = "revoked";

    private static final int MAX_PASSWORD_LENGTH = 256;
    private static final int MAX_FIELD_CHARS = 64 << 10;
    private static final Set<String> FIELDS = Set.of(
            CHAIN_FIELD,
            SECRETS_FIELD,
            WRAPPED_KEY_FIELD,
            AUTH_METHOD_FIELD,
            AUTH_DETAIL_FIELD,
            CREATED_BY_FIELD,
            SPENT_FIELD);

    public UserAccount {
        fields = Map.copyOf(fields);
    }

    public static UserAccount of(Resource resource) {
        return new UserAccount(resource.id(), resource.name(), resource.info());
    }

    /** Creates an account that has no secrets or credential yet. */
    public static UserAccount create(UUID id, String name, List<X509Certificate> chain, String createdBy) {
        return new UserAccount(
                id, name, Map.of(CHAIN_FIELD, Pem.text(chain), CREATED_BY_FIELD, createdBy, SPENT_FIELD, ""));
    }

    /**
     * Validates the fields and converts the account to a resource.
     *
     * @throws FormatException naming the field
     */
    public Resource toResource() {
        fields.forEach((key, value) -> {
            if (!FIELDS.contains(key) || value.length() > MAX_FIELD_CHARS) {
                throw new FormatException(
                        "field of account " + name, key, "one of " + new TreeSet<>(FIELDS) + ", of at most 64 KiB");
            }
        });
        var _ = chain();
        var _ = linkExpiry();
        if ((authMethod() == Way.TOKEN) != name.startsWith(TOKEN_NAME_PREFIX)) {
            throw new FormatException(
                    "account", name, "'" + TOKEN_NAME_PREFIX + "' before the names of tokens, and of no others");
        }
        return new Resource(id, "", "", name, Resource.Type.ACCOUNT, fields, Optional.empty(), Map.of());
    }

    /** Returns a field's value, or an empty string if it is absent. */
    public String field(String key) {
        return fields.getOrDefault(key, "");
    }

    public UserAccount withFields(Map<String, String> more) {
        Map<String, String> next = new HashMap<>(fields);
        next.putAll(more);
        return new UserAccount(id, name, next);
    }

    public List<X509Certificate> chain() {
        return Pem.certificates(field(CHAIN_FIELD));
    }

    /** Whether the account belongs to a data owner, who can sign in only at a portal. */
    public boolean isDataOwner() {
        return CertifiedRights.ofOrNone(chain().getFirst()).isOwner();
    }

    public Way authMethod() {
        return Stream.of(Way.values())
                .filter(way -> way.name().equals(field(AUTH_METHOD_FIELD)))
                .findFirst()
                .orElseThrow(() -> new FormatException(
                        "way of account " + name, field(AUTH_METHOD_FIELD), Arrays.toString(Way.values())));
    }

    /** Returns when the invitation link expires; empty if the account does not use one. */
    public Optional<Instant> linkExpiry() {
        if (authMethod() != Way.LINK) {
            return Optional.empty();
        }
        if (!field(AUTH_DETAIL_FIELD).matches("\\d{1,11}")) {
            throw new FormatException("end of the link of " + name, field(AUTH_DETAIL_FIELD), "seconds since 1970");
        }
        return Optional.of(Instant.ofEpochSecond(Long.parseLong(field(AUTH_DETAIL_FIELD))));
    }

    public AccountView toView(RevocationLookup revocations, Instant now) {
        X509Certificate own = chain().getFirst();
        Instant until = linkExpiry().orElse(own.getNotAfter().toInstant());
        String problem = now.isBefore(until) ? null : "ended";
        try {
            revocations.check(own);
        } catch (CertificateException e) {
            problem = PROBLEM_REVOKED;
        }
        return new AccountView(
                id,
                name,
                CertifiedRights.ofOrNone(own).toString(),
                authMethod(),
                authMethod().needsProvider() ? field(AUTH_DETAIL_FIELD) : null,
                Moment.of(TimeUnit.SECONDS.toMicros(until.getEpochSecond())),
                problem,
                field(CREATED_BY_FIELD),
                field(CHAIN_FIELD));
    }

    /** Strips encrypted credentials from a resource, since they would allow offline password guessing. */
    public static ResourceView withoutSecrets(ResourceView view) {
        if (view.type().equals(Resource.Type.ACCOUNT.word())) {
            return view.without(WRAPPED_KEY_FIELD)
                    .without(SECRETS_FIELD)
                    .without(AUTH_DETAIL_FIELD)
                    .without(SPENT_FIELD)
                    .without(CHAIN_FIELD);
        }
        return view.type().equals(Resource.Type.SIGN_ON.word()) ? view.without(SsoConfig.SECRET_FIELD) : view;
    }

    /** Returns why the password is too weak for this user; empty if it is acceptable. */
    public static Optional<String> passwordWeakness(String name, String password) {
        if (password.length() < AccountView.SHORTEST_PASSWORD || password.length() > MAX_PASSWORD_LENGTH) {
            return Optional.of("A password must have %s to %s characters."
                    .formatted(AccountView.SHORTEST_PASSWORD, MAX_PASSWORD_LENGTH));
        }
        if (password.matches("(?i)(p[a@]ssw[o0]rd|holdfast|qwerty(uiop)?)+\\d{0,8}!?")) {
            return Optional.of("That password is too common.");
        }
        String rest = password.transform(Letters::lower).replace(name, "");
        return rest.chars().distinct().count() < 5
                ? Optional.of("That password is too similar to the name, or too repetitive.")
                : Optional.empty();
    }

    /** Returns a copy that only this password opens, plus the second factor if there is one. Runs Argon2id. */
    public UserAccount withPassword(
            String password, AccountSecrets secrets, SealingKey accountKey, SecureRandom random) {
        String salt = SealingKey.random(random).print();
        return withSealedSecrets(
                        secrets,
                        accountKey,
                        secrets.secondFactor().isPresent() ? Way.PASSWORD_AND_CODE : Way.PASSWORD,
                        salt,
                        random)
                .withWrappedKey(SealingKey.ofPassword(password, salt), "", accountKey, random);
    }

    /** Returns a copy that an invitation link opens, until the user chooses a password. */
    public UserAccount withInvitationLink(
            AccountToken link, Instant until, AccountSecrets secrets, SecureRandom random) {
        SealingKey accountKey = SealingKey.random(random);
        return withSealedSecrets(secrets, accountKey, Way.LINK, Long.toString(until.getEpochSecond()), random)
                .withWrappedKey(link.secret(), "", accountKey, random);
    }

    public UserAccount withApiToken(AccountToken token, AccountSecrets secrets, SecureRandom random) {
        SealingKey accountKey = SealingKey.random(random);
        return withSealedSecrets(secrets, accountKey, Way.TOKEN, "", random)
                .withWrappedKey(token.secret(), "", accountKey, random);
    }

    UserAccount withSealedSecrets(
            AccountSecrets secrets, SealingKey accountKey, Way way, String detail, SecureRandom random) {
        return withFields(Map.of(
                AUTH_METHOD_FIELD,
                way.name(),
                AUTH_DETAIL_FIELD,
                detail,
                SECRETS_FIELD,
                accountKey.seal("wallet " + id, secrets.print(), random)));
    }

    UserAccount withWrappedKey(SealingKey credential, String provider, SealingKey accountKey, SecureRandom random) {
        return withFields(
                Map.of(WRAPPED_KEY_FIELD, credential.seal(keyWrapContext(provider), accountKey.print(), random)));
    }

    /** Returns the context to which the wrapped key is bound, so that tampering with these fields makes decryption fail. */
    String keyWrapContext(String provider) {
        return Json.strings(List.of(id.toString(), name, field(AUTH_METHOD_FIELD), field(AUTH_DETAIL_FIELD), provider))
                .print();
    }

    /** Decrypts the account key; empty unless the credential is the account's password, link or token. */
    public Optional<SealingKey> unwrapAccountKey(SealingKey credential) {
        return credential.open(keyWrapContext(""), field(WRAPPED_KEY_FIELD)).flatMap(SealingKey::parse);
    }

    /** Decrypts the account's secrets; empty if the account key is wrong or outdated. */
    public Optional<AccountSecrets> openSecrets(SealingKey accountKey) {
        return accountKey.open("wallet " + id, field(SECRETS_FIELD)).map(AccountSecrets::parse);
    }

    /** Omits the encrypted fields. */
    @Override
    public String toString() {
        return "Account[" + name + "]";
    }
}
