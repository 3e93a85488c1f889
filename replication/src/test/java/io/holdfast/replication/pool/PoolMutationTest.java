package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A mutation finds its two methods by name, so the compiler does not notice if only one is renamed. */
class PoolMutationTest {
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void theMethodAndItsReplacementExist(PoolMutation mutation) throws Exception {
        assertThat(Class.forName(mutation.type).getDeclaredMethods())
                .extracting(Method::getName)
                .containsOnlyOnce(mutation.method);
        assertThat(PoolMutation.class.getDeclaredMethods())
                .extracting(Method::getName)
                .containsOnlyOnce(mutation.method);
    }
}
