package io.holdfast.chaos.bench;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A row of the result table: a measured value and its limit.
 *
 * @param name what
 * @param value measured
 * @param limit the most
 * @param unit of both
 * @param flaw why the value says nothing, whatever it is; empty for none
 * @param notes how it was measured, and where the time went
 */
record BenchResultRow(String name, double value, double limit, String unit, String flaw, List<String> notes) {
    BenchResultRow {
        notes = List.copyOf(notes);
    }

    static String heading() {
        return String.format(Locale.ROOT, "%-54s %16s %20s %6s", "", "measured", "limit", "ratio");
    }

    /**
     * Prints the table; as JSON, with the table on standard error.
     *
     * @param setting what was measured, in words
     * @param about the same as members of the JSON object
     */
    static void print(List<BenchResultRow> rows, boolean ok, boolean json, String setting, Map<String, ?> about)
            throws JsonProcessingException {
        int processors = Runtime.getRuntime().availableProcessors();
        List<String> lines = new ArrayList<>(List.of("", heading()));
        rows.forEach(row -> lines.add(row.line()));
        lines.add(setting + "; " + processors + " processors");
        rows.forEach(row -> row.notes().forEach(note -> lines.add("  " + row.name() + ": " + note)));
        lines.forEach(json ? System.err::println : System.out::println);
        if (json) {
            Map<String, Object> all = new LinkedHashMap<>();
            all.put("ok", ok);
            all.putAll(about);
            all.put("processors", processors);
            all.put("rows", rows.stream().map(BenchResultRow::json).toList());
            System.out.println(JsonMapper.builder()
                    .enable(SerializationFeature.INDENT_OUTPUT)
                    .build()
                    .writeValueAsString(all));
        }
    }

    /** Above 1 when the limit is not kept. */
    double ratio() {
        return value == 0 ? 0 : value / limit;
    }

    boolean ok() {
        return flaw.isEmpty() && value <= limit;
    }

    String line() {
        return String.format(
                Locale.ROOT,
                "%-54s %10.2f %-5s %8s %-8s %6.2f  %s",
                name,
                value,
                unit,
                "at most",
                String.format(Locale.ROOT, "%.0f %s", limit, unit),
                ratio(),
                ok() ? "ok" : flaw.isEmpty() ? "TOO SLOW" : flaw);
    }

    Map<String, Object> json() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("name", name);
        json.put("value", value);
        json.put("limit", limit);
        json.put("unit", unit);
        json.put("ratio", ratio());
        json.put("ok", ok());
        json.put("flaw", flaw);
        json.put("notes", notes);
        return json;
    }
}
