package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MariaDbViewRewriterTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "select `DB`.`f`(`DB`.`shop`.`x`) from ((`DB`.`shop` join `DB`.`t`) join `other`.`shop`)",
                "select `shop`.`t` AS `shop`, extract(year from `shop`.`day`) from `shop`",
                "select 'it\\'s `shop`.`t`.`x`' AS `it's ``shop``.``f``(`, `other`.`shop`.`x` from `DB`.`t`"
            })
    void onlyNamesOfTheDatabaseChange(String view) {
        assertThat(MariaDbViewRewriter.renameDatabase(view.replace("DB", "shop"), "shop", "$1", Set.of("shop", "t")))
                .isEqualTo(view.replace("DB", "$1"));
    }
}
