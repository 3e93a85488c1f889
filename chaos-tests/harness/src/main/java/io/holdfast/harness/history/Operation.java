package io.holdfast.harness.history;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * An operation that has ended.
 *
 * @param id its number in the history
 * @param client who invoked it: a workload's name, with a number if it has several clients
 * @param node the machine that was asked; empty for none or several
 * @param start microseconds from the start of the run to the invocation
 * @param end microseconds from the start of the run to the completion
 * @param fields those that its {@link OperationType} names, and {@code error} unless it is OK
 */
public record Operation(
        long id,
        String client,
        OperationType type,
        String node,
        long start,
        long end,
        Outcome outcome,
        Map<String, Object> fields) {
    public Operation {
        fields = Map.copyOf(fields);
    }

    public static List<Operation> ofType(List<Operation> history, OperationType type) {
        return history.stream().filter(op -> op.type == type).toList();
    }

    /** The operations of one type that took effect. */
    public static List<Operation> successful(List<Operation> history, OperationType type) {
        return history.stream().filter(op -> op.type == type && op.isOk()).toList();
    }

    public boolean isOk() {
        return outcome == Outcome.OK;
    }

    /** A field as text; empty when it is absent. */
    public String text(String field) {
        return String.valueOf(fields.getOrDefault(field, ""));
    }

    public long number(String field) {
        return ((Number) Objects.requireNonNull(fields.get(field), field)).longValue();
    }

    public boolean flag(String field) {
        return text(field).equals("true");
    }

    /** A list field; empty when it is absent. */
    public List<String> list(String field) {
        return ((List<?>) fields.getOrDefault(field, List.of()))
                .stream().map(String::valueOf).toList();
    }

    /** A map field with its values as text; empty when it is absent. */
    public Map<String, String> map(String field) {
        Map<String, String> texts = new TreeMap<>();
        ((Map<?, ?>) fields.getOrDefault(field, Map.of()))
                .forEach((key, value) -> texts.put(String.valueOf(key), String.valueOf(value)));
        return texts;
    }

    /** Includes the id, so that the operation can be found in the history file. */
    @Override
    public String toString() {
        return "%s #%d (%s%.1f s)".formatted(EnumNames.of(type), id, node.isEmpty() ? "" : node + ", ", start / 1e6);
    }
}
