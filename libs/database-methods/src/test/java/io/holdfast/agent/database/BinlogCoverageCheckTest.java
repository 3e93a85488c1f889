package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BinlogCoverageCheckTest {
    @ParameterizedTest
    @CsvSource({"'', '', false", "'a,shop', shop, false", "shop2, '', true", "'', 'shop,a', true", "'', workshop, false"
    })
    void filtersAreReadAsTheServerAppliesThem(String doDb, String ignoreDb, boolean filtered) {
        assertThat(BinlogCoverageCheck.isFiltered("shop", doDb, ignoreDb)).isEqualTo(filtered);
    }
}
