package io.holdfast.standard;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads one JSON text; used once. */
final class JsonParser {
    private static final String ERROR_SUBJECT = "JSON text";
    private static final int MAX_NUMBER_CHARS = 1000;
    private final String text;
    private final Map<String, Integer> keyOffsets;
    private int offset;

    JsonParser(String text, int maxChars, Map<String, Integer> keyOffsets) {
        this.text = text;
        this.keyOffsets = keyOffsets;
        if (text.length() > maxChars) {
            throw new FormatException(ERROR_SUBJECT, text, maxChars, "at most " + maxChars + " characters");
        }
    }

    Json parseDocument() {
        Json value = parseValue(0);
        skipWhitespace();
        if (offset < text.length()) {
            throw syntaxError(offset, "nothing after the value");
        }
        return value;
    }

    private FormatException syntaxError(int position, String expected) {
        return new FormatException(ERROR_SUBJECT, text, position, expected);
    }

    private void skipWhitespace() {
        while (offset < text.length() && " \t\r\n".indexOf(text.charAt(offset)) >= 0) {
            offset++;
        }
    }

    private char peek() {
        return offset < text.length() ? text.charAt(offset) : '\0';
    }

    private Json parseValue(int depth) {
        skipWhitespace();
        if (depth > Json.MAX_DEPTH) {
            throw syntaxError(offset, "at most " + Json.MAX_DEPTH + " levels");
        }
        return switch (peek()) {
            case '{' -> parseObject(depth);
            case '[' -> parseArray(depth);
            case '"' -> new Json.Str(parseString());
            case 't' -> parseLiteral("true", Json.Bool.TRUE);
            case 'f' -> parseLiteral("false", Json.Bool.FALSE);
            case 'n' -> parseLiteral("null", Json.Null.NULL);
            default -> parseNumber();
        };
    }

    private Json parseLiteral(String word, Json value) {
        if (!text.startsWith(word, offset)) {
            throw syntaxError(offset, "a JSON value");
        }
        offset += word.length();
        return value;
    }

    private Json parseObject(int depth) {
        TreeMap<String, Json> fields = new TreeMap<>();
        offset++;
        skipWhitespace();
        if (peek() == '}') {
            offset++;
            return new Json.Obj(fields);
        }
        while (true) {
            skipWhitespace();
            int keyAt = offset;
            if (peek() != '"') {
                throw syntaxError(offset, "a key in double quotes");
            }
            String key = parseString();
            if (depth == 0) {
                keyOffsets.put(key, keyAt);
            }
            skipWhitespace();
            if (peek() != ':') {
                throw syntaxError(offset, "':' after the key");
            }
            offset++;
            if (fields.putIfAbsent(key, parseValue(depth + 1)) != null) {
                throw syntaxError(keyAt, "each key once; '" + key + "' stands twice");
            }
            skipWhitespace();
            char c = peek();
            if (c != ',' && c != '}') {
                throw syntaxError(offset, "',' or '}'");
            }
            offset++;
            if (c == '}') {
                return new Json.Obj(fields);
            }
        }
    }

    private Json parseArray(int depth) {
        List<Json> items = new ArrayList<>();
        offset++;
        skipWhitespace();
        if (peek() == ']') {
            offset++;
            return new Json.Arr(items);
        }
        while (true) {
            items.add(parseValue(depth + 1));
            skipWhitespace();
            char c = peek();
            if (c != ',' && c != ']') {
                throw syntaxError(offset, "',' or ']'");
            }
            offset++;
            if (c == ']') {
                return new Json.Arr(items);
            }
        }
    }

    private String parseString() {
        int begin = offset;
        StringBuilder out = new StringBuilder();
        offset++;
        while (offset < text.length()) {
            char c = text.charAt(offset);
            if (c == '"') {
                offset++;
                return out.toString();
            }
            if (c < 0x20) {
                throw syntaxError(offset, "no control character in a string (escape it)");
            }
            if (c == '\\') {
                out.append(parseEscape());
            } else {
                out.append(c);
                offset++;
            }
        }
        throw syntaxError(begin, "'\"' at the end of the string");
    }

    private char parseEscape() {
        char c = offset + 1 < text.length() ? text.charAt(offset + 1) : '\0';
        int begin = offset;
        offset += 2;
        return switch (c) {
            case '"', '\\', '/' -> c;
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'u' -> {
                int unit = 0;
                for (int i = 0; i < 4; i++) {
                    char h = offset < text.length() ? text.charAt(offset) : '\0';
                    int digit = h > 'f' ? -1 : Character.digit(h, 16);
                    if (digit < 0) {
                        throw syntaxError(begin, "four hexadecimal digits after \\u");
                    }
                    unit = unit << 4 | digit;
                    offset++;
                }
                yield (char) unit;
            }
            default -> throw syntaxError(begin, "one of \\\" \\\\ \\/ \\b \\f \\n \\r \\t \\u");
        };
    }

    private Json parseNumber() {
        int begin = offset;
        if (peek() == '-') {
            offset++;
        }
        int whole = skipDigits();
        if (whole == 0) {
            throw syntaxError(begin, "a JSON value");
        }
        if (whole > 1 && text.charAt(offset - whole) == '0') {
            throw syntaxError(begin, "a number without leading zeros");
        }
        if (peek() == '.') {
            offset++;
            if (skipDigits() == 0) {
                throw syntaxError(offset, "a digit after the point");
            }
        }
        if (peek() == 'e' || peek() == 'E') {
            offset++;
            if (peek() == '+' || peek() == '-') {
                offset++;
            }
            int exponent = skipDigits();
            if (exponent == 0 || exponent > 4) {
                throw syntaxError(begin, "an exponent of one to four digits");
            }
        }
        if (offset - begin > MAX_NUMBER_CHARS) {
            throw syntaxError(begin, "a number of at most " + MAX_NUMBER_CHARS + " characters");
        }
        try {
            return new Json.Num(new BigDecimal(text.substring(begin, offset)));
        } catch (FormatException tooLong) {
            throw syntaxError(begin, tooLong.expected());
        }
    }

    private int skipDigits() {
        int begin = offset;
        while (peek() >= '0' && peek() <= '9') {
            offset++;
        }
        return offset - begin;
    }
}
