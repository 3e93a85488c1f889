package io.holdfast.node.people;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.holdfast.node.init.SignOn;
import io.holdfast.standard.FormatException;
import io.micronaut.security.token.Claims;
import io.micronaut.security.token.jwt.generator.claims.JwtClaimsSetAdapter;
import io.micronaut.security.token.jwt.signature.jwks.DefaultJwkValidator;
import io.micronaut.security.token.jwt.signature.jwks.JwksSignatureUtils;
import io.micronaut.security.token.jwt.validator.AudienceJwtClaimsValidator;
import io.micronaut.security.token.jwt.validator.JwtClaimsValidatorConfigurationProperties;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;

/**
 * What a provider has said of a person.
 *
 * @param who the value of the name claim
 * @param key that of the key claim; or empty
 */
public record IdToken(String who, String key) {
    private static final Duration CLOCKS = Duration.ofMinutes(1);

    /**
     * Checks a token as OpenID Connect Core 3.1.3.7 says. Pure.
     *
     * @param keys the provider's public ones, as a JWK set
     * @param nonce what this very sign-in has asked with
     * @throws FormatException which never shows the token
     */
    public static IdToken check(
            String text, String keys, SignOn provider, String nonce, Instant now) {
        JWTClaimsSet set = signed(text, keys);
        Claims claims = new JwtClaimsSetAdapter(set);
        JwtClaimsValidatorConfigurationProperties ours =
                new JwtClaimsValidatorConfigurationProperties();
        ours.setAudience(provider.client());
        require(provider.issuer().equals(set.getIssuer()), "the issuer " + provider.issuer());
        require(
                new AudienceJwtClaimsValidator<>(ours).validate(claims, null),
                "the audience " + provider.client());
        require(
                claims.contains("azp")
                        ? provider.client().equals(claims.get("azp"))
                        : set.getAudience().size() == 1,
                "the authorized party " + provider.client());
        require(
                set.getExpirationTime() != null
                        && now.minus(CLOCKS).isBefore(set.getExpirationTime().toInstant()),
                "an end after " + now);
        require(
                set.getNotBeforeTime() == null
                        || now.plus(CLOCKS).isAfter(set.getNotBeforeTime().toInstant()),
                "a beginning before " + now);
        require(nonce.equals(claims.get("nonce")), "the nonce of this sign-in");
        require(
                claims.get(provider.nameClaim()) instanceof String,
                "the claim " + provider.nameClaim());
        require(
                !provider.knowsByMail()
                        || "true".equals(String.valueOf(claims.get("email_verified"))),
                "email_verified; or name another claim than email");
        return new IdToken(
                String.valueOf(claims.get(provider.nameClaim())),
                Objects.toString(claims.get(provider.keyClaim()), ""));
    }

    private static JWTClaimsSet signed(String text, String keys) {
        try {
            SignedJWT token = SignedJWT.parse(text);
            if (JwksSignatureUtils.verify(token, JWKSet.parse(keys), new DefaultJwkValidator())) {
                return token.getJWTClaimsSet();
            }
        } catch (ParseException | JOSEException | RuntimeException e) {
            // Its message may have a part of the token in it.
        }
        throw refused("a signature by one of the provider's keys");
    }

    private static void require(boolean holds, String expected) {
        if (!holds) {
            throw refused(expected);
        }
    }

    private static FormatException refused(String expected) {
        return new FormatException("ID token", "(hidden)", 0, expected);
    }

    /** Never the key. */
    @Override
    public String toString() {
        return who;
    }
}
