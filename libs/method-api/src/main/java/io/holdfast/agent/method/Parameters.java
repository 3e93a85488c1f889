package io.holdfast.agent.method;

import io.holdfast.standard.Identifier;
import java.util.List;
import java.util.stream.Stream;

/**
 * The parameters that a method takes in an identifier.
 *
 * @param words those that stand alone, like {@code one-file-system}
 * @param keys those that have a value, like {@code source} in {@code source:/home}
 */
public record Parameters(List<String> words, List<String> keys) {
    /** Of a method that takes any, and checks them itself. */
    public static final Parameters ANY = new Parameters(List.of("*"), List.of("*"));

    /** Copies the lists. */
    public Parameters {
        words = List.copyOf(words);
        keys = List.copyOf(keys);
    }

    /** These, and some more. */
    public Parameters and(List<String> moreWords, List<String> moreKeys) {
        return new Parameters(
                Stream.concat(words.stream(), moreWords.stream()).toList(),
                Stream.concat(keys.stream(), moreKeys.stream()).toList());
    }

    /** Whether a parameter is one of them. */
    public boolean takes(Identifier.Param param) {
        return equals(ANY)
                || switch (param) {
                    case Identifier.Param.Positional(String word) -> words.contains(word);
                    case Identifier.Param.KeyValue(String key, _) -> keys.contains(key);
                };
    }

    /** All parameters, as people write them. */
    List<String> forms() {
        return Stream.concat(words.stream(), keys.stream().map(key -> key + ":VALUE")).toList();
    }
}
