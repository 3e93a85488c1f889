package io.holdfast.node.resourcefile;

import io.holdfast.common.config.YamlSection;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Json;
import io.holdfast.standard.JsonView;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/** Converts a plan's steps between a YAML list and their stored form. */
final class PlanStepsYaml {
    private PlanStepsYaml() {}

    /** Reports problems to the section. */
    static String parse(YamlSection plan) {
        List<String> lines = new ArrayList<>();
        for (YamlSection step : plan.sections(PlanResource.STEPS_KEY)) {
            SortedMap<String, Json> fields = new TreeMap<>();
            for (String key : PlanStep.KEYS) {
                boolean isMembers = key.equals(PlanStep.MEMBERS_KEY);
                if (!PlanStep.LIST_KEYS.contains(key)) {
                    step.text(key, key.equals("name"), "a text").ifPresent(text -> fields.put(key, Json.of(text)));
                } else if (step.isList(key)) {
                    fields.put(
                            key,
                            Json.strings(step.list(
                                    key,
                                    isMembers,
                                    isMembers ? "clients or sources" : "sources with options",
                                    text -> !text.isBlank())));
                } else {
                    step.text(
                                    key,
                                    isMembers,
                                    (isMembers ? "a client, a source" : "SOURCE?OPTION") + ", or a list of them")
                            .ifPresent(text -> fields.put(key, Json.strings(List.of(text))));
                }
            }
            step.reportUnknownKeys();
            try {
                if (fields.containsKey("name") && fields.containsKey(PlanStep.MEMBERS_KEY)) {
                    lines.add(PlanStep.parse(new Json.Obj(fields).print()).toJson());
                }
            } catch (FormatException e) {
                // Only a timeout is reported in another form than it was written.
                String value = Json.of(e.text()).print().strip();
                String key = fields.entrySet().stream()
                        .filter(field -> field.getValue().print().contains(value))
                        .map(Map.Entry::getKey)
                        .reduce((one, other) -> one.equals("name") ? other : one)
                        .orElse("timeout");
                step.addProblem(key, "'%s' is not valid; expected %s".formatted(e.text(), e.expected()));
            }
        }
        return String.join("\n", lines);
    }

    static Node print(String stored) {
        return new SequenceNode(
                Tag.SEQ, stored.lines().map(PlanStepsYaml::stepNode).toList(), FlowStyle.BLOCK);
    }

    private static Node stepNode(String line) {
        JsonView step = Json.parse(line).view();
        return new MappingNode(
                Tag.MAP,
                PlanStep.KEYS.stream()
                        .filter(step::has)
                        .map(key -> new NodeTuple(
                                scalar(key),
                                PlanStep.LIST_KEYS.contains(key)
                                        ? new SequenceNode(
                                                Tag.SEQ,
                                                step.list(key).stream()
                                                        .map(item -> scalar(item.string()))
                                                        .toList(),
                                                FlowStyle.BLOCK)
                                        : scalar(step.string(key))))
                        .toList(),
                FlowStyle.BLOCK);
    }

    private static Node scalar(String text) {
        return new ScalarNode(Tag.STR, text, null, null, ScalarStyle.PLAIN);
    }
}
