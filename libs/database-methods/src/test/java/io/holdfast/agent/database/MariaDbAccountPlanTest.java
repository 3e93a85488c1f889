package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.MariaDbAccount.Right;
import io.holdfast.agent.database.MariaDbAccountPlan.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MariaDbAccountPlanTest {
    private static MariaDbAccount account(String name, String hash, String... grants) {
        String[] parts = name.split("@", -1);
        String quoted = MariaDbAccount.quoted(parts[0], parts[1]);
        List<String> lines = new ArrayList<>();
        for (String grant : grants) {
            lines.add("GRANT %s TO %s".formatted(grant, quoted));
        }
        if (!parts[1].isEmpty()) {
            lines.add("CREATE USER %s IDENTIFIED BY PASSWORD '%s'".formatted(quoted, hash));
        }
        return MariaDbAccount.parse(parts[0], parts[1], lines);
    }

    private static MariaDbAccountPlan takeOver(List<MariaDbAccount> stored, MariaDbAccount... present) {
        return MariaDbAccountPlan.of(
                "shop", stored, List.of(present), Mode.TAKE_OVER, Set.of(), Set.of("shop", "my_blog")::contains);
    }

    @Test
    void aPasswordIsSetOnlyWhereTheAccountServesTheClientAlone() {
        List<MariaDbAccount> stored = List.of(account("app@%", "*A", "SELECT ON `shop`.*"));

        assertThat(takeOver(stored, account("app@%", "*B", "USAGE ON *.*", "SELECT ON `my\\_blog`.*"))
                        .altered())
                .isEqualTo(stored);
        for (String other :
                List.of("SELECT ON `bank`.`t`", "SELECT ON `shop%`.*", "RELOAD ON *.*", "PROXY ON ``@`%`")) {
            MariaDbAccountPlan plan = takeOver(stored, account("app@%", "*B", other));
            assertThat(plan.altered()).as(other).isEmpty();
            assertThat(plan.conflicts()).hasSize(1);
        }
    }

    @Test
    void noAccountIsCreatedThatWouldTakeTheLoginsOfAnother() {
        MariaDbAccountPlan plan = takeOver(
                List.of(account("app@localhost", "*A", "SELECT ON `shop`.*")),
                account("app@%", "*B", "SELECT ON `bank`.*"));

        assertThat(plan.created()).isEmpty();
        assertThat(plan.rights()).isEmpty();
    }

    @Test
    void aRoleThatHasOtherRightsHereIsNotGranted() {
        MariaDbAccount app = account("app@%", "*A", "`staff`");
        MariaDbAccountPlan plan = takeOver(
                List.of(app, account("staff@", "", "SELECT ON `shop`.*")),
                account("staff@", "", "ALL PRIVILEGES ON *.*"));

        assertThat(plan.created()).containsExactly(app);
        assertThat(plan.rights().get(app)).isEmpty();
        assertThat(plan.conflicts()).singleElement().asString().contains("`staff`");
    }

    @Test
    void rightsAreLimitedToTheDatabase() {
        MariaDbAccount wide = account(
                "app@%", "*A", "SELECT, FILE ON *.*", "INSERT ON `sh%`.*", "DELETE ON `bank`.*", "DROP ON `bank`.`t`");

        assertThat(wide.rights("shop", _ -> true))
                .containsExactly(new Right.OnDatabase("SELECT"), new Right.OnDatabase("INSERT"));
    }

    @Test
    void aHashIsOnlyInTheLogin() {
        MariaDbAccount app = MariaDbAccount.parse(
                "app",
                "%",
                List.of(
                        "GRANT USAGE ON *.* TO `app`@`%` IDENTIFIED VIA ed25519 USING 'a OR b GRANT OPTION' OR unix_socket",
                        "CREATE USER `app`@`%` IDENTIFIED VIA ed25519 USING 'a OR b GRANT OPTION' OR unix_socket"));

        assertThat(app.grants()).containsExactly("GRANT USAGE ON *.* TO `app`@`%`");
        assertThat(app.plugins()).containsExactly("ed25519", "unix_socket");
    }
}
