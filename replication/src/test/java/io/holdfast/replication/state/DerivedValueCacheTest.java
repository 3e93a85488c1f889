package io.holdfast.replication.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DerivedValueCacheTest {
    private static final DerivedValueCache.Key<String> KEY = new DerivedValueCache.Key<>();

    @Test
    void aValueIsKeptUntilItsSourceChangesOrItIsInvalid() {
        var map = PersistentMap.<Integer, String>empty().with(1, "a");
        assertThat(map.valueList().derived().get(KEY, () -> "first")).isEqualTo("first");
        assertThat(map.without(2).valueList().derived().get(KEY, () -> "next")).isEqualTo("first");
        assertThat(map.with(2, "b").valueList().derived().get(KEY, () -> "next"))
                .isEqualTo("next");
        assertThat(map.valueList().derived().get(KEY, _ -> false, () -> "next")).isEqualTo("next");
    }
}
