package io.holdfast.node.console.setup;

import io.holdfast.node.console.ConsoleRequest;
import java.util.List;

/**
 * The rows of a long list that one page shows.
 *
 * @param offsetParam the query parameter that holds the offset
 */
public record PaginationWindow<T>(List<T> rows, String offsetParam, int offset, int total) {
    private static final int PAGE_SIZE = 50;

    /** Returns the page of rows that the URL selects. */
    public static <T> PaginationWindow<T> of(ConsoleRequest request, String offsetParam, List<T> list) {
        int offset = request.field(offsetParam).matches("\\d{1,9}")
                ? Math.min(Integer.parseInt(request.field(offsetParam)), list.size())
                : 0;
        return new PaginationWindow<>(
                list.stream().skip(offset).limit(PAGE_SIZE).toList(), offsetParam, offset, list.size());
    }

    public int nextOffset() {
        return offset + rows.size();
    }
}
