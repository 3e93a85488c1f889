package io.holdfast.node.console.backups;

import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.web.page.PageLinks;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The filters of a list, all kept in its URL. Pure. */
public record ListFilters(String path, Map<String, String> fields) {
    public ListFilters {
        fields = Map.copyOf(fields);
    }

    static ListFilters of(ConsoleRequest request, String path, String... names) {
        return new ListFilters(path, Stream.of(names).collect(Collectors.toMap(name -> name, request::field)));
    }

    /** Returns a filter's value; empty if it is not set. */
    public String text(String name) {
        return fields.getOrDefault(name, "");
    }

    @Nullable
    String textOrNull(String name) {
        return text(name).isBlank() ? null : text(name);
    }

    /** Returns a filter's value, or {@code fallback} if it is not a number from 0 to {@code max}. */
    public long number(String name, long fallback, long max) {
        return text(name).matches("\\d{1,18}") && Long.parseLong(text(name)) <= max
                ? Long.parseLong(text(name))
                : fallback;
    }

    public int offset() {
        return (int) number("skip", 0, 1_000_000);
    }

    /** Returns the URL of the list's first page with one filter changed. */
    public String linkWith(String name, Object value) {
        Map<String, Object> next = new TreeMap<>(fields);
        next.remove("skip");
        next.put(name, value);
        return PageLinks.to(
                path,
                next.entrySet().stream()
                        .flatMap(e -> Stream.of(e.getKey(), e.getValue()))
                        .toArray());
    }
}
