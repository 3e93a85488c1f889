package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

class ComplaintsTest {
    private final List<String> lines = new ArrayList<>();
    private long now;

    /** A logger that keeps what it is warned of. */
    private Logger logger() {
        return (Logger)
                Proxy.newProxyInstance(
                        Logger.class.getClassLoader(),
                        new Class<?>[] {Logger.class},
                        (proxy, method, arguments) -> {
                            assertThat(method.getName()).isEqualTo("warn");
                            lines.add(arguments[1].toString() + arguments[2]);
                            return null;
                        });
    }

    @Test
    void aFloodIsCountedAndNotWritten() {
        Complaints complaints = new Complaints(logger(), () -> now);
        for (int i = 0; i < 100_000; i++) {
            complaints.tell("refused " + i);
        }
        assertThat(lines).hasSize(20).endsWith("refused 19");
        now += TimeUnit.SECONDS.toNanos(1);
        complaints.tell("refused again");
        assertThat(lines).hasSize(21).last().isEqualTo("refused again (and 99980 more before it)");
        now += TimeUnit.SECONDS.toNanos(5);
        complaints.tell("x".repeat(1_000_000));
        assertThat(lines).last().asString().hasSize(Complaints.MAX_CHARS + 3);
    }
}
