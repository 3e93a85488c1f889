package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MariaDbGrantsTest {
    private static boolean seesTriggers(String... lines) {
        return new MariaDbGrants(String.join("\n", lines)).hasOnTable("TRIGGER", "my_shop", "t");
    }

    @Test
    void aPrivilegeCountsAtEveryLevel() {
        assertThat(seesTriggers("GRANT ALL PRIVILEGES ON *.* TO `u`@`%` WITH GRANT OPTION"))
                .isTrue();
        assertThat(seesTriggers("GRANT SELECT, TRIGGER ON `my\\_shop`.* TO `u`@`%`"))
                .isTrue();
        assertThat(seesTriggers("GRANT TRIGGER ON `m_\\_%`.* TO PUBLIC")).isTrue();
        assertThat(seesTriggers("GRANT TRIGGER ON `my_shop`.`t` TO 'u'@'%'")).isTrue();
        assertThat(seesTriggers("GRANT TRIGGER ON `my_shop`.`other` TO `u`@`%`"))
                .isFalse();
        assertThat(seesTriggers("GRANT TRIGGER ON `my.shop`.* TO `u`@`%`")).isFalse();
    }

    @Test
    void aRoleAddsToAGrantAndAPatternDoesNot() {
        String own = "GRANT SELECT ON `my_shop`.* TO `u`@`%`";
        assertThat(seesTriggers(own, "GRANT TRIGGER ON `my%`.* TO `role`")).isTrue();
        assertThat(seesTriggers(own, "GRANT TRIGGER ON `my%`.* TO `u`@`%`")).isFalse();
    }

    @Test
    void aPartialRevokeTakesAGlobalPrivilegeAway() {
        assertThat(seesTriggers("GRANT TRIGGER ON *.* TO `u`@`%`", "REVOKE TRIGGER ON `my_shop`.* FROM `u`@`%`"))
                .isFalse();
    }
}
