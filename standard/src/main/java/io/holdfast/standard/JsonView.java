package io.holdfast.standard;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * A JSON value and the path that led to it, so that an error says where it is. Every accessor throws
 * {@link FormatException} whose text is the path when the value is missing or of another kind.
 *
 * @param value the value
 * @param path {@code sites.local[0].host}; empty at the root
 */
public record JsonView(Json value, String path) {
    private static final String ERROR_SUBJECT = "JSON value";

    /** Returns a required field of this object. */
    public JsonView get(String key) {
        return optional(key).orElseThrow(() -> formatError(childPath(key), "a value here; it is missing"));
    }

    /** Returns a field of this object; empty if it is missing or {@code null}. */
    public Optional<JsonView> optional(String key) {
        Json field = fields().get(key);
        return field == null || field == Json.Null.NULL
                ? Optional.empty()
                : Optional.of(new JsonView(field, childPath(key)));
    }

    /** Whether this object has a non-null field with this key. */
    public boolean has(String key) {
        return optional(key).isPresent();
    }

    /** The fields of an object by key, in order. */
    public Map<String, JsonView> entries() {
        Map<String, JsonView> out = new TreeMap<>();
        fields().forEach((key, field) -> out.put(key, new JsonView(field, childPath(key))));
        return out;
    }

    /** The items of an array. */
    public List<JsonView> list() {
        if (!(value instanceof Json.Arr(List<Json> items))) {
            throw formatError(path, "an array, not " + describeType());
        }
        List<JsonView> out = new ArrayList<>(items.size());
        for (int i = 0; i < items.size(); i++) {
            out.add(new JsonView(items.get(i), path + "[" + i + "]"));
        }
        return out;
    }

    public String string() {
        if (value instanceof Json.Str(String text)) {
            return text;
        }
        throw formatError(path, "a string, not " + describeType());
    }

    public BigDecimal number() {
        if (value instanceof Json.Num(BigDecimal number)) {
            return number;
        }
        throw formatError(path, "a number, not " + describeType());
    }

    public long longValue() {
        try {
            return number().longValueExact();
        } catch (ArithmeticException e) {
            throw formatError(path, "a whole number of 64 bits");
        }
    }

    public int intValue() {
        try {
            return number().intValueExact();
        } catch (ArithmeticException e) {
            throw formatError(path, "a whole number of 32 bits");
        }
    }

    public boolean bool() {
        if (value instanceof Json.Bool bool) {
            return bool == Json.Bool.TRUE;
        }
        throw formatError(path, "true or false, not " + describeType());
    }

    public UUID uuid() {
        String text = string();
        try {
            UUID uuid = UUID.fromString(text);
            if (uuid.toString().equalsIgnoreCase(text)) {
                return uuid;
            }
        } catch (IllegalArgumentException e) {
            // Reported below, with the key path.
        }
        throw formatError(path, "a UUID, not '" + text + "'");
    }

    /** The object's fields, all of them strings, by key. */
    public Map<String, String> strings() {
        Map<String, String> out = new TreeMap<>();
        entries().forEach((key, view) -> out.put(key, view.string()));
        return out;
    }

    public String string(String key) {
        return get(key).string();
    }

    public long longValue(String key) {
        return get(key).longValue();
    }

    public int intValue(String key) {
        return get(key).intValue();
    }

    public boolean bool(String key) {
        return get(key).bool();
    }

    public UUID uuid(String key) {
        return get(key).uuid();
    }

    public List<JsonView> list(String key) {
        return get(key).list();
    }

    /** Refuses an object that has other keys than these. */
    public void requireOnly(Collection<String> keys) {
        Set<String> other = new TreeSet<>(fields().keySet());
        other.removeAll(keys);
        if (!other.isEmpty()) {
            throw formatError(path, "no unknown key; found " + other);
        }
    }

    /** Returns an exception that reports this value's path and what was expected there. */
    public FormatException refuse(String expected) {
        return formatError(path, expected);
    }

    private Map<String, Json> fields() {
        if (value instanceof Json.Obj obj) {
            return obj.fields();
        }
        throw formatError(path, "an object, not " + describeType());
    }

    private String childPath(String key) {
        return path.isEmpty() ? key : path + "." + key;
    }

    private static FormatException formatError(String path, String expected) {
        return new FormatException(ERROR_SUBJECT, path.isEmpty() ? "(root)" : path, expected);
    }

    private String describeType() {
        return switch (value) {
            case Json.Null n -> "null";
            case Json.Bool b -> "a truth value";
            case Json.Str s -> "a string";
            case Json.Num n -> "a number";
            case Json.Arr a -> "an array";
            case Json.Obj o -> "an object";
        };
    }
}
