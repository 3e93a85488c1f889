package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

class RefusalLoggerTest {
    private final List<String> lines = new ArrayList<>();
    private long now;

    /** A logger that keeps what it is warned of. */
    private Logger logger() {
        return (Logger) Proxy.newProxyInstance(
                Logger.class.getClassLoader(), new Class<?>[] {Logger.class}, (proxy, method, arguments) -> {
                    assertThat(method.getName()).isEqualTo("warn");
                    lines.add(arguments[1].toString() + arguments[2]);
                    return null;
                });
    }

    @Test
    void aFloodIsCountedAndNotWritten() {
        RefusalLogger refusals = new RefusalLogger(logger(), () -> now);
        for (int i = 0; i < 100_000; i++) {
            refusals.warn("refused " + i);
        }
        assertThat(lines).hasSize(20).endsWith("refused 19");
        now += TimeUnit.SECONDS.toNanos(1);
        refusals.warn("refused again");
        assertThat(lines).hasSize(21).last().isEqualTo("refused again (and 99980 more before it)");
        now += TimeUnit.SECONDS.toNanos(5);
        refusals.warn("x".repeat(1_000_000));
        assertThat(lines).last().asString().hasSize(RefusalLogger.MAX_CHARS + 3);
    }
}
