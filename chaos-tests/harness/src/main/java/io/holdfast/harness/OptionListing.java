package io.holdfast.harness;

import io.holdfast.harness.bug.PlantedBug;
import io.holdfast.harness.cluster.Layout;
import io.holdfast.harness.fault.Fault;
import io.holdfast.harness.history.EnumNames;
import io.holdfast.harness.workload.Workload;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/** What {@code ops/chaos --list} prints: the values of each option, with their descriptions. */
final class OptionListing {
    private OptionListing() {}

    static Map<String, Map<String, String>> json() {
        Map<String, Map<String, String>> options = new LinkedHashMap<>();
        Map<String, String> workloads = describe(Workload.values(), Workload::description);
        workloads.put("lifecycle", "operations and disasters, judged by a model; runs alone, and has its own --help");
        options.put("workload", workloads);
        options.put(
                "fault",
                describe(
                        Fault.values(),
                        fault -> fault.description() + " (targets: " + String.join(", ", fault.targets()) + ")"));
        options.put("layout", describe(Layout.values(), Layout::description));
        options.put("suite", describe(Suite.values(), Suite::description));
        options.put("plant", describe(PlantedBug.values(), PlantedBug::description));
        return options;
    }

    static String text() {
        StringBuilder text = new StringBuilder();
        json().forEach((option, values) -> {
            int width = values.keySet().stream().mapToInt(String::length).max().orElse(0);
            text.append(text.isEmpty() ? "--" : "\n--").append(option).append('\n');
            values.forEach((name, description) -> text.append("  ")
                    .append(name)
                    .append(" ".repeat(width + 2 - name.length()))
                    .append(description)
                    .append('\n'));
        });
        return text.toString();
    }

    private static <E extends Enum<E>> Map<String, String> describe(E[] values, Function<E, String> description) {
        Map<String, String> byName = new LinkedHashMap<>();
        for (E value : values) {
            byName.put(EnumNames.of(value), description.apply(value));
        }
        return byName;
    }
}
