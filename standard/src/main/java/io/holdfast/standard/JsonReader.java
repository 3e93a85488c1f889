package io.holdfast.standard;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.JsonRecyclerPools;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Builds a {@link Json} value from Jackson's tokens. An {@code ObjectMapper} would slow down the start of every program. */
record JsonReader(String text, JsonParser tokens, Map<String, Integer> keyOffsets) {
    private static final String ERROR_SUBJECT = "JSON text";

    /** Jackson's own message is not passed on, because it quotes the text, which may hold a password. */
    private static final String VALID_SYNTAX = "JSON; look for a missing or surplus comma, colon, quote or bracket";

    /** Keeps neither keys nor buffers between texts, since a text may be secret or a stranger's. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .recyclerPool(JsonRecyclerPools.nonRecyclingPool())
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNameLength(Json.MAX_CHARS)
                    .build())
            .build();

    static Json read(String text, int maxChars, Map<String, Integer> keyOffsets) {
        if (text.length() > maxChars) {
            throw new FormatException(ERROR_SUBJECT, text, maxChars, "at most " + maxChars + " characters");
        }
        try (JsonParser tokens = FACTORY.createParser(text.toCharArray())) {
            return new JsonReader(text, tokens, keyOffsets).readDocument();
        } catch (IOException e) {
            throw new IllegalStateException("Reading from memory has failed", e);
        }
    }

    private Json readDocument() {
        try {
            tokens.nextToken();
            Json value = readValue(0);
            if (tokens.nextToken() != null) {
                throw errorAtToken("nothing after the value");
            }
            return value;
        } catch (IOException _) {
            int offset = Math.clamp(tokens.currentLocation().getCharOffset() - 1, 0, text.length());
            throw new FormatException(ERROR_SUBJECT, text, offset, VALID_SYNTAX);
        }
    }

    private Json readValue(int depth) throws IOException {
        if (depth > Json.MAX_DEPTH) {
            throw errorAtToken("at most " + Json.MAX_DEPTH + " levels");
        }
        return switch (tokens.currentToken()) {
            case START_OBJECT -> readObject(depth);
            case START_ARRAY -> readArray(depth);
            case VALUE_STRING -> new Json.Str(tokens.getText());
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> readNumber();
            case VALUE_TRUE -> Json.Bool.TRUE;
            case VALUE_FALSE -> Json.Bool.FALSE;
            case VALUE_NULL -> Json.Null.NULL;
            case null, default -> throw errorAtToken("a JSON value");
        };
    }

    private Json readObject(int depth) throws IOException {
        TreeMap<String, Json> fields = new TreeMap<>();
        while (tokens.nextToken() != JsonToken.END_OBJECT) {
            String key = tokens.currentName();
            if (fields.containsKey(key)) {
                throw errorAtToken("each key once; '" + key + "' stands twice");
            }
            if (depth == 0) {
                keyOffsets.put(key, tokenOffset());
            }
            tokens.nextToken();
            fields.put(key, readValue(depth + 1));
        }
        return new Json.Obj(fields);
    }

    private Json readArray(int depth) throws IOException {
        List<Json> items = new ArrayList<>();
        while (tokens.nextToken() != JsonToken.END_ARRAY) {
            items.add(readValue(depth + 1));
        }
        return new Json.Arr(items);
    }

    private Json readNumber() throws IOException {
        try {
            return new Json.Num(tokens.getDecimalValue());
        } catch (IllegalArgumentException | ArithmeticException _) {
            throw errorAtToken("at most " + Json.Num.MAX_DIGITS + " digits on each side of the point");
        }
    }

    private int tokenOffset() {
        return Math.clamp(tokens.currentTokenLocation().getCharOffset(), 0, text.length());
    }

    private FormatException errorAtToken(String expected) {
        return new FormatException(ERROR_SUBJECT, text, tokenOffset(), expected);
    }
}
