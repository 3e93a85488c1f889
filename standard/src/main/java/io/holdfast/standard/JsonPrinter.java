package io.holdfast.standard;

import java.util.Iterator;
import java.util.Map;

/** Prints JSON values, canonical or indented. */
final class JsonPrinter {
    private static final String HEX_DIGITS = "0123456789abcdef";
    private final StringBuilder out = new StringBuilder();
    private final boolean pretty;

    private JsonPrinter(boolean pretty) {
        this.pretty = pretty;
    }

    static String print(Json value, boolean pretty) {
        JsonPrinter printer = new JsonPrinter(pretty);
        printer.writeValue(value, 0);
        return printer.out.toString();
    }

    private void writeValue(Json value, int depth) {
        switch (value) {
            case Json.Null n -> out.append("null");
            case Json.Bool b -> out.append(b == Json.Bool.TRUE ? "true" : "false");
            case Json.Num n -> out.append(n.value().toPlainString());
            case Json.Str s -> writeString(s.value());
            case Json.Arr a -> {
                out.append('[');
                Iterator<Json> items = a.items().iterator();
                while (items.hasNext()) {
                    writeNewline(depth + 1);
                    writeValue(items.next(), depth + 1);
                    if (items.hasNext()) {
                        out.append(',');
                    } else {
                        writeNewline(depth);
                    }
                }
                out.append(']');
            }
            case Json.Obj o -> {
                out.append('{');
                Iterator<Map.Entry<String, Json>> fields = o.fields().entrySet().iterator();
                while (fields.hasNext()) {
                    Map.Entry<String, Json> field = fields.next();
                    writeNewline(depth + 1);
                    writeString(field.getKey());
                    out.append(pretty ? ": " : ":");
                    writeValue(field.getValue(), depth + 1);
                    if (fields.hasNext()) {
                        out.append(',');
                    } else {
                        writeNewline(depth);
                    }
                }
                out.append('}');
            }
        }
    }

    private void writeNewline(int depth) {
        if (pretty) {
            out.append('\n').repeat("  ", depth);
        }
    }

    private void writeString(String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"' -> out.append("\\\"");
                case '\\' -> out.append("\\\\");
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                default -> {
                    if (c < 0x20 || c == 0x7f || isLoneSurrogate(text, i)) {
                        out.append("\\u");
                        for (int shift = 12; shift >= 0; shift -= 4) {
                            out.append(HEX_DIGITS.charAt(c >> shift & 15));
                        }
                    } else {
                        out.append(c);
                    }
                }
            }
        }
        out.append('"');
    }

    private static boolean isLoneSurrogate(String text, int i) {
        char c = text.charAt(i);
        if (Character.isHighSurrogate(c)) {
            return i + 1 == text.length() || !Character.isLowSurrogate(text.charAt(i + 1));
        }
        return Character.isLowSurrogate(c) && (i == 0 || !Character.isHighSurrogate(text.charAt(i - 1)));
    }
}
