package io.holdfast.node.recordfile;

import io.holdfast.node.config.ConfigException;
import io.holdfast.standard.Letters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A table of clients as CSV (RFC 4180). Its first line names the columns: {@code name}, and any option of {@code client add}
 * without its dashes. Several values in one cell have {@code ;} between them. Cells may also be parted by {@code ;}
 * or by tabs, as spreadsheets write them. Pure.
 */
public final class HostsFile {
    /** Some 100,000 clients. */
    public static final int MOST_CHARS = 16 << 20;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
    private static final int MOST_PROBLEMS = 100;

    private record Row(int line, List<String> cells) {}

    private HostsFile() {}

    /**
     * Its clients, with the words of the cells that are not empty.
     *
     * @param name of the file, for errors
     * @throws ConfigException with the lines that are wrong
     */
    public static List<RecordFile.Entry> parse(String name, String text) throws ConfigException {
        if (text.length() > MOST_CHARS) {
            throw new ConfigException(
                    name + " has more than " + (MOST_CHARS >> 20) + " MiB; split it");
        }
        List<Row> rows = rows(name, text.startsWith("\uFEFF") ? text.substring(1) : text);
        if (rows.size() < 2) {
            throw refused(
                    name,
                    1,
                    "expected a line with the columns, as in name,address,source, and a line for each client");
        }
        List<Optional<Field>> columns = columns(name, rows.getFirst());
        List<RecordFile.Entry> entries = new ArrayList<>();
        List<ConfigException.Problem> problems = new ArrayList<>();
        Map<String, Integer> lines = new HashMap<>();
        for (Row row : rows.subList(1, rows.size())) {
            String wrong =
                    row.cells().size() == columns.size()
                            ? ""
                            : "expected " + columns.size() + " cells, found " + row.cells().size();
            if (wrong.isEmpty()) {
                RecordFile.Entry entry = entry(columns, row);
                Integer before = lines.putIfAbsent(entry.name(), row.line());
                entries.add(entry);
                if (!NAME.matcher(entry.name()).matches()) {
                    wrong = "expected a name of letters, digits, '.', '_' and '-', at most 63";
                } else if (before != null) {
                    wrong = "client " + entry.name() + " stands in line " + before + " already";
                }
            }
            if (!wrong.isEmpty() && problems.size() < MOST_PROBLEMS) {
                problems.add(new ConfigException.Problem(row.line(), wrong));
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(name, problems);
        }
        return entries;
    }

    /** The field of each column; none for the name. */
    private static List<Optional<Field>> columns(String name, Row head) throws ConfigException {
        Map<String, Optional<Field>> left = new LinkedHashMap<>(Map.of("name", Optional.empty()));
        Kind.CLIENT
                .fields()
                .forEach(field -> left.put(field.option().substring(2), Optional.of(field)));
        String all = String.join(", ", left.keySet());
        List<Optional<Field>> columns = new ArrayList<>();
        for (String cell : head.cells()) {
            String word = Letters.lower(cell);
            if (!left.containsKey(word)) {
                throw refused(
                        name,
                        head.line(),
                        "column '"
                                + cell
                                + "' is unknown, or stands twice; expected, with commas between: "
                                + all);
            }
            columns.add(left.remove(word));
        }
        if (left.containsKey("name")) {
            throw refused(name, head.line(), "expected a column 'name'");
        }
        return columns;
    }

    private static RecordFile.Entry entry(List<Optional<Field>> columns, Row row) {
        Map<String, String> words = new LinkedHashMap<>();
        for (int i = 0; i < columns.size(); i++) {
            String cell = row.cells().get(i);
            columns.get(i)
                    .filter(_ -> !cell.isEmpty())
                    .ifPresent(field -> words.put(field.key(), value(field, cell)));
        }
        return new RecordFile.Entry(
                Kind.CLIENT,
                row.cells().get(columns.indexOf(Optional.empty())),
                words,
                "",
                row.line());
    }

    private static String value(Field field, String cell) {
        if (field.isList()) {
            return Stream.of(cell.split(";", -1))
                    .map(String::strip)
                    .filter(one -> !one.isEmpty())
                    .collect(Collectors.joining("\n"));
        }
        return field.isTruth() ? Letters.lower(cell) : cell;
    }

    /** What stands between the names of the columns. */
    private static char separator(String text) {
        String head = text.lines().filter(line -> !line.isBlank()).findFirst().orElse("");
        return Stream.of(',', ';', '\t').filter(c -> head.indexOf(c) >= 0).findFirst().orElse(',');
    }

    /** Without the lines that are empty. */
    private static List<Row> rows(String name, String text) throws ConfigException {
        List<Row> rows = new ArrayList<>();
        List<String> cells = new ArrayList<>();
        StringBuilder cell = new StringBuilder();
        char separator = separator(text);
        boolean quoted = false;
        int line = 1;
        int began = 1;
        for (int i = 0; i <= text.length(); i++) {
            char c = i < text.length() ? text.charAt(i) : '\n';
            if (c == '"' && quoted && text.startsWith("\"", i + 1)) {
                cell.append(text.charAt(++i));
            } else if (c == '"' && (quoted || cell.isEmpty())) {
                quoted = !quoted;
            } else if (quoted || (c != separator && c != '\n')) {
                cell.append(c);
            } else {
                cells.add(cell.toString().strip());
                cell.setLength(0);
            }
            if (c == '\n') {
                line++;
            }
            if (c == '\n' && !quoted) {
                if (!cells.stream().allMatch(String::isEmpty)) {
                    rows.add(new Row(began, List.copyOf(cells)));
                }
                cells.clear();
                began = line;
            }
        }
        if (quoted) {
            throw refused(name, began, "a quote is opened and never closed");
        }
        return rows;
    }

    private static ConfigException refused(String name, int line, String why) {
        return new ConfigException(name, List.of(new ConfigException.Problem(line, why)));
    }
}
