package io.holdfast.node.console.setup;

import io.holdfast.node.console.ConsoleRequest;
import java.util.List;

/**
 * The rows of a long list that one page shows.
 *
 * @param offsetParam the query parameter that holds the offset
 */
public record PaginationWindow<T>(List<T> rows, String field, int from, int all) {
    private static final int ROWS = 50;

    /** Returns the page of rows that the URL selects. */
    public static <T> PaginationWindow<T> of(ConsoleRequest visit, String field, List<T> list) {
        int from =
                visit.field(field).matches("\\d{1,9}")
                        ? Math.min(Integer.parseInt(visit.field(field)), list.size())
                        : 0;
        return new PaginationWindow<>(
                list.stream().skip(from).limit(ROWS).toList(), field, from, list.size());
    }

    public int end() {
        return from + rows.size();
    }
}
