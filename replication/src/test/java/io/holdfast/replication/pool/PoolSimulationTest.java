package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Runs {@link PoolSimulation}. More seeds, or one of them: {@code ops/bench/simulate-pool}. */
@Tag("slow")
class PoolSimulationTest {
    private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.holdfast");

    @BeforeAll
    static void silence() {
        LOG.setLevel(Level.OFF);
    }

    @AfterAll
    static void speak() {
        LOG.setLevel(null);
    }

    /** The trace of the first of these seeds that breaks something. */
    private static Optional<String> broken(PoolMutation mutation, long first, long count) throws Exception {
        Method run = mutation.loader().loadClass(PoolSimulation.class.getName()).getDeclaredMethod("run", long.class);
        run.setAccessible(true);
        for (long seed = first; seed < first + count; seed++) {
            List<?> trace = (List<?>) run.invoke(null, seed);
            if (trace.getLast().toString().startsWith("BROKEN")) {
                System.out.println(mutation + ": " + trace.getLast());
                return Optional.of(
                        String.join("\n", trace.stream().map(Object::toString).toList()));
            }
        }
        System.out.println(mutation + ": " + count + " seeds from " + first + " on break nothing");
        return Optional.empty();
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void noSeedBreaksAnything() throws Exception {
        Optional<String> trace = broken(
                PoolMutation.valueOf(System.getProperty("mutation", "NONE")),
                Long.getLong("first", 1),
                Long.getLong("seeds", 10));
        trace.ifPresent(System.out::println);
        assertThat(trace.map(lines -> lines.lines().toList().getLast())).isEmpty();
    }

    @Test
    @Tag("seldom")
    void aSeedIsPlayedTheSameAgain() throws Exception {
        for (long seed = 1; seed <= 5; seed++) {
            assertThat(PoolSimulation.run(seed)).isEqualTo(PoolSimulation.run(seed));
        }
    }

    @ParameterizedTest
    @Tag("seldom")
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void withoutARuleSomethingBreaks(PoolMutation mutation) throws Exception {
        assertThat(broken(mutation, 1, Long.getLong("seeds", 60))).isPresent();
    }
}
