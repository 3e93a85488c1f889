package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TagRuleTest {
    private static final String SOUTH = "Acme Corp. climate control model: xyz User info: South";

    @ParameterizedTest
    @CsvSource({
        "*,true",
        "Acme*,true",
        "*South,true",
        "Acme*xyz*South,true",
        "Acme**South*,true",
        "Acme,false",
        "acme*,false",
        "*North,false",
        "*South*xyz*,false",
        "*South*South,false",
        "Acme Corp?*,false"
    })
    void aStarStandsForAnyCharactersAndNothingElseDoes(String pattern, boolean fits) {
        assertThat(new TagRule(pattern, true, 0).fits(SOUTH)).isEqualTo(fits);
    }

    @Test
    void aReferenceWhoseTagIsAStarFitsNoOtherDevice() {
        assertThat(new TagRule("*", false, 0).fits(SOUTH)).isFalse();
        assertThat(new TagRule("*", false, 0).fits("*")).isTrue();
    }

    @Test
    void theFirstRuleThatFitsDecides() {
        List<TagRule> rules =
                List.of(new TagRule("*North", true, 0), new TagRule("Acme*", true, 1), new TagRule(SOUTH, false, 2));

        assertThat(TagRule.choose(rules, SOUTH)).contains(rules.get(1));
        assertThat(TagRule.choose(rules, "Other")).isEmpty();
    }

    @Test
    void aTagIsOneVisibleLine() {
        for (String wrong : List.of("", " a", "a ", "a\nb", "a\u001b[2J", "a\u202eb", "x".repeat(201))) {
            assertThatThrownBy(() -> TagRule.requireTag(wrong)).isInstanceOf(FormatException.class);
        }
    }

    @Test
    void onlyADeviceHasATagAndItHasNothingElse() {
        ClientResource device = client(List.of(ClientResource.SETTINGS), SOUTH);

        assertThat(ClientResource.of(device.toResource(new UUID(1, 1)))).isEqualTo(device);
        assertThat(device.isAtNeitherSite()).isTrue();
        assertThatThrownBy(() -> client(List.of("/etc"), SOUTH)).isInstanceOf(FormatException.class);
        assertThatThrownBy(() -> client(List.of(ClientResource.SETTINGS, "/etc"), null))
                .isInstanceOf(FormatException.class);
        assertThatThrownBy(() -> client(List.of("settings://other"), null)).isInstanceOf(FormatException.class);
    }

    private static ClientResource client(List<String> sources, String tag) {
        return new ClientResource(
                "t7",
                Endpoint.parse("10.0.0.7:3456"),
                Optional.empty(),
                sources,
                false,
                "ada",
                "main",
                "houses",
                Optional.empty(),
                false,
                BackupRules.NONE,
                Optional.ofNullable(tag),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                false);
    }
}
