package io.holdfast.node.signin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.init.SsoConfig;
import io.holdfast.standard.FormatException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class IdTokenClaimsTest {
    @Test
    void onlyTheProvidersWordForThisSignInCounts() throws Exception {
        try (MockProvider mock = new MockProvider()) {
            SsoConfig provider = new SsoConfig(mock.issuer, MockProvider.CLIENT, "", "email", "hf", "");
            Function<String, IdTokenClaims> check = text -> IdTokenClaims.validate(
                    text, mock.keys(), provider, "n", InstantSource.system().instant());
            String good = mock.token("n", Map.of("hf", "k"));
            assertThat(check.apply(good)).isEqualTo(new IdTokenClaims("ada@acme.example", "k"));

            Map<String, Map<String, Object>> wrong = Map.of(
                    "issuer",
                    Map.of("iss", mock.issuer + "2"),
                    "audience",
                    Map.of("aud", "wiki"),
                    "authorized",
                    Map.of("aud", List.of("wiki", MockProvider.CLIENT)),
                    "party",
                    Map.of("azp", "wiki"),
                    "an expiry",
                    Map.of("exp", 1_000),
                    "a start",
                    Map.of("nbf", 99_999_999_999L),
                    "nonce",
                    Map.of("nonce", "m"),
                    "email_verified",
                    Map.of("email_verified", false),
                    "claim email",
                    Map.of("email", 7));
            for (var one : wrong.entrySet()) {
                String token = mock.token("n", one.getValue());
                assertThatThrownBy(() -> check.apply(token))
                        .isInstanceOf(FormatException.class)
                        .hasMessageContaining(one.getKey());
            }

            String[] parts = good.split("\\.", -1);
            String eve = mock.token("n", Map.of("email", "eve@acme.example")).split("\\.", -1)[1];
            String algorithmNone = "eyJhbGciOiJub25lIn0";
            for (String forged : List.of(parts[0] + "." + eve + "." + parts[2], algorithmNone + "." + eve + ".", "")) {
                assertThatThrownBy(() -> check.apply(forged)).hasMessageContaining("signature");
            }
        }
    }

    private static IdTokenClaims signIn(
            MockProvider mock, String nameClaim, Map<String, Object> claims, String userInfo) throws Exception {
        SsoConfig provider = new SsoConfig(mock.issuer, MockProvider.CLIENT, "", nameClaim, "hf", "");
        return IdTokenClaims.validate(
                mock.token("n", claims),
                mock.keys(),
                provider,
                "n",
                InstantSource.system().instant(),
                () -> Optional.of(userInfo.replace('\'', '"')));
    }

    @Test
    void userInfoSuppliesMissingClaimsOfTheSameSubject() throws Exception {
        try (MockProvider mock = new MockProvider()) {
            Map<String, Object> silent = Map.of("email_verified", MockProvider.ABSENT);
            String bob = "{'sub':'17','email':'bob@x','email_verified':true,'hf':'k'}";
            assertThat(signIn(mock, "email", silent, bob)).isEqualTo(new IdTokenClaims("bob@x", "k"));
            assertThat(signIn(mock, "email", Map.of(), bob)).isEqualTo(new IdTokenClaims("ada@acme.example", "k"));
            assertThat(signIn(mock, "email", Map.of(), "broken")).isEqualTo(new IdTokenClaims("ada@acme.example", ""));
            assertThatThrownBy(() -> signIn(mock, "email", silent, bob.replace("17", "18")))
                    .hasMessageContaining("same subject");
            assertThatThrownBy(() -> signIn(mock, "email", silent, "{'sub':'17','email_verified':true}"))
                    .hasMessageContaining("claim email");
        }
    }

    @Test
    void entraIdAndAuthentikSignInButNeverByAnUnverifiedAddress() throws Exception {
        try (MockProvider mock = new MockProvider()) {
            String info = "{'sub':'17','email':'ada@acme.example'}";
            Map<String, Object> entra = new HashMap<>(Map.of("email_verified", MockProvider.ABSENT, "oid", "0a"));
            assertThat(signIn(mock, "oid", entra, info).userName()).isEqualTo("0a");
            assertThatThrownBy(() -> signIn(mock, "email", entra, info)).hasMessageContaining("oid for Entra ID");
            entra.put("xms_edov", false);
            assertThatThrownBy(() -> signIn(mock, "email", entra, info)).hasMessageContaining("email_verified");
            entra.put("xms_edov", true);
            assertThat(signIn(mock, "email", entra, info).userName()).isEqualTo("ada@acme.example");

            Map<String, Object> authentik = Map.of("email_verified", false);
            assertThat(signIn(mock, "sub", authentik, info).userName()).isEqualTo("17");
            assertThatThrownBy(() -> signIn(mock, "email", authentik, info)).hasMessageContaining("sub for authentik");
        }
    }
}
