package io.holdfast.standard;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A JSON value (RFC 8259): small, bounded and exact. Numbers are decimals, so a {@code long} comes
 * back as it went; keys are sorted and unique; one value has one canonical text. Accessors throw
 * {@link FormatException} naming the path of the key, for example {@code sites.local[0].host}; they
 * go through {@link JsonView}, which keeps the path while one walks down.
 */
public sealed interface Json {
    /** Deepest nesting that is read. */
    int MAX_DEPTH = 64;

    /** Longest text that {@link #parse(String)} reads, in characters. */
    int MAX_CHARS = 16 << 20;

    /** {@code null}. */
    enum Null implements Json {
        NULL
    }

    /** {@code true} or {@code false}. */
    enum Bool implements Json {
        FALSE,
        TRUE
    }

    /** A string; may hold any UTF-16 code units. */
    record Str(String value) implements Json {}

    /**
     * A number, exact. The scale is reduced, so equal numbers are equal.
     *
     * @param value at most 400 digits before and after the point
     */
    record Num(BigDecimal value) implements Json {
        /** Digits allowed on each side of the point. */
        public static final int MAX_DIGITS = 400;

        public Num {
            value = value.signum() == 0 ? BigDecimal.ZERO : value.stripTrailingZeros();
            if (value.scale() > MAX_DIGITS || (long) value.precision() - value.scale() > MAX_DIGITS) {
                throw new FormatException(
                        "JSON number", value.toString(), "at most " + MAX_DIGITS + " digits on each side of the point");
            }
            if (value.scale() < 0) {
                value = value.setScale(0);
            }
        }
    }

    /** An array. */
    record Arr(List<Json> items) implements Json {
        public Arr {
            items = List.copyOf(items);
        }
    }

    /** An object; the keys are sorted by UTF-16 code unit. */
    record Obj(SortedMap<String, Json> fields) implements Json {
        public Obj {
            fields = Collections.unmodifiableSortedMap(new TreeMap<>(fields));
        }
    }

    /** Reads one value of at most {@link #MAX_CHARS} characters. @throws FormatException otherwise */
    static Json parse(String text) {
        return parse(text, MAX_CHARS);
    }

    /**
     * Reads one value, with nothing but white space around it.
     *
     * @param maxChars longest text to accept
     * @throws FormatException with the position in characters: not JSON, too long, nested deeper
     *     than {@link #MAX_DEPTH}, a key twice in one object, half a surrogate pair in a key, or a number of more than 400 digits
     */
    static Json parse(String text, int maxChars) {
        return JsonReader.read(text, maxChars, new HashMap<>());
    }

    /**
     * Like {@link #parse(String)}, but records key positions for error messages about hand-written files.
     *
     * @param keyOffsets receives the character offset of each top-level key
     */
    static Json parse(String text, Map<String, Integer> keyOffsets) {
        return JsonReader.read(text, MAX_CHARS, keyOffsets);
    }

    /** The canonical text: sorted keys, no white space, numbers without exponent. */
    default String print() {
        return JsonPrinter.print(this, false);
    }

    /** Returns human-readable JSON: indented by two spaces, with sorted keys and no trailing newline. */
    default String pretty() {
        return JsonPrinter.print(this, true);
    }

    /** Returns a view of this value whose errors report the key path. */
    default JsonView view() {
        return new JsonView(this, "");
    }

    default JsonView get(String key) {
        return view().get(key);
    }

    default Optional<JsonView> optional(String key) {
        return view().optional(key);
    }

    default String string(String key) {
        return view().string(key);
    }

    default long longValue(String key) {
        return view().longValue(key);
    }

    default List<JsonView> list(String key) {
        return view().list(key);
    }

    static Json of(String value) {
        return new Str(value);
    }

    static Json of(long value) {
        return new Num(BigDecimal.valueOf(value));
    }

    static Json of(boolean value) {
        return value ? Bool.TRUE : Bool.FALSE;
    }

    static Json array(Collection<? extends Json> items) {
        return new Arr(new ArrayList<>(items));
    }

    /** An array of strings, in the order of the collection. */
    static Json strings(Collection<String> items) {
        return new Arr(items.stream().map(Json::of).toList());
    }

    /** An object whose values are strings. */
    static Json strings(Map<String, String> fields) {
        Builder out = object();
        fields.forEach(out::put);
        return out.build();
    }

    static Builder object() {
        return new Builder();
    }

    /** Builds a JSON object. Each key may be put only once. Not thread-safe. */
    final class Builder {
        private final TreeMap<String, Json> fields = new TreeMap<>();

        private Builder() {}

        /** Adds a field. @throws IllegalArgumentException when the key is there already */
        public Builder put(String key, Json value) {
            if (fields.putIfAbsent(key, value) != null) {
                throw new IllegalArgumentException("key '" + key + "' put twice");
            }
            return this;
        }

        public Builder put(String key, String value) {
            return put(key, of(value));
        }

        public Builder put(String key, long value) {
            return put(key, of(value));
        }

        public Builder put(String key, boolean value) {
            return put(key, of(value));
        }

        public Builder put(String key, UUID value) {
            return put(key, of(value.toString()));
        }

        /** Adds the field only if the value is present. */
        public Builder put(String key, Optional<String> value) {
            value.ifPresent(v -> put(key, v));
            return this;
        }

        public Obj build() {
            return new Obj(fields);
        }
    }
}
