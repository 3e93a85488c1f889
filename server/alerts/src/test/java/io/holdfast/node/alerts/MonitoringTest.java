package io.holdfast.node.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.holdfast.node.api.NeedSeverity;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of {@code ops/monitoring}. That a running node has the metrics which they name, {@code AlertsIT} sees. */
class MonitoringTest {
    private static final Path FOLDER = Path.of("../../ops/monitoring");

    private static void promtool(String... arguments) throws Exception {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(":")).anyMatch(d -> Files.isExecutable(Path.of(d, "promtool"))),
                "needs promtool, of Debian's package prometheus");
        Process tool = new ProcessBuilder(Stream.concat(Stream.of("promtool"), Stream.of(arguments))
                        .toList())
                .directory(FOLDER.toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(tool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(tool.waitFor()).as(said).isZero();
    }

    private static List<String> found(String file, String pattern) throws IOException {
        return Pattern.compile(pattern)
                .matcher(Files.readString(FOLDER.resolve(file)))
                .results()
                .map(m -> m.group(1))
                .toList();
    }

    @Test
    void eachRuleFiresWhenItShould() throws Exception {
        assertThat(found("rules-test.yml", "alertname=\"(\\w+)")).containsAll(found("rules.yml", "alert: (\\w+)"));
        promtool("check", "config", "--syntax-only", "prometheus.yml");
        promtool("test", "rules", "rules-test.yml");
    }

    @Test
    void eachDashboardQueryIsValid(@TempDir Path temp) throws Exception {
        List<Json> rules = new ArrayList<>();
        for (JsonView panel :
                Json.parse(Files.readString(FOLDER.resolve("dashboard.json"))).list("panels")) {
            panel.list("targets")
                    .forEach(t -> rules.add(
                            Json.strings(Map.of("record", "query" + rules.size(), "expr", t.string("expr")))));
        }
        assertThat(rules).isNotEmpty();
        Path file = Files.writeString(
                temp.resolve("queries.yml"),
                "groups: [{name: all, rules: " + Json.array(rules).print() + "}]");
        promtool("check", "rules", file.toString());
    }

    @Test
    void prometheusAndThePageCallTheSameThingsAWarning() throws IOException {
        Set<String> needs = new TreeSet<>(NeedSeverity.WARNINGS);
        needs.removeAll(Set.of("test", "warned-backup", AlertLine.KIND_SWITCHOVER));
        assertThat(found("rules.yml", "kind[=!]~\"([^\"]+)")).hasSize(2).containsOnly(String.join("|", needs));
        assertThat(found("../../docs/monitoring.md", "\\| warning \\|(.*)").getFirst())
                .contains(needs);
    }
}
