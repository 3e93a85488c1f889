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
    public static final Duration AWAY = Duration.ofMinutes(15);

    private static final String TRIP = "trip to ";
    private static final int AT_ONCE = 8;
    private static final int FREE_CALLS = 60;
    private static final int LONGEST_BACK = 1_000;

    private final SignInService signIns;
    private final SessionManager sessions;
    private final Semaphore calls = new Semaphore(AT_ONCE);
    private final FailedAttemptCounter tries = new FailedAttemptCounter(FREE_CALLS);

    /** The provider URL to redirect to, and the cookie that the browser must bring back. */
    public record Redirect(String address, String trip) {}

    /** A completed sign-in, and the page to return to. */
    public record Callback(SignInService.SignedIn in, String back) {}

    private interface Talk<T> {
        T with(OidcHttpClient line, JsonView discovered) throws IOException;
    }

    public OidcSignInService(SignInService signIns) {
        this.signIns = signIns;
        this.sessions = signIns.sessions;
    }

    public Optional<String> host() {
        return sessions.register
                .signOn(signIns.atPortal)
                .map(provider -> SsoConfig.address(provider.issuer()).getHost());
    }

    private SsoConfig provider() throws SignInDeniedException {
        return sessions.register
                .signOn(signIns.atPortal)
                .filter(own ->
                        !signIns.atPortal
                                || sessions.register
                                        .signOn(false)
                                        .filter(own::isSameClient)
                                        .isEmpty())
                .orElseThrow(
                        () -> new SignInDeniedException("This cluster has no single sign-on."));
    }

    /**
     * Starts a sign-in.
     *
     * @param baseUrl {@code https://HOST:PORT} as the browser sees it; the provider validates it
     */
    public Redirect leave(String console, String back, InetAddress from)
            throws SignInDeniedException {
        SsoConfig provider = provider();
        SealingKey verifier = SealingKey.random(sessions.notes.random());
        URI at =
                talk(
                        provider,
                        from,
                        (_, discovered) -> request(provider, console, verifier, discovered));
        return new Redirect(
                at.toASCIIString(),
                sessions.notes.write(
                        TRIP + provider.binding(),
                        AWAY,
                        verifier.print(),
                        console,
                        back.length() > LONGEST_BACK ? "" : back));
    }

    private static URI request(
            SsoConfig provider, String console, SealingKey verifier, JsonView discovered) {
        Scope scope = new Scope("openid", "profile", "email");
        ClientID client = new ClientID(provider.client());
        URI redirect = URI.create(console + SsoConfig.WAY_BACK);
        return new AuthenticationRequest.Builder(ResponseType.CODE, scope, client, redirect)
                .endpointURI(SsoConfig.address(discovered.string("authorization_endpoint")))
                .state(new State(verifier.mark("state")))
                .nonce(new Nonce(verifier.mark("nonce")))
                .codeChallenge(new CodeVerifier(verifier.print()), CodeChallengeMethod.S256)
                .build()
                .toURI();
    }

    /** Validates the provider's callback, and signs the user in. */
    public Callback arrive(String trip, String state, String code, InetAddress from)
            throws SignInDeniedException {
        Optional<UserAccount> account = Optional.empty();
        try {
            SsoConfig provider = provider();
            BrowserTokenSealer.Note note =
                    sessions.notes
                            .read(TRIP + provider.binding(), trip)
                            .filter(n -> verifier(n).mark("state").equals(state))
                            .orElseThrow(() ->
                                    new SignInDeniedException(
                                            "That sign-in took too long, or was begun in another browser. Try again."));
            if (code.isBlank()) {
                throw new SignInDeniedException("The provider denied the sign-in.");
            }
            IdTokenClaims token =
                    talk(
                            provider,
                            from,
                            (line, discovered) -> redeem(provider, note, code, line, discovered));
            account =
                    sessions.register.everybody().stream()
                            .filter(a ->
                                    isOf(a, token, provider) && a.isOwner() == signIns.atPortal)
                            .findFirst();
            UserAccount own =
                    account.orElseThrow(() ->
                            new SignInDeniedException(
                                    "The provider knows you as "
                                            + token.who()
                                            + ", who is not a user here. Ask an administrator to add you."));
            SealingKey opener =
                    provider.opener(own, token.key(), sessions.nodesKey)
                            .orElseThrow(() ->
                                    new SignInDeniedException(
                                            "Your account was made for another provider, or that has not sent its key. Ask for: holdfast user set "
                                                    + own.name()
                                                    + " --sso WHO"));
            tries.forget(SignInThrottle.source(from));
            return new Callback(
                    signIns.admit(own, opener, "single sign-on as " + token.who()), note.word(2));
        } catch (SignInDeniedException e) {
            throw signIns.refused(account, e);
        }
    }

    private static SealingKey verifier(BrowserTokenSealer.Note trip) {
        return SealingKey.parse(trip.word(0)).orElseThrow();
    }

    private static boolean isOf(UserAccount account, IdTokenClaims token, SsoConfig provider) {
        String who = account.field(UserAccount.DETAIL);
        return account.way().needsProvider()
                && (provider.ignoresCase()
                        ? Ascii.equalsIgnoreCase(who, token.who())
                        : who.equals(token.who()));
    }

    private IdTokenClaims redeem(
            SsoConfig provider,
            BrowserTokenSealer.Note trip,
            String code,
            OidcHttpClient line,
            JsonView discovered)
            throws IOException {
        URI endpoint = SsoConfig.address(discovered.string("token_endpoint"));
        ClientID client = new ClientID(provider.client());
        var grant =
                new AuthorizationCodeGrant(
                        new AuthorizationCode(code),
                        URI.create(trip.word(1) + SsoConfig.WAY_BACK),
                        new CodeVerifier(trip.word(0)));
        TokenRequest request =
                provider.openSecret(sessions.nodesKey)
                        .map(secret -> new ClientSecretBasic(client, new Secret(secret)))
                        .map(basic -> new TokenRequest.Builder(endpoint, basic, grant))
                        .orElseGet(() -> new TokenRequest.Builder(endpoint, client, grant))
                        .build();
        JsonView tokens = Json.parse(line.post(request.toHTTPRequest())).view();
        return IdTokenClaims.check(
                tokens.string("id_token"),
                line.get(discovered.string("jwks_uri")),
                provider,
                verifier(trip).mark("nonce"),
                sessions.notes.clock().instant(),
                () ->
                        discovered.has("userinfo_endpoint")
                                ? Optional.of(
                                        line.get(
                                                discovered.string("userinfo_endpoint"),
                                                tokens.string("access_token")))
                                : Optional.empty());
    }

    /** Unauthenticated clients can trigger this call, so it is limited per address and in total. */
    private <T> T talk(SsoConfig provider, InetAddress from, Talk<T> talk)
            throws SignInDeniedException {
        var _ = tries.begin(SignInThrottle.source(from), sessions.notes.clock().instant());
        if (!calls.tryAcquire()) {
            throw new SignInDeniedException(
                    "Too many sign-ins are waiting for the provider. Try again, or sign in with a password.",
                    true);
        }
        try (OidcHttpClient line = new OidcHttpClient(provider)) {
            JsonView discovered =
                    Json.parse(
                                    line.get(
                                            provider.issuer().replaceFirst("/$", "")
                                                    + "/.well-known/openid-configuration"))
                            .view();
            if (!discovered.string("issuer").equals(provider.issuer())) {
                throw new IOException(
                        "it reports the issuer "
                                + Ascii.truncate(discovered.string("issuer"), 200, "…"));
            }
            return talk.with(line, discovered);
        } catch (IOException | IllegalArgumentException e) {
            String why =
                    e instanceof FormatException wrong
                            ? "its answer lacks " + wrong.expected()
                            : e.getMessage();
            throw new SignInDeniedException(
                    "Single sign-on at "
                            + provider.issuer()
                            + " has failed: "
                            + why
                            + ". Users with a password can still sign in.");
        } finally {
            calls.release();
        }
    }
}
