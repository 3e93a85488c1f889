package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.standard.PlanStep.Check;
import io.holdfast.standard.PlanStep.Member;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PlanResourceTest {
    private static PlanResource plan(String... members) {
        return new PlanResource(
                "shop",
                Stream.of(members)
                        .map(text -> PlanStep.of("step " + text, List.of(Member.parse(text))))
                        .toList(),
                true,
                Optional.of("weekly"));
    }

    @Test
    void aPlanReadsBack() {
        PlanResource plan = plan("db1:pgbase://main", "db1:/srv/\"a\"\n b/", "web1");
        assertThat(PlanResource.of(plan.toResource(UUID.randomUUID()))).isEqualTo(plan);
        assertThat(plan.clients()).containsExactly("db1", "web1");
    }

    @Test
    void aSourceIsInOneStepOnly() {
        for (String[] members : new String[][] {{"a", "a:/srv"}, {"a:/srv", "a"}, {"a:/srv", "a:/srv/"}}) {
            assertThatThrownBy(() -> plan(members)).hasMessageContaining("one step only");
        }
    }

    @Test
    void aCheckIsAPortAUrlOrAHook() {
        assertThat(Check.parse("5432")).isEqualTo(new Check.Port(Endpoint.of("localhost", 5432)));
        assertThat(Check.parse("web01:22")).isEqualTo(new Check.Port(Endpoint.of("web01", 22)));
        assertThat(Check.parse("http://localhost:8080")).isInstanceOf(Check.Url.class);
        assertThat(Check.parse("is-up.sh")).isEqualTo(new Check.Hook("is-up.sh"));
        for (String bad : List.of("70000", "/bin/true", "curl localhost", "ftp://a/", "https://u:secret@a/")) {
            assertThatThrownBy(() -> Check.parse(bad)).as(bad).isInstanceOf(FormatException.class);
        }
    }
}
