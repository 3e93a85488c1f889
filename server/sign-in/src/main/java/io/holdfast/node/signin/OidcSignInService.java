package io.holdfast.node.signin;

import com.google.common.base.Ascii;
import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.auth.ClientSecretBasic;
import com.nimbusds.oauth2.sdk.auth.Secret;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.openid.connect.sdk.AuthenticationRequest;
import com.nimbusds.openid.connect.sdk.Nonce;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.init.UserAccount;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.web.page.SignInDeniedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/**
 * Signs users in by OpenID Connect: the code flow with PKCE, state and nonce. The provider is contacted only during a sign-in
 * and nothing is cached, so nothing else depends on it. Thread-safe; blocks.
 */
public final class OidcSignInService {
    /** How long a user may take at the provider. */
    public static final Duration SIGN_IN_TIMEOUT = Duration.ofMinutes(15);

    private static final String STATE_PURPOSE_PREFIX = "trip to ";
    private static final int MAX_CONCURRENT_CALLS = 8;
    private static final int MAX_UNTHROTTLED_CALLS = 60;
    private static final int MAX_RETURN_PATH_LENGTH = 1_000;

    private final SignInService signInService;
    private final SessionManager sessions;
    private final Semaphore callPermits = new Semaphore(MAX_CONCURRENT_CALLS);
    private final FailedAttemptCounter attemptsBySource = new FailedAttemptCounter(MAX_UNTHROTTLED_CALLS);

    /** The provider URL to redirect to, and the cookie that the browser must bring back. */
    public record Redirect(String url, String stateCookie) {}

    /** A completed sign-in, and the page to return to. */
    public record Callback(SignInService.SignedIn signedIn, String returnPath) {}

    private interface ProviderCall<T> {
        T call(OidcHttpClient http, JsonView metadata) throws IOException;
    }

    public OidcSignInService(SignInService signInService) {
        this.signInService = signInService;
        this.sessions = signInService.sessions;
    }

    public Optional<String> providerHost() {
        return sessions.accountStore
                .ssoConfig(signInService.atPortal)
                .map(provider -> SsoConfig.parseHttpsUrl(provider.issuer()).getHost());
    }

    private SsoConfig requireProvider() throws SignInDeniedException {
        return sessions.accountStore
                .ssoConfig(signInService.atPortal)
                .filter(own -> !signInService.atPortal
                        || sessions.accountStore
                                .ssoConfig(false)
                                .filter(own::isSameClient)
                                .isEmpty())
                .orElseThrow(() -> new SignInDeniedException("This cluster has no single sign-on."));
    }

    /**
     * Starts a sign-in.
     *
     * @param baseUrl {@code https://HOST:PORT} as the browser sees it; the provider validates it
     */
    public Redirect startSignIn(String baseUrl, String returnPath, InetAddress from) throws SignInDeniedException {
        SsoConfig provider = requireProvider();
        SealingKey verifier = SealingKey.random(sessions.tokenSealer.random());
        URI at = callProvider(provider, from, (_, metadata) -> authorizationUri(provider, baseUrl, verifier, metadata));
        return new Redirect(
                at.toASCIIString(),
                sessions.tokenSealer.seal(
                        STATE_PURPOSE_PREFIX + provider.providerBinding(),
                        SIGN_IN_TIMEOUT,
                        verifier.print(),
                        baseUrl,
                        returnPath.length() > MAX_RETURN_PATH_LENGTH ? "" : returnPath));
    }

    private static URI authorizationUri(SsoConfig provider, String baseUrl, SealingKey verifier, JsonView metadata) {
        Scope scope = new Scope("openid", "profile", "email");
        ClientID client = new ClientID(provider.client());
        URI redirect = URI.create(baseUrl + SsoConfig.CALLBACK_PATH);
        return new AuthenticationRequest.Builder(ResponseType.CODE, scope, client, redirect)
                .endpointURI(SsoConfig.parseHttpsUrl(metadata.string("authorization_endpoint")))
                .state(new State(verifier.keyedHash("state")))
                .nonce(new Nonce(verifier.keyedHash("nonce")))
                .codeChallenge(new CodeVerifier(verifier.print()), CodeChallengeMethod.S256)
                .build()
                .toURI();
    }

    /** Validates the provider's callback, and signs the user in. */
    public Callback finishSignIn(String stateCookie, String state, String code, InetAddress from)
            throws SignInDeniedException {
        Optional<UserAccount> account = Optional.empty();
        try {
            SsoConfig provider = requireProvider();
            BrowserTokenSealer.Note note = sessions.tokenSealer
                    .unseal(STATE_PURPOSE_PREFIX + provider.providerBinding(), stateCookie)
                    .filter(n -> pkceVerifier(n).keyedHash("state").equals(state))
                    .orElseThrow(() -> new SignInDeniedException(
                            "That sign-in took too long, or was begun in another browser. Try again."));
            if (code.isBlank()) {
                throw new SignInDeniedException("The provider denied the sign-in.");
            }
            IdTokenClaims token =
                    callProvider(provider, from, (http, metadata) -> redeemCode(provider, note, code, http, metadata));
            account = sessions.accountStore.allAccounts().stream()
                    .filter(a -> matchesAccount(a, token, provider) && a.isDataOwner() == signInService.atPortal)
                    .findFirst();
            UserAccount own = account.orElseThrow(() -> new SignInDeniedException(
                    "The provider knows you as %s, who is not a user here. Ask an administrator to add you."
                            .formatted(token.userName())));
            SealingKey opener = provider.unwrapAccountKey(own, token.key(), sessions.clusterKey)
                    .orElseThrow(() -> new SignInDeniedException(
                            "Your account was made for another provider, or that has not sent its key. Ask for: holdfast user set %s --sso WHO"
                                    .formatted(own.name())));
            attemptsBySource.reset(SignInThrottle.sourceKey(from));
            return new Callback(
                    signInService.completeSignIn(own, opener, "single sign-on as " + token.userName()), note.field(2));
        } catch (SignInDeniedException e) {
            throw signInService.auditRefusal(account, e);
        }
    }

    private static SealingKey pkceVerifier(BrowserTokenSealer.Note stateCookie) {
        return SealingKey.parse(stateCookie.field(0)).orElseThrow();
    }

    private static boolean matchesAccount(UserAccount account, IdTokenClaims token, SsoConfig provider) {
        String who = account.field(UserAccount.AUTH_DETAIL_FIELD);
        return account.authMethod().needsProvider()
                && (provider.ignoresCase()
                        ? Ascii.equalsIgnoreCase(who, token.userName())
                        : who.equals(token.userName()));
    }

    private IdTokenClaims redeemCode(
            SsoConfig provider,
            BrowserTokenSealer.Note stateCookie,
            String code,
            OidcHttpClient http,
            JsonView metadata)
            throws IOException {
        URI endpoint = SsoConfig.parseHttpsUrl(metadata.string("token_endpoint"));
        ClientID client = new ClientID(provider.client());
        var grant = new AuthorizationCodeGrant(
                new AuthorizationCode(code),
                URI.create(stateCookie.field(1) + SsoConfig.CALLBACK_PATH),
                new CodeVerifier(stateCookie.field(0)));
        TokenRequest request = provider.openClientSecret(sessions.clusterKey)
                .map(secret -> new ClientSecretBasic(client, new Secret(secret)))
                .map(basic -> new TokenRequest.Builder(endpoint, basic, grant))
                .orElseGet(() -> new TokenRequest.Builder(endpoint, client, grant))
                .build();
        JsonView tokens = Json.parse(http.post(request.toHTTPRequest())).view();
        return IdTokenClaims.validate(
                tokens.string("id_token"),
                http.get(metadata.string("jwks_uri")),
                provider,
                pkceVerifier(stateCookie).keyedHash("nonce"),
                sessions.tokenSealer.clock().instant(),
                () -> metadata.has("userinfo_endpoint")
                        ? Optional.of(http.get(metadata.string("userinfo_endpoint"), tokens.string("access_token")))
                        : Optional.empty());
    }

    /** Unauthenticated clients can trigger this call, so it is limited per address and in total. */
    private <T> T callProvider(SsoConfig provider, InetAddress from, ProviderCall<T> exchange)
            throws SignInDeniedException {
        var _ = attemptsBySource.beginAttempt(
                SignInThrottle.sourceKey(from), sessions.tokenSealer.clock().instant());
        if (!callPermits.tryAcquire()) {
            throw new SignInDeniedException(
                    "Too many sign-ins are waiting for the provider. Try again, or sign in with a password.", true);
        }
        try (OidcHttpClient http = new OidcHttpClient(provider)) {
            JsonView metadata = Json.parse(
                            http.get(provider.issuer().replaceFirst("/$", "") + "/.well-known/openid-configuration"))
                    .view();
            if (!metadata.string("issuer").equals(provider.issuer())) {
                throw new IOException("it reports the issuer " + Ascii.truncate(metadata.string("issuer"), 200, "…"));
            }
            return exchange.call(http, metadata);
        } catch (IOException | IllegalArgumentException e) {
            String why = e instanceof FormatException wrong ? "its answer lacks " + wrong.expected() : e.getMessage();
            throw new SignInDeniedException(
                    "Single sign-on at %s has failed: %s. Users with a password can still sign in."
                            .formatted(provider.issuer(), why));
        } finally {
            callPermits.release();
        }
    }
}
