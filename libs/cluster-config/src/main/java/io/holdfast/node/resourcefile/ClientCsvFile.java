package io.holdfast.node.resourcefile;

import io.holdfast.common.config.ConfigException;
import io.holdfast.node.resourcefile.CsvRowParser.Row;
import io.holdfast.standard.Letters;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A table of clients as CSV. Its header names the columns: {@code name}, and any option of {@code client add}.
 * Several values in one cell have {@code ;} or a line break between them. Pure.
 */
public final class ClientCsvFile {
    /** Each separator and line break makes a string, and these must fit into the command's heap. */
    private static final int MAX_CELLS = 1_000_000;

    private static final String NAME_COLUMN = "name";
    private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');
    private static final Pattern CLIENT_NAME_PATTERN = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
    private static final Pattern NON_ALPHANUMERIC = Pattern.compile("[^\\p{L}\\p{N}]");
    private static final int MAX_PROBLEMS = 100;

    private ClientCsvFile() {}

    /**
     * Parses the clients, omitting empty cells.
     *
     * @param file its name, for messages
     * @param warnings notified of each line and column that is ignored
     * @throws ConfigException with the lines that are wrong
     */
    public static List<ResourceYamlFile.Entry> parse(String file, String text, Consumer<String> warnings)
            throws ConfigException {
        if (text.lines().count()
                        + text.chars()
                                .filter(c -> SEPARATORS.contains((char) c))
                                .count()
                > MAX_CELLS) {
            throw new ConfigException(file + " has more than " + MAX_CELLS + " cells; split it");
        }
        List<Row> rows = readRows(file, text.lines().toList(), warnings);
        if (rows.size() - 1 > ResourceYamlFile.MAX_ENTRIES) {
            throw new ConfigException(file + " has more than " + ResourceYamlFile.MAX_ENTRIES + " clients; split it");
        }
        Row header = rows.getFirst();
        Map<String, Integer> columns = columnIndexes(file, header, warnings);
        List<ResourceYamlFile.Entry> entries = new ArrayList<>();
        List<ConfigException.Problem> problems = new ArrayList<>();
        Map<String, Integer> lines = new HashMap<>();
        int width = header.cells().size();
        int needed = 1 + Collections.max(columns.values());
        int nameAt = Objects.requireNonNull(columns.get(NAME_COLUMN));
        for (Row row : rows) {
            List<String> cells = row.cells();
            boolean comment = cells.getFirst().startsWith("#") && (nameAt == 0 || cells.size() == 1);
            if (comment || cells.equals(header.cells())) {
                continue;
            }
            String error = "";
            if (cells.size() < needed || !cells.stream().skip(width).allMatch(String::isEmpty)) {
                error = "expected " + width + " cells, found " + cells.size();
            } else {
                String name = cells.get(nameAt);
                Integer before = lines.putIfAbsent(name, row.line());
                entries.add(new ResourceYamlFile.Entry(
                        EditableResourceType.CLIENT, name, rowValues(columns, cells), "", row.line()));
                if (!CLIENT_NAME_PATTERN.matcher(name).matches()) {
                    error = "expected a name of letters, digits, '.', '_' and '-', at most 63";
                } else if (before != null) {
                    error = "client " + name + " is already in line " + before;
                }
            }
            if (!error.isEmpty() && problems.size() < MAX_PROBLEMS) {
                problems.add(new ConfigException.Problem(row.line(), error));
            }
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(file, problems);
        }
        if (entries.isEmpty()) {
            throw new ConfigException(file, header.line(), "expected a line for each client below the columns");
        }
        return entries;
    }

    /** The rows from the header on. The header is the first line with a cell "name", and it shows the separator. */
    private static List<Row> readRows(String file, List<String> lines, Consumer<String> warnings)
            throws ConfigException {
        List<String> ignored = new ArrayList<>();
        for (int i = 0; i < lines.size() && ignored.size() < MAX_PROBLEMS; i++) {
            String line = lines.get(i);
            for (char separator : SEPARATORS) {
                if (isHeader(line, separator)) {
                    ignored.forEach(warnings);
                    return CsvRowParser.read(file, String.join("\n", lines.subList(i, lines.size())), i + 1, separator);
                }
            }
            if (!columnKey(line).matches("(sep)?") && !line.startsWith("#")) {
                ignored.add(file + ":" + (i + 1) + ": this line is above the header and is ignored.");
            }
        }
        throw missingHeaderError(file, 1);
    }

    private static boolean isHeader(String line, char separator) {
        return !line.startsWith("# ")
                && Stream.of(line.split(Pattern.quote(String.valueOf(separator)), -1))
                        .anyMatch(cell -> columnKey(cell).equals(NAME_COLUMN));
    }

    /** The position of each known column, by the key of its field. */
    private static Map<String, Integer> columnIndexes(String file, Row header, Consumer<String> warnings)
            throws ConfigException {
        Map<String, String> known = new HashMap<>(Map.of(NAME_COLUMN, NAME_COLUMN));
        EditableResourceType.CLIENT.fields().forEach(field -> known.put(columnKey(field.key()), field.key()));
        Map<String, Integer> columns = new HashMap<>();
        for (int i = 0; i < header.cells().size(); i++) {
            String title = header.cells().get(i);
            String key = known.getOrDefault(
                    columnKey(title), known.get(columnKey(title).replaceFirst("s$", "")));
            if (key == null) {
                requireNotMisspelt(file, header.line(), title, known.keySet());
                String column = title.isEmpty() ? (i + 1) + " has no title" : "'" + title + "' is unknown";
                warnings.accept("%s:%s: column %s and is ignored. For the known ones, see: holdfast client add --help"
                        .formatted(file, header.line(), column));
            } else if (columns.put(key, i) != null) {
                throw new ConfigException(file, header.line(), "column '" + title + "' appears twice");
            }
        }
        if (!columns.containsKey(NAME_COLUMN)) {
            throw missingHeaderError(file, header.line());
        }
        return columns;
    }

    /** A column of remarks may be ignored, but a title that is one slip from a known one would lose its setting. */
    private static void requireNotMisspelt(String file, int line, String title, Set<String> knownKeys)
            throws ConfigException {
        String key = columnKey(title);
        for (String known : knownKeys) {
            if (Math.abs(known.length() - key.length()) <= 1
                    && !Collections.disjoint(lessOneLetter(key), lessOneLetter(known))) {
                throw new ConfigException(
                        file,
                        line,
                        "column '%s' is unknown. If it means '%s', correct it; else rename it".formatted(title, known));
            }
        }
    }

    /** The word, and each word that lacks one of its letters. */
    private static List<String> lessOneLetter(String word) {
        return IntStream.rangeClosed(0, word.length())
                .mapToObj(i -> word.substring(0, i) + word.substring(Math.min(i + 1, word.length())))
                .toList();
    }

    /** Normalizes a column title, so that {@code Run Limit}, {@code run_limit} and {@code --run-limit} are equal. */
    private static String columnKey(String title) {
        return Letters.lower(NON_ALPHANUMERIC.matcher(title).replaceAll(""));
    }

    private static Map<String, String> rowValues(Map<String, Integer> columns, List<String> cells) {
        Map<String, String> values = new LinkedHashMap<>();
        for (ResourceField field : EditableResourceType.CLIENT.fields()) {
            Integer at = columns.get(field.key());
            if (at != null && !cells.get(at).isEmpty()) {
                values.put(field.key(), cellValue(field, cells.get(at)));
            }
        }
        return values;
    }

    private static String cellValue(ResourceField field, String cell) {
        if (field.isList()) {
            return Stream.of(cell.split("[;\n]", -1))
                    .map(String::strip)
                    .filter(one -> !one.isEmpty())
                    .collect(Collectors.joining("\n"));
        }
        return field.isBoolean() ? Letters.lower(cell) : cell;
    }

    private static ConfigException missingHeaderError(String file, int line) {
        return new ConfigException(file, line, "expected a header with a column 'name', as in name,address,source");
    }
}
