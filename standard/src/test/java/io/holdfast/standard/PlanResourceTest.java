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
                Optional.of("weekly"),
                false);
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
    void aStepSaysHowASourceIsRestored() {
        PlanStep step = PlanStep.parse("""
                {"name": "a", "restore": ["a"], "prepare": "db",
                 "options": ["mariadb://crm?shared,trusted", "/srv/a?b/?numeric-owners", "pgbase://main?preload:x"]}""");
        assertThat(PlanStep.parse(step.toJson())).isEqualTo(step);

        RestoreOptions dump = step.options().getFirst();
        assertThat(dump.isFor("mariadb://crm?server:a")).isTrue();
        assertThat(dump.isFor("mariadb://crm2")).isFalse();
        assertThat(dump.addTo(RestoreSpec.to("mariadb://crm?server:a,overwrite")))
                .isEqualTo(RestoreSpec.to("mariadb://crm?server:a,shared,overwrite,trusted"));
        assertThat(step.options().get(1).addTo(RestoreSpec.to("/srv/a?b")))
                .isEqualTo(RestoreSpec.to("/srv/a?b").with(RestoreSpec.Flag.NUMERIC_OWNERS));
    }

    @Test
    void optionsChangeNeitherWhatIsRestoredNorWhere() {
        for (String bad : List.of(
                "shared",
                "mariadb://crm",
                "/srv?shared",
                "/srv?include:a",
                "mariadb://crm?server:other",
                "mariadb://crm?dry-run",
                "mariadb://crm?overwrite",
                "pgbase://main?until:2026-01-01T00:00:00Z")) {
            assertThatThrownBy(() -> RestoreOptions.parse(bad)).as(bad).isInstanceOf(FormatException.class);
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
