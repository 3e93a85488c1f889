package io.holdfast.node.signin;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.standard.FormatException;
import java.io.IOException;
import java.security.Key;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The claims that a single sign-on provider has made about a user.
 *
 * @param userName the value of the name claim
 * @param key the value of the key claim; may be empty
 */
public record IdTokenClaims(String userName, String key) {
    private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);
    private static final String NAME_CLAIM_ADVICE =
            ". An administrator can choose another claim with --name-claim: oid for Entra ID, sub for authentik";

    /** Fetches the JSON of the provider's UserInfo endpoint. */
    interface UserInfo {
        /** Fetches the user info; empty if the provider has no such endpoint. */
        Optional<String> fetch() throws IOException;
    }

    /**
     * Validates an ID token as in OpenID Connect Core 3.1.3.7. Pure.
     *
     * @param jwks the provider's public keys
     * @param nonce the nonce that this sign-in sent
     * @throws FormatException if the token is invalid; the message never contains the token
     */
    public static IdTokenClaims validate(String idToken, String jwks, SsoConfig provider, String nonce, Instant now) {
        JWTClaimsSet claims = validatedClaims(idToken, jwks, provider, nonce, now);
        return new IdTokenClaims(nameClaim(claims, provider), keyClaim(claims, provider));
    }

    /** Validates an ID token, and fetches the claims that it lacks from UserInfo (OpenID Connect Core 5.4). */
    static IdTokenClaims validate(
            String idToken, String jwks, SsoConfig provider, String nonce, Instant now, UserInfo userInfo)
            throws IOException {
        JWTClaimsSet token = validatedClaims(idToken, jwks, provider, nonce, now);
        boolean hasName = token.getClaim(provider.nameClaim()) != null
                && (!provider.identifiesByEmail() || emailVerified(token).isPresent());
        boolean hasKey =
                provider.keyClaim().isEmpty() || !keyClaim(token, provider).isEmpty();
        JWTClaimsSet more = token;
        if (!hasName || !hasKey) {
            try {
                more = userInfo.fetch().map(json -> parseUserInfo(json, token)).orElse(token);
            } catch (IOException | FormatException e) {
                // Not every account needs the key claim.
                if (!hasName) {
                    throw e;
                }
            }
        }
        return new IdTokenClaims(
                nameClaim(hasName ? token : more, provider), keyClaim(hasKey ? token : more, provider));
    }

    private static JWTClaimsSet parseUserInfo(String userInfo, JWTClaimsSet token) {
        try {
            JWTClaimsSet claims = JWTClaimsSet.parse(userInfo);
            require(
                    token.getSubject() != null && token.getSubject().equals(claims.getSubject()),
                    "the same subject in UserInfo as in the ID token");
            return claims;
        } catch (ParseException _) {
            throw invalidToken("UserInfo as plain JSON");
        }
    }

    /** Reads a mail address and its verified flag from the same claim set, so that the flag cannot refer to another address. */
    private static String nameClaim(JWTClaimsSet claims, SsoConfig provider) {
        require(
                claims.getClaim(provider.nameClaim()) instanceof String,
                "the claim " + provider.nameClaim() + NAME_CLAIM_ADVICE);
        require(
                !provider.identifiesByEmail() || emailVerified(claims).orElse(false),
                "email_verified: true" + NAME_CLAIM_ADVICE);
        return String.valueOf(claims.getClaim(provider.nameClaim()));
    }

    /** Entra ID sends no {@code email_verified}; its optional {@code xms_edov} says that the domain's owner vouches for the address. */
    private static Optional<Boolean> emailVerified(JWTClaimsSet claims) {
        return Optional.ofNullable(claims.getClaim("email_verified"))
                .or(() -> Optional.ofNullable(claims.getClaim("xms_edov")))
                .map(value -> value.toString().equals("true"));
    }

    private static String keyClaim(JWTClaimsSet claims, SsoConfig provider) {
        return Objects.toString(claims.getClaim(provider.keyClaim()), "");
    }

    private static JWTClaimsSet validatedClaims(
            String idToken, String jwks, SsoConfig provider, String nonce, Instant now) {
        JWTClaimsSet set = verifySignature(idToken, jwks);
        Map<String, Object> claims = set.getClaims();
        require(provider.issuer().equals(set.getIssuer()), "the issuer " + provider.issuer());
        require(set.getAudience().contains(provider.client()), "the audience " + provider.client());
        require(
                claims.containsKey("azp")
                        ? provider.client().equals(claims.get("azp"))
                        : set.getAudience().size() == 1,
                "the authorized party " + provider.client());
        require(
                set.getExpirationTime() != null
                        && now.minus(MAX_CLOCK_SKEW)
                                .isBefore(set.getExpirationTime().toInstant()),
                "an expiry after " + now);
        require(
                set.getNotBeforeTime() == null
                        || now.plus(MAX_CLOCK_SKEW)
                                .isAfter(set.getNotBeforeTime().toInstant()),
                "a start before " + now);
        require(nonce.equals(claims.get("nonce")), "the nonce of this sign-in");
        return set;
    }

    private static JWTClaimsSet verifySignature(String idToken, String jwks) {
        try {
            SignedJWT token = SignedJWT.parse(idToken);
            JWSHeader header = token.getHeader();
            var published = new ImmutableJWKSet<>(JWKSet.parse(jwks));
            var selector = new JWSVerificationKeySelector<>(JWSAlgorithm.Family.SIGNATURE, published);
            for (Key key : selector.selectJWSKeys(header, null)) {
                if (token.verify(new DefaultJWSVerifierFactory().createJWSVerifier(header, key))) {
                    return token.getJWTClaimsSet();
                }
            }
        } catch (ParseException | JOSEException | RuntimeException e) {
            // The exception is dropped, because its message may contain part of the token.
        }
        throw invalidToken("a signature by one of the provider's keys");
    }

    private static void require(boolean condition, String expected) {
        if (!condition) {
            throw invalidToken(expected);
        }
    }

    private static FormatException invalidToken(String expected) {
        return new FormatException("ID token", "(hidden)", expected);
    }

    /** Omits the secret key claim. */
    @Override
    public String toString() {
        return userName;
    }
}
