package io.holdfast.node.resourcefile;

import com.google.common.base.CharMatcher;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import io.holdfast.common.config.ConfigException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Splits CSV into rows, as spreadsheets and people write it. */
final class CsvRowParser {
    /** Appended as a last row: FastCSV accepts an unclosed quote, which then swallows this row. */
    private static final String SENTINEL_ROW = "end";

    /** The trimmed cells of a row, and the line in which it starts. */
    record Row(int line, List<String> cells) {}

    private CsvRowParser() {}

    /**
     * The rows that are not empty.
     *
     * @param firstLine the line of the file in which {@code text} starts
     */
    static List<Row> read(String file, String text, int firstLine, char separator) throws ConfigException {
        List<Row> rows = new ArrayList<>();
        int nextLine = firstLine;
        try (CsvReader<CsvRecord> reader = CsvReader.builder()
                .fieldSeparator(separator)
                .trimWhitespacesAroundQuotes(true)
                .skipEmptyLines(false)
                .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
                .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
                .ofCsvRecord(text + "\n" + SENTINEL_ROW)) {
            List<String> fields = List.of();
            for (CsvRecord record : reader) {
                fields = record.getFields();
                rows.add(new Row(
                        nextLine,
                        fields.stream().map(CharMatcher.whitespace()::trimFrom).toList()));
                nextLine += 1 + CharMatcher.is('\n').countIn(String.join("", fields));
            }
            Row last = rows.removeLast();
            if (!fields.equals(List.of(SENTINEL_ROW))) {
                throw new ConfigException(file, last.line(), "a quote is opened and never closed");
            }
        } catch (CsvParseException | IOException _) {
            throw new ConfigException(
                    file,
                    nextLine,
                    "text follows a closing quote. Put the whole cell in quotes, and double each quote inside it");
        }
        rows.removeIf(row -> row.cells().stream().allMatch(String::isEmpty));
        return rows;
    }
}
