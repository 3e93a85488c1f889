package io.holdfast.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.server.ServedCluster;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Half a minute for all parsers together; what was found before comes first. More: {@code ops/fuzz}. */
@Tag("slow")
class FuzzTest {
    private static final Duration EACH = Duration.ofMillis(600);
    private static final Duration REQUESTS = Duration.ofMillis(300);

    private static final Duration TURN = Duration.ofSeconds(5);

    @TempDir
    Path temp;

    @Test
    void noInputBreaksAParser() throws Exception {
        run(Targets.all(temp), EACH);
    }

    @Test
    void noRequestBreaksAServer() throws Exception {
        try (ServedCluster cluster = new ServedCluster(temp);
                HttpClient operator = RequestTargets.operator(cluster)) {
            run(RequestTargets.all(cluster, operator), REQUESTS);
        }
    }

    private static void run(List<Target> targets, Duration time) throws Exception {
        List<String> found = new ArrayList<>();
        for (Target target : targets) {
            Fuzzer.Run run = Fuzzer.run(target, 1, time);
            assertThat(run.inputs()).as(target.name()).isPositive();
            for (Fuzzer.Finding finding : run.findings()) {
                found.add(finding + "; kept as " + finding.keep());
            }
        }
        assertThat(found).isEmpty();
    }

    /** For {@code ops/fuzz}: in turns of some seconds, each with a seed of its own. */
    @Test
    @EnabledIfSystemProperty(named = "fuzz.minutes", matches = "[0-9]+")
    @Timeout(value = 30, unit = TimeUnit.DAYS)
    void forAsLongAsWanted() throws Exception {
        String wanted = System.getProperty("fuzz.target", "");
        long seed = Long.getLong("fuzz.seed", 1);
        long end = System.nanoTime()
                + Duration.ofMinutes(Long.getLong("fuzz.minutes")).toNanos();
        Set<String> found = new TreeSet<>();
        try (ServedCluster cluster = new ServedCluster(temp.resolve("served"));
                HttpClient operator = RequestTargets.operator(cluster)) {
            List<Target> targets = new ArrayList<>(Targets.all(temp));
            targets.addAll(RequestTargets.all(cluster, operator));
            List<String> names = targets.stream().map(Target::name).toList();
            targets.removeIf(t -> !t.name().startsWith(wanted));
            assertThat(targets)
                    .as("targets that begin with %s, of %s", wanted, names)
                    .isNotEmpty();
            for (; System.nanoTime() < end; seed++) {
                for (Target target : targets) {
                    Fuzzer.Run run = Fuzzer.run(target, seed, TURN);
                    System.out.printf(
                            "%-32s seed %d: %,d inputs, %,d taken, %d findings%n",
                            target.name(),
                            seed,
                            run.inputs(),
                            run.taken(),
                            run.findings().size());
                    for (Fuzzer.Finding finding : run.findings()) {
                        if (found.add(finding.kind())) {
                            System.out.println("  " + finding + "\n  kept as " + finding.keep());
                        }
                    }
                }
            }
        }
        assertThat(found).isEmpty();
    }
}
